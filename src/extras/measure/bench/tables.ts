/*
 * Formats the results of the `lab bench` suites as text tables for the terminal.
 */

import type { DeviceSpeed } from '../device/device-speed.ts'
import { formatSpeed } from '../device/report.ts'
import type { EngineRow } from './engine-suite.ts'
import type { EstimateRow } from './gpu-estimate.ts'
import type { KernelResult } from './kernel-suite.ts'
import type { RegisterRow } from './registers.ts'

/**
 * Formats one line for each model, with its images per second on each engine and the first engine's
 * bottlenecks.
 */
export function formatDeviceTable({ models }: DeviceSpeed): string {
  const formatPercent = (share?: number | null) =>
    share == null ? '-' : `${(100 * share).toFixed(0)} %`
  const header = [
    'model',
    ...models[0].engines.map(({ engine }) => `${engine}, images/s`),
    'of peak',
    'of memory',
    'slowest kernels',
  ]
  const lines = models.map(({ model, engines, limits: bottlenecks }) => [
    model,
    ...engines.map(({ imagesPerSecond }) =>
      imagesPerSecond === null ? '-' : formatSpeed(imagesPerSecond),
    ),
    formatPercent(bottlenecks?.shareOfPeak),
    formatPercent(bottlenecks?.shareOfMemory),
    bottlenecks?.slowest
      .map(({ kernel, size, share }) => `${kernel} (${size}) ${formatPercent(share)}`)
      .join('; ') ?? '-',
  ])
  return alignTable([header, ...lines], /* labelColumns */ 1, header.length - 1)
}

/** Formats one line for each model and engine. */
export function formatEngineTable(rows: EngineRow[]): string {
  const gpuColumns = ['JS ms/step', 'submits/step', 'buffers/step', 'GPU MiB', 'grown']
  const header = [
    'model',
    'batch',
    'engine',
    'images/s',
    'the first is',
    ...gpuColumns,
    'boot s',
    'steps',
  ]
  const formatFixed = (value: number | null, digits: number) =>
    value === null ? '-' : value.toFixed(digits)
  const lines = rows.map((row) => [
    row.model,
    String(row.batch),
    row.engine,
    row.imagesPerSecond.toPrecision(3),
    `${row.firstSpeedup.toPrecision(3)}x`,
    formatFixed(row.jsMsPerStep, 2),
    formatFixed(row.submitsPerStep, 1),
    formatFixed(row.buffersPerStep, 1),
    formatFixed(row.gpuMiB, 1),
    formatFixed(row.gpuMiBGrowth, 1),
    (row.bootMs / 1000).toFixed(1),
    String(row.steps),
  ])
  return alignTable([header, ...lines], /* labelColumns */ 3)
}

const MAX_LISTED_KERNELS = 5

/** Formats one line for each model, batch size and GPU. */
export function formatEstimateTable(rows: EstimateRow[]): string {
  const header = [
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
      const slowestKernels = kernels
        .slice(0, MAX_LISTED_KERNELS)
        .map(({ kernel, ms }) => `${kernel} ${ms.toFixed(2)}`)
      return [
        model,
        gpu,
        String(workers),
        String(batch),
        ms.toFixed(2),
        String(dispatches),
        String(spilledRegisters),
        slowestKernels.join(', '),
      ]
    },
  )
  return alignTable([header, ...lines], /* labelColumns */ 2, header.length - 1)
}

export function formatRegisterTable(rows: RegisterRow[]): string {
  const header = [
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
  return alignTable([header, ...lines], /* labelColumns */ 3, header.length - 1)
}

/** Formats one line for each model's whole step, followed by one for each of its kernels. */
export function formatKernelTable({ steps, rows }: KernelResult): string {
  const header = [
    'model',
    'kernel',
    'size',
    'dispatches',
    'ms/step',
    'share of time',
    'GFLOP/s',
    'of peak',
  ]
  const formatPercent = (share: number | null) =>
    share === null ? '-' : `${(share * 100).toFixed(1)} %`
  const lines = steps.flatMap(({ model, stepMs, gflops, shareOfPeak }) => {
    const modelRows = rows.filter((row) => row.model === model)
    const totalMs = modelRows.reduce((sum, { msPerStep }) => sum + msPerStep, 0)
    const dispatches = modelRows.reduce((sum, row) => sum + row.dispatches, 0)
    return [
      [
        model,
        'whole step',
        '',
        String(dispatches),
        stepMs.toFixed(2),
        '',
        gflops.toPrecision(3),
        formatPercent(shareOfPeak),
      ],
      ...modelRows.map((row) => [
        model,
        row.kernel,
        row.size,
        String(row.dispatches),
        row.msPerStep.toFixed(2),
        formatPercent(row.msPerStep / totalMs),
        row.gflops?.toPrecision(3) ?? '-',
        formatPercent(row.shareOfPeak),
      ]),
    ]
  })
  return alignTable([header, ...lines], /* labelColumns */ 3)
}

/**
 * Aligns cells to the right, except in the first `labelColumns` columns and from `firstTextColumn`
 * on.
 */
function alignTable(
  rows: string[][],
  labelColumns: number,
  firstTextColumn = Number.POSITIVE_INFINITY,
): string {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
  return rows
    .map((row) =>
      row
        .map((cell, column) =>
          column < labelColumns || column >= firstTextColumn
            ? cell.padEnd(widths[column])
            : cell.padStart(widths[column]),
        )
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}
