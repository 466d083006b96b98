import { expect, it } from 'vitest'
import { findStepsToLoss, scoreStepsToLoss } from './steps-to-loss.ts'

/** A curve that is evaluated every 10 steps. */
const createCurve = (...losses: (number | null)[]) =>
  losses.map((loss, i) => ({ step: 10 * (i + 1), loss }))

it('interpolates between two evaluations', () => {
  expect(findStepsToLoss(createCurve(5, 4, 3, 2, 1), 2.75)).toBeCloseTo(32.5, 9)
})

it('does not count one lucky evaluation as reaching the target', () => {
  expect(findStepsToLoss(createCurve(2, 2, 1.4, 2, 2), 1.5)).toBeNull()
})

it('treats a missing loss as infinite', () => {
  expect(findStepsToLoss(createCurve(null, 1, 1, 1), 1.5)).toBe(30)
})

it('ranks trials that reach the target by their steps, then the others by their loss, and diverged ones last', () => {
  const ranked = [
    createCurve(2, 1, 1, 1, 1),
    createCurve(3, 3, 2, 1, 1),
    createCurve(3, 2, 1.6, 1.6, 1.6),
    createCurve(3, 3, 2, 2, 2),
    createCurve(),
  ]
  const scores = ranked.map((curve) => scoreStepsToLoss(curve, 1.5))
  expect(scores).toEqual([...new Set(scores)].sort((a, b) => b - a))
  expect(scores.at(-1)).toBe(Number.NEGATIVE_INFINITY)
})
