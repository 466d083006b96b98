/* Measured speedups on logarithmic axes: against the workers, and against the averaging interval. */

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
import { workerColor } from '../base/theme.ts'
import type { SpeedupPoint, SpeedupSeries } from './findings.ts'
import { formatSpeedup, paperTexts } from './texts.ts'

const words = paperTexts.speedups
const SPEEDUP_TICKS = [1, 2, 4, 8, 16]
/** These tell the series apart without color. */
const DASHES = [undefined, '7 4', '2 3', '9 3 2 3']
const axisLook = {
  type: 'number',
  scale: 'log',
  allowDataOverflow: true,
  tickLine: false,
  tick: { fill: 'var(--dim)' },
  stroke: 'var(--axis)',
} as const

type Across = 'workers' | 'period'

interface Props {
  byWorkers: readonly SpeedupSeries[]
  byInterval: readonly SpeedupSeries[]
}

export function SpeedupFigure({ byWorkers, byInterval }: Props) {
  const styledSeries = byWorkers.map(({ title }) => title)
  return (
    <div className="speedups">
      <SpeedupPlot across="workers" series={byWorkers} styledSeries={styledSeries} />
      {byInterval.length > 0 && (
        <SpeedupPlot across="period" series={byInterval} styledSeries={styledSeries} />
      )}
    </div>
  )
}

interface PlotProps {
  across: Across
  series: readonly SpeedupSeries[]
  /** the titles of all series, so that each looks the same in both plots */
  styledSeries: readonly string[]
}

function SpeedupPlot({ across, series, styledSeries }: PlotProps) {
  const lines = series.map((one) => {
    const index = styledSeries.indexOf(one.title)
    return { ...one, color: workerColor(index), dash: DASHES[index] }
  })
  const points = series.flatMap((one) => one.points)
  const ticks = [...new Set([1, ...points.map((point) => point[across])])].sort((a, b) => a - b)
  const last = ticks[ticks.length - 1]
  const lowest = Math.min(1, ...points.map(({ mean, interval }) => interval?.[0] ?? mean))
  // Linear speedup is the diagonal over the workers, and a constant for a fixed number of them.
  const linear = [1, last].map((x) => ({ x, y: across === 'workers' ? x : points[0].workers }))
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
        <XAxis {...axisLook} dataKey="x" domain={[0.9, 1.1 * last]} ticks={ticks}>
          <Label value={words.axes[across]} position="bottom" offset={0} fill="var(--dim)" />
        </XAxis>
        <YAxis {...axisLook} domain={[0.9 * lowest, 18]} ticks={SPEEDUP_TICKS} width={48}>
          <Label value={words.speedup} angle={-90} position="insideLeft" fill="var(--dim)" />
        </YAxis>
        <Line
          data={linear}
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
            data={points.map((point) => toDatum(point, across))}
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
        <SpeedupTable across={across} lines={lines} />
        <p className="dim">{words.captions[across]}</p>
      </figcaption>
    </figure>
  )
}

function toDatum(point: SpeedupPoint, across: Across) {
  const { mean, interval, isUpperBound } = point
  const error = interval && !isUpperBound ? [mean - interval[0], interval[1] - mean] : undefined
  return { x: point[across], y: mean, error }
}

type StyledSeries = SpeedupSeries & { color: string; dash?: string }

/** The legend, and the numbers of the plot. */
function SpeedupTable({ across, lines }: { across: Across; lines: readonly StyledSeries[] }) {
  const places = lines.flatMap(({ points }) => points.map((point) => point[across]))
  const columns = [...new Set(places)].sort((a, b) => a - b)
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">{words.axes[across]}</th>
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
              const point = points.find((one) => one[across] === column)
              return <td key={column}>{point && <SpeedupCell point={point} />}</td>
            })}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** The plot draws the interval, so only screen readers get it in words. */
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
