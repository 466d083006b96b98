import { expect, it, test } from 'vitest'
import { computeFrame } from './frame.ts'
import { toPathData } from './path.ts'

const chartOf = (values, y = {}) => ({
  x: {},
  y,
  lines: [{ points: values.map((value, i) => ({ x: i + 1, y: value })) }],
})
const size = { width: 100, height: 70 }

it('draws 0 at the bottom of a log axis, below all other values', () => {
  const { x, y, toPixels } = computeFrame(chartOf([0.4, 0, 0.1], { log: true }), size)
  expect(x.domain).toEqual([0, 3])
  expect(y.zeroAt).toBe(y.ticks[0])
  expect(y.domain[0]).toBe(y.zeroAt)
  expect(toPixels({ x: 2, y: 0 })).toEqual([expect.closeTo(66.7, 0), 70])
  expect(toPixels({ x: 0, y: y.zeroAt })).toEqual([0, 70])
  expect(toPixels({ x: 0, y: 0.1 })).toEqual([0, expect.closeTo(60)])
  expect(toPixels({ x: 0, y: y.domain[1] })).toEqual([0, 0])
  const without = computeFrame(chartOf([0.4, 0.1], { log: true }), size)
  expect(without.y.zeroAt).toBeUndefined()
  expect(without.toPixels({ x: 0, y: 0.1 })).toEqual([0, 70])
})

it.each([false, true])('returns no point for a missing value (log: %s)', (log) => {
  const { toPixels } = computeFrame(chartOf([1, 2], { log }), size)
  expect(toPixels({ x: 1, y: Number.NaN })).toBeNull()
})

it('lets a line that may leave the plot stretch the y axis only a little', () => {
  const chart = chartOf([1, 2])
  chart.lines.push({ mayLeavePlot: true, points: [{ x: 2, y: 100 }] })
  expect(computeFrame(chart, size).y.domain).toEqual([0, 3])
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
  const lines = [{ points: [0, 1, 10].map((x) => ({ x, y: 20 })) }]
  const frame = computeFrame(
    { x: { log: true }, y: {}, lines, references: [{ name: 'best', x: 1_000, y: 80 }] },
    { width: 300, height: 100 },
  )
  expect([0, 1, 10, 100].map((x) => Math.round(frame.xToPixel(x)))).toEqual([0, 0, 100, 200])
  expect(frame.toPixels({ x: 1_000, y: 80 })).toEqual([300, 0])
  expect(frame.x.fromFraction(2 / 3)).toBeCloseTo(100)
})
