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
const START_BYTES = 4_096

/**
 * Finds the encoding that an editor or spreadsheet has used: by the byte-order mark, or else by
 * NULs. Text has none, but in UTF-16 every space and line end has one, always in the same half.
 */
function unicodeIn(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  const start = bytes.subarray(0, START_BYTES)
  const nulls = [0, 0]
  let controls = 0
  for (const [i, byte] of start.entries()) {
    if (byte === 0) nulls[i % 2]++
    if (byte < 32 && byte !== 10 && byte !== 13) controls++
  }
  const most = Math.max(...nulls)
  // A few NULs, or some in both halves, come from damage or are no text at all.
  if (most === 0 || 100 * most < start.length || 20 * Math.min(...nulls) > most) return 'utf-8'
  // In most scripts, every character has a half that would be a control character. In Chinese and
  // Japanese, hardly any text would be valid UTF-8.
  if (5 * controls < start.length && isUtf8(start)) return 'utf-8'
  return nulls[1] === most ? 'utf-16le' : 'utf-16be'
}

function isUtf8(start: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(start, { stream: true })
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
  const encoding = unicodeIn(bytes)
  let text: string
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw otherEncoding(encoding, bytes)
  }
  if (text.includes('\0')) throw new TextError('is no text file, because it has NUL characters')
  return text.replace(/\r\n?/g, '\n')
}

/**
 * Does the same as decodeText for files that are too long to be read at once. The text comes in
 * pieces, as the bytes do. The stream fails with a TextError. A character that is cut off at the
 * end becomes \ufffd, and NULs stay, because a power cut can leave some at the end of a file.
 * @param known the encoding, if it is neither UTF-8 nor UTF-16
 */
export function textStream(known?: string): TransformStream<Uint8Array<ArrayBuffer>, string> {
  let decoder = known === undefined ? null : new TextDecoder(known, { fatal: true })
  /** what came before the encoding was clear */
  let start = new Uint8Array()
  // The \n after a \r may be in the next piece.
  let held = ''
  let lines = 0
  const write = (
    bytes: Uint8Array<ArrayBuffer>,
    to: TextDecoder,
    out: TransformStreamDefaultController<string>,
  ) => {
    let text: string
    try {
      text = held + decodedWith(to, bytes)
    } catch {
      throw otherEncoding(to.encoding, bytes, lines)
    }
    held = text.endsWith('\r') ? '\r' : ''
    text = text.slice(0, text.length - held.length).replace(/\r\n?/g, '\n')
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) lines++
    if (text !== '') out.enqueue(text)
  }
  const begin = (out: TransformStreamDefaultController<string>): TextDecoder => {
    decoder = new TextDecoder(unicodeIn(start), { fatal: true })
    write(start, decoder, out)
    return decoder
  }
  return new TransformStream({
    transform(piece, out) {
      if (decoder) return write(piece, decoder, out)
      start = concatBytes(start, piece)
      if (start.length >= START_BYTES) begin(out)
    },
    flush(out) {
      const last = decoder ?? begin(out)
      if (held) out.enqueue('\n')
      try {
        out.enqueue(last.decode())
      } catch {
        out.enqueue('\ufffd')
      }
    },
  })
}

/** What windows-1252 has in place of the control characters 0x80 to 0x9f. */
const WESTERN = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ'

function decodedWith(decoder: TextDecoder, bytes: Uint8Array): string {
  const text = decoder.decode(bytes, { stream: true })
  if (decoder.encoding !== 'windows-1252') return text
  // Some versions of Node take windows-1252 for Latin-1, and leave the control characters.
  return text.replace(/[\x80-\x9f]/g, (character) => WESTERN[character.charCodeAt(0) - 0x80])
}

/**
 * Decodes bytes in an encoding that is known.
 * @throws TypeError if they are in another one, RangeError if there is no such encoding here
 */
export const decodeAs = (encoding: string, bytes: Uint8Array): string =>
  decodedWith(new TextDecoder(encoding, { fatal: true }), bytes)

/** Creates an error that names the first line with an unreadable character. */
function otherEncoding(encoding: string, bytes: Uint8Array, linesBefore = 0): TextError {
  const lines = new TextDecoder(encoding).decode(bytes).split(/\r\n?|\n/)
  const number = lines.findIndex((line) => line.includes('\ufffd'))
  const place = lines[number].indexOf('\ufffd')
  const excerpt = lines[number].slice(Math.max(0, place - 20), place + 20).trim()
  return new TextError(
    `is not in UTF-8 (line ${linesBefore + number + 1}: “${excerpt}”). Save it again with the encoding UTF-8; in Excel, as “CSV UTF-8”`,
  )
}

/** Matches a number with a decimal comma, as most of Europe writes it. */
const DECIMAL_COMMA = /:\s*(-?\d+),(\d+)\s*[,}\n]/
/**
 * Many editors allow comments and a trailing comma in JSON. The first group keeps texts in quotes
 * as they are.
 */
const COMMENT = /("[^"\\]*(?:\\.[^"\\]*)*")|\/\/.*|\/\*[\s\S]*?\*\//g
const LAST_COMMA = /("[^"\\]*(?:\\.[^"\\]*)*")|,(?=\s*[}\]])/g

/** Parses JSON that people may have edited. @throws TextError that names the wrong line */
export function parseJsonText(text: string): unknown {
  const plain = text.replace(COMMENT, '$1').replace(LAST_COMMA, '$1')
  try {
    return JSON.parse(plain)
  } catch (error) {
    if (plain.trim() === '') throw new TextError('is empty')
    const message = (error as Error).message.replace(/\s+/g, ' ')
    const [, whole, decimals] = DECIMAL_COMMA.exec(plain) ?? []
    if (decimals)
      throw new TextError(`is no JSON: write ${whole}.${decimals} instead of ${whole},${decimals}`)
    const [, position] = / in JSON at position (\d+)/.exec(message) ?? []
    const place =
      position === undefined ? '' : `line ${plain.slice(0, Number(position)).split('\n').length}: `
    throw new TextError(`is no JSON: ${place}${message.replace(/ in JSON at position.*/, '')}`)
  }
}
