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
export function niceTicks(
  { min, max }: { min: number; max: number },
  {
    log,
    count,
    fromZero = false,
    isZoomed = false,
  }: { log: boolean; count: number; fromZero?: boolean; isZoomed?: boolean },
): AxisTicks {
  if (!Number.isFinite(min) || !Number.isFinite(max)) return { domain: [0, 1], ticks: [0, 1] }
  return log
    ? logTicks(min, max)
    : linearTicks(isZoomed ? min : startOf(min, max, fromZero), max, count)
}

/** Where a value is on an axis, from 0 at its beginning to 1 at its end. */
export function placeOn([low, high]: readonly number[], log: boolean, value: number): number {
  const scale = log ? Math.log10 : (value: number) => value
  return (scale(value) - scale(low)) / (scale(high) - scale(low))
}

/** Flat lines, and lines that would fill most of the height anyway, look best above zero. */
const startOf = (min: number, max: number, fromZero: boolean) =>
  min >= 0 && (fromZero || min < max * 0.7 || max - min < max * 0.01) ? 0 : min

function linearTicks(low: number, max: number, count: number): AxisTicks {
  // If values differ only in their last digits, the axis spans at least a millionth of their size.
  const span = Math.max(max - low, Math.abs(max) * 1e-6) || 1
  const rough = span / count
  const power = 10 ** Math.floor(Math.log10(rough))
  const step =
    [1, 2, 5, 10].map((factor) => factor * power).find((candidate) => candidate >= rough * 0.999) ??
    10 * power
  const first = Math.floor(low / step + 1e-9)
  const last = Math.max(first + 1, Math.ceil(max / step - 1e-9))
  const ticks = Array.from({ length: last - first + 1 }, (_, i) => clean((first + i) * step))
  return { domain: [ticks[0], ticks[ticks.length - 1]], ticks }
}

function logTicks(min: number, max: number): AxisTicks {
  const first = Math.floor(Math.log10(min))
  const last = Math.max(first + 1, Math.ceil(Math.log10(max)))
  const factors = last - first <= 2 ? [1, 2, 5] : [1]
  const all: number[] = []
  for (let power = first; power <= last; power++)
    for (const factor of factors) all.push(clean(factor * 10 ** power))
  const low = all.filter((tick) => tick <= min).at(-1) ?? all[0]
  const high = all.find((tick) => tick >= max && tick > low) ?? all[all.length - 1]
  const every = Math.ceil(all.length / 7)
  const ticks = all.filter(
    (tick, i) => tick >= low && tick <= high && (factors.length > 1 || i % every === 0),
  )
  return { domain: [low, high], ticks }
}

/** Removes rounding errors: 0.30000000000000004 becomes 0.3. */
const clean = (value: number) => Number(value.toPrecision(12))
