// @module-tag long

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { zipSync } from 'fflate'
import { parquetWriteBuffer } from 'hyparquet-writer'
import sharp from 'sharp'
import { afterAll, describe, expect, it } from 'vitest'
import { buildMatFile } from '../../../../engine/data/sets/mat.fixture.ts'
import { toModelImage } from '../../pipeline/scale.ts'
import { splitExamples } from '../../pipeline/split.ts'
import { prepareRunFromFlags } from '../user-data.fixture.ts'

const root = mkdtempSync(path.join(tmpdir(), 'tabswarm-packed-'))
afterAll(() => rmSync(root, { recursive: true }))

/**
 * Writes these files into a new folder, and prepares a run with one worker on it, or on one of
 * them.
 */
async function read(
  files: Record<string, Uint8Array | string>,
  flags: Record<string, string> = {},
  named = '',
) {
  const folder = mkdtempSync(path.join(root, 'set-'))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true })
    writeFileSync(path.join(folder, name), content)
  }
  const run = await prepareRunFromFlags({
    dataset: `folder:${path.join(folder, named)}`,
    batchSize: '1',
    ...flags,
  })
  return { ...run, sides: run.shards.map((shard, rank) => splitExamples(shard, run.config, rank)) }
}

const SIDE = 5
const upTo = (count: number, first = 0) => Array.from({ length: count }, (_, i) => first + i)
const [train, test] = [upTo(6), upTo(3, 6)]
/** No two axes can be exchanged without changing an image. */
const valueAt = (image: number, y: number, x: number, channel = 0) =>
  10 * image + 20 * y + 3 * x + 25 * channel
/** The values of images, with the last axis changing fastest. */
function valuesOf(images: number[], axes: string): number[] {
  const ranges: Record<string, number[]> = { N: images, H: upTo(SIDE), W: upTo(SIDE), C: upTo(3) }
  const from = (at: Record<string, number>, [axis, ...rest]: string[]): number[] =>
    axis
      ? ranges[axis].flatMap((i) => from({ ...at, [axis]: i }, rest))
      : [valueAt(at.N, at.H, at.W, at.C)]
  return from({}, [...axes])
}
const labelsOf = (images: number[]) => images.map((image) => image % 3)
const inOrder = { model: 'logistic', partition: 'own-indices', indices: JSON.stringify([train]) }

/**
 * Checks that a run has exactly these images in the order of their files, with `train` to train and
 * `test` to test.
 */
function expectImages(
  { sides: [sides], config }: Awaited<ReturnType<typeof read>>,
  isGray = false,
  names = ['0', '1', '2'],
) {
  for (const [images, found] of [
    [train, sides.shard],
    [test, sides.test],
  ] as const) {
    const scaled = images.map((image) => {
      const data = Uint8Array.from(
        isGray
          ? valuesOf([image], 'NHW').flatMap((gray) => [gray, gray, gray])
          : valuesOf([image], 'NHWC'),
      )
      return toModelImage({ width: SIDE, height: SIDE, data }, [32, 32, isGray ? 1 : 3])
    })
    // Test images are sorted by class.
    const order =
      images === train
        ? [...images.keys()]
        : Array.from(found.labels, (label) => names.indexOf(config.classNames[label]))
    expect(Buffer.concat(order.map((i) => scaled[i])).equals(found.images)).toBe(true)
    expect(Array.from(found.labels, (label) => config.classNames[label])).toEqual(
      order.map((i) => names[images[i] % 3]),
    )
    expect(found.labels).toHaveLength(images.length)
  }
}

describe('.npz', () => {
  function npy(
    descr: string,
    shape: number[],
    values: ArrayBufferView,
    isFortran = false,
  ): Uint8Array {
    const text = `{'descr': '${descr}', 'fortran_order': ${isFortran ? 'True' : 'False'}, 'shape': (${shape.join(', ')},), }`
    return Buffer.concat([
      Buffer.from(`\x93NUMPY\x01\x00\x76\x00${text.padEnd(117)}\n`, 'latin1'),
      new Uint8Array(values.buffer),
    ])
  }
  const npz = (arrays: Record<string, Uint8Array>) =>
    zipSync(
      Object.fromEntries(Object.entries(arrays).map(([name, bytes]) => [`${name}.npy`, bytes])),
    )
  const shapeOf = (images: number[], axes: string) =>
    [...axes].map((axis) => ({ N: images.length, C: 3 })[axis] ?? SIDE)
  const bytes = (images: number[], axes: string) =>
    npy('|u1', shapeOf(images, axes), Uint8Array.from(valuesOf(images, axes)))
  const labels = (images: number[]) =>
    npy('<i8', [images.length, 1], BigInt64Array.from(labelsOf(images), BigInt))
  const keras = (x: (images: number[]) => Uint8Array, y = labels) => ({
    'set.npz': npz({ x_test: x(test), y_test: y(test), x_train: x(train), y_train: y(train) }),
  })

  it.each<[string, (images: number[]) => Uint8Array, boolean?]>([
    ['gray', (images) => bytes(images, 'NHW'), true],
    [
      'flat and gray',
      (images) => npy('|u1', [images.length, 25], Uint8Array.from(valuesOf(images, 'NHW'))),
      true,
    ],
    [
      'flat with channels first',
      (images) => npy('|u1', [images.length, 75], Uint8Array.from(valuesOf(images, 'NCHW'))),
    ],
    [
      'flat with channels last',
      (images) => npy('|u1', [images.length, 75], Uint8Array.from(valuesOf(images, 'NHWC'))),
    ],
    [
      'from -1 to 1',
      (images) =>
        npy(
          '<f4',
          shapeOf(images, 'NHW'),
          Float32Array.from(valuesOf(images, 'NHW'), (value) => value / 127.5 - 1),
        ),
      true,
    ],
    ['with channels last', (images) => bytes(images, 'NHWC')],
    ['with channels first', (images) => bytes(images, 'NCHW')],
    [
      'in the order of Fortran',
      (images) =>
        npy('|u1', shapeOf(images, 'NHWC'), Uint8Array.from(valuesOf(images, 'CWHN')), true),
    ],
    [
      'from 0 to 1',
      (images) =>
        npy(
          '<f4',
          shapeOf(images, 'NHWC'),
          Float32Array.from(valuesOf(images, 'NHWC'), (value) => value / 255),
        ),
    ],
  ])('images may be %s', { tags: 'long' }, async (_, x, isGray) => {
    expectImages(await read(keras(x), inOrder, 'set.npz'), isGray)
  })

  const gray = keras((images) => bytes(images, 'NHW'))

  it('labels may be one-hot', async () => {
    const oneHot = (images: number[]) =>
      npy(
        '<f4',
        [images.length, 3],
        Float32Array.from(labelsOf(images).flatMap((label) => upTo(3).map((k) => +(k === label)))),
      )
    expectImages(
      await read(
        keras((images) => bytes(images, 'NHW'), oneHot),
        inOrder,
      ),
      true,
    )
  })

  it('measures the statistics of the training images at their size in new runs, unless the settings rule that out', async () => {
    const { config, shards } = await read(gray, { ...inOrder, imageSize: '5' })
    expect([...shards[0].images.subarray(0, 150)]).toEqual(valuesOf(train, 'NHW'))
    // 71 / 255, and the root of 100 · 35 / 12 + 400 · 2 + 9 · 2 over 255
    expect(config.imageStatistics).toBe('0.2784/0.1306')
    const others: Record<string, string>[] = [
      { model: 'cnn' },
      { privacy: 'dp', algorithm: 'fedavg' },
    ]
    for (const flags of others)
      expect(
        (await read(gray, { workers: '1', model: 'logistic', ...flags })).config.imageStatistics,
      ).toBe('cifar10')
    const byDefault = await read(gray, { workers: '1', model: 'cnn-tiny' })
    expect(byDefault.config.imageStatistics).toMatch(/^0\.\d+\/0\.\d+$/)
    const colored = await read(
      keras((images) => bytes(images, 'NHWC')),
      { ...inOrder, imageStatistics: '0.5/0.5' },
    )
    expect(colored.notes.join()).toContain('9 color images were turned gray')
  })

  it('treats each file as one owner, also in the pickled format of PFLlib', async () => {
    const file = (images: number[]) => npz({ x: bytes(images, 'NHW'), y: labels(images) })
    const dict = readFileSync(new URL('client.fixture.npz', import.meta.url))
    const files = {
      'train/ada.npz': dict,
      'train/ben.npz': file(upTo(7, 6)),
      'test/ada.npz': file([13]),
      'test/ben.npz': file([14, 15]),
    }
    const { sides } = await read(files, { partition: 'owners' })
    expect(
      sides.map(({ shard, test }) => `${shard.labels.length} ${test.labels.length}`).sort(),
    ).toEqual(['6 1', '7 2'])
    expectImages(await read({ 'train.npz': dict, 'test.npz': file(test) }, inOrder), true)
  })

  it('MedMNIST’s names are understood, labels may be strings, and other arrays get a note', async () => {
    const names = (images: number[]) =>
      npy(
        '<U2',
        [images.length],
        Uint32Array.from(labelsOf(images).flatMap((label) => [97 + label, 0])),
      )
    const arrays = Object.entries({ train, val: [9], test }).flatMap(([split, images]) => [
      [`${split}_images`, bytes(images, 'NHW')],
      [`${split}_labels`, names(images)],
    ])
    const run = await read(
      { 'a.npz': npz({ ...Object.fromEntries(arrays), ids: labels(train) }), 'README.md': 'about' },
      inOrder,
    )
    expectImages(run, true, ['a', 'b', 'c'])
    expect(run.notes.join()).toMatch(/Left out the arrays ids.*1 images of val are not used/)
  })

  const x = bytes(train, 'NHW')
  /** An archive whose directory says that its first array has 4 GB. */
  const bomb = Buffer.from(npz({ x, y: labels(train) }))
  bomb.writeUInt32LE(4e9, bomb.indexOf('PK\x01\x02') + 24)

  it.each([
    [npz({ arr_0: x }), 'set.npz has the arrays arr_0; allowed: x_train and y_train'],
    [
      npz({ x, y: labels(test) }),
      'has 3 values in y.npy for 6 images; allowed: one class for each',
    ],
    [npz({ x, y: npy('<f4', [6], new Float32Array(6).fill(0.5)) }), 'has the label 0.5 in y.npy'],
    [npz({ x, y: npy('|O', [6], new Uint8Array(6)) }), 'has y.npy of the type "|O"'],
    [npz({ x, y: npy('|u1', [6], new Uint8Array(6)) }), 'has 1 classes (0); allowed: 2 to 256'],
    [
      npz({ x: npy('|u1', [6, 5, 5, 5], new Uint8Array(750)), y: labels(train) }),
      'has x.npy of the shape (6, 5, 5, 5); allowed',
    ],
    [
      npz({ x: npy('<f4', [6, 1, 1], new Float32Array(6).fill(Number.NaN)), y: labels(train) }),
      'has the value NaN in x.npy; allowed: pixels',
    ],
    [
      npz({ x: npy('|u1', [1e9, 28, 28], new Uint8Array(9)), y: labels(train) }),
      'x.npy has 9 bytes, and its shape (1000000000, 28, 28) needs',
    ],
    [
      npz({ x: Buffer.from('\x93NUMPY\x02\x00\xff\xff\xff\xff', 'latin1'), y: labels(train) }),
      'has x.npy, which is no array of NumPy',
    ],
    [bomb, 'bytes when unpacked; allowed: 1000000 images and 3000000000 bytes'],
    [Buffer.from('no archive'), 'set.npz: no ZIP file'],
  ])('wrong file %# is refused', async (file, message) => {
    await expect(read({ 'set.npz': file })).rejects.toThrow(message)
  })

  it('two data sets in a folder are refused', async () => {
    const { 'set.npz': file } = keras((images) => bytes(images, 'NHW'))
    await expect(read({ 'blood.npz': file, 'path.npz': file })).rejects.toThrow(
      'blood.npz and path.npz, which seem to be different',
    )
    await expect(read({ 'blood_28.npz': file, 'blood_64.npz': file })).rejects.toThrow(
      'different data sets',
    )
  })
})

describe('Parquet', () => {
  const names = ['upright', 'flat', 'ring']
  const png = (image: number) =>
    sharp(Buffer.from(valuesOf([image], 'NHWC')), {
      raw: { width: SIDE, height: SIDE, channels: 3 },
    })
      .png()
      .toBuffer()

  async function parquet(
    images: number[],
    {
      labels = labelsOf(images),
      column = 'label',
      ...options
    }: { labels?: number[]; column?: string; codec?: 'GZIP' } = {},
  ) {
    const features = { img: { _type: 'Image' }, [column]: { names, _type: 'ClassLabel' } }
    const buffer = parquetWriteBuffer({
      columnData: [
        {
          name: 'img',
          data: await Promise.all(
            images.map(async (image) => ({ bytes: await png(image), path: null })),
          ),
        },
        { name: column, data: labels.map(BigInt) },
        { name: 'writer', data: images.map((image) => (image < 5 ? 'ada' : 'ben')) },
      ],
      schema: [
        { name: 'schema', num_children: 3 },
        { name: 'img', repetition_type: 'OPTIONAL', num_children: 2 },
        { name: 'bytes', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY' },
        { name: 'path', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY', converted_type: 'UTF8' },
        { name: column, repetition_type: 'OPTIONAL', type: 'INT64' },
        { name: 'writer', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY', converted_type: 'UTF8' },
      ],
      kvMetadata: [{ key: 'huggingface', value: JSON.stringify({ info: { features } }) }],
      rowGroupSize: 3,
      compressors: { GZIP: gzipSync },
      ...options,
    })
    return new Uint8Array(buffer)
  }

  it('a copy of a data set of Hugging Face keeps its split, and the names and order of its classes', async () => {
    const files = {
      'data/train-00000-of-00002-1a2b.parquet': await parquet(train.slice(0, 4)),
      'data/train-00001-of-00002-c3d4.parquet': await parquet(train.slice(4), { codec: 'GZIP' }),
      'data/test-00000-of-00001-e5f6.parquet': await parquet(test, { column: 'shape' }),
      'dataset_infos.json': '{"default": {}}',
      'example.png': await png(0),
    }
    const run = await read(files, inOrder)
    expectImages(run, false, names)
    expect(run.config.classNames).toEqual(names)
  })

  it('a column may name the owners', async () => {
    const files = { 'a.parquet': await parquet(upTo(11)) }
    expect(
      (await read(files, { owners: 'writer' })).shards.map(({ labels }) => labels.length).sort(),
    ).toEqual([5, 6])
    await expect(read(files, { owners: 'user' })).rejects.toThrow(
      'a.parquet has no column "user" for the owners; allowed: writer, label',
    )
  })

  it('uses the validation set in place of an unlabeled test set, and keeps the index of an unlabeled row', async () => {
    const files = {
      'train.parquet': await parquet([9, ...train], { labels: [-1, ...labelsOf(train)] }),
      'validation.parquet': await parquet(test),
      'test.parquet': await parquet([10], { labels: [-1] }),
    }
    const run = await read(files, { ...inOrder, indices: JSON.stringify([upTo(6, 1)]) })
    expectImages(run, false, names)
    expect(run.notes.join()).toMatch(
      /Left out test.parquet, which has no labels.*whose class nothing says: train.parquet row 0/,
    )
  })

  it('wrong files are refused', async () => {
    const text = new Uint8Array(
      parquetWriteBuffer({ columnData: [{ name: 'text', data: ['a'], type: 'STRING' }] }),
    )
    await expect(read({ 'a.parquet': text })).rejects.toThrow(
      'a.parquet has the columns text; allowed: one with the bytes of images',
    )
    await expect(read({ 'a.parquet': await parquet([0], { labels: [3] }) })).rejects.toThrow(
      'has the label "3" in row 0; allowed: 0 to 2',
    )
    await expect(read({ 'a.parquet': (await parquet(train)).subarray(0, 200) })).rejects.toThrow(
      'a.parquet cannot be read (parquet file invalid',
    )
    const file = await parquet(train)
    await expect(
      read({ 'cropped/train.parquet': file, 'full/train.parquet': file }),
    ).rejects.toThrow('different data sets')
  })
})

describe('.mat', () => {
  const svhn = (images: number[]) =>
    buildMatFile({
      X: { rows: [SIDE, SIDE, 3], numbers: Uint8Array.from(valuesOf(images, 'NCWH')) },
      y: {
        rows: images.length,
        numbers: Float64Array.from(labelsOf(images), (label) => label || 10),
      },
    })

  it('SVHN’s label 10 is the digit 0, and its extra images are left out', async () => {
    const run = await read(
      {
        'train_32x32.mat': await svhn(train),
        'test_32x32.mat': await svhn(test),
        'extra_32x32.mat': 'not read',
      },
      inOrder,
    )
    expectImages(run)
    expect(run.notes.join()).toMatch(/label 10 of SVHN is the digit 0.*Left out extra_32x32.mat/)
    expect(
      (await read({ 'other.mat': await svhn(train) }, { workers: '1' })).config.classNames,
    ).toEqual(['1', '2', '10'])
  })

  it('wrong files are refused', async () => {
    await expect(
      read({ 'a.mat': await buildMatFile({ y: { rows: 1, numbers: Uint8Array.of(1) } }) }),
    ).rejects.toThrow('a.mat has no variable X')
    await expect(read({ 'a.mat': 'MATLAB 7.3 MAT-file' })).rejects.toThrow(
      'allowed: files saved with -v7',
    )
    await expect(read({ 'a.mat': (await svhn(train)).subarray(0, 200) })).rejects.toThrow(
      'a.mat: cut short',
    )
  })
})

describe('LEAF', () => {
  const leaf = (users: Record<string, number[]>) =>
    JSON.stringify({
      users: Object.keys(users),
      user_data: Object.fromEntries(
        Object.entries(users).map(([user, images]) => [
          user,
          {
            x: images.map((image) => valuesOf([image], 'NHW').map((value) => value / 255)),
            y: labelsOf(images),
          },
        ]),
      ),
    })

  it('reads the images and their split, and ignores the files from which the split was drawn', async () => {
    const files = {
      'train/all_data_0.json': leaf({ ada: train }),
      'test/all_data_0.json': leaf({ ada: test }),
      'all_data/all_data_0.json': leaf({ ada: [9] }),
    }
    expectImages(await read(files, inOrder), true)
  })

  it('each user is a worker with its own test images, unless another partition is chosen', async () => {
    const files = {
      'train/a_0.json': leaf({ ada: train }),
      'train/a_1.json': leaf({ ben: upTo(7, 6) }),
      'test/a_0.json': leaf({ ada: [13], ben: [14, 15] }),
    }
    const sizesOf = ({ sides }: Awaited<ReturnType<typeof read>>) =>
      sides.map(({ shard, test }) => `${shard.labels.length} ${test.labels.length}`).sort()
    const byUser = await read(files)
    expect([byUser.config.partition, sizesOf(byUser)]).toEqual(['owners', ['6 1', '7 2']])
    const mixed = await read(files, { partition: 'iid', workers: '1' })
    expect(sizesOf(mixed)).toEqual(['13 3'])
    expect(mixed.notes).toContain('With the partition iid, the owners of the images are not used')
    // A split by user has other users in its test set.
    expect(
      (await read({ ...files, 'test/a_0.json': leaf({ cem: [13, 14] }) })).config.workers,
    ).toBe(2)
  })

  it.each([
    [
      { ada: { x: ['to be, or not'], y: ['t'] } },
      'a.json has "to be, or not" in x; allowed: gray, square images',
    ],
    [{ ada: { x: [[0, 1, 0]], y: [1] } }, 'has [0,1,0] in x'],
    [{ ada: { x: [['0']], y: [1] } }, 'has the value 0 in x; allowed: pixels'],
    [{ ada: { x: [[0]], y: [] } }, 'has 0 values in y of ada for 1 images'],
    [{ ada: null }, 'has no lists x and y for ada'],
  ])('wrong file %# is refused', async (data, message) => {
    await expect(read({ 'a.json': JSON.stringify({ user_data: data }) })).rejects.toThrow(message)
  })
})
