/*
 * Chooses the range and the ticks of a chart's axis.
 */

import { scaleLinear, scaleLog } from 'd3-scale'

export interface Scale {
  domain: [number, number]
  ticks: number[]
  log: boolean
  /** Returns a value's position, from 0 at the beginning of the axis to 1 at its end. */
  toFraction(value: number): number
  fromFraction(fraction: number): number
}

interface ScaleOptions {
  log?: boolean
  /** the rough number of intervals between ticks */
  count: number
}

const MAX_LOG_TICKS = 7

/** Returns a scale that ends exactly at these two values, with round ticks between them. */
export function createScale(domain: [number, number], { log = false, count }: ScaleOptions): Scale {
  const scale = log ? scaleLog(domain, [0, 1]) : scaleLinear(domain, [0, 1])
  const logTicks = log ? listLogTicks(domain) : []
  const ticks = logTicks.length > 1 ? logTicks : scaleLinear(domain, [0, 1]).ticks(count)
  return { domain, ticks, log, toFraction: scale, fromFraction: scale.invert }
}

/**
 * Returns a scale that ends at round numbers around these values. Unless it is zoomed, a linear one
 * starts at zero if `fromZero` asks for it, if the values come near zero, or if they hardly differ.
 */
export function chooseScale(
  { min, max }: { min: number; max: number },
  { log, count, fromZero, isZoomed }: ScaleOptions & { fromZero?: boolean; isZoomed?: boolean },
): Scale {
  if (!Number.isFinite(min) || !Number.isFinite(max)) return createScale([0, 1], { count: 1 })
  if (log) return createScale(roundLogDomain(min, max), { log, count })
  const fillsMostOfHeight = min < max * 0.7
  const isFlat = max - min < max * 0.01
  const start = !isZoomed && min >= 0 && (fromZero || fillsMostOfHeight || isFlat) ? 0 : min
  // If values differ only in their last digits, the axis spans at least a millionth of their size.
  const minSpan = Math.abs(max) * 1e-6 || Number(max === start)
  const [low, high] = scaleLinear([start, Math.max(max, start + minSpan)], [0, 1])
    .nice(count)
    .domain()
  return createScale([low, high], { count })
}

/** d3 would round to powers of ten, which can leave most of a plot empty. */
function roundLogDomain(min: number, max: number): [number, number] {
  const candidates = listRoundNumbers([min / 10, max * 10], [1, 2, 5])
  const low = candidates.findLast((candidate) => candidate <= min) ?? min
  return [low, candidates.find((candidate) => candidate >= max && candidate > low) ?? max]
}

/** Lists the powers of ten, with 2 and 5 between them if there are few. */
function listLogTicks(domain: [number, number]): number[] {
  const fineTicks = listRoundNumbers(domain, [1, 2, 5])
  if (fineTicks.length <= MAX_LOG_TICKS) return fineTicks
  const powers = listRoundNumbers(domain, [1])
  const stride = Math.ceil(powers.length / MAX_LOG_TICKS)
  return powers.filter((_, i) => i % stride === 0)
}

/** Lists the numbers in a range that are one of these digits times a power of ten. */
function listRoundNumbers([low, high]: [number, number], digits: readonly number[]): number[] {
  const numbers: number[] = []
  for (let exponent = Math.floor(Math.log10(low)); exponent <= Math.log10(high); exponent++)
    numbers.push(...digits.map((digit) => Number(`${digit}e${exponent}`)))
  return numbers.filter((number) => number >= low && number <= high)
}
