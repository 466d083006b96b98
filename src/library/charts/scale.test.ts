import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { chooseScale, createScale } from './scale.ts'

it('gives round numbers around the values', () => {
  expect(chooseScale({ min: 0, max: 52 }, { count: 4 })).toMatchObject({
    domain: [0, 60],
    ticks: [0, 20, 40, 60],
  })
  expect(chooseScale({ min: 10, max: 10 }, { count: 4 }).domain).toEqual([0, 10])
  expect(chooseScale({ min: 0, max: 0 }, { count: 4 }).domain).toEqual([0, 1])
  expect(chooseScale({ min: 0.9, max: 1.1 }, { count: 4 }).domain).toEqual([0.9, 1.1])
  expect(chooseScale({ min: 11, max: 15 }, { count: 4, fromZero: true }).domain).toEqual([0, 15])
  expect(chooseScale({ min: 0.14, max: 1.4 }, { log: true, count: 4 })).toMatchObject({
    domain: [0.1, 2],
    ticks: [0.1, 0.2, 0.5, 1, 2],
  })
})

it('always encloses the values, with a few ascending ticks', async () => {
  const value = fc.double({ min: 1e-9, max: 1e9, noNaN: true })
  await fc.assert(
    fc.property(value, value, fc.boolean(), (a, b, log) => {
      const { domain, ticks } = chooseScale(
        { min: Math.min(a, b), max: Math.max(a, b) },
        { log, count: 4 },
      )
      expect(domain[0]).toBeLessThanOrEqual(Math.min(a, b) * 1.000001)
      expect(domain[1]).toBeGreaterThanOrEqual(Math.max(a, b) * 0.999999)
      expect(ticks.length).toBeGreaterThan(1)
      expect(ticks.length).toBeLessThan(12)
      for (let i = 1; i < ticks.length; i++) expect(ticks[i]).toBeGreaterThan(ticks[i - 1])
    }),
  )
})

it('has an axis even without values', () => {
  const empty = { min: Number.POSITIVE_INFINITY, max: Number.NEGATIVE_INFINITY }
  expect(chooseScale(empty, { log: true, count: 4 }).ticks).toEqual([0, 1])
})

it('gives a narrow range of a log axis evenly spaced ticks', () => {
  const { ticks, toFraction } = createScale([25, 45], { log: true, count: 4 })
  expect(ticks).toEqual([25, 30, 35, 40, 45])
  expect(toFraction(Math.sqrt(25 * 45))).toBeCloseTo(0.5)
})
