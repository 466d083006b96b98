// Writes the README's and the manual's tables of results from their raw data: npx tsx
// scripts/tools/headlines.mts

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { formatLeaderboard } from '../../src/extras/experiments/commands/records.ts'
import { gmcCurves, gmcTable, gossipSummary, gossipTable } from './headlines/gmc-table.mts'
import { algorithmTable, bytesFigure } from './headlines/main-models.mts'
import {
  gmcExperiments,
  speedupsByInterval,
  speedupsByWorkers,
  umpExperiments,
} from './headlines/paper-experiments.mts'
import {
  drawExperiments,
  drawSpeedups,
  formatFindings,
  tabulateDifferences,
  tabulateGmcMethods,
  tabulateSpeedups,
  tabulateVerdicts,
} from './headlines/paper-pages.mts'
import { verdicts } from './headlines/paper-verdicts.mts'
import { measuredRuns, modelsTable, startPageTable } from './headlines/start-page-runs.mts'
import { seedsTable, workersFigure, workersTable } from './workers.mts'

const read = (file: string) => readFileSync(path.join(projectFolder, file), 'utf8')
const leaderboard = await formatLeaderboard(path.join(projectFolder, 'records'))

/** Replaces the marked tables and paragraphs of a page, in their order. */
function withTables(page: string, tables: string[]): string {
  const [first, ...rest] = read(page).split(
    /(?<=headlines\.mts writes this (?:table|paragraph) -->\n\n)(?:.+\n)+/,
  )
  if (rest.length !== tables.length)
    throw new Error(`${page} marks ${rest.length} tables; expected ${tables.length}`)
  return first + rest.map((text, i) => `${tables[i]}\n${text}`).join('')
}

/** What each file must say. */
export const resultFiles = (): Record<string, string> => ({
  'README.md': withTables('README.md', [gossipSummary(), tabulateVerdicts()]),
  'docs/cifar10.md': withTables('docs/cifar10.md', [
    modelsTable('cifar10'),
    modelsTable('cifar100'),
    startPageTable(),
    seedsTable(),
    workersTable(),
    algorithmTable(),
  ]),
  'records/README.md': leaderboard,
  'docs/results.md': withTables('docs/results.md', [
    verdicts['pr-sgd'],
    tabulateSpeedups(speedupsByWorkers, 'workers'),
    tabulateSpeedups(speedupsByInterval, 'period'),
    verdicts.ump,
    tabulateDifferences(umpExperiments),
    verdicts.gmc,
    tabulateDifferences(gmcExperiments),
    tabulateGmcMethods(),
    gmcTable(),
    gossipTable(),
  ]),
  'src/app/papers/findings.json': formatFindings(),
  'docs/figures/speedup.svg': drawSpeedups(),
  'docs/figures/ump-differences.svg': drawExperiments(umpExperiments),
  'docs/figures/gmc-differences.svg': drawExperiments(gmcExperiments),
  'src/app/front/measured-runs.json': measuredRuns(),
  'docs/figures/main-models.svg': bytesFigure(),
  'docs/figures/workers.svg': workersFigure(),
  'docs/figures/gmc-curves.svg': gmcCurves(200),
  'docs/figures/gmc-50-epochs.svg': gmcCurves(50),
})

if (process.argv[1] === fileURLToPath(import.meta.url))
  for (const [file, text] of Object.entries(resultFiles()))
    writeFileSync(path.join(projectFolder, file), text)
