import { computeEffectiveClasses, sum } from '../../../engine/index.ts'
import { usePlannedPartition, usePlannedShards } from '../../lab/run/planned-shards.ts'

/**
 * Shows the label skew of the next run as the mean effective number of classes of its shards. It
 * depends on the seed and the number of workers as well as on the Dirichlet α.
 */
export function EffectiveClasses() {
  const { shards } = usePlannedShards(usePlannedPartition())
  const mean = shards && sum(shards.map(computeEffectiveClasses)) / shards.length
  return mean && `${mean.toFixed(1)} classes`
}
