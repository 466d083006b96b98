/*
 * Infers which values mean black and white. Arrays hold pixels from 0 to 255, from 0 to 1, from -1
 * to 1, or standardized. All arrays of a data set get one range, which is robust to outliers.
 */

import { TextError } from '../../../../engine/index.ts'

/** The range of the values in an array. `low` and `high` are quantiles that exclude outliers. */
export interface Extent {
  min: number
  max: number
  low: number
  high: number
  areIntegers: boolean
}

export type PixelRange = [black: number, white: number]

const SAMPLE_SIZE = 4_096
const OUTLIER_SHARE = 0.005
/** The share of a range by which interpolated pixels may overshoot it. */
const OVERSHOOT_SHARE = 0.1
/** The user is warned of low contrast if the values fill less of their range. */
const MIN_FILLED_SHARE = 0.25
/** Standardized pixels stay below this. */
const MAX_STANDARDIZED = 16

/** @throws TextError if a value is no number */
export function measureExtent(name: string, values: ArrayLike<number>): Extent {
  let min = Number.POSITIVE_INFINITY
  let max = Number.NEGATIVE_INFINITY
  let areIntegers = true
  for (let i = 0; i < values.length; i++) {
    const value = values[i]
    if (!Number.isFinite(value))
      throw new TextError(`has the value ${value} in ${name}; allowed: pixels, as finite numbers`)
    if (value < min) min = value
    if (value > max) max = value
    areIntegers &&= Number.isInteger(value)
  }
  // A large prime as the stride samples all positions of an image. Zeros are dropped, because a
  // black background would make everything else an outlier.
  const sample = new Float64Array(Math.min(SAMPLE_SIZE, values.length))
    .map((_, i) => values[(i * 1_000_003) % values.length])
    .filter(Boolean)
    .sort()
  // This many values at each end count as outliers. In a tiny sample, the lookups below fall back
  // to the minimum and maximum.
  const tailCount = sample.length > 20 ? Math.ceil(OUTLIER_SHARE * sample.length) : sample.length
  return {
    min,
    max,
    areIntegers,
    low: sample.at(tailCount) ?? min,
    high: sample.at(-1 - tailCount) ?? max,
  }
}

/**
 * Returns the first standard range that fits all arrays, or else one from their values, with a note
 * for the user.
 */
export function inferPixelRange(extents: readonly Extent[]): { range: PixelRange; note: string } {
  const min = extents.reduce((bound, extent) => Math.min(bound, extent.min), 0)
  const low = extents.reduce((bound, extent) => Math.min(bound, extent.low), 0)
  const max = extents.reduce((bound, extent) => Math.max(bound, extent.max), 0)
  const high = extents.reduce((bound, extent) => Math.max(bound, extent.high), 0)
  const mayBeBytes =
    high > MAX_STANDARDIZED || (low >= 0 && extents.every(({ areIntegers }) => areIntegers))
  const standardRanges: PixelRange[] = [
    [0, 1],
    [-1, 1],
    ...(mayBeBytes ? [[0, 255] as PixelRange] : []),
  ]
  const fitsValues = ([black, white]: PixelRange) =>
    low >= black - OVERSHOOT_SHARE * white && high <= white + OVERSHOOT_SHARE * white
  // If no standard range fits, the range extends beyond `low` and `high` by twice the distance
  // between them, but not beyond `min` and `max`.
  const range = standardRanges.find(fitsValues) ?? [
    Math.max(min, 3 * low - 2 * high),
    Math.min(max, 3 * high - 2 * low),
  ]
  const formatRange = (ends: number[]) => ends.map((end) => Number(end.toPrecision(8))).join(' to ')
  const clippingClause =
    min < range[0] || max > range[1]
      ? `; the values reach from ${formatRange([min, max])}, and are clipped`
      : ''
  const hasLowContrast = high - low < MIN_FILLED_SHARE * (range[1] - range[0])
  const contrastClause = hasLowContrast
    ? `; nearly all values lie from ${formatRange([low, high])}, so the images have little contrast. Scale them to fill that range`
    : ''
  return {
    range,
    note: `Pixels from ${formatRange(range)} are read as black to white${clippingClause}${contrastClause}`,
  }
}
