import * as fc from 'fast-check'
import { zipSync } from 'fflate'
import { describe, expect, it } from 'vitest'
import { computePreparedFileSizes } from '../manifest.ts'
import { prepareImages } from '../prepare.ts'
import {
  buildOfficialArchive,
  buildOfficialBytes,
  buildOfficialFiles,
  computeOfficialPixel,
  IMAGE_BYTES,
} from './cifar.fixture.ts'
import { checkRecords, convertImage } from './cifar.ts'
import {
  checkArchive,
  readCifarArchive,
  recognizeCifarArchive,
  unpackCifarArchive,
} from './cifar-archive.ts'
import { cifarFormats } from './cifar-formats.ts'

const { cifar10, cifar100 } = cifarFormats

describe('checkRecords', () => {
  it('counts whole records', () => {
    expect(
      checkRecords(cifar10, { name: 'a.bin', bytes: buildOfficialBytes(cifar10, [1, 9, 0]) }, 3),
    ).toBe(3)
    expect(
      checkRecords(cifar100, { name: 'a.bin', bytes: buildOfficialBytes(cifar100, [99, 0]) }, null),
    ).toBe(2)
  })

  it('names file and offset of what is wrong', () => {
    const bytes = buildOfficialBytes(cifar10, [1, 2, 3])
    expect(() =>
      checkRecords(cifar10, { name: 'x/a.bin', bytes: bytes.subarray(0, 7_000) }, 3),
    ).toThrow(/x\/a\.bin: .*cut short at byte 7000/)
    expect(() => checkRecords(cifar10, { name: 'a.bin', bytes }, 2)).toThrow(
      /more follows at byte 6146/,
    )
    expect(() =>
      checkRecords(cifar10, { name: 'a.bin', bytes: bytes.subarray(0, 7_000) }, null),
    ).toThrow(/ends inside record 2, which begins at byte 6146/)
    expect(() => checkRecords(cifar100, { name: 'a.bin', bytes }, null)).toThrow(
      /records are 3074 bytes/,
    )
    expect(() => checkRecords(cifar10, { name: 'a.bin', bytes: new Uint8Array() }, null)).toThrow(
      /empty/,
    )
    expect(() =>
      checkRecords(cifar10, { name: 'a.bin', bytes: buildOfficialBytes(cifar10, [1, 2, 10]) }, 3),
    ).toThrow(/label 10 at byte 6146 \(record 2\).*0 to 9/)
    const coarse = buildOfficialBytes(cifar100, [1, 2])
    coarse[3_074] = 20
    expect(() => checkRecords(cifar100, { name: 'a.bin', bytes: coarse }, 2)).toThrow(
      /label 20 at byte 3074 .*0 to 19/,
    )
  })
})

it('converts planes to height, width, channel order', () => {
  const target = new Uint8Array(2 * IMAGE_BYTES)
  convertImage(
    cifar100,
    { name: 'a.bin', bytes: buildOfficialBytes(cifar100, [5, 6]) },
    1,
    target,
    IMAGE_BYTES,
  )
  expect(target.subarray(0, IMAGE_BYTES).every((byte) => byte === 0)).toBe(true)
  for (const pixel of [0, 1, 33, 1023])
    for (const plane of [0, 1, 2])
      expect(target[IMAGE_BYTES + pixel * 3 + plane]).toBe(computeOfficialPixel(1, plane, pixel))
})

describe('prepareImages', () => {
  it('sorts by class and keeps the original order within each, for any labels', async () => {
    const labels = fc.array(fc.nat(9), { minLength: 1, maxLength: 8 })
    await fc.assert(
      fc.property(fc.array(labels, { minLength: 1, maxLength: 3 }), labels, async (train, test) => {
        const { manifest, files } = await prepareImages(
          cifar10,
          {
            train: train.map((part, index) => ({
              name: `${index}.bin`,
              bytes: buildOfficialBytes(cifar10, part),
            })),
            test: [{ name: 'test.bin', bytes: buildOfficialBytes(cifar10, test) }],
          },
          { partial: true, source: 'fixture' },
        )
        const original = train.flatMap((part) => part.map((label, record) => ({ label, record })))
        const order = original
          .map((_, index) => index)
          .sort((a, b) => original[a].label - original[b].label || a - b)
        expect(Array.from(new Uint32Array(files['train-records.bin'].buffer))).toEqual(order)
        expect(manifest.trainClassCounts).toEqual(
          Array.from(
            { length: 10 },
            (_, label) => original.filter((one) => one.label === label).length,
          ),
        )
        for (const [position, index] of order.entries())
          expect(files['train.bin'][position * IMAGE_BYTES + 2]).toBe(
            computeOfficialPixel(original[index].record, 2, 0),
          )
        expect(Array.from(files['test-labels.bin'])).toEqual(test)
        for (const [fileName, bytes] of Object.entries(computePreparedFileSizes(manifest)))
          expect(files[fileName as keyof typeof files]?.length ?? 0).toBe(bytes)
      }),
      { numRuns: 30 },
    )
  })

  it('is strict about record counts unless a part is meant, and then says so', async () => {
    const files = {
      train: [{ name: 'train.bin', bytes: buildOfficialBytes(cifar100, [1]) }],
      test: [{ name: 'test.bin', bytes: buildOfficialBytes(cifar100, [2]) }],
    }
    await expect(prepareImages(cifar100, files, { partial: false, source: 'x' })).rejects.toThrow(
      /train\.bin: expected 50000 records .*--part/,
    )
    const { manifest } = await prepareImages(cifar100, files, { partial: true, source: 'x' })
    expect(manifest.source).toBe(
      'x (a part: 1 training and 1 test images); by Alex Krizhevsky, Vinod Nair and Geoffrey Hinton',
    )
    expect(manifest.classNames).toHaveLength(100)
  })
})

it('recognizes an official archive by size or name', () => {
  expect(recognizeCifarArchive('download (1)', cifar10.archive.bytes)?.name).toBe('cifar10')
  expect(recognizeCifarArchive('cifar-100-binary.tar.gz', 5)?.name).toBe('cifar100')
  expect(recognizeCifarArchive('cifar-10-binary (2).tar.gz', 5)?.name).toBe('cifar10')
  expect(recognizeCifarArchive('holiday.zip', 5)).toBeUndefined()
})

describe('an official archive', () => {
  const files = buildOfficialFiles(cifar10, 4)
  const unpack = (bytes: Uint8Array<ArrayBuffer>, format = cifar10) =>
    unpackCifarArchive(format, 'a.tar.gz', new Blob([bytes]).stream())

  it('finds the official files in an archive', async () => {
    let read = 0
    const archive = await buildOfficialArchive(cifar10, files)
    const { train, test } = await unpackCifarArchive(
      cifar10,
      'a.tar.gz',
      new Blob([archive]).stream(),
      (bytes) => {
        read = bytes
      },
    )
    expect(train.map(({ name }) => name)).toEqual(
      cifar10.trainFiles.map((name) => `a.tar.gz/${cifar10.folders[0]}/${name}`),
    )
    expect(test[0].bytes).toEqual(files[5].bytes)
    expect(read).toBe(archive.length)
  })

  it('reads the same files from a ZIP archive', async () => {
    const names = [...cifar10.trainFiles, ...cifar10.testFiles]
    const contents = names.map((name, i) => [`cifar-10-batches-bin/${name}`, Uint8Array.of(i)])
    const zip = zipSync({ 'readme.html': Uint8Array.of(9), ...Object.fromEntries(contents) })
    const { train, test } = await readCifarArchive(cifar10, new File([zip.slice()], 'archive.zip'))
    expect([...train, ...test].map(({ bytes }) => bytes[0])).toEqual([0, 1, 2, 3, 4, 5])
  })

  it('names the archive inside a ZIP archive', async () => {
    const zip = zipSync({ 'cifar-10-python.tar.gz': Uint8Array.of(9) })
    await expect(readCifarArchive(cifar10, new File([zip.slice()], 'archive.zip'))).rejects.toThrow(
      'archive.zip: has another archive in it, cifar-10-python.tar.gz.',
    )
  })

  it.each([
    ['RAR', 'Rar!\x1a\x07'],
    ['7z', "7z\xbc\xaf'\x1c"],
  ])('says how to unpack a %s archive, and does not call it damaged', async (kind, start) => {
    const file = new File([Uint8Array.from(start, (letter) => letter.charCodeAt(0))], 'cifar-10')
    await expect(readCifarArchive(cifar10, file)).rejects.toThrow(
      `cifar-10: packed as ${kind}; allowed: `,
    )
  })

  it('names archive and offset when it is cut short or damaged', async () => {
    const archive = await buildOfficialArchive(cifar10, files)
    await expect(unpack(archive.slice(0, 700))).rejects.toThrow(
      /a\.tar\.gz: damaged or cut short: .*byte 700/,
    )
    await expect(unpack(new Uint8Array(3_000).fill(7))).rejects.toThrow(/a\.tar\.gz: damaged/)
  })

  it('names what is missing', async () => {
    await expect(unpack(await buildOfficialArchive(cifar10, files.slice(0, 5)))).rejects.toThrow(
      /no test_batch\.bin inside .*Expected cifar-10-binary\.tar\.gz or cifar-10-python\.tar\.gz/,
    )
    await expect(unpack(await buildOfficialArchive(cifar10, files), cifar100)).rejects.toThrow(
      /no train\.bin inside/,
    )
  })

  it('compares size and checksum', () => {
    expect(() => checkArchive(cifar10, 'a.tar.gz', 100, '')).toThrow(
      /a\.tar\.gz: 100 bytes, .*170052171: cut short at byte 100.*--skip-checksum/,
    )
    expect(() => checkArchive(cifar10, 'a.tar.gz', cifar10.archive.bytes, 'ff')).toThrow(
      /sha256 .* is ff, expected c4a38c50/,
    )
    expect(() =>
      checkArchive(cifar10, 'a.tar.gz', cifar10.archive.bytes, cifar10.archive.sha256),
    ).not.toThrow()
  })
})
