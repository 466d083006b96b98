import './line-chart.css'
import { lazy, memo, Suspense, useEffect } from 'react'
import { Card } from '../../../base/widgets/Card.tsx'
import type { ChartLine, ChartProps, EarlierLine } from './props.ts'

/** Resolves after the first paint of anything but the background. A browser that reports none waits for 3 seconds instead. */
const firstPaint = new Promise<void>((painted) => {
  const look = (list: PerformanceObserverEntryList) => list.getEntriesByName('first-contentful-paint').length > 0 && painted()
  new PerformanceObserver(look).observe({ type: 'paint', buffered: true })
  setTimeout(painted, 3_000)
})

/** Recharts is the largest package of the page, and what is on screen without it should not wait for it. */
export const loadDrawing = () => firstPaint.then(() => import('./index.ts'))

const Plot = lazy(async () => ({ default: (await loadDrawing()).ReadablePlot }))

const none: EarlierLine[] = []

/** A chart with thin, marked lines for the workers and bold lines for the figures over all workers. The tooltip shows exact values. */
export const LineChartCard = memo(function LineChartCard({
  title,
  unit,
  help,
  xUnit,
  counted,
  rows,
  lines,
  earlier = none,
  format,
  formatTick = format,
  log,
  logX,
  references,
  fromZero,
  empty,
  stale,
}: ChartProps) {
  // A run that begins later should find it even if the server is gone by then. A failure is shown where the chart would be.
  useEffect(() => void loadDrawing().catch(() => {}), [])
  const filled = rows.some((row) => lines.some(({ key }) => row[key] !== undefined))
  const drawn = filled || earlier.some(({ points }) => points.length > 0)
  return (
    <Card title={title} unit={unit} help={help} legend={filled && <LineLegend lines={lines} />} className={stale ? 'chart stale' : 'chart'}>
      {drawn && (
        <Suspense fallback={<div className="plot" />}>
          <Plot {...{ title, xUnit, counted, rows, lines, earlier, format, formatTick, log, logX, references, fromZero }} />
        </Suspense>
      )}
      {!filled && <p className={drawn ? 'empty beside-earlier' : 'empty'}>{empty}</p>}
    </Card>
  )
})

/** Legend of the lines over all workers. The workers' own legend is above the charts. */
function LineLegend({ lines }: { lines: ChartLine[] }) {
  const overall = lines.filter(({ rank }) => rank === null)
  // The title already names a single line.
  if (lines.length === 1) return null
  return (
    <span className="line-legend">
      {overall.map(({ key, name, color, width, dash }) => (
        <span key={key}>
          <svg width="18" height="8" aria-hidden="true">
            <line x1="0" x2="18" y1="4" y2="4" stroke={color} strokeWidth={width} strokeDasharray={dash} />
          </svg>
          <bdi>{name}</bdi>
        </span>
      ))}
    </span>
  )
}
