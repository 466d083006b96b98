/*
 * The random partitions of a simulation with differential privacy. Dealing examples out by their
 * position would let one added example move many others to another worker, which epsilon does not
 * cover. So the partition only gives odds, and each example draws its worker from its content.
 */

import {
  computeExampleKeys,
  drawPartition,
  type Examples,
  mixBits,
  type RunConfig,
  randomStream,
  sum,
} from '../../../engine/index.ts'

/** The odds are those of a data set with so many examples of each class for each worker. */
const NOMINAL_EXAMPLES = 200

/** Returns the positions of each worker's examples. */
export function partitionByContent(
  examples: Examples,
  config: RunConfig,
  scheme: Parameters<typeof drawPartition>[0]['scheme'],
  classCount: number,
): number[][] {
  const { workers, seed } = config
  const classCounts = new Array<number>(classCount).fill(NOMINAL_EXAMPLES * workers)
  const { counts } = drawPartition({ ...config, classCounts, scheme })
  const limitsByClass = classCounts.map((_, label) =>
    counts.map((_, rank) => sum(counts.slice(0, rank + 1).map((row) => row[label]))),
  )
  const salt = randomStream(seed, 'partition', 'content').bits()
  const positionsByRank = counts.map((): number[] => [])
  for (const [position, key] of computeExampleKeys(examples).entries()) {
    const label = examples.labels[position]
    const limits = limitsByClass[label]
    const draw = (limits[workers - 1] * (mixBits(key ^ salt) >>> 0)) / 2 ** 32
    const rank = limits.findIndex((limit) => draw < limit)
    // A class that the partition gives to nobody goes to one worker.
    positionsByRank[rank < 0 ? label % workers : rank].push(position)
  }
  return positionsByRank
}
