/*
 * Plots measured speedups on logarithmic axes: against the number of workers, and against the
 * `period`, which is the number of steps between two averages. A point's `interval` is its
 * confidence interval. A series' `theoremBound` is the longest period that the paper's theorem
 * covers.
 */

import {
  CartesianGrid,
  ErrorBar,
  Label,
  Line,
  LineChart,
  ReferenceLine,
  XAxis,
  YAxis,
} from 'recharts'
import { getWorkerColor } from '../base/theme.ts'
import type { SpeedupPoint, SpeedupSeries } from './findings.ts'
import { formatSpeedup, paperTexts } from './texts.ts'

const texts = paperTexts.speedups
const SPEEDUP_TICKS = [1, 2, 4, 8, 16]
const MAX_SPEEDUP = 18
/** These tell the series apart without color. */
const DASHES = [undefined, '7 4', '2 3', '9 3 2 3']
const axisProps = {
  type: 'number',
  scale: 'log',
  allowDataOverflow: true,
  tickLine: false,
  tick: { fill: 'var(--dim)' },
  stroke: 'var(--axis)',
} as const

type XVariable = 'workers' | 'period'

interface Props {
  byWorkers: readonly SpeedupSeries[]
  /** the series that are plotted against the period */
  byInterval: readonly SpeedupSeries[]
}

export function SpeedupFigure({ byWorkers, byInterval }: Props) {
  const allSeriesTitles = byWorkers.map(({ title }) => title)
  return (
    <div className="speedups">
      <SpeedupPlot xVariable="workers" series={byWorkers} allSeriesTitles={allSeriesTitles} />
      {byInterval.length > 0 && (
        <SpeedupPlot xVariable="period" series={byInterval} allSeriesTitles={allSeriesTitles} />
      )}
    </div>
  )
}

interface PlotProps {
  xVariable: XVariable
  series: readonly SpeedupSeries[]
  /** the titles of all series, so that each looks the same in both plots */
  allSeriesTitles: readonly string[]
}

function SpeedupPlot({ xVariable, series, allSeriesTitles }: PlotProps) {
  const lines = series.map((line) => {
    const index = allSeriesTitles.indexOf(line.title)
    return { ...line, color: getWorkerColor(index), dash: DASHES[index] }
  })
  const points = series.flatMap((line) => line.points)
  const ticks = [...new Set([1, ...points.map((point) => point[xVariable])])].sort((a, b) => a - b)
  const maxX = ticks[ticks.length - 1]
  const minSpeedup = Math.min(1, ...points.map(({ mean, interval }) => interval?.[0] ?? mean))
  // The reference line shows linear speedup, which equals the number of workers. Against the
  // period, that number is fixed, so the line is horizontal.
  const linearSpeedup = [1, maxX].map((x) => ({
    x,
    y: xVariable === 'workers' ? x : points[0].workers,
  }))
  return (
    <figure>
      <LineChart
        responsive
        className="speedup-plot"
        margin={{ top: 8, right: 12, bottom: 16 }}
        accessibilityLayer={false}
        aria-hidden="true"
      >
        <CartesianGrid stroke="var(--grid)" />
        <XAxis {...axisProps} dataKey="x" domain={[0.9, 1.1 * maxX]} ticks={ticks}>
          <Label value={texts.axes[xVariable]} position="bottom" offset={0} fill="var(--dim)" />
        </XAxis>
        <YAxis
          {...axisProps}
          domain={[0.9 * minSpeedup, MAX_SPEEDUP]}
          ticks={SPEEDUP_TICKS}
          width={48}
        >
          <Label value={texts.speedup} angle={-90} position="insideLeft" fill="var(--dim)" />
        </YAxis>
        <Line
          data={linearSpeedup}
          dataKey="y"
          stroke="var(--mean)"
          dot={false}
          activeDot={false}
          isAnimationActive={false}
        />
        {lines.map(
          ({ title, color, theoremBound }) =>
            theoremBound && (
              <ReferenceLine key={title} x={theoremBound} stroke={color} strokeDasharray="2 3" />
            ),
        )}
        {lines.map(({ title, color, dash, points }) => (
          <Line
            key={title}
            data={points.map((point) => toDatum(point, xVariable))}
            dataKey="y"
            stroke={color}
            strokeWidth={2}
            strokeDasharray={dash}
            dot={{ fill: color, strokeDasharray: 'none' }}
            activeDot={false}
            isAnimationActive={false}
          >
            <ErrorBar dataKey="error" stroke={color} width={3} isAnimationActive={false} />
          </Line>
        ))}
      </LineChart>
      <figcaption>
        <SpeedupTable xVariable={xVariable} lines={lines} />
        <p className="dim">{texts.captions[xVariable]}</p>
      </figcaption>
    </figure>
  )
}

function toDatum(point: SpeedupPoint, xVariable: XVariable) {
  const { mean, interval, isUpperBound } = point
  const error = interval && !isUpperBound ? [mean - interval[0], interval[1] - mean] : undefined
  return { x: point[xVariable], y: mean, error }
}

type StyledSeries = SpeedupSeries & { color: string; dash?: string }

/** The legend, and the numbers of the plot. */
function SpeedupTable({
  xVariable,
  lines,
}: {
  xVariable: XVariable
  lines: readonly StyledSeries[]
}) {
  const xValues = lines.flatMap(({ points }) => points.map((point) => point[xVariable]))
  const columns = [...new Set(xValues)].sort((a, b) => a - b)
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">{texts.axes[xVariable]}</th>
          {columns.map((column) => (
            <th key={column} scope="col">
              {column}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {lines.map(({ title, color, dash, points }) => (
          <tr key={title}>
            <th scope="row">
              <svg width="22" height="8" aria-hidden="true">
                <path d="M0 4H22" stroke={color} strokeWidth={2} strokeDasharray={dash} />
              </svg>{' '}
              {title}
            </th>
            {columns.map((column) => {
              const point = points.find((candidate) => candidate[xVariable] === column)
              return <td key={column}>{point && <SpeedupCell point={point} />}</td>
            })}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/**
 * The plot shows the confidence interval, so the cell spells it out only for screen readers and on
 * hover.
 */
function SpeedupCell({ point }: { point: SpeedupPoint }) {
  return (
    <>
      <span aria-hidden="true" title={formatSpeedup(point)}>
        {formatSpeedup({ ...point, interval: null })}
      </span>
      <span className="visually-hidden">{formatSpeedup(point)}</span>
    </>
  )
}
