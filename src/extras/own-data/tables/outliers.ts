/*
 * Finds cells that lie far from all others of their column. Each owner does that by itself, so no
 * quantile is sent.
 */

const MAX_SAMPLE = 2_000
const MIN_VALUES = 20
/** Share of the values at either end that may be outliers. */
const TAIL = 0.02
/** An outlier lies so many times the range of the other values beyond them. */
const FAR = 5
/** More different outliers are a long tail, from which the model should learn. */
const [MAX_SLIPS, ROWS_PER_SLIP] = [3, 1_000]

/** Evenly spaced rows, which stand for a long table. */
export function sampledRows(rows: number): number[] {
  const length = Math.min(rows, MAX_SAMPLE)
  return Array.from({ length }, (_, i) => Math.floor((i * rows) / length))
}

const sortedSample = (values: Float64Array) =>
  Float64Array.from(sampledRows(values.length), (row) => values[row])
    .filter((value) => !Number.isNaN(value))
    .sort()

/**
 * The range of the usual values, the different outliers, and whether they are few enough to be
 * mistakes.
 */
export function bulkOf(values: Float64Array) {
  const sorted = sortedSample(values)
  const tail = Math.ceil(TAIL * sorted.length)
  const [low, high] = [sorted[tail], sorted[sorted.length - 1 - tail]]
  const reach =
    sorted.length >= MIN_VALUES && high > low ? FAR * (high - low) : Number.POSITIVE_INFINITY
  const isOutlier = (value: number) => value < low - reach || value > high + reach
  const far = [...new Set(values.filter(isOutlier))]
  return {
    low,
    high,
    isOutlier,
    far,
    areSlips: far.length > 0 && far.length <= MAX_SLIPS + values.length / ROWS_PER_SLIP,
  }
}

/** Winsorizes the outliers, for a mean and a deviation that one typing error cannot spoil. */
export function withoutOutliers(values: Float64Array): Float64Array {
  const { low, high, isOutlier, areSlips } = bulkOf(values)
  return areSlips
    ? values.map((value) => (isOutlier(value) ? Math.max(low, Math.min(high, value)) : value))
    : values
}

/**
 * Returns a value at either end that looks like a sentinel for missing cells: -999, 9999, or a
 * frequent -1 or 0 well below all others.
 */
export function sentinelIn(values: Float64Array): number | undefined {
  const sorted = sortedSample(values)
  return [sorted[0], sorted[sorted.length - 1]].find((end) => {
    const others = sorted.filter((value) => value !== end)
    if (others.length < MIN_VALUES || sorted.length - others.length < 2) return false
    const [low, high] = [others[0], others[others.length - 1]]
    const gap = Math.max(low - end, end - high)
    if (low === high) return false
    if (/^-?9{2,}(?:\.9+)?$/.test(String(end)) || end === -1 || end === -9)
      return (end < 0 && low >= 0 && high > 2) || 2 * gap > high - low
    return new Set(others).size > 5 && gap > (end === 0 ? 0.5 : 2) * (high - low)
  })
}
