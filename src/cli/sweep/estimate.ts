import { simulate } from '../../cluster/index.ts'
import {
  chooseBackend,
  evaluationCount,
  FEWEST_ROWS,
  isText,
  openBackend,
  parseRunConfig,
  type RunConfig,
  readLayout,
  widthOf,
} from '../../engine/index.ts'
import { ensureDataset } from '../datasets/index.ts'
import { imagesOf } from './outlook.ts'
import { countRuns, type SweepPlan } from './plan.ts'
import { settingsText } from './table.ts'

/** Evaluating a model on an image takes about a third of the time of learning from it. */
const EVALUATING = 1 / 3
const STEPS = 8

/**
 * Estimates how long a sweep takes on this machine, by measuring a few steps of each model. Time for sending and compressing is not included.
 *
 * @param speeds earlier measurements, to which new ones are added
 */
export async function estimateSeconds({ rows }: SweepPlan, threads: number, speeds = new Map<string, number>()): Promise<number> {
  let seconds = 0
  for (const { choices } of rows) {
    const trials = choices.length > 1 ? choices.map(({ trial }) => trial) : []
    for (const { config } of [...trials, ...choices[0].runs]) {
      const { model, batchSize, backend } = config
      const kind = JSON.stringify([model, batchSize, backend])
      const speed = speeds.get(kind) ?? (await imagesPerSecond(config))
      speeds.set(kind, speed)
      seconds += workOf(config) / speed
    }
  }
  return seconds / threads
}

/**
 * The work of a run, in images to learn from. At each evaluation, every worker tests its own model on all test images, and all workers together
 * test the averaged model once.
 */
function workOf(config: RunConfig): number {
  const { workers, heldOutImages } = config
  const layout = readLayout(config.table)
  // A worker tests on the fifth of its own rows that it has set aside.
  const testImages = layout ? layout.rows / 5 / workers : config.testImages
  return imagesOf(config) + evaluationCount(config) * (workers + 1) * (heldOutImages || testImages) * EVALUATING
}

async function imagesPerSecond(run: RunConfig): Promise<number> {
  const { dataset, model, batchSize, backend, table } = run
  const small = {
    workers: 1,
    algorithm: { id: 'local' },
    trainImages: Math.max(10, batchSize),
    testImages: 10,
    steps: STEPS,
    evaluateEvery: 0,
  }
  // A model takes the same time for all images, and these two data sets are always there. Of tables, any rows will do.
  const config = parseRunConfig({ dataset: isText(dataset) || table ? dataset : 'shapes10', table, model, batchSize, backend, ...small })
  const layout = readLayout(table)
  const rows = layout && { images: new Uint8Array(FEWEST_ROWS * widthOf(layout)), labels: new Uint8Array(FEWEST_ROWS) }
  const { summary } = await simulate({
    run: 'estimate',
    config,
    ownPictures: rows ? [rows] : undefined,
    openDataset: ensureDataset,
    backend: await openBackend(await chooseBackend(backend)),
  })
  return summary.imagesPerSecond ?? Number.NaN
}

/** Lists the runs of a sweep, and estimates how long they take. */
export async function dryRunText(plan: SweepPlan, threads: number): Promise<string> {
  const lines = plan.rows.flatMap(({ choices }) => [
    ...(choices.length > 1 ? choices.map(({ trial }) => `${settingsText(trial.settings)}: a trial, on held-out images`) : []),
    ...choices[0].runs.map(({ settings }) =>
      choices.length > 1 ? `${settingsText({ ...settings, ...unknownOf(choices[0].tuned) })}` : settingsText(settings),
    ),
  ])
  const [seconds, runs] = [await estimateSeconds(plan, threads), countRuns(plan)]
  return `${lines.join('\n')}\n${runs} run${runs === 1 ? '' : 's'}, about ${durationText(seconds)} on ${threads} threads of this machine\n`
}

const unknownOf = (tuned: object) => Object.fromEntries(Object.keys(tuned).map((name) => [name, 'the best']))

/** A duration in a suitable unit, such as `14 minutes`. */
export function durationText(seconds: number): string {
  if (seconds < 120) return `${Math.ceil(seconds)} s`
  if (seconds < 7_200) return `${Math.round(seconds / 60)} minutes`
  return seconds < 172_800 ? `${(seconds / 3_600).toFixed(1)} hours` : `${(seconds / 86_400).toFixed(1)} days`
}
