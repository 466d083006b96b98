/*
 * The Base-2 graph: a sequence of rounds after which all workers have the exact mean, however many
 * they are. In each round, a worker exchanges with at most one other. This is the Base-(k+1) graph
 * of Takezawa et al., "Beyond exponential graph" (NeurIPS 2023), with k = 1. Only the beginning of
 * the paper was available, so the rounds follow the authors' program,
 * github.com/yukiTakezawa/BaseGraph.
 *
 * For a power of two it is easy. Workers at a distance of 1 take the mean of their two vectors,
 * then those at a distance of 2, then 4, and so on.
 *
 * An odd number is a sum of powers of two. 7 workers are blocks of 4, 2 and 1:
 *  1. Each block finds its mean as above: a, b and c.
 *  2. The block of 4 shares with the three workers after it. Each of these has a partner there,
 *     whose vector gets the weight 4/7. Then the block of 2 shares with the last worker, with the
 *     weight 2/3. That worker now has 4/7 a + 2/7 b + 1/7 c, the mean of all.
 *  3. What a block has given away it has received from the others, so its mean is now that of all.
 *     It finds its mean once more.
 *
 * An even number is some groups of an odd size. Each group finds its mean as above, and then the
 * groups do what the workers of a power of two do.
 */

/**
 * Two workers that exchange in a round, and the weight that each gives to the vector of the other.
 */
export type Pair = readonly [a: number, b: number, weight: number]

/** Number of rounds after which all n workers have the exact mean: at most 2 log2(n) + 1. */
export function countBase2Rounds(n: number): number {
  if (n < 2) return 0
  const groupSize = oddPart(n)
  return countOddGroupRounds(groupSize) + floorLog2(n / groupSize)
}

/** Returns the pairs of a round. After the last round of the sequence, it begins again. */
export function listBase2Pairs(n: number, round: number): Pair[] {
  if (n < 2) return []
  const groupSize = oddPart(n)
  const roundInSequence = round % countBase2Rounds(n)
  const roundBetweenGroups = roundInSequence - countOddGroupRounds(groupSize)
  if (roundBetweenGroups >= 0) return pairsAtDistance(0, n, groupSize * 2 ** roundBetweenGroups)
  const pairs = listOddGroupPairs(groupSize, roundInSequence)
  return range(n / groupSize).flatMap((group) =>
    pairs.map(([a, b, weight]): Pair => [group * groupSize + a, group * groupSize + b, weight]),
  )
}

const countOddGroupRounds = (n: number) => (n === 1 ? 0 : 2 * floorLog2(n) + 1)

function listOddGroupPairs(n: number, round: number): Pair[] {
  const blocks = splitIntoPowersOfTwo(n)
  /**
   * The index of the block that shares in this round; negative until all have found their means.
   */
  const sharingBlock = round - floorLog2(blocks[0].size)
  return blocks.flatMap(({ start, size }, i) => {
    if (sharingBlock >= 0 && i > sharingBlock) return []
    if (i !== sharingBlock)
      return pairsAtDistance(
        start,
        size,
        getPairDistance(size, sharingBlock < 0 ? round : sharingBlock - i - 1),
      )
    const end = start + size
    const laterWorkers = n - end
    return [
      ...range(laterWorkers).map((k): Pair => [start + k, end + k, size / (size + laterWorkers)]),
      // The rest of the block has nobody to share with. Their vectors are equal unless they have
      // trained meanwhile.
      ...pairsAtDistance(start, size, 1).filter(([first]) => first >= start + laterWorkers),
    ]
  })
}

/** Pairs the workers of a block that are this far apart. Each pair takes its mean. */
const pairsAtDistance = (start: number, size: number, distance: number): Pair[] =>
  range(size)
    .filter((k) => Math.floor(k / distance) % 2 === 0 && k + distance < size)
    .map((k): Pair => [start + k, start + k + distance, 1 / 2])

/** Returns the distance of the pairs within a block: 1, 2, 4, ... in turn, below its size. */
const getPairDistance = (size: number, round: number) => 2 ** (round % Math.max(1, floorLog2(size)))

/** The powers of two whose sum is n, the largest first. */
function splitIntoPowersOfTwo(n: number): { start: number; size: number }[] {
  const blocks: { start: number; size: number }[] = []
  for (let start = 0; start < n; start += blocks[blocks.length - 1].size)
    blocks.push({ start, size: 2 ** floorLog2(n - start) })
  return blocks
}

/**
 * The exponent of the largest power of two up to n. All workers get the same one, which `Math.log2`
 * does not promise.
 */
const floorLog2 = (n: number) => 31 - Math.clz32(n)

const oddPart = (n: number): number => (n % 2 === 0 ? oddPart(n / 2) : n)

const range = (n: number) => Array.from({ length: n }, (_, i) => i)
