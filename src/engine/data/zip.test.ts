import { Uint8ArrayWriter, ZipWriter } from '@zip.js/zip.js/lib/zip-core-native.js'
import { strToU8, Zip, ZipPassThrough, zipSync } from 'fflate'
import { expect, it } from 'vitest'
import { unpackZip } from './zip.ts'

async function unpack(zip: Uint8Array | string): Promise<[path: string, content: Uint8Array][]> {
  const files: [string, Uint8Array][] = []
  for await (const { path, size, read } of unpackZip(
    'pets.zip',
    new Blob([zip as Uint8Array<ArrayBuffer>]),
  )) {
    files.push([path, await read()])
    expect(files.at(-1)?.[1].length).toBe(size)
  }
  return files
}

/** Puts other bytes where an archive has the name `?`, as programs do that use other encodings. */
const named = (zip: Uint8Array, name: readonly number[]) => {
  const bytes = Buffer.from(zip)
  const placeholder = '?'.repeat(name.length)
  for (let at = bytes.indexOf(placeholder); at >= 0; at = bytes.indexOf(placeholder))
    bytes.set(name, at)
  return bytes
}

const noise = Uint8Array.from({ length: 5_000 }, (_, i) => (i * i * 31) >> 3)
const pets = zipSync({
  'pets/cat/1.png': noise,
  'pets/hünd/2.png': [strToU8('dog'), { level: 0 }],
  'pets/empty/': new Uint8Array(),
})

it('unpacks files, compressed or not', async () => {
  expect(await unpack(pets)).toEqual([
    ['pets/cat/1.png', noise],
    ['pets/hünd/2.png', Uint8Array.from(strToU8('dog'))],
  ])
})

it('unpacks files whose sizes follow them, as in archives of macOS, whatever is in them', async () => {
  const pieces: Uint8Array<ArrayBuffer>[] = []
  const zip = new Zip((_, piece) => pieces.push(piece as Uint8Array<ArrayBuffer>))
  for (const name of ['inner.zip', 'again.zip']) {
    const file = new ZipPassThrough(name)
    zip.add(file)
    file.push(pets, true)
  }
  zip.end()
  expect(await unpack(Buffer.concat(pieces))).toEqual([
    ['inner.zip', pets],
    ['again.zip', pets],
  ])
})

it('lists thousands of files', async () => {
  const zip = zipSync(
    Object.fromEntries(Array.from({ length: 3_000 }, (_, i) => [`${i}`, new Uint8Array()])),
    { level: 0 },
  )
  let files = 0
  for await (const _ of unpackZip('many.zip', new Blob([zip as Uint8Array<ArrayBuffer>]))) files++
  expect(files).toBe(3_000)
})

it('reads names in UTF-8 and in code page 437, although the archive does not say which', async () => {
  const [utf8, dos] = [strToU8('Äpfel'), [0x8e, ...strToU8('pfel')]]
  for (const name of [[...utf8], dos])
    expect(
      await unpack(named(zipSync({ [`${'?'.repeat(name.length)}/1.png`]: noise }), name)),
    ).toEqual([['Äpfel/1.png', noise]])
})

it('says what is wrong with an archive, and what to do', async () => {
  const locked = new ZipWriter(new Uint8ArrayWriter(), { password: 'secret', useWebWorkers: false })
  await locked.add('cat/1.png', new Blob([noise]).stream())
  await expect(unpack(await locked.close())).rejects.toThrow(
    'pets.zip: has a password. Unpack it first.',
  )
  await expect(unpack(Uint8Array.of(0x1f, 0x8b, 8, 0))).rejects.toThrow(
    'pets.zip: no ZIP file, but packed as gzip. Unpack it first.',
  )
  await expect(unpack('hello, I am no archive')).rejects.toThrow('pets.zip: no ZIP file.')
  await expect(unpack(zipSync({}))).rejects.toThrow('pets.zip: there is nothing in it.')
  await expect(unpack(pets.slice(0, 900))).rejects.toThrow(
    'pets.zip: damaged, its end is missing. Pack or get it again.',
  )
  const damaged = pets.slice()
  damaged[Buffer.from(pets).indexOf('dog')]++
  await expect(unpack(damaged)).rejects.toThrow(
    'pets.zip: damaged at pets/hünd/2.png (Invalid CRC32). Pack or get it again.',
  )
  await expect(unpack(zipSync({ '../../evil.png': noise }))).rejects.toThrow(
    /has the file \.\.\/\.\.\/evil\.png, which would be outside/,
  )
})
