/*
 * Arrays hold pixels from 0 to 255, from 0 to 1, from -1 to 1, or standardized. All arrays of a
 * data set get one range, which no outlier decides.
 */

import { TextError } from '../../../../engine/index.ts'

/** Of the values in an array. `low` and `high` leave out the extreme ones. */
export interface Extent {
  min: number
  max: number
  low: number
  high: number
  areWhole: boolean
}

export type PixelRange = [black: number, white: number]

const [SAMPLE, OUTLIERS] = [4_096, 0.005]
/** of a range, by which interpolation may overshoot it */
const SLACK = 0.1
const MIN_FILLED_SHARE = 0.25
/** Standardized pixels stay below this. */
const MAX_STANDARDIZED = 16

/** @throws TextError if a value is no number */
export function extentOf(name: string, values: ArrayLike<number>): Extent {
  let [min, max, areWhole] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, true]
  for (let i = 0; i < values.length; i++) {
    const value = values[i]
    if (!Number.isFinite(value))
      throw new TextError(`has the value ${value} in ${name}; allowed: pixels, as finite numbers`)
    if (value < min) min = value
    if (value > max) max = value
    areWhole &&= Number.isInteger(value)
  }
  // Steps of a large prime meet all places of an image. A background of zeros would make everything
  // else an outlier.
  const sample = new Float64Array(Math.min(SAMPLE, values.length))
    .map((_, i) => values[(i * 1_000_003) % values.length])
    .filter(Boolean)
    .sort()
  const cut = sample.length > 20 ? Math.ceil(OUTLIERS * sample.length) : sample.length
  return { min, max, areWhole, low: sample.at(cut) ?? min, high: sample.at(-1 - cut) ?? max }
}

export function rangeOf(extents: readonly Extent[]): { range: PixelRange; note: string } {
  const [min, low] = (['min', 'low'] as const).map((end) =>
    extents.reduce((all, one) => Math.min(all, one[end]), 0),
  )
  const [max, high] = (['max', 'high'] as const).map((end) =>
    extents.reduce((all, one) => Math.max(all, one[end]), 0),
  )
  const areBytes =
    high > MAX_STANDARDIZED || (low >= 0 && extents.every(({ areWhole }) => areWhole))
  const usual: PixelRange[] = [[0, 1], [-1, 1], ...(areBytes ? [[0, 255] as PixelRange] : [])]
  const fits = ([black, white]: PixelRange) =>
    low >= black - SLACK * white && high <= white + SLACK * white
  const range = usual.find(fits) ?? [
    Math.max(min, 3 * low - 2 * high),
    Math.min(max, 3 * high - 2 * low),
  ]
  const told = (ends: number[]) => ends.map((end) => Number(end.toPrecision(8))).join(' to ')
  const clipped =
    min < range[0] || max > range[1]
      ? `; the values reach from ${told([min, max])}, and are clipped`
      : ''
  const isFaint = high - low < MIN_FILLED_SHARE * (range[1] - range[0])
  const faint = isFaint
    ? `; nearly all values lie from ${told([low, high])}, so the images have little contrast. Scale them to fill that range`
    : ''
  return { range, note: `Pixels from ${told(range)} are read as black to white${clipped}${faint}` }
}
