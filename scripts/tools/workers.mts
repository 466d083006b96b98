// Keeps the raw data of the recipes with different numbers of workers, and makes the manual's tables of it, which headlines.mts writes.
// To add runs, or replace those of the same name: npx tsx scripts/tools/workers.mts GROUP NAME results/RUN/summary.json ...

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'csv-parse/sync'
import { projectFolder } from '../../src/cli/system/paths.ts'
import type { SimulationResult } from '../../src/cluster/index.ts'
import { readPastConfig } from '../../src/engine/index.ts'
import { commandOf, csvOf, markdownTable, repetitionOf } from '../../src/library/index.ts'
import { percent } from './main-models.mts'

const file = path.join(projectFolder, 'docs/results/workers.csv')
const stored = (): Record<string, string>[] => parse(readFileSync(file, 'utf8'), { columns: true })

export function workersTable(group: string): string {
  const rows = stored()
    .filter((run) => run.group === group)
    .map((run) => [
      run.name,
      run.workers,
      run.batchSize,
      run.steps,
      percent([Number(run.accuracy)]),
      `${(Number(run.mostBytes) / 1e6).toFixed(1)} MB`,
    ])
  return markdownTable(['run', 'workers', 'batch', 'steps', 'accuracy', 'most sent by one'], rows, { isAligned: false })
}

function rowOf(group: string, name: string, summary: SimulationResult['summary']) {
  const config = readPastConfig(summary.config)
  return {
    group,
    name,
    workers: config.workers,
    batchSize: config.batchSize,
    steps: summary.steps,
    accuracy: summary.accuracy?.averaged,
    mostBytes: Math.max(...summary.workers.map(({ sentBytes }) => Number(sentBytes?.payload))),
    simulatedSeconds: summary.simulatedTime?.totalSeconds.toFixed(0) ?? '',
    parametersSha256: summary.parametersSha256,
    command: commandOf(repetitionOf({ config }), 'lab'),
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const given = process.argv.slice(2)
  if (given.length === 0 || given.length % 3 !== 0)
    throw new Error(`got ${given.length} arguments; allowed: GROUP NAME SUMMARY for each run`)
  const runs: Record<string, unknown>[] = stored()
  for (let i = 0; i < given.length; i += 3) runs.push(rowOf(given[i], given[i + 1], JSON.parse(readFileSync(given[i + 2], 'utf8'))))
  const latest = [...new Map(runs.map((run) => [`${run.group} ${run.name} ${run.workers}`, run])).values()]
  writeFileSync(file, csvOf([Object.keys(latest[0]), ...latest.map((run) => Object.values(run))], { lineEnd: '\n' }))
}
