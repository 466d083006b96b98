import { flushSync } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { hasValue, type LineChart } from '../../../../library/index.ts'
import { WorkerMarkers } from '../../../base/widgets/Marker.tsx'
import { computePlotArea } from './Axes.tsx'
import { computeFrame } from './frame.ts'
import { LineSample, listStyledLines } from './line-style.tsx'
import { Plot } from './Plot.tsx'

/*
 * Exports charts as a standalone SVG file. The components of the screen draw them into an
 * off-screen element, always in light colors and with a legend of their own. The computed styles
 * are then written into the elements as attributes, because the file has no style sheets.
 */

export interface SvgFile {
  svg: string
  /** in pixels */
  width: number
  height: number
}

/** The width of one chart. All lengths in this file are in pixels. */
const CHART_WIDTH = 560
const PLOT_SIZE = { width: CHART_WIDTH, height: 240 }
const PLOT_AREA = computePlotArea(PLOT_SIZE) as { width: number; height: number }
const GAP = 16
const MAX_COLUMNS = 2
const TITLE_HEIGHT = 24
const LEGEND_LINE_HEIGHT = 15
/** The text of a legend entry begins here, after a sample of its line. */
const LEGEND_TEXT_X = 26
const LEGEND_ENTRY_GAP = 12
/** The mean width of a character, for estimating where the legend must wrap. */
const CHARACTER_WIDTH = 6.2
/** Further workers are drawn without an entry in the legend. */
const MAX_LEGEND_WORKERS = 16
const MAX_NAME_LENGTH = 60

/** Draws charts into one SVG, two side by side, below an optional heading. */
export function renderChartsToSvg(charts: readonly LineChart[], heading?: string): SvgFile {
  const legends = charts.map(layOutLegend)
  const plotTop = TITLE_HEIGHT + Math.max(...legends.map(({ height }) => height))
  const gridTop = GAP + (heading === undefined ? 0 : 2 * GAP)
  const columnCount = Math.min(MAX_COLUMNS, charts.length)
  const cellSize = { x: CHART_WIDTH + GAP, y: plotTop + PLOT_SIZE.height + GAP }
  const width = GAP + columnCount * cellSize.x
  const height = gridTop + Math.ceil(charts.length / columnCount) * cellSize.y

  const container = document.createElement('div')
  container.className = 'chart-sheet light-colors plot'
  document.body.append(container)
  const root = createRoot(container)
  try {
    flushSync(() =>
      root.render(
        <>
          <svg
            className="sheet"
            xmlns="http://www.w3.org/2000/svg"
            width={width}
            height={height}
            viewBox={`0 0 ${width} ${height}`}
          >
            <title>{heading ?? charts[0].title}</title>
            <rect width={width} height={height} fill="var(--card)" />
            {heading !== undefined && (
              <text className="chart-heading" x={GAP} y={28}>
                {heading}
              </text>
            )}
            {charts.map(({ title, y }, i) => (
              <g
                key={title}
                transform={`translate(${GAP + (i % columnCount) * cellSize.x} ${gridTop + Math.floor(i / columnCount) * cellSize.y})`}
              >
                <text className="chart-title" y={12}>
                  {title}
                  {y.label && <tspan className="chart-unit">{` ${y.label}`}</tspan>}
                </text>
                {legends[i].entries}
              </g>
            ))}
          </svg>
          {charts.map((chart) => (
            <Plot
              key={chart.title}
              chart={chart}
              {...PLOT_SIZE}
              frame={computeFrame(chart, PLOT_AREA)}
            />
          ))}
        </>,
      ),
    )
    // Recharts renders each plot as an SVG of its own, which is moved into its cell of the outer
    // SVG.
    const outerSvg = container.querySelector('.sheet') as SVGSVGElement
    const cells = outerSvg.querySelectorAll(':scope > g')
    for (const [i, plot] of container.querySelectorAll('.recharts-surface').entries()) {
      plot.setAttribute('y', String(plotTop))
      cells[i].append(plot)
    }
    inlineStyles(outerSvg)
    return { svg: new XMLSerializer().serializeToString(outerSvg), width, height }
  } finally {
    root.unmount()
    container.remove()
  }
}

/** Lays out the legend of a chart, wrapped into as many lines as it needs. */
function layOutLegend(chart: LineChart) {
  const entries = listStyledLines(chart).filter(
    ({ points, rank = 0 }) => points.some(hasValue) && rank < MAX_LEGEND_WORKERS,
  )
  let x = 0
  let legendRow = 0
  const entryElements = entries.map((line) => {
    const { key, rank, letter } = line
    const name = letter ? `${letter}: ${line.name}` : line.name
    const shortName = name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name
    const entryWidth = LEGEND_TEXT_X + shortName.length * CHARACTER_WIDTH + LEGEND_ENTRY_GAP
    if (x > 0 && x + entryWidth > CHART_WIDTH) {
      x = 0
      legendRow++
    }
    const transform = `translate(${x} ${TITLE_HEIGHT + 4 + legendRow * LEGEND_LINE_HEIGHT})`
    x += entryWidth
    return (
      <g key={key} transform={transform}>
        {rank === undefined ? (
          <g transform="translate(0 -4)">
            <LineSample line={line} length={20} />
          </g>
        ) : (
          <WorkerMarkers rank={rank} points={[[10, 0]]} scale={0.72} />
        )}
        <text x={LEGEND_TEXT_X} y={4}>
          {shortName}
        </text>
      </g>
    )
  })
  return {
    entries: entryElements,
    height: entries.length === 0 ? 0 : (legendRow + 1) * LEGEND_LINE_HEIGHT,
  }
}

/** The CSS properties that the style sheets set on charts. SVG elements inherit all of them. */
const inheritedProperties = [
  'fill',
  'fill-opacity',
  'stroke',
  'stroke-width',
  'stroke-opacity',
  'stroke-dasharray',
  'stroke-linejoin',
  'paint-order',
  'font-family',
  'font-size',
  'font-weight',
  'text-anchor',
  'dominant-baseline',
]
/** Attributes that have a meaning only on the page. */
const pageOnlyAttributes = ['class', 'style', 'role', 'tabindex', 'aria-hidden']

/**
 * Writes the computed styles of an element and its descendants into attributes, except those that
 * they inherit anyway.
 */
function inlineStyles(element: Element, parentStyles: Readonly<Record<string, string>> = {}): void {
  const computedStyle = getComputedStyle(element)
  const ownStyles = Object.fromEntries(
    inheritedProperties.map((name) => [name, computedStyle.getPropertyValue(name)]),
  )
  for (const child of element.children) inlineStyles(child, ownStyles)
  // Each attribute is read before it is removed, because Chromium otherwise leaves an empty `style`
  // attribute behind.
  for (const name of pageOnlyAttributes)
    if (element.getAttribute(name) !== null) element.removeAttribute(name)
  for (const [name, value] of Object.entries(ownStyles)) {
    if (value === parentStyles[name]) element.removeAttribute(name)
    else
      element.setAttribute(name, name === 'fill' || name === 'stroke' ? toRgbColor(value) : value)
  }
}

const rgbColorCache = new Map<string, string>()

/**
 * Converts a color to `rgb(...)`. Mixed colors are computed as `oklab(...)`, which few other
 * programs can read.
 */
function toRgbColor(color: string): string {
  if (/^(none|rgba?\(.*|transparent)$/.test(color)) return color
  const cachedColor = rgbColorCache.get(color)
  if (cachedColor) return cachedColor
  const canvas = new OffscreenCanvas(1, 1).getContext('2d') as OffscreenCanvasRenderingContext2D
  canvas.fillStyle = color
  canvas.fillRect(0, 0, 1, 1)
  const [red, green, blue] = canvas.getImageData(0, 0, 1, 1).data
  const rgbColor = `rgb(${red}, ${green}, ${blue})`
  rgbColorCache.set(color, rgbColor)
  return rgbColor
}
