/* What a run has spent of its privacy budget, from the steps that its workers report. */

import { sum } from '../base/sums.ts'
import { sampleClients } from '../data/clients.ts'
import { parseTableLayout } from '../data/layout.ts'
import { parseProvenance } from '../data/provenance.ts'
import { getDataTraits } from '../modalities/data-traits.ts'
import { convertRhoToEpsilon, FIXED_BATCH_RHO_FACTOR } from '../protection/accountant.ts'
import { findDifferentialPrivacy, findDpSgd } from '../protection/privacy.ts'
import { usesClientSampling } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { MetricEvent } from './events.ts'

export interface PrivacyBudget {
  /**
   * The cost in zero-concentrated DP: the sum of 1 / (2 noise²) over all uses of an example, where
   * noise is the noise multiplier. It adds up over runs.
   */
  rho: number
  epsilon: number
  /**
   * whether some of the noise follows from a seed, so that whoever knows the settings can take it
   * out
   */
  isPublic: boolean
}

/** Whether the noise follows from the run's seed, which only a simulation can ask for. */
export const hasPublicNoise = (config: RunConfig, isSimulated: boolean): boolean =>
  isSimulated &&
  (config.repeatableNoise || (config.repeatableOnPublicData && !getDataTraits(config).isPrivate))

/**
 * Returns an upper bound on what a run has revealed about any example; null without noise.
 *
 * Each example is in one batch of each pass over its shard. Amplification by sampling does not
 * apply, because that batch follows from the run's seed, which all workers know.
 * With simulated clients, the bound is about a whole client, and follows from the client that has
 * taken part most often.
 * @param events at least the last step of each worker
 */
export function computePrivacyBudget(
  config: RunConfig,
  isSimulated: boolean,
  events: readonly MetricEvent[],
): PrivacyBudget | null {
  const { noiseMultiplier } = findDifferentialPrivacy(config) ?? {}
  if (!noiseMultiplier) return null
  // The parent is the trained model from which the run began. The run has the parent's layout, so
  // the parent's budget includes the statistics of a table.
  const parentBudget = parseProvenance(config.parent)?.privacy
  const statisticsBudget = parentBudget ? undefined : parseTableLayout(config.table)?.noise
  const earlierBudget = parentBudget ?? statisticsBudget
  const trainingRho = countMaxUses(events, config) / (2 * noiseMultiplier * noiseMultiplier)
  const factor = config.earlierTrainer && findDpSgd(config) ? FIXED_BATCH_RHO_FACTOR : 1
  const rho = (parentBudget?.rho ?? 0) + factor * ((statisticsBudget?.rho ?? 0) + trainingRho)
  return {
    rho,
    epsilon: convertRhoToEpsilon(rho),
    isPublic: hasPublicNoise(config, isSimulated) || Boolean(earlierBudget?.isPublic),
  }
}

/** How often the most used example or client has been used. */
function countMaxUses(events: readonly MetricEvent[], config: RunConfig): number {
  const steps = events.reduce(
    (max, event) => Math.max(max, event.type === 'finished' ? event.steps : event.step),
    0,
  )
  if (usesClientSampling(config)) return countMaxParticipations(config, steps)
  // Workers that join later than the first `config.workers` get their shards from a new partition
  // of the same data set. So the passes over all partitions add up.
  const passesByPartition = new Map<number, number>()
  for (const event of events) {
    const partition = getDataTraits(config).hasPartition
      ? Math.floor(event.rank / config.workers)
      : 0
    if (event.type === 'step')
      passesByPartition.set(
        partition,
        Math.max(passesByPartition.get(partition) ?? 0, Math.ceil(event.epoch)),
      )
  }
  // Without any step event, assume the worst: every step is a whole pass over a shard.
  return sum(passesByPartition.values()) || steps
}

/** Returns the caveats to show after an epsilon, in parentheses. Usually the text is empty. */
export function describePrivacyCaveats(config: RunConfig, isPublic?: boolean): string {
  const parent = parseProvenance(config.parent)
  const layout = parseTableLayout(config.table)
  const caveats = [
    isPublic && 'public noise: it follows from the seed, and hides nothing from whoever knows that',
    parent &&
      (parent.privacy
        ? 'includes the earlier runs with noise'
        : 'does not cover the model from which the run began'),
    layout &&
      !layout.noise &&
      'does not cover the categories and scales of the columns, which were measured without noise',
  ].filter(Boolean)
  return caveats.length > 0 ? ` (${caveats.join('; ')})` : ''
}

function countMaxParticipations(
  { clients, clientsPerRound, seed }: RunConfig,
  rounds: number,
): number {
  const key = `${clients} ${clientsPerRound} ${seed}`
  if (participationCache.key !== key)
    participationCache = { key, countsByClient: new Uint32Array(clients), maxCountAfterRound: [0] }
  const { countsByClient, maxCountAfterRound } = participationCache
  for (let round = maxCountAfterRound.length - 1; round < rounds; round++) {
    let max = maxCountAfterRound[round]
    for (const client of sampleClients({ clients, clientsPerRound, seed }, round))
      max = Math.max(max, ++countsByClient[client])
    maxCountAfterRound.push(max)
  }
  return maxCountAfterRound[rounds]
}

/**
 * Caches how often each client has taken part, and the maximum of these counts after each round.
 * The dashboard asks for the budget repeatedly, also for earlier rounds.
 */
let participationCache = { key: '', countsByClient: new Uint32Array(), maxCountAfterRound: [0] }
