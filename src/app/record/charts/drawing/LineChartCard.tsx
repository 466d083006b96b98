/*
 * A line chart in a card, with its title, legend, zoom button and full-screen dialog. The plot
 * itself needs Recharts, and is loaded lazily.
 */

import { ActionIcon } from '@mantine/core'
import { MaximizeIcon } from 'lucide-react'
import { type ReactNode, useState } from 'react'
import { Dialog } from '../../../base/widgets/Dialog.tsx'
import { chartTexts } from '../texts.ts'
import { resetZoom, useSharedAxes } from './shared-axis.ts'
import './line-chart.css'
import { lazy, memo, Suspense, useEffect } from 'react'
import { logIgnored } from '../../../../engine/index.ts'
import { Card } from '../../../base/widgets/Card.tsx'
import type { ChartLine, ChartProps, EarlierLine } from './props.ts'

/**
 * Resolves after the first contentful paint, or after 3 seconds in a browser that does not report
 * it.
 */
const firstPaint = new Promise<void>((resolve) => {
  const checkEntries = (entries: PerformanceObserverEntryList) => {
    if (entries.getEntriesByName('first-contentful-paint').length > 0) resolve()
  }
  new PerformanceObserver(checkEntries).observe({ type: 'paint', buffered: true })
  setTimeout(resolve, 3_000)
})

/**
 * Loads the code that draws charts. It waits for the first paint, because Recharts is the largest
 * package of the page and should not delay the rest.
 */
export const loadChartDrawing = () => firstPaint.then(() => import('./index.ts'))

const Plot = lazy(async () => ({ default: (await loadChartDrawing()).InteractivePlot }))

const NO_EARLIER_LINES: EarlierLine[] = []

interface Props extends ChartProps {
  /** shown below the plot, instead of the legend */
  footer?: ReactNode
}

/**
 * Workers have thin lines with markers, and aggregates over all workers have bold lines. The
 * tooltip shows exact values.
 */
export const LineChartCard = memo(function LineChartCard({
  title,
  unit,
  help,
  xUnit,
  stepOrRound,
  rows,
  lines,
  earlierLines = NO_EARLIER_LINES,
  format,
  formatTick = format,
  logY,
  logX,
  xEnd,
  incidents,
  freezes,
  references,
  fromZero,
  emptyText,
  isStale,
  footer,
}: Props) {
  // Preload the drawing code, so that a later run has it even if the server is gone by then. A
  // failure is shown later, in place of the chart.
  useEffect(() => void loadChartDrawing().catch(logIgnored('page', 'loading the charts')), [])
  const hasCurrentData = rows.some((row) => lines.some(({ key }) => row[key] !== undefined))
  const hasAnyData = hasCurrentData || earlierLines.some(({ points }) => points.length > 0)
  // A *freeze* marks the step from which BatchNorm uses fixed statistics.
  const hasFreeze = hasAnyData && freezes !== undefined && freezes.length > 0
  const zoom = useSharedAxes(({ zooms }) => zooms[xUnit])
  const [isFullScreen, setIsFullScreen] = useState(false)
  const plot = hasAnyData && (
    <Suspense fallback={<div className="plot" />}>
      <Plot
        title={title}
        xUnit={xUnit}
        stepOrRound={stepOrRound}
        rows={rows}
        lines={lines}
        earlierLines={earlierLines}
        format={format}
        formatTick={formatTick}
        logY={logY}
        logX={logX}
        xEnd={xEnd}
        incidents={incidents}
        freezes={freezes}
        references={references}
        fromZero={fromZero}
        zoom={zoom}
      />
    </Suspense>
  )
  const zoomOutButton = zoom && (
    <button type="button" className="plain small" onClick={() => resetZoom(xUnit)}>
      {chartTexts.zoomOut}
    </button>
  )
  // The legend lists only aggregate lines, because the workers have their own legend below the
  // charts. A single line needs no legend, because the title names it.
  const legendCandidates = footer ? [] : lines
  const aggregateLegendLines =
    hasCurrentData && legendCandidates.length > 1
      ? legendCandidates.filter(({ rank }) => rank === null)
      : []
  const legend = hasAnyData && (
    <span className="plot-tools">
      <LineLegend lines={aggregateLegendLines} />
      {zoomOutButton}
      <ActionIcon
        variant="subtle"
        color="gray"
        size="sm"
        aria-label={chartTexts.fillWindow(title)}
        title={chartTexts.fillWindow(title)}
        onClick={() => setIsFullScreen(true)}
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
      className={isStale ? 'chart stale' : 'chart'}
    >
      {plot}
      {footer}
      {/*
       * The chart with a log x axis omits this note, because the chart beside it already shows it.
       */}
      {hasFreeze && !logX && <p className="dim small">{chartTexts.freeze.sentence}</p>}
      {!hasCurrentData && (
        <p className={hasAnyData ? 'empty beside-earlier' : 'empty'}>{emptyText}</p>
      )}
      <Dialog
        opened={isFullScreen}
        onClose={() => setIsFullScreen(false)}
        title={unit ? `${title} (${unit})` : title}
        fullScreen
        className="full-plot"
      >
        <span className="plot-tools">
          <LineLegend
            lines={[
              ...(lines.length > MAX_LEGEND_LINES ? aggregateLegendLines : legendCandidates),
              ...earlierLines.map(({ id, name, lineStyle }) => ({
                ...lineStyle,
                key: id,
                name,
                width: 2,
              })),
            ]}
          />
          {zoomOutButton}
        </span>
        {plot || <p className="empty">{emptyText}</p>}
        {footer}
      </Dialog>
    </Card>
  )
})

/**
 * With more lines than this, the full-screen legend omits the workers, to leave room for the plot.
 */
const MAX_LEGEND_LINES = 16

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
