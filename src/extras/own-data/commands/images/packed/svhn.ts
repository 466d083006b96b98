/* SVHN's cropped digits as MATLAB files: `X` is height x width x channel x image, and `y` has the labels. */

import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { matVariables, TextError } from '../../../../../engine/index.ts'
import { imagesInArray, labelsFor, type NumberArray, type Reader } from './reader.ts'

export const readSvhn: Reader = async (file, reserve) => {
  reserve({ bytes: (await stat(file)).size })
  const { buffer, byteOffset, length } = await readFile(file)
  const arrays = new Map<string, NumberArray>()
  for await (const { name, bytes, read } of matVariables({ name: file, bytes: new Uint8Array(buffer, byteOffset, length) })) {
    reserve({ bytes: bytes.length })
    if (name !== 'X' && name !== 'y') continue
    const { sizes, numbers = [] } = read()
    arrays.set(name, { name, values: numbers, shape: sizes, isFortranOrder: true })
  }
  const [X, y] = [arrays.get('X'), arrays.get('y')]
  if (!X || !y) throw new TextError(`has no variable ${X ? 'y' : 'X'}; allowed: images in X and labels in y, as in SVHN`)
  const { count, imageAt, notes } = imagesInArray(X, 'HWCN')
  reserve({ images: count })
  const labels = labelsFor(count, 'y', y.values)
  const countsTenAsZero = /_32x32\.mat$/i.test(path.basename(file)) && !labels.includes('0')
  if (countsTenAsZero) notes.push('The label 10 of SVHN is the digit 0')
  return [{ labels: labels.map((label) => (countsTenAsZero && label === '10' ? '0' : label)), imageAt, notes }]
}
