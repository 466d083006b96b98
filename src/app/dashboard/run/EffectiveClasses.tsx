import { computeEffectiveClasses, sum } from '../../../engine/index.ts'
import { usePlannedPartition, usePlannedShards } from '../../lab/run/planned-shards.ts'

/**
 * The skew of the next run's shards, which depends on the seed and the number of workers as well as
 * on alpha.
 */
export function EffectiveClasses() {
  const { shards } = usePlannedShards(usePlannedPartition())
  const mean = shards && sum(shards.map(computeEffectiveClasses)) / shards.length
  return mean && `${mean.toFixed(1)} classes`
}
