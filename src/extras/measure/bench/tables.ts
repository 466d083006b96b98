import type { DeviceSpeed } from '../device/device-speed.ts'
import { rateText } from '../device/report.ts'
import type { EngineRow } from './engine-suite.ts'
import type { EstimateRow } from './gpu-estimate.ts'
import type { KernelResult } from './kernel-suite.ts'
import type { RegisterRow } from './registers.ts'

/**
 * One line for each model, with images a second on each engine, and what limits the first of them.
 */
export function deviceTable({ models }: DeviceSpeed): string {
  const percent = (share?: number | null) => (share == null ? '-' : `${(100 * share).toFixed(0)} %`)
  const head = [
    'model',
    ...models[0].engines.map(({ engine }) => `${engine}, images/s`),
    'of peak',
    'of memory',
    'slowest kernels',
  ]
  const lines = models.map(({ model, engines, limits }) => [
    model,
    ...engines.map(({ imagesPerSecond }) =>
      imagesPerSecond === null ? '-' : rateText(imagesPerSecond),
    ),
    percent(limits?.shareOfPeak),
    percent(limits?.shareOfMemory),
    limits?.slowest
      .map(({ kernel, size, share }) => `${kernel} (${size}) ${percent(share)}`)
      .join('; ') ?? '-',
  ])
  return tableOf([head, ...lines], 1, head.length - 1)
}

/** One line for each model and engine. */
export function engineTable(rows: EngineRow[]): string {
  const counted = ['JS ms/step', 'submits/step', 'buffers/step', 'GPU MiB', 'grown']
  const head = [
    'model',
    'batch',
    'engine',
    'images/s',
    'the first is',
    ...counted,
    'boot s',
    'steps',
  ]
  const shown = (value: number | null, digits: number) =>
    value === null ? '-' : value.toFixed(digits)
  const lines = rows.map((row) => [
    row.model,
    String(row.batch),
    row.engine,
    row.imagesPerSecond.toPrecision(3),
    `${row.firstSpeedup.toPrecision(3)}x`,
    shown(row.jsMsPerStep, 2),
    shown(row.submitsPerStep, 1),
    shown(row.buffersPerStep, 1),
    shown(row.gpuMiB, 1),
    shown(row.gpuMiBGrowth, 1),
    (row.bootMs / 1000).toFixed(1),
    String(row.steps),
  ])
  return tableOf([head, ...lines], 3)
}

const MAX_KERNELS = 5

/** One line for each model, batch size and GPU. */
export function estimateTable(rows: EstimateRow[]): string {
  const head = [
    'model',
    'gpu',
    'workers',
    'batch',
    'ms/step',
    'dispatches',
    'spilled',
    'longest (ms)',
  ]
  const lines = rows.map(
    ({ model, gpu, workers, batch, ms, dispatches, spilledRegisters, kernels }) => {
      const longest = kernels
        .slice(0, MAX_KERNELS)
        .map(({ kernel, ms }) => `${kernel} ${ms.toFixed(2)}`)
      return [
        model,
        gpu,
        String(workers),
        String(batch),
        ms.toFixed(2),
        String(dispatches),
        String(spilledRegisters),
        longest.join(', '),
      ]
    },
  )
  return tableOf([head, ...lines], 2, head.length - 1)
}

export function registerTable(rows: RegisterRow[]): string {
  const head = [
    'model',
    'gpu',
    'tiles',
    'batch',
    'registers',
    'spills',
    'FLOPs with spills',
    'kernels that spill',
  ]
  const lines = rows.map(
    ({ model, gpu, tiles, batch, registers, spills, spillingShare, spillingKernels }) => [
      ...[model, gpu, tiles, batch, registers, spills].map(String),
      `${(100 * spillingShare).toFixed(0)} %`,
      spillingKernels.join('; '),
    ],
  )
  return tableOf([head, ...lines], 3, head.length - 1)
}

/** One line for each model's whole step, followed by one for each of its kernels. */
export function kernelTable({ steps, rows }: KernelResult): string {
  const head = [
    'model',
    'kernel',
    'size',
    'dispatches',
    'ms/step',
    'share of time',
    'GFLOP/s',
    'of peak',
  ]
  const percent = (share: number | null) => (share === null ? '-' : `${(share * 100).toFixed(1)} %`)
  const lines = steps.flatMap(({ model, stepMs, gflops, shareOfPeak }) => {
    const own = rows.filter((row) => row.model === model)
    const total = own.reduce((sum, { msPerStep }) => sum + msPerStep, 0)
    const dispatches = own.reduce((sum, row) => sum + row.dispatches, 0)
    return [
      [
        model,
        'whole step',
        '',
        String(dispatches),
        stepMs.toFixed(2),
        '',
        gflops.toPrecision(3),
        percent(shareOfPeak),
      ],
      ...own.map((row) => [
        model,
        row.kernel,
        row.size,
        String(row.dispatches),
        row.msPerStep.toFixed(2),
        percent(row.msPerStep / total),
        row.gflops?.toPrecision(3) ?? '-',
        percent(row.shareOfPeak),
      ]),
    ]
  })
  return tableOf([head, ...lines], 3)
}

/**
 * Aligns columns: the first `left` ones, and those from `rest` on, to the left, and all others to
 * the right.
 */
function tableOf(rows: string[][], left: number, rest = Number.POSITIVE_INFINITY): string {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
  return rows
    .map((row) =>
      row
        .map((cell, column) =>
          column < left || column >= rest
            ? cell.padEnd(widths[column])
            : cell.padStart(widths[column]),
        )
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}
