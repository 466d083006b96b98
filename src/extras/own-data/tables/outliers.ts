/*
 * Finds outliers in a numeric column. Each owner of a table does that locally, so that no quantile
 * of its data is sent.
 */

const MAX_SAMPLE_SIZE = 2_000
/** A column with fewer values is not searched. */
const MIN_VALUES = 20
/** Share of the values at either end that may be outliers. */
const TAIL_SHARE = 0.02
/**
 * An outlier lies beyond the bulk (the values without both tails) by this multiple of its range.
 */
const OUTLIER_RANGE_FACTOR = 5
/**
 * This many distinct outliers, and one more for every ROWS_PER_TYPO rows, count as typing errors.
 * More are a long tail, from which the model should learn.
 */
const MAX_TYPOS = 3
const ROWS_PER_TYPO = 1_000

/** Returns the indices of at most MAX_SAMPLE_SIZE evenly spaced rows. */
export function sampleRowIndices(rowCount: number): number[] {
  const length = Math.min(rowCount, MAX_SAMPLE_SIZE)
  return Array.from({ length }, (_, i) => Math.floor((i * rowCount) / length))
}

const takeSortedSample = (values: Float64Array) =>
  Float64Array.from(sampleRowIndices(values.length), (row) => values[row])
    .filter((value) => !Number.isNaN(value))
    .sort()

/**
 * Returns the range of the bulk, the distinct outliers, and whether they are few enough to be
 * typing errors.
 */
export function findOutliers(values: Float64Array) {
  const sortedValues = takeSortedSample(values)
  const tailLength = Math.ceil(TAIL_SHARE * sortedValues.length)
  const [low, high] = [sortedValues[tailLength], sortedValues[sortedValues.length - 1 - tailLength]]
  const margin =
    sortedValues.length >= MIN_VALUES && high > low
      ? OUTLIER_RANGE_FACTOR * (high - low)
      : Number.POSITIVE_INFINITY
  const isOutlier = (value: number) => value < low - margin || value > high + margin
  const distinctOutliers = new Set<number>()
  for (let row = 0; row < values.length; row++)
    if (isOutlier(values[row])) distinctOutliers.add(values[row])
  const outliers = [...distinctOutliers]
  return {
    low,
    high,
    isOutlier,
    outliers,
    areTypos: outliers.length > 0 && outliers.length <= MAX_TYPOS + values.length / ROWS_PER_TYPO,
  }
}

/**
 * Winsorizes outliers that look like typing errors, so that they cannot spoil the mean and
 * variance.
 */
export function winsorizeOutliers(values: Float64Array): Float64Array {
  const { low, high, isOutlier, areTypos } = findOutliers(values)
  return areTypos
    ? values.map((value) => (isOutlier(value) ? Math.max(low, Math.min(high, value)) : value))
    : values
}

/**
 * Returns a value at either end that looks like a sentinel for missing cells: -999, 9999, or a
 * frequent -1 or 0 well below all others.
 */
export function findSentinel(values: Float64Array): number | undefined {
  const sortedValues = takeSortedSample(values)
  return [sortedValues[0], sortedValues[sortedValues.length - 1]].find((extreme) => {
    const otherValues = sortedValues.filter((value) => value !== extreme)
    const occursOnce = sortedValues.length - otherValues.length < 2
    if (otherValues.length < MIN_VALUES || occursOnce) return false
    const [low, high] = [otherValues[0], otherValues[otherValues.length - 1]]
    const gap = Math.max(low - extreme, extreme - high)
    if (low === high) return false
    // The pattern matches numbers that consist of nines, such as 99, -999 or 99.9.
    const isCommonSentinel =
      /^-?9{2,}(?:\.9+)?$/.test(String(extreme)) || extreme === -1 || extreme === -9
    const isSoleNegativeValue = extreme < 0 && low >= 0 && high > 2
    if (isCommonSentinel) return isSoleNegativeValue || 2 * gap > high - low
    // Other values count only in a column of many distinct values. Unless the value is 0, it also
    // needs a wider gap to the rest.
    const hasManyValues = new Set(otherValues).size > 5
    const minGapInRanges = extreme === 0 ? 0.5 : 2
    return hasManyValues && gap > minGapInRanges * (high - low)
  })
}
