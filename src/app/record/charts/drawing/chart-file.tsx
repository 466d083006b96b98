import { flushSync } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { Marks } from '../../../base/widgets/Marker.tsx'
import { lineArea } from './Axes.tsx'
import { frameOf } from './frame.ts'
import { Plot } from './Plot.tsx'
import type { ChartProps, EarlierLine } from './props.ts'

/*
 * Charts as SVG files. They are drawn by the same components as on screen, on a sheet outside of
 * the screen: in light colors, whatever the page has, and with a legend of their own. Then every
 * element gets the styles that it has there, because the file has no style sheets.
 */

export type ChartPicture = Pick<
  ChartProps,
  | 'title'
  | 'unit'
  | 'xUnit'
  | 'rows'
  | 'lines'
  | 'format'
  | 'formatTick'
  | 'log'
  | 'logX'
  | 'references'
  | 'freezes'
  | 'fromZero'
> & {
  earlier: EarlierLine[]
}

export interface DrawnFile {
  svg: string
  /** in pixels */
  width: number
  height: number
}

const WIDTH = 560
const PLOT = { width: WIDTH, height: 240 }
const AREA = lineArea(PLOT) as { width: number; height: number }
const GAP = 16
const COLUMNS = 2
const TITLE_HEIGHT = 24
const LEGEND_LINE = 15
/** Mean width of a letter, from which the lines of the legend are broken. */
const LETTER = 6.2
/** Most workers in a legend. The others are drawn without a name. */
const MAX_NAMED = 16
const MAX_NAME_LENGTH = 60

/** Draws charts, two side by side, below a heading if there is one. */
export function drawnFile(pictures: readonly ChartPicture[], heading?: string): DrawnFile {
  const legends = pictures.map(legendOf)
  const plotTop = TITLE_HEIGHT + Math.max(...legends.map(({ height }) => height))
  const top = GAP + (heading === undefined ? 0 : 2 * GAP)
  const columns = Math.min(COLUMNS, pictures.length)
  const step = { x: WIDTH + GAP, y: plotTop + PLOT.height + GAP }
  const [width, height] = [
    GAP + columns * step.x,
    top + Math.ceil(pictures.length / columns) * step.y,
  ]

  const host = document.createElement('div')
  host.className = 'chart-sheet light-colors plot'
  document.body.append(host)
  const root = createRoot(host)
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
            <title>{heading ?? pictures[0].title}</title>
            <rect width={width} height={height} fill="var(--card)" />
            {heading !== undefined && (
              <text className="chart-heading" x={GAP} y={28}>
                {heading}
              </text>
            )}
            {pictures.map(({ title, unit }, i) => (
              <g
                key={title}
                transform={`translate(${GAP + (i % columns) * step.x} ${top + Math.floor(i / columns) * step.y})`}
              >
                <text className="chart-title" y={12}>
                  {title}
                  {unit && <tspan className="chart-unit">{` ${unit}`}</tspan>}
                </text>
                {legends[i].entries}
              </g>
            ))}
          </svg>
          {pictures.map((picture) => (
            <Plot
              key={picture.title}
              {...picture}
              {...PLOT}
              frame={frameOf(picture, AREA)}
              formatTick={picture.formatTick ?? picture.format}
            />
          ))}
        </>,
      ),
    )
    const sheet = host.querySelector('.sheet') as SVGSVGElement
    const places = sheet.querySelectorAll(':scope > g')
    for (const [i, plot] of host.querySelectorAll('.recharts-surface').entries()) {
      plot.setAttribute('y', String(plotTop))
      places[i].append(plot)
    }
    writeStyles(sheet)
    return { svg: new XMLSerializer().serializeToString(sheet), width, height }
  } finally {
    root.unmount()
    host.remove()
  }
}

/** The legend of a chart, in as many lines as it needs. */
function legendOf({ rows, lines, earlier }: ChartPicture) {
  const shown = lines.filter(
    ({ key, rank }) =>
      rows.some((row) => row[key] !== undefined) && (rank === null || rank < MAX_NAMED),
  )
  const entries = [
    ...shown,
    ...earlier.map(({ name, look }) => ({
      ...look,
      name: `${look.letter}: ${name}`,
      rank: null,
      width: 1.75,
    })),
  ]
  let [x, line] = [0, 0]
  const drawn = entries.map(({ name, rank, color, width, dash }, i) => {
    const short = name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name
    const space = 26 + short.length * LETTER + 12
    if (x > 0 && x + space > WIDTH) {
      x = 0
      line++
    }
    const at = `translate(${x} ${TITLE_HEIGHT + 4 + line * LEGEND_LINE})`
    x += space
    return (
      // biome-ignore lint/suspicious/noArrayIndexKey: names may be equal, and the legend is drawn once
      <g key={i} transform={at}>
        {rank === null ? (
          <line x2={20} stroke={color} strokeWidth={width} strokeDasharray={dash} />
        ) : (
          <Marks rank={rank} points={[[10, 0]]} scale={0.72} />
        )}
        <text x={26} y={4}>
          {short}
        </text>
      </g>
    )
  })
  return { entries: drawn, height: entries.length === 0 ? 0 : (line + 1) * LEGEND_LINE }
}

/** What style sheets say about charts. Parts of a part have all of these from it. */
const inherited = [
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
const ofPage = ['class', 'style', 'role', 'tabindex', 'aria-hidden']

/**
 * Writes into an element what its style on the page adds to that of the element around it,
 * `around`.
 */
function writeStyles(element: Element, around: Readonly<Record<string, string>> = {}): void {
  const computed = getComputedStyle(element)
  const own = Object.fromEntries(inherited.map((name) => [name, computed.getPropertyValue(name)]))
  for (const child of element.children) writeStyles(child, own)
  // Chromium leaves an empty `style` unless it was read before.
  for (const name of ofPage) if (element.getAttribute(name) !== null) element.removeAttribute(name)
  for (const [name, value] of Object.entries(own)) {
    if (value === around[name]) element.removeAttribute(name)
    else
      element.setAttribute(name, name === 'fill' || name === 'stroke' ? plainColor(value) : value)
  }
}

const plainColors = new Map<string, string>()

/**
 * The color as other programs know it. Mixed colors are computed as `oklab(...)`, which few of them
 * can read.
 */
function plainColor(color: string): string {
  if (/^(none|rgba?\(.*|transparent)$/.test(color)) return color
  const known = plainColors.get(color)
  if (known) return known
  const canvas = new OffscreenCanvas(1, 1).getContext('2d') as OffscreenCanvasRenderingContext2D
  canvas.fillStyle = color
  canvas.fillRect(0, 0, 1, 1)
  const [red, green, blue] = canvas.getImageData(0, 0, 1, 1).data
  const plain = `rgb(${red}, ${green}, ${blue})`
  plainColors.set(color, plain)
  return plain
}
