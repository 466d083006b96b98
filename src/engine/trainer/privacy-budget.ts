/* What a run has spent of its privacy budget, from the steps that its workers report. */

import { sum } from '../base/sums.ts'
import { sampleClients } from '../data/clients.ts'
import { parseProvenance } from '../data/provenance.ts'
import { findUserData } from '../modalities/index.ts'
import { computeEpsilon } from '../protection/accountant.ts'
import { findDifferentialPrivacy } from '../protection/privacy.ts'
import { hasClients } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { MetricEvent } from './events.ts'

export interface PrivacyBudget {
  /**
   * the sum of 1 / (2 noise²) over all uses of an example, which adds up over runs
   * (zero-concentrated DP)
   */
  rho: number
  epsilon: number
  /**
   * whether some of the noise follows from a seed, so that whoever knows the settings can take it
   * out
   */
  isPublic: boolean
}

/** Simulations can be repeated, unless the noise is there to protect somebody's data. */
export const hasPublicNoise = (config: RunConfig, isSimulated: boolean): boolean =>
  isSimulated && (config.repeatableNoise || !findUserData(config))

/**
 * A limit for what a run has revealed about any example; null without noise.
 *
 * Each example is in at most one batch of each pass over its shard. Epsilon would be smaller if the
 * others did not know in which, but they do: the order follows from the run's seed. With clients,
 * it is a limit for what was revealed about any client, and follows from the one that has taken
 * part most often.
 * @param events at least the last step of each worker
 */
export function computePrivacyBudget(
  config: RunConfig,
  isSimulated: boolean,
  events: readonly MetricEvent[],
): PrivacyBudget | null {
  const { noise } = findDifferentialPrivacy(config) ?? {}
  if (!noise) return null
  const before = parseProvenance(config.parent)?.privacy
  const rho = (before?.rho ?? 0) + countMaxUses(events, config) / (2 * noise * noise)
  return {
    rho,
    epsilon: computeEpsilon(2 * rho, 1),
    isPublic: hasPublicNoise(config, isSimulated) || Boolean(before?.isPublic),
  }
}

/** How often the most used example or client has been used. */
function countMaxUses(events: readonly MetricEvent[], config: RunConfig): number {
  const steps = events.reduce(
    (max, event) => Math.max(max, event.type === 'finished' ? event.steps : event.step),
    0,
  )
  if (hasClients(config)) return countMaxParticipations(config, steps)
  // Latecomers get their shards from another deal of the same data set, so their passes come on
  // top.
  const passesByPartition = new Map<number, number>()
  for (const event of events) {
    const partition = findUserData(config) ? 0 : Math.floor(event.rank / config.workers)
    if (event.type === 'step')
      passesByPartition.set(
        partition,
        Math.max(passesByPartition.get(partition) ?? 0, Math.ceil(event.epoch)),
      )
  }
  // If no worker has said how small its shard is, it may be a single batch.
  return sum(passesByPartition.values()) || steps
}

/** What must stand beside an epsilon; mostly nothing. */
export function describePrivacyCaveats(config: RunConfig, isPublic?: boolean): string {
  const parent = parseProvenance(config.parent)
  const caveats = [
    isPublic && 'public noise: it follows from the seed, and hides nothing from whoever knows that',
    parent &&
      (parent.privacy
        ? 'includes the earlier runs with noise'
        : 'does not cover the model from which the run began'),
  ].filter(Boolean)
  return caveats.length > 0 ? ` (${caveats.join('; ')})` : ''
}

function countMaxParticipations(
  { clients, clientsPerRound, seed }: RunConfig,
  rounds: number,
): number {
  const key = `${clients} ${clientsPerRound} ${seed}`
  if (participationCache.key !== key)
    participationCache = { key, times: new Uint32Array(clients), mostAfter: [0] }
  const { times, mostAfter } = participationCache
  for (let round = mostAfter.length - 1; round < rounds; round++) {
    let max = mostAfter[round]
    for (const client of sampleClients({ clients, clientsPerRound, seed }, round))
      max = Math.max(max, ++times[client])
    mostAfter.push(max)
  }
  return mostAfter[rounds]
}

/**
 * How often the client that took part most often has done so, after each round. Pages ask again and
 * again, also about earlier rounds.
 */
let participationCache = { key: '', times: new Uint32Array(), mostAfter: [0] }
