import { expect, it } from 'vitest'
import { inferPixelRange, measureExtent } from './pixel-range.ts'

const ramp = (from: number, to: number) =>
  Array.from({ length: 1_001 }, (_, i) => from + ((to - from) * i) / 1_000)

it.each<[string, number[][], number[]]>([
  ['a rounding error', [[...ramp(0, 1), 1.0000001], ramp(0, 1)], [0, 1]],
  ['an outlier', [[...ramp(0, 1), 200]], [0, 1]],
  ['a dark test set', [ramp(0, 255), ramp(0, 1)], [0, 255]],
  ['a few strokes on black', [[...new Array(50_000).fill(0), 255, 128]], [0, 255]],
  ['black and white', [[0, 1, 1, 0]], [0, 1]],
  ['standardized pixels', [ramp(-0.5, 2.5), ramp(-0.5, 2)], [-0.5, 2.5]],
  ['12 bits', [ramp(0, 4_095)], [0, 4_095]],
])('infers the pixel range with %s', (_, arrays, range) => {
  expect(inferPixelRange(arrays.map((values) => measureExtent('x', values))).range).toEqual(range)
})

it('reports values that are clipped', () => {
  expect(inferPixelRange([measureExtent('x', [...ramp(0, 1), 200])]).note).toMatch(
    /from 0 to 1 are read.*from 0 to 200, and are clipped/,
  )
})

it('says when the values fill little of their range', () => {
  const findNote = (max: number) =>
    inferPixelRange([
      measureExtent(
        'x',
        Array.from({ length: 2_000 }, (_, i) => i % (max + 1)),
      ),
    ]).note
  expect(findNote(16)).toContain('from 0 to 16, so the images have little contrast')
  expect(findNote(255)).not.toContain('contrast')
})
