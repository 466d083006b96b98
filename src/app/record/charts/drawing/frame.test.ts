import { expect, it, test } from 'vitest'
import { frameOf, linePath } from './frame.ts'

const line = { key: 'distance', name: 'distance', rank: null, color: '', width: 1 }
const rowsOf = (values: number[]) =>
  values.map((distance, i) => ({ x: i + 1, step: i + 1, distance }))

it('has a place for 0 at the foot of a log axis, below all other values', () => {
  const { x, y, point } = frameOf(
    { rows: rowsOf([0.4, 0, 0.1]), lines: [line], earlier: [], log: true },
    { width: 100, height: 70 },
  )
  expect(x.domain).toEqual([0, 3])
  expect(y.zeroAt).toBe(y.ticks[0])
  expect(y.domain[0]).toBe(y.zeroAt)
  expect(point(2, 0)).toEqual([expect.closeTo(66.7, 0), 70])
  expect(point(0, y.zeroAt)).toEqual([0, 70])
  expect(point(0, 0.1)).toEqual([0, expect.closeTo(60)])
  expect(point(0, y.domain[1])).toEqual([0, 0])
  const without = frameOf(
    { rows: rowsOf([0.4, 0.1]), lines: [line], earlier: [], log: true },
    { width: 100, height: 70 },
  )
  expect(without.y.zeroAt).toBeUndefined()
  expect(without.point(0, 0.1)).toEqual([0, 70])
})

it('has no place for a missing value', () => {
  const { point } = frameOf(
    { rows: rowsOf([1, 2]), lines: [line], earlier: [] },
    { width: 100, height: 70 },
  )
  expect(point(1, undefined)).toBeNull()
  expect(point(1, Number.NaN)).toBeNull()
})

test('a line is one way from point to point', () => {
  expect(
    linePath([
      [0, 1],
      [2.004, 3.006],
      [4, 5],
    ]),
  ).toBe('M0 1L2 3.01L4 5')
})

test('a gap is not drawn over', () => {
  expect(linePath([null, [0, 1], [2, 3], null, null, [4, 5], [6, 7]])).toBe('M0 1L2 3M4 5L6 7')
  expect(linePath([null])).toBe('')
})

it('a logarithmic x axis gives each power of ten the same width, and has room for reference points', () => {
  const rows = [0, 1, 10].map((x) => ({ x, step: x, mean: 20 }))
  const lines = [{ key: 'mean', name: 'mean', rank: null, color: 'red', width: 1 }]
  const frame = frameOf(
    { rows, lines, earlier: [], logX: true, references: [{ name: 'best', x: 1_000, y: 80 }] },
    { width: 300, height: 100 },
  )
  expect([0, 1, 10, 100].map((x) => Math.round(frame.placeOf(x)))).toEqual([0, 0, 100, 200])
  expect(frame.point(1_000, 80)).toEqual([300, 0])
  expect(frame.placeAt(2 / 3)).toBeCloseTo(100)
})
