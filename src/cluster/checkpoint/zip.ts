/*
 * Writes and reads zip files of any size without compression, piece by piece. Runs are saved again
 * and again while they train: zip.js, which reads the archives that people bring, copies every
 * array and takes five times as long. The numbers below are sections of the format:
 * https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT
 */

import type { RangeReadable } from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'

const LOCAL_HEADER = 0x04034b50
const DESCRIPTOR = 0x08074b50
const DIRECTORY_ENTRY = 0x02014b50
const DIRECTORY_END = 0x06054b50
const DIRECTORY_END_64 = 0x06064b50
const LOCATOR_64 = 0x07064b50
/** Id of an extra field with 8-byte numbers. */
const EXTRA_64 = 1
/** Versions of the format that a reader must support. */
const [PLAIN, WITH_64] = [20, 45]
/** Flag for an entry whose checksum and sizes follow its content. */
const DESCRIPTOR_FOLLOWS = 8
const UTF8 = 0x800

/** Largest numbers in fields of 2 and 4 bytes. Larger ones are in a longer field elsewhere. */
const MAX_IN_FIELD = { 2: 0xffff, 4: 0xffffffff }

interface ZipEntry {
  /** Length of the content in bytes, less than 4 GiB. */
  size: number
  crc: number
  /** Offset of the entry's header in the file. */
  at: number
}

/** Writes the file, which consists of all pieces that `add` and `end` return, in this order. */
export class ZipWriter {
  private readonly entries: { name: Uint8Array<ArrayBuffer>; entry: ZipEntry }[] = []
  private readonly encoder = new TextEncoder()
  private readonly time: number
  private length = 0

  /** @param most from this offset on, offsets take 8 bytes */
  constructor(
    private readonly most: number = MAX_IN_FIELD[4],
    time = new Date(),
  ) {
    const date = ((time.getFullYear() - 1980) << 9) | ((time.getMonth() + 1) << 5) | time.getDate()
    this.time =
      ((date << 16) |
        (time.getHours() << 11) |
        (time.getMinutes() << 5) |
        (time.getSeconds() >> 1)) >>>
      0
  }

  /** Returns the pieces of one entry. They hold the contents themselves, not copies. */
  add(
    name: string,
    ...contents: Uint8Array<ArrayBuffer>[]
  ): { pieces: Uint8Array<ArrayBuffer>[]; crc: number } {
    const encoded = this.encoder.encode(name)
    const at = this.length
    const crc = contents.reduce((soFar, content) => crc32(content, soFar), 0)
    const size = contents.reduce((sum, { length }) => sum + length, 0)
    this.entries.push({ name: encoded, entry: { size, crc, at } })
    // Sections 4.3.7 and 4.3.9.
    const header = packed(
      [4, LOCAL_HEADER],
      [2, PLAIN],
      ...this.described(encoded, 0, 0),
      [2, encoded.length],
      [2, 0],
      encoded,
    )
    const pieces = [header, ...contents, packed([4, DESCRIPTOR], [4, crc], [4, size], [4, size])]
    this.length += pieces.reduce((sum, { length }) => sum + length, 0)
    return { pieces, crc }
  }

  end(): Uint8Array<ArrayBuffer>[] {
    const start = this.length
    // Sections 4.3.12 and 4.5.3.
    const directory = this.entries.map(({ name, entry: { size, crc, at } }) => {
      const isFar = at >= this.most
      const extra = isFar ? packed([2, EXTRA_64], [2, 8], [8, at]) : packed()
      const header = packed(
        [4, DIRECTORY_ENTRY],
        [2, PLAIN],
        [2, isFar ? WITH_64 : PLAIN],
        ...this.described(name, crc, size),
      )
      return packed(
        header,
        [2, name.length],
        [2, extra.length],
        [2, 0],
        [2, 0],
        [2, 0],
        [4, 0],
        [4, isFar ? MAX_IN_FIELD[4] : at],
        name,
        extra,
      )
    })
    const size = directory.reduce((sum, { length }) => sum + length, 0)
    const count = this.entries.length
    const isLarge = start + size >= this.most || count >= MAX_IN_FIELD[2]
    // Sections 4.3.14 to 4.3.16.
    const large = isLarge
      ? [
          packed(
            [4, DIRECTORY_END_64],
            [8, 44],
            [2, WITH_64],
            [2, WITH_64],
            [4, 0],
            [4, 0],
            [8, count],
            [8, count],
            [8, size],
            [8, start],
          ),
          packed([4, LOCATOR_64], [4, 0], [8, start + size], [4, 1]),
        ]
      : []
    const counts = [2, isLarge ? MAX_IN_FIELD[2] : count] as const
    const places = [
      [4, isLarge ? MAX_IN_FIELD[4] : size] as const,
      [4, isLarge ? MAX_IN_FIELD[4] : start] as const,
    ]
    return [
      ...directory,
      ...large,
      packed([4, DIRECTORY_END], [2, 0], [2, 0], counts, counts, ...places, [2, 0]),
    ]
  }

  /** Returns the fields that both headers of an entry have in common. */
  private described(name: Uint8Array, crc: number, size: number): Field[] {
    const isAscii = name.every((byte) => byte < 128)
    return [
      [2, DESCRIPTOR_FOLLOWS | (isAscii ? 0 : UTF8)],
      [2, 0],
      [4, this.time],
      [4, crc],
      [4, size],
      [4, size],
    ]
  }
}

/** A number and the bytes that it takes. */
type Field = readonly [bytes: 2 | 4 | 8, value: number]

function packed(...parts: readonly (Field | Uint8Array)[]): Uint8Array<ArrayBuffer> {
  const lengthOf = (part: Field | Uint8Array) =>
    part instanceof Uint8Array ? part.length : part[0]
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + lengthOf(part), 0))
  const view = new DataView(bytes.buffer)
  let at = 0
  for (const part of parts) {
    if (part instanceof Uint8Array) bytes.set(part, at)
    else if (part[0] === 8) view.setBigUint64(at, BigInt(part[1]), true)
    else if (part[0] === 4) view.setUint32(at, part[1], true)
    else view.setUint16(at, part[1], true)
    at += lengthOf(part)
  }
  return bytes
}

/**
 * Finds the uncompressed entries of a zip file, by name.
 * @throws RangeError if the file is not a complete zip
 */
export async function readDirectory(file: RangeReadable): Promise<Map<string, ZipEntry>> {
  const tailStart = Math.max(0, file.size - 22 - MAX_IN_FIELD[2])
  const tail = await viewOf(file, tailStart, file.size)
  let end = tail.byteLength - 22
  while (end >= 0 && tail.getUint32(end, true) !== DIRECTORY_END) end--
  if (end < 0) throw new RangeError('the end of the zip is missing')
  let [count, size, start] = [
    tail.getUint16(end + 10, true),
    tail.getUint32(end + 12, true),
    tail.getUint32(end + 16, true),
  ]
  if (end >= 20 && tail.getUint32(end - 20, true) === LOCATOR_64) {
    const at = Number(tail.getBigUint64(end - 12, true))
    const large = await viewOf(file, at, at + 56)
    if (large.getUint32(0, true) !== DIRECTORY_END_64)
      throw new RangeError('the directory of the zip is not where it should be')
    ;[count, size, start] = [32, 40, 48].map((offset) => Number(large.getBigUint64(offset, true)))
  }

  const entries = new Map<string, ZipEntry>()
  const decoder = new TextDecoder()
  const directory = await viewOf(file, start, start + size)
  for (let i = 0, at = 0; i < count; i++) {
    if (directory.getUint32(at, true) !== DIRECTORY_ENTRY)
      throw new RangeError('the directory of the zip is damaged')
    const [nameLength, extraLength, commentLength] = [28, 30, 32].map((offset) =>
      directory.getUint16(at + offset, true),
    )
    const name = decoder.decode(new Uint8Array(directory.buffer, at + 46, nameLength))
    const entry = {
      crc: directory.getUint32(at + 16, true),
      size: directory.getUint32(at + 24, true),
      at: directory.getUint32(at + 42, true),
    }
    if (entry.at === MAX_IN_FIELD[4])
      entry.at = farOffset(directory, at + 46 + nameLength, extraLength)
    // Compressed entries are ignored, because a small file could fill the memory with them.
    if (directory.getUint16(at + 10, true) === 0) entries.set(name, entry)
    at += 46 + nameLength + extraLength + commentLength
  }
  return entries
}

/**
 * Reads the content of an entry into a buffer of its own.
 * @throws RangeError if the file is too short
 */
export async function readEntry(
  file: RangeReadable,
  { at, size }: ZipEntry,
): Promise<Uint8Array<ArrayBuffer>> {
  const header = await viewOf(file, at, at + 30)
  const start = at + 30 + header.getUint16(26, true) + header.getUint16(28, true)
  return new Uint8Array((await viewOf(file, start, start + size)).buffer)
}

/**
 * Reads an offset that takes 8 bytes from its extra field. That field holds nothing else if only
 * the offset is large.
 */
function farOffset(directory: DataView, start: number, length: number): number {
  for (let at = start; at < start + length; at += 4 + directory.getUint16(at + 2, true))
    if (directory.getUint16(at, true) === EXTRA_64)
      return Number(directory.getBigUint64(at + 4, true))
  throw new RangeError('the zip does not say where an entry is')
}

async function viewOf(
  file: RangeReadable,
  start: number,
  end: number,
): Promise<DataView<ArrayBuffer>> {
  if (end > file.size) throw new RangeError(`the zip ends at byte ${file.size}, expected ${end}`)
  return new DataView(await file.slice(start, end).arrayBuffer())
}
