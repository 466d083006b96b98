/*
 * Reads a prepared data set (prepare.ts) by byte ranges. Its files may be split into parts
 * (manifest.ts) and compressed in blocks (blocks.ts).
 */

import { LabError } from '../base/errors.ts'
import { readBlocks } from './blocks.ts'
import { countImageBytes, type Dataset, type DatasetManifest } from './dataset.ts'
import { countTrainRecords, listStoredFiles, type StoredFile } from './manifest.ts'
import type { PreparedFileName } from './prepare.ts'

/**
 * Reads `count` bytes of a stored file from `start` on. Resolves with exactly this number of bytes,
 * or rejects with a message for the user.
 */
export type ReadStoredRange = (
  file: StoredFile,
  start: number,
  count: number,
) => Promise<Uint8Array>

/**
 * Returns a data set whose files can be anywhere, as long as parts of them can be read: in a
 * folder, on a server, or in the browser's private file system.
 */
export function openPreparedDataset(
  manifest: DatasetManifest,
  readStored: ReadStoredRange,
): Dataset {
  const readUncompressed = (
    name: PreparedFileName,
    start: number,
    count: number,
  ): Promise<Uint8Array> => {
    const blocks = manifest.blocks?.[name]
    if (!blocks) return readAcrossParts(name, start, count)
    return readBlocks(blocks, `${manifest.name}/${name}`, start, count, (from, bytes) =>
      readAcrossParts(name, from, bytes),
    )
  }
  // Reads a byte range of a file from the parts that cover it.
  const readAcrossParts = async (
    name: PreparedFileName,
    start: number,
    count: number,
  ): Promise<Uint8Array> => {
    const end = start + count
    const partRanges = listStoredFiles(manifest, name).flatMap((file) => {
      const from = Math.max(start, file.start)
      const to = Math.min(end, file.start + file.bytes)
      return from < to ? [{ file, from, to }] : []
    })
    const chunks = await Promise.all(
      partRanges.map(({ file, from, to }) => readStored(file, from - file.start, to - from)),
    )
    if (chunks.length === 1) return chunks[0]
    const joinedBytes = new Uint8Array(count)
    for (const [i, bytes] of chunks.entries()) joinedBytes.set(bytes, partRanges[i].from - start)
    return joinedBytes
  }
  const trainTotal = countTrainRecords(manifest)
  const exampleBytes = countImageBytes(manifest.imageShape)
  /** Reads a file with one little-endian uint32 for each training image. */
  const readUint32File = async (name: 'train-records.bin' | 'train-owners.bin') => {
    const bytes = await readUncompressed(name, 0, trainTotal * 4)
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    return Uint32Array.from({ length: trainTotal }, (_, index) => view.getUint32(index * 4, true))
  }
  return {
    manifest,
    trainRecords: () => readUint32File('train-records.bin'),
    trainOwners: chooseOwnersReader(manifest, () => readUint32File('train-owners.bin')),
    async trainImages(start, count) {
      checkRange(`training images of ${manifest.title}`, start, count, trainTotal)
      return readUncompressed('train.bin', start * exampleBytes, count * exampleBytes)
    },
    trainImagesByOwner:
      manifest.owners === undefined
        ? undefined
        : (start, count) =>
            readUncompressed('train-by-owner.bin', start * exampleBytes, count * exampleBytes),
    async testLabels() {
      const labels = await readUncompressed('test-labels.bin', 0, manifest.testRecords)
      const invalidIndex = labels.findIndex((label) => label >= manifest.classes)
      if (invalidIndex >= 0)
        throw new LabError(
          'dataset',
          `${manifest.name}/test-labels.bin: label ${labels[invalidIndex]} at byte ${invalidIndex} is out of range; prepare the data set again.`,
        )
      return labels
    },
    async testImages(count) {
      checkRange(`test images of ${manifest.title}`, 0, count, manifest.testRecords)
      return readUncompressed('test.bin', 0, count * exampleBytes)
    },
  }
}

/**
 * Returns the function that reads each example's owner (the person to whom it belongs), or
 * undefined if the owners are unknown. In a data set of texts, the class of an example is its
 * author, who is also its owner.
 */
function chooseOwnersReader(
  { kind, owners, trainClassCounts }: DatasetManifest,
  readOwnersFile: () => Promise<Uint32Array>,
): Dataset['trainOwners'] {
  if (kind === 'text')
    return async () =>
      Uint32Array.from(
        trainClassCounts.flatMap((count, author) => new Array<number>(count).fill(author)),
      )
  return owners === undefined ? undefined : readOwnersFile
}

function checkRange(description: string, start: number, count: number, total: number): void {
  const areIntegers = Number.isInteger(start) && Number.isInteger(count)
  if (areIntegers && start >= 0 && count >= 0 && start + count <= total) return
  throw new LabError(
    'dataset',
    `asked for ${description} ${start} to ${start + count}, but there are ${total}; use fewer images.`,
  )
}
