/*
 * Autotuning: which variant of a kernel is fastest depends on the GPU and its compiler, so they are
 * timed where they will run. The families of kernels hardly affect each other, so one after the
 * other is decided (coordinate descent), by whole training steps.
 */

import {
  families,
  type Kernels,
  largeKernels,
  smallKernels,
  variants,
} from '../backends/wgsl/tiles.ts'

/** A variant must be this much faster to win, so that noise does not decide. */
const MARGIN = 1.03
/**
 * Unless it is this much slower, both are timed again, because a GPU's clock rises under load and
 * favors the later one.
 */
const DOUBT = 1.5

/** What autotuning needs from a device. */
export interface Trials {
  /** Compiles the kernels and runs their self-test. */
  passes(kernels: Kernels): Promise<boolean>
  /** The time of a step with kernels that have passed; Infinity if they fail now. */
  stepMs(kernels: Kernels): Promise<number>
  /** Whether two choices give the same shaders. */
  areSame(a: Kernels, b: Kernels): boolean
  /** Whether to try no more variants. */
  isEnough(bestMs: number): boolean
  onProgress?(fraction: number): void
}

export interface Winner {
  kernels: Kernels
  stepMs: number
}

/** Resolves with null if no kernels pass the self-test. */
export async function autotune(trials: Trials): Promise<Winner | null> {
  let best: Winner | null = null
  for (const kernels of [largeKernels, smallKernels, 'plain'] as const)
    best ??= await tried(kernels, trials)
  for (const [done, family] of families.entries()) {
    trials.onProgress?.((done + 1) / (families.length + 1))
    for (const variant of Object.keys(variants[family])) {
      if (!best || best.kernels === 'plain' || trials.isEnough(best.stepMs)) return best
      const kernels: Kernels = { ...best.kernels, [family]: variant }
      const challenger = trials.areSame(kernels, best.kernels) ? null : await tried(kernels, trials)
      if (challenger) best = await faster(best, challenger, trials)
    }
  }
  return best
}

/** Nudging saves at most 3 ms, which is within the margin of a longer step. */
const MAX_NUDGED_STEP_MS = 100

/**
 * Whether a step whose result is awaited ends sooner if the browser is nudged meanwhile. Both ways
 * are timed twice, in turns.
 */
export async function isFasterWithNudging(
  { stepMs }: Winner,
  timeAwaitedStep: (isNudging: boolean) => Promise<number>,
): Promise<boolean> {
  if (stepMs > MAX_NUDGED_STEP_MS) return false
  let plainMs = Number.POSITIVE_INFINITY
  let nudgedMs = Number.POSITIVE_INFINITY
  for (let turn = 0; turn < 2; turn++) {
    nudgedMs = Math.min(nudgedMs, await timeAwaitedStep(true))
    plainMs = Math.min(plainMs, await timeAwaitedStep(false))
  }
  return MARGIN * nudgedMs < plainMs
}

async function tried(kernels: Kernels, trials: Trials): Promise<Winner | null> {
  const stepMs = (await trials.passes(kernels))
    ? await trials.stepMs(kernels)
    : Number.POSITIVE_INFINITY
  return Number.isFinite(stepMs) ? { kernels, stepMs } : null
}

async function faster(best: Winner, challenger: Winner, trials: Trials): Promise<Winner> {
  if (challenger.stepMs > DOUBT * best.stepMs) return best
  const again = async ({ kernels, stepMs }: Winner) => ({
    kernels,
    stepMs: Math.min(stepMs, await trials.stepMs(kernels)),
  })
  const [first, second] = [await again(best), await again(challenger)]
  return MARGIN * second.stepMs < first.stepMs ? second : first
}
