import { describe, expect, test } from 'vitest'
import { ConfigError } from '../settings/errors.ts'
import { migrateProvenance, readPastConfig } from '../settings/migrate.ts'
import { parseRunConfig } from '../settings/resolve.ts'
import { toStoredConfig } from '../settings/stored.ts'
import type { MetricEvent } from '../trainer/events.ts'
import { computePrivacyBudget, describePrivacyCaveats } from '../trainer/privacy-budget.ts'
import {
  computeDelta,
  computeEpsilon,
  convertEpsilonToRho,
  DELTA,
  planThresholding,
} from './accountant.ts'

describe('the accountant', () => {
  // These values are from the tests of Google's dp_accounting: test_gaussian_get_delta_for_epsilon
  // and, for three rounds with noise sqrt(3), test_gaussian_basic.
  test.each([
    { epsilon: 1, noise: 1, times: 1, delta: 0.12693674 },
    { epsilon: 2, noise: 1, times: 1, delta: 0.02092364 },
    { epsilon: 1, noise: 1 / 3, times: 1, delta: 0.78760074 },
    { epsilon: 1, noise: Math.sqrt(3), times: 3, delta: 0.126936 },
  ])('agrees with published values: %o', ({ epsilon, noise, times, delta }) => {
    expect(computeDelta(epsilon, Math.sqrt(times) / noise)).toBeCloseTo(delta, 5)
    expect(computeEpsilon(times, noise, delta)).toBeCloseTo(epsilon, 4)
  })

  test('counts how often each image was used in training', () => {
    // Each worker has 2,500 images, which are 78 batches of 32.
    const config = parseRunConfig({
      privacy: { id: 'dp', noiseMultiplier: 2 },
      trainImages: 10_000,
      workers: 4,
      batchSize: 32,
    })
    const stepOf = (rank: number, step: number, epoch: number) =>
      ({ type: 'step', rank, step, epoch }) as MetricEvent
    const epsilonAfter = (step: number, run: typeof config, epoch: number) =>
      computePrivacyBudget(run, false, [stepOf(0, step, epoch)])?.epsilon ?? null
    // A fifth worker has images that another one has too.
    expect(computePrivacyBudget(config, false, [stepOf(0, 78, 1), stepOf(4, 78, 1)])?.epsilon).toBe(
      computeEpsilon(2, 2),
    )
    expect(epsilonAfter(78, config, 1)).toBe(computeEpsilon(1, 2))
    expect(epsilonAfter(79, config, 79 / 78)).toBe(computeEpsilon(2, 2))
    expect(epsilonAfter(0, config, 0)).toBe(0)
    expect(epsilonAfter(79, { ...config, privacy: { id: 'secure-aggregation' } }, 2)).toBeNull()
  })
})

describe('the statistics of a table', () => {
  const column = { name: 'x', kind: 'number', mean: 0, deviation: 1, hasGaps: false }
  const noise = { rho: 0.21, isPublic: false }
  const createConfig = (layout: object) =>
    parseRunConfig({
      dataset: 'own-table',
      table: JSON.stringify({ version: 2, rows: 99, label: column, columns: [column], ...layout }),
      privacy: { id: 'dp', noiseMultiplier: 15.2 },
    })
  const passes = [{ type: 'step', rank: 0, step: 100, epoch: 100 } as MetricEvent]

  // dp-accounting's PLDAccountant gives 3.99280 for a GaussianDpEvent(1 / sqrt(2 × 0.21)) and 100
  // times GaussianDpEvent(15.2). For the single releases of a label and three columns, with the
  // delta of their thresholds taken off, it gives 3.95785.
  test('count in epsilon', () => {
    const config = createConfig({ noise })
    expect(computePrivacyBudget(config, false, passes)?.epsilon).toBeCloseTo(3.9928, 3)
    expect(describePrivacyCaveats(config)).toBe('')
  })

  test('count once in a run that continues a model', () => {
    const config = createConfig({ noise })
    const privacy = computePrivacyBudget(config, false, passes)
    const continued = {
      ...config,
      parent: JSON.stringify({ privacy: { ...privacy, neighbors: 'add-or-remove' } }),
    }
    expect(computePrivacyBudget(continued, false, [])?.rho).toBe(privacy?.rho)
  })

  test('of release 0.6.0 count four times, like its steps, in its runs and in its models', () => {
    const stored = { ...createConfig({ noise }), version: 11, trainer: 10 }
    const { rho = 0, epsilon } = computePrivacyBudget(readPastConfig(stored), false, passes) ?? {}
    expect(epsilon).toBeCloseTo(9.06, 1)
    const parent = JSON.stringify({ privacy: { rho: rho / 4, isPublic: false } })
    const continued = readPastConfig({ ...stored, parent })
    expect(computePrivacyBudget(continued, false, [])?.rho).toBe(rho)
    expect(readPastConfig(toStoredConfig(continued))).toEqual(continued)
    expect(migrateProvenance(migrateProvenance(parent))).toBe(continued.parent)
  })

  test('are named as not covered if they have no noise', () => {
    expect(describePrivacyCaveats(createConfig({}))).toContain('measured without noise')
  })

  test.each([0.01, 1, 4, 30, 100])('pay for the delta of a threshold at epsilon %d', (epsilon) => {
    const totalRho = convertEpsilonToRho(epsilon)
    for (const rho of [totalRho, totalRho / 2, totalRho / 1_000]) {
      const { deviation, delta } = planThresholding(rho)
      const mu = Math.sqrt(2 * (totalRho - rho) + 1 / deviation ** 2)
      expect(computeDelta(epsilon, mu) + delta).toBeLessThan(DELTA)
    }
  })

  // The threshold is 1 + deviation × scipy.stats.norm.isf(5e-9), rounded up.
  test('have a threshold that a single row passes with that delta', () => {
    expect(planThresholding(0.1)).toEqual({
      deviation: expect.closeTo(2.2942, 4),
      delta: expect.closeTo(5e-9, 12),
      threshold: expect.closeTo(14.16, 1),
    })
  })
})

const issuesOf = (input: object) => {
  try {
    parseRunConfig(input)
    return {}
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return Object.fromEntries(error.issues.map(({ field, message }) => [field, message]))
  }
}

test('refuses settings that conflict with secure aggregation or noise, and says why', () => {
  const masks = {
    privacy: { id: 'secure-aggregation' },
    algorithm: { id: 'gmc' },
    compressor: { id: 'block' },
  }
  expect(issuesOf(masks)).toEqual({})
  expect(issuesOf({ ...masks, algorithm: { id: 'fedavg' }, aggregation: 'server' })).toEqual({})
  expect(
    issuesOf({
      ...masks,
      robustAggregation: 'median',
      aggregation: 'ring',
      float16: true,
      workers: 2,
      compressor: { id: 'top-k' },
    }),
  ).toEqual({
    workers: expect.stringContaining('got 2; allowed with secure aggregation: at least 3'),
    robustAggregation: expect.stringContaining('which masks hide'),
    aggregation: expect.stringContaining('all-gather, server'),
    float16: expect.stringContaining('whole numbers'),
    'compressor.id': expect.stringContaining(
      'got "top-k"; allowed with secure aggregation: block, identity',
    ),
  })
  for (const id of ['d-sum', 'relay-sgd', 'cser', 'local'])
    expect(issuesOf({ ...masks, algorithm: { id }, topology: 'chain' })['privacy.id']).toContain(
      'none, dp',
    )
  expect(issuesOf({ privacy: { id: 'dp' }, model: 'resnet20-bn' })).toHaveProperty('model')
  expect(issuesOf({ privacy: { id: 'dp' }, whitening: true })).toHaveProperty('whitening')
  for (const uneven of [
    { dataset: 'own', classNames: ['cat', 'dog'] },
    { sizeAlpha: 1 },
    { partition: 'classes' },
    { partition: 'dirichlet-uneven' },
  ])
    expect(issuesOf({ privacy: { id: 'dp' }, ...uneven })).toEqual({})
})
