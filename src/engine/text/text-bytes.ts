/*
 * Turns the bytes of a file into text, as the Encoding Standard does: a byte-order mark names the
 * encoding, and without one it is UTF-8. Other encodings are refused, because a file does not say
 * which one it has, and a wrong guess would garble it.
 */

import { getBOMEncoding } from '@exodus/bytes/encoding-browser.js'

/**
 * Thrown for bytes that are not text. The message completes a sentence that begins with the name of
 * the file.
 */
export class TextError extends Error {
  readonly kind = 'text'
}

export const SAVE_AS_UTF8 = 'Save it again with the encoding UTF-8; in Excel, as “CSV UTF-8”'

/** An error quotes this many characters on each side of an unreadable one. */
const EXCERPT_RADIUS = 20

/** Creates a decoder that throws at a wrong byte. */
export const createTextDecoder = (fileStart: Uint8Array) =>
  new TextDecoder(getBOMEncoding(fileStart) ?? 'utf-8', { fatal: true })

const withLineFeeds = (text: string) => text.replace(/\r\n?/g, '\n')

/**
 * Returns the text in a file. Lines end with \n.
 * @throws TextError for other encodings, and for what is no text
 */
export function decodeText(bytes: Uint8Array): string {
  const decoder = createTextDecoder(bytes)
  let text: string
  try {
    text = decoder.decode(bytes)
  } catch {
    throw createEncodingError(decoder.encoding, bytes)
  }
  if (text.includes('\0'))
    throw new TextError(`has NUL characters, so it is no text or not in UTF-8. ${SAVE_AS_UTF8}`)
  return withLineFeeds(text)
}

/**
 * Does the same as decodeText for files that are too long to be read at once. The text comes in
 * pieces, as the bytes do, and the first piece has the byte-order mark. The stream fails with a
 * TextError. A character that is cut off at the end becomes \ufffd, and NULs stay, because a power
 * cut can leave some at the end of a file.
 */
export function createTextStream(): TransformStream<Uint8Array<ArrayBuffer>, string> {
  let decoder: ReturnType<typeof createTextDecoder> | undefined
  // The \n after a \r may be in the next piece.
  let pendingCarriageReturn = ''
  let lineCount = 0
  return new TransformStream({
    transform(piece, controller) {
      decoder ??= createTextDecoder(piece)
      let text: string
      try {
        text = pendingCarriageReturn + decoder.decode(piece, { stream: true })
      } catch {
        throw createEncodingError(decoder.encoding, piece, lineCount)
      }
      pendingCarriageReturn = text.endsWith('\r') ? '\r' : ''
      text = withLineFeeds(text.slice(0, text.length - pendingCarriageReturn.length))
      for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) lineCount++
      if (text !== '') controller.enqueue(text)
    },
    flush(controller) {
      if (pendingCarriageReturn) controller.enqueue('\n')
      try {
        decoder?.decode()
      } catch {
        controller.enqueue('\ufffd')
      }
    },
  })
}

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
    `is not in UTF-8 (line ${linesBefore + lineIndex + 1}: “${excerpt}”). ${SAVE_AS_UTF8}`,
  )
}
