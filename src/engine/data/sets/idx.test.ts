// @module-tag long

import { describe, expect, it } from 'vitest'
import type { OfficialFiles } from '../dataset.ts'
import { prepareImages } from '../prepare.ts'
import { emnistNames } from './emnist.ts'
import { buildIdxFile, buildIdxFiles } from './idx.fixture.ts'
import { idxFormats, toOfficialIdxName } from './index.ts'

const { mnist, 'fashion-mnist': fashion } = idxFormats
const few = { train: [1, 2, 0, 0, 3, 0, 0, 0, 0, 1], test: [0, 0, 2, 0, 0, 0, 0, 0, 0, 0] }
const prepare = (files: OfficialFiles, partial = false) =>
  prepareImages(mnist, files, { partial, source: 'this test' })

it('prepares all 70,000 images, sorted by class', async () => {
  const { manifest, files } = await prepare(buildIdxFiles(mnist))
  expect(manifest).toMatchObject({
    name: 'mnist',
    classes: 10,
    imageShape: [28, 28, 1],
    canFlip: false,
    testRecords: 10_000,
  })
  expect(manifest.trainClassCounts).toEqual(mnist.classCounts.train)
  expect(manifest.source).toBe(
    'this test; by Yann LeCun, Corinna Cortes and Christopher J.C. Burges, CC BY-SA 3.0',
  )
  const records = new Uint32Array(files['train-records.bin'].buffer)
  // Classes take turns in the files, so the second 1 is image 11.
  const secondOne = mnist.classCounts.train[0] + 1
  expect(records[secondOne]).toBe(11)
  for (const position of [0, secondOne, 59_999]) {
    const image = files['train.bin'].subarray(784 * position)
    expect(image[0] + 256 * image[1]).toBe(records[position])
  }
  expect(files['test-labels.bin'].subarray(0, 11)).toEqual(
    Uint8Array.of(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 0),
  )
})

it('accepts a subset with the option partial', async () => {
  const { manifest } = await prepare(buildIdxFiles(mnist, few), true)
  expect(manifest.trainClassCounts).toEqual(few.train)
  expect(manifest.source).toMatch(/^this test \(a part: 7 training and 2 test images\)/)
})

const [right, other] = [buildIdxFiles(mnist), buildIdxFiles(fashion)]
const [images, labels] = right.train
const cut = (length: number) => ({ ...images, bytes: images.bytes.subarray(0, length) })

it.each<[string, OfficialFiles['train'], string]>([
  [
    'images where labels belong',
    [images, images],
    'train-images-idx3-ubyte: has images, expected labels. Two files seem',
  ],
  [
    'another format',
    [{ ...images, bytes: new TextEncoder().encode('<html>') }, labels],
    'train-images-idx3-ubyte: begins with the bytes 3c 68 74 6d, expected 00 00 08 03. This is no IDX file of images.',
  ],
  ['nothing', [cut(0), labels], 'begins with the bytes (none), expected 00 00 08 03'],
  ['half a header', [cut(9), labels], 'cut short at byte 9, within its header'],
  [
    'half a file',
    [cut(1_000_000), labels],
    '1000000 bytes, but for 60000 images it must have 47040016: cut short at byte 1000000',
  ],
  [
    'the labels of the test images',
    [images, right.test[1]],
    '60000 images, but t10k-labels-idx1-ubyte has 10000 labels. One of them',
  ],
  [
    'the test files',
    right.test,
    't10k-images-idx3-ubyte: has 10000 images, but MNIST has 60000 training images. These are the test images.',
  ],
  [
    'a part',
    buildIdxFiles(mnist, few).train,
    'has 7 images, but MNIST has 60000 training images. Get the official file, or pass --part',
  ],
  [
    'the labels of another data set',
    [images, other.train[1]],
    'train-labels-idx1-ubyte: these are not the labels of MNIST. They belong to Fashion-MNIST, whose files have the same names.',
  ],
  [
    'the images of another data set',
    [other.train[0], labels],
    'train-images-idx3-ubyte: these are not the images of MNIST, with a mean pixel of 0.29 instead of 0.13. They belong to Fashion-MNIST',
  ],
  [
    'labels out of range',
    [images, { ...labels, bytes: buildIdxFile([60_000], new Uint8Array(60_000).fill(10, 5)) }],
    'train-labels-idx1-ubyte: label 10 of image 5 is out of range; MNIST has 0 to 9',
  ],
  [
    'images of another size',
    [{ ...images, bytes: buildIdxFile([60_000, 4, 5], new Uint8Array(1_200_000)) }, labels],
    'has images of 4 x 5 pixels; those of MNIST have 28 x 28',
  ],
])('refuses %s', async (_, train, message) => {
  await expect(prepare({ train, test: right.test })).rejects.toThrow(message)
})

it('recognizes files that browsers and unpackers have renamed', () => {
  expect(toOfficialIdxName('train-images-idx3-ubyte.gz')).toBe('train-images-idx3-ubyte')
  expect(toOfficialIdxName('train-images.idx3-ubyte')).toBe('train-images-idx3-ubyte')
  expect(toOfficialIdxName('t10k-labels-idx1-ubyte (1).gz')).toBe('t10k-labels-idx1-ubyte')
  expect(toOfficialIdxName('cifar-10-binary.tar.gz')).toBeNull()
})

describe('EMNIST', () => {
  const letters = idxFormats['emnist-letters']
  const even = (count: number) => new Array<number>(26).fill(count)
  const prepareLetters = (files: OfficialFiles) =>
    prepareImages(letters, files, { partial: true, source: 'this test' })

  it('transposes its letters, and numbers their classes from 0', async () => {
    const official = buildIdxFiles(letters, { train: even(2), test: even(1) })
    // In the files, the second pixel of an image is the one below the first.
    const { manifest, files } = await prepareLetters(official)
    expect(manifest).toMatchObject({ classes: 26, trainClassCounts: even(2), canFlip: false })
    expect([manifest.classNames[0], manifest.classNames[25]]).toEqual(['A', 'Z'])
    const image = files['train.bin'].subarray(784, 2 * 784)
    expect([image[0], image[28]]).toEqual([26, 0])
    expect(image[1]).toBe(Math.round(255 * letters.mean[0]))
    const [images, labels] = official.train
    await expect(
      prepareLetters({
        ...official,
        train: [images, { ...labels, bytes: buildIdxFile([52], new Uint8Array(52)) }],
      }),
    ).rejects.toThrow('label 0 of image 0 is out of range; EMNIST Letters has 1 to 26.')
  })

  it('shuffles test images that are sorted by class, so that the first ones are of all classes', async () => {
    const official = buildIdxFiles(letters, { train: even(1), test: even(20) })
    const sorted = Uint8Array.from({ length: 520 }, (_, i) => 1 + Math.floor(i / 20))
    official.test[1].bytes = buildIdxFile([520], sorted)
    const { files } = await prepareLetters(official)
    const labels = files['test-labels.bin']
    expect(new Set(labels.subarray(0, 100)).size).toBeGreaterThan(20)
    for (const [position, label] of labels.entries()) {
      const [low, high] = [
        files['test.bin'][position * 784],
        files['test.bin'][position * 784 + 28],
      ]
      expect(label).toBe(sorted[low + 256 * high] - 1)
    }
  })

  it('has six data sets, whose files are told apart by their names', () => {
    expect(toOfficialIdxName('emnist-byclass-test-labels-idx1-ubyte (1).gz')).toBe(
      'emnist-byclass-test-labels-idx1-ubyte',
    )
    expect(toOfficialIdxName('emnist-letters-mapping.txt')).toBeNull()
    const classes = emnistNames.map((name) => idxFormats[name].classNames.length)
    expect(classes).toEqual([47, 26, 10, 10, 62, 47])
  })
})
