import * as fc from 'fast-check'
import { unzipSync, Zip, ZipPassThrough } from 'fflate'
import { expect, it } from 'vitest'
import { readZipDirectory, readZipEntry, ZipWriter } from './zip.ts'

type Entries = [name: string, content: Uint8Array<ArrayBuffer>][]

const DIRECTORY_ENTRY = 'PK\x01\x02'
const time = new Date('2026-12-20T12:34:56')
const entries: Entries = [
  ['worker-0/algorithm/vectors/model.npy', Uint8Array.from({ length: 5_000 }, (_, i) => i * 7)],
  ['empty', new Uint8Array()],
  ['größe', Uint8Array.of(1, 2, 3)],
]

function written(entries: Entries, most?: number): Blob {
  const zip = new ZipWriter(most, time)
  const pieces = entries.flatMap(
    ([name, content]) => zip.add(name, content.subarray(0, 9), content.subarray(9)).pieces,
  )
  return new Blob([Buffer.concat([...pieces, ...zip.end()])])
}

async function contentsOf(file: Blob): Promise<Entries> {
  const contents: Entries = []
  for (const [name, entry] of await readZipDirectory(file))
    contents.push([name, await readZipEntry(file, entry)])
  return contents
}

it('writes what fflate writes, byte for byte', async () => {
  const pieces: Uint8Array<ArrayBuffer>[] = []
  const zip = new Zip((_, piece) => pieces.push(piece as Uint8Array<ArrayBuffer>))
  for (const [name, content] of entries) {
    const entry = Object.assign(new ZipPassThrough(name), { mtime: time })
    zip.add(entry)
    entry.push(content, true)
  }
  zip.end()
  const expected = Buffer.concat(pieces)
  // fflate has the flag “a descriptor follows” only in an entry's header. Ours is in the directory too.
  for (const { index } of expected.toString('latin1').matchAll(RegExp(DIRECTORY_ENTRY, 'g')))
    expected[index + 8] |= 8
  expect(Buffer.from(await written(entries).arrayBuffer())).toEqual(expected)
})

it('reads back what it has written, also where offsets take 8 bytes', async () => {
  const unique = fc.uniqueArray(fc.tuple(fc.string(), fc.uint8Array({ maxLength: 100 })), {
    selector: ([name]) => name,
    maxLength: 8,
  })
  await fc.assert(
    fc.property(unique, fc.nat(600), async (some, most) => {
      expect(await contentsOf(written(some as Entries, most))).toEqual(some)
    }),
  )
})

it('writes large files as other programs read them', async () => {
  const file = new Uint8Array(await written(entries, 100).arrayBuffer())
  expect(Object.entries(unzipSync(file))).toEqual(entries)
})

it('has room for more than 65,535 entries', { tags: 'long' }, async () => {
  const many = Array.from({ length: 70_000 }, (_, i): Entries[number] => [
    String(i),
    Uint8Array.of(i),
  ])
  const directory = await readZipDirectory(written(many))
  expect(directory.size).toBe(70_000)
})

it('refuses a file that is cut off anywhere, and never reads beyond it', async () => {
  const file = written(entries, 100)
  for (let end = 0; end < file.size; end += 41)
    await expect(contentsOf(file.slice(0, end))).rejects.toThrow(RangeError)
})
