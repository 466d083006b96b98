/*
 * The result of profiling a training step, which the backends simd and wgsl both give.
 */

import { listRegions, type Operation } from '../plan/operations.ts'

/** The time of all executions of a kernel with one size. */
export interface KernelTime {
  kernel: string
  /** The size of what it computes, in words. */
  size: string
  /** number of executions in a training step */
  dispatches: number
  /** time of all of them together */
  msPerStep: number
  /**
   * The speed of convolutions and matrix products, in GFLOP/s of the direct method, even if a
   * kernel needs fewer operations. Null for other kernels.
   */
  gflops: number | null
}

/** How long the parts of a training step take. */
export interface StepProfile {
  /** the device's speed with multiply-adds alone, in GFLOP/s */
  peakGflops: number
  /** time of a whole step */
  stepMs: number
  /** speed of a step, counting only convolutions and matrix products */
  stepGflops: number
  /** longest first */
  kernels: KernelTime[]
}

export const isConvolution = (operation: Operation) => 'weight' in operation

/** Describes the size of an operation in words. */
export function describeSize(operation: Operation): string {
  if (isConvolution(operation)) {
    const {
      batch,
      kernel,
      across,
      stride,
      channels,
      outChannels,
      outHeight,
      outWidth,
      groups = 1,
    } = operation.shape
    const mapping = `${channels} to ${outChannels}${groups > 1 ? ` in ${groups} groups` : ''}`
    if (batch === 1) return `${outHeight * outWidth} rows, ${mapping}`
    return `${kernel}x${across?.kernel ?? kernel}${stride > 1 ? ` / ${stride}` : ''}, ${outHeight}x${outWidth}, ${mapping}`
  }
  if ('filter' in operation) return `${operation.filter.size} weights`
  return `${Math.max(...listRegions(operation).map(({ size }) => size))} values`
}

export function groupBy<T>(values: T[], getKey: (value: T) => unknown): T[][] {
  const groups = new Map<unknown, T[]>()
  for (const value of values)
    groups.set(getKey(value), [...(groups.get(getKey(value)) ?? []), value])
  return [...groups.values()]
}
