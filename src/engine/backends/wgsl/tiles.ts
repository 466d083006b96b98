/*
 * Tile sizes, which say how much of a result one GPU thread computes, and the variants among which
 * autotuning chooses. Only the *hot* kernels have variants: those that take most of a step's time.
 */

import { SUBGROUPS_FEATURE } from '../gpu.ts'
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
  loadWidth: 1 | 4
}

export interface FilterTile {
  /** number of neighboring pixels in a row that are loaded together */
  pixels: number
  channels: number
  /** `channels` for a 1x1 kernel, which has fewer sums to keep for each channel */
  denseChannels: number
  outChannels: number
  /**
   * The number of threads to aim for. The rows are divided among as many threads as this allows.
   */
  threads: number
}

/** How kernels divide their work on an adapter. */
export interface Tiles {
  /**
   * Whether to use the kernels with workgroup (shared) memory, for the operations that have such a
   * kernel (kernels/index.ts).
   */
  usesWorkgroupMemory: boolean
  /** the largest number of threads (lanes) in a workgroup: 256, or 128 in compatibility mode */
  lanes: 128 | 256
  /**
   * the fewest threads of a subgroup, if sums over a workgroup use subgroup operations; otherwise 0
   */
  subgroupSize: number
  /** whether a convolution also computes its GroupNorm, or the sums of its BatchNorm (kernel fusion) */
  fusesNormalization: boolean
  /** the most pixels that a thread of the implicit GEMM computes */
  maxGemmPixels: 4 | 8
  conv: ConvTile
  inputGradient: ConvTile
  filterGradient: FilterTile
  /** number of positions that one thread adds up in a GroupNorm or a row sum */
  chunk: number
  /**
   * the largest number of tokens that one thread of attention computes, for which it loads all
   * other tokens only once
   */
  tokens: { forward: number; gradient: number }
  /** The number of images to evaluate at a time. */
  evaluationBatch: number
}

/**
 * These sizes were measured on the software adapter, which runs on few cores. They are nearly the
 * fastest, compile in half the time, and work everywhere.
 */
export const softwareTiles: Tiles = {
  usesWorkgroupMemory: false,
  lanes: 128,
  subgroupSize: 0,
  fusesNormalization: false,
  maxGemmPixels: 4,
  conv: { pixels: 8, channels: 8, loadWidth: 1 },
  inputGradient: { pixels: 8, channels: 8, loadWidth: 1 },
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
  usesWorkgroupMemory: true,
  lanes: 256,
  subgroupSize: 0,
  fusesNormalization: true,
  maxGemmPixels: 8,
  conv: { pixels: 4, channels: 8, loadWidth: 4 },
  inputGradient: { pixels: 4, channels: 8, loadWidth: 4 },
  filterGradient: { pixels: 4, channels: 4, denseChannels: 12, outChannels: 8, threads: 1_536 },
  chunk: 64,
  tokens: { forward: 5, gradient: 1 },
  evaluationBatch: 256,
}

/** What a device allows. */
export type DeviceLimits = Pick<Tiles, 'lanes' | 'subgroupSize'>

export function readDeviceLimits({ limits, features, adapterInfo }: GPUDevice): DeviceLimits {
  const lanes =
    Math.min(limits.maxComputeInvocationsPerWorkgroup, limits.maxComputeWorkgroupSizeX) >= 256
      ? 256
      : 128
  return {
    lanes,
    subgroupSize: features.has(SUBGROUPS_FEATURE) ? (adapterInfo?.subgroupMinSize ?? 4) : 0,
  }
}

/**
 * The variants of each family of hot kernels; the first is that of `hardwareTiles`. Smaller tiles
 * load more for each product, but need fewer registers: with them, nothing spills on Apple, Adreno
 * or NVIDIA (`lab bench gpu-estimate`).
 */
export const variantsByFamily = {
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
      maxGemmPixels: 4,
      conv: SMALL_CONV_TILE,
      inputGradient: SMALL_CONV_TILE,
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
} satisfies Record<string, Record<string, (device: DeviceLimits) => Partial<Tiles>>>

const SMALL_CONV_TILE: ConvTile = { pixels: 2, channels: 8, loadWidth: 4 }

export type KernelFamily = keyof typeof variantsByFamily
export const kernelFamilies = Object.keys(variantsByFamily) as KernelFamily[]

/** A variant for each family, or `plain` for the kernels without workgroup memory. */
export type KernelVariants = 'plain' | { [F in KernelFamily]: keyof (typeof variantsByFamily)[F] }

export const largeVariants = {
  filterGradient: 'large',
  convolution: 'large',
  attention: 'large',
  reduction: 'shared',
} as const
export const smallVariants = {
  filterGradient: 'small',
  convolution: 'small',
  attention: 'small',
  reduction: 'shared',
} as const

export function getTiles(
  variants: KernelVariants,
  device: DeviceLimits = { lanes: 256, subgroupSize: 0 },
): Tiles {
  if (variants === 'plain') return softwareTiles
  const tileOverrides = kernelFamilies.map((family) => {
    const familyVariants = variantsByFamily[family] as Record<
      string,
      (limits: DeviceLimits) => object
    >
    const getTileOverrides = familyVariants[variants[family]]
    return getTileOverrides(device)
  })
  return Object.assign({ ...hardwareTiles, lanes: device.lanes }, ...tileOverrides)
}

/**
 * Returns the variants that are used before autotuning. Kernels with workgroup memory are 4 to 8
 * times slower on the software adapter SwiftShader. llvmpipe is software too, but stands in for
 * hardware in `npm run test:gpu-drivers`.
 */
export const getDefaultVariants = ({
  adapter,
  hardware,
}: Pick<BackendChoice, 'adapter' | 'hardware'>): KernelVariants =>
  hardware || adapter?.includes('llvmpipe') ? largeVariants : 'plain'

/**
 * For reports, such as `filterGradient small, convolution large, attention large, reduction
 * shared`.
 */
export const describeVariants = (variants: KernelVariants): string =>
  variants === 'plain'
    ? variants
    : kernelFamilies.map((family) => `${family} ${variants[family]}`).join(', ')
