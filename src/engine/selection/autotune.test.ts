import * as fc from 'fast-check'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Deadline } from '../backends/deadline.ts'
import {
  describeVariants,
  type KernelVariants,
  kernelFamilies,
  largeVariants,
  smallVariants,
} from '../backends/wgsl/tiles.ts'
import { sleep } from '../base/yield.ts'
import {
  autotune,
  computeBudgetMs,
  isFasterWithNudging,
  type KernelTrials,
  MAX_BUDGET_MS,
  TRIAL_MS,
} from './autotune.ts'
import { createCreepingProgress } from './steady-progress.ts'
import { parseFreshTuning } from './tuning-store.ts'

const tuned = (trials: Partial<KernelTrials>, { budgetMs = MAX_BUDGET_MS, stepMs = 10 } = {}) =>
  autotune({ kernels: largeVariants, stepMs }, budgetMs, {
    passesSelfTest: async () => true,
    measureStepMs: async () => 10,
    haveSameShaders: (a, b) => describeVariants(a) === describeVariants(b),
    ...trials,
  })
/** For each family, whether it has its second variant. */
const seconds = (kernels: KernelVariants) =>
  kernelFamilies.map((family) => kernels !== 'plain' && kernels[family] !== largeVariants[family])

it.each([
  { plainMs: 4.4, nudgedMs: 1.5, isExpected: true },
  { plainMs: 1.1, nudgedMs: 2.2, isExpected: false },
  { plainMs: 10, nudgedMs: 9.9, isExpected: false },
  { plainMs: 400, nudgedMs: 1, isExpected: false },
])(
  'decides on nudging as $isExpected if a step takes $plainMs ms without it and $nudgedMs ms with it',
  async ({ plainMs, nudgedMs, isExpected }) => {
    const winner = { kernels: largeVariants, stepMs: plainMs }
    const timeStep = async (isNudging: boolean) => (isNudging ? nudgedMs : plainMs)
    expect(await isFasterWithNudging(winner, timeStep)).toBe(isExpected)
  },
)

describe('autotuning with injected timings', () => {
  it('takes each variant that is faster, and never times or takes one that fails the self-test', () => {
    const variant = fc.record({
      factor: fc.constantFrom(0.1, 0.9, 0.99, 1, 1.1, 4),
      isWrong: fc.boolean(),
    })
    return fc.assert(
      fc.property(
        fc.array(variant, { minLength: kernelFamilies.length, maxLength: kernelFamilies.length }),
        async (others) => {
          const used = (kernels: KernelVariants) => others.filter((_, k) => seconds(kernels)[k])
          const passes = async (kernels: KernelVariants) =>
            !used(kernels).some(({ isWrong }) => isWrong)
          const stepMs = async (kernels: KernelVariants) => {
            expect(await passes(kernels)).toBe(true)
            return used(kernels).reduce((ms, { factor }) => ms * factor, 10)
          }
          const winner = await tuned({ passesSelfTest: passes, measureStepMs: stepMs })
          expect(seconds(winner.kernels)).toEqual(
            others.map(({ factor, isWrong }) => factor <= 0.9 && !isWrong),
          )
        },
      ),
    )
  })

  it('is not misled by a clock that rises after the first measurement', async () => {
    const measureStepMs = async (kernels: KernelVariants) => (kernels === largeVariants ? 10 : 12)
    expect(await tuned({ measureStepMs }, { stepMs: 30 })).toEqual({
      kernels: largeVariants,
      stepMs: 10,
      isComplete: true,
    })
  })

  it('skips variants with the same shaders', async () => {
    const passesSelfTest = vi.fn(async () => true)
    await tuned({ haveSameShaders: () => true, passesSelfTest })
    expect(passesSelfTest).not.toHaveBeenCalled()
  })

  it.each([
    { runSeconds: 30, trialCount: 0 },
    { runSeconds: 130, trialCount: 2 },
    { runSeconds: 3_600, trialCount: kernelFamilies.length },
  ])('tries $trialCount variants before a run of $runSeconds s', async (expected) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const passesSelfTest = vi.fn(async () => {
      vi.advanceTimersByTime(TRIAL_MS)
      return true
    })
    const budgetMs = computeBudgetMs(1_000 * expected.runSeconds)
    const { isComplete } = await tuned({ passesSelfTest }, { budgetMs })
    expect(passesSelfTest).toHaveBeenCalledTimes(expected.trialCount)
    expect(isComplete).toBe(expected.trialCount === kernelFamilies.length)
  })
})

it('keeps a result for 30 days, and one with a problem for a day', () => {
  const aged = (days: number, more = {}) =>
    parseFreshTuning({
      version: 1,
      kernels: smallVariants,
      gpuMs: 1,
      cpuMs: 9,
      budgetMs: 0,
      problem: null,
      measuredAtMs: Date.now() - days * 86_400_000,
      ...more,
    })
  expect([aged(29), aged(0.9, { problem: 'wrong' })]).not.toContain(null)
  expect([
    aged(31),
    aged(1.1, { problem: 'wrong' }),
    aged(0, { version: 2 }),
    aged(0, { kernels: { ...smallVariants, attention: 'huge' } }),
  ]).toEqual(Array(4).fill(null))
})

describe('with a slow driver, the selection', () => {
  afterEach(() => void vi.useRealTimers())

  it('shows progress that never falls, so that the room keeps the tab', () => {
    vi.useFakeTimers()
    const fractions: number[] = []
    const { report, stop } = createCreepingProgress((_, fraction) => fractions.push(fraction))
    report('autotuning', 0)
    vi.advanceTimersByTime(120_000)
    report('autotuning', 0.2)
    stop()
    expect(new Set(fractions).size).toBe(25)
    expect(fractions).toEqual(fractions.toSorted((a, b) => a - b))
    expect(vi.getTimerCount()).toBe(0)
  })

  it('waits for a slow compiler as long as it makes progress, and no longer', async () => {
    vi.useFakeTimers()
    const deadline = new Deadline(1_000)
    const results = Promise.allSettled(
      [800, 1_600, 2_400, 4_000].map((ms) => deadline.watch('compiling', sleep(ms))),
    )
    await vi.advanceTimersByTimeAsync(5_000)
    expect((await results).map(({ status }) => status)).toEqual([
      'fulfilled',
      'fulfilled',
      'fulfilled',
      'rejected',
    ])
    expect(vi.getTimerCount()).toBe(0)
  })
})
