/*
 * Streams through the XML files inside an Excel workbook (.xlsx), which the format calls parts.
 */

import { createTextDecoder, TextError, type ZippedFile } from '../../../../engine/index.ts'

export const SAVE_AGAIN_ADVICE = 'Open it, and save it as CSV or as an Excel file (.xlsx)'

export type Attributes = Partial<Record<string, string>>

interface XmlReader {
  open?(tag: string, attributes: () => Attributes): void
  /** @param text returns the values and texts since it was last called */
  close?(tag: string, text: () => string): void
  onProgress?(fraction: number): void
}

/**
 * Calls the reader for each tag, without its namespace prefix. Does nothing if the part is missing.
 */
export async function readXml(
  part: ZippedFile | undefined,
  { open, close, onProgress }: XmlReader,
): Promise<void> {
  if (!part) return
  const { Parser } = await import('saxen')
  const parser = new Parser()
  const removePrefix = (tag: string) => tag.slice(tag.indexOf(':') + 1)
  let collectedText = ''
  let isInsideValue = false
  let isInsidePhonetic = false
  const takeText = () => {
    const text = collectedText
    collectedText = ''
    return text
  }
  parser.on('openTag', (name, attributes, decode) => {
    const tag = removePrefix(name)
    // rPh says how a Japanese text is pronounced.
    isInsidePhonetic ||= tag === 'rPh'
    const holdsValueOrText = tag === 'v' || tag === 't'
    isInsideValue = holdsValueOrText && !isInsidePhonetic
    /** The attributes of cells (`c`) need no decoding, and there are many of them. */
    open?.(
      tag,
      tag === 'c'
        ? attributes
        : () =>
            Object.fromEntries(
              Object.entries(attributes()).map(([key, value]) => [
                key,
                decode(decodeAstralReferences(value)),
              ]),
            ),
    )
  })
  parser.on('closeTag', (name) => {
    const tag = removePrefix(name)
    isInsidePhonetic &&= tag !== 'rPh'
    isInsideValue = false
    close?.(tag, takeText)
  })
  parser.on('text', (value, decode) => {
    if (isInsideValue) collectedText += decode(decodeAstralReferences(value))
  })
  parser.on('cdata', (value) => {
    if (isInsideValue) collectedText += value
  })
  parser.on('error', ({ message }) => {
    throw new TextError(`is damaged (${part.path}: ${message}). ${SAVE_AGAIN_ADVICE}`)
  })
  await readPartText(part, (text) => parser.write(text), onProgress)
  parser.end()
}

/**
 * Decodes references to characters beyond U+FFFF, which the parser would truncate to 16 bits.
 * openpyxl writes emoji as such references.
 */
const decodeAstralReferences = (text: string) =>
  text.replace(/&#(x[\da-f]+|\d+);/gi, (reference, digits) => {
    // With a leading 0, `x1f600` parses as hexadecimal, and decimal digits keep their value.
    const codePoint = Number(`0${digits}`)
    return codePoint > 0xffff && codePoint <= 0x10ffff ? String.fromCodePoint(codePoint) : reference
  })

/** Passes the text of a part to `onText` in chunks. It may be in UTF-8 or UTF-16. */
export async function readPartText(
  part: ZippedFile,
  onText: (text: string) => void,
  onProgress?: (fraction: number) => void,
): Promise<void> {
  let decoder: ReturnType<typeof createTextDecoder> | undefined
  let readBytes = 0
  await part.readInChunks((chunk) => {
    if (chunk.length === 0) return
    decoder ??= createTextDecoder(chunk)
    onText(decoder.decode(chunk, { stream: true }))
    readBytes += chunk.length
    onProgress?.(Math.min(1, readBytes / part.size))
  })
}
