/* Reads text and JSON that people have saved with any editor, in any encoding. */

import { concatBytes } from '@noble/hashes/utils.js'

/**
 * Thrown for bytes that are not text. The message completes a sentence that begins with the name of
 * the file.
 */
export class TextError extends Error {
  readonly kind = 'text'
}

/** Number of bytes at the beginning of a file that show its encoding. */
const ENCODING_SAMPLE_BYTES = 4_096
/** UTF-16 text has at least one NUL in this many bytes. */
const UTF16_MAX_BYTES_PER_NULL = 100
/**
 * In UTF-16 text, NULs are at least this many times as frequent at even positions as at odd ones,
 * or vice versa.
 */
const UTF16_MIN_NULL_IMBALANCE = 20
/** In most scripts, UTF-16 text has at least one control byte in this many bytes. */
const UTF16_MAX_BYTES_PER_CONTROL = 5
/** An error quotes this many characters on each side of an unreadable one. */
const EXCERPT_RADIUS = 20

const LINE_FEED = 10
const CARRIAGE_RETURN = 13
const SPACE = 32

/**
 * Detects the encoding by the byte-order mark, or else by NUL bytes. UTF-8 text has none, but in
 * UTF-16 every space and line end has one, always at even or always at odd positions.
 */
function detectUnicodeEncoding(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  const firstBytes = bytes.subarray(0, ENCODING_SAMPLE_BYTES)
  let evenNulls = 0
  let oddNulls = 0
  let controlCount = 0
  for (const [i, byte] of firstBytes.entries()) {
    if (byte === 0 && i % 2 === 0) evenNulls++
    if (byte === 0 && i % 2 === 1) oddNulls++
    if (byte < SPACE && byte !== LINE_FEED && byte !== CARRIAGE_RETURN) controlCount++
  }
  const maxNulls = Math.max(evenNulls, oddNulls)
  const hasFewNulls = maxNulls === 0 || firstBytes.length > UTF16_MAX_BYTES_PER_NULL * maxNulls
  const hasNullsAtEvenAndOdd = maxNulls < UTF16_MIN_NULL_IMBALANCE * Math.min(evenNulls, oddNulls)
  // A few NULs, or some at both even and odd positions, come from damage or from a file that is no
  // text.
  if (hasFewNulls || hasNullsAtEvenAndOdd) return 'utf-8'
  // In UTF-16, most scripts have a byte in every character that would be a control character in
  // UTF-8. Chinese and Japanese do not, but would hardly ever be valid UTF-8.
  const hasFewControls = firstBytes.length > UTF16_MAX_BYTES_PER_CONTROL * controlCount
  if (hasFewControls && isUtf8(firstBytes)) return 'utf-8'
  return oddNulls === maxNulls ? 'utf-16le' : 'utf-16be'
}

function isUtf8(firstBytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(firstBytes, { stream: true })
    return true
  } catch {
    return false
  }
}

/**
 * Returns the text in a file, with or without a byte-order mark, in UTF-8 or UTF-16. Lines end with
 * \n.
 * @throws TextError for other encodings, which cannot be recognized with certainty, and for what is
 * no text
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = detectUnicodeEncoding(bytes)
  let text: string
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw createEncodingError(encoding, bytes)
  }
  if (text.includes('\0')) throw new TextError('is no text file, because it has NUL characters')
  return text.replace(/\r\n?/g, '\n')
}

/**
 * Does the same as decodeText for files that are too long to be read at once. The text comes in
 * pieces, as the bytes do. The stream fails with a TextError. A character that is cut off at the
 * end becomes \ufffd, and NULs stay, because a power cut can leave some at the end of a file.
 * @param encoding the encoding, if it is neither UTF-8 nor UTF-16
 */
export function createTextStream(
  encoding?: string,
): TransformStream<Uint8Array<ArrayBuffer>, string> {
  let decoder = encoding === undefined ? null : new TextDecoder(encoding, { fatal: true })
  /** The bytes that have arrived before the encoding was detected. */
  let firstBytes = new Uint8Array()
  // The \n after a \r may be in the next piece.
  let pendingCarriageReturn = ''
  let lineCount = 0
  const decodeAndEnqueue = (
    bytes: Uint8Array<ArrayBuffer>,
    textDecoder: TextDecoder,
    controller: TransformStreamDefaultController<string>,
  ) => {
    let text: string
    try {
      text = pendingCarriageReturn + textDecoder.decode(bytes, { stream: true })
    } catch {
      throw createEncodingError(textDecoder.encoding, bytes, lineCount)
    }
    pendingCarriageReturn = text.endsWith('\r') ? '\r' : ''
    text = text.slice(0, text.length - pendingCarriageReturn.length).replace(/\r\n?/g, '\n')
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) lineCount++
    if (text !== '') controller.enqueue(text)
  }
  const startDecoding = (controller: TransformStreamDefaultController<string>): TextDecoder => {
    decoder = new TextDecoder(detectUnicodeEncoding(firstBytes), { fatal: true })
    decodeAndEnqueue(firstBytes, decoder, controller)
    return decoder
  }
  return new TransformStream({
    transform(piece, controller) {
      if (decoder) return decodeAndEnqueue(piece, decoder, controller)
      firstBytes = concatBytes(firstBytes, piece)
      if (firstBytes.length >= ENCODING_SAMPLE_BYTES) startDecoding(controller)
    },
    flush(controller) {
      const finalDecoder = decoder ?? startDecoding(controller)
      if (pendingCarriageReturn) controller.enqueue('\n')
      try {
        controller.enqueue(finalDecoder.decode())
      } catch {
        controller.enqueue('\ufffd')
      }
    },
  })
}

/**
 * Decodes bytes in an encoding that is known.
 * @throws TypeError if they are in another one, RangeError if there is no such encoding here
 */
export const decodeAs = (encoding: string, bytes: Uint8Array): string =>
  new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: true })

/** Creates an error that names the first line with an unreadable character. */
function createEncodingError(encoding: string, bytes: Uint8Array, linesBefore = 0): TextError {
  const lines = new TextDecoder(encoding).decode(bytes).split(/\r\n?|\n/)
  // The unreadable character may have been the last of the previous piece.
  const lineIndex = Math.max(
    0,
    lines.findIndex((line) => line.includes('\ufffd')),
  )
  const column = lines[lineIndex].indexOf('\ufffd')
  const excerpt = lines[lineIndex]
    .slice(Math.max(0, column - EXCERPT_RADIUS), column + EXCERPT_RADIUS)
    .trim()
  return new TextError(
    `is not in UTF-8 (line ${linesBefore + lineIndex + 1}: “${excerpt}”). Save it again with the encoding UTF-8; in Excel, as “CSV UTF-8”`,
  )
}

/** Matches a number with a decimal comma, as most of Europe writes it. */
const DECIMAL_COMMA_PATTERN = /:\s*(-?\d+),(\d+)\s*[,}\n]/
/**
 * Many editors allow comments and a trailing comma in JSON. The first group keeps texts in quotes
 * as they are.
 */
const COMMENT_PATTERN = /("[^"\\]*(?:\\.[^"\\]*)*")|\/\/.*|\/\*[\s\S]*?\*\//g
const TRAILING_COMMA_PATTERN = /("[^"\\]*(?:\\.[^"\\]*)*")|,(?=\s*[}\]])/g

/** Removes comments and trailing commas from JSON. The rest stays in its lines. */
export const toStrictJson = (text: string): string =>
  text
    .replace(COMMENT_PATTERN, (comment, quoted?: string) => quoted ?? comment.replace(/[^\n]/g, ''))
    .replace(TRAILING_COMMA_PATTERN, '$1')

/** Parses JSON that people may have edited. @throws TextError that names the wrong line */
export function parseJsonText(text: string): unknown {
  const strictJson = toStrictJson(text)
  try {
    return JSON.parse(strictJson)
  } catch (error) {
    if (strictJson.trim() === '') throw new TextError('is empty')
    const message = (error as Error).message.replace(/\s+/g, ' ')
    const [, whole, decimals] = DECIMAL_COMMA_PATTERN.exec(strictJson) ?? []
    if (decimals)
      throw new TextError(`is no JSON: write ${whole}.${decimals} instead of ${whole},${decimals}`)
    const [, position] = / in JSON at position (\d+)/.exec(message) ?? []
    const location =
      position === undefined
        ? ''
        : `line ${strictJson.slice(0, Number(position)).split('\n').length}: `
    throw new TextError(`is no JSON: ${location}${message.replace(/ in JSON at position.*/, '')}`)
  }
}
