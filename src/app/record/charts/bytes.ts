/*
 * The chart of the cumulative upload, as the mean over all workers. It is stacked by the contents
 * of the messages, and a dotted line shows the upload without compression.
 */

import { computeMean, payloadKinds, sum } from '../../../engine/index.ts'
import { formatBytes, formatNumber } from '../../base/format.ts'
import type { MetricsStore, WorkerMetrics } from '../metrics/metrics-store.ts'
import {
  countUncompressedBytes,
  sendsLessThanFloat32,
  type TrafficContext,
} from '../metrics/traffic.ts'
import type { Chart } from './chart.ts'
import {
  type ChartRow,
  highKey,
  listDrawnSteps,
  locateStep,
  lowKey,
  type RowLine,
  type XAxis,
} from './rows.ts'
import { chartTexts } from './texts.ts'

const MEGABYTE = 1e6

export const formatMegabytes = (megabytes: number) => formatBytes(Math.round(megabytes * MEGABYTE))

/**
 * The parts of the upload that workers report at every step. Control messages are counted only at
 * the end of a run.
 */
const stepParts = [...payloadKinds, 'framingBytes'] as const
const uploadParts = [...stepParts, 'control'] as const
type UploadPart = (typeof uploadParts)[number]
type Layer = [part: UploadPart, bytes: number]

const partColors: Record<UploadPart, string> = {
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
const partNames: Record<UploadPart, string> = { ...chartTexts.sentParts, ...texts.overhead }

const lines: RowLine[] = [
  ...uploadParts.map((part) => ({
    key: part,
    name: partNames[part],
    color: partColors[part],
    width: 8,
    isLayer: true,
  })),
  { key: 'mean', name: texts.training, color: 'var(--mean)', width: 1.25 },
  {
    key: 'uncompressed',
    name: texts.uncompressed,
    color: 'var(--mean)',
    width: 1.5,
    dash: '1.5 3',
    mayLeavePlot: true,
  },
]

export const communicationChart: Chart = {
  name: 'bytes',
  comparesWorkers: true,
  title: 'Communication',
  help: 'The bytes that a worker has uploaded, as the mean over all workers. The dotted line is the same without compression. Control messages are counted when the run ends, and top the last column.',
  y: {
    label: 'upload per worker in MB',
    format: formatMegabytes,
    formatTick: formatNumber,
    fromZero: true,
  },
  redrawsOn: 'events',
  buildRows: (metrics, axis, _smoothing, run) => buildStackedRows(metrics, axis, run),
  listLines: () => lines,
  summaryKey: 'mean',
}

function buildStackedRows(metrics: MetricsStore, axis: XAxis, run?: TrafficContext): ChartRow[] {
  const workers = metrics.listWorkers()
  const uncompressedBytesByRank =
    run && sendsLessThanFloat32(run.config) ? countUncompressedBytes(run, metrics) : null
  const sentParts = stepParts.filter((part) =>
    workers.some((worker) => worker.getSentBytes(part) > 0),
  )
  const controlBytes = findControlBytes(metrics)
  const drawnSteps = listDrawnSteps(metrics)
  // For each worker, the index of the last row in its table of steps that is not after the step
  // being drawn. A worker that lags or has left thus counts with what it had sent by then.
  const lastRowByWorker = workers.map(() => -1)
  const averageOverWorkers = (readBytes: (worker: WorkerMetrics, row: number) => number) =>
    computeMean(
      workers.map((worker, i) =>
        lastRowByWorker[i] < 0 ? 0 : readBytes(worker, lastRowByWorker[i]),
      ),
    )

  return drawnSteps.map((step) => {
    for (const [i, { steps }] of workers.entries())
      while (
        lastRowByWorker[i] + 1 < steps.length &&
        steps.at(lastRowByWorker[i] + 1, 'step') <= step
      )
        lastRowByWorker[i]++
    const layers = sentParts.map(
      (part): Layer => [part, averageOverWorkers(({ steps }, row) => steps.at(row, part))],
    )
    const trainingBytes = sum(layers.map(([, layerBytes]) => layerBytes))
    if (controlBytes !== null && step === drawnSteps.at(-1)) layers.push(['control', controlBytes])
    const uncompressedBytes =
      uncompressedBytesByRank &&
      averageOverWorkers(({ rank }, row) => uncompressedBytesByRank.get(rank)?.[row] ?? 0)
    return {
      x: locateStep(metrics, axis, step),
      step,
      mean: trainingBytes / MEGABYTE,
      ...stackLayers(layers),
      ...(uncompressedBytes !== null && { uncompressed: uncompressedBytes / MEGABYTE }),
    }
  })
}

/**
 * Returns the fields of a chart row for stacked layers: each layer's megabytes and its two edges.
 */
function stackLayers(layers: Layer[]): Record<string, number> {
  const stack: Record<string, number> = {}
  let lowerEdge = 0
  for (const [part, layerBytes] of layers) {
    stack[part] = layerBytes / MEGABYTE
    stack[lowKey(part)] = lowerEdge
    lowerEdge += stack[part]
    stack[highKey(part)] = lowerEdge
  }
  return stack
}

/** Returns the mean bytes of control messages per worker, or null until a worker has finished. */
export function findControlBytes(metrics: MetricsStore): number | null {
  const workers = metrics.listWorkers()
  if (workers.every(({ finished }) => finished === null)) return null
  return computeMean(workers.map(({ finished }) => finished?.sentBytes.control ?? 0))
}
