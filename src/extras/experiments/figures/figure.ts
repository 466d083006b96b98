import { chooseAxisTicks, toAxisFraction } from '../../../library/index.ts'
import {
  createLine,
  createText,
  type Drawing,
  type Point,
  roundLength,
  type Shape,
} from './drawing.ts'
import { measureText } from './font.ts'

/*
 * Draws a line chart for print. It is as wide as a column, with text that can be read at that size.
 * Lines differ in color, dashes and markers, so that they can be told apart in gray and by people
 * who are color-blind. Lengths are in points.
 */

interface FigurePoint {
  x: number
  y: number
  /** the ends of the band around the line */
  low?: number
  high?: number
  /** text below the point */
  label?: string
}

interface FigureLine {
  name: string
  points: readonly FigurePoint[]
}

interface FigureAxis {
  /** the quantity on the axis, with its unit */
  label: string
  log?: boolean
}

export interface Figure {
  /** The accessible name, for screen readers. */
  title: string
  x: FigureAxis
  y: FigureAxis
  lines: readonly FigureLine[]
}

/** The usual widths in points: a column of a page with two columns, and both together. */
export const figureWidths = { column: 3.25 * 72, page: 6.75 * 72 }

/** More lines would be impossible to tell apart. */
export const MAX_FIGURE_LINES = 8

const FONT_SIZE = 8
const SMALL_FONT_SIZE = 7
const LINE_WIDTH = 1.1
const GRID_COLOR = '#dddddd'
const AXIS_COLOR = '#000000'
const MARKER_RADIUS = 2.1
/** A narrower figure has fewer ticks, and is taller for its width. */
const MIN_WIDE_FIGURE_WIDTH = 300
/** The most markers along a line. */
const MAX_MARKERS = 7

/**
 * Okabe and Ito's colors, ordered so that neighbors also differ in gray. Their yellow is too light
 * for white paper.
 */
export const figureColors = [
  '#0072b2',
  '#d55e00',
  '#000000',
  '#009e73',
  '#cc79a7',
  '#e69f00',
  '#56b4e9',
  '#777777',
]
const dashes: readonly (readonly number[] | undefined)[] = [
  undefined,
  [4, 1.5],
  [1.2, 1.2],
  [6, 1.5, 1.2, 1.5],
  [2.5, 1.2],
  [8, 2],
  [4, 1.2, 1.2, 1.2, 1.2, 1.2],
  [1, 2],
]

const buildRegularPolygon = (corners: number, rotation = 0): Point[] =>
  Array.from({ length: corners }, (_, i) => {
    const angle = ((i + rotation) * 2 * Math.PI) / corners
    return [Math.sin(angle), -Math.cos(angle)]
  })
/**
 * Outlines of the markers: circle, square, triangle and diamond. The next four lines get the same
 * ones, hollow.
 */
const markerOutlines = [
  { outline: buildRegularPolygon(20), scale: 1 },
  { outline: buildRegularPolygon(4, 0.5), scale: 1.2 },
  { outline: buildRegularPolygon(3), scale: 1.3 },
  { outline: buildRegularPolygon(4), scale: 1.3 },
].map(({ outline, scale }) => outline.map(([x, y]): Point => [x * scale, y * scale]))

/** Returns the style of the line with this index. */
export function getFigureLineStyle(lineIndex: number) {
  const color = figureColors[lineIndex % figureColors.length]
  const outline = markerOutlines[lineIndex % markerOutlines.length]
  const isHollow = Math.floor(lineIndex / markerOutlines.length) % 2 === 1
  const markAt = ([x, y]: Point): Shape => ({
    kind: 'area',
    points: outline.map(([dx, dy]) => [x + MARKER_RADIUS * dx, y + MARKER_RADIUS * dy]),
    color: isHollow ? '#ffffff' : color,
    edge: color,
  })
  return { color, dash: dashes[lineIndex % dashes.length], markAt }
}

/** Draws a figure. @param width in points, such as one of `figureWidths` */
export function drawFigure({ title, x, y, lines }: Figure, width: number): Drawing {
  const points = lines.flatMap((line) => line.points)
  const isNarrow = width < MIN_WIDE_FIGURE_WIDTH
  const xAxis = buildAxis(
    points.map((point) => point.x),
    { log: x.log ?? false, count: isNarrow ? 4 : 8, isTight: true },
  )
  const yAxis = buildAxis(
    points.flatMap((point) => [point.low ?? point.y, point.y, point.high ?? point.y]),
    { log: y.log ?? false, count: 5, isTight: false },
  )
  const legend = layOutLegend(lines, width)
  const left =
    FONT_SIZE +
    6 +
    Math.max(...yAxis.ticks.map((tick) => measureText(formatTick(tick), SMALL_FONT_SIZE)))
  const right =
    width - Math.max(4, measureText(formatTick(xAxis.ticks.at(-1) ?? 0), SMALL_FONT_SIZE) / 2)
  const top = legend.height + 4
  const bottom = top + Math.round(isNarrow ? 0.56 * width : 0.36 * width)
  const toPosition = (point: { x: number }, value: number): Point => [
    left + xAxis.toFraction(point.x) * (right - left),
    bottom - yAxis.toFraction(value) * (bottom - top),
  ]

  const grid = yAxis.ticks.flatMap((tick) => {
    const tickY = bottom - yAxis.toFraction(tick) * (bottom - top)
    return [
      createLine(GRID_COLOR, 0.5, [left, tickY], [right, tickY]),
      createText(
        formatTick(tick),
        [left - 3, tickY + 0.35 * SMALL_FONT_SIZE],
        SMALL_FONT_SIZE,
        'end',
      ),
    ]
  })
  const xTicks = xAxis.ticks.flatMap((tick) => {
    const tickX = left + xAxis.toFraction(tick) * (right - left)
    return [
      createLine(AXIS_COLOR, 0.6, [tickX, bottom], [tickX, bottom + 2.5]),
      createText(formatTick(tick), [tickX, bottom + 4 + SMALL_FONT_SIZE], SMALL_FONT_SIZE),
    ]
  })
  const axesAndLabels: Shape[] = [
    createLine(AXIS_COLOR, 0.6, [left, top], [left, bottom], [right, bottom]),
    createText(x.label, [(left + right) / 2, bottom + 6 + SMALL_FONT_SIZE + FONT_SIZE], FONT_SIZE),
    {
      kind: 'text',
      at: [FONT_SIZE - 1, (top + bottom) / 2],
      text: y.label,
      size: FONT_SIZE,
      anchor: 'middle',
      upwards: true,
    },
  ]
  const bands = lines.flatMap(({ points }, i): Shape[] => {
    const bandPoints = points.filter(({ low, high }) => low !== undefined && high !== undefined)
    if (bandPoints.length < 2) return []
    const edge = [
      ...bandPoints.map((point) => toPosition(point, point.high as number)),
      ...bandPoints.toReversed().map((point) => toPosition(point, point.low as number)),
    ]
    return [{ kind: 'area', points: edge, color: getFigureLineStyle(i).color, opacity: 0.16 }]
  })
  const curves = lines.flatMap(({ points }, i): Shape[] => {
    const { color, dash, markAt } = getFigureLineStyle(i)
    const positions = points.map((point) => toPosition(point, point.y))
    const texts = points.flatMap(({ label }, index) =>
      label
        ? createText(
            label,
            [positions[index][0], positions[index][1] + 5 + SMALL_FONT_SIZE],
            SMALL_FONT_SIZE,
          )
        : [],
    )
    // The markers of each line are shifted, because those of overlapping curves would cover each
    // other.
    const markerStride = Math.ceil(points.length / MAX_MARKERS)
    const markerPositions = positions.filter((_, index) => (index + i) % markerStride === 0)
    return [
      ...(positions.length > 1
        ? [{ kind: 'line', points: positions, color, width: LINE_WIDTH, dash } as const]
        : []),
      ...markerPositions.map(markAt),
      ...texts,
    ]
  })
  return {
    title,
    width: roundLength(width),
    height: bottom + 10 + SMALL_FONT_SIZE + FONT_SIZE,
    shapes: [...legend.shapes, ...grid, ...xTicks, ...bands, ...axesAndLabels, ...curves],
  }
}

/**
 * Builds an axis for these values. `toFraction` maps a value to its position, from 0 to 1.
 * @param options with `isTight`, the axis ends at the largest value
 */
function buildAxis(
  values: readonly number[],
  { log, count, isTight }: { log: boolean; count: number; isTight: boolean },
) {
  const [min, max] = [Math.min(...values), Math.max(...values)]
  const { domain, ticks } =
    log && min < max
      ? { domain: [min, max], ticks: listLogTicks(min, max) }
      : chooseAxisTicks({ min, max }, { log, count })
  const [low, high] = isTight && max > domain[0] ? [domain[0], max] : domain
  return {
    ticks: ticks.filter((tick) => tick <= high),
    toFraction: (value: number) =>
      toAxisFraction([low, high], log, Math.min(high, Math.max(low, value))),
  }
}

/**
 * Numbers between the ends of a logarithmic axis: powers of ten, with 2 and 5 between them if there
 * are few.
 */
function listLogTicks(min: number, max: number): number[] {
  const powers = Array.from(
    { length: Math.ceil(Math.log10(max)) - Math.floor(Math.log10(min)) + 1 },
    (_, i) => Math.floor(Math.log10(min)) + i,
  )
  const listTicks = (factors: readonly number[]) =>
    powers
      .flatMap((power) => factors.map((factor) => Number(`${factor}e${power}`)))
      .filter((tick) => tick >= min && tick <= max)
  const fineTicks = listTicks([1, 2, 5])
  return fineTicks.length > 7 ? listTicks([1]) : fineTicks
}

const formatTick = (tick: number) => tick.toLocaleString('en-US', { maximumSignificantDigits: 4 })

const LEGEND_SAMPLE_WIDTH = 20
const LEGEND_GAP = 10
/** Viewers may show an SVG in a font with wider letters. */
const FONT_WIDTH_MARGIN = 1.1

/** Lays out the legend: a sample of each line with its name, in as many rows as they need. */
function layOutLegend(
  lines: readonly FigureLine[],
  width: number,
): { shapes: Shape[]; height: number } {
  const rowHeight = FONT_SIZE + 3
  let x = 0
  let y = rowHeight - 3
  const shapes = lines.flatMap(({ name }, i): Shape[] => {
    const nameRows = wrapText(name, width - LEGEND_SAMPLE_WIDTH - LEGEND_GAP)
    const entryWidth =
      nameRows.length > 1
        ? width
        : LEGEND_SAMPLE_WIDTH + 4 + FONT_WIDTH_MARGIN * measureText(name, FONT_SIZE)
    if (x > 0 && x + entryWidth > width) {
      x = 0
      y += rowHeight
    }
    const [left, baselineY] = [x, y]
    x += entryWidth + LEGEND_GAP
    y += (nameRows.length - 1) * rowHeight
    const { color, dash, markAt } = getFigureLineStyle(i)
    const middle = baselineY - 0.33 * FONT_SIZE
    const sample = {
      ...createLine(color, LINE_WIDTH, [left, middle], [left + LEGEND_SAMPLE_WIDTH, middle]),
      dash,
    }
    return [
      sample,
      markAt([left + LEGEND_SAMPLE_WIDTH / 2, middle]),
      ...nameRows.map((text, index) =>
        createText(
          text,
          [left + LEGEND_SAMPLE_WIDTH + 4, baselineY + index * rowHeight],
          FONT_SIZE,
          'start',
        ),
      ),
    ]
  })
  return { shapes, height: y + 3 }
}

/**
 * Wraps a name into rows. It is never shortened, because its end may be all that distinguishes it
 * from another one.
 */
function wrapText(name: string, maxWidth: number): string[] {
  const fits = (text: string) => FONT_WIDTH_MARGIN * measureText(text, FONT_SIZE) <= maxWidth
  const rows = ['']
  for (const piece of name.split(/(?<= )/).flatMap((word) => (fits(word) ? [word] : [...word]))) {
    if (fits((rows[rows.length - 1] + piece).trimEnd())) rows[rows.length - 1] += piece
    else rows.push(piece)
  }
  return rows.map((text) => text.trimEnd())
}
