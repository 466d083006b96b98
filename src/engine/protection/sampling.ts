import type { z } from 'zod'
import { type AlgorithmConfig, findAlgorithm } from '../algorithms/index.ts'
import { randomStream, shuffle } from '../base/random.ts'
import {
  hasSecureAggregation,
  MIN_SECURE_AGGREGATION_WORKERS,
  type privacySchema,
} from './privacy.ts'

/** What decides who takes part in a round. */
export interface ParticipationSettings {
  participation: number
  seed: number
  algorithm: AlgorithmConfig
  privacy?: z.output<typeof privacySchema>
}

/**
 * The ranks of the workers that take part in a round, ascending. All workers draw the same ones
 * from the run's seed. At least one takes part, and in gossip two, because nobody can gossip alone.
 * A secure sum needs three.
 */
export function drawParticipants(
  { participation, seed, algorithm, privacy }: ParticipationSettings,
  size: number,
  round: number,
): number[] {
  const ranks = Array.from({ length: size }, (_, rank) => rank)
  let minCount = findAlgorithm(algorithm)?.partners === 'neighbors' ? 2 : 1
  if (privacy && hasSecureAggregation({ privacy })) minCount = MIN_SECURE_AGGREGATION_WORKERS
  const count = Math.min(size, Math.max(minCount, Math.round(participation * size)))
  return count === size
    ? ranks
    : shuffle(ranks, randomStream(seed, 'participation', round))
        .slice(0, count)
        .sort((a, b) => a - b)
}
