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
  read: (format, files, options) =>
    recognizeCifarFile(files[0].name)
      ? readSeparateFiles(cifarFileFormat, format, files)
      : readCifarArchive(format, files[0], options),
  readRecords: (format, { train, test }, partial) => ({
    train: train.map((file) =>
      readCifarRecords(format, file, partial ? null : format.recordsPerTrainFile),
    ),
    test: test.map((file) => readCifarRecords(format, file, partial ? null : format.testRecords)),
  }),
  findOfficialName(file) {
    const format = recognizeCifarFile(file)
    return format ? toOfficialCifarName(format, file) : null
  },
  mayLackTrainFiles: true,
  async isOtherDataset({ name }, [file]) {
    const fileName = getBaseName(file.name)
    if (cifarFileFormat.findOfficialName(fileName)) return false
    const hasOtherFormat = /\.(?:zip|mat)$|idx\d-ubyte/i.test(fileName)
    const nameByArchive = /100/.test(fileName) ? 'cifar100' : 'cifar10'
    return hasOtherFormat || nameByArchive !== name
  },
  describeExpectedFiles: ({ archive, folders, trainFiles, python }) =>
    `${archive.fileName}, a folder ${folders[0]} or ${folders[0]}-part, or ${trainFiles[0]} in it; or the Python version, ${python.archive.fileName} or a folder ${python.folder}`,
}

export const countRecordBytes = (format: CifarFormat) =>
  format.labelBytes + countImageBytes(format.imageShape)

/** Reads one file. @throws LabError `dataset` as `checkRecords` does */
function readCifarRecords(
  format: CifarFormat,
  officialFile: NamedBytes,
  expectedRecords: number | null,
): ImageRecords {
  const isPickle = recognizeCifarFile(officialFile.name) && !officialFile.name.endsWith('.bin')
  const file = isPickle
    ? convertPickleToBinary(format, officialFile, expectedRecords)
    : officialFile
  return {
    count: checkRecords(format, file, expectedRecords),
    getLabel: (record) => readCifarLabel(format, file, record),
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
  const recordBytes = countRecordBytes(format)
  const { length } = file.bytes
  const recordCount = Math.floor(length / recordBytes)
  if (expectedRecords !== null && length !== expectedRecords * recordBytes)
    throw new LabError('dataset', describeWrongLength(format, file, expectedRecords))
  if (recordCount * recordBytes !== length)
    throw new LabError(
      'dataset',
      `${file.name}: ${format.title} records are ${recordBytes} bytes each, but the file (${length} bytes) ends inside record ${recordCount}, which begins at byte ${recordCount * recordBytes}. The file is cut short, or it is not ${format.title}.`,
    )
  if (recordCount === 0)
    throw new LabError(
      'dataset',
      `${file.name}: the file is empty (expected records of ${recordBytes} bytes from byte 0).`,
    )
  checkLabels(format, file, recordCount)
  return recordCount
}

function describeWrongLength(
  format: CifarFormat,
  file: NamedBytes,
  expectedRecords: number,
): string {
  const recordBytes = countRecordBytes(format)
  const expectedBytes = expectedRecords * recordBytes
  const mismatch = `${file.name}: expected ${expectedRecords} records of ${recordBytes} bytes (${expectedBytes} bytes), got ${file.bytes.length} bytes`
  return file.bytes.length < expectedBytes
    ? `${mismatch}: cut short at byte ${file.bytes.length}. Get the file again, or pass --part if a part of ${format.title} is meant.`
    : `${mismatch}: more follows at byte ${expectedBytes}. This is not an official ${format.title} file.`
}

function checkLabels(format: CifarFormat, file: NamedBytes, recordCount: number): void {
  const recordBytes = countRecordBytes(format)
  for (let record = 0; record < recordCount; record++)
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

export const readCifarLabel = (format: CifarFormat, file: NamedBytes, record: number) =>
  file.bytes[record * countRecordBytes(format) + format.labelOffset]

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
  const planeBytes = height * width
  const { bytes } = file
  let redOffset = record * countRecordBytes(format) + format.labelBytes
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
