/*
 * Downsamples a line for drawing, with the algorithm Largest-Triangle-Three-Buckets (LTTB). From
 * each bucket of points, it keeps the one that forms the largest triangle with the point kept
 * before it and the mean of the next bucket. Source: Steinarsson, Downsampling Time Series for
 * Visual Representation (2013), section 4.2.
 */

/**
 * Chooses the points to draw so that a line keeps its shape. Returns the ascending indices of at
 * most `maxPoints` points, including the first and the last.
 */
export function downsampleLine(
  x: ArrayLike<number>,
  y: ArrayLike<number>,
  maxPoints: number,
): number[] {
  const count = x.length
  if (count <= maxPoints) return Array.from({ length: count }, (_, i) => i)
  if (maxPoints < 3) return count === 0 ? [] : [0, count - 1].slice(0, maxPoints)
  const keptIndices = [0]
  const bucketSize = (count - 2) / (maxPoints - 2)
  const findBucketStart = (bucket: number) =>
    Math.min(count - 1, 1 + Math.floor(bucket * bucketSize))
  for (let bucket = 0; bucket < maxPoints - 2; bucket++) {
    const start = findBucketStart(bucket)
    const end = findBucketStart(bucket + 1)
    const nextMean = computeMeanPoint(x, y, end, Math.max(end + 1, findBucketStart(bucket + 2)))
    keptIndices.push(
      findLargestTriangle(x, y, start, end, keptIndices[keptIndices.length - 1], nextMean),
    )
  }
  keptIndices.push(count - 1)
  return keptIndices
}

function computeMeanPoint(
  x: ArrayLike<number>,
  y: ArrayLike<number>,
  start: number,
  end: number,
): { x: number; y: number } {
  let sumX = 0
  let sumY = 0
  for (let i = start; i < end; i++) {
    sumX += x[i]
    sumY += zeroIfNotFinite(y[i])
  }
  return { x: sumX / (end - start), y: sumY / (end - start) }
}

/**
 * Returns the index from `start` to `end` (exclusive) whose point forms the largest triangle with
 * the two given points.
 */
function findLargestTriangle(
  x: ArrayLike<number>,
  y: ArrayLike<number>,
  start: number,
  end: number,
  previousIndex: number,
  nextMean: { x: number; y: number },
): number {
  let bestIndex = start
  let bestArea = -1
  for (let i = start; i < end; i++) {
    const area = Math.abs(
      (x[previousIndex] - nextMean.x) *
        (zeroIfNotFinite(y[i]) - zeroIfNotFinite(y[previousIndex])) -
        (x[previousIndex] - x[i]) * (nextMean.y - zeroIfNotFinite(y[previousIndex])),
    )
    if (area > bestArea) {
      bestArea = area
      bestIndex = i
    }
  }
  return bestIndex
}

/** Replaces NaN and infinity by zero, for choosing points only. They are still drawn as gaps. */
const zeroIfNotFinite = (value: number) => (Number.isFinite(value) ? value : 0)
