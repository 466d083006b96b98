import { describe, expect, it } from 'vitest'
import { type Box, createCropBox, createTransposeBox, reverseBox } from '../../plan/boxes.ts'
import type { Target } from './target.fixture.ts'
import { Trial } from './trial.fixture.ts'

const sizeOf = (shape: number[]) => shape.reduce((a, b) => a * b, 1)
/** 1, 2, 3, ..., which are exact in float16 */
const counting = (size: number) => Float32Array.from({ length: size }, (_, i) => i + 1)
const indexOf = (place: number, shape: number[]) =>
  shape.map((size, k) => Math.floor(place / sizeOf(shape.slice(k + 1))) % size)
/** Returns -1 for an index outside the shape. */
const placeOf = (index: number[], shape: number[]) =>
  index.every((i, k) => i >= 0 && i < shape[k])
    ? index.reduce((place, i, k) => place * shape[k] + i, 0)
    : -1

/** Compares strided copies, and the copies back that are their gradients, with what indices say. */
export function describeCopyContract(target: Target): void {
  /** @param source returns the index in x of an index in y */
  async function check(
    box: Box,
    xShape: number[],
    yShape: number[],
    source: (index: number[]) => number[],
  ) {
    const [xs, dys] = [xShape, yShape].map((shape) => counting(sizeOf(shape)))
    const trial = new Trial(target)
    const [x, dy, y, dx] = [
      trial.input(xs),
      trial.input(dys),
      trial.output(dys.length),
      trial.output(xs.length),
    ]
    const outcome = await trial.run([
      { op: 'copy', box, clearsRest: true, x, y },
      { op: 'copy', box: reverseBox(box), clearsRest: true, x: dy, y: dx },
    ])
    const places = Array.from(dys, (_, place) => placeOf(source(indexOf(place, yShape)), xShape))
    expect([...outcome.of(y)]).toEqual(places.map((place) => xs[place] ?? 0))
    expect([...outcome.of(dx)]).toEqual(
      Array.from(xs, (_, place) => dys[places.indexOf(place)] ?? 0),
    )
  }

  describe('copies', () => {
    it.each([
      { of: [3, 5, 8], from: [0, 0, 0], step: [1, 1, 1], shape: [3, 1, 8] },
      { of: [2, 5, 4, 8], from: [0, 0, 0, -4], step: [1, 2, 2, 1], shape: [2, 3, 2, 16] },
      { of: [2, 5, 7, 5], from: [0, -3, 1, 1], step: [1, 2, 3, 2], shape: [2, 6, 3, 2] },
      { of: [2, 3], from: [0, 5], step: [1, 1], shape: [2, 2] },
      { of: [1, 3], from: [0, 2], step: [1, 1], shape: [1, 4] },
    ])('$shape out of $of, from $from in steps of $step', ({ of, from, step, shape }) =>
      check(createCropBox(of, shape, from, step), of, shape, (index) =>
        index.map((i, k) => from[k] + i * step[k]),
      ),
    )

    it.each([
      { of: [2, 3, 5, 4], order: [0, 2, 1, 3] },
      { of: [2, 3, 2, 4, 5], order: [0, 4, 3, 2, 1] },
    ])('$of in the order $order', ({ of, order }) => {
      const shape = order.map((axis) => of[axis])
      return check(createTransposeBox(of, shape, order), of, shape, (index) =>
        of.map((_, axis) => index[order.indexOf(axis)]),
      )
    })

    it.each([
      [4, 8],
      [3, 1],
    ])('%i and %i columns side by side', async (...widths) => {
      const [rows, all] = [3, widths[0] + widths[1]]
      const trial = new Trial(target)
      const y = trial.output(rows * all)
      const outcome = await trial.run(
        widths.map((width, i) => {
          const box = createCropBox([rows, width], [rows, all], [0, -i * widths[0]])
          return { op: 'copy', box, clearsRest: false, x: trial.input(counting(rows * width)), y }
        }),
      )
      const rowOf = (row: number) =>
        widths.flatMap((width) => [
          ...counting(rows * width).subarray(row * width, (row + 1) * width),
        ])
      expect([...outcome.of(y)]).toEqual([0, 1, 2].flatMap(rowOf))
    })
  })
}
