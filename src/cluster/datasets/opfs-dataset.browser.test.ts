// @module-tag long

import { zipSync } from 'fflate'
import { afterEach, expect, it, vi } from 'vitest'
import { buildOfficialArchive, IMAGE_BYTES } from '../../engine/data/sets/cifar.fixture.ts'
import { countRecordBytes } from '../../engine/data/sets/cifar.ts'
import { buildIdxFiles, gzipBytes } from '../../engine/data/sets/idx.fixture.ts'
import { idxFormats } from '../../engine/data/sets/index.ts'
import { cifarFormats, listMissingIdxFiles } from '../../engine/index.ts'
import { listOpfsDatasets, openOpfsDataset, prepareInOpfs } from './opfs-dataset.ts'

const { cifar10 } = cifarFormats

afterEach(async () => {
  vi.restoreAllMocks()
  const root = await navigator.storage.getDirectory()
  await root.removeEntry('tabswarm-datasets', { recursive: true }).catch(() => {})
})

/**
 * Creates an archive with all 60,000 records, nearly all of them gray, so that it has full size
 * when unpacked but is small.
 */
async function fullSizeArchive(fileName: string): Promise<File> {
  const files = [...cifar10.trainFiles, ...cifar10.testFiles].map((name, file) => {
    const bytes = new Uint8Array(cifar10.recordsPerTrainFile * countRecordBytes(cifar10)).fill(50)
    for (let record = 0; record < cifar10.recordsPerTrainFile; record++)
      bytes[record * countRecordBytes(cifar10)] = (record + file) % 10
    bytes[1] = 100 + file
    return { name, bytes }
  })
  return new File([await buildOfficialArchive(cifar10, files)], fileName)
}

it('prepares an archive dropped on the page and reads it back', async () => {
  expect(await listOpfsDatasets()).toEqual([])
  await expect(openOpfsDataset('cifar10')).rejects.toThrow(/drop its official files/)
  const fractions: number[] = []
  const manifest = await prepareInOpfs([await fullSizeArchive('cifar-10-binary.tar.gz')], {
    skipChecksum: true,
    onProgress: ({ fraction }) => fractions.push(fraction),
  })
  expect(manifest.trainClassCounts).toEqual(Array(10).fill(5_000))
  expect(fractions.at(-1)).toBe(1)
  expect(fractions).toEqual([...fractions].sort((a, b) => a - b))
  expect(await listOpfsDatasets()).toEqual(['cifar10'])

  const dataset = await openOpfsDataset('cifar10')
  const records = await dataset.trainRecords()
  // The first record of the third file has class 2, and its first pixel byte is 102.
  const position = records.indexOf(20_000)
  expect(Math.floor(position / 5_000)).toBe(2)
  const [image] = [await dataset.trainImages(position, 1)]
  expect(image).toHaveLength(IMAGE_BYTES)
  expect(image[0]).toBe(102)
  expect((await dataset.testImages(2))[0]).toBe(105)
  expect((await dataset.testLabels()).slice(0, 3)).toEqual(new Uint8Array([5, 6, 7]))
})

it('prepares the four files of MNIST, compressed or not, and refuses those of another data set', async () => {
  const official = Object.values(buildIdxFiles(idxFormats.mnist)).flat()
  const files = await Promise.all(
    official.map(
      async ({ name, bytes }, i) =>
        new File(
          [i < 2 ? await gzipBytes(bytes) : new Uint8Array(bytes)],
          i < 2 ? `${name}.gz` : name,
        ),
    ),
  )
  expect(listMissingIdxFiles(files.slice(0, 3))).toEqual(['t10k-labels-idx1-ubyte'])
  await expect(prepareInOpfs(files.slice(1))).rejects.toThrow(
    /^train-images-idx3-ubyte: missing; drop all four/,
  )
  const [, , , labels] = Object.values(buildIdxFiles(idxFormats['fashion-mnist'])).flat()
  await expect(
    prepareInOpfs([...files.slice(0, 3), new File([new Uint8Array(labels.bytes)], labels.name)]),
  ).rejects.toThrow(
    /t10k-labels-idx1-ubyte: these are not the labels of MNIST\. They belong to Fashion-MNIST/,
  )
  expect(await listOpfsDatasets()).toEqual([])
  expect((await prepareInOpfs(files)).name).toBe('mnist')
  expect(await listOpfsDatasets()).toEqual(['mnist'])
  const { manifest, ...dataset } = await openOpfsDataset('mnist')
  expect(manifest.trainClassCounts).toEqual(idxFormats.mnist.classCounts.train)
  expect(await dataset.trainImages(59_999, 1)).toHaveLength(784)
})

it('prepares the chosen data set from the ZIP file of EMNIST', async () => {
  const format = idxFormats['emnist-mnist']
  const packed: Record<string, Uint8Array> = {}
  for (const { name, bytes } of Object.values(buildIdxFiles(format)).flat())
    packed[`gzip/${name}.gz`] = await gzipBytes(bytes)
  const zip = new File([zipSync(packed, { level: 0 })], 'gzip.zip')
  await expect(prepareInOpfs([zip])).rejects.toThrow(
    'gzip.zip: no emnist-balanced-train-images-idx3-ubyte.gz inside',
  )
  expect((await prepareInOpfs([zip], { preferredName: format.name })).title).toBe('EMNIST MNIST')
  const { manifest, ...dataset } = await openOpfsDataset('emnist-mnist')
  expect(manifest.trainClassCounts).toEqual(Array(10).fill(6_000))
  expect(await dataset.trainImages(59_999, 1)).toHaveLength(784)
})

it('refuses what is not official, and leaves nothing behind', async () => {
  await expect(prepareInOpfs([new File(['hello'], 'hello.txt')])).rejects.toThrow(
    /hello\.txt: not an official archive/,
  )
  await expect(prepareInOpfs([new File(['hello'], 'cifar-10-binary.tar.gz')])).rejects.toThrow(
    /5 bytes, .*170052171: cut short at byte 5/,
  )
  await expect(
    prepareInOpfs([new File(['hello'], 'cifar-10-binary.tar.gz')], { skipChecksum: true }),
  ).rejects.toThrow(/cannot be unpacked/)
  expect(await listOpfsDatasets()).toEqual([])
})

it('says which file did not fit into a full storage, and leaves nothing half-written, not even what a closed tab has left', async () => {
  const files = Object.values(buildIdxFiles(idxFormats.mnist))
    .flat()
    .map(({ name, bytes }) => new File([new Uint8Array(bytes)], name))
  const root = await (await navigator.storage.getDirectory()).getDirectoryHandle(
    'tabswarm-datasets',
    { create: true },
  )
  await root.getDirectoryHandle('cifar10', { create: true })
  vi.spyOn(navigator.storage, 'estimate').mockResolvedValue({ quota: 20e6, usage: 8e6 })
  const { createWritable } = FileSystemFileHandle.prototype
  vi.spyOn(FileSystemFileHandle.prototype, 'createWritable').mockImplementation(function (
    this: FileSystemFileHandle,
  ) {
    return this.name === 'test.bin'
      ? Promise.reject(new DOMException('', 'QuotaExceededError'))
      : createWritable.call(this)
  })
  await expect(prepareInOpfs(files)).rejects.toThrow(
    /^the browser could not store MNIST: its storage is full \(while writing test\.bin\)\. It needs 56 MB, and 12 MB are free for this site\. Free/,
  )
  for await (const name of root.keys()) expect.unreachable(`${name} is still there`)
})

it('says before it reads anything that a page on plain http cannot keep a data set, and what to do', async () => {
  vi.spyOn(navigator, 'storage', 'get').mockReturnValue(undefined as unknown as StorageManager)
  vi.spyOn(crypto, 'subtle', 'get').mockReturnValue(undefined as unknown as SubtleCrypto)
  const file = new File([new Uint8Array(cifar10.archive.bytes)], 'cifar-10-binary.tar.gz')
  await expect(prepareInOpfs([file])).rejects.toThrow(
    /came by https or from localhost\. Open this page there/,
  )
  expect(await listOpfsDatasets()).toEqual([])
})
