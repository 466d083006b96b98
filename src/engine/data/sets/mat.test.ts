import { expect, it } from 'vitest'
import { prepareImages } from '../prepare.ts'
import { unpackEmnist } from './emnist.ts'
import { idxFormats } from './index.ts'
import { buildMatFile } from './mat.fixture.ts'

const digits = idxFormats['emnist-digits']

/**
 * Images whose first pixel is their number, and whose second one in the file is the number of their
 * writer.
 */
const images = (labels: number[], writers: number[]) => {
  const count = labels.length
  const pixels = new Uint8Array(count * 784)
  for (let image = 0; image < count; image++) {
    pixels[image] = image
    pixels[count + image] = writers[image] % 256
  }
  return {
    images: { rows: count, numbers: pixels },
    labels: { rows: count, numbers: Uint8Array.from(labels) },
    writers: { rows: count, numbers: Float64Array.from(writers) },
  }
}

const test = images([7, 1, 2], [5, 5, 6])
const prepared = async (variables: Parameters<typeof buildMatFile>[0]) =>
  prepareImages(
    digits,
    await unpackEmnist(digits, 'emnist-digits.mat', new Blob([await buildMatFile(variables)])),
    {
      partial: true,
      source: 'this test',
    },
  )

it('reads images, classes and writers', async () => {
  const labels = Array.from({ length: 300 }, (_, i) => (i * 7) % 10)
  const writers = labels.map((_, i) => 2_000 + (i % 4))
  const { manifest, files } = await prepared({
    comment: { rows: 1, numbers: new Uint8Array(3) },
    dataset: { train: images(labels, writers), test },
  })
  expect(manifest).toMatchObject({
    owners: 4,
    testRecords: 3,
    trainClassCounts: Array(10).fill(30),
  })
  expect([...files['test-labels.bin']]).toEqual([7, 1, 2])
  const records = new Uint32Array(files['train-records.bin'].buffer)
  const owners = new Uint32Array(files['train-owners.bin']?.buffer ?? new ArrayBuffer())
  for (const [position, record] of records.entries()) {
    const image = files['train.bin'].subarray(position * 784)
    expect(image[0]).toBe(record % 256)
    expect(image[28], 'the second pixel is below the first').toBe(writers[record] % 256)
    expect(owners[position]).toBe(record % 4)
  }
  const byOwner = files['train-by-owner.bin'] ?? new Uint8Array()
  const order = [0, 1, 2, 3].flatMap((owner) =>
    [...records].filter((record) => record % 4 === owner),
  )
  expect(order.map((_, place) => byOwner[place * 784])).toEqual(order.map((record) => record % 256))
})

it('says what is missing or damaged', async () => {
  const whole = { train: images([1, 2], [1, 1]), test }
  await expect(prepared({ data: whole })).rejects.toThrow(
    'emnist-digits.mat: has no variable "dataset"',
  )
  await expect(prepared({ dataset: { test } })).rejects.toThrow(
    'emnist-digits.mat: has no "train" where',
  )
  await expect(
    prepared({ dataset: { ...whole, train: { ...whole.train, writers: test.writers } } }),
  ).rejects.toThrow('has 2 images for train, but 3 writers')
  await expect(
    prepared({
      dataset: {
        ...whole,
        train: { ...whole.train, images: { rows: 2, numbers: new Uint8Array(6) } },
      },
    }),
  ).rejects.toThrow('has no images of EMNIST Digits')
  const file = await buildMatFile({ dataset: whole })
  await expect(
    unpackEmnist(digits, 'emnist-digits.mat', new Blob([file.slice(0, 300)])),
  ).rejects.toThrow('emnist-digits.mat: cut short, or damaged')
})
