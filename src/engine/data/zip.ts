/*
 * Reads ZIP archives with zip.js without loading them whole, and recognizes other kinds of
 * archives.
 */

import { LabError } from '../base/errors.ts'

/** A file from which byte ranges can be read, such as a Blob. */
export interface RangeReadable {
  readonly size: number
  slice(start: number, end: number): { arrayBuffer(): Promise<ArrayBuffer> }
}

/** A file in an archive. */
export interface ZippedFile {
  /** The path, with / as separator. */
  path: string
  /** The uncompressed length in bytes. */
  size: number
  /** Unpacks its content. @throws LabError `dataset` if it is damaged */
  read(): Promise<Uint8Array<ArrayBuffer>>
  /** Streams content that is too long to hold at once. It stops if `onChunk` throws. */
  readInChunks(onChunk: (chunk: Uint8Array) => void): Promise<void>
}

const READ_AHEAD_BYTES = 2 ** 20

/**
 * Lists the files of a ZIP archive, which may be larger than the memory. A file is unpacked only
 * when it is read:
 *
 *     for await (const { path, read } of unpackZip('pets.zip', archive)) save(path, await read())
 *
 * @param name the archive's name in messages to the user
 * @param archive a `File` in a page, or a reader of a file on disk on the command line
 * @throws LabError `dataset` that says what is wrong with the archive, and what to do
 */
export async function* unpackZip(
  name: string,
  archive: RangeReadable,
): AsyncGenerator<ZippedFile, void, void> {
  const archiveKind = await findArchiveKind(archive)
  if (archiveKind && archiveKind !== 'ZIP')
    throw new LabError(
      'dataset',
      `${name}: no ZIP file, but packed as ${archiveKind}. Unpack it first.`,
    )
  // Loaded on demand, because most pages never see an archive.
  const { ZipReader, Reader, Uint8ArrayWriter, ...zip } = await import(
    '@zip.js/zip.js/lib/zip-core-native.js'
  )

  /**
   * Reads ahead, because zip.js makes three short reads for each file, and an archive may have many
   * thousands of files.
   */
  class BufferedReader extends Reader<RangeReadable> {
    override size = archive.size
    private buffer = new Uint8Array()
    private bufferStart = 0

    override async readUint8Array(offset: number, length: number): Promise<Uint8Array> {
      if (offset < this.bufferStart || offset + length > this.bufferStart + this.buffer.length) {
        this.buffer = new Uint8Array(
          await archive.slice(offset, offset + Math.max(length, READ_AHEAD_BYTES)).arrayBuffer(),
        )
        this.bufferStart = offset
      }
      return this.buffer.slice(offset - this.bufferStart, offset - this.bufferStart + length)
    }
  }

  const throwZipError = (cause: Error, path?: string): never => {
    const location = path === undefined ? '' : ` at ${path}`
    const explanation = {
      [zip.ERR_EOCDR_NOT_FOUND]: 'damaged, its end is missing. Pack or get it again',
      [zip.ERR_ENCRYPTED]: 'has a password. Unpack it first',
      [zip.ERR_ENCRYPTED_CENTRAL_DIRECTORY]: 'has a password. Unpack it first',
      [zip.ERR_UNSUPPORTED_ENCRYPTION]: 'has a password. Unpack it first',
      [zip.ERR_UNSUPPORTED_COMPRESSION]: `compressed in a way that the lab cannot read${location}. Unpack it first`,
      [zip.ERR_SPLIT_ZIP_FILE]: 'one part of an archive in several files. Unpack it first',
    }[cause.message]
    if (!archiveKind && path === undefined)
      throw new LabError('dataset', `${name}: no ZIP file.`, { cause })
    throw new LabError(
      'dataset',
      `${name}: ${explanation ?? `damaged${location} (${cause.message}). Pack or get it again`}.`,
      { cause },
    )
  }

  // Many programs write archives that deviate from the format. That is tolerated, because checksums
  // still detect damage. Paths are checked below.
  const options = { strictness: 'tolerant', checkCrc32: true, useWebWorkers: false } as const
  const entries = new ZipReader(new BufferedReader(archive), options).getEntriesGenerator()
  let isEmpty = true
  while (true) {
    const next = await entries.next().catch(throwZipError)
    if (next.done) break
    isEmpty = false
    const entry = next.value
    if (entry.directory) continue
    const path = normalizeEntryPath(name, entry.filename)
    const read = () =>
      entry.getData(new Uint8ArrayWriter()).catch((error) => throwZipError(error, path))
    const readInChunks = async (onChunk: (chunk: Uint8Array) => void) => {
      let callbackError: unknown // kept apart from zip.js's errors, which mean damage
      const write = (chunk: Uint8Array) => {
        try {
          onChunk(chunk)
        } catch (error) {
          callbackError = error
          throw error
        }
      }
      await entry
        .getData(new WritableStream({ write }))
        .catch((error) =>
          callbackError ? Promise.reject(callbackError) : throwZipError(error, path),
        )
    }
    yield { path, size: entry.uncompressedSize, read, readInChunks }
  }
  if (isEmpty) throw new LabError('dataset', `${name}: there is nothing in it.`)
}

const TAR_HEADER_BYTES = 512
const TAR_SIGNATURE_OFFSET = 257

/** The magic bytes with which archives begin. */
const SIGNATURES = {
  ZIP: 'PK',
  gzip: '\x1f\x8b',
  bzip2: 'BZh',
  xz: '\xfd7zXZ',
  Zstandard: '\x28\xb5\x2f\xfd',
  RAR: 'Rar!',
  '7z': '7z\xbc\xaf',
}

/** Recognizes the usual archives by their first bytes. */
export async function findArchiveKind(archive: RangeReadable): Promise<string | undefined> {
  const headerBytes = new Uint8Array(await archive.slice(0, TAR_HEADER_BYTES).arrayBuffer())
  const header = String.fromCharCode(...headerBytes)
  if (header.startsWith('ustar', TAR_SIGNATURE_OFFSET)) return 'tar'
  for (const [kind, signature] of Object.entries(SIGNATURES))
    if (header.startsWith(signature)) return kind
  return undefined
}

/**
 * Returns an entry's path with / as separator.
 * @throws LabError `dataset` for a path that leads out of the archive
 */
function normalizeEntryPath(archiveName: string, storedPath: string): string {
  const parts = storedPath.split(/[\\/]/).filter((part) => part !== '' && part !== '.')
  if (parts.includes('..'))
    throw new LabError(
      'dataset',
      `${archiveName}: has the file ${storedPath}, which would be outside of its folder.`,
    )
  return parts.join('/')
}
