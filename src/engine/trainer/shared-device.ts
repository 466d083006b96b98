/*
 * Rounds of simulated workers that share one GPU. Each posts copies of its vectors here, a dry
 * round tells it when its neighbors have done so, and it adds them up where they are. A GPU carries
 * out commands in the order of their recording, so nobody waits for it, and nothing is read back.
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
interface Posts {
  byRank: Map<number, Post>
  /** of an average, computed by the first worker that gets there */
  means?: Vector[]
  /** number of workers that have not ended the round yet */
  remaining: number
}

export class SharedDevice {
  private readonly rounds = new Map<number, Posts>()
  private freeVectors: Vector[] = []

  /** Does `Communicator.mix` with vectors on the GPU. */
  mix(rounds: DryRounds, exchanged: ExchangedVectors): Promise<void> {
    return this.runRound(rounds, exchanged, 1, async (vectors, posts) => {
      const terms = await rounds.dryMix(listShapes(exchanged))
      writeWeightedSums(
        vectors,
        terms.map(({ rank, weight }) => ({ ...getPost(posts, rank), weight })),
      )
    })
  }

  /** Does `averageWeighted` with vectors on the GPU. */
  average(
    rounds: DryRounds,
    exchanged: ExchangedVectors,
    weight?: number,
    ranks?: readonly number[],
  ): Promise<void> {
    return this.runRound(rounds, exchanged, weight ?? 1, async (vectors, posts) => {
      await rounds.dryAverage(
        listShapes(exchanged).concat(weight === undefined ? [] : { kind: 'state', size: 1 }),
        ranks,
      )
      if (posts.means) return posts.means.forEach((mean, k) => void vectors[k].set(mean))
      const parts = (ranks ?? [...Array(rounds.size).keys()]).map((rank) => getPost(posts, rank))
      const total = parts.reduce((sum, part) => sum + part.weight, 0)
      writeWeightedSums(
        vectors,
        parts.map((part) => ({ ...part, weight: part.weight / total })),
      )
      posts.means = vectors.map((vector) => this.copyVector(vector))
    })
  }

  /**
   * Frees all copies. To be called when the run ends, and with a new roster, whose rounds count
   * from 0 on another device.
   */
  clear(): void {
    for (const vector of [...this.freeVectors, ...[...this.rounds.values()].flatMap(listVectors)])
      vector.dispose()
    this.freeVectors = []
    this.rounds.clear()
  }

  private async runRound(
    { round, rank, size }: DryRounds,
    exchanged: ExchangedVectors,
    weight: number,
    work: (vectors: Vector[], posts: Posts) => Promise<void>,
  ): Promise<void> {
    const vectors = Object.values(exchanged)
    const posts = this.rounds.get(round) ?? { byRank: new Map(), remaining: size }
    this.rounds.set(round, posts)
    posts.byRank.set(rank, { copies: vectors.map((vector) => this.copyVector(vector)), weight })
    await work(vectors, posts)
    if (--posts.remaining > 0 || this.rounds.get(round) !== posts) return
    this.rounds.delete(round)
    this.freeVectors.push(...listVectors(posts))
  }

  private copyVector(vector: Vector): Vector {
    const freeIndex = this.freeVectors.findLastIndex(({ size }) => size === vector.size)
    const copy = freeIndex < 0 ? vector.gpu?.zerosLike() : this.freeVectors.splice(freeIndex, 1)[0]
    if (!copy) throw new TypeError('expected a vector on a GPU')
    return copy.set(vector)
  }
}

const listShapes = (exchanged: ExchangedVectors): VectorShape[] =>
  Object.entries(exchanged).map(([kind, { size }]) => ({ kind: kind as VectorKind, size }))

const listVectors = ({ byRank, means = [] }: Posts) =>
  [...byRank.values()].flatMap(({ copies }) => copies).concat(means)

function getPost({ byRank }: Posts, rank: number): Post {
  const post = byRank.get(rank)
  if (!post) throw new RangeError(`worker ${rank} has posted no vectors in this round`)
  return post
}

function writeWeightedSums(sums: readonly Vector[], terms: readonly Post[]): void {
  for (const sum of sums) sum.zero()
  for (const [k, sum] of sums.entries())
    for (const { copies, weight } of terms) sum.add(weight, copies[k])
}
