/*
 * Chooses the range and the tick marks of a chart's axis.
 */

export interface AxisTicks {
  domain: [number, number]
  ticks: number[]
}

/**
 * Chooses round numbers along an axis. A linear axis has about `count` intervals of 1, 2 or 5 times
 * a power of ten. Unless it is zoomed, it starts at zero if `fromZero` asks for it, if the values
 * come near zero, or if they hardly differ. A log axis has the powers of ten, with 2 and 5 between
 * them if there are few.
 */
export function chooseAxisTicks(
  { min, max }: { min: number; max: number },
  {
    log: isLogarithmic,
    count: intervalCount,
    fromZero = false,
    isZoomed = false,
  }: { log: boolean; count: number; fromZero?: boolean; isZoomed?: boolean },
): AxisTicks {
  if (!Number.isFinite(min) || !Number.isFinite(max)) return { domain: [0, 1], ticks: [0, 1] }
  return isLogarithmic
    ? chooseLogTicks(min, max)
    : chooseLinearTicks(isZoomed ? min : chooseAxisStart(min, max, fromZero), max, intervalCount)
}

/** Returns a value's position on an axis, from 0 at its beginning to 1 at its end. */
export function toAxisFraction(
  [low, high]: readonly number[],
  isLogarithmic: boolean,
  value: number,
): number {
  const scale = isLogarithmic ? Math.log10 : (value: number) => value
  return (scale(value) - scale(low)) / (scale(high) - scale(low))
}

/**
 * Starts the axis at zero for flat lines, and for lines that would fill most of the height anyway.
 */
const chooseAxisStart = (min: number, max: number, fromZero: boolean) => {
  const fillsMostOfHeight = min < max * 0.7
  const isFlat = max - min < max * 0.01
  return min >= 0 && (fromZero || fillsMostOfHeight || isFlat) ? 0 : min
}

function chooseLinearTicks(low: number, max: number, intervalCount: number): AxisTicks {
  // If values differ only in their last digits, the axis spans at least a millionth of their size.
  const span = Math.max(max - low, Math.abs(max) * 1e-6) || 1
  const roughStep = span / intervalCount
  const powerOfTen = 10 ** Math.floor(Math.log10(roughStep))
  const step =
    [1, 2, 5, 10]
      .map((factor) => factor * powerOfTen)
      .find((candidate) => candidate >= roughStep * 0.999) ?? 10 * powerOfTen
  // The tolerance keeps a rounding error from adding an interval at either end.
  const firstMultiple = Math.floor(low / step + 1e-9)
  const lastMultiple = Math.max(firstMultiple + 1, Math.ceil(max / step - 1e-9))
  const ticks = Array.from({ length: lastMultiple - firstMultiple + 1 }, (_, i) =>
    removeRoundingError((firstMultiple + i) * step),
  )
  return { domain: [ticks[0], ticks[ticks.length - 1]], ticks }
}

function chooseLogTicks(min: number, max: number): AxisTicks {
  const firstExponent = Math.floor(Math.log10(min))
  const lastExponent = Math.max(firstExponent + 1, Math.ceil(Math.log10(max)))
  const factors = lastExponent - firstExponent <= 2 ? [1, 2, 5] : [1]
  const candidates: number[] = []
  for (let exponent = firstExponent; exponent <= lastExponent; exponent++)
    for (const factor of factors) candidates.push(removeRoundingError(factor * 10 ** exponent))
  const low = candidates.filter((tick) => tick <= min).at(-1) ?? candidates[0]
  const high =
    candidates.find((tick) => tick >= max && tick > low) ?? candidates[candidates.length - 1]
  // With many powers of ten, only about seven get a tick.
  const stride = Math.ceil(candidates.length / 7)
  const ticks = candidates.filter(
    (tick, i) => tick >= low && tick <= high && (factors.length > 1 || i % stride === 0),
  )
  return { domain: [low, high], ticks }
}

/** Removes rounding errors: 0.30000000000000004 becomes 0.3. */
const removeRoundingError = (value: number) => Number(value.toPrecision(12))
