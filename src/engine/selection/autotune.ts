/*
 * Autotuning: which variant of a kernel is fastest depends on the GPU and its compiler, so they are
 * timed where they will run. The families of kernels hardly affect each other, so one after the
 * other is decided (coordinate descent), by whole training steps.
 */

import {
  type KernelVariants,
  kernelFamilies,
  largeVariants,
  smallVariants,
  variantsByFamily,
} from '../backends/wgsl/tiles.ts'

/** A variant must be this much faster to win, so that noise does not decide. */
const MIN_WINNING_SPEEDUP = 1.03
/**
 * A variant that is this much slower than the best loses at once. Otherwise both are timed again,
 * because a GPU's clock rises under load and favors the later one.
 */
const CLEAR_LOSS_FACTOR = 1.5

/** What autotuning needs from a device. */
export interface KernelTrials {
  /** Compiles the kernels and runs their self-test. */
  passesSelfTest(kernels: KernelVariants): Promise<boolean>
  /** The time of a step with kernels that have passed; Infinity if they fail now. */
  measureStepMs(kernels: KernelVariants): Promise<number>
  /** Whether two choices give the same shaders. */
  haveSameShaders(a: KernelVariants, b: KernelVariants): boolean
  /** Whether to try no more variants. */
  shouldStop(bestMs: number): boolean
  onProgress?(fraction: number): void
}

export interface TimedKernels {
  kernels: KernelVariants
  stepMs: number
}

/** Resolves with null if no kernels pass the self-test. */
export async function autotune(trials: KernelTrials): Promise<TimedKernels | null> {
  let best: TimedKernels | null = null
  // The search starts from the first of these that works. The `plain` kernels have no variants.
  for (const kernels of [largeVariants, smallVariants, 'plain'] as const)
    best ??= await runTrial(kernels, trials)
  for (const [familyIndex, family] of kernelFamilies.entries()) {
    trials.onProgress?.((familyIndex + 1) / (kernelFamilies.length + 1))
    for (const variant of Object.keys(variantsByFamily[family])) {
      if (!best || best.kernels === 'plain' || trials.shouldStop(best.stepMs)) return best
      const kernels: KernelVariants = { ...best.kernels, [family]: variant }
      const challenger = trials.haveSameShaders(kernels, best.kernels)
        ? null
        : await runTrial(kernels, trials)
      if (challenger) best = await pickFaster(best, challenger, trials)
    }
  }
  return best
}

/** Nudging saves at most 3 ms, which is within the margin of a longer step. */
const MAX_NUDGED_STEP_MS = 100

/**
 * Whether a step whose result is awaited ends sooner with nudging: polling the GPU while waiting,
 * since some browsers otherwise report finished work late. The step is timed twice with and twice
 * without it, in turns.
 */
export async function isFasterWithNudging(
  { stepMs }: TimedKernels,
  timeAwaitedStep: (isNudging: boolean) => Promise<number>,
): Promise<boolean> {
  if (stepMs > MAX_NUDGED_STEP_MS) return false
  let plainMs = Number.POSITIVE_INFINITY
  let nudgedMs = Number.POSITIVE_INFINITY
  for (let turn = 0; turn < 2; turn++) {
    nudgedMs = Math.min(nudgedMs, await timeAwaitedStep(true))
    plainMs = Math.min(plainMs, await timeAwaitedStep(false))
  }
  return MIN_WINNING_SPEEDUP * nudgedMs < plainMs
}

async function runTrial(
  kernels: KernelVariants,
  trials: KernelTrials,
): Promise<TimedKernels | null> {
  const stepMs = (await trials.passesSelfTest(kernels))
    ? await trials.measureStepMs(kernels)
    : Number.POSITIVE_INFINITY
  return Number.isFinite(stepMs) ? { kernels, stepMs } : null
}

async function pickFaster(
  best: TimedKernels,
  challenger: TimedKernels,
  trials: KernelTrials,
): Promise<TimedKernels> {
  if (challenger.stepMs > CLEAR_LOSS_FACTOR * best.stepMs) return best
  const timeAgain = async ({ kernels, stepMs }: TimedKernels) => ({
    kernels,
    stepMs: Math.min(stepMs, await trials.measureStepMs(kernels)),
  })
  const [retimedBest, retimedChallenger] = [await timeAgain(best), await timeAgain(challenger)]
  return MIN_WINNING_SPEEDUP * retimedChallenger.stepMs < retimedBest.stepMs
    ? retimedChallenger
    : retimedBest
}
