import { expect, it } from 'vitest'
import { drawParticipants, parseRunConfig, type RunConfigInput } from '../../engine/index.ts'
import { twoWayTopologies } from '../../engine/topology/graphs.ts'
import { computeSpectralGap, createMixingSchedule } from '../worker/partners.ts'

const config = (input: RunConfigInput) =>
  parseRunConfig({ workers: 6, participation: 0.5, ...input })

it('draws other workers in each round, the same on every page, and each of them as often', () => {
  const run = config({ algorithm: { id: 'fedavg' } })
  const rounds = Array.from({ length: 600 }, (_, round) => drawParticipants(run, 6, round))
  const times = [0, 1, 2, 3, 4, 5].map(
    (rank) => rounds.filter((ranks) => ranks.includes(rank)).length,
  )
  expect(rounds.every((ranks) => ranks.length === 3)).toBe(true)
  expect(rounds).toEqual(
    Array.from({ length: 600 }, (_, round) =>
      drawParticipants(config({ algorithm: { id: 'fedavg' } }), 6, round),
    ),
  )
  for (const count of times) expect(Math.abs(count - 300)).toBeLessThan(50)
  expect(drawParticipants({ ...run, participation: 0.01 }, 6, 1)).toHaveLength(1)
})

it('leaves a doubly stochastic matrix in gossip, in which the others keep what they have', () => {
  for (const topology of twoWayTopologies) {
    const run = config({ topology, algorithm: { id: 'd-sum' } })
    for (let round = 0; round < 20; round++) {
      const W = createMixingSchedule(run)(6, round)
      const active = drawParticipants(run, 6, round)
      for (const i of W.keys()) {
        expect(W[i].reduce((a, b) => a + b)).toBeCloseTo(1, 12)
        expect(W.reduce((sum, row) => sum + row[i], 0)).toBeCloseTo(1, 12)
        if (!active.includes(i)) expect(W[i][i]).toBe(1)
      }
    }
  }
})

it('has no spectral gap, because that of the whole graph would promise too much', () => {
  const complete = { topology: 'complete', algorithm: { id: 'd-sum' } } as const
  expect(computeSpectralGap(config({ ...complete, participation: 1 }))).toBeCloseTo(1, 12)
  expect(computeSpectralGap(config(complete))).toBeNull()
})

it.each<[RunConfigInput, RegExp]>([
  [{ algorithm: { id: 'gmc' } }, /GMC.*from every worker/],
  [{ algorithm: { id: 'd2' } }, /D2|D²/],
  [{ algorithm: { id: 'd-sum' }, topology: 'exponential' }, /one way/],
  [{ algorithm: { id: 'local' } }, /nobody exchanges/],
])('is refused with a reason where it would break the algorithm: %o', (input, reason) => {
  expect(() => config(input)).toThrow(reason)
})
