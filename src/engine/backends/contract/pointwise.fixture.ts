import { describe, expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import type { ActivationName } from '../../models/activations.ts'
import { computeNumericalGradient, expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'

type Values = ArrayLike<number>

const random = randomStream(1, 'pointwise')
/**
 * Computes the error function by a series of positive terms: 2 / sqrt(pi) exp(-x^2) sum of 2^n
 * x^(2n+1) / (2n+1)!!
 */
function erf(x: number): number {
  let term = x
  let sum = x
  for (let n = 1; n < 200; n++) {
    term *= (2 * x * x) / (2 * n + 1)
    sum += term
  }
  return (2 / Math.sqrt(Math.PI)) * Math.exp(-x * x) * sum
}

const gelu = (xs: Values) => Float64Array.from(xs, (x) => (x * (1 + erf(x / Math.SQRT2))) / 2)

const constants = [0.2, -0.7]
const clamp = (x: number, low: number, high: number) => Math.min(Math.max(x, low), high)
/** PyTorch's definitions, and its derivatives at their kinks. */
const definitions: Record<
  ActivationName,
  [value: (x: number) => number, kinks?: Record<number, number>]
> = {
  relu6: [(x) => clamp(x, 0, 6), { 0: 0, 6: 0 }],
  'leaky-relu': [(x) => (x > 0 ? x : constants[0] * x), { 0: constants[0] }],
  sigmoid: [(x) => 1 / (1 + Math.exp(-x))],
  silu: [(x) => x / (1 + Math.exp(-x))],
  tanh: [Math.tanh],
  'hard-sigmoid': [(x) => clamp(x / 6 + 0.5, 0, 1), { [-3]: 0, 3: 0 }],
  'hard-swish': [(x) => x * clamp(x / 6 + 0.5, 0, 1), { [-3]: 0, 3: 1 }],
  'gelu-tanh': [(x) => (x / 2) * (1 + Math.tanh(Math.sqrt(2 / Math.PI) * (x + 0.044715 * x ** 3)))],
  sqrt: [Math.sqrt],
  reciprocal: [(x) => 1 / x],
  linear: [(x) => constants[0] * x + constants[1]],
}

/** Compares the kernels of pointwise operations with float64, for both usual and unusual sizes. */
export function describePointwiseContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  describe('elementwise operations', () => {
    it.each([1, 12, 13])('ReLU, its gradient and sums of %i floats', async (size) => {
      const [as, bs] = [noise(random, size), noise(random, size)]
      // At zero, the gradient is zero.
      as[0] = 0
      const trial = new Trial(target)
      const [a, b, y, dx, sum] = [
        trial.input(as),
        trial.input(bs),
        trial.output(size),
        trial.output(size),
        trial.output(size),
      ]
      const outcome = await trial.run([
        { op: 'relu', x: a, y },
        { op: 'relu-gradient', y, dy: b, dx },
        { op: 'add', a, b, y: sum },
      ])
      expect(outcome.of(y)).toEqual(as.map((value) => Math.max(value, 0)))
      expect(outcome.of(dx)).toEqual(bs.map((value, i) => (as[i] > 0 ? value : 0)))
      expectClose(
        outcome.of(sum),
        bs.map((value, i) => as[i] + value),
        'sum',
        { tolerance: 0 },
      )
    })

    it('sums of more floats than a row of workgroups takes', async () => {
      const size = 32_768 * 64 + 65
      const numbers = Float32Array.from({ length: size }, (_, i) => i % 1_000)
      const trial = new Trial(target)
      const [a, y] = [trial.input(numbers), trial.output(size)]
      const ys = (await trial.run([{ op: 'add', a, b: a, y }])).of(y)
      expect(ys.findIndex((value, i) => value !== 2 * (i % 1_000))).toBe(-1)
    })

    it('a sum of a value with itself', async () => {
      const trial = new Trial(target)
      const [a, y] = [trial.input(Float32Array.of(1, 2, 3)), trial.output(3)]
      expect([...(await trial.run([{ op: 'add', a, b: a, y }])).of(y)]).toEqual([2, 4, 6])
    })

    it.each(Object.keys(definitions) as ActivationName[])(
      '%s and its gradient, also at kinks and far from zero',
      async (fn) => {
        const [value, kinks] = definitions[fn]
        // The first values are more than the CPU computes at once.
        for (const all of [
          Float32Array.from({ length: 1_281 }, (_, i) => (i - 640) / 64),
          Float32Array.of(-1_000, -100, 100, 1_000),
        ]) {
          const xs = fn === 'sqrt' || fn === 'reciprocal' ? all.filter((x) => x >= 0.25) : all
          const dys = noise(random, xs.length)
          const trial = new Trial(target)
          const [x, dy, y, dx] = [
            trial.input(xs),
            trial.input(dys),
            trial.output(xs.length),
            trial.output(xs.length),
          ]
          const outcome = await trial.run([
            { op: 'activation', fn, constants, x, y },
            { op: 'activation-gradient', fn, constants, x, dy, dx },
          ])
          const dxs = Array.from(
            xs,
            (at, i) =>
              dys[i] *
              (kinks?.[at] ?? computeNumericalGradient(([moved]) => [value(moved)], [at], [1])[0]),
          )
          expectClose(outcome.of(y), Array.from(xs, value), 'y')
          expectClose(outcome.of(dx), dxs, 'dx', { terms: 1 })
        }
      },
    )

    it.each([
      { kind: 'multiply', batch: 2, positions: 5, channels: 12, of: 'region' },
      { kind: 'add', batch: 3, positions: 2, channels: 3, of: 'region' },
      { kind: 'multiply', batch: 1, positions: 70, channels: 5, of: 'parameter' },
      { kind: 'add', batch: 1, positions: 3, channels: 8, of: 'parameter' },
    ] as const)(
      '$kind with a $of of $channels channels, broadcast over $positions positions',
      async ({ kind, of, ...shape }) => {
        const { batch, positions, channels } = shape
        const [as, dys, bs] = [positions, positions, 1].map((rows) =>
          noise(random, batch * rows * channels),
        )
        const combined = (b: Values) =>
          Array.from(as, (a, i) => {
            const other = b[Math.floor(i / positions / channels) * channels + (i % channels)]
            return kind === 'add' ? a + other : a * other
          })
        const trial = new Trial(target)
        const [a, dy, y] = [trial.input(as), trial.input(dys), trial.output(as.length)]
        const b = of === 'region' ? trial.input(bs) : trial.parameter(bs)
        const db = 'id' in b ? trial.output(bs.length) : b
        const outcome = await trial.run([
          { op: 'broadcast', kind, shape, a, b, y },
          { op: 'broadcast-gradient', shape, dy, a: kind === 'add' ? null : a, db },
        ])
        expectClose(outcome.of(y), combined(bs), 'y')
        expectClose(
          'id' in db ? outcome.of(db) : outcome.gradient(db),
          computeNumericalGradient(combined, bs, dys),
          'db',
        )
      },
    )

    it('GELU and its gradient, from far below to far above zero', async () => {
      const xs = Float32Array.from({ length: 401 }, (_, i) => (i - 200) / 25)
      const dys = noise(random, xs.length)
      const trial = new Trial(target)
      const [x, dy, y, dx] = [
        trial.input(xs),
        trial.input(dys),
        trial.output(xs.length),
        trial.output(xs.length),
      ]
      const outcome = await trial.run([
        { op: 'gelu', x, y },
        { op: 'gelu-gradient', x, dy, dx },
      ])
      expectClose(outcome.of(y), gelu(xs), 'y', { tolerance: 1e-6 })
      expectClose(outcome.of(dx), computeNumericalGradient(gelu, xs, dys), 'dx', {
        tolerance: 1e-6,
      })
    })
  })
}
