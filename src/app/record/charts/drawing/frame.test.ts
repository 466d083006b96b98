import { expect, it, test } from 'vitest'
import { computeFrame, toPathData } from './frame.ts'

const line = { key: 'distance', name: 'distance', rank: null, color: '', width: 1 }
const rowsOf = (values: number[]) =>
  values.map((distance, i) => ({ x: i + 1, step: i + 1, distance }))

it('draws 0 at the bottom of a log axis, below all other values', () => {
  const { x, y, toPixels } = computeFrame(
    { rows: rowsOf([0.4, 0, 0.1]), lines: [line], earlierLines: [], logY: true },
    { width: 100, height: 70 },
  )
  expect(x.domain).toEqual([0, 3])
  expect(y.zeroAt).toBe(y.ticks[0])
  expect(y.domain[0]).toBe(y.zeroAt)
  expect(toPixels(2, 0)).toEqual([expect.closeTo(66.7, 0), 70])
  expect(toPixels(0, y.zeroAt)).toEqual([0, 70])
  expect(toPixels(0, 0.1)).toEqual([0, expect.closeTo(60)])
  expect(toPixels(0, y.domain[1])).toEqual([0, 0])
  const without = computeFrame(
    { rows: rowsOf([0.4, 0.1]), lines: [line], earlierLines: [], logY: true },
    { width: 100, height: 70 },
  )
  expect(without.y.zeroAt).toBeUndefined()
  expect(without.toPixels(0, 0.1)).toEqual([0, 70])
})

it('returns no point for a missing value', () => {
  const { toPixels } = computeFrame(
    { rows: rowsOf([1, 2]), lines: [line], earlierLines: [] },
    { width: 100, height: 70 },
  )
  expect(toPixels(1, undefined)).toBeNull()
  expect(toPixels(1, Number.NaN)).toBeNull()
})

test('a line is one path from point to point', () => {
  expect(
    toPathData([
      [0, 1],
      [2.004, 3.006],
      [4, 5],
    ]),
  ).toBe('M0 1L2 3.01L4 5')
})

test('a line is interrupted at a gap', () => {
  expect(toPathData([null, [0, 1], [2, 3], null, null, [4, 5], [6, 7]])).toBe('M0 1L2 3M4 5L6 7')
  expect(toPathData([null])).toBe('')
})

it('a logarithmic x axis gives each power of ten the same width, and has room for reference points', () => {
  const rows = [0, 1, 10].map((x) => ({ x, step: x, mean: 20 }))
  const lines = [{ key: 'mean', name: 'mean', rank: null, color: 'red', width: 1 }]
  const frame = computeFrame(
    { rows, lines, earlierLines: [], logX: true, references: [{ name: 'best', x: 1_000, y: 80 }] },
    { width: 300, height: 100 },
  )
  expect([0, 1, 10, 100].map((x) => Math.round(frame.xToPixel(x)))).toEqual([0, 0, 100, 200])
  expect(frame.toPixels(1_000, 80)).toEqual([300, 0])
  expect(frame.fractionToX(2 / 3)).toBeCloseTo(100)
})
