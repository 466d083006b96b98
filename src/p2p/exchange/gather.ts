/*
 * All-gather: every worker gets the arrays of all others. A worker's *part* is the list of arrays
 * that it contributes, and a *frame* is one message, which can carry several parts.
 */

import type { FrameArray } from '../wire/frame.ts'
import { DEFAULT_FRAME_BYTES } from '../wire/frame-layout.ts'
import { addressToEach, type ExpectedArray, expectLike, type Round } from './round.ts'

/**
 * Up to this many workers send directly to each other. With more, workers forward what they have
 * received.
 */
export const RADIX = 8
/**
 * Largest frame, in bytes. It is half the limit because frames that wait at the receiver need
 * memory too.
 */
const MAX_FRAME_BYTES = DEFAULT_FRAME_BYTES / 2

/**
 * In one step, each worker sends `partCount` parts: its own and those of the following ranks. It
 * sends them to rank - d, for every d in `distances`.
 */
interface GatherStep {
  distances: number[]
  partCount: number
}

/**
 * Returns the steps in which each of N workers receives the parts of all others. After p rounds, a
 * worker has the parts of 8^p ranks, beginning with its own. It then receives those of further
 * ranks from the seven workers that are 8^p, 2 * 8^p, ... ranks away. Each worker sends and
 * receives N - 1 parts in all, as if all sent directly to each other, but over at most 14 log_8 N
 * links (Bruck et al. 1997, with radix 8).
 */
export function listGatherSteps(workerCount: number): GatherStep[] {
  const steps: GatherStep[] = []
  for (let heldPartCount = 1; heldPartCount < workerCount; heldPartCount *= RADIX) {
    const distances = Array.from({ length: RADIX - 1 }, (_, j) => (j + 1) * heldPartCount).filter(
      (distance) => distance < workerCount,
    )
    const fullDistances = distances.filter((distance) => distance + heldPartCount <= workerCount)
    // At the last distance, fewer parts may be missing than a worker holds. That gets a step of its
    // own.
    const partialDistances = distances.filter((distance) => distance + heldPartCount > workerCount)
    if (fullDistances.length > 0) steps.push({ distances: fullDistances, partCount: heldPartCount })
    if (partialDistances.length > 0)
      steps.push({ distances: partialDistances, partCount: workerCount - partialDistances[0] })
  }
  return steps
}

/** Returns the ranks with which a worker exchanges frames in an all-gather. */
export function listGatherPartners(rank: number, workerCount: number): number[] {
  const distances = listGatherSteps(workerCount).flatMap((step) => step.distances)
  return [
    ...new Set(
      distances.flatMap((distance) => [
        (rank + distance) % workerCount,
        (rank + workerCount - distance) % workerCount,
      ]),
    ),
  ]
}

/**
 * Returns the arrays of all workers, or only of these ranks, by rank. This worker's own are
 * returned unchanged. All workers must pass arrays of the same kinds and sizes.
 */
export async function gather(
  round: Round,
  ownArrays: FrameArray[],
  form?: ExpectedArray['form'],
  ranks?: readonly number[],
): Promise<Map<number, FrameArray[]>> {
  const { rank, size } = round
  const expected = expectLike(ownArrays, form)
  // Four bytes for each value. Starting at 1 avoids a division by zero.
  const partBytes = expected.reduce((sum, array) => sum + 4 * array.size, 1)
  const partsPerFrame = Math.max(1, Math.floor(MAX_FRAME_BYTES / partBytes))
  const isWanted = ranks ? (j: number) => ranks.includes(j) : () => true
  const partsByRank = new Map(isWanted(rank) ? [[rank, ownArrays]] : [])
  for (const step of listGatherSteps(size)) {
    for (let firstPart = 0; firstPart < step.partCount; firstPart += partsPerFrame) {
      const endPart = Math.min(firstPart + partsPerFrame, step.partCount)
      /** Lists the ranks whose parts worker j sends in this frame. */
      const listRanksSentBy = (j: number) =>
        Array.from({ length: endPart - firstPart }, (_, i) => (j + firstPart + i) % size).filter(
          isWanted,
        )
      const frame = listRanksSentBy(rank).flatMap((j) => partsByRank.get(j) ?? [])
      const targets =
        frame.length > 0 ? step.distances.map((distance) => (rank + size - distance) % size) : []
      const sources = step.distances
        .map((distance) => (rank + distance) % size)
        .filter((j) => listRanksSentBy(j).length > 0)
      const received = await round.exchange({
        send: addressToEach(targets, frame),
        from: sources.sort((a, b) => a - b),
        expect: (j) => listRanksSentBy(j).flatMap(() => expected),
      })
      for (const [source, arrays] of received) {
        for (const [i, j] of listRanksSentBy(source).entries())
          partsByRank.set(j, arrays.slice(i * ownArrays.length, (i + 1) * ownArrays.length))
      }
    }
  }
  return partsByRank
}
