/* Every engine must normalize like this plain code in float64. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import type { Norm } from '../../plan/operations.ts'
import { computeNumericalGradient, expectCloseOn } from './float64.fixture.ts'
import type { Target } from './target.fixture.ts'
import { noise, Trial } from './trial.fixture.ts'

type Values = ArrayLike<number>

interface Case {
  batch: number
  positions: number
  groups: number
  perGroup: number
  residual: boolean
  relu: boolean
  /** floats in front of each parameter */
  gap: number
  /** as in Target.run */
  variant: number
}

const EPSILON = 1e-5
const settings = { seed: 1, numRuns: 24, endOnFailure: true }
const random = randomStream(1, 'normalization')

/**
 * Returns mean and variance (over the count) of the values with the same key. The last value must
 * have the largest key.
 */
function moments(values: Values, keys: Uint32Array) {
  const [count, mean, variance] = [0, 1, 2].map(() => new Float64Array(keys[keys.length - 1] + 1))
  for (const key of keys) count[key]++
  for (let i = 0; i < keys.length; i++) mean[keys[i]] += values[i] / count[keys[i]]
  for (let i = 0; i < keys.length; i++)
    variance[keys[i]] += (values[i] - mean[keys[i]]) ** 2 / count[keys[i]]
  return { mean, variance, count }
}

/**
 * Computes [relu] (scale (x - mean) / sqrt(variance + epsilon) + bias [+ residual]), with scale and
 * bias for the last axis. It consists of loops, because it runs twice for every value whose slope
 * is needed.
 */
function normalize(
  x: Values,
  scale: Values,
  bias: Values,
  residual: Values | null,
  relu: boolean,
  keys: Uint32Array,
  evo = false,
): Float64Array {
  const { mean, variance } = moments(x, keys)
  const deviation = variance.map((value) => Math.sqrt(value + EPSILON))
  const y = new Float64Array(keys.length)
  for (let i = 0; i < y.length; i++) {
    const [key, c] = [keys[i], i % scale.length]
    const numerator = evo ? x[i] * Math.min(1, Math.max(0, x[i] / 6 + 0.5)) : x[i] - mean[key]
    const z = (scale[c] * numerator) / deviation[key] + bias[c] + (residual ? residual[i] : 0)
    y[i] = relu ? Math.max(z, 0) : z
  }
  return y
}

/** Compares the kernels of normalization with float64, for both usual and unusual sizes. */
export function describeNormalizationContract(target: Target): void {
  const expectClose = expectCloseOn(target)
  /** Checks group normalization, or batch normalization in training, with their gradients. */
  async function check(
    over: 'group' | 'batch',
    { batch, positions, groups, perGroup, residual, relu, gap, variant }: Case,
    evo = false,
  ): Promise<void> {
    const channels = groups * perGroup
    const size = batch * positions * channels
    // Values are far from zero to show whether a variance is computed as a difference of large
    // numbers. Those of EvoNorm reach all three pieces of hardswish, and keep away from its
    // corners, where it has no slope.
    const xs = noise(random, size).map((value) =>
      evo ? Math.round(20 * value) / 4 + 0.1 + value / 100 : 3 + value,
    )
    const [ss, bs] = [noise(random, channels).map((value) => 1.5 + value), noise(random, channels)]
    const [rs, dys] = [noise(random, size), noise(random, size)]

    const trial = new Trial(target, { gap, variant })
    const [scale, bias] = [trial.parameter(ss), trial.parameter(bs)]
    const [x, added, dy] = [trial.input(xs), trial.input(rs), trial.input(dys)]
    const [y, dx] = [trial.output(size), trial.output(size)]
    const dz = relu ? trial.output(size) : dy
    const statistics = trial.output(over === 'group' ? batch * groups * 2 : channels * 2)
    const shape = { batch, positions, channels }
    const norm: Norm = {
      shape,
      epsilon: EPSILON,
      scale,
      bias,
      relu,
      evo,
      x,
      residual: residual ? added : null,
      y,
      statistics,
    }
    const before = noise(random, channels)
    const [mean, variance] = [trial.state(before), trial.state(before.map((value) => 2 + value))]
    const outcome = await trial.run(
      over === 'group'
        ? [
            { op: 'group-norm', groups, ...norm },
            { op: 'group-norm-gradient', groups, ...norm, dy, dz, dx },
          ]
        : [
            { op: 'batch-norm', from: 'batch', update: 0.1, mean, variance, ...norm },
            { op: 'batch-norm-gradient', from: 'batch', ...norm, dy, dz, dx },
          ],
    )

    const keys = Uint32Array.from(xs, (_, i) =>
      over === 'group'
        ? Math.floor(i / positions / channels) * groups + Math.floor((i % channels) / perGroup)
        : i % channels,
    )
    const forward = (x: Values, scale: Values, bias: Values, added: Values) =>
      normalize(x, scale, bias, residual ? added : null, relu, keys, evo)
    expectClose(outcome.of(y), forward(xs, ss, bs, rs), 'y')
    expectClose(
      outcome.of(dx),
      computeNumericalGradient((at) => forward(at, ss, bs, rs), xs, dys),
      'dx',
      { terms: 1 },
    )
    expectClose(
      outcome.gradient(scale),
      computeNumericalGradient((at) => forward(xs, at, bs, rs), ss, dys),
      'scale gradient',
      { terms: 1 },
    )
    expectClose(
      outcome.gradient(bias),
      computeNumericalGradient((at) => forward(xs, ss, at, rs), bs, dys),
      'bias gradient',
      { terms: 1 },
    )
    // The gradient of the residual is what passes the ReLU.
    if (relu && residual)
      expectClose(
        outcome.of(dz),
        computeNumericalGradient((at) => forward(xs, ss, bs, at), rs, dys),
        'dz',
      )
    if (over === 'batch') {
      const batchMoments = moments(xs, keys)
      expectClose(
        outcome.state(mean),
        batchMoments.mean.map((value, c) => 0.9 * before[c] + 0.1 * value),
        'running mean',
      )
      expectClose(
        outcome.state(variance),
        batchMoments.variance.map(
          (value, c) =>
            0.9 * (2 + before[c]) +
            (0.1 * value * batchMoments.count[c]) / (batchMoments.count[c] - 1),
        ),
        'running variance',
      )
    }
  }

  const cases: fc.Arbitrary<Case> = fc
    .record({
      batch: fc.constantFrom(1, 2, 5),
      positions: fc.constantFrom(1, 6, 25, 70),
      groups: fc.constantFrom(1, 2, 3),
      perGroup: fc.constantFrom(1, 2, 4, 5),
      residual: fc.boolean(),
      relu: fc.boolean(),
      gap: fc.constantFrom(4, 5),
      variant: fc.nat(100),
    })
    // A few values can be almost equal, which loses digits, and finite differences for thousands of
    // values take long.
    .filter(
      ({ batch, positions, groups, perGroup }) =>
        positions * Math.min(batch, perGroup) > 3 && batch * positions * groups * perGroup < 1100,
    )

  describe('group and batch normalization', () => {
    it('group normalization with its gradients', { tags: 'long' }, () =>
      fc.assert(
        fc.property(cases, (example) => check('group', example)),
        settings,
      ),
    )

    it('EvoNorm with its gradients', { tags: 'long' }, () =>
      fc.assert(
        fc.property(cases, (example) => check('group', { ...example, relu: false }, true)),
        settings,
      ),
    )

    it('batch normalization in training with its gradients and running statistics', () =>
      fc.assert(
        fc.property(cases, (example) => check('batch', example)),
        settings,
      ))

    it('frozen batch normalization uses its running statistics without changing them, and has the right gradients', async () => {
      for (const channels of [3, 8]) {
        const [xs, ss, bs] = [
          noise(random, 20 * channels),
          noise(random, channels),
          noise(random, channels),
        ]
        const [means, variances] = [
          noise(random, channels),
          noise(random, channels).map((value) => 1.5 + value),
        ]
        const trial = new Trial(target)
        const [scale, bias] = [trial.parameter(ss), trial.parameter(bs)]
        const [mean, variance] = [trial.state(means), trial.state(variances)]
        const [x, y, statistics] = [
          trial.input(xs),
          trial.output(xs.length),
          trial.output(2 * channels),
        ]
        const shape = { batch: 2, positions: 10, channels }
        const norm: Norm = {
          shape,
          epsilon: EPSILON,
          scale,
          bias,
          relu: false,
          x,
          residual: null,
          y,
          statistics,
        }
        const dys = noise(random, xs.length)
        const [dy, dx] = [trial.input(dys), trial.output(xs.length)]
        const outcome = await trial.run([
          { op: 'batch-norm', from: 'running', update: 0, mean, variance, ...norm },
          { op: 'batch-norm-gradient', from: 'running', ...norm, dy, dz: dy, dx },
        ])
        const forward = (x: Values, scale: Values, bias: Values) =>
          Float64Array.from(x, (value, i) => {
            const c = i % channels
            return (scale[c] * (value - means[c])) / Math.sqrt(variances[c] + EPSILON) + bias[c]
          })
        expectClose(outcome.of(y), forward(xs, ss, bs), 'y')
        const gradients = [
          ['dx', outcome.of(dx), computeNumericalGradient((at) => forward(at, ss, bs), xs, dys)],
          [
            'scale gradient',
            outcome.gradient(scale),
            computeNumericalGradient((at) => forward(xs, at, bs), ss, dys),
          ],
          [
            'bias gradient',
            outcome.gradient(bias),
            computeNumericalGradient((at) => forward(xs, ss, at), bs, dys),
          ],
        ] as const
        for (const [name, found, expected] of gradients)
          expectClose(found, expected, name, { terms: 1 })
        expect([...outcome.state(mean), ...outcome.state(variance)]).toEqual([
          ...means,
          ...variances,
        ])
      }
    })

    it('leaves the running statistics alone when asked only for logits in training mode', async () => {
      const values = noise(random, 12)
      const trial = new Trial(target)
      const [scale, bias, mean, variance] = [
        trial.parameter(values.slice(0, 2)),
        trial.parameter(values.slice(2, 4)),
        trial.state(values.slice(4, 6)),
        trial.state(values.slice(6, 8)),
      ]
      const [x, y, statistics] = [trial.input(values.slice()), trial.output(12), trial.output(4)]
      const norm: Norm = {
        shape: { batch: 3, positions: 2, channels: 2 },
        epsilon: EPSILON,
        scale,
        bias,
        relu: false,
        x,
        residual: null,
        y,
        statistics,
      }
      const outcome = await trial.run([
        { op: 'batch-norm', from: 'batch', update: 0, mean, variance, ...norm },
      ])
      expect([...outcome.state(mean), ...outcome.state(variance)]).toEqual([...values.slice(4, 8)])
    })
  })

  describe('layer normalization', () => {
    const rowCases = fc.record({
      rows: fc.constantFrom(1, 5, 65),
      columns: fc.constantFrom(1, 6, 12),
      gap: fc.constantFrom(4, 5),
    })
    it('with its gradients', () =>
      fc.assert(
        fc.property(rowCases, async ({ rows, columns, gap }) => {
          const size = rows * columns
          const xs = noise(random, size).map((value) => 3 + value)
          const [ss, bs, dys] = [
            noise(random, columns),
            noise(random, columns),
            noise(random, size),
          ]
          const trial = new Trial(target, { gap, variant: 1 })
          const [scale, bias] = [trial.parameter(ss), trial.parameter(bs)]
          const [x, dy, y, dx] = [
            trial.input(xs),
            trial.input(dys),
            trial.output(size),
            trial.output(size),
          ]
          const before = noise(random, size)
          const addend = rows === 5 ? null : trial.input(before)
          const norm = {
            rows,
            columns,
            epsilon: EPSILON,
            scale,
            bias,
            x,
            y,
            statistics: trial.output(2 * rows),
          }
          const outcome = await trial.run([
            { op: 'layer-norm', ...norm },
            { op: 'layer-norm-gradient', ...norm, dy, addend, dx },
          ])
          const keys = Uint32Array.from(xs, (_, i) => Math.floor(i / columns))
          const forward = (x: Values, scale: Values, bias: Values) =>
            normalize(x, scale, bias, null, false, keys)
          expectClose(outcome.of(y), forward(xs, ss, bs), 'y')
          expectClose(
            outcome.of(dx),
            computeNumericalGradient((at) => forward(at, ss, bs), xs, dys).map(
              (slope, i) => slope + (addend ? before[i] : 0),
            ),
            'dx',
            { terms: 1 },
          )
          expectClose(
            outcome.gradient(scale),
            computeNumericalGradient((at) => forward(xs, at, bs), ss, dys),
            'scale gradient',
            { terms: 1 },
          )
          expectClose(
            outcome.gradient(bias),
            computeNumericalGradient((at) => forward(xs, ss, at), bs, dys),
            'bias gradient',
            { terms: 1 },
          )
        }),
        // GPUs have a faster kernel for columns that are a multiple of 64.
        { ...settings, numRuns: 8, examples: [[{ rows: 18, columns: 64, gap: 4 }]] },
      ))

    it('sums the gradients of scale and bias over thousands of rows', async () => {
      const [rows, columns] = [3_100, 64]
      const [xs, dys] = [noise(random, rows * columns), noise(random, rows * columns)]
      const [ss, bs] = [noise(random, columns), noise(random, columns)]
      const trial = new Trial(target, { variant: 1 })
      const [scale, bias] = [trial.parameter(ss), trial.parameter(bs)]
      const [x, dy, y, dx] = [
        trial.input(xs),
        trial.input(dys),
        trial.output(xs.length),
        trial.output(xs.length),
      ]
      const norm = {
        rows,
        columns,
        epsilon: EPSILON,
        scale,
        bias,
        x,
        y,
        statistics: trial.output(2 * rows),
      }
      const outcome = await trial.run([
        { op: 'layer-norm', ...norm },
        { op: 'layer-norm-gradient', ...norm, dy, addend: null, dx },
      ])
      const keys = Uint32Array.from(xs, (_, i) => Math.floor(i / columns))
      const normalized = normalize(
        xs,
        new Float64Array(columns).fill(1),
        new Float64Array(columns),
        null,
        false,
        keys,
      )
      const [ofScale, ofBias] = [new Float64Array(columns), new Float64Array(columns)]
      dys.forEach((value, i) => {
        ofScale[i % columns] += value * normalized[i]
        ofBias[i % columns] += value
      })
      expectClose(outcome.gradient(scale), ofScale, 'scale gradient')
      expectClose(outcome.gradient(bias), ofBias, 'bias gradient')
    })
  })
}
