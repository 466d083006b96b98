import { openAsBlob } from 'node:fs'
import { stat } from 'node:fs/promises'
import path from 'node:path'
import { createProgressLine } from '../../../../cli/system/progress.ts'
import { openRangeReader } from '../../../../cli/system/read-files.ts'
import {
  createPassageSplitter,
  LabError,
  MAX_CLASSES,
  truncateText,
  unpackZip,
} from '../../../../engine/index.ts'
import { isSystemFile } from '../../images/image-folder.ts'
import {
  describeLeftOutTexts,
  detectFileFormat,
  hasTextExtension,
  type LeftOutText,
  openTextFile,
} from '../../text/text-files.ts'
import { listFiles } from '../images/list-files.ts'

/*
 * Reads the texts in a folder, a ZIP file or a single file, and groups them by author: each
 * top-level file or subfolder is one. The texts may exceed the longest string and half of the
 * memory, so each file is streamed into passages, the tokenized training sequences of fixed length.
 */

export const TEXT_LOCATION_HELP =
  'a text file, or a folder or ZIP file with a .txt or .md file, or a subfolder, for each author'
/** The limit for all files together. Training takes about three times as much memory. */
const MAX_TOTAL_BYTES = 2_000_000_000
/** Files that must be unpacked. For all but ZIP files, the user has to do that. */
const ARCHIVE_NAME_PATTERN = /\.(?:zip|tar|t?gz|tar\.\w+|7z|rar)$/i
/** Reading more than this takes long enough to show progress. */
const MIN_BYTES_FOR_PROGRESS = 50_000_000

export interface Author {
  name: string
  /** the concatenated passages, in several chunks */
  passages: Uint8Array[]
  /** the total length of the passages */
  bytes: number
}

interface AuthorListing {
  /** the authors with at least one passage, sorted by name */
  authors: Author[]
  /** Whether the user has named a single file, which may have many authors. */
  isOneFile: boolean
  /** sentences about what was left out or guessed */
  notes: string[]
}

interface TextSource {
  /** with / between names */
  path: string
  size: number
  open(): Promise<Blob>
}

/** @throws LabError `dataset` if there is no text to learn from */
export async function readAuthors(location: string): Promise<AuthorListing> {
  const { sources, isOneFile } = await listTextSources(location).catch((error: Error) => {
    throw error instanceof LabError
      ? error
      : new LabError(
          'dataset',
          `${location} cannot be read (${error.message}); expected ${TEXT_LOCATION_HELP}`,
        )
  })
  const totalBytes = sources.reduce(
    (sum, { path, size }) => sum + (isOneFile || hasTextExtension(path) ? size : 0),
    0,
  )
  if (totalBytes > MAX_TOTAL_BYTES) {
    const [actualSize, maxSize] = [totalBytes, MAX_TOTAL_BYTES].map(
      (bytes) => `${Math.ceil(bytes / 1e6).toLocaleString('en-US')} MB`,
    )
    throw new LabError(
      'dataset',
      `${location} has ${actualSize} of files; ${maxSize} of text are the most. Name a part of it`,
    )
  }
  const progress = totalBytes > MIN_BYTES_FOR_PROGRESS ? createProgressLine('texts') : null
  const leftOut: LeftOutText[] = []
  // An author's `write` takes the next chunk of text, and returns the passages that it completes.
  const authors = new Map<string, Author & { write: ReturnType<typeof createPassageSplitter> }>()
  /** Everyone who has a text or a document, even an unusable one. */
  const allAuthorNames = new Set<string>()
  let readBytes = 0
  for (const { path: file, open } of sources) {
    const text = await openTextFile(await open(), isOneFile ? undefined : file)
    const name = file.includes('/') ? file.slice(0, file.indexOf('/')) : path.parse(file).name
    // `openTextFile` returns a string as the reason why a file is unusable. 'other name' means that
    // it is not named like a text.
    if (text !== 'other name') allAuthorNames.add(name)
    if (typeof text === 'string') leftOut.push({ file, reason: text })
    else {
      const author = authors.get(name) ?? {
        name,
        passages: [],
        bytes: 0,
        write: createPassageSplitter(),
      }
      authors.set(name, author)
      for await (const chunk of text.readChunks()) {
        addPassages(author, author.write(chunk))
        readBytes += chunk.length
        progress?.update('reading', Math.min(1, readBytes / totalBytes), `${name}`)
      }
    }
  }
  for (const author of authors.values()) addPassages(author, author.write('', /* isLast */ true))
  const usableAuthors = [...authors.values()].filter(({ bytes }) => bytes > 0)
  const tooShortAuthors = [...authors.values()].flatMap(({ name, bytes }) =>
    bytes === 0 ? [truncateText(name)] : [],
  )
  const unreadableAuthors = [...allAuthorNames]
    .filter((name) => !authors.has(name))
    .map(truncateText)
  const notes = [
    ...describeLeftOutTexts(leftOut),
    ...(tooShortAuthors.length > 0
      ? [
          `Left out ${tooShortAuthors.join(', ')}, whose texts are shorter than a passage, which is about 500 characters`,
        ]
      : []),
    ...(unreadableAuthors.length > 0
      ? [`So nothing is learned from ${unreadableAuthors.join(', ')}`]
      : []),
  ]
  if (usableAuthors.length === 0)
    throw new LabError(
      'dataset',
      [`${location} has no texts; expected ${TEXT_LOCATION_HELP}`, ...notes].join('. '),
    )
  if (usableAuthors.length > MAX_CLASSES)
    throw new LabError(
      'dataset',
      `${location} has texts of ${usableAuthors.length} authors; ${MAX_CLASSES} are the most`,
    )
  return { authors: usableAuthors, isOneFile, notes }
}

function addPassages(author: Author, passages: Uint8Array): void {
  if (passages.length === 0) return
  author.passages.push(passages)
  author.bytes += passages.length
}

/**
 * Lists what is in a ZIP file, as if it were the folder that was packed.
 * @throws LabError `dataset` for a damaged one, and for archives of other kinds
 */
async function listZipEntries(location: string): Promise<TextSource[]> {
  const sources: TextSource[] = []
  for await (const { path, size, read } of unpackZip(location, await openRangeReader(location)))
    if (!isSystemFile(path))
      sources.push({ path, size, open: async () => new Blob([await read()]) })
  // Most programs pack the folder itself, too.
  const [outerFolder] = (sources.at(0)?.path ?? '').split('/')
  const isWrapped = sources.every(({ path }) => path.startsWith(`${outerFolder}/`))
  const unwrappedSources = sources.map((source) =>
    isWrapped ? { ...source, path: source.path.slice(outerFolder.length + 1) } : source,
  )
  return unwrappedSources.sort((a, b) => (a.path < b.path ? -1 : 1))
}

/**
 * Lists the files that the user has named, sorted.
 * @throws LabError `dataset`, and the system's errors for files that cannot be read
 */
async function listTextSources(
  location: string,
): Promise<{ sources: TextSource[]; isOneFile: boolean }> {
  const toSource = async (path: string, file: string): Promise<TextSource> => ({
    path,
    size: (await stat(file)).size,
    open: () => openAsBlob(file),
  })
  if ((await stat(location)).isFile()) {
    if (
      ARCHIVE_NAME_PATTERN.test(location) ||
      (await detectFileFormat(await openAsBlob(location))) === 'ZIP'
    )
      return { sources: await listZipEntries(location), isOneFile: false }
    return { sources: [await toSource(path.basename(location), location)], isOneFile: true }
  }
  const { files } = await listFiles(location)
  return {
    sources: await Promise.all(
      files.sort().map((file) => toSource(file, path.join(location, file))),
    ),
    isOneFile: false,
  }
}
