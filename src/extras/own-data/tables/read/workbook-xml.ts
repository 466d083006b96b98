/* Streams through the XML parts of a workbook. */

import { TextError, type ZippedFile } from '../../../../engine/index.ts'

export const SAVE_AGAIN = 'Open it, and save it as CSV or as an Excel file (.xlsx)'

export type Attributes = Partial<Record<string, string>>

interface XmlReader {
  open?(tag: string, attributes: () => Attributes): void
  /** @param text returns the values and texts since it was last called */
  close?(tag: string, text: () => string): void
  onProgress?(fraction: number): void
}

/** Tags come without their prefixes. A part that is not there has none. */
export async function readXml(
  part: ZippedFile | undefined,
  { open, close, onProgress }: XmlReader,
): Promise<void> {
  if (!part) return
  const { Parser } = await import('saxen')
  const parser = new Parser()
  const local = (tag: string) => tag.slice(tag.indexOf(':') + 1)
  let [collected, isValue, isSound] = ['', false, false]
  const text = () => {
    const all = collected
    collected = ''
    return all
  }
  parser.on('openTag', (name, attributes, decode) => {
    const tag = local(name)
    // rPh says how a Japanese text is pronounced.
    isSound ||= tag === 'rPh'
    isValue = (tag === 'v' || tag === 't') && !isSound
    open?.(
      tag,
      tag === 'c'
        ? attributes
        : () =>
            Object.fromEntries(
              Object.entries(attributes()).map(([key, value]) => [key, decode(withAstral(value))]),
            ),
    )
  })
  parser.on('closeTag', (name) => {
    const tag = local(name)
    isSound &&= tag !== 'rPh'
    isValue = false
    close?.(tag, text)
  })
  parser.on('text', (value, decode) => {
    if (isValue) collected += decode(withAstral(value))
  })
  parser.on('cdata', (value) => {
    if (isValue) collected += value
  })
  parser.on('error', ({ message }) => {
    throw new TextError(`is damaged (${part.path}: ${message}). ${SAVE_AGAIN}`)
  })
  await readText(part, (text) => parser.write(text), onProgress)
  parser.end()
}

/**
 * The parser cuts references to characters beyond U+FFFF down to 16 bits, and openpyxl writes emoji
 * as such.
 */
const withAstral = (text: string) =>
  text.replace(/&#(x[\da-f]+|\d+);/gi, (whole, digits) => {
    const code = Number(`0${digits}`)
    return code > 0xffff && code <= 0x10ffff ? String.fromCodePoint(code) : whole
  })

/** Gives the text of a part piece by piece. It may be in UTF-8 or UTF-16. */
export async function readText(
  part: ZippedFile,
  take: (text: string) => void,
  onProgress?: (fraction: number) => void,
): Promise<void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let bytes = 0
  await part.readInChunks((piece) => {
    if (piece.length === 0) return
    const [first, second] = piece
    decoder ??= new TextDecoder(
      first === 0xff || second === 0
        ? 'utf-16le'
        : first === 0xfe || first === 0
          ? 'utf-16be'
          : 'utf-8',
    )
    take(decoder.decode(piece, { stream: true }))
    bytes += piece.length
    onProgress?.(Math.min(1, bytes / part.size))
  })
}
