import { ActionIcon } from '@mantine/core'
import { MaximizeIcon } from 'lucide-react'
import { type ReactNode, useState } from 'react'
import { Dialog } from '../../../base/widgets/Dialog.tsx'
import { chartTexts } from '../texts.ts'
import { setZoom, useSharedAxes } from './shared-axis.ts'
import './line-chart.css'
import { lazy, memo, Suspense, useEffect } from 'react'
import { logIgnored } from '../../../../engine/index.ts'
import { Card } from '../../../base/widgets/Card.tsx'
import type { ChartLine, ChartProps, EarlierLine } from './props.ts'

/**
 * Resolves after the first paint of anything but the background. A browser that reports none waits
 * for 3 seconds instead.
 */
const firstPaint = new Promise<void>((painted) => {
  const look = (list: PerformanceObserverEntryList) =>
    list.getEntriesByName('first-contentful-paint').length > 0 && painted()
  new PerformanceObserver(look).observe({ type: 'paint', buffered: true })
  setTimeout(painted, 3_000)
})

/**
 * Recharts is the largest package of the page, and what is on screen without it should not wait for
 * it.
 */
export const loadDrawing = () => firstPaint.then(() => import('./index.ts'))

const Plot = lazy(async () => ({ default: (await loadDrawing()).ReadablePlot }))

const none: EarlierLine[] = []

interface Props extends ChartProps {
  /** stands below the plot, and takes the place of its legend */
  footer?: ReactNode
}

/**
 * A chart with thin, marked lines for the workers and bold lines for the figures over all workers.
 * The tooltip shows exact values.
 */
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
  xEnd,
  incidents,
  freezes,
  references,
  fromZero,
  empty,
  stale,
  footer,
}: Props) {
  // A run that begins later should find it even if the server is gone by then. A failure is shown
  // where the chart would be.
  useEffect(() => void loadDrawing().catch(logIgnored('page', 'loading the charts')), [])
  const filled = rows.some((row) => lines.some(({ key }) => row[key] !== undefined))
  const drawn = filled || earlier.some(({ points }) => points.length > 0)
  const hasFreeze = drawn && freezes !== undefined && freezes.length > 0
  const zoom = useSharedAxes(({ zooms }) => zooms[xUnit])
  const [fillsWindow, setFillsWindow] = useState(false)
  const plot = drawn && (
    <Suspense fallback={<div className="plot" />}>
      <Plot
        {...{
          title,
          xUnit,
          counted,
          rows,
          lines,
          earlier,
          format,
          formatTick,
          log,
          logX,
          xEnd,
          incidents,
          freezes,
          references,
          fromZero,
          zoom,
        }}
      />
    </Suspense>
  )
  const zoomOut = zoom && (
    <button type="button" className="plain small" onClick={() => setZoom(xUnit)}>
      {chartTexts.zoomOut}
    </button>
  )
  // The title already names a single line, and the legend of the workers is below the charts.
  const listed = footer ? [] : lines
  const named = filled && listed.length > 1 ? listed.filter(({ rank }) => rank === null) : []
  const legend = drawn && (
    <span className="plot-tools">
      <LineLegend lines={named} />
      {zoomOut}
      <ActionIcon
        variant="subtle"
        color="gray"
        size="sm"
        aria-label={chartTexts.fill(title)}
        title={chartTexts.fill(title)}
        onClick={() => setFillsWindow(true)}
      >
        <MaximizeIcon size={14} />
      </ActionIcon>
    </span>
  )
  return (
    <Card
      title={title}
      unit={unit}
      help={[help, hasFreeze && chartTexts.freeze.help, chartTexts.zoomHelp]
        .filter(Boolean)
        .join(' ')}
      legend={legend}
      className={stale ? 'chart stale' : 'chart'}
    >
      {plot}
      {footer}
      {/* The plot against bytes stands beside one that has this sentence. */}
      {hasFreeze && !logX && <p className="dim small">{chartTexts.freeze.sentence}</p>}
      {!filled && <p className={drawn ? 'empty beside-earlier' : 'empty'}>{empty}</p>}
      <Dialog
        opened={fillsWindow}
        onClose={() => setFillsWindow(false)}
        title={unit ? `${title} (${unit})` : title}
        fullScreen
        className="full-plot"
      >
        <span className="plot-tools">
          <LineLegend
            lines={[
              ...(lines.length > MAX_NAMED ? named : listed),
              ...earlier.map(({ id, name, look }) => ({ ...look, key: id, name, width: 2 })),
            ]}
          />
          {zoomOut}
        </span>
        {plot || <p className="empty">{empty}</p>}
        {footer}
      </Dialog>
    </Card>
  )
})

/** A longer legend would take the room of the plot. */
const MAX_NAMED = 16

function LineLegend({ lines }: { lines: Omit<ChartLine, 'rank'>[] }) {
  return (
    <span className="line-legend">
      {lines.map(({ key, name, color, width, dash }) => (
        <span key={key}>
          <svg width="18" height="8" aria-hidden="true">
            <line
              x1="0"
              x2="18"
              y1="4"
              y2="4"
              stroke={color}
              strokeWidth={width}
              strokeDasharray={dash}
            />
          </svg>
          <bdi>{name}</bdi>
        </span>
      ))}
    </span>
  )
}
