import { roundAsReceived } from '../wire/codec.ts'
import type { FrameArray } from '../wire/frame.ts'
import type { Guard } from './guard.ts'
import { addressToEach, createDenseArray, expectLike, getDenseValues, type Round } from './round.ts'

/**
 * Computes the mean of dense arrays by ring all-reduce. In N - 1 phases, partial sums of one chunk
 * each move to the next rank; in N - 1 more, the means do. Each worker sends 2 (N - 1) chunks of
 * about D / N values, which is 2 D (N - 1) / N in all if N divides D.
 *
 * Chunk c, the elements from floor(c D / N) on, is summed in the order of ranks c, c + 1, ..., c -
 * 1: float32(received + own) at each hop, then float32(sum / N) at rank c - 1. So all workers get
 * bitwise equal results, which may differ slightly from those of a sum in rank order. With float16
 * arrays, partial sums and means are rounded at every hop.
 *
 * If a sum or mean is not finite, the worker uses its own values of the chunk instead and passes
 * them on, so all workers after it get the same.
 */
export async function averageByRing(
  round: Round,
  arrays: readonly FrameArray[],
  guard: Guard,
): Promise<Float32Array[]> {
  const { rank, size } = round
  const sums = arrays.map((array) => getDenseValues(array).slice())
  const chunk = (c: number): FrameArray[] => {
    const at = ((c % size) + size) % size
    return arrays.map(({ kind, float16 }, a) => {
      const { length } = sums[a]
      return createDenseArray(
        kind,
        sums[a].subarray(Math.floor((at * length) / size), Math.floor(((at + 1) * length) / size)),
        float16,
      )
    })
  }
  const next = (rank + 1) % size
  const previous = (rank + size - 1) % size
  const pass = async (
    sent: number,
    received: number,
    take: (own: Float32Array, values: Float32Array) => void,
    instead: number,
  ) => {
    const own = chunk(received)
    const arrivals = await round.exchange({
      send: addressToEach([next], chunk(sent)),
      from: [previous],
      expect: expectLike(own),
    })
    const sum = arrivals.get(previous) ?? []
    if (guard.admitsSum(previous, sum, own))
      sum.forEach((array, a) => take(getDenseValues(own[a]), getDenseValues(array)))
    else for (const array of own) multiply(getDenseValues(array), instead)
  }

  for (let p = 0; p < size - 1; p++) await pass(rank - p, rank - p - 1, addInto, p + 2)
  for (const { kind, message, float16 } of chunk(rank + 1)) {
    const sum = getDenseValues({ kind, message })
    for (let k = 0; k < sum.length; k++) sum[k] /= size
    sum.set(getDenseValues({ kind, message: roundAsReceived(message, float16) }))
  }
  for (let p = 0; p < size - 1; p++)
    await pass(rank + 1 - p, rank - p, (own, mean) => own.set(mean), 1 / (p + 1))
  return sums
}

function multiply(own: Float32Array, factor: number): void {
  for (let k = 0; k < own.length; k++) own[k] *= factor
}

function addInto(own: Float32Array, received: Float32Array): void {
  for (let k = 0; k < own.length; k++) own[k] = received[k] + own[k]
}
