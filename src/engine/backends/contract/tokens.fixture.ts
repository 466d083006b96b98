/*
 * Every engine must compute what transformers need, such as attention, like this plain code in
 * float64.
 */

import { describe, expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import type { SquaresShape } from '../../plan/operations.ts'
import { computeNumericalGradient, expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'

type Values = ArrayLike<number>

const random = randomStream(1, 'tokens')

/**
 * Puts the class token in front of x [batch, rows, columns], and adds a position embedding to each
 * row.
 */
function withTokens(x: Values, classToken: Values, position: Values): Float64Array {
  const columns = classToken.length
  const [perImage, before] = [position.length, position.length - columns]
  return Float64Array.from({ length: (x.length / before) * perImage }, (_, i) => {
    const [n, at] = [Math.floor(i / perImage), i % perImage]
    return position[at] + (at < columns ? classToken[at] : x[n * before + at - columns])
  })
}

/**
 * Returns the squares of the image and of its moved copies as rows: [batch, patches, size, size,
 * copies, channels].
 */
function patchesOf(
  x: Values,
  { batch, height, width, channels, size }: SquaresShape,
  shift: number,
): number[] {
  const copies =
    shift === 0
      ? [[0, 0]]
      : [
          [0, 0],
          ...[1, -1].flatMap((down) => [1, -1].map((right) => [down * shift, right * shift])),
        ]
  const pixel = (n: number, row: number, column: number, c: number) =>
    row < 0 || row >= height || column < 0 || column >= width
      ? 0
      : x[((n * height + row) * width + column) * channels + c]
  const y: number[] = []
  for (let n = 0; n < batch; n++)
    for (let top = 0; top < height; top += size)
      for (let left = 0; left < width; left += size)
        for (let row = top; row < top + size; row++)
          for (let column = left; column < left + size; column++)
            for (const [down, right] of copies)
              for (let c = 0; c < channels; c++) y.push(pixel(n, row - down, column - right, c))
  return y
}
/** Compares the kernels of tokens with float64, for both usual and unusual sizes. */
export function describeTokensContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  describe('tokens', () => {
    it.each([
      { batch: 2, rows: 5, columns: 6, gap: 4 },
      { batch: 1, rows: 1, columns: 1, gap: 4 },
      { batch: 3, rows: 4, columns: 8, gap: 4 },
      { batch: 2, rows: 3, columns: 4, gap: 5 },
    ])(
      'class token and positions: $rows rows of $columns, batch $batch, parameters after $gap floats',
      async (shape) => {
        const { batch, rows, columns } = shape
        const [xs, dys] = [
          noise(random, batch * rows * columns),
          noise(random, batch * (rows + 1) * columns),
        ]
        const [cs, ps] = [noise(random, columns), noise(random, (rows + 1) * columns)]
        const trial = new Trial(target, { gap: shape.gap })
        const [classToken, position] = [trial.parameter(cs), trial.parameter(ps)]
        const [x, dy, y, dx] = [
          trial.input(xs),
          trial.input(dys),
          trial.output(dys.length),
          trial.output(xs.length),
        ]
        const outcome = await trial.run([
          { op: 'tokens', shape, classToken, position, x, y },
          { op: 'tokens-gradient', shape, classToken, position, dy, dx },
        ])
        expectClose(outcome.of(y), withTokens(xs, cs, ps), 'y')
        expectClose(
          outcome.of(dx),
          computeNumericalGradient((at) => withTokens(at, cs, ps), xs, dys),
          'dx',
        )
        expectClose(
          outcome.gradient(classToken),
          computeNumericalGradient((at) => withTokens(xs, at, ps), cs, dys),
          'class token gradient',
        )
        expectClose(
          outcome.gradient(position),
          computeNumericalGradient((at) => withTokens(xs, cs, at), ps, dys),
          'position gradient',
        )
      },
    )

    it.each([
      { batch: 2, rows: 5, columns: 6, vocabulary: 4, gap: 4 },
      { batch: 3, rows: 9, columns: 8, vocabulary: 256, gap: 4 },
      { batch: 2, rows: 3, columns: 4, vocabulary: 5, gap: 5 },
      { batch: 1, rows: 1, columns: 1, vocabulary: 1, gap: 4 },
    ])(
      'embeddings of $rows of $vocabulary tokens in $columns columns, batch $batch, parameters after $gap floats',
      async (example) => {
        const { batch, rows, columns, vocabulary, gap } = example
        const shape = { batch, rows, columns }
        const xs = Float32Array.from({ length: batch * rows }, () => random.integer(vocabulary))
        const [ts, ps, dys] = [vocabulary, rows, batch * rows].map((count) =>
          noise(random, count * columns),
        )
        const embed = (token: Values, position: Values) =>
          Float64Array.from(dys, (_, i) => {
            const [row, column] = [Math.floor(i / columns), i % columns]
            return token[xs[row] * columns + column] + position[(row % rows) * columns + column]
          })
        const trial = new Trial(target, { gap })
        const [token, position] = [trial.parameter(ts), trial.parameter(ps)]
        // Kernels know the number of tokens from the shape of their embedding.
        token.shape = [vocabulary, columns]
        const [x, dy, y] = [trial.input(xs), trial.input(dys), trial.output(dys.length)]
        const outcome = await trial.run([
          { op: 'embedding', shape, token, position, x, y },
          { op: 'embedding-gradient', shape, token, position, x, dy },
        ])
        expectClose(outcome.of(y), embed(ts, ps), 'y')
        expectClose(
          outcome.gradient(token),
          computeNumericalGradient((at) => embed(at, ps), ts, dys),
          'token gradient',
        )
        expectClose(
          outcome.gradient(position),
          computeNumericalGradient((at) => embed(ts, at), ps, dys),
          'position gradient',
        )
      },
    )

    it.each([
      { height: 32, width: 32, channels: 3, size: 4, shift: 0 },
      { height: 32, width: 32, channels: 3, size: 4, shift: 2 },
      { height: 32, width: 32, channels: 3, size: 8, shift: 3 },
      { height: 6, width: 9, channels: 1, size: 3, shift: 1 },
    ])(
      'patches of $size pixels moved by $shift, of $height x $width x $channels',
      async ({ shift, ...image }) => {
        const shape = { batch: 2, ...image }
        const xs = noise(random, 2 * image.height * image.width * image.channels)
        const trial = new Trial(target)
        const x = trial.input(xs)
        const expected = patchesOf(xs, shape, shift)
        const y = trial.output(expected.length)
        const outcome = await trial.run([{ op: 'patches', shape, shift, x, y }])
        expect([...outcome.of(y)]).toEqual(expected)
      },
    )
  })
}
