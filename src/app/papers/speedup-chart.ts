/*
 * The chart of measured speedups, on logarithmic axes. The page “Papers” and the manual both show it.
 */

import type { ChartLine, ChartMark, LineChart } from '../../library/index.ts'
import { getWorkerColor } from '../base/theme.ts'
import type { SpeedupSeries } from './findings.ts'
import { paperTexts } from './texts.ts'

const texts = paperTexts.speedups
/** These tell the series apart without color. */
const DASHES = [undefined, '7 4', '2 3', '9 3 2 3']

/** The number of workers, or the steps between two averages. */
export type SpeedupVariable = 'workers' | 'period'

/** @param allSeries those of all charts, so that a series looks the same in each */
export function getSeriesStyle({ title }: SpeedupSeries, allSeries: readonly SpeedupSeries[]) {
  const index = allSeries.findIndex((series) => series.title === title)
  return { color: getWorkerColor(index), dash: DASHES[index], width: 2 }
}

export function describeSpeedupChart(
  variable: SpeedupVariable,
  series: readonly SpeedupSeries[],
  allSeries = series,
): LineChart {
  const singleWorker = variable === 'workers' ? [{ x: 1, y: 1, low: 1, high: 1 }] : []
  const lines = series.map(
    (one): ChartLine => ({
      ...getSeriesStyle(one, allSeries),
      name: one.title,
      points: [
        ...singleWorker,
        ...one.points.map(({ [variable]: x, mean, interval, isUpperBound }) => ({
          x,
          y: mean,
          ...(interval && !isUpperBound && { low: interval[0], high: interval[1] }),
        })),
      ],
    }),
  )
  // Linear speedup equals the number of workers. Against the period, that number is fixed.
  const points = series.flatMap((one) => one.points)
  const ends = [1, Math.max(...points.map((point) => point[variable]))]
  const linearSpeedup = {
    name: texts.linear,
    color: 'var(--mean)',
    width: 1,
    points: ends.map((x) => ({ x, y: variable === 'workers' ? x : points[0].workers })),
  }
  const marks = series.flatMap((one): ChartMark[] =>
    one.theoremBound
      ? [{ kind: 'bound', x: one.theoremBound, color: getSeriesStyle(one, allSeries).color }]
      : [],
  )
  return {
    title: texts.titles[variable],
    x: { label: texts.axes[variable], log: true },
    y: { label: texts.speedup, log: true },
    lines: [...lines, linearSpeedup],
    marks,
  }
}
