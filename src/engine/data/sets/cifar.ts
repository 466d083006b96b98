/*
 * The files of CIFAR-10 and CIFAR-100. A file of the binary version consists of records: label
 * bytes, and then 3,072 pixel bytes, one color plane after the other. A file of the Python version
 * is first turned into such records, so both give the same data set.
 */

import { LabError } from '../../base/errors.ts'
import { imageBytes, type NamedBytes, type Records } from '../dataset.ts'
import { cifarFormatOfArchive, readCifarArchive } from './cifar-archive.ts'
import {
  type CifarFormat,
  cifarFileName,
  cifarFormatOfFile,
  cifarFormats,
} from './cifar-formats.ts'
import { recordsOfPickle } from './cifar-python.ts'
import { baseName, type FileFormat, readSeparate } from './file-format.ts'

export const cifar: FileFormat<CifarFormat> = {
  sets: cifarFormats,
  recognize: async ([{ name, size }]) =>
    cifarFormatOfFile(name) ?? cifarFormatOfArchive(name, size),
  read: (format, files, options) =>
    cifarFormatOfFile(files[0].name)
      ? readSeparate(cifar, format, files)
      : readCifarArchive(format, files[0], options),
  recordsOf: (format, { train, test }, partial) => ({
    train: train.map((file) =>
      cifarRecords(format, file, partial ? null : format.recordsPerTrainFile),
    ),
    test: test.map((file) => cifarRecords(format, file, partial ? null : format.testRecords)),
  }),
  officialName(file) {
    const format = cifarFormatOfFile(file)
    return format ? cifarFileName(format, file) : null
  },
  mayLackTrainFiles: true,
  async isOther({ name }, [file]) {
    const packed = baseName(file.name)
    if (cifar.officialName(packed)) return false
    return /\.(?:zip|mat)$|idx\d-ubyte/i.test(packed) || (name === 'cifar10') === /100/.test(packed)
  },
  expected: ({ archive, folders, trainFiles, python }) =>
    `${archive.fileName}, a folder ${folders[0]} or ${folders[0]}-part, or ${trainFiles[0]} in it; or the Python version, ${python.archive.fileName} or a folder ${python.folder}`,
}

export const recordBytesOf = (format: CifarFormat) =>
  format.labelBytes + imageBytes(format.imageShape)

/** Reads one file. @throws LabError `dataset` as `checkRecords` does */
function cifarRecords(
  format: CifarFormat,
  official: NamedBytes,
  expectedRecords: number | null,
): Records {
  const isPickle = cifarFormatOfFile(official.name) && !official.name.endsWith('.bin')
  const file = isPickle ? recordsOfPickle(format, official, expectedRecords) : official
  return {
    count: checkRecords(format, file, expectedRecords),
    labelOf: (record) => labelOf(format, file, record),
    copyImage: (record, target, offset) => convertImage(format, file, record, target, offset),
  }
}

/**
 * Checks one file and returns its number of records.
 * @param expectedRecords null accepts any number of complete records above zero
 * @throws LabError `dataset` that names the file and the byte offset of the first mistake
 */
export function checkRecords(
  format: CifarFormat,
  file: NamedBytes,
  expectedRecords: number | null,
): number {
  const recordBytes = recordBytesOf(format)
  const { length } = file.bytes
  const records = Math.floor(length / recordBytes)
  if (expectedRecords !== null && length !== expectedRecords * recordBytes)
    throw new LabError('dataset', wrongLength(format, file, expectedRecords))
  if (records * recordBytes !== length)
    throw new LabError(
      'dataset',
      `${file.name}: ${format.title} records are ${recordBytes} bytes each, but the file (${length} bytes) ends inside record ${records}, which begins at byte ${records * recordBytes}. The file is cut short, or it is not ${format.title}.`,
    )
  if (records === 0)
    throw new LabError(
      'dataset',
      `${file.name}: the file is empty (expected records of ${recordBytes} bytes from byte 0).`,
    )
  checkLabels(format, file, records)
  return records
}

function wrongLength(format: CifarFormat, file: NamedBytes, expectedRecords: number): string {
  const recordBytes = recordBytesOf(format)
  const expectedBytes = expectedRecords * recordBytes
  const what = `${file.name}: expected ${expectedRecords} records of ${recordBytes} bytes (${expectedBytes} bytes), got ${file.bytes.length} bytes`
  return file.bytes.length < expectedBytes
    ? `${what}: cut short at byte ${file.bytes.length}. Get the file again, or pass --part if a part of ${format.title} is meant.`
    : `${what}: more follows at byte ${expectedBytes}. This is not an official ${format.title} file.`
}

function checkLabels(format: CifarFormat, file: NamedBytes, records: number): void {
  const recordBytes = recordBytesOf(format)
  for (let record = 0; record < records; record++)
    for (const [index, limit] of format.labelLimits.entries()) {
      const offset = record * recordBytes + index
      const label = file.bytes[offset]
      if (label >= limit)
        throw new LabError(
          'dataset',
          `${file.name}: label ${label} at byte ${offset} (record ${record}) is out of range; ${format.title} has 0 to ${limit - 1} there. The file is damaged or not ${format.title}.`,
        )
    }
}

export const labelOf = (format: CifarFormat, file: NamedBytes, record: number) =>
  file.bytes[record * recordBytesOf(format) + format.labelOffset]

/**
 * Writes the image of one record (three planes of 32 x 32) into `target` from `targetOffset` on, in
 * the order height, width, channel.
 */
export function convertImage(
  format: CifarFormat,
  file: NamedBytes,
  record: number,
  target: Uint8Array,
  targetOffset: number,
): void {
  const [height, width] = format.imageShape
  const plane = height * width
  const { bytes } = file
  let red = record * recordBytesOf(format) + format.labelBytes
  for (let to = targetOffset, end = targetOffset + 3 * plane; to < end; to += 3, red++) {
    target[to] = bytes[red]
    target[to + 1] = bytes[red + plane]
    target[to + 2] = bytes[red + 2 * plane]
  }
}
