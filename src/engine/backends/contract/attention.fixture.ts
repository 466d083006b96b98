import { describe, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import type { AttentionMask } from '../../models/types.ts'
import { computeNumericalGradient, expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'

type Values = ArrayLike<number>

const random = randomStream(1, 'attention')

/**
 * Computes softmax(temperature q k') v for each head: x [batch, tokens, 3 width] -> [batch, tokens,
 * width].
 */
function attend(
  x: Values,
  temperatures: Values,
  { tokens, size, mask }: { tokens: number; size: number; mask: AttentionMask },
) {
  const heads = temperatures.length
  const width = heads * size
  const batch = x.length / tokens / 3 / width
  const y = new Float64Array(batch * tokens * width)
  for (let n = 0; n < batch; n++)
    for (let head = 0; head < heads; head++) {
      /** Returns a float of q (0), k (1) or v (2) of this head. */
      const at = (which: number, token: number, k: number) =>
        x[(n * tokens + token) * 3 * width + which * width + head * size + k]
      for (let i = 0; i < tokens; i++) {
        const weights = Array.from({ length: tokens }, (_, j) => {
          let score = 0
          for (let k = 0; k < size; k++) score += at(0, i, k) * at(1, j, k)
          return (mask === 'self' && i === j) || (mask === 'later' && j > i)
            ? 0
            : Math.exp(temperatures[head] * score)
        })
        const total = weights.reduce((a, b) => a + b)
        for (let j = 0; j < tokens; j++)
          for (let k = 0; k < size; k++)
            y[(n * tokens + i) * width + head * size + k] += (weights[j] / total) * at(2, j, k)
      }
    }
  return y
}
/** Compares the kernels of attention with float64, for both usual and unusual sizes. */
export function describeAttentionContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  describe('attention and its gradients', () => {
    it.each([
      // These have prime and composite numbers of tokens, and head sizes that are multiples of 4
      // and others.
      { batch: 2, tokens: 7, heads: 2, size: 3, trained: false, mask: 'none' },
      { batch: 1, tokens: 10, heads: 3, size: 5, trained: true, mask: 'self' },
      { batch: 2, tokens: 11, heads: 1, size: 8, trained: true, mask: 'none' },
      { batch: 1, tokens: 12, heads: 3, size: 4, trained: false, mask: 'self' },
      { batch: 3, tokens: 2, heads: 2, size: 4, trained: true, mask: 'self' },
      { batch: 1, tokens: 1, heads: 2, size: 2, trained: false, mask: 'none' },
      { batch: 2, tokens: 11, heads: 2, size: 3, trained: false, mask: 'later' },
      { batch: 1, tokens: 32, heads: 1, size: 4, trained: true, mask: 'later' },
      { batch: 1, tokens: 35, heads: 1, size: 3, trained: false, mask: 'later' },
      { batch: 1, tokens: 18, heads: 1, size: 20, trained: false, mask: 'later' },
      { batch: 2, tokens: 1, heads: 1, size: 4, trained: false, mask: 'later' },
    ] as const)(
      '$tokens tokens, $heads heads of $size, batch $batch, trained temperature $trained, mask $mask',
      async (example) => {
        const { batch, tokens, heads, size, trained, mask } = example
        const width = heads * size
        const xs = noise(random, batch * tokens * 3 * width).map((value) => 2 * value)
        const [dys, free] = [
          noise(random, batch * tokens * width),
          noise(random, heads).map((value) => 1 + value / 2),
        ]
        const trial = new Trial(target, { gap: 3 })
        const temperature = trained ? trial.parameter(free) : null
        const [x, dy, y, dx] = [
          trial.input(xs),
          trial.input(dys),
          trial.output(dys.length),
          trial.output(xs.length),
        ]
        const attention = {
          shape: { batch, tokens, width, heads },
          temperature,
          mask,
          x,
          y,
          logSums: trial.output(batch * heads * tokens),
        }
        const outcome = await trial.run([
          { op: 'attention', ...attention },
          { op: 'attention-gradient', ...attention, dy, dx },
        ])

        const factors = trained ? free : new Float64Array(heads).fill(1 / Math.sqrt(size))
        expectClose(outcome.of(y), attend(xs, factors, example), 'y')
        expectClose(
          outcome.of(dx),
          computeNumericalGradient((at) => attend(at, factors, example), xs, dys),
          'dx',
        )
        if (temperature)
          expectClose(
            outcome.gradient(temperature),
            computeNumericalGradient((at) => attend(xs, at, example), factors, dys),
            'temperature gradient',
          )
      },
    )

    it('stays finite when the attention scores are in the hundreds', async () => {
      const shape = { batch: 1, tokens: 3, width: 1, heads: 1 }
      const trial = new Trial(target)
      // These are rows of q, k and v. The first token attends to the second, the others attend to
      // the third.
      const x = trial.input(Float32Array.of(20, -20, 1, -30, 20, 2, -10, -40, 3))
      const [y, logSums] = [trial.output(3), trial.output(3)]
      const outcome = await trial.run([
        { op: 'attention', shape, temperature: null, mask: 'none', x, y, logSums },
      ])
      expectClose(outcome.of(y), [2, 3, 3], 'y')
      expectClose(outcome.of(logSums), [400, 1200, 400], 'log sums')
    })
  })
}
