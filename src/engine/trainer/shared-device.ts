/*
 * Gossip and averaging for simulated workers that share one GPU, without reading anything back.
 * Each worker *posts* GPU copies of its vectors here. It then takes part in a *dry round*, an
 * exchange without values, which tells it when its neighbors have posted theirs. Finally it adds up
 * the posted vectors on the GPU. A GPU runs its commands in order, so no worker needs to wait for
 * it.
 */

import type { ExchangedVectors } from '../algorithms/types.ts'
import type { VectorKind } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import type { DryRounds, VectorShape } from './communicator.ts'

interface Post {
  copies: Vector[]
  weight: number
}

/** What has been posted in a round. */
interface RoundPosts {
  byRank: Map<number, Post>
  /** The results of an average. The first worker computes them, and the others copy them. */
  means?: Vector[]
  /** number of workers that have not ended the round yet */
  unfinishedWorkers: number
}

export class SharedDevice {
  private readonly postsByRound = new Map<number, RoundPosts>()
  private freeVectors: Vector[] = []

  /** Does `Communicator.mix` with vectors on the GPU. */
  mix(dryRounds: DryRounds, exchangedVectors: ExchangedVectors): Promise<void> {
    return this.runRound(dryRounds, exchangedVectors, 1, async (vectors, posts) => {
      const terms = await dryRounds.dryMix(listShapes(exchangedVectors))
      writeWeightedSums(
        vectors,
        terms.map(({ rank, weight }) => ({ ...getPost(posts, rank), weight })),
      )
    })
  }

  /** Does `averageWeighted` with vectors on the GPU. */
  average(
    dryRounds: DryRounds,
    exchangedVectors: ExchangedVectors,
    weight?: number,
    ranks?: readonly number[],
  ): Promise<void> {
    return this.runRound(dryRounds, exchangedVectors, weight ?? 1, async (vectors, posts) => {
      const shapes = listShapes(exchangedVectors)
      // A real round would also send the weight, so its bytes are counted.
      if (weight !== undefined) shapes.push({ kind: 'state', size: 1 })
      await dryRounds.dryAverage(shapes, ranks)
      if (posts.means) return posts.means.forEach((mean, k) => void vectors[k].set(mean))
      const contributions = (ranks ?? [...Array(dryRounds.size).keys()]).map((rank) =>
        getPost(posts, rank),
      )
      const totalWeight = contributions.reduce((sum, post) => sum + post.weight, 0)
      writeWeightedSums(
        vectors,
        contributions.map((post) => ({ ...post, weight: post.weight / totalWeight })),
      )
      posts.means = vectors.map((vector) => this.copyVector(vector))
    })
  }

  /**
   * Frees all copies. Call this when the run ends, and when workers have come or gone: the rounds
   * then count from 0 again, and the device may be another.
   */
  clear(): void {
    for (const vector of [
      ...this.freeVectors,
      ...[...this.postsByRound.values()].flatMap(listVectors),
    ])
      vector.dispose()
    this.freeVectors = []
    this.postsByRound.clear()
  }

  private async runRound(
    { round, rank, size }: DryRounds,
    exchangedVectors: ExchangedVectors,
    weight: number,
    work: (vectors: Vector[], posts: RoundPosts) => Promise<void>,
  ): Promise<void> {
    const vectors = Object.values(exchangedVectors)
    const posts = this.postsByRound.get(round) ?? { byRank: new Map(), unfinishedWorkers: size }
    this.postsByRound.set(round, posts)
    posts.byRank.set(rank, { copies: vectors.map((vector) => this.copyVector(vector)), weight })
    await work(vectors, posts)
    if (--posts.unfinishedWorkers > 0 || this.postsByRound.get(round) !== posts) return
    this.postsByRound.delete(round)
    this.freeVectors.push(...listVectors(posts))
  }

  private copyVector(vector: Vector): Vector {
    const freeIndex = this.freeVectors.findLastIndex(({ size }) => size === vector.size)
    const copy = freeIndex < 0 ? vector.gpu?.zerosLike() : this.freeVectors.splice(freeIndex, 1)[0]
    if (!copy) throw new TypeError('expected a vector on a GPU')
    return copy.set(vector)
  }
}

const listShapes = (exchangedVectors: ExchangedVectors): VectorShape[] =>
  Object.entries(exchangedVectors).map(([kind, { size }]) => ({ kind: kind as VectorKind, size }))

const listVectors = ({ byRank, means = [] }: RoundPosts) =>
  [...byRank.values()].flatMap(({ copies }) => copies).concat(means)

function getPost({ byRank }: RoundPosts, rank: number): Post {
  const post = byRank.get(rank)
  if (!post) throw new RangeError(`worker ${rank} has posted no vectors in this round`)
  return post
}

function writeWeightedSums(sums: readonly Vector[], terms: readonly Post[]): void {
  for (const sum of sums) sum.zero()
  for (const [k, sum] of sums.entries())
    for (const { copies, weight } of terms) sum.add(weight, copies[k])
}
