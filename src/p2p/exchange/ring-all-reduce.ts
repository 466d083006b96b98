import type { FrameArray } from '../wire/frame.ts'
import type { Guard } from './guard.ts'
import {
  addressToEach,
  createDenseArray,
  expectLike,
  getDenseValues,
  type Round,
  roundAsReceived,
} from './round.ts'

/**
 * Computes the mean of dense arrays of D values over N workers by ring all-reduce. In N - 1 phases, partial sums of one chunk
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
  const getChunk = (c: number): FrameArray[] => {
    const chunkIndex = ((c % size) + size) % size
    return arrays.map(({ kind, float16 }, arrayIndex) => {
      const { length } = sums[arrayIndex]
      return createDenseArray(
        kind,
        sums[arrayIndex].subarray(
          Math.floor((chunkIndex * length) / size),
          Math.floor(((chunkIndex + 1) * length) / size),
        ),
        float16,
      )
    })
  }
  const nextRank = (rank + 1) % size
  const previousRank = (rank + size - 1) % size
  // Sends one chunk on, and combines the chunk that arrives with this worker's. If that is not
  // finite, this worker's chunk is multiplied by `fallbackFactor` instead, to give it the scale
  // that the result should have.
  const passChunk = async (
    sentChunkIndex: number,
    receivedChunkIndex: number,
    combineInto: (ownValues: Float32Array, values: Float32Array) => void,
    fallbackFactor: number,
  ) => {
    // This worker's arrays for the chunk that arrives. They are views into `sums`.
    const ownValues = getChunk(receivedChunkIndex)
    const arrivals = await round.exchange({
      send: addressToEach([nextRank], getChunk(sentChunkIndex)),
      from: [previousRank],
      expect: expectLike(ownValues),
    })
    const sum = arrivals.get(previousRank) ?? []
    if (guard.admitsSum(previousRank, sum, ownValues))
      sum.forEach((array, arrayIndex) =>
        combineInto(getDenseValues(ownValues[arrayIndex]), getDenseValues(array)),
      )
    else for (const array of ownValues) multiply(getDenseValues(array), fallbackFactor)
  }

  // Reduce-scatter. After a phase, the received chunk is a sum over phase + 2 workers.
  for (let phase = 0; phase < size - 1; phase++)
    await passChunk(rank - phase, rank - phase - 1, addInto, phase + 2)
  // This worker now has one complete sum. It becomes the mean, rounded as the others will receive
  // it.
  for (const array of getChunk(rank + 1)) {
    const sum = getDenseValues(array)
    for (let k = 0; k < sum.length; k++) sum[k] /= size
    sum.set(getDenseValues(roundAsReceived(array)))
  }
  // All-gather. The chunk that a mean replaces still holds a sum over phase + 1 workers.
  for (let phase = 0; phase < size - 1; phase++)
    await passChunk(
      rank + 1 - phase,
      rank - phase,
      (ownValues, mean) => ownValues.set(mean),
      1 / (phase + 1),
    )
  return sums
}

function multiply(ownValues: Float32Array, factor: number): void {
  for (let k = 0; k < ownValues.length; k++) ownValues[k] *= factor
}

function addInto(ownValues: Float32Array, received: Float32Array): void {
  for (let k = 0; k < ownValues.length; k++) ownValues[k] = received[k] + ownValues[k]
}
