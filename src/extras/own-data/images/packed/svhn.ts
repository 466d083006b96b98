/*
 * Reads SVHN's cropped digits from MATLAB files: `X` is height x width x channel x image, and `y`
 * has the labels.
 */

import { readMatVariables, TextError } from '../../../../engine/index.ts'
import {
  type NumberArray,
  type PackedReader,
  readPackedBytes,
  toLabelNames,
  viewArrayAsImages,
} from './reader.ts'

export const readSvhn: PackedReader = async (file, reserve) => {
  reserve({ bytes: file.content.size })
  const arrays = new Map<string, NumberArray>()
  for await (const { name, bytes, read } of readMatVariables({
    name: file.path,
    bytes: await readPackedBytes(file),
  })) {
    reserve({ bytes: bytes.length })
    if (name !== 'X' && name !== 'y') continue
    const { sizes, numbers = [] } = read()
    arrays.set(name, { name, values: numbers, shape: sizes, isFortranOrder: true })
  }
  const [X, y] = [arrays.get('X'), arrays.get('y')]
  if (!X || !y)
    throw new TextError(
      `has no variable ${X ? 'y' : 'X'}; allowed: images in X and labels in y, as in SVHN`,
    )
  const { count, ...images } = viewArrayAsImages(X, 'HWCN')
  reserve({ images: count })
  const labels = toLabelNames(count, 'y', y.values)
  const countsTenAsZero = /_32x32\.mat$/i.test(file.path) && !labels.includes('0')
  const notes = countsTenAsZero ? ['The label 10 of SVHN is the digit 0'] : []
  return [
    {
      labels: labels.map((label) => (countsTenAsZero && label === '10' ? '0' : label)),
      ...images,
      notes,
    },
  ]
}
