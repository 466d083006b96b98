/*
 * A drawing is a list of lines, areas and texts, from which files in several formats are written.
 * Lengths are in points, of which an inch has 72.
 */

export type Point = readonly [x: number, y: number]

export type Shape =
  | {
      kind: 'line'
      points: readonly Point[]
      color: string
      width: number
      dash?: readonly number[]
    }
  /** `edge` is the color of its outline, if it has one */
  | { kind: 'area'; points: readonly Point[]; color: string; opacity?: number; edge?: string }
  /** `upwards` is text that runs from the bottom to the top */
  | { kind: 'text'; at: Point; text: string; size: number; anchor: Anchor; upwards?: boolean }

export type Anchor = 'start' | 'middle' | 'end'

export interface Drawing {
  /** The accessible name, for screen readers. */
  title: string
  width: number
  height: number
  shapes: readonly Shape[]
}

export const createLine = (color: string, width: number, ...points: Point[]): Shape => ({
  kind: 'line',
  points,
  color,
  width,
})

export const createText = (
  text: string,
  anchorPoint: Point,
  size: number,
  anchor: Anchor = 'middle',
): Shape => ({
  kind: 'text',
  at: anchorPoint,
  text,
  size,
  anchor,
})

/** A rectangle between two opposite corners. */
export function createRectangle(
  color: string,
  [left, top]: Point,
  [right, bottom]: Point,
): Shape & { kind: 'area' } {
  const corner = (x: number, y: number): Point => [x, y]
  return {
    kind: 'area',
    color,
    points: [corner(left, top), corner(right, top), corner(right, bottom), corner(left, bottom)],
  }
}

/** The width of an area's outline. */
export const EDGE_WIDTH = 0.7

/** Writes a drawing as SVG. Its texts stay texts, which drawing programs can change. */
export function renderSvg({ title, width, height, shapes }: Drawing): string {
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}pt" height="${height}pt" viewBox="0 0 ${width} ${height}" font-family="Helvetica, Arial, sans-serif">
<title>${escapeText(title)}</title>
<rect width="100%" height="100%" fill="#fff"/>
${shapes.map(renderShape).join('\n')}
</svg>
`
}

function renderShape(shape: Shape): string {
  switch (shape.kind) {
    case 'line': {
      const dashAttribute = shape.dash ? ` stroke-dasharray="${shape.dash.join(' ')}"` : ''
      return `<path d="${formatPath(shape.points)}" fill="none" stroke="${shape.color}" stroke-width="${shape.width}" stroke-linejoin="round"${dashAttribute}/>`
    }
    case 'area': {
      const outlineAttributes = shape.edge
        ? ` stroke="${shape.edge}" stroke-width="${EDGE_WIDTH}"`
        : ''
      return `<path d="${formatPath(shape.points)}Z" fill="${shape.color}"${shape.opacity ? ` fill-opacity="${shape.opacity}"` : ''}${outlineAttributes}/>`
    }
    case 'text': {
      const [x, y] = shape.at.map(roundLength)
      const position = shape.upwards
        ? `transform="translate(${x} ${y}) rotate(-90)"`
        : `x="${x}" y="${y}"`
      return `<text ${position} font-size="${shape.size}" text-anchor="${shape.anchor}">${escapeText(shape.text)}</text>`
    }
    default:
      return shape satisfies never
  }
}

const formatPath = (points: readonly Point[]) =>
  `M${points.map((point) => point.map(roundLength).join(' ')).join('L')}`

/** Hundredths of a point are finer than any printer. */
export const roundLength = (length: number): number => Math.round(100 * length) / 100

const entities: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

/** Characters that XML 1.0 does not allow, not even as entities. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the expression is meant to match control characters
const FORBIDDEN_CHARACTERS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g

/**
 * Escapes text for HTML and SVG, between tags or in a quoted attribute. Names and messages may come
 * from anybody.
 */
export const escapeText = (text: string): string =>
  text.replace(FORBIDDEN_CHARACTERS, '').replace(/[&<>"']/g, (character) => entities[character])
