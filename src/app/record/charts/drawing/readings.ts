/*
 * Reads the exact values of a chart's lines at one position of its x axis, for the cursor, the
 * tooltip and screen readers.
 */

import { type ChartPoint, hasValue, type LineChart } from '../../../../library/index.ts'
import { formatNumber } from '../../../base/format.ts'
import { listStyledLines, type StyledLine } from './line-style.tsx'

export interface Reading {
  line: StyledLine
  point: ChartPoint
}

/**
 * Lists the positions that the cursor snaps to, in ascending order: the points of the run on screen,
 * and beyond its end those of earlier runs.
 */
export function listCursorPositions(chart: LineChart): number[] {
  const endX = findLastPosition(chart) ?? Number.NEGATIVE_INFINITY
  const positions = chart.lines.flatMap(({ letter, points }) =>
    points.filter((point) => hasValue(point) && (!letter || point.x > endX)).map(({ x }) => x),
  )
  return [...new Set(positions)].sort((a, b) => a - b)
}

/** Returns where the run on screen has its last value. */
export function findLastPosition({ lines }: LineChart): number | undefined {
  const ends = lines.flatMap(({ letter, points }) =>
    letter ? [] : (points.findLast(hasValue)?.x ?? []),
  )
  return ends.length > 0 ? Math.max(...ends) : undefined
}

/** Lists the lines with a value at `x`. An earlier run gives its last value up to there. */
export const listReadings = (chart: LineChart, x: number): Reading[] =>
  listStyledLines(chart).flatMap((line) => {
    const point = line.points.findLast(
      (point) => hasValue(point) && (line.letter ? point.x <= x : point.x === x),
    )
    return point ? { line, point } : []
  })

export const findStep = (readings: readonly Reading[]): number | undefined =>
  readings.find(({ point }) => point.step !== undefined)?.point.step

export const formatValue = ({ y: { format = formatNumber } }: LineChart, value: number): string =>
  format(value)

/** Returns the values as one sentence, for screen readers. */
export const describeReadings = (chart: LineChart, readings: readonly Reading[]): string =>
  readings.map(({ line, point }) => `${line.name} ${formatValue(chart, point.y)}`).join(', ')
