/*
 * Writes and reads uncompressed ZIP files of any size (with Zip64), piece by piece. The lab has its
 * own code for this because checkpoints are written again and again during training: zip.js, which
 * reads the archives that users bring, copies every array and takes five times as long. Section
 * numbers and offsets are from https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT
 */

import type { RangeReadable } from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'

const LOCAL_HEADER_SIGNATURE = 0x04034b50
const DESCRIPTOR_SIGNATURE = 0x08074b50
const DIRECTORY_ENTRY_SIGNATURE = 0x02014b50
const DIRECTORY_END_SIGNATURE = 0x06054b50
const ZIP64_END_SIGNATURE = 0x06064b50
const ZIP64_LOCATOR_SIGNATURE = 0x07064b50
/** The id of the extra field with 8-byte numbers. */
const ZIP64_EXTRA_ID = 1
const BASIC_VERSION = 20
const ZIP64_VERSION = 45
/** Flag for an entry whose checksum and sizes follow its content. */
const DESCRIPTOR_FOLLOWS_FLAG = 8
const UTF8_NAME_FLAG = 0x800

// The lengths of the records, without their names, extra fields and comments.
const LOCAL_HEADER_BYTES = 30
const DIRECTORY_ENTRY_BYTES = 46
const DIRECTORY_END_BYTES = 22
const ZIP64_END_BYTES = 56
const ZIP64_LOCATOR_BYTES = 20

/** The largest number in a field of 2 or 4 bytes. Larger ones need a Zip64 field. */
const MAX_IN_FIELD = { 2: 0xffff, 4: 0xffffffff }

interface ZipEntry {
  /** Length of the content in bytes, less than 4 GiB. */
  size: number
  crc: number
  /** Offset of the entry's header in the file. */
  offset: number
}

/** Writes the file, which consists of all pieces that `add` and `end` return, in this order. */
export class ZipWriter {
  private readonly entries: { name: Uint8Array<ArrayBuffer>; entry: ZipEntry }[] = []
  private readonly encoder = new TextEncoder()
  private readonly dosDateTime: number
  private writtenBytes = 0

  /** @param zip64Threshold from this offset on, offsets take 8 bytes; tests lower it */
  constructor(
    private readonly zip64Threshold: number = MAX_IN_FIELD[4],
    time = new Date(),
  ) {
    this.dosDateTime = toDosDateTime(time)
  }

  /** Returns the pieces of one entry. They hold the contents themselves, not copies. */
  add(
    name: string,
    ...contents: Uint8Array<ArrayBuffer>[]
  ): { pieces: Uint8Array<ArrayBuffer>[]; crc: number } {
    const nameBytes = this.encoder.encode(name)
    const offset = this.writtenBytes
    const crc = contents.reduce((previousCrc, content) => crc32(content, previousCrc), 0)
    const size = contents.reduce((sum, { length }) => sum + length, 0)
    this.entries.push({ name: nameBytes, entry: { size, crc, offset } })
    // Sections 4.3.7 and 4.3.9.
    const header = packFields(
      [4, LOCAL_HEADER_SIGNATURE],
      [2, BASIC_VERSION],
      ...this.listCommonFields(nameBytes, 0, 0),
      [2, nameBytes.length],
      [2, 0], // length of the extra field
      nameBytes,
    )
    const pieces = [
      header,
      ...contents,
      packFields([4, DESCRIPTOR_SIGNATURE], [4, crc], [4, size], [4, size]),
    ]
    this.writtenBytes += pieces.reduce((sum, { length }) => sum + length, 0)
    return { pieces, crc }
  }

  /** Returns the central directory and the records that end the file. */
  end(): Uint8Array<ArrayBuffer>[] {
    const start = this.writtenBytes
    const directory = this.entries.map(({ name, entry }) => this.packDirectoryEntry(name, entry))
    const size = directory.reduce((sum, { length }) => sum + length, 0)
    const count = this.entries.length
    const needsZip64 = start + size >= this.zip64Threshold || count >= MAX_IN_FIELD[2]
    if (!needsZip64) return [...directory, packDirectoryEnd({ count, size, start })]
    // The largest values refer a reader to the Zip64 record.
    const zip64Placeholder = {
      count: MAX_IN_FIELD[2],
      size: MAX_IN_FIELD[4],
      start: MAX_IN_FIELD[4],
    }
    return [
      ...directory,
      ...packZip64End({ count, size, start }),
      packDirectoryEnd(zip64Placeholder),
    ]
  }

  /** Sections 4.3.12 and 4.5.3. */
  private packDirectoryEntry(
    name: Uint8Array,
    { size, crc, offset }: ZipEntry,
  ): Uint8Array<ArrayBuffer> {
    const needsZip64 = offset >= this.zip64Threshold
    const extra = needsZip64 ? packFields([2, ZIP64_EXTRA_ID], [2, 8], [8, offset]) : packFields()
    return packFields(
      [4, DIRECTORY_ENTRY_SIGNATURE],
      [2, BASIC_VERSION], // version of the writer
      [2, needsZip64 ? ZIP64_VERSION : BASIC_VERSION], // version that a reader needs
      ...this.listCommonFields(name, crc, size),
      [2, name.length],
      [2, extra.length],
      [2, 0], // length of the comment
      [2, 0], // disk number
      [2, 0], // internal attributes
      [4, 0], // external attributes
      [4, needsZip64 ? MAX_IN_FIELD[4] : offset],
      name,
      extra,
    )
  }

  /** Returns the fields that both headers of an entry have in common. */
  private listCommonFields(name: Uint8Array, crc: number, size: number): Field[] {
    const isAscii = name.every((byte) => byte < 128)
    return [
      [2, DESCRIPTOR_FOLLOWS_FLAG | (isAscii ? 0 : UTF8_NAME_FLAG)],
      [2, 0], // no compression
      [4, this.dosDateTime],
      [4, crc],
      [4, size], // compressed
      [4, size], // uncompressed
    ]
  }
}

/** Packs a time into the 32 bits of MS-DOS (section 4.4.6). */
function toDosDateTime(time: Date): number {
  const date = ((time.getFullYear() - 1980) << 9) | ((time.getMonth() + 1) << 5) | time.getDate()
  const timeOfDay = (time.getHours() << 11) | (time.getMinutes() << 5) | (time.getSeconds() >> 1)
  return ((date << 16) | timeOfDay) >>> 0
}

/** The central directory's number of entries, its length in bytes and its offset in the file. */
interface DirectoryLocation {
  count: number
  size: number
  start: number
}

/** Section 4.3.16. */
const packDirectoryEnd = ({ count, size, start }: DirectoryLocation) =>
  packFields(
    [4, DIRECTORY_END_SIGNATURE],
    [2, 0], // number of this disk
    [2, 0], // disk with the directory
    [2, count], // on this disk
    [2, count], // on all disks
    [4, size],
    [4, start],
    [2, 0], // length of the comment
  )

/** Returns the Zip64 end record and its locator (sections 4.3.14 and 4.3.15). */
const packZip64End = ({ count, size, start }: DirectoryLocation) => [
  packFields(
    [4, ZIP64_END_SIGNATURE],
    [8, ZIP64_END_BYTES - 12], // length of the record after this field
    [2, ZIP64_VERSION], // version of the writer
    [2, ZIP64_VERSION], // version that a reader needs
    [4, 0], // number of this disk
    [4, 0], // disk with the directory
    [8, count], // on this disk
    [8, count], // on all disks
    [8, size],
    [8, start],
  ),
  packFields(
    [4, ZIP64_LOCATOR_SIGNATURE],
    [4, 0], // disk with the end record
    [8, start + size], // offset of the end record
    [4, 1], // number of disks
  ),
]

/** A little-endian number with its width in bytes. */
type Field = readonly [bytes: 2 | 4 | 8, value: number]

function packFields(...parts: readonly (Field | Uint8Array)[]): Uint8Array<ArrayBuffer> {
  const countBytes = (part: Field | Uint8Array) =>
    part instanceof Uint8Array ? part.length : part[0]
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + countBytes(part), 0))
  const view = new DataView(bytes.buffer)
  let offset = 0
  for (const part of parts) {
    if (part instanceof Uint8Array) bytes.set(part, offset)
    else {
      const [width, value] = part
      if (width === 8) view.setBigUint64(offset, BigInt(value), true)
      else if (width === 4) view.setUint32(offset, value, true)
      else view.setUint16(offset, value, true)
    }
    offset += countBytes(part)
  }
  return bytes
}

/**
 * Finds the uncompressed entries of a zip file, by name.
 * @throws RangeError if the file is not a complete zip
 */
export async function readZipDirectory(file: RangeReadable): Promise<Map<string, ZipEntry>> {
  const { count, size, start } = await locateDirectory(file)
  const entries = new Map<string, ZipEntry>()
  const decoder = new TextDecoder()
  const directory = await readRange(file, start, start + size)
  for (let i = 0, offset = 0; i < count; i++) {
    if (directory.getUint32(offset, true) !== DIRECTORY_ENTRY_SIGNATURE)
      throw new RangeError('the directory of the zip is damaged')
    const isCompressed = directory.getUint16(offset + 10, true) !== 0
    const nameLength = directory.getUint16(offset + 28, true)
    const extraLength = directory.getUint16(offset + 30, true)
    const commentLength = directory.getUint16(offset + 32, true)
    const nameStart = offset + DIRECTORY_ENTRY_BYTES
    const name = decoder.decode(new Uint8Array(directory.buffer, nameStart, nameLength))
    const entry = {
      crc: directory.getUint32(offset + 16, true),
      size: directory.getUint32(offset + 24, true),
      offset: directory.getUint32(offset + 42, true),
    }
    if (entry.offset === MAX_IN_FIELD[4])
      entry.offset = readZip64Offset(directory, nameStart + nameLength, extraLength)
    // Compressed entries are ignored, because a small file could fill the memory with them.
    if (!isCompressed) entries.set(name, entry)
    offset = nameStart + nameLength + extraLength + commentLength
  }
  return entries
}

/** Reads the end record, which a comment may follow, and the Zip64 end record if there is one. */
async function locateDirectory(file: RangeReadable): Promise<DirectoryLocation> {
  const tailStart = Math.max(0, file.size - DIRECTORY_END_BYTES - MAX_IN_FIELD[2])
  const tail = await readRange(file, tailStart, file.size)
  let endRecordOffset = tail.byteLength - DIRECTORY_END_BYTES
  while (endRecordOffset >= 0 && tail.getUint32(endRecordOffset, true) !== DIRECTORY_END_SIGNATURE)
    endRecordOffset--
  if (endRecordOffset < 0) throw new RangeError('the end of the zip is missing')
  const locatorOffset = endRecordOffset - ZIP64_LOCATOR_BYTES
  if (locatorOffset < 0 || tail.getUint32(locatorOffset, true) !== ZIP64_LOCATOR_SIGNATURE)
    return {
      count: tail.getUint16(endRecordOffset + 10, true),
      size: tail.getUint32(endRecordOffset + 12, true),
      start: tail.getUint32(endRecordOffset + 16, true),
    }
  const recordStart = Number(tail.getBigUint64(locatorOffset + 8, true))
  const record = await readRange(file, recordStart, recordStart + ZIP64_END_BYTES)
  if (record.getUint32(0, true) !== ZIP64_END_SIGNATURE)
    throw new RangeError('the directory of the zip is not where it should be')
  return {
    count: Number(record.getBigUint64(32, true)),
    size: Number(record.getBigUint64(40, true)),
    start: Number(record.getBigUint64(48, true)),
  }
}

/**
 * Reads the content of an entry into a buffer of its own.
 * @throws RangeError if the file is too short
 */
export async function readZipEntry(
  file: RangeReadable,
  { offset, size }: ZipEntry,
): Promise<Uint8Array<ArrayBuffer>> {
  const header = await readRange(file, offset, offset + LOCAL_HEADER_BYTES)
  const nameLength = header.getUint16(26, true)
  const extraLength = header.getUint16(28, true)
  const start = offset + LOCAL_HEADER_BYTES + nameLength + extraLength
  return new Uint8Array((await readRange(file, start, start + size)).buffer)
}

/**
 * Reads an offset that takes 8 bytes from its extra field. That field holds nothing else if only
 * the offset is large.
 */
function readZip64Offset(directory: DataView, start: number, length: number): number {
  for (
    let offset = start;
    offset < start + length;
    offset += 4 + directory.getUint16(offset + 2, true)
  )
    if (directory.getUint16(offset, true) === ZIP64_EXTRA_ID)
      return Number(directory.getBigUint64(offset + 4, true))
  throw new RangeError('the zip does not say where an entry is')
}

async function readRange(
  file: RangeReadable,
  start: number,
  end: number,
): Promise<DataView<ArrayBuffer>> {
  if (end > file.size) throw new RangeError(`the zip ends at byte ${file.size}, expected ${end}`)
  return new DataView(await file.slice(start, end).arrayBuffer())
}
