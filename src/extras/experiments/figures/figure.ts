import {
  type ChartAxis,
  chooseScale,
  createScale,
  type LineChart,
  listBandOutline,
  type Scale,
} from '../../../library/index.ts'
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

const PANEL_HEADING_HEIGHT = FONT_SIZE + 6

/** Draws charts with common axes and their names above them. A page has two side by side. */
export function drawPanels(
  panels: readonly { name: string; chart: LineChart }[],
  width: number,
): Drawing {
  if (panels.length === 1) return drawFigure(panels[0].chart, width)
  const columnCount = width < MIN_WIDE_FIGURE_WIDTH ? 1 : 2
  const allPoints = panels.flatMap(({ chart }) => chart.lines.flatMap(({ points }) => points))
  const drawings = panels.map(({ chart }) => drawFigure(chart, figureWidths.column, allPoints))
  const rowHeight = PANEL_HEADING_HEIGHT + Math.max(...drawings.map(({ height }) => height))
  const shapes = drawings.flatMap((drawing, i): Shape[] => {
    const left = (i % columnCount) * (width - drawing.width)
    const top = Math.floor(i / columnCount) * rowHeight + PANEL_HEADING_HEIGHT
    const move = ([x, y]: Point): Point => [left + x, top + y]
    return [createText(panels[i].name, [drawing.width / 2, -3], FONT_SIZE), ...drawing.shapes].map(
      (shape) =>
        shape.kind === 'text'
          ? { ...shape, at: move(shape.at) }
          : { ...shape, points: shape.points.map(move) },
    )
  })
  const height = Math.ceil(panels.length / columnCount) * rowHeight
  return { title: drawings[0].title, width, height, shapes }
}

/**
 * Draws a figure.
 * @param width in points, such as one of `figureWidths`
 * @param points what the axes must have room for
 */
export function drawFigure(
  { title, x, y, lines }: LineChart,
  width: number,
  points = lines.flatMap((line) => line.points),
): Drawing {
  const isNarrow = width < MIN_WIDE_FIGURE_WIDTH
  const xAxis = fitScale(
    points.map((point) => point.x),
    x,
    { count: isNarrow ? 3 : 7, isTight: true },
  )
  const yAxis = fitScale(
    points.flatMap((point) => [point.low ?? point.y, point.y, point.high ?? point.y]),
    y,
    { count: 4, isTight: false },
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
  const toPosition = (point: { x: number; y: number }): Point => [
    left + xAxis.toFraction(point.x) * (right - left),
    bottom - yAxis.toFraction(point.y) * (bottom - top),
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
  const bands = lines.flatMap((line, i): Shape[] => {
    const outline = listBandOutline(line).map(toPosition)
    if (outline.length <= 2) return []
    return [{ kind: 'area', points: outline, color: getFigureLineStyle(i).color, opacity: 0.16 }]
  })
  const curves = lines.flatMap(({ points }, i): Shape[] => {
    const { color, dash, markAt } = getFigureLineStyle(i)
    const positions = points.map(toPosition)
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
 * Space on paper is scarce, so a log axis ends at its values.
 * @param options with `isTight`, a linear axis ends at its largest value too
 */
function fitScale(
  values: readonly number[],
  { log, fromZero }: ChartAxis,
  { count, isTight }: { count: number; isTight: boolean },
): Scale {
  const [min, max] = [Math.min(...values), Math.max(...values)]
  if (log && min < max) return createScale([min, max], { log, count })
  const scale = chooseScale({ min, max }, { log, fromZero, count })
  const [start] = scale.domain
  return isTight && max > start ? createScale([start, max], { log, count }) : scale
}

const formatTick = (tick: number) => tick.toLocaleString('en-US', { maximumSignificantDigits: 4 })

const LEGEND_SAMPLE_WIDTH = 20
const LEGEND_GAP = 10
/** Viewers may show an SVG in a font with wider letters. */
const FONT_WIDTH_MARGIN = 1.1

/** Lays out the legend: a sample of each line with its name, in as many rows as they need. */
function layOutLegend(
  lines: LineChart['lines'],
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
