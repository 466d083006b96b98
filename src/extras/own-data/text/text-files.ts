/*
 * Reads the user's text files, for both the command line and the page. The content shows whether a
 * file is plain text at all: a document from a word processor would teach a model the names of its
 * fonts. Unusable files are left out, with advice for the user.
 */

import { createTextStream, formatNameList, TextError, truncateText } from '../../../engine/index.ts'

/**
 * Why a file is left out. 'other name' is an unsupported extension, and 'there already' a
 * duplicate.
 */
type TextRejection =
  'formatted' | 'encoding' | 'no text' | 'empty' | 'other name' | 'there already' | 'unreadable'

export interface LeftOutText {
  file: string
  reason: TextRejection
}

/** A file whose text can be read. */
export interface OpenedText {
  /** Streams the text in chunks, trimmed at both ends, with a line feed after each line. */
  readChunks(): AsyncGenerator<string, void, void>
}

/** The files of a folder that count as texts. */
export const hasTextExtension = (path: string): boolean => /\.(?:txt|md)$/i.test(path)

/** Number of bytes at the beginning of a file that show what it is. */
const START_BYTES = 4_096
/** How RTF, PDF, HTML, XML and older documents of Word begin. */
const FORMATTED_START_PATTERN =
  /^\s*(?:\{\\rtf|%PDF-|\xd0\xcf.\xe0|<(?:!doctype|html|head|body|\?xml)\b)/i
/** Entries that mark a ZIP file as a document of Word, LibreOffice or Pages, or as an e-book. */
const DOCUMENT_ENTRY_PATTERN =
  /\[Content_Types\]\.xml|word\/|docProps\/|mimetypeapplication\/|Index\/Document\.iwa/

const readFileStart = async (file: Blob) =>
  new Uint8Array(await file.slice(0, START_BYTES).arrayBuffer())

/** Detects the format of a file from its first bytes. Returns null if it may be plain text. */
export async function detectFileFormat(file: Blob): Promise<'ZIP' | 'formatted' | null> {
  // Without byte-order marks and the NULs of UTF-16, the beginning is the same in all encodings.
  const start = String.fromCharCode(...(await readFileStart(file)))
    .replace(/^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '')
    .replaceAll('\0', '')
  if (start.startsWith('PK\x03\x04'))
    return DOCUMENT_ENTRY_PATTERN.test(start) ? 'formatted' : 'ZIP'
  return FORMATTED_START_PATTERN.test(start) ? 'formatted' : null
}

/**
 * Opens a text file of any length, or returns why it is unusable. The whole file is read once
 * first, to check its encoding.
 * @param path given for a file in a folder, where only .txt and .md files count. Without it, any
 * name is accepted
 */
export async function openTextFile(file: Blob, path?: string): Promise<OpenedText | TextRejection> {
  try {
    const format = await detectFileFormat(file)
    if (format === 'formatted') return format
    if (path !== undefined && !hasTextExtension(path)) return 'other name'
    return format === 'ZIP' ? 'no text' : await openPlainText(file)
  } catch (error) {
    if (error instanceof DOMException) return 'unreadable'
    throw error
  }
}

async function openPlainText(file: Blob): Promise<OpenedText | TextRejection> {
  try {
    let isEmpty = true
    for await (const chunk of streamTrimmedText(file)) {
      if (chunk.includes('\0')) return lacksByteOrderMark(chunk) ? 'encoding' : 'no text'
      isEmpty = false
    }
    return isEmpty ? 'empty' : { readChunks: () => streamTrimmedText(file) }
  } catch (error) {
    if (!(error instanceof TextError)) throw error
    // Images and other binary files are full of NULs.
    return (await readFileStart(file)).includes(0) ? 'no text' : 'encoding'
  }
}

/** Whether text that was read as UTF-8 looks like UTF-16, which has a NUL behind each line end. */
export const lacksByteOrderMark = (text: string): boolean => /\n\0[^\0]/.test(text)

async function* streamTrimmedText(file: Blob): AsyncGenerator<string, void, void> {
  // White space is held back until more text follows, so that the end is trimmed.
  let pendingWhitespace = ''
  let hasText = false
  for await (const chunk of iterateStream(file.stream().pipeThrough(createTextStream()))) {
    const text = hasText ? chunk : chunk.trimStart()
    const end = text.trimEnd().length
    if (end > 0) {
      yield pendingWhitespace + text.slice(0, end)
      hasText = true
      pendingWhitespace = ''
    }
    pendingWhitespace += text.slice(end)
  }
  if (hasText) yield '\n'
}

/** Iterates over a stream, which Safari before 26 cannot do natively. */
export async function* iterateStream<Chunk>(
  stream: ReadableStream<Chunk>,
): AsyncGenerator<Chunk, void, void> {
  const reader = stream.getReader()
  try {
    for (let result = await reader.read(); !result.done; result = await reader.read())
      yield result.value
  } finally {
    await reader.cancel()
  }
}

/** The clause for each reason, in the singular and in the plural. */
const REJECTION_CLAUSES = {
  formatted: [
    'which has formatting. Save it as plain text (.txt)',
    'which have formatting. Save them as plain text (.txt)',
  ],
  encoding: [
    'which is not in UTF-8. Save it again with the encoding UTF-8',
    'which are not in UTF-8. Save them again with the encoding UTF-8',
  ],
  'no text': ['which is not a text file', 'which are not text files'],
  empty: ['which is empty', 'which are empty'],
  'other name': ['which is neither .txt nor .md', 'which are neither .txt nor .md'],
  unreadable: ['which cannot be read', 'which cannot be read'],
  'there already': ['whose text is there already', 'whose texts are there already'],
} satisfies Record<TextRejection, [string, string]>

/**
 * Returns a sentence without its period for each reason to leave files out, with their names and
 * what to do.
 */
export function describeLeftOutTexts(leftOut: readonly LeftOutText[]): string[] {
  return Object.entries(REJECTION_CLAUSES).flatMap(([rejection, [singular, plural]]) => {
    const files = leftOut
      .filter(({ reason }) => reason === rejection)
      .map(({ file }) => truncateText(file))
    return files.length === 0
      ? []
      : [`Left out ${formatNameList(files)}, ${files.length === 1 ? singular : plural}`]
  })
}
