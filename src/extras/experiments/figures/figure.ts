import { chooseAxisTicks, toAxisFraction } from '../../../library/index.ts'
import { type Drawing, lineOf, type Point, rounded, type Shape, textAt } from './drawing.ts'
import { widthOf } from './font.ts'

/*
 * Draws curves for paper: as wide as a column, with letters that can be read at that size, and
 * lines that differ in color, dashes and marks, so that they can be told apart in gray and by
 * people who are color-blind.
 */

export interface FigurePoint {
  x: number
  y: number
  /** the ends of the band around the line */
  low?: number
  high?: number
  /** text below the point */
  label?: string
}

export interface FigureLine {
  name: string
  points: readonly FigurePoint[]
}

interface FigureAxis {
  /** what it counts, with its unit */
  label: string
  log?: boolean
}

export interface Figure {
  /** what it shows, for people who hear it */
  title: string
  x: FigureAxis
  y: FigureAxis
  lines: readonly FigureLine[]
}

/** The usual widths in points: a column of a page with two columns, and both together. */
export const figureWidths = { column: 3.25 * 72, page: 6.75 * 72 }

/** More lines would be impossible to tell apart. */
export const MAX_LINES = 8

const LETTERS = 8
const SMALL_LETTERS = 7
const LINE = 1.1
const GRID = '#dddddd'
const INK = '#000000'
const MARK = 2.1
/** Marks along a line, at most. */
const MARKS = 7

/**
 * Okabe and Ito's colors, ordered so that neighbors also differ in gray. Their yellow is too light
 * for white paper.
 */
export const colors = [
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

const polygon = (corners: number, turned = 0): Point[] =>
  Array.from({ length: corners }, (_, i) => {
    const angle = ((i + turned) * 2 * Math.PI) / corners
    return [Math.sin(angle), -Math.cos(angle)]
  })
/** Outlines of the marks: circle, square, triangle, diamond, then the same in white. */
const marks = [polygon(20), polygon(4, 0.5), polygon(3), polygon(4)].map((outline, i) =>
  outline.map(([x, y]): Point => [x * [1, 1.2, 1.3, 1.3][i], y * [1, 1.2, 1.3, 1.3][i]]),
)

/** How a line looks, by its place in the figure. */
export function lookOf(line: number) {
  const color = colors[line % colors.length]
  const outline = marks[line % marks.length]
  const isHollow = Math.floor(line / marks.length) % 2 === 1
  const markAt = ([x, y]: Point): Shape => ({
    kind: 'area',
    points: outline.map(([dx, dy]) => [x + MARK * dx, y + MARK * dy]),
    color: isHollow ? '#ffffff' : color,
    edge: color,
  })
  return { color, dash: dashes[line % dashes.length], markAt }
}

/** Draws a figure. @param width in points, such as one of `figureWidths` */
export function drawFigure({ title, x, y, lines }: Figure, width: number): Drawing {
  const points = lines.flatMap((line) => line.points)
  const across = axisOf(
    points.map((point) => point.x),
    { log: x.log ?? false, count: width < 300 ? 4 : 8, isTight: true },
  )
  const up = axisOf(
    points.flatMap((point) => [point.low ?? point.y, point.y, point.high ?? point.y]),
    { log: y.log ?? false, count: 5, isTight: false },
  )
  const legend = legendOf(lines, width)
  const left =
    LETTERS + 6 + Math.max(...up.ticks.map((tick) => widthOf(tickText(tick), SMALL_LETTERS)))
  const right = width - Math.max(4, widthOf(tickText(across.ticks.at(-1) ?? 0), SMALL_LETTERS) / 2)
  const top = legend.height + 4
  const bottom = top + Math.round(width < 300 ? 0.56 * width : 0.36 * width)
  const placeOf = (at: { x: number }, value: number): Point => [
    left + across.at(at.x) * (right - left),
    bottom - up.at(value) * (bottom - top),
  ]

  const grid = up.ticks.flatMap((tick) => {
    const height = bottom - up.at(tick) * (bottom - top)
    return [
      lineOf(GRID, 0.5, [left, height], [right, height]),
      textAt(tickText(tick), [left - 3, height + 0.35 * SMALL_LETTERS], SMALL_LETTERS, 'end'),
    ]
  })
  const foot = across.ticks.flatMap((tick) => {
    const place = left + across.at(tick) * (right - left)
    return [
      lineOf(INK, 0.6, [place, bottom], [place, bottom + 2.5]),
      textAt(tickText(tick), [place, bottom + 4 + SMALL_LETTERS], SMALL_LETTERS),
    ]
  })
  const labels: Shape[] = [
    lineOf(INK, 0.6, [left, top], [left, bottom], [right, bottom]),
    textAt(x.label, [(left + right) / 2, bottom + 6 + SMALL_LETTERS + LETTERS], LETTERS),
    {
      kind: 'text',
      at: [LETTERS - 1, (top + bottom) / 2],
      text: y.label,
      size: LETTERS,
      anchor: 'middle',
      upwards: true,
    },
  ]
  const bands = lines.flatMap(({ points }, i): Shape[] => {
    const around = points.filter(({ low, high }) => low !== undefined && high !== undefined)
    if (around.length < 2) return []
    const edge = [
      ...around.map((point) => placeOf(point, point.high as number)),
      ...around.toReversed().map((point) => placeOf(point, point.low as number)),
    ]
    return [{ kind: 'area', points: edge, color: lookOf(i).color, opacity: 0.16 }]
  })
  const drawn = lines.flatMap(({ points }, i): Shape[] => {
    const { color, dash, markAt } = lookOf(i)
    const places = points.map((point) => placeOf(point, point.y))
    const texts = points.flatMap(({ label }, at) =>
      label ? textAt(label, [places[at][0], places[at][1] + 5 + SMALL_LETTERS], SMALL_LETTERS) : [],
    )
    // Each line has its marks elsewhere, because those of curves that meet would cover each other.
    const every = Math.ceil(points.length / MARKS)
    const marked = places.filter((_, at) => (at + i) % every === 0)
    return [
      ...(places.length > 1
        ? [{ kind: 'line', points: places, color, width: LINE, dash } as const]
        : []),
      ...marked.map(markAt),
      ...texts,
    ]
  })
  return {
    title,
    width: rounded(width),
    height: bottom + 10 + SMALL_LETTERS + LETTERS,
    shapes: [...legend.shapes, ...grid, ...foot, ...bands, ...labels, ...drawn],
  }
}

/**
 * An axis for these values. `at` is the place of a value, from 0 to 1.
 * @param options `isTight`: it ends with the last value
 */
function axisOf(
  values: readonly number[],
  { log, count, isTight }: { log: boolean; count: number; isTight: boolean },
) {
  const [min, max] = [Math.min(...values), Math.max(...values)]
  const { domain, ticks } =
    log && min < max
      ? { domain: [min, max], ticks: logTicks(min, max) }
      : chooseAxisTicks({ min, max }, { log, count })
  const [low, high] = isTight && max > domain[0] ? [domain[0], max] : domain
  return {
    ticks: ticks.filter((tick) => tick <= high),
    at: (value: number) => toAxisFraction([low, high], log, Math.min(high, Math.max(low, value))),
  }
}

/**
 * Numbers between the ends of a logarithmic axis: powers of ten, with 2 and 5 between them if there
 * are few.
 */
function logTicks(min: number, max: number): number[] {
  const powers = Array.from(
    { length: Math.ceil(Math.log10(max)) - Math.floor(Math.log10(min)) + 1 },
    (_, i) => Math.floor(Math.log10(min)) + i,
  )
  const within = (factors: readonly number[]) =>
    powers
      .flatMap((power) => factors.map((factor) => Number(`${factor}e${power}`)))
      .filter((tick) => tick >= min && tick <= max)
  const all = within([1, 2, 5])
  return all.length > 7 ? within([1]) : all
}

const tickText = (tick: number) => tick.toLocaleString('en-US', { maximumSignificantDigits: 4 })

const SAMPLE = 20
const GAP = 10
/** Viewers may show an SVG in a font with wider letters. */
const SLACK = 1.1

/** The names of the lines with a piece of each, in as many rows as they need. */
function legendOf(
  lines: readonly FigureLine[],
  width: number,
): { shapes: Shape[]; height: number } {
  const row = LETTERS + 3
  let [x, y] = [0, row - 3]
  const shapes = lines.flatMap(({ name }, i): Shape[] => {
    const texts = wrapped(name, width - SAMPLE - GAP)
    const space = texts.length > 1 ? width : SAMPLE + 4 + SLACK * widthOf(name, LETTERS)
    if (x > 0 && x + space > width) [x, y] = [0, y + row]
    const [from, top] = [x, y]
    x += space + GAP
    y += (texts.length - 1) * row
    const { color, dash, markAt } = lookOf(i)
    const middle = top - 0.33 * LETTERS
    const sample = { ...lineOf(color, LINE, [from, middle], [from + SAMPLE, middle]), dash }
    return [
      sample,
      markAt([from + SAMPLE / 2, middle]),
      ...texts.map((text, at) =>
        textAt(text, [from + SAMPLE + 4, top + at * row], LETTERS, 'start'),
      ),
    ]
  })
  return { shapes, height: y + 3 }
}

/**
 * A name in as many rows as it needs. It is never shortened, because its end may be all that tells
 * it from another one.
 */
function wrapped(name: string, space: number): string[] {
  const fits = (text: string) => SLACK * widthOf(text, LETTERS) <= space
  const rows = ['']
  for (const piece of name.split(/(?<= )/).flatMap((word) => (fits(word) ? [word] : [...word]))) {
    if (fits((rows[rows.length - 1] + piece).trimEnd())) rows[rows.length - 1] += piece
    else rows.push(piece)
  }
  return rows.map((text) => text.trimEnd())
}
