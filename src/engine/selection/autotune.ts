/*
 * Autotuning: which variant of a kernel is fastest depends on the GPU and its compiler, so they are
 * timed where they will run. The families of kernels hardly affect each other, so one after the
 * other is decided (coordinate descent), by whole training steps.
 */

import { type KernelVariants, kernelFamilies, variantsByFamily } from '../backends/wgsl/tiles.ts'

/**
 * About the time in which one choice of kernels is compiled, tested and timed, as measured with
 * ResNet20 on an H200.
 */
export const TRIAL_MS = 3_000
/** Even the longest run waits only this long for autotuning. */
export const MAX_BUDGET_MS = 18_000
/**
 * The share of its computing time that a run may spend on autotuning. The default kernels are
 * often the best, so the expected gain is small.
 */
const BUDGET_SHARE = 0.05

/** The time that measurements may take before a run that computes for `runMs`. */
export const computeBudgetMs = (runMs: number): number =>
  Math.min(MAX_BUDGET_MS, BUDGET_SHARE * runMs)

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
  onProgress?(fraction: number): void
}

export interface TimedKernels {
  kernels: KernelVariants
  stepMs: number
}

/**
 * Looks for faster kernels than `start`, and begins no trial that would exceed the budget.
 * `isComplete` says whether all variants were tried.
 */
export async function autotune(
  start: TimedKernels,
  budgetMs: number,
  trials: KernelTrials,
): Promise<TimedKernels & { isComplete: boolean }> {
  const lastStartMs = performance.now() + budgetMs - TRIAL_MS
  let best = start
  for (const [familyIndex, family] of kernelFamilies.entries()) {
    trials.onProgress?.(familyIndex / kernelFamilies.length)
    for (const variant of Object.keys(variantsByFamily[family])) {
      // The plain kernels have no variants.
      if (best.kernels === 'plain') break
      const kernels: KernelVariants = { ...best.kernels, [family]: variant }
      if (trials.haveSameShaders(kernels, best.kernels)) continue
      if (performance.now() > lastStartMs) return { ...best, isComplete: false }
      if (await trials.passesSelfTest(kernels))
        best = await pickFaster(
          best,
          { kernels, stepMs: await trials.measureStepMs(kernels) },
          trials,
        )
    }
  }
  return { ...best, isComplete: true }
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
