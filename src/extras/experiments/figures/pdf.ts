import { strToU8, zlibSync } from 'fflate'
import { type Drawing, EDGE_WIDTH, rounded, type Shape } from './drawing.ts'
import { FIRST_CHARACTER, printable, WIDTHS, widthOf } from './font.ts'

/*
 * Writes a drawing as PDF (ISO 32000-1): one page that is as large as the drawing, with its font
 * inside. A PDF is a list of numbered objects, then a table with their places in the file.
 */

const FONT = 'KaTeX_SansSerif-Regular'
/**
 * The corners of the font's largest letters and its measures, as in the file of the font, in
 * thousandths of its size.
 */
const MEASURES =
  '/FontBBox [-59 -250 999 750] /ItalicAngle 0 /Ascent 750 /Descent -250 /CapHeight 694 /StemV 80'

/** @param font the file of the font */
export function pdfOf(
  { title, width, height, shapes }: Drawing,
  font: Uint8Array,
): Uint8Array<ArrayBuffer> {
  const areas = [...new Set(shapes.map(opacityOf))]
  const states = areas.map((opacity, i) => `/G${i} << /ca ${opacity} >>`).join(' ')
  // Drawings begin at the upper left corner, pages at the lower left one.
  const content = [
    `1 0 0 -1 0 ${height} cm 1 j`,
    ...shapes.map((shape) => `/G${areas.indexOf(opacityOf(shape))} gs ${operatorsOf(shape)}`),
  ]
  const last = FIRST_CHARACTER + WIDTHS.length - 1
  return fileOf([
    '<< /Type /Catalog /Pages 2 0 R >>',
    '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
    `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 ${width} ${height}] /Contents 4 0 R /Resources << /Font << /F 5 0 R >> /ExtGState << ${states} >> >> >>`,
    streamOf(strToU8(content.join('\n'))),
    `<< /Type /Font /Subtype /TrueType /BaseFont /${FONT} /Encoding /WinAnsiEncoding /FirstChar ${FIRST_CHARACTER} /LastChar ${last} /Widths [${WIDTHS.join(' ')}] /FontDescriptor 6 0 R >>`,
    `<< /Type /FontDescriptor /FontName /${FONT} /Flags 32 ${MEASURES} /FontFile2 7 0 R >>`,
    streamOf(font, ` /Length1 ${font.length}`),
    `<< /Title ${textOf(title)} /Producer ${textOf('Tabswarm')} >>`,
  ])
}

const opacityOf = (shape: Shape) => (shape.kind === 'area' ? (shape.opacity ?? 1) : 1)

function operatorsOf(shape: Shape): string {
  switch (shape.kind) {
    case 'line':
      return `${colorOf(shape.color)} RG ${shape.width} w [${shape.dash?.join(' ') ?? ''}] 0 d ${pathOf(shape.points)} S`
    case 'area':
      return shape.edge
        ? `${colorOf(shape.color)} rg ${colorOf(shape.edge)} RG ${EDGE_WIDTH} w [] 0 d ${pathOf(shape.points)} b`
        : `${colorOf(shape.color)} rg ${pathOf(shape.points)} f`
    case 'text': {
      const text = printable(shape.text)
      const before = { start: 0, middle: 0.5, end: 1 }[shape.anchor] * widthOf(text, shape.size)
      const [x, y] = shape.at
      // The first two numbers are the direction of the line, and the next two that of the letters.
      const place = shape.upwards
        ? `0 -1 -1 0 ${rounded(x)} ${rounded(y + before)}`
        : `1 0 0 -1 ${rounded(x - before)} ${rounded(y)}`
      return `0 g BT /F ${shape.size} Tf ${place} Tm ${textOf(text)} Tj ET`
    }
    default:
      return shape satisfies never
  }
}

const pathOf = (points: readonly (readonly number[])[]) =>
  points.map((point, i) => `${point.map(rounded).join(' ')} ${i === 0 ? 'm' : 'l'}`).join(' ')

/** `#0072b2` as red, green and blue from 0 to 1. */
const colorOf = (color: string) =>
  [1, 3, 5].map((at) => rounded(Number.parseInt(color.slice(at, at + 2), 16) / 255)).join(' ')

const textOf = (text: string) => `(${printable(text).replace(/[()\\]/g, '\\$&')})`

function streamOf(bytes: Uint8Array, more = ''): Uint8Array {
  const packed = zlibSync(bytes)
  return joined([
    strToU8(`<< /Length ${packed.length} /Filter /FlateDecode${more} >>\nstream\n`),
    packed,
    strToU8('\nendstream'),
  ])
}

/**
 * The file with these objects, of which the first is the root, and the last tells about the file.
 */
function fileOf(objects: readonly (string | Uint8Array)[]): Uint8Array<ArrayBuffer> {
  // The second line has letters beyond ASCII, so that programs do not take the file for text.
  const parts = [Uint8Array.of(...strToU8('%PDF-1.4\n%'), 0xe2, 0xe3, 0xcf, 0xd3, 10)]
  let end = parts[0].length
  const places = objects.map((object, i) => {
    const place = end
    const part = joined([
      strToU8(`${i + 1} 0 obj\n`),
      typeof object === 'string' ? strToU8(object) : object,
      strToU8('\nendobj\n'),
    ])
    parts.push(part)
    end += part.length
    return place
  })
  const table = places.map((place) => `${String(place).padStart(10, '0')} 00000 n \n`).join('')
  const count = objects.length + 1
  return joined([
    ...parts,
    strToU8(
      `xref\n0 ${count}\n0000000000 65535 f \n${table}trailer\n<< /Size ${count} /Root 1 0 R /Info ${objects.length} 0 R >>\nstartxref\n${end}\n%%EOF\n`,
    ),
  ])
}

function joined(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let end = 0
  for (const part of parts) {
    all.set(part, end)
    end += part.length
  }
  return all
}
