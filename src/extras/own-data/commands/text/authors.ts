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
import { isOfSystem } from '../../images/image-folder.ts'
import {
  formatOf,
  guessedTextLines,
  isNamedAsText,
  type LeftOutText,
  leftOutTextLines,
  openText,
} from '../../text/text-files.ts'
import { listFiles } from '../images/list-files.ts'

/*
 * Reads the texts in a folder, a ZIP file or a single file, and says who has written them. They may
 * be larger than the longest string, and than half of the memory, so each file is turned into
 * passages piece by piece.
 */

/** What the user can name. */
export const WHERE =
  'a text file, or a folder or ZIP file with a .txt or .md file, or a subfolder, for each author'
/** Most bytes of all files together. Training takes about three times as much memory. */
const MAX_BYTES = 2_000_000_000
/** Files that must be unpacked. For all but ZIP files, the user has to do that. */
const ARCHIVE = /\.(?:zip|tar|t?gz|tar\.\w+|7z|rar)$/i
/** Reading more than this takes long enough to show progress. */
const LONG_BYTES = 50_000_000

export interface Author {
  name: string
  /** one behind the other, in several pieces */
  passages: Uint8Array[]
  /** length of all passages */
  bytes: number
}

interface Found {
  /** those with at least one passage, by name */
  authors: Author[]
  /** Whether the user has named a single file, which may have many authors. */
  isOneFile: boolean
  /** sentences about what was left out or guessed */
  notes: string[]
}

interface Source {
  /** with / between names */
  path: string
  size: number
  open(): Promise<Blob>
}

/** @throws LabError `dataset` if there is no text to learn from */
export async function readAuthors(place: string): Promise<Found> {
  const { sources, isOneFile } = await sourcesIn(place).catch((error: Error) => {
    throw error instanceof LabError
      ? error
      : new LabError('dataset', `${place} cannot be read (${error.message}); expected ${WHERE}`)
  })
  const total = sources.reduce(
    (sum, { path, size }) => sum + (isOneFile || isNamedAsText(path) ? size : 0),
    0,
  )
  if (total > MAX_BYTES) {
    const [has, most] = [total, MAX_BYTES].map(
      (bytes) => `${Math.ceil(bytes / 1e6).toLocaleString('en-US')} MB`,
    )
    throw new LabError(
      'dataset',
      `${place} has ${has} of files; ${most} of text are the most. Name a part of it`,
    )
  }
  const progress = total > LONG_BYTES ? createProgressLine('texts') : null
  const leftOut: LeftOutText[] = []
  const guessed: { file: string; encoding: string }[] = []
  const authors = new Map<string, Author & { write: ReturnType<typeof createPassageSplitter> }>()
  /** everyone who has a text or document */
  const names = new Set<string>()
  let readBytes = 0
  for (const { path: file, open } of sources) {
    const text = await openText(await open(), isOneFile ? undefined : file)
    const name = file.includes('/') ? file.slice(0, file.indexOf('/')) : path.parse(file).name
    if (text !== 'other name') names.add(name)
    if (typeof text === 'string') leftOut.push({ file, why: text })
    else {
      if (text.guessed !== null) guessed.push({ file, encoding: text.guessed })
      const author = authors.get(name) ?? {
        name,
        passages: [],
        bytes: 0,
        write: createPassageSplitter(),
      }
      authors.set(name, author)
      for await (const piece of text.pieces()) {
        add(author, author.write(piece))
        readBytes += piece.length
        progress?.update('reading', Math.min(1, readBytes / total), `${name}`)
      }
    }
  }
  for (const author of authors.values()) add(author, author.write('', true))
  const found = [...authors.values()].filter(({ bytes }) => bytes > 0)
  const short = [...authors.values()].flatMap(({ name, bytes }) =>
    bytes === 0 ? [truncateText(name)] : [],
  )
  const silent = [...names].filter((name) => !authors.has(name)).map(truncateText)
  const notes = [
    ...leftOutTextLines(leftOut),
    ...guessedTextLines(guessed),
    ...(short.length > 0
      ? [
          `Left out ${short.join(', ')}, whose texts are shorter than a passage, which is about 500 characters`,
        ]
      : []),
    ...(silent.length > 0 ? [`So nothing is learned from ${silent.join(', ')}`] : []),
  ]
  if (found.length === 0)
    throw new LabError('dataset', [`${place} has no texts; expected ${WHERE}`, ...notes].join('. '))
  if (found.length > MAX_CLASSES)
    throw new LabError(
      'dataset',
      `${place} has texts of ${found.length} authors; ${MAX_CLASSES} are the most`,
    )
  return { authors: found, isOneFile, notes }
}

function add(author: Author, passages: Uint8Array): void {
  if (passages.length === 0) return
  author.passages.push(passages)
  author.bytes += passages.length
}

/**
 * Lists what is in a ZIP file, as if it were the folder that was packed.
 * @throws LabError `dataset` for a damaged one, and for archives of other kinds
 */
async function packedIn(place: string): Promise<Source[]> {
  const sources: Source[] = []
  for await (const { path, size, read } of unpackZip(place, await openRangeReader(place)))
    if (!isOfSystem(path)) sources.push({ path, size, open: async () => new Blob([await read()]) })
  // Most programs pack the folder itself, too.
  const [outer] = (sources.at(0)?.path ?? '').split('/')
  const isWrapped = sources.every(({ path }) => path.startsWith(`${outer}/`))
  const within = sources.map((source) =>
    isWrapped ? { ...source, path: source.path.slice(outer.length + 1) } : source,
  )
  return within.sort((a, b) => (a.path < b.path ? -1 : 1))
}

/**
 * Lists the files that the user has named, sorted.
 * @throws LabError `dataset`, and the system's errors for files that cannot be read
 */
async function sourcesIn(place: string): Promise<{ sources: Source[]; isOneFile: boolean }> {
  const sourceOf = async (path: string, file: string): Promise<Source> => ({
    path,
    size: (await stat(file)).size,
    open: () => openAsBlob(file),
  })
  if ((await stat(place)).isFile()) {
    if (ARCHIVE.test(place) || (await formatOf(await openAsBlob(place))) === 'ZIP')
      return { sources: await packedIn(place), isOneFile: false }
    return { sources: [await sourceOf(path.basename(place), place)], isOneFile: true }
  }
  const { files } = await listFiles(place)
  return {
    sources: await Promise.all(files.sort().map((file) => sourceOf(file, path.join(place, file)))),
    isOneFile: false,
  }
}
