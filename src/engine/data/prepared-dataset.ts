import { LabError } from '../base/errors.ts'
import { readBlocks } from './blocks.ts'
import { type Dataset, type DatasetManifest, imageBytes } from './dataset.ts'
import { type StoredFile, storedFiles, trainRecordsOf } from './manifest.ts'
import type { PreparedFileName } from './prepare.ts'

/**
 * Reads `count` bytes of a stored file from `start` on. Resolves with exactly this number of bytes,
 * or rejects with a message for the user.
 */
export type ReadStored = (file: StoredFile, start: number, count: number) => Promise<Uint8Array>

/**
 * Returns a data set whose files can be anywhere, as long as parts of them can be read: in a
 * folder, on a server, or in the browser's private file system.
 */
export function preparedDataset(manifest: DatasetManifest, readStored: ReadStored): Dataset {
  const readBytes = (name: PreparedFileName, start: number, count: number): Promise<Uint8Array> => {
    const blocks = manifest.blocks?.[name]
    if (!blocks) return readFile(name, start, count)
    return readBlocks(blocks, `${manifest.name}/${name}`, start, count, (from, bytes) =>
      readFile(name, from, bytes),
    )
  }
  const readFile = async (
    name: PreparedFileName,
    start: number,
    count: number,
  ): Promise<Uint8Array> => {
    const end = start + count
    const stretches = storedFiles(manifest, name).flatMap((file) => {
      const [from, to] = [Math.max(start, file.start), Math.min(end, file.start + file.bytes)]
      return from < to ? [{ file, from, to }] : []
    })
    const read = await Promise.all(
      stretches.map(({ file, from, to }) => readStored(file, from - file.start, to - from)),
    )
    if (read.length === 1) return read[0]
    const joined = new Uint8Array(count)
    for (const [i, bytes] of read.entries()) joined.set(bytes, stretches[i].from - start)
    return joined
  }
  const trainTotal = trainRecordsOf(manifest)
  const size = imageBytes(manifest.imageShape)
  /** Reads a number for each training image. */
  const readNumbers = async (name: 'train-records.bin' | 'train-owners.bin') => {
    const bytes = await readBytes(name, 0, trainTotal * 4)
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    return Uint32Array.from({ length: trainTotal }, (_, index) => view.getUint32(index * 4, true))
  }
  return {
    manifest,
    trainRecords: () => readNumbers('train-records.bin'),
    trainOwners: trainOwnersOf(manifest, () => readNumbers('train-owners.bin')),
    async trainImages(start, count) {
      checkStretch(`training images of ${manifest.title}`, start, count, trainTotal)
      return readBytes('train.bin', start * size, count * size)
    },
    trainImagesByOwner:
      manifest.owners === undefined
        ? undefined
        : (start, count) => readBytes('train-by-owner.bin', start * size, count * size),
    async testLabels() {
      const labels = await readBytes('test-labels.bin', 0, manifest.testRecords)
      const bad = labels.findIndex((label) => label >= manifest.classes)
      if (bad >= 0)
        throw new LabError(
          'dataset',
          `${manifest.name}/test-labels.bin: label ${labels[bad]} at byte ${bad} is out of range; prepare the data set again.`,
        )
      return labels
    },
    async testImages(count) {
      checkStretch(`test images of ${manifest.title}`, 0, count, manifest.testRecords)
      return readBytes('test.bin', 0, count * size)
    },
  }
}

/** The classes of texts are their authors, and so their owners too. */
function trainOwnersOf(
  { kind, owners, trainClassCounts }: DatasetManifest,
  read: () => Promise<Uint32Array>,
): Dataset['trainOwners'] {
  if (kind === 'text')
    return async () =>
      Uint32Array.from(
        trainClassCounts.flatMap((count, author) => new Array<number>(count).fill(author)),
      )
  return owners === undefined ? undefined : read
}

function checkStretch(what: string, start: number, count: number, total: number): void {
  if (
    Number.isInteger(start) &&
    Number.isInteger(count) &&
    start >= 0 &&
    count >= 0 &&
    start + count <= total
  )
    return
  throw new LabError(
    'dataset',
    `asked for ${what} ${start} to ${start + count}, but there are ${total}; use fewer images.`,
  )
}
