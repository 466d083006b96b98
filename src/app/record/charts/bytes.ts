/*
 * What a worker has sent, as the mean over all workers: stacked by what the messages hold, beside
 * what they would have taken without compression.
 */

import { meanOf, payloadKinds, sum } from '../../../engine/index.ts'
import { formatBytes, formatNumber } from '../../base/format.ts'
import type { MetricsStore, WorkerMetrics } from '../metrics/metrics-store.ts'
import { countUncompressedBytes, type RunShape, sendsLessThanFloat32 } from '../metrics/traffic.ts'
import type { Chart } from './chart.ts'
import type { ChartLine } from './drawing/props.ts'
import { type ChartRow, highKey, listDrawnSteps, lowKey, type XAxis, xOfStep } from './rows.ts'
import { chartTexts } from './texts.ts'

const MEGABYTE = 1e6

/** What runs count at every step. They count control messages only at their end. */
const stepParts = [...payloadKinds, 'framingBytes'] as const
const parts = [...stepParts, 'control'] as const
type Part = (typeof parts)[number]

const colors: Record<Part, string> = {
  model: 'var(--worker-0)',
  momentum: 'var(--worker-2)',
  tracker: 'var(--worker-1)',
  gradient: 'var(--worker-3)',
  residual: 'var(--worker-5)',
  state: 'var(--worker-6)',
  framingBytes: 'var(--worker-4)',
  control: 'var(--worker-7)',
}

const texts = chartTexts.communication
const names: Record<Part, string> = { ...chartTexts.sentParts, ...texts.overhead }

const lines: ChartLine[] = [
  ...parts.map((part) => ({
    key: part,
    name: names[part],
    rank: null,
    color: colors[part],
    width: 8,
    isLayer: true,
  })),
  { key: 'mean', name: texts.training, rank: null, color: 'var(--mean)', width: 1.25 },
  {
    key: 'uncompressed',
    name: texts.uncompressed,
    rank: null,
    color: 'var(--mean)',
    width: 1.5,
    dash: '1.5 3',
    mayLeavePlot: true,
  },
]

export const bytes: Chart = {
  name: 'bytes',
  aboutWorkers: true,
  title: 'Communication',
  unit: 'megabytes sent per worker',
  help: 'What a worker has sent, as the mean over all workers. The dotted line is the same without compression. Control messages are counted when the run ends, and top the last column.',
  format: (megabytes) => formatBytes(Math.round(megabytes * MEGABYTE)),
  formatTick: formatNumber,
  fromZero: true,
  follows: 'events',
  rows: (metrics, axis, _smoothing, run) => listStackedRows(metrics, axis, run),
  lines: () => lines,
  summary: 'mean',
}

function listStackedRows(metrics: MetricsStore, axis: XAxis, run?: RunShape): ChartRow[] {
  const workers = metrics.ranked()
  const uncompressed =
    run && sendsLessThanFloat32(run.config) ? countUncompressedBytes(run, metrics) : null
  const sentParts = stepParts.filter((part) => workers.some((worker) => worker.sentOf(part) > 0))
  const controlBytes = findControlBytes(metrics)
  const drawnSteps = listDrawnSteps(metrics)
  // A worker that lags or has left counts with what it had sent by then, as in the summary.
  const lastRows = workers.map(() => -1)
  const average = (read: (worker: WorkerMetrics, row: number) => number) =>
    meanOf(workers.map((worker, i) => (lastRows[i] < 0 ? 0 : read(worker, lastRows[i]))))

  return drawnSteps.map((step) => {
    for (const [i, { steps }] of workers.entries())
      while (lastRows[i] + 1 < steps.length && steps.at(lastRows[i] + 1, 'step') <= step)
        lastRows[i]++
    const layers = sentParts.map((part): [Part, number] => [
      part,
      average(({ steps }, row) => steps.at(row, part)),
    ])
    const trainingBytes = sum(layers.map(([, layerBytes]) => layerBytes))
    if (controlBytes !== null && step === drawnSteps.at(-1)) layers.push(['control', controlBytes])
    const uncompressedBytes =
      uncompressed && average(({ rank }, row) => uncompressed.get(rank)?.[row] ?? 0)
    return {
      x: xOfStep(metrics, axis, step),
      step,
      mean: trainingBytes / MEGABYTE,
      ...stackLayers(layers),
      ...(uncompressedBytes !== null && { uncompressed: uncompressedBytes / MEGABYTE }),
    }
  })
}

/** Gives each layer its megabytes, and its lower and upper edge. */
function stackLayers(layers: [Part, number][]): Record<string, number> {
  const stack: Record<string, number> = {}
  let below = 0
  for (const [part, layerBytes] of layers) {
    stack[part] = layerBytes / MEGABYTE
    stack[lowKey(part)] = below
    below += stack[part]
    stack[highKey(part)] = below
  }
  return stack
}

/** The mean over all workers; null until one has finished. */
function findControlBytes(metrics: MetricsStore): number | null {
  const workers = metrics.ranked()
  if (workers.every(({ finished }) => finished === null)) return null
  return meanOf(workers.map(({ finished }) => finished?.sentBytes.control ?? 0))
}
