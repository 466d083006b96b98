/*
 * All-reduce by reduce-scatter and all-gather. Every array of D values is cut into N slices. Worker
 * j gets everybody's slice j and averages it, and then all gather the means. A worker sends about 2
 * D values if N <= 8, 3 D if N <= 64, and 4 D beyond that, instead of (N - 1) D. Each value is
 * still summed in rank order, so the result is bitwise that of a plain all-gather.
 */

import { fromFloat16, toFloat16 } from '../wire/float16.ts'
import type { FrameArray } from '../wire/frame.ts'
import { mean } from './combine.ts'
import { gather, RADIX } from './gather.ts'
import { createDenseArray, expectLike, getDenseValues, type Round } from './round.ts'

/**
 * @param wordsPerValue 2 for fixed-point values, which take two float32 entries each. The means are
 * plain floats.
 * @param averageParts gets all workers' parts of one slice in rank order, and returns their mean
 */
export async function averageInSlices(
  round: Round,
  arrays: readonly FrameArray[],
  wordsPerValue = 1,
  averageParts: (parts: readonly FrameArray[]) => Float32Array = averageFloats,
): Promise<Float32Array[]> {
  const { size: workerCount } = round
  const getSliceLength = ({ message }: FrameArray) =>
    Math.ceil(message.size / wordsPerValue / workerCount)
  const slices = Array.from({ length: workerCount }, (_, sliceIndex) =>
    arrays.map((array) =>
      createDenseArray(
        array.kind,
        takeSlice(getDenseValues(array), sliceIndex, wordsPerValue * getSliceLength(array)),
        array.float16,
      ),
    ),
  )
  const ownSliceByRank = await scatterSlices(round, slices)
  const means = arrays.map(({ kind, float16 }, arrayIndex) => {
    const values = averageParts(ownSliceByRank.map((arraysOfRank) => arraysOfRank[arrayIndex]))
    // This worker must have its own slice of the mean as the others will read it.
    return createDenseArray(kind, float16 ? fromFloat16(toFloat16(values)) : values, float16)
  })
  const meansByRank = await gather(round, means)
  return arrays.map((array, arrayIndex) => {
    const values = new Float32Array(array.message.size / wordsPerValue)
    for (const [sliceIndex, arraysOfRank] of meansByRank) {
      const offset = Math.min(sliceIndex * getSliceLength(array), values.length)
      values.set(
        getDenseValues(arraysOfRank[arrayIndex]).subarray(0, values.length - offset),
        offset,
      )
    }
    return values
  })
}

/** Returns a view of one slice, or a copy padded with zeros if it reaches beyond the end. */
function takeSlice(values: Float32Array, sliceIndex: number, length: number): Float32Array {
  const slice = values.subarray(sliceIndex * length, (sliceIndex + 1) * length)
  if (slice.length === length) return slice
  const paddedSlice = new Float32Array(length)
  paddedSlice.set(slice)
  return paddedSlice
}

const averageFloats = (parts: readonly FrameArray[]) =>
  getDenseValues({
    message: mean(
      parts.map(({ message }) => message),
      parts[0].message.size,
    ),
  })

/**
 * Sends slice j to rank j, and returns all workers' parts of this worker's slice, by rank. To need
 * only the links of an all-gather, a slice makes one hop for each base-8 digit of its distance: to
 * get 19 = 2 * 8 + 3 ranks ahead, it hops by 3 and then by 16. Slices with the same hop share a
 * frame.
 */
async function scatterSlices(
  round: Round,
  slices: readonly FrameArray[][],
): Promise<FrameArray[][]> {
  const { rank, size: workerCount } = round
  /**
   * The slices that this worker holds now, by the distance from their origin to their destination.
   */
  const inTransit = slices.map((_, distance) => slices[(rank + distance) % workerCount])
  for (let digitValue = 1; digitValue < workerCount; digitValue *= RADIX) {
    const hops = Array.from({ length: RADIX - 1 }, (_, i) => ({
      hopLength: (i + 1) * digitValue,
      distances: inTransit.flatMap((_, distance) =>
        Math.floor(distance / digitValue) % RADIX === i + 1 ? [distance] : [],
      ),
    })).filter(({ distances }) => distances.length > 0)
    // All frames of one exchange must have the same size, so hops with the same number of slices go
    // together.
    for (const slicesPerFrame of new Set(hops.map(({ distances }) => distances.length))) {
      const hopsOfPhase = hops.filter(({ distances }) => distances.length === slicesPerFrame)
      const framesByTarget = new Map(
        hopsOfPhase.map(({ hopLength, distances }) => [
          (rank + hopLength) % workerCount,
          distances.flatMap((distance) => inTransit[distance]),
        ]),
      )
      const sources = hopsOfPhase.map(
        ({ hopLength }) => (rank + workerCount - hopLength) % workerCount,
      )
      const framesBySource = await round.exchange({
        send: framesByTarget,
        from: [...sources].sort((a, b) => a - b),
        expect: expectLike(hopsOfPhase[0].distances.flatMap((distance) => inTransit[distance])),
      })
      hopsOfPhase.forEach(({ distances }, i) => {
        const frame = framesBySource.get(sources[i]) ?? []
        const arraysPerSlice = frame.length / slicesPerFrame
        distances.forEach((distance, k) => {
          inTransit[distance] = frame.slice(k * arraysPerSlice, (k + 1) * arraysPerSlice)
        })
      })
    }
  }
  return inTransit.map((_, source) => inTransit[(rank + workerCount - source) % workerCount])
}
