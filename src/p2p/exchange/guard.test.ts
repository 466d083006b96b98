import { expect, it } from 'vitest'
import type { Message, RoundArray } from '../../engine/index.ts'
import {
  createSwarm,
  readFirstValues,
  type SwarmOptions,
  toModelArrays,
} from '../memory/swarm.fixture.ts'
import {
  createDenseMessage,
  createUniformRandom,
  randomPositions,
  toComparableBits,
} from '../wire/messages.fixture.ts'
import type { RefusalReason } from './guard.ts'
import { averageRobustly, mixRobustly, type RobustAggregator } from './robust-aggregation.ts'

const rules = [
  'clipping',
  'trimmed-mean',
  'median',
  'krum',
  'multi-krum',
  'geometric-median',
] as const

const against = (expectedByzantine: number, rule: RobustAggregator['rule']): RobustAggregator => ({
  rule,
  expectedByzantine: () => expectedByzantine,
})

/**
 * Returns workers of which the last one multiplies what it sends, and a list of who refused whom.
 */
function attacked(size: number, factor: number, options: SwarmOptions = {}) {
  const refused: [from: string, reason: RefusalReason][] = []
  const onRefused = (from: string, reason: RefusalReason) => void refused.push([from, reason])
  const { exchanges } = createSwarm(size, {
    ...options,
    ofRank: (rank) => ({ onRefused, attackScale: rank === size - 1 ? factor : 1 }),
  })
  return { exchanges, refused }
}

it.each([
  [Number.NaN, 'not-finite'],
  [Number.POSITIVE_INFINITY, 'not-finite'],
  [1_000, 'too-large'],
])(
  'gossip: what a neighbor sends times %d is left out, its weight goes to the worker itself, and its own training goes on',
  async (factor, reason) => {
    const { exchanges, refused } = attacked(4, factor)
    const arrays = [3, 6, 9, 12].map((value) => toModelArrays(value))
    await Promise.all(exchanges.map((exchange, i) => exchange.mix(arrays[i])))
    // Worker 3 hears 2 and 0, which do not hear it.
    expect(readFirstValues(arrays)).toEqual(
      [[4], [6], [8], [8]].map(([value]) => [expect.closeTo(value, 5)]),
    )
    expect(refused).toEqual([
      ['peer-3', reason],
      ['peer-3', reason],
    ])
  },
)

it.each(['all-gather', 'server'] as const)(
  '%s: the mean is of those that are left, the same on all workers',
  async (aggregation) => {
    for (const factor of [Number.NaN, 1_000]) {
      const { exchanges, refused } = attacked(4, factor, { aggregation })
      const arrays = [3, 6, 9, 12].map((value): RoundArray[] => [
        { kind: 'gradient', values: Float32Array.of(value) },
      ])
      await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i])))
      expect(readFirstValues(arrays)).toEqual([[6], [6], [6], [6]])
      expect(new Set(refused.map(([from]) => from))).toEqual(new Set(['peer-3']))
    }
  },
)

it('a defended average of messages is the same on all workers, attackers too, whoever makes it', async () => {
  for (const rule of rules) {
    const uniform = createUniformRandom(5)
    const messages = [0, 1, 2, 3, 4].map(
      (): Message => ({
        kind: 'sparse',
        size: 40,
        indices: randomPositions(20, 40, uniform),
        values: Float32Array.from({ length: 20 }, uniform),
      }),
    )
    const results: unknown[] = []
    for (const aggregation of ['all-gather', 'server'] as const) {
      const { exchanges } = attacked(5, -1, { aggregation, robustAggregation: against(1, rule) })
      results.push(
        ...(
          await Promise.all(
            exchanges.map((exchange, i) => exchange.averageMessage('residual', messages[i])),
          )
        ).map(toComparableBits),
      )
    }
    for (const result of results) expect(result).toEqual(results[0])
  }
})

it.each(['all-gather', 'server', 'ring'] as const)(
  '%s: a mean over some of the workers, which all get',
  async (aggregation) => {
    const { exchanges } = attacked(4, 1, { aggregation })
    const arrays = [5, 2, 5, 5].map((value) => toModelArrays(value))
    await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i], [1, 3])))
    expect(readFirstValues(arrays)).toEqual([[3.5], [3.5], [3.5], [3.5]])
  },
)

it('round a ring, a sum that is not finite is replaced, the same for all that are sound', async () => {
  const { exchanges, refused } = attacked(4, Number.NaN, { aggregation: 'ring' })
  const arrays = exchanges.map(() => toModelArrays(8, 8, 8, 8))
  await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i])))
  expect(readFirstValues(arrays).slice(0, 3)).toEqual([0, 1, 2].map(() => [8, 8, 8, 8]))
  expect(refused.length).toBeGreaterThan(0)
})

it('honest workers are not refused: zeros at the start, one long gradient late, or everybody diverging', async () => {
  const { exchanges, refused } = attacked(4, 1)
  const average = (...numbers: number[]) =>
    Promise.all(
      exchanges.map((exchange, i) =>
        exchange.average([{ kind: 'gradient', values: Float32Array.of(numbers[i]) }]),
      ),
    )
  await average(0, 0, 0, 5)
  await average(4, 5, 6, 5)
  await average(1e-3, 1e-3, 1e-3, 5)
  await average(Number.NaN, Number.NaN, Number.NaN, Number.NaN)
  // In a new roster, the norms of earlier gradients are forgotten, but the model is averaged first.
  const roster = { number: 2, members: ['peer-0', 'peer-1', 'peer-2', 'peer-3'] }
  for (const exchange of exchanges) exchange.changeRoster(roster)
  await Promise.all(exchanges.map((exchange) => exchange.settle(4)))
  await Promise.all(exchanges.map((exchange) => exchange.average(toModelArrays(10))))
  await average(1e-3, 1e-3, 1e-3, 5)
  expect(refused).toEqual([])
})

it('an exchange that goes on where another has stopped knows what is usual', async () => {
  const refused: string[] = []
  const average = (exchanges: ReturnType<typeof createSwarm>['exchanges'], ...numbers: number[]) =>
    Promise.all(
      exchanges.map((exchange, i) =>
        exchange.average([{ kind: 'gradient', values: Float32Array.of(numbers[i]) }]),
      ),
    )
  const before = createSwarm(4).exchanges
  await average(before, 4, 5, 6, 5)
  const ofRank = (rank: number) => ({
    usualNorms: before[rank].usualNorms(),
    onRefused: (from: string) => void refused.push(from),
  })
  await average(createSwarm(4, { ofRank }).exchanges, 1e-3, 1e-3, 1e-3, 5)
  expect(refused).toEqual([])
})

const vector = (...numbers: number[]) => Float32Array.from(numbers)

it.each<[RobustAggregator['rule'], number[]]>([
  ['median', [2, 1]],
  ['trimmed-mean', [2, 1]],
  // The two that are near each other; of equally near ones, the first.
  ['krum', [1, 1]],
  ['multi-krum', [1.5, -249.5]],
])('%s of a worker and its two neighbors', (rule, expected) => {
  expect([
    ...mixRobustly(
      vector(1, 1),
      [vector(2, -500), vector(900, 3)],
      [1 / 3, 1 / 3],
      against(1, rule),
    ),
  ]).toEqual(expected)
})

it('clipping pulls a far neighbor in to the distance of the near one', () => {
  expect([
    ...mixRobustly(
      vector(0, 0),
      [vector(3, 0), vector(0, 300)],
      [0.25, 0.25],
      against(1, 'clipping'),
    ),
  ]).toEqual([0.75, 0.75])
  expect([
    ...mixRobustly(vector(1), [vector(1), vector(70)], [0.25, 0.25], against(1, 'clipping')),
  ]).toEqual([1])
})

it('averages: two of eight cannot move the result beyond what honest workers have, and sparse messages stay sparse', () => {
  const honest = [1, 2, 3, 4, 5, 6]
  for (const rule of rules) {
    const result = averageRobustly(
      [...honest, 90, 90].map((value) => createDenseMessage(value)),
      1,
      against(2, rule),
    )
    expect(result.kind === 'dense' && result.values[0]).toBeGreaterThan(1)
    expect(result.kind === 'dense' && result.values[0]).toBeLessThan(6.5)
  }
  const sparse = (index: number, value: number): Message => ({
    kind: 'sparse',
    size: 9,
    indices: Uint32Array.of(index),
    values: Float32Array.of(value),
  })
  expect(
    averageRobustly([sparse(2, 3), sparse(2, 4), sparse(7, 99)], 9, against(1, 'median')),
  ).toEqual({
    kind: 'sparse',
    size: 9,
    indices: Uint32Array.of(2, 7),
    values: Float32Array.of(3, 0),
  })
})
