/*
 * The archives of CIFAR, in the binary and in the Python version: recognizing, checking
 * and unpacking them.
 */

import { parseTar } from 'nanotar'
import { LabError } from '../../base/errors.ts'
import type { OfficialFiles } from '../dataset.ts'
import { decompress, MAX_UNPACKED_BYTES } from '../decompress.ts'
import { findArchiveKind, unpackZip } from '../zip.ts'
import {
  type CifarFormat,
  type CifarName,
  cifarFormats,
  toOfficialCifarName,
} from './cifar-formats.ts'
import { getBaseName, type ReadOptions } from './file-format.ts'

/**
 * Verifies an archive's checksum, unless `skipChecksum` is set, and returns the files of the data
 * set.
 * @throws LabError `dataset`
 */
export async function readCifarArchive(
  format: CifarFormat,
  file: File,
  { skipChecksum, onProgress }: ReadOptions = {},
): Promise<OfficialFiles> {
  const kind = await findArchiveKind(file)
  // Kaggle offers ZIP files, and some browsers unpack a downloaded .tar.gz into a .tar. Neither
  // form has a published checksum, so only the records inside are checked, later.
  if (kind === 'ZIP') return readCifarZip(format, file)
  if (kind === 'tar') {
    if (file.size > MAX_UNPACKED_BYTES)
      throw new LabError(
        'dataset',
        `${file.name}: ${file.size} bytes; allowed: at most ${MAX_UNPACKED_BYTES}. This is not ${format.title}.`,
      )
    const tar = new Uint8Array(await file.arrayBuffer())
    return pickFiles(format, file.name, listTar(file.name, tar))
  }
  if (kind && kind !== 'gzip')
    throw new LabError(
      'dataset',
      `${file.name}: packed as ${kind}; allowed: .tar.gz, .tar and .zip. Unpack it, for example with 7-Zip, and take its folder.`,
    )
  if (!skipChecksum) {
    onProgress?.('check', 0)
    // The size alone reveals an incomplete file, without reading it.
    const sha256 = findArchiveBySize(format, file.size) ? await hashFile(file) : ''
    checkArchive(format, file.name, file.size, sha256)
  }
  return unpackCifarArchive(format, file.name, file.stream(), (readBytes) =>
    onProgress?.('unpack', readBytes / file.size),
  )
}

async function readCifarZip(format: CifarFormat, file: File): Promise<OfficialFiles> {
  const neededFiles: readonly (string | null)[] = [...format.trainFiles, ...format.testFiles]
  const entries: ArchiveEntry[] = []
  let unpackedBytes = 0
  for await (const { path, size, read } of unpackZip(file.name, file)) {
    const isNeeded = neededFiles.includes(toOfficialCifarName(format, path))
    if (isNeeded) unpackedBytes += size
    if (unpackedBytes > MAX_UNPACKED_BYTES)
      throw new LabError(
        'dataset',
        `${file.name}: unpacks to more than ${MAX_UNPACKED_BYTES} bytes. This is not ${format.title}.`,
      )
    entries.push({ name: path, data: isNeeded ? await read() : undefined })
  }
  const nestedArchive = entries.find(({ name }) => /\.(tar|gz|tgz|7z)$/i.test(name))
  if (nestedArchive && unpackedBytes === 0)
    throw new LabError(
      'dataset',
      `${file.name}: has another archive in it, ${nestedArchive.name}. Unpack the ZIP file, and take that one.`,
    )
  return pickFiles(format, file.name, entries)
}

const findArchiveBySize = ({ archive, python }: CifarFormat, size: number) =>
  [archive, python.archive].find(({ bytes }) => bytes === size)

/** Recognizes the data set in an official archive by its exact size, or else by its name. */
export function recognizeCifarArchive(fileName: string, bytes: number): CifarFormat | undefined {
  const formats = Object.values(cifarFormats)
  return (
    formats.find((format) => findArchiveBySize(format, bytes)) ??
    formats.find(({ name, folders }) => isArchiveNameOf(fileName, name, folders[0]))
  )
}

function isArchiveNameOf(fileName: string, name: CifarName, folder: string): boolean {
  const lowerCaseName = fileName.toLowerCase()
  const namePattern = name === 'cifar100' ? /cifar-?100(?!\d)/ : /cifar-?10(?!\d)/
  return lowerCaseName.includes(folder) || namePattern.test(lowerCaseName)
}

/**
 * Unpacks an official archive (`.tar.gz`) and returns the files of the data set.
 * @param archiveName how to name the archive to the user
 * @param onRead called with the number of compressed bytes read so far
 * @throws LabError `dataset` that names the archive, and the byte offset where it breaks off or the
 * file that is missing
 */
export async function unpackCifarArchive(
  format: CifarFormat,
  archiveName: string,
  compressed: ReadableStream<Uint8Array<ArrayBuffer>>,
  onRead?: (readBytes: number) => void,
): Promise<OfficialFiles> {
  const tar = await decompress(archiveName, compressed, { onRead })
  return pickFiles(format, archiveName, listTar(archiveName, tar))
}

interface ArchiveEntry {
  name: string
  data?: Uint8Array
}

function listTar(archiveName: string, tar: Uint8Array): ArchiveEntry[] {
  try {
    return parseTar(tar, { filter: ({ type }) => type === 'file' })
  } catch (error) {
    throw new LabError(
      'dataset',
      `${archiveName}: the unpacked archive breaks off at byte ${tar.length}. Get it again.`,
      { cause: error },
    )
  }
}

function pickFiles(
  format: CifarFormat,
  archiveName: string,
  entries: ArchiveEntry[],
): OfficialFiles {
  const findFile = (fileName: string) => {
    const entry = entries.find(({ name }) => toOfficialCifarName(format, name) === fileName)
    if (!entry?.data) {
      const firstNames = entries.slice(0, 8).map(({ name }) => name)
      const contents = entries.length > 0 ? firstNames.join(', ') : 'nothing'
      throw new LabError(
        'dataset',
        `${archiveName}: no ${fileName} inside (found ${contents}). Expected ${format.archive.fileName} or ${format.python.archive.fileName}.`,
      )
    }
    return { name: `${archiveName}/${entry.name}`, bytes: entry.data }
  }
  return { train: format.trainFiles.map(findFile), test: format.testFiles.map(findFile) }
}

/**
 * Compares size and checksum with those of the official archive.
 * @throws LabError `dataset` that names the file and what differs
 */
export function checkArchive(
  format: CifarFormat,
  archiveName: string,
  bytes: number,
  sha256: string,
): void {
  const archiveGuessedFromName = /-py/.test(getBaseName(archiveName))
    ? format.python.archive
    : format.archive
  const archive = findArchiveBySize(format, bytes) ?? archiveGuessedFromName
  if (bytes !== archive.bytes)
    throw new LabError(
      'dataset',
      `${archiveName}: ${bytes} bytes, but the official ${archive.fileName} has ${archive.bytes}${bytes < archive.bytes ? `: cut short at byte ${bytes}` : ''}. Get it again (a re-packed archive needs --skip-checksum).`,
    )
  if (sha256 !== archive.sha256)
    throw new LabError(
      'dataset',
      `${archiveName}: sha256 of bytes 0 to ${bytes} is ${sha256}, expected ${archive.sha256}. Get it again (a re-packed archive needs --skip-checksum).`,
    )
}

async function hashFile(file: File): Promise<string> {
  const digest = await crypto.subtle.digest('SHA-256', await file.arrayBuffer())
  return Array.from(new Uint8Array(digest), (byte) => byte.toString(16).padStart(2, '0')).join('')
}
