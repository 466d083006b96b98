/*
 * Describes a kernel, which is one dispatch of a compute shader. The files in kernels/ return such
 * descriptions, and shader.ts turns them into WGSL.
 *
 * Their shader code has these names:
 * - `i` is the number of the thread. With workgroup memory, `group` is the workgroup, and `lane`
 *   the thread within it.
 * - `g.name` is one of the kernel's integers, from a uniform block.
 * - `load_x(index)` and `store_x(index, value)` access the buffer `x`, in elements of its type.
 *
 * Activations are NHWC, and filters are [kernelY, kernelX, inChannels, outChannels]. A *vector* is
 * one element: four neighboring floats where sizes allow it, and otherwise one.
 */

import type { Region } from '../../plan/operations.ts'

/**
 * Memory that a kernel reads or writes: a region (one tensor) of the plan, which is the compiled
 * training step, or a buffer that the whole plan shares. `state` has untrained values such as
 * running statistics, `base` the frozen weights, and `folded` the weights with a BatchNorm folded
 * in. `pixels`, `crops` and `table` are the stored images, their augmentation and their
 * normalization, and `seeds` are for dropout. `partial`, `coefficients` and `slices` hold
 * intermediate results of reductions, and `entries` holds the tables of table-driven kernels.
 */
export type KernelMemory =
  | Region
  | 'parameters'
  | 'base'
  | 'folded'
  | 'gradient'
  | 'state'
  | 'labels'
  | 'pixels'
  | 'crops'
  | 'seeds'
  | 'table'
  | 'partial'
  | 'coefficients'
  | 'slices'
  | 'entries'

export type ElementType = 'f32' | 'vec2f' | 'vec4f' | 'u32' | 'i32'

export interface Binding {
  memory: KernelMemory
  /**
   * type of its elements for the kernel; in memory, those of a region can be float16 instead of
   * float32
   */
  type: ElementType
  writes?: true
  /** `store_name` multiplies by this */
  factor?: number
  /**
   * `store_name` writes 0 wherever this WGSL expression of its `value` and its index `at` is not
   * positive
   */
  gate?: string
  /**
   * Number of floats that the kernel reads or writes, to estimate the time of a step (estimate.ts).
   * Needed if it is only a part of a region, or if it is more of a shared buffer than the
   * operation's own parameters.
   */
  floats?: number
}

/** One dispatch: a compute shader with `threads` invocations, its buffers and its integers. */
export interface Kernel {
  name: string
  /** the buffers by their names in the body, in binding order */
  buffers: Record<string, Binding>
  /** integers that the body reads as `g.name` */
  integers: Record<string, number>
  /**
   * The table of a kernel that computes many layers at once. It is in the buffer `entries`, from
   * `g.entries` on.
   */
  entries?: number[]
  threads: number
  /**
   * WGSL statements. `i` is the invocation, 0 to threads - 1. With a `workgroup`, there are `group`
   * and `lane` instead: the workgroup, and the invocation's position in it. Buffers are read by
   * `load_name(index)` and written by `store_name(index, value)`, which know how they are stored
   * (float16-storage.ts).
   */
  body: string
  /**
   * Present if the dispatch can compute the networks of several workers at once, one for each z
   * index of the grid. For each buffer, it gives the distance in elements from one network's part
   * to the next one's.
   */
  networkStrides?: Record<string, number>
  /**
   * Invocations that share memory and wait for each other: their number, and the shared arrays by
   * name, as WGSL types. With subgroups, the body also has `subgroupSize`.
   */
  workgroup?: { size: number; shared: Record<string, string>; hasSubgroups?: boolean }
  /**
   * The number of iterations of each of the body's loops, outermost first, to estimate the time of
   * a step (estimate.ts). Loops with a constant number of iterations and no inner loop do not
   * count, because compilers unroll them.
   */
  loops?: number[]
  /**
   * The numbers of floats that the kernel needs in the buffers `partial` and `coefficients`. These
   * keep values only between the dispatches of one operation.
   */
  partial?: number
  coefficients?: number
  /**
   * number of multiplications and additions in a convolution or matrix product, including those
   * with padding
   */
  flops?: number
}

export const WORKGROUP_SIZE = 64
/** number of workgroups in a row of the grid; WebGPU allows 65,535 in each dimension */
export const WORKGROUPS_PER_ROW = 32_768

/** Returns the uniform block of a kernel. */
export function packIntegers({
  threads,
  integers,
  networkStrides = {},
}: Kernel): Int32Array<ArrayBuffer> {
  return new Int32Array([threads, ...Object.values(integers), ...Object.values(networkStrides)])
}

/** Returns the number of workgroups in x and y. */
export function computeGrid({ threads, workgroup }: Kernel): [number, number] {
  const groups = Math.ceil(threads / (workgroup?.size ?? WORKGROUP_SIZE))
  return groups <= WORKGROUPS_PER_ROW
    ? [groups, 1]
    : [WORKGROUPS_PER_ROW, Math.ceil(groups / WORKGROUPS_PER_ROW)]
}

/**
 * Returns how many neighboring floats can be loaded at once: 4 if all of these counts are multiples
 * of 4.
 */
export function chooseVectorWidth(...counts: number[]): 1 | 4 {
  return counts.every((count) => count % 4 === 0) ? 4 : 1
}

export const vectorType = (width: 1 | 4): 'f32' | 'vec4f' => (width === 4 ? 'vec4f' : 'f32')

/**
 * Returns the type of a shared array with these sizes, outermost first. Browsers check every index
 * that is not a constant, which slows down each load. If the values that a lane reads together
 * differ only in constant indices, one check is enough for all of them.
 */
export const arrayType = (element: string, ...sizes: number[]): string =>
  sizes.reduceRight((inner, size) => `array<${inner}, ${size}>`, element)

/** Generates `count` lines of code, which unrolls a loop. */
export const repeatLines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, i) => line(i)).join('\n')

/** Returns WGSL for component `index` of a value with this width. */
export const selectComponent = (value: string, width: 1 | 4, index: number): string =>
  width === 4 ? `${value}.${'xyzw'[index]}` : value
