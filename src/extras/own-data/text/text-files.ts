/*
 * Reads files with people's own texts, for both the command line and the page. Their encoding
 * follows from their content, and so does whether they are plain text at all: a letter from a word
 * processor would teach a model the names of its fonts. What cannot be read is left out, with a
 * line that says what to do.
 */

import { concatBytes } from '@noble/hashes/utils.js'
import {
  createTextStream,
  decodeAs,
  formatNameList,
  TextError,
  truncateText,
} from '../../../engine/index.ts'
import { olderEncoding } from './older-encodings.ts'

/** Why a file is not among the texts. */
type WhyNoText =
  | 'formatted'
  | 'encoding'
  | 'no text'
  | 'empty'
  | 'other name'
  | 'there already'
  | 'unreadable'

export interface LeftOutText {
  file: string
  why: WhyNoText
}

/** A file whose text can be read. */
export interface OpenedText {
  /** the text in pieces, without white space around it, and with \n after each line */
  pieces(): AsyncGenerator<string, void, void>
  /** an encoding from before Unicode, which was guessed */
  guessed: string | null
}

/** The files of a folder that count as texts. */
export const isNamedAsText = (path: string): boolean => /\.(?:txt|md)$/i.test(path)

/** Number of bytes at the beginning of a file that show what it is. */
const START_BYTES = 4_096
/** How RTF, PDF, HTML, XML and older documents of Word begin. */
const FORMATTED = /^\s*(?:\{\\rtf|%PDF-|\xd0\xcf.\xe0|<(?:!doctype|html|head|body|\?xml)\b)/i
/** What is in documents of Word, LibreOffice and Pages, and in e-books, which are ZIP files. */
const IN_DOCUMENTS =
  /\[Content_Types\]\.xml|word\/|docProps\/|mimetypeapplication\/|Index\/Document\.iwa/

const startOf = async (file: Blob) => new Uint8Array(await file.slice(0, START_BYTES).arrayBuffer())

/** Says what a file is by how it begins. Null if it may be plain text. */
export async function formatOf(file: Blob): Promise<'ZIP' | 'formatted' | null> {
  // Without byte-order marks and the NULs of UTF-16, the beginning is the same in all encodings.
  const start = String.fromCharCode(...(await startOf(file)))
    .replace(/^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '')
    .replaceAll('\0', '')
  if (start.startsWith('PK\x03\x04')) return IN_DOCUMENTS.test(start) ? 'formatted' : 'ZIP'
  return FORMATTED.test(start) ? 'formatted' : null
}

/**
 * Opens a text of any length, or says why it is none. To find the encoding, all of it is read once
 * before anybody gets a piece.
 * @param path where it is in a folder, which may contain anything, so that only .txt and .md files
 * count; without it, any name will do
 */
export async function openText(file: Blob, path?: string): Promise<OpenedText | WhyNoText> {
  try {
    const format = await formatOf(file)
    if (format === 'formatted') return format
    if (path !== undefined && !isNamedAsText(path)) return 'other name'
    return format === 'ZIP' ? 'no text' : await openPlain(file)
  } catch (error) {
    if (error instanceof DOMException) return 'unreadable'
    throw error
  }
}

async function openPlain(file: Blob): Promise<OpenedText | WhyNoText> {
  try {
    let isEmpty = true
    for await (const piece of textIn(file)) {
      if (piece.includes('\0')) return 'no text'
      isEmpty = false
    }
    return isEmpty ? 'empty' : { guessed: null, pieces: () => textIn(file) }
  } catch (error) {
    if (!(error instanceof TextError)) throw error
  }
  const lines = await linesBeyondAscii(file)
  // Pictures and other files are full of NULs.
  if (lines.includes(0) || (await startOf(file)).includes(0)) return 'no text'
  const guessed = await encodingOf(lines)
  return guessed === null ? 'encoding' : { guessed, pieces: () => textIn(file, guessed) }
}

const encodingOf = (lines: Uint8Array, language?: string) =>
  olderEncoding(lines, (encoding) => decodeAs(encoding, lines), language)

/** Guesses the encoding of a file that is not in Unicode. Null if it is unclear. */
export const guessedEncoding = async (file: Blob, language?: string): Promise<string | null> =>
  encodingOf(await linesBeyondAscii(file), language)

async function* textIn(file: Blob, encoding?: string): AsyncGenerator<string, void, void> {
  // White space that is at the end unless more text follows.
  let held = ''
  let isBegun = false
  for await (const piece of piecesIn(file.stream().pipeThrough(createTextStream(encoding)))) {
    const text = isBegun ? piece : piece.trimStart()
    const end = text.trimEnd().length
    if (end > 0) {
      yield held + text.slice(0, end)
      isBegun = true
      held = ''
    }
    held += text.slice(end)
  }
  if (isBegun) yield '\n'
}

/** Safari before 26 cannot loop over a stream. */
export async function* piecesIn<Piece>(
  stream: ReadableStream<Piece>,
): AsyncGenerator<Piece, void, void> {
  const reader = stream.getReader()
  try {
    for (let read = await reader.read(); !read.done; read = await reader.read()) yield read.value
  } finally {
    await reader.cancel()
  }
}

/** Most bytes that are compared to find an encoding. */
const COMPARED_BYTES = 65_536

/** The first lines of a file with other characters than those of ASCII. */
async function linesBeyondAscii(file: Blob): Promise<Uint8Array> {
  const found: Uint8Array[] = []
  let count = 0
  let rest = new Uint8Array()
  const add = (line: Uint8Array) => {
    if (line.every((byte) => byte < 128)) return
    found.push(line)
    count += line.length
  }
  for await (const piece of piecesIn(file.stream())) {
    rest = concatBytes(rest, piece)
    let start = 0
    for (
      let end = rest.indexOf(10);
      end >= 0 && count < COMPARED_BYTES;
      end = rest.indexOf(10, start)
    ) {
      add(rest.subarray(start, end + 1))
      start = end + 1
    }
    rest = rest.slice(start)
    if (count + rest.length >= COMPARED_BYTES) break
  }
  add(rest)
  return concatBytes(...found).subarray(0, COMPARED_BYTES)
}

const whys = {
  formatted: [
    'which has formatting. Save it as plain text (.txt)',
    'which have formatting. Save them as plain text (.txt)',
  ],
  encoding: [
    'whose encoding is unclear. Save it again with the encoding UTF-8',
    'whose encodings are unclear. Save them again with the encoding UTF-8',
  ],
  'no text': ['which is not a text file', 'which are not text files'],
  empty: ['which is empty', 'which are empty'],
  'other name': ['which is neither .txt nor .md', 'which are neither .txt nor .md'],
  unreadable: ['which cannot be read', 'which cannot be read'],
  'there already': ['whose text is there already', 'whose texts are there already'],
} satisfies Record<WhyNoText, [string, string]>

/**
 * Returns a sentence without its period for each reason to leave files out, with their names and
 * what to do.
 */
export function leftOutTextLines(leftOut: readonly LeftOutText[]): string[] {
  return Object.entries(whys).flatMap(([reason, [one, several]]) => {
    const files = leftOut.filter(({ why }) => why === reason).map(({ file }) => truncateText(file))
    return files.length === 0
      ? []
      : [`Left out ${formatNameList(files)}, ${files.length === 1 ? one : several}`]
  })
}

/** Returns such a sentence about texts whose encoding was guessed. */
export function guessedTextLines(guessed: readonly { file: string; encoding: string }[]): string[] {
  return [...new Set(guessed.map(({ encoding }) => encoding))].map((encoding) => {
    const files = guessed
      .filter((one) => one.encoding === encoding)
      .map(({ file }) => truncateText(file))
    return `Read ${formatNameList(files)} as ${encoding}, which is a guess. If letters are wrong, save ${files.length === 1 ? 'it' : 'them'} again with the encoding UTF-8`
  })
}
