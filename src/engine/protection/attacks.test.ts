import { describe, expect, it } from 'vitest'
import type { RunConfigInput } from '../settings/fields/index.ts'
import { parseRunConfig } from '../settings/resolve.ts'
import { resolveStored } from '../settings/stored.ts'
import {
  applyLabelAttack,
  countAssumedByzantine,
  explainDivergence,
  warnOfWeakenedDefense,
} from './attacks.ts'

it('suggests a lower learning rate after divergence only if there are no attackers', () => {
  expect(explainDivergence(parseRunConfig({ learningRate: 3 }))).toMatch(
    /take a smaller learning rate than 3, or clip gradients$/,
  )
  expect(explainDivergence(parseRunConfig({ learningRate: 3, clipNorm: 1 }))).toMatch(/than 3$/)
  expect(explainDivergence(parseRunConfig({ clients: 20, algorithm: { id: 'fedavg' } }))).toMatch(
    /, or clip gradients or clients$/,
  )
  const attacked = explainDivergence(parseRunConfig({ attack: 'sign-flip' }))
  expect(attacked).toContain('under the attack sign-flip of 1 worker; take robust aggregation')
  expect(attacked).not.toContain('learning rate')
})

it('flips labels only for attackers, which are the last of the initial workers', () => {
  const config = parseRunConfig({ workers: 5, attack: 'label-flip', attackers: 2 })
  const labelsOf = (rank: number) => [
    ...applyLabelAttack(
      config,
      rank,
      { images: new Uint8Array(), labels: Uint8Array.of(0, 1, 9) },
      10,
    ).labels,
  ]
  expect([2, 3, 4, 5].map(labelsOf)).toEqual([
    [0, 1, 9],
    [9, 8, 0],
    [9, 8, 0],
    [0, 1, 9],
  ])
})

describe('robust aggregation', () => {
  const refusalOf = (input: RunConfigInput) => {
    try {
      parseRunConfig(input)
      return null
    } catch (error) {
      return (error as Error).message
    }
  }
  const gossip = { algorithm: { id: 'd-psgd' }, workers: 16 }
  const average = { algorithm: { id: 'fedavg' } }

  it.each<[RunConfigInput, string]>([
    // Krum withstands f of n if 2 f + 2 < n. A worker of a ring combines 3 vectors, of a torus 5.
    [
      { ...gossip, topology: 'ring', robustAggregation: 'multi-krum' },
      'robustAggregation: got "multi-krum"; allowed here: none, clipping, trimmed-mean, median, ',
    ],
    [
      { ...gossip, topology: 'ring', robustAggregation: 'krum' },
      'A worker combines 3 vectors, and 1 can be Byzantine (attackers: 1); krum needs more than 2 f + 2 for f Byzantine ones',
    ],
    [
      { ...gossip, topology: 'ring', robustAggregation: 'krum' },
      'for f Byzantine ones. Or take the topology complete or torus or exponential',
    ],
    [
      { ...gossip, workers: 4, robustAggregation: 'krum' },
      'Or take the topology complete and more workers',
    ],
    [
      { ...average, workers: 4, robustAggregation: 'krum' },
      'A worker combines 4 vectors, and 1 can be Byzantine',
    ],
    [
      { ...average, workers: 6, attackers: 2, robustAggregation: 'krum' },
      'Or take at most 1 attacker, or more workers',
    ],
    // All others withstand a minority.
    [
      { ...average, workers: 4, attackers: 2, robustAggregation: 'trimmed-mean' },
      'trimmed-mean needs more than 2 f for f Byzantine ones',
    ],
    [
      { ...average, workers: 2, robustAggregation: 'median' },
      'A worker combines 2 vectors, and 1 can be Byzantine',
    ],
    // All attackers can be among the few that take part.
    [
      { ...average, workers: 10, attackers: 2, participation: 0.4, robustAggregation: 'median' },
      'A worker combines 4 vectors, and 2 can be Byzantine',
    ],
    [
      { ...gossip, participation: 0.5, robustAggregation: 'median' },
      'participation: got 0.5; allowed with robust aggregation on ring: 1. ',
    ],
    [
      { ...gossip, dropRate: 0.1, robustAggregation: 'clipping' },
      'dropRate: got 0.1; allowed with robust aggregation on ring: 0. ',
    ],
  ])('that cannot withstand the attackers is refused, with what to do: %j', (input, message) => {
    expect(refusalOf(input)).toContain(message)
  })

  it.each<RunConfigInput>([
    { ...gossip, topology: 'torus', robustAggregation: 'krum' },
    // No honest worker hears both.
    { ...gossip, topology: 'ring', attackers: 2, robustAggregation: 'trimmed-mean' },
    {
      ...gossip,
      topology: 'complete',
      participation: 0.5,
      attackers: 2,
      robustAggregation: 'multi-krum',
    },
    { ...average, workers: 7, attackers: 2, robustAggregation: 'multi-krum' },
    { workers: 1, robustAggregation: 'median' },
  ])('that can is allowed: %j', (input) => {
    expect(refusalOf(input)).toBeNull()
  })

  it('trims as many vectors as there are attackers, or a fixed share in settings of earlier versions', () => {
    const taken = (
      robustAggregation: 'trimmed-mean' | 'krum',
      version: number,
      attackers: number,
    ) => {
      const config = resolveStored({
        version,
        ...average,
        workers: 16,
        attackers,
        robustAggregation,
      }).config
      return [1, 2, 3, 4, 5, 7, 16].map((combined) => countAssumedByzantine(config, combined))
    }
    expect(taken('trimmed-mean', 4, 2)).toEqual([0, 0, 1, 1, 2, 2, 2])
    expect(taken('trimmed-mean', 3, 2)).toEqual([0, 0, 1, 1, 1, 1, 4])
    expect(taken('krum', 4, 2)).toEqual([1, 1, 1, 1, 1, 2, 2])
    expect(taken('krum', 3, 2)).toEqual([0, 0, 0, 0, 1, 2, 6])
  })

  it('says when too few workers are left to withstand the attackers', () => {
    const config = parseRunConfig({ ...average, workers: 5, robustAggregation: 'krum' })
    expect(warnOfWeakenedDefense(config)).toBeNull()
    expect(warnOfWeakenedDefense({ ...config, workers: 4 })).toBe(
      'With 4 workers, krum cannot withstand 1 attacker.',
    )
  })

  it('is still accepted in settings of earlier versions, even where it has little effect', () => {
    const old = { version: 3, workers: 4, topology: 'ring', robustAggregation: 'multi-krum' }
    expect(resolveStored(old).config.byzantineBound).toBe('fixed-share')
  })
})
