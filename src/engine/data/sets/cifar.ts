/*
 * The files of CIFAR-10 and CIFAR-100. A file of the binary version consists of records: label
 * bytes, and then 3,072 pixel bytes, one color plane after the other. A file of the Python version
 * is first turned into such records, so both give the same data set.
 */

import { LabError } from '../../base/errors.ts'
import { countImageBytes, type ImageRecords, type NamedBytes } from '../dataset.ts'
import { readCifarArchive, recognizeCifarArchive } from './cifar-archive.ts'
import {
  type CifarFormat,
  cifarFormats,
  recognizeCifarFile,
  toOfficialCifarName,
} from './cifar-formats.ts'
import { convertPickleToBinary } from './cifar-python.ts'
import { type FileFormat, getBaseName, readSeparateFiles } from './file-format.ts'

export const cifarFileFormat: FileFormat<CifarFormat> = {
  sets: cifarFormats,
  recognize: async ([{ name, size }]) =>
    recognizeCifarFile(name) ?? recognizeCifarArchive(name, size),
  read: (dataset, files, options) =>
    recognizeCifarFile(files[0].name)
      ? readSeparateFiles(cifarFileFormat, dataset, files)
      : readCifarArchive(dataset, files[0], options),
  readRecords: (dataset, { train, test }, isPartialDataset) => ({
    train: train.map((file) =>
      readCifarRecords(dataset, file, isPartialDataset ? null : dataset.recordsPerTrainFile),
    ),
    test: test.map((file) =>
      readCifarRecords(dataset, file, isPartialDataset ? null : dataset.testRecords),
    ),
  }),
  findOfficialName(file) {
    const dataset = recognizeCifarFile(file)
    return dataset ? toOfficialCifarName(dataset, file) : null
  },
  mayLackTrainFiles: true,
  async isOtherDataset({ name }, [file]) {
    const fileName = getBaseName(file.name)
    if (cifarFileFormat.findOfficialName(fileName)) return false
    const hasOtherFormat = /\.(?:zip|mat)$|idx\d-ubyte/i.test(fileName)
    const datasetNameInFileName = /100/.test(fileName) ? 'cifar100' : 'cifar10'
    return hasOtherFormat || datasetNameInFileName !== name
  },
  describeExpectedFiles: ({ archive, folders, trainFiles, python }) =>
    `${archive.fileName}, a folder ${folders[0]} or ${folders[0]}-part, or ${trainFiles[0]} in it; or the Python version, ${python.archive.fileName} or a folder ${python.folder}`,
}

export const countRecordBytes = (dataset: CifarFormat) =>
  dataset.labelBytes + countImageBytes(dataset.imageShape)

/** Reads one file. @throws LabError `dataset` as `checkRecords` does */
function readCifarRecords(
  dataset: CifarFormat,
  officialFile: NamedBytes,
  expectedRecords: number | null,
): ImageRecords {
  const isPickle = recognizeCifarFile(officialFile.name) && !officialFile.name.endsWith('.bin')
  const file = isPickle
    ? convertPickleToBinary(dataset, officialFile, expectedRecords)
    : officialFile
  return {
    count: checkRecords(dataset, file, expectedRecords),
    getLabel: (record) => readCifarLabel(dataset, file, record),
    copyImage: (record, target, offset) => convertImage(dataset, file, record, target, offset),
  }
}

/**
 * Checks one file and returns its number of records.
 * @param expectedRecords null accepts any number of complete records above zero
 * @throws LabError `dataset` that names the file and the byte offset of the first mistake
 */
export function checkRecords(
  dataset: CifarFormat,
  file: NamedBytes,
  expectedRecords: number | null,
): number {
  const recordBytes = countRecordBytes(dataset)
  const { length } = file.bytes
  const recordCount = Math.floor(length / recordBytes)
  if (expectedRecords !== null && length !== expectedRecords * recordBytes)
    throw new LabError('dataset', describeWrongLength(dataset, file, expectedRecords))
  if (recordCount * recordBytes !== length)
    throw new LabError(
      'dataset',
      `${file.name}: ${dataset.title} records are ${recordBytes} bytes each, but the file (${length} bytes) ends inside record ${recordCount}, which begins at byte ${recordCount * recordBytes}. The file is cut short, or it is not ${dataset.title}.`,
    )
  if (recordCount === 0)
    throw new LabError(
      'dataset',
      `${file.name}: the file is empty (expected records of ${recordBytes} bytes from byte 0).`,
    )
  checkLabels(dataset, file, recordCount)
  return recordCount
}

function describeWrongLength(
  dataset: CifarFormat,
  file: NamedBytes,
  expectedRecords: number,
): string {
  const recordBytes = countRecordBytes(dataset)
  const expectedBytes = expectedRecords * recordBytes
  const mismatch = `${file.name}: expected ${expectedRecords} records of ${recordBytes} bytes (${expectedBytes} bytes), got ${file.bytes.length} bytes`
  return file.bytes.length < expectedBytes
    ? `${mismatch}: cut short at byte ${file.bytes.length}. Get the file again, or pass --part if a part of ${dataset.title} is meant.`
    : `${mismatch}: more follows at byte ${expectedBytes}. This is not an official ${dataset.title} file.`
}

function checkLabels(dataset: CifarFormat, file: NamedBytes, recordCount: number): void {
  const recordBytes = countRecordBytes(dataset)
  for (let record = 0; record < recordCount; record++)
    for (const [index, limit] of dataset.labelLimits.entries()) {
      const offset = record * recordBytes + index
      const label = file.bytes[offset]
      if (label >= limit)
        throw new LabError(
          'dataset',
          `${file.name}: label ${label} at byte ${offset} (record ${record}) is out of range; ${dataset.title} has 0 to ${limit - 1} there. The file is damaged or not ${dataset.title}.`,
        )
    }
}

const readCifarLabel = (dataset: CifarFormat, file: NamedBytes, record: number) =>
  file.bytes[record * countRecordBytes(dataset) + dataset.labelOffset]

/**
 * Writes the image of one record (three planes of 32 x 32) into `target` from `targetOffset` on, in
 * the order height, width, channel.
 */
export function convertImage(
  dataset: CifarFormat,
  file: NamedBytes,
  record: number,
  target: Uint8Array,
  targetOffset: number,
): void {
  const [height, width] = dataset.imageShape
  const planeBytes = height * width
  const { bytes } = file
  let redOffset = record * countRecordBytes(dataset) + dataset.labelBytes
  for (
    let offset = targetOffset, end = targetOffset + 3 * planeBytes;
    offset < end;
    offset += 3, redOffset++
  ) {
    target[offset] = bytes[redOffset]
    target[offset + 1] = bytes[redOffset + planeBytes]
    target[offset + 2] = bytes[redOffset + 2 * planeBytes]
  }
}
