// Keeps the raw data of the recipes with different numbers of workers, and makes the manual's
// tables of it, which headlines.mts writes. To add runs, or replace those of the same name: npx tsx
// scripts/tools/workers.mts GROUP NAME results/RUN/summary.json ...

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'csv-parse/sync'
import { projectFolder } from '../../src/cli/system/paths.ts'
import type { SimulationResult } from '../../src/cluster/index.ts'
import { computeMean, readPastConfig } from '../../src/engine/index.ts'
import { renderSvg } from '../../src/extras/experiments/figures/drawing.ts'
import { drawFigure } from '../../src/extras/experiments/figures/figure.ts'
import {
  buildRepeatCommand,
  formatCsv,
  formatMarkdownTable,
  formatRepeatCommand,
} from '../../src/library/index.ts'
import { megabytes, percent } from './headlines/main-models.mts'

const file = path.join(projectFolder, 'docs/results/workers.csv')
export const readRuns = (from = file): Record<string, string>[] =>
  parse(readFileSync(from, 'utf8'), { columns: true })

const byWorkers = (a: Record<string, string>, b: Record<string, string>) =>
  Number(a.workers) - Number(b.workers)

export function workersTable(): string {
  const rows = readRuns()
    .filter((run) => run.group === 'full')
    .sort(byWorkers)
    .map((run) => [
      run.workers,
      run.name === 'most skewed' ? `${run.seed} (${run.name})` : run.seed,
      run.effectiveClasses,
      run.batchSize,
      run.steps,
      percent([Number(run.accuracy)]),
      megabytes([Number(run.mostBytes)]),
    ])
  const header = [
    'workers',
    'seed',
    'effective classes',
    'batch size',
    'steps',
    'accuracy',
    'upload per worker',
  ]
  return formatMarkdownTable(header, rows, { isAligned: false })
}

/** ResNet20's short run on shards that it was not tuned on. */
export function seedsTable(): string {
  const rows = readRuns()
    .filter((run) => run.group === 'short confirmation')
    .sort(byWorkers)
    .map((run) => [
      run.workers,
      `${run.seed} (${run.name})`,
      run.effectiveClasses,
      percent([Number(run.accuracy)]),
      megabytes([Number(run.mostBytes)]),
    ])
  const header = ['workers', 'seed', 'effective classes', 'accuracy', 'upload per worker']
  return formatMarkdownTable(header, rows, { isAligned: false })
}

/** Three panels side by side. scripts/bench/workers.mts gives the times. */
export function workersFigure(): string {
  const runs = readRuns()
    .filter(({ group }) => group === 'full')
    .sort(byWorkers)
  const times = readRuns(file.replace(/\.csv$/, '-time.csv'))
  const panel = (
    label: string,
    name: string,
    rows: typeof runs,
    column: string,
    factor: number,
  ) => {
    const points = rows.map((row) => ({ x: Number(row.workers), y: factor * Number(row[column]) }))
    return drawFigure(
      { title: label, x: { label: 'Workers', log: true }, y: { label }, lines: [{ name, points }] },
      200,
    )
  }
  const panels = [
    panel('Test accuracy (%)', 'averaged model', runs, 'accuracy', 100),
    panel('MB', 'upload per worker', runs, 'mostBytes', 1e-6),
    panel('Simulated minutes', 'sharing 100 Mbit/s', times, 'seconds', 1 / 60),
  ]
  const shapes = panels.flatMap(({ shapes, width }, k) => {
    const moved = ([x, y]: readonly number[]) => [x + k * width, y] as const
    return shapes.map((shape) =>
      shape.kind === 'text'
        ? { ...shape, at: moved(shape.at) }
        : { ...shape, points: shape.points.map(moved) },
    )
  })
  return renderSvg({
    title: 'The CIFAR-10 run against the number of workers',
    width: 3 * panels[0].width,
    height: panels[0].height,
    shapes,
  })
}

function rowOf(group: string, name: string, summary: SimulationResult['summary']) {
  const config = readPastConfig(summary.config)
  const classesByWorker = summary.workers.map(({ effectiveClasses }) => Number(effectiveClasses))
  return {
    group,
    name,
    workers: config.workers,
    seed: config.seed,
    effectiveClasses: computeMean(classesByWorker).toFixed(2),
    batchSize: config.batchSize,
    steps: summary.steps,
    accuracy: summary.accuracy?.averaged,
    mostBytes: Math.max(...summary.workers.map(({ sentBytes }) => Number(sentBytes?.payload))),
    simulatedSeconds: summary.simulatedTime?.totalSeconds.toFixed(0) ?? '',
    parametersSha256: summary.parametersSha256,
    command: formatRepeatCommand(buildRepeatCommand({ config }), 'lab'),
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const given = process.argv.slice(2)
  if (given.length === 0 || given.length % 3 !== 0)
    throw new Error(`got ${given.length} arguments; allowed: GROUP NAME SUMMARY for each run`)
  const runs: Record<string, unknown>[] = readRuns()
  for (let i = 0; i < given.length; i += 3)
    runs.push(rowOf(given[i], given[i + 1], JSON.parse(readFileSync(given[i + 2], 'utf8'))))
  const latest = [
    ...new Map(runs.map((run) => [`${run.group} ${run.name} ${run.workers}`, run])).values(),
  ]
  writeFileSync(
    file,
    formatCsv([Object.keys(latest[0]), ...latest.map((run) => Object.values(run))], {
      lineEnd: '\n',
    }),
  )
}
