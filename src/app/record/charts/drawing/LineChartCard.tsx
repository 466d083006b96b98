/*
 * A line chart in a card, with its title, legend, zoom button and full-screen dialog. The plot
 * itself needs Recharts, and is loaded lazily.
 */

import './line-chart.css'
import { ActionIcon } from '@mantine/core'
import { MaximizeIcon } from 'lucide-react'
import { lazy, memo, type ReactNode, Suspense, useEffect, useState } from 'react'
import { logIgnored, type StepOrRound } from '../../../../engine/index.ts'
import { hasValue, type LineChart } from '../../../../library/index.ts'
import { Card } from '../../../base/widgets/Card.tsx'
import { Dialog } from '../../../base/widgets/Dialog.tsx'
import { chartTexts } from '../texts.ts'
import { isAggregate, LineSample, listStyledLines, type StyledLine } from './line-style.tsx'
import { resetZoom, useSharedAxes } from './shared-axis.ts'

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

interface Props {
  chart: LineChart
  /** what the chart shows, for people who see such a chart for the first time */
  help: string
  /** whether the `step` of a point counts steps (the default) or rounds */
  stepOrRound?: StepOrRound
  /** text that says what will appear here, while the chart is empty */
  emptyText?: string
  /** No metrics have arrived for a while, so the lines are drawn faintly. */
  isStale?: boolean
  /** shown below the plot, instead of the legend */
  footer?: ReactNode
}

/**
 * Workers have thin lines with markers, and aggregates over all workers have bold lines. The
 * tooltip shows exact values.
 */
export const LineChartCard = memo(function LineChartCard({
  chart,
  help,
  stepOrRound = 'step',
  emptyText,
  isStale,
  footer,
}: Props) {
  const { title, x, y } = chart
  // Preload the drawing code, so that a later run has it even if the server is gone by then. A
  // failure is shown later, in place of the chart.
  useEffect(() => void loadChartDrawing().catch(logIgnored('page', 'loading the charts')), [])
  const lines = listStyledLines(chart)
  const currentLines = lines.filter(({ letter }) => !letter)
  const hasCurrentData = currentLines.some(({ points }) => points.some(hasValue))
  const hasAnyData = lines.some(({ points }) => points.some(hasValue))
  const hasFreeze = hasAnyData && chart.marks?.some(({ kind }) => kind === 'freeze')
  const zoom = useSharedAxes(({ zooms }) => zooms[x.label])
  const [isFullScreen, setIsFullScreen] = useState(false)
  const plot = hasAnyData && (
    <Suspense fallback={<div className="plot" />}>
      <Plot chart={chart} stepOrRound={stepOrRound} zoom={zoom} />
    </Suspense>
  )
  const zoomOutButton = zoom && (
    <button type="button" className="plain small" onClick={() => resetZoom(x.label)}>
      {chartTexts.zoomOut}
    </button>
  )
  // The legend lists only aggregate lines, because the workers have their own legend below the
  // charts. A single line needs no legend, because the title names it.
  const legendCandidates = footer ? [] : currentLines
  const aggregateLegendLines =
    hasCurrentData && legendCandidates.length > 1 ? legendCandidates.filter(isAggregate) : []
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
      unit={y.label}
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
      {hasFreeze && !x.log && <p className="dim small">{chartTexts.freeze.sentence}</p>}
      {!hasCurrentData && (
        <p className={hasAnyData ? 'empty beside-earlier' : 'empty'}>{emptyText}</p>
      )}
      <Dialog
        opened={isFullScreen}
        onClose={() => setIsFullScreen(false)}
        title={y.label ? `${title} (${y.label})` : title}
        fullScreen
        className="full-plot"
      >
        <span className="plot-tools">
          <LineLegend
            lines={[
              ...(currentLines.length > MAX_LEGEND_LINES ? aggregateLegendLines : legendCandidates),
              ...lines.filter(({ letter }) => letter),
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

function LineLegend({ lines }: { lines: StyledLine[] }) {
  return (
    <span className="line-legend">
      {lines.map((line) => (
        <span key={line.key}>
          <LineSample line={line} />
          <bdi>{line.name}</bdi>
        </span>
      ))}
    </span>
  )
}
