import type { FrameArray } from '../wire/frame.ts'
import { mean } from './combine.ts'
import { gather, RADIX } from './gather.ts'
import { createDenseArray, expectLike, getDenseValues, type Round } from './round.ts'

/**
 * Computes the mean of dense arrays in shares, by reduce-scatter and all-gather: each worker
 * computes an Nth of every array. First, all parts of a share are sent to the worker that computes
 * it; then the means are gathered. Each worker sends about 2 D values if N <= 8, 3 D if N <= 64,
 * and 4 D beyond that, instead of (N - 1) D. It uses the links of an all-gather, and its result is
 * bitwise equal, because each value is still summed in rank order.
 * @param width number of entries that a value takes in the arrays; it takes one in the mean
 * @param averageParts returns the mean of all workers' parts of a share, which are in rank order
 */
export async function averageInShares(
  round: Round,
  arrays: readonly FrameArray[],
  width = 1,
  averageParts: (parts: readonly FrameArray[]) => Float32Array = averageFloats,
): Promise<Float32Array[]> {
  const { size } = round
  const getShareLength = ({ message }: FrameArray) => Math.ceil(message.size / width / size)
  const shares = Array.from({ length: size }, (_, j) =>
    arrays.map((array) =>
      createDenseArray(
        array.kind,
        sliceShare(getDenseValues(array), j, width * getShareLength(array)),
      ),
    ),
  )
  const arrived = await distribute(round, shares)
  const means = arrays.map(({ kind }, a) =>
    createDenseArray(kind, averageParts(arrived.map((own) => own[a]))),
  )
  const gathered = await gather(round, means)
  return arrays.map((array, a) => {
    const values = new Float32Array(array.message.size / width)
    for (const [j, own] of gathered) {
      const at = Math.min(j * getShareLength(array), values.length)
      values.set(getDenseValues(own[a]).subarray(0, values.length - at), at)
    }
    return values
  })
}

/**
 * Returns the share with this number, filled up with zeros at the end. The others are views,
 * because simulated workers have many long vectors.
 */
function sliceShare(values: Float32Array, number: number, length: number): Float32Array {
  const stretch = values.subarray(number * length, (number + 1) * length)
  if (stretch.length === length) return stretch
  const filled = new Float32Array(length)
  filled.set(stretch)
  return filled
}

const averageFloats = (parts: readonly FrameArray[]) =>
  getDenseValues({
    kind: parts[0].kind,
    message: mean(
      parts.map(({ message }) => message),
      parts[0].message.size,
    ),
  })

/**
 * Sends each rank the shares that all workers have for it, and returns those for this worker by
 * rank, including its own. The distance to a rank is written with digits in base RADIX. A share
 * travels one digit per step, together with all shares that have the same digit there.
 */
async function distribute(round: Round, shares: readonly FrameArray[][]): Promise<FrameArray[][]> {
  const { rank, size } = round
  /** Shares under way, by the whole distance that they travel. */
  const held = shares.map((_, distance) => shares[(rank + distance) % size])
  for (let unit = 1; unit < size; unit *= RADIX) {
    const steps = Array.from({ length: RADIX - 1 }, (_, i) => ({
      length: (i + 1) * unit,
      distances: held.flatMap((_, distance) =>
        Math.floor(distance / unit) % RADIX === i + 1 ? [distance] : [],
      ),
    })).filter(({ distances }) => distances.length > 0)
    // All workers must send the same amount in a phase.
    for (const count of new Set(steps.map(({ distances }) => distances.length))) {
      const together = steps.filter(({ distances }) => distances.length === count)
      const sent = new Map(
        together.map(({ length, distances }) => [
          (rank + length) % size,
          distances.flatMap((distance) => held[distance]),
        ]),
      )
      const from = together.map(({ length }) => (rank + size - length) % size)
      const received = await round.exchange({
        send: sent,
        from: [...from].sort((a, b) => a - b),
        expect: expectLike(together[0].distances.flatMap((distance) => held[distance])),
      })
      together.forEach(({ distances }, i) => {
        const frame = received.get(from[i]) ?? []
        const each = frame.length / count
        distances.forEach((distance, k) => {
          held[distance] = frame.slice(k * each, (k + 1) * each)
        })
      })
    }
  }
  return held.map((_, source) => held[(rank + size - source) % size])
}
