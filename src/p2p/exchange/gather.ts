/* All-gather: every worker gets the arrays of all others. */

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
 * In one step, each worker sends the parts of `parts` ranks, beginning with its own, to each rank
 * that is one of `distances` before it.
 */
interface GatherStep {
  distances: number[]
  parts: number
}

/**
 * Returns the steps in which each of N workers receives the parts of all others. After p rounds, a
 * worker has the parts of 8^p ranks, beginning with its own. It then receives those of further
 * ranks from the seven workers that are 8^p, 2 * 8^p, ... ranks away. Each worker sends and
 * receives N - 1 parts in all, as if all sent directly to each other, but over at most 14 log_8 N
 * links (Bruck et al. 1997, with radix 8).
 */
export function listGatherSteps(size: number): GatherStep[] {
  const steps: GatherStep[] = []
  for (let held = 1; held < size; held *= RADIX) {
    const distances = Array.from({ length: RADIX - 1 }, (_, j) => (j + 1) * held).filter(
      (distance) => distance < size,
    )
    const whole = distances.filter((distance) => distance + held <= size)
    const rest = distances.filter((distance) => distance + held > size)
    if (whole.length > 0) steps.push({ distances: whole, parts: held })
    if (rest.length > 0) steps.push({ distances: rest, parts: size - rest[0] })
  }
  return steps
}

/** Returns the ranks with which a worker exchanges frames in an all-gather. */
export function listGatherPartners(rank: number, size: number): number[] {
  const distances = listGatherSteps(size).flatMap((step) => step.distances)
  return [
    ...new Set(
      distances.flatMap((distance) => [(rank + distance) % size, (rank + size - distance) % size]),
    ),
  ]
}

/**
 * Returns the arrays of all workers, or only of these ranks, by rank. This worker's own are
 * returned unchanged. All workers must pass arrays of the same kinds and sizes.
 */
export async function gather(
  round: Round,
  own: FrameArray[],
  form?: ExpectedArray['form'],
  ranks?: readonly number[],
): Promise<Map<number, FrameArray[]>> {
  const { rank, size } = round
  const expected = expectLike(own, form)
  const partBytes = expected.reduce((sum, array) => sum + 4 * array.size, 1)
  const partsAtOnce = Math.max(1, Math.floor(MAX_FRAME_BYTES / partBytes))
  const isWanted = ranks ? (j: number) => ranks.includes(j) : () => true
  const held = new Map(isWanted(rank) ? [[rank, own]] : [])
  for (const step of listGatherSteps(size)) {
    for (let first = 0; first < step.parts; first += partsAtOnce) {
      const end = Math.min(first + partsAtOnce, step.parts)
      /** The ranks whose arrays this rank sends now. */
      const partsFrom = (j: number) =>
        Array.from({ length: end - first }, (_, i) => (j + first + i) % size).filter(isWanted)
      const frame = partsFrom(rank).flatMap((j) => held.get(j) ?? [])
      const to =
        frame.length > 0 ? step.distances.map((distance) => (rank + size - distance) % size) : []
      const from = step.distances
        .map((distance) => (rank + distance) % size)
        .filter((j) => partsFrom(j).length > 0)
      const received = await round.exchange({
        send: addressToEach(to, frame),
        from: from.sort((a, b) => a - b),
        expect: (j) => partsFrom(j).flatMap(() => expected),
      })
      for (const [source, arrays] of received) {
        for (const [i, j] of partsFrom(source).entries())
          held.set(j, arrays.slice(i * own.length, (i + 1) * own.length))
      }
    }
  }
  return held
}
