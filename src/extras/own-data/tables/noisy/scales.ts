/*
 * Estimates the means and standard deviations of numeric columns with differential privacy. Nobody
 * knows bounds for the numbers beforehand, so this takes three steps (after Karwa and Vadhan 2018):
 *
 * 1. A histogram over sign and binary exponent finds the range that holds most values.
 * 2. The sum of the values, clipped to that range, gives the mean.
 * 3. The sum of their clipped distances from the mean gives the standard deviation. Squares would
 *    be smaller beside the same noise.
 */

import { type ColumnLayout, computeNoiseDeviation } from '../../../../engine/index.ts'
import { roundToDigits } from '../sums.ts'
import { createNameLookup, readColumnNumbers, type Table } from '../table.ts'
import { addWithNoise, type Statistic, type Survey } from './questions.ts'

/** A column, with the privacy cost that all its statistics together may have. */
export interface NumericColumn {
  name: string
  kind: 'number' | 'date'
  unit?: string
  rho: number
}

/** How a column's rho is divided among the steps. */
const RHO_SHARES = { histogram: 0.5, mean: 0.3, distance: 0.2 }

/** The histogram tells magnitudes from 2^-24 to 2^48 apart. Others count as the nearest of them. */
const MIN_EXPONENT = -24
const EXPONENT_COUNT = 72
/** The positions of the bins in a histogram. */
const BINS = { missing: 0, zero: 1, positive: 2, negative: 2 + EXPONENT_COUNT }
const BIN_COUNT = 2 + 2 * EXPONENT_COUNT

// These three are in standard deviations of the noise in a bin.
/** A bin extends a range if its count is above this. */
const BIN_PENALTY = 1.5
/** What the bins of a range need beyond their penalties. Noise alone rarely reaches it. */
const MIN_RANGE_SCORE = 2.5
/** The count from which zeros and missing cells are believed. */
const MIN_SINGLE_BIN = 3

/** Values are clipped to this multiple of their range, whose thin tails the noise hides. */
const RANGE_WIDENING = 1.5
/** With a larger mean distance, in radii, nearly all values were clipped: the range was noise. */
const MAX_MEAN_DISTANCE = 0.9
/** The standard deviation of a normal distribution over its mean absolute deviation. */
const DEVIATION_PER_DISTANCE = Math.sqrt(Math.PI / 2)

/** What the histogram says about a column. */
interface LocatedColumn extends NumericColumn {
  center: number
  radius: number
  /** the number of cells that are not missing */
  count: number
}

/**
 * Returns the layouts of the columns whose values stand out from the noise.
 * @param rows an estimate of the rows of all owners together
 */
export function* measureScales(
  columns: readonly NumericColumn[],
  rows: number,
  ownerCount: number,
): Survey<ColumnLayout[]> {
  const computeTotalNoise = (rho: number) => Math.sqrt(ownerCount) * computeNoiseDeviation(rho)
  const histograms = yield* addWithNoise(columns.map(countMagnitudes))
  const located = columns.flatMap((column, i) => {
    const noise = computeTotalNoise(RHO_SHARES.histogram * column.rho)
    return locateColumn(column, histograms[i], noise, rows) ?? []
  })

  const offsetSums = yield* addWithNoise(
    located.map((column) => sumClipped(column, RHO_SHARES.mean, (offset) => offset)),
  )
  const centered = located.map((column, i) => ({
    ...column,
    center: column.center + column.radius * clip(offsetSums[i][0] / column.count),
  }))

  // A distance from 0 to 1 is stretched to the range from -1 to 1, which halves the noise.
  const stretchedSums = yield* addWithNoise(
    centered.map((column) =>
      sumClipped(column, RHO_SHARES.distance, (offset) => 2 * Math.abs(offset) - 1),
    ),
  )
  return centered.flatMap(({ name, kind, unit, rho, center, radius, count }, i) => {
    const distanceSum = (stretchedSums[i][0] + rows) / 2
    // A deviation that noise has made too small would let the column drown all others.
    const meanDistance =
      Math.max(distanceSum, computeTotalNoise(RHO_SHARES.distance * rho) / 2, 1) / count
    if (distanceSum / count > MAX_MEAN_DISTANCE) return []
    return {
      name,
      kind,
      mean: roundToDigits(center, 12),
      deviation: roundToDigits(DEVIATION_PER_DISTANCE * radius * meanDistance, 4),
      hasGaps: count < rows,
      ...(unit && { unit }),
    }
  })
}

const readValues = ({ columns, rows }: Table, { name, unit }: NumericColumn) =>
  readColumnNumbers(createNameLookup(columns)(name), rows, unit)

const countMagnitudes = (column: NumericColumn): Statistic => ({
  length: BIN_COUNT,
  deviation: computeNoiseDeviation(RHO_SHARES.histogram * column.rho),
  compute(table) {
    const counts = new Uint32Array(BIN_COUNT)
    for (const value of readValues(table, column)) counts[findBin(value)]++
    return counts
  },
})

const floatBits = new DataView(new ArrayBuffer(8))

function findBin(value: number): number {
  if (Number.isNaN(value)) return BINS.missing
  if (value === 0) return BINS.zero
  // The exponent is read from the bits, because Math.log2 differs between browsers.
  floatBits.setFloat64(0, Math.abs(value))
  const exponent = (floatBits.getUint16(0) >> 4) - 1023
  const position = Math.max(0, Math.min(EXPONENT_COUNT - 1, exponent - MIN_EXPONENT))
  return (value > 0 ? BINS.positive : BINS.negative) + position
}

/** Returns the smallest magnitude in the bin at this position. */
const getBinEdge = (position: number) =>
  Number(1n << BigInt(position)) / Number(1n << BigInt(-MIN_EXPONENT))

/** Returns null if no values but zeros stand out from the noise. */
function locateColumn(
  column: NumericColumn,
  histogram: readonly number[],
  noise: number,
  rows: number,
): LocatedColumn | null {
  const findMagnitudes = (firstBin: number) =>
    findDensestRange(histogram.slice(firstBin, firstBin + EXPONENT_COUNT), noise)
  const edges = [
    ...findMagnitudes(BINS.positive),
    ...findMagnitudes(BINS.negative).map((magnitude) => -magnitude),
  ]
  if (edges.length === 0) return null
  const readBin = (bin: number) => (histogram[bin] > MIN_SINGLE_BIN * noise ? histogram[bin] : 0)
  if (readBin(BINS.zero) > 0) edges.push(0)
  const [low, high] = [Math.min(...edges), Math.max(...edges)]
  return {
    ...column,
    center: (low + high) / 2,
    radius: (RANGE_WIDENING * (high - low)) / 2,
    count: Math.max(rows - readBin(BINS.missing), noise, 1),
  }
}

/**
 * Returns both edges of the adjacent bins with the largest sum of counts beyond their penalties
 * (Kadane's algorithm), or nothing if noise can explain it.
 */
function findDensestRange(counts: readonly number[], noise: number): number[] {
  let best = { score: MIN_RANGE_SCORE, edges: [] as number[] }
  let start = 0
  let score = 0
  for (const [position, count] of counts.entries()) {
    if (score <= 0) [start, score] = [position, 0]
    score += count / noise - BIN_PENALTY
    if (score > best.score) best = { score, edges: [getBinEdge(start), getBinEdge(position + 1)] }
  }
  return best.edges
}

/** Clips to the range from -1 to 1. NaN, a missing cell, becomes 0. */
const clip = (value: number) => Math.max(-1, Math.min(1, value || 0))

/**
 * Returns the statistic that sums a term over the rows.
 * @param toTerm maps a value's clipped offset from the center, in radii, to the range from -1 to 1
 */
const sumClipped = (
  column: LocatedColumn,
  rhoShare: number,
  toTerm: (offset: number) => number,
): Statistic => ({
  length: 1,
  deviation: computeNoiseDeviation(rhoShare * column.rho),
  compute: (table) => [
    readValues(table, column).reduce(
      (total, value) => total + toTerm(clip((value - column.center) / column.radius)),
      0,
    ),
  ],
})
