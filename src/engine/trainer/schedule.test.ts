import { describe, expect, it } from 'vitest'
import { computeLearningRate } from './schedule.ts'

const base = {
  learningRate: 0.1,
  schedule: 'constant' as const,
  warmupEpochs: 0,
  warmupSteps: 0,
  steps: 800,
}
const at = (
  change: Partial<Omit<typeof base, 'schedule'>> & {
    schedule?: 'constant' | 'cosine' | 'step' | 'linear'
  },
  step: number,
) => computeLearningRate({ ...base, ...change }, step, 100)

describe('computeLearningRate', () => {
  it('is constant', () => expect([at({}, 0), at({}, 799)]).toEqual([0.1, 0.1]))

  it('follows the cosine per epoch, without restarts', () => {
    expect(at({ schedule: 'cosine' }, 99)).toBe(0.1)
    expect(at({ schedule: 'cosine' }, 400)).toBeCloseTo(0.05, 12)
    expect(at({ schedule: 'cosine' }, 799)).toBeCloseTo(
      0.05 * (1 + Math.cos((7 * Math.PI) / 8)),
      12,
    )
  })

  it('drops to a tenth at half and again at three quarters', () => {
    expect([399, 400, 599, 600].map((step) => at({ schedule: 'step' }, step))).toEqual([
      0.1,
      0.1 * 0.1,
      0.1 * 0.1,
      0.1 * 0.01,
    ])
  })

  it('changes with every step in a run with too few epochs', () => {
    expect(at({ schedule: 'cosine', steps: 100 }, 50)).toBeCloseTo(0.05, 12)
    expect(at({ schedule: 'cosine', steps: 110 }, 55)).toBeCloseTo(0.05, 12)
    expect([149, 150, 225].map((step) => at({ schedule: 'step', steps: 300 }, step))).toEqual([
      0.1,
      0.1 * 0.1,
      0.1 * 0.01,
    ])
  })

  it('decays linearly with every step', () => {
    expect([0, 1, 400, 799].map((step) => at({ schedule: 'linear' }, step))).toEqual(
      [0.1, 0.099875, 0.05, 0.000125].map((rate) => expect.closeTo(rate, 12)),
    )
  })

  it('warms up linearly, then leaves the schedule alone', () => {
    expect(at({ warmupEpochs: 2 }, 0)).toBeCloseTo(0.1 / 200, 12)
    expect(at({ warmupEpochs: 2 }, 99)).toBeCloseTo(0.05, 12)
    expect(at({ warmupEpochs: 2 }, 200)).toBe(0.1)
    expect(at({ warmupSteps: 10 }, 4)).toBeCloseTo(0.05, 12)
    expect(at({ warmupSteps: 10 }, 9)).toBe(0.1)
  })
})
