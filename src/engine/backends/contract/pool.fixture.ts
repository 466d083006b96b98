import { describe, expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { sum } from '../../base/sums.ts'
import { countTaps, type WindowShape } from '../../plan/operations.ts'
import { computeNumericalGradient, expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'
import { forEachTap, type WindowCase, withOutputs } from './window.fixture.ts'

type Values = ArrayLike<number>

const random = randomStream(1, 'pool')

/** Returns, for each output, the places in x of the values in its window. */
function windowsOf(shape: WindowShape): number[][] {
  const { batch, outHeight, outWidth, channels } = shape
  const windows = Array.from(
    { length: batch * outHeight * outWidth * channels },
    (): number[] => [],
  )
  forEachTap(shape, (pixel, _, output) => {
    for (let c = 0; c < channels; c++) windows[output * channels + c].push(pixel * channels + c)
  })
  return windows
}

const cases: WindowCase[] = [
  { batch: 2, height: 6, width: 4, channels: 4, kernel: 2, stride: 2, pad: 0 },
  { batch: 1, height: 7, width: 5, channels: 3, kernel: 2, stride: 2, pad: 0 },
  { batch: 2, height: 6, width: 8, channels: 8, kernel: 3, stride: 3, pad: 0 },
  { batch: 1, height: 3, width: 3, channels: 5, kernel: 3, stride: 3, pad: 0 },
  { batch: 2, height: 7, width: 6, channels: 12, kernel: 3, stride: 2, pad: 1 },
  { batch: 2, height: 1, width: 2, channels: 3, kernel: 3, stride: 1, pad: 1 },
  { batch: 1, height: 5, width: 4, channels: 4, kernel: 1, stride: 2, pad: 0 },
  {
    batch: 2,
    height: 5,
    width: 7,
    channels: 9,
    kernel: 2,
    stride: 2,
    pad: 0,
    across: { kernel: 3, stride: 2, pad: 1 },
    more: 1,
  },
]

function meanPool(x: Values, positions: number, channels: number): Float64Array {
  const y = new Float64Array(x.length / positions)
  for (let i = 0; i < x.length; i++)
    y[Math.floor(i / positions / channels) * channels + (i % channels)] += x[i] / positions
  return y
}
/** Compares the kernels of pooling with float64, for both usual and unusual sizes. */
export function describePoolContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  describe('pooling', () => {
    it.each(cases)(
      'over windows of $kernel, stride $stride, pad $pad, in $height x $width x $channels',
      async (given) => {
        const shape = withOutputs(given)
        const windows = windowsOf(shape)
        const countsPadding = shape.channels % 2 === 1
        // There are few different values, so that some are equal. All are negative, so that padding
        // would be the largest.
        const xs = Float32Array.from(
          { length: shape.batch * shape.height * shape.width * shape.channels },
          () => -1 - random.integer(6),
        )
        const dys = noise(random, windows.length)
        const trial = new Trial(target)
        const [x, dy] = [trial.input(xs), trial.input(dys)]
        const [largest, dLargest, mean, dMean] = [dys, xs, dys, xs].map(({ length }) =>
          trial.output(length),
        )
        const outcome = await trial.run([
          { op: 'max-pool', shape, x, y: largest },
          { op: 'max-pool-gradient', shape, x, y: largest, dy, dx: dLargest },
          { op: 'average-pool', shape, countsPadding, x, y: mean },
          { op: 'average-pool-gradient', shape, countsPadding, dy, dx: dMean },
        ])
        // The gradient goes to the first of equal largest values.
        const winners = windows.map((places) =>
          places.reduce((first, at) => (xs[at] > xs[first] ? at : first)),
        )
        const dxs = new Float64Array(xs.length)
        for (const [i, at] of winners.entries()) dxs[at] += dys[i]
        expect([...outcome.of(largest)]).toEqual(winners.map((at) => xs[at]))
        expectClose(outcome.of(dLargest), dxs, 'gradient of the maximum')
        const means = (of: Values) =>
          windows.map(
            (places) =>
              sum(places.map((at) => of[at])) / (countsPadding ? countTaps(shape) : places.length),
          )
        expectClose(outcome.of(mean), means(xs), 'mean')
        expectClose(
          outcome.of(dMean),
          computeNumericalGradient(means, xs, dys),
          'gradient of the mean',
        )
      },
    )

    it.each([
      [1, 1, 3],
      [3, 35, 5],
      [2, 64, 8],
    ])('means: batch %i, %i positions, %i channels', async (batch, positions, channels) => {
      const [xs, dys] = [
        noise(random, batch * positions * channels),
        noise(random, batch * channels),
      ]
      const shape = { batch, positions, channels }
      const trial = new Trial(target)
      const [x, dy, y, dx] = [
        trial.input(xs),
        trial.input(dys),
        trial.output(dys.length),
        trial.output(xs.length),
      ]
      const outcome = await trial.run([
        { op: 'mean-pool', shape, x, y },
        { op: 'mean-pool-gradient', shape, dy, dx },
      ])
      expectClose(outcome.of(y), meanPool(xs, positions, channels), 'y')
      expectClose(
        outcome.of(dx),
        computeNumericalGradient((at) => meanPool(at, positions, channels), xs, dys),
        'dx',
      )
    })
  })
}
