/*
 * The Python version of CIFAR. A file is a pickled dictionary: `data` is a NumPy array of uint8
 * with a row for each image, and the labels are lists. The official files were written by Python 2;
 * copies that Python 3 has saved again are read too.
 */

import { LabError } from '../../base/errors.ts'
import { countImageBytes, type NamedBytes } from '../dataset.ts'
import type { CifarFormat, CifarName } from './cifar-formats.ts'
import { readPickle } from './pickle.ts'
import { numpyArrayGlobals, parsePickledArray } from './pickled-array.ts'

/** The lists of labels, in the order of the label bytes in a binary record. */
const labelKeys: Record<CifarName, string[]> = {
  cifar10: ['labels'],
  cifar100: ['coarse_labels', 'fine_labels'],
}

/**
 * Turns a file of the Python version into the same file of the binary version.
 * @param expectedRecords null accepts any number
 * @throws LabError `dataset` that names the file and what is wrong in it
 */
export function convertPickleToBinary(
  format: CifarFormat,
  file: NamedBytes,
  expectedRecords: number | null,
): NamedBytes {
  const fail = (problem: string): never => {
    throw new LabError('dataset', `${file.name}: ${problem}.`)
  }
  const batch = readPickle(file, numpyArrayGlobals)
  const getField = (key: string) =>
    (batch instanceof Map ? batch.get(key) : undefined) ??
    fail(`the pickle has no "${key}", so it is not ${format.title}`)
  const imageBytes = countImageBytes(format.imageShape)
  const matrix = parsePickledArray(getField('data'))
  if (!matrix?.bytes || matrix.shape.length !== 2)
    return fail('"data" is not a NumPy array with two axes, or is damaged')
  const { shape, type, bytes: pixels, isFortran: isColumnMajor } = matrix
  const [rowCount, columnCount] = shape
  if (type !== 'u1' || columnCount !== imageBytes || pixels.length !== rowCount * imageBytes)
    fail(
      `"data" has ${rowCount} x ${columnCount} values of type ${type} in ${pixels.length} bytes; expected rows of ${imageBytes} values of type u1 (uint8)`,
    )
  if (expectedRecords !== null && rowCount !== expectedRecords)
    fail(
      `${rowCount} images, expected ${expectedRecords}. Get the file again, or pass --part if a part of ${format.title} is meant`,
    )

  const recordBytes = format.labelBytes + imageBytes
  const bytes = new Uint8Array(rowCount * recordBytes)
  for (const [index, key] of labelKeys[format.name].entries()) {
    const labels = getField(key)
    const limit = format.labelLimits[index]
    if (!Array.isArray(labels) || labels.length !== rowCount)
      return fail(`"${key}" is not a list of ${rowCount} labels, one for each image`)
    for (const [row, label] of labels.entries()) {
      if (typeof label !== 'number' || !(label >= 0 && label < limit))
        return fail(
          `${key}[${row}] is ${typeof label === 'number' ? label : 'not a number'}; ${format.title} has 0 to ${limit - 1} there`,
        )
      bytes[row * recordBytes + index] = label
    }
  }
  for (let row = 0; row < rowCount; row++) {
    const start = row * recordBytes + format.labelBytes
    if (isColumnMajor)
      for (let column = 0; column < imageBytes; column++)
        bytes[start + column] = pixels[column * rowCount + row]
    else bytes.set(pixels.subarray(row * imageBytes, (row + 1) * imageBytes), start)
  }
  return { name: file.name, bytes }
}
