/* How kernels divide their work, and the variants of the hot ones. */

import { SUBGROUPS } from '../gpu.ts'
import type { BackendChoice } from '../types.ts'

/** How much one thread of the convolution kernels computes. This depends on the adapter. */
export interface ConvTile {
  /** number of neighboring pixels in a row */
  pixels: number
  channels: number
  /**
   * number of input channels that are loaded at a time, if they are a multiple of 4; with 1, the
   * code is a quarter as long
   */
  loaded: 1 | 4
}

export interface FilterTile {
  /** number of neighboring pixels in a row that are loaded together */
  pixels: number
  channels: number
  /** `channels` for a 1x1 kernel, which has fewer sums to keep for each channel */
  denseChannels: number
  outChannels: number
  /** The rows are cut into as many slices as this number of threads allows. */
  threads: number
}

/** How kernels divide their work on an adapter. */
export interface Tiles {
  /**
   * whether to use kernels whose threads work in groups that share memory, where there are any
   * (kernels/index.ts)
   */
  workgroups: boolean
  /** the most threads of such a group: 256, or 128 in compatibility mode */
  lanes: 128 | 256
  /**
   * the fewest threads of a subgroup, if sums over a workgroup use subgroup operations; otherwise 0
   */
  subgroupSize: number
  /** whether a workgroup computes a convolution and its GroupNorm at once (kernel fusion) */
  fusesNormalization: boolean
  /** the most pixels that a thread of the implicit GEMM computes */
  productPixels: 4 | 8
  conv: ConvTile
  inputGradient: ConvTile
  filterGradient: FilterTile
  /** number of positions that one thread adds up in a normalization or a row sum */
  chunk: number
  /**
   * the largest number of tokens that one thread of attention computes, for which it loads all
   * other tokens only once
   */
  tokens: { forward: number; gradient: number }
  /** as in `ModelRunner` */
  evaluationBatch: number
}

/**
 * These sizes were measured on the software adapter, which runs on few cores. They are nearly the
 * fastest, compile in half the time, and work everywhere.
 */
export const softwareTiles: Tiles = {
  workgroups: false,
  lanes: 128,
  subgroupSize: 0,
  fusesNormalization: false,
  productPixels: 4,
  conv: { pixels: 8, channels: 8, loaded: 1 },
  inputGradient: { pixels: 8, channels: 8, loaded: 1 },
  filterGradient: { pixels: 2, channels: 4, denseChannels: 16, outChannels: 8, threads: 2048 },
  chunk: 64,
  tokens: { forward: 5, gradient: 5 },
  evaluationBatch: 32,
}

/**
 * These sizes were chosen by the cycles that AMD's compiler counts for a Radeon 780M and an RX 7900
 * XTX. There all values fit into registers, and no other size is better on both.
 */
export const hardwareTiles: Tiles = {
  workgroups: true,
  lanes: 256,
  subgroupSize: 0,
  fusesNormalization: true,
  productPixels: 8,
  conv: { pixels: 4, channels: 8, loaded: 4 },
  inputGradient: { pixels: 4, channels: 8, loaded: 4 },
  filterGradient: { pixels: 4, channels: 4, denseChannels: 12, outChannels: 8, threads: 1_536 },
  chunk: 64,
  tokens: { forward: 5, gradient: 1 },
  evaluationBatch: 256,
}

/** What a device allows. */
export type Abilities = Pick<Tiles, 'lanes' | 'subgroupSize'>

export function abilitiesOf({ limits, features, adapterInfo }: GPUDevice): Abilities {
  const lanes =
    Math.min(limits.maxComputeInvocationsPerWorkgroup, limits.maxComputeWorkgroupSizeX) >= 256
      ? 256
      : 128
  return { lanes, subgroupSize: features.has(SUBGROUPS) ? (adapterInfo?.subgroupMinSize ?? 4) : 0 }
}

/**
 * The variants of each family of hot kernels; the first is that of `hardwareTiles`. Smaller tiles
 * load more for each product, but need fewer registers: with them, nothing spills on Apple, Adreno
 * or NVIDIA (`lab bench gpu-estimate`).
 */
export const variants = {
  filterGradient: {
    large: () => ({}),
    small: () => ({
      filterGradient: { ...hardwareTiles.filterGradient, outChannels: 4, threads: 3_072 },
    }),
  },
  convolution: {
    large: () => ({}),
    small: () => ({
      fusesNormalization: false,
      productPixels: 4,
      conv: SMALL_CONV,
      inputGradient: SMALL_CONV,
    }),
  },
  attention: {
    large: () => ({}),
    small: () => ({ tokens: { forward: 1, gradient: 1 } }),
  },
  reduction: {
    shared: () => ({}),
    subgroups: ({ subgroupSize }) => ({ subgroupSize }),
  },
} satisfies Record<string, Record<string, (device: Abilities) => Partial<Tiles>>>

const SMALL_CONV: ConvTile = { pixels: 2, channels: 8, loaded: 4 }

export type Family = keyof typeof variants
export const families = Object.keys(variants) as Family[]

/** A variant for each family, or `plain` for the kernels without workgroup memory. */
export type Kernels = 'plain' | { [F in Family]: keyof (typeof variants)[F] }

export const largeKernels = {
  filterGradient: 'large',
  convolution: 'large',
  attention: 'large',
  reduction: 'shared',
} as const
export const smallKernels = {
  filterGradient: 'small',
  convolution: 'small',
  attention: 'small',
  reduction: 'shared',
} as const

export function tilesOf(
  kernels: Kernels,
  device: Abilities = { lanes: 256, subgroupSize: 0 },
): Tiles {
  if (kernels === 'plain') return softwareTiles
  const changes = families.map((family) =>
    (variants[family] as Record<string, (of: Abilities) => object>)[kernels[family]](device),
  )
  return Object.assign({ ...hardwareTiles, lanes: device.lanes }, ...changes)
}

/**
 * The kernels before autotuning. Those with workgroup memory are 4 to 8 times slower on
 * SwiftShader. llvmpipe is software too, but stands in for hardware in `npm run test:gpu-drivers`.
 */
export const defaultKernels = ({
  adapter,
  hardware,
}: Pick<BackendChoice, 'adapter' | 'hardware'>): Kernels =>
  hardware || adapter?.includes('llvmpipe') ? largeKernels : 'plain'

/**
 * For reports, such as `filterGradient small, convolution large, attention large, reduction
 * shared`.
 */
export const kernelsText = (kernels: Kernels): string =>
  kernels === 'plain'
    ? kernels
    : families.map((family) => `${family} ${kernels[family]}`).join(', ')
