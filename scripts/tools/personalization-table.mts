// Prints the results of the lesson on personalization, with three seeds.
import { findLesson } from '../../src/app/lab/lessons/library/index.ts'
import { listTrialConfigs } from '../../src/app/lab/lessons/schema.ts'
import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import { type RunSummary, simulate } from '../../src/cluster/index.ts'
import {
  chooseBackend,
  computeMean,
  openBackend,
  parseRunConfig,
  type RunConfig,
} from '../../src/engine/index.ts'
import { beginTable } from '../support/harness.mts'

const lesson = findLesson('shared-personal-or-alone')
if (!lesson) throw new Error('the lesson is missing')
const backend = await openBackend(await chooseBackend('simd'))

async function cellOf(config: RunConfig): Promise<string> {
  const runs: RunSummary[] = []
  for (const seed of [1, 2, 3])
    runs.push(
      (
        await simulate({
          run: 'table',
          backend,
          dataAccess: { openDataset: ensureDataset },
          config: { ...config, seed, evaluateEvery: 0 },
        })
      ).summary,
    )
  const own = runs.map(({ personalizedAccuracy }) => 100 * Number(personalizedAccuracy?.mean))
  const global = computeMean(runs.map(({ accuracy }) => 100 * Number(accuracy?.mean)))
  return `${computeMean(own).toFixed(1)} (${Math.min(...own).toFixed(0)}–${Math.max(...own).toFixed(0)}) / ${global.toFixed(0)}`
}

const printRow = beginTable('', ...lesson.steps.map(({ title }) => title))
for (const [i, { label }] of lesson.steps[0].trials.entries()) {
  const cells: string[] = []
  for (const step of lesson.steps)
    cells.push(await cellOf(parseRunConfig(listTrialConfigs(lesson, step)[i])))
  printRow(label, ...cells)
}
