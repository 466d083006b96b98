import { strToU8, zlibSync } from 'fflate'
import { type Drawing, EDGE_WIDTH, roundLength, type Shape } from './drawing.ts'
import { FIRST_CHARACTER_CODE, GLYPH_WIDTHS, measureText, toPrintableText } from './font.ts'

/*
 * Writes a drawing as PDF (ISO 32000-1): one page that is as large as the drawing, with its font
 * inside. A PDF is a list of numbered objects, then a table with their places in the file.
 */

const FONT_NAME = 'KaTeX_SansSerif-Regular'
/** The font's bounding box and metrics, as in its file, in thousandths of its size. */
const FONT_METRICS =
  '/FontBBox [-59 -250 999 750] /ItalicAngle 0 /Ascent 750 /Descent -250 /CapHeight 694 /StemV 80'

/** @param fontFile the file of the font */
export function renderPdf(
  { title, width, height, shapes }: Drawing,
  fontFile: Uint8Array,
): Uint8Array<ArrayBuffer> {
  const opacities = [...new Set(shapes.map(getOpacity))]
  const graphicsStates = opacities.map((opacity, i) => `/G${i} << /ca ${opacity} >>`).join(' ')
  // Drawings begin at the upper left corner, pages at the lower left one.
  const content = [
    `1 0 0 -1 0 ${height} cm 1 j`,
    ...shapes.map((shape) => `/G${opacities.indexOf(getOpacity(shape))} gs ${renderShape(shape)}`),
  ]
  const lastCharacter = FIRST_CHARACTER_CODE + GLYPH_WIDTHS.length - 1
  // The objects are numbered from 1 in this order, and `5 0 R` refers to the fifth.
  return assembleFile([
    '<< /Type /Catalog /Pages 2 0 R >>',
    '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
    `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 ${width} ${height}] /Contents 4 0 R /Resources << /Font << /F 5 0 R >> /ExtGState << ${graphicsStates} >> >> >>`,
    buildStream(strToU8(content.join('\n'))),
    `<< /Type /Font /Subtype /TrueType /BaseFont /${FONT_NAME} /Encoding /WinAnsiEncoding /FirstChar ${FIRST_CHARACTER_CODE} /LastChar ${lastCharacter} /Widths [${GLYPH_WIDTHS.join(' ')}] /FontDescriptor 6 0 R >>`,
    `<< /Type /FontDescriptor /FontName /${FONT_NAME} /Flags 32 ${FONT_METRICS} /FontFile2 7 0 R >>`,
    buildStream(fontFile, ` /Length1 ${fontFile.length}`),
    `<< /Title ${formatString(title)} /Producer ${formatString('Tabswarm')} >>`,
  ])
}

const getOpacity = (shape: Shape) => (shape.kind === 'area' ? (shape.opacity ?? 1) : 1)

/**
 * In PDF, an operator follows its operands. `RG` and `rg` set the colors of strokes and fills, `w`
 * the line width, and `d` the dashes. `S` strokes a path, `f` fills it, and `b` does both. A text
 * stands between `BT` and `ET`.
 */
function renderShape(shape: Shape): string {
  switch (shape.kind) {
    case 'line':
      return `${formatColor(shape.color)} RG ${shape.width} w [${shape.dash?.join(' ') ?? ''}] 0 d ${formatPath(shape.points)} S`
    case 'area':
      return shape.edge
        ? `${formatColor(shape.color)} rg ${formatColor(shape.edge)} RG ${EDGE_WIDTH} w [] 0 d ${formatPath(shape.points)} b`
        : `${formatColor(shape.color)} rg ${formatPath(shape.points)} f`
    case 'text': {
      const text = toPrintableText(shape.text)
      const anchorShift =
        { start: 0, middle: 0.5, end: 1 }[shape.anchor] * measureText(text, shape.size)
      const [x, y] = shape.at
      // The first two numbers are the direction of the line, and the next two that of the letters.
      const textMatrix = shape.upwards
        ? `0 -1 -1 0 ${roundLength(x)} ${roundLength(y + anchorShift)}`
        : `1 0 0 -1 ${roundLength(x - anchorShift)} ${roundLength(y)}`
      return `0 g BT /F ${shape.size} Tf ${textMatrix} Tm ${formatString(text)} Tj ET`
    }
    default:
      return shape satisfies never
  }
}

const formatPath = (points: readonly (readonly number[])[]) =>
  points.map((point, i) => `${point.map(roundLength).join(' ')} ${i === 0 ? 'm' : 'l'}`).join(' ')

/** `#0072b2` as red, green and blue from 0 to 1. */
const formatColor = (color: string) =>
  [1, 3, 5]
    .map((offset) => roundLength(Number.parseInt(color.slice(offset, offset + 2), 16) / 255))
    .join(' ')

const formatString = (text: string) => `(${toPrintableText(text).replace(/[()\\]/g, '\\$&')})`

function buildStream(bytes: Uint8Array, extraEntries = ''): Uint8Array {
  const compressedBytes = zlibSync(bytes)
  return concatParts([
    strToU8(
      `<< /Length ${compressedBytes.length} /Filter /FlateDecode${extraEntries} >>\nstream\n`,
    ),
    compressedBytes,
    strToU8('\nendstream'),
  ])
}

/** Assembles a PDF file. The first object is the root, and the last has the document's metadata. */
function assembleFile(objects: readonly (string | Uint8Array)[]): Uint8Array<ArrayBuffer> {
  // The second line has bytes beyond ASCII, so that programs treat the file as binary.
  const parts = [Uint8Array.of(...strToU8('%PDF-1.4\n%'), 0xe2, 0xe3, 0xcf, 0xd3, 10)]
  let writtenBytes = parts[0].length
  const offsets = objects.map((object, i) => {
    const offset = writtenBytes
    const part = concatParts([
      strToU8(`${i + 1} 0 obj\n`),
      typeof object === 'string' ? strToU8(object) : object,
      strToU8('\nendobj\n'),
    ])
    parts.push(part)
    writtenBytes += part.length
    return offset
  })
  const crossReferenceTable = offsets
    .map((offset) => `${String(offset).padStart(10, '0')} 00000 n \n`)
    .join('')
  const count = objects.length + 1
  return concatParts([
    ...parts,
    strToU8(
      `xref\n0 ${count}\n0000000000 65535 f \n${crossReferenceTable}trailer\n<< /Size ${count} /Root 1 0 R /Info ${objects.length} 0 R >>\nstartxref\n${writtenBytes}\n%%EOF\n`,
    ),
  ])
}

function concatParts(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let end = 0
  for (const part of parts) {
    bytes.set(part, end)
    end += part.length
  }
  return bytes
}
