import { LabError } from '../base/errors.ts'

/** A file that can be read in pieces, such as a Blob. */
export interface PieceReader {
  readonly size: number
  slice(start: number, end: number): { arrayBuffer(): Promise<ArrayBuffer> }
}

/** A file in an archive. */
export interface ZippedFile {
  /** with / between names */
  path: string
  /** length of its content in bytes */
  size: number
  /** Unpacks its content. @throws LabError `dataset` if it is damaged */
  read(): Promise<Uint8Array<ArrayBuffer>>
  /** Does the same for content that is too long to hold at once. It stops if `take` throws. */
  readInPieces(take: (piece: Uint8Array) => void): Promise<void>
}

const AHEAD_BYTES = 2 ** 20

/**
 * Lists the files of a ZIP archive, which may be larger than the memory, and unpacks those that are
 * read: `for await (const { path, read } of unpackZip('pets.zip', archive)) save(path, await
 * read())`
 * @param name how to name the archive to the user
 * @param archive a File in a page, `await openPieces(path)` on the command line
 * @throws LabError `dataset` that says what is wrong with the archive, and what to do
 */
export async function* unpackZip(
  name: string,
  archive: PieceReader,
): AsyncGenerator<ZippedFile, void, void> {
  const kind = await findArchiveKind(archive)
  if (kind && kind !== 'ZIP')
    throw new LabError('dataset', `${name}: no ZIP file, but packed as ${kind}. Unpack it first.`)
  // Loaded on demand, because most pages never see an archive.
  const { ZipReader, Reader, Uint8ArrayWriter, ...zip } = await import(
    '@zip.js/zip.js/lib/zip-core-native.js'
  )

  /**
   * Reads ahead, because each file takes three short reads, and an archive may have many thousands
   * of them.
   */
  class AheadReader extends Reader<PieceReader> {
    override size = archive.size
    private ahead = new Uint8Array()
    private start = 0

    override async readUint8Array(at: number, length: number): Promise<Uint8Array> {
      if (at < this.start || at + length > this.start + this.ahead.length) {
        this.ahead = new Uint8Array(
          await archive.slice(at, at + Math.max(length, AHEAD_BYTES)).arrayBuffer(),
        )
        this.start = at
      }
      return this.ahead.slice(at - this.start, at - this.start + length)
    }
  }

  const refuse = (cause: Error, path?: string): never => {
    const place = path === undefined ? '' : ` at ${path}`
    const known = {
      [zip.ERR_EOCDR_NOT_FOUND]: 'damaged, its end is missing. Pack or get it again',
      [zip.ERR_ENCRYPTED]: 'has a password. Unpack it first',
      [zip.ERR_ENCRYPTED_CENTRAL_DIRECTORY]: 'has a password. Unpack it first',
      [zip.ERR_UNSUPPORTED_ENCRYPTION]: 'has a password. Unpack it first',
      [zip.ERR_UNSUPPORTED_COMPRESSION]: `compressed in a way that the lab cannot read${place}. Unpack it first`,
      [zip.ERR_SPLIT_ZIP_FILE]: 'one part of an archive in several files. Unpack it first',
    }[cause.message]
    if (!kind && path === undefined)
      throw new LabError('dataset', `${name}: no ZIP file.`, { cause })
    throw new LabError(
      'dataset',
      `${name}: ${known ?? `damaged${place} (${cause.message}). Pack or get it again`}.`,
      { cause },
    )
  }

  // Checksums find what is damaged, so other differences from the format, which many programs have,
  // do not matter. Names are checked below.
  const options = { strictness: 'tolerant', checkCrc32: true, useWebWorkers: false } as const
  const entries = new ZipReader(new AheadReader(archive), options).getEntriesGenerator()
  let isEmpty = true
  for (
    let next = await entries.next().catch(refuse);
    !next.done;
    next = await entries.next().catch(refuse)
  ) {
    isEmpty = false
    const entry = next.value
    if (entry.directory) continue
    const path = pathOf(name, entry.filename)
    const read = () => entry.getData(new Uint8ArrayWriter()).catch((error) => refuse(error, path))
    const readInPieces = async (take: (piece: Uint8Array) => void) => {
      let thrown: unknown
      const write = (piece: Uint8Array) => {
        try {
          take(piece)
        } catch (error) {
          thrown = error
          throw error
        }
      }
      await entry
        .getData(new WritableStream({ write }))
        .catch((error) => (thrown ? Promise.reject(thrown) : refuse(error, path)))
    }
    yield { path, size: entry.uncompressedSize, read, readInPieces }
  }
  if (isEmpty) throw new LabError('dataset', `${name}: there is nothing in it.`)
}

/** How archives begin. */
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
export async function findArchiveKind(archive: PieceReader): Promise<string | undefined> {
  const start = String.fromCharCode(...new Uint8Array(await archive.slice(0, 512).arrayBuffer()))
  if (start.startsWith('ustar', 257)) return 'tar'
  return Object.entries(SIGNATURES).find(([, signature]) => start.startsWith(signature))?.[0]
}

/** @throws LabError `dataset` for a path that leads out of the archive */
function pathOf(archive: string, stored: string): string {
  const parts = stored.split(/[\\/]/).filter((part) => part !== '' && part !== '.')
  if (parts.includes('..'))
    throw new LabError(
      'dataset',
      `${archive}: has the file ${stored}, which would be outside of its folder.`,
    )
  return parts.join('/')
}
