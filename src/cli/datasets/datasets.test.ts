// @module-tag long

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import {
  copyFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  truncate,
  writeFile,
} from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { zipSync } from 'fflate'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { skipBackoffPauses } from '../../cluster/datasets/backoff.fixture.ts'
import { identifyDatasetCopy, simulate } from '../../cluster/index.ts'
import {
  buildOfficialArchive,
  buildOfficialFiles,
  IMAGE_BYTES,
  toPickledFile,
} from '../../engine/data/sets/cifar.fixture.ts'
import { buildIdxFiles, gzipBytes } from '../../engine/data/sets/idx.fixture.ts'
import type { IdxFormat } from '../../engine/data/sets/idx.ts'
import { idxFormats } from '../../engine/data/sets/index.ts'
import { buildMatFile } from '../../engine/data/sets/mat.fixture.ts'
import {
  chooseBackend,
  cifarFormats,
  describeUnofficialOrder,
  getRunPartition,
  openBackend,
  type PublishedDataset,
  parseRunConfig,
  prepareImages,
} from '../../engine/index.ts'
import { claims } from '../../extras/experiments/commands/paper/index.ts'
import { projectFolder } from '../system/paths.ts'
import { findExistingCopy } from './existing-copy.ts'
import { openFileDataset } from './file-dataset.ts'
import { findLocalSource } from './local-source.ts'
import { prepareDataset } from './prepare-dataset.ts'
import { storePreparedDataset } from './store.ts'

skipBackoffPauses()

const { cifar10, cifar100 } = cifarFormats
const { mnist, 'fashion-mnist': fashion } = idxFormats
const shared = path.resolve(projectFolder, '../shared/datasets')
let folder: string
let root: string

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
  root = path.join(folder, 'prepared')
  vi.stubEnv('TABSWARM_DATASETS', '')
  for (const name of ['KERAS_HOME', 'HF_HOME', 'HF_HUB_CACHE', 'XDG_CACHE_HOME'])
    vi.stubEnv(name, '')
})
afterEach(async () => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  await rm(folder, { recursive: true, force: true })
})

async function writeOfficial(name: string, format = cifar10, perFile = 6): Promise<string> {
  const place = path.join(folder, name)
  await mkdir(place, { recursive: true })
  for (const file of buildOfficialFiles(format, perFile))
    await writeFile(path.join(place, file.name), file.bytes)
  return place
}

/** Searches as if the test's folder were all that there is on this machine. */
const findUsual = (format: PublishedDataset) =>
  findExistingCopy(format, {
    project: path.join(folder, 'project'),
    current: path.join(folder, 'current'),
    home: path.join(folder, 'home'),
  })

const leftBehind = () => readdir(root).catch(() => [])

describe('prepareDataset', () => {
  it('prepares a partial copy that can then be opened', async () => {
    const source = await findLocalSource(cifar10, await writeOfficial('cifar-10-batches-bin-part'))
    const stages: string[] = []
    await prepareDataset(cifar10, { root, source, onProgress: ({ stage }) => stages.push(stage) })
    expect(await leftBehind()).toEqual(['cifar10'])
    expect(stages.at(-1)).toBe('store')
    const dataset = await openFileDataset(root, 'cifar10')
    expect(dataset.manifest.source).toBe(
      'local copy cifar-10-batches-bin-part (a part: 30 training and 6 test images); by Alex Krizhevsky, Vinod Nair and Geoffrey Hinton',
    )
    const all = await readFile(path.join(root, 'cifar10/train.bin'))
    expect(
      Buffer.from(await dataset.trainImages(7, 2)).equals(all.subarray(7 * 3_072, 9 * 3_072)),
    ).toBe(true)
    expect((await dataset.trainRecords()).length).toBe(30)
    await expect(dataset.testImages(7)).rejects.toThrow(/there are 6/)

    await truncate(path.join(root, 'cifar10/train.bin'), 1_000)
    await expect(dataset.trainImages(0, 1)).rejects.toThrow(
      /train\.bin: 1000 bytes, expected 92160/,
    )
    await expect(openFileDataset(root, 'cifar100')).rejects.toThrow(
      /node scripts\/lab.mjs datasets cifar100/,
    )
  })

  it('reads a data set that is split into parts like one that an earlier version has stored whole', async () => {
    const files = buildOfficialFiles(cifar10, 6)
    const prepared = await prepareImages(
      cifar10,
      { train: files.slice(0, 5), test: [files[5]] },
      { partial: true, source: 'fixture' },
    )
    const place = path.join(root, 'cifar10')
    const expectAll = async () => {
      const dataset = await openFileDataset(root, 'cifar10')
      const train = prepared.files['train.bin']
      for (const [start, count] of [
        [0, 30],
        [0, 1],
        [5, 4],
        [6, 16],
        [29, 1],
        [5, 0],
      ])
        expect(await dataset.trainImages(start, count)).toEqual(
          train.slice(start * IMAGE_BYTES, (start + count) * IMAGE_BYTES),
        )
      expect(await dataset.testImages(6)).toEqual(prepared.files['test.bin'])
    }
    await mkdir(place, { recursive: true })
    for (const [name, bytes] of Object.entries(prepared.files))
      await writeFile(path.join(place, name), bytes)
    await writeFile(path.join(place, 'manifest.json'), JSON.stringify(prepared.manifest))
    await expectAll()

    await storePreparedDataset(root, prepared, undefined, 7 * IMAGE_BYTES)
    const parts = [1, 2, 3, 4, 5].map((i) => `train-${i}.bin`)
    expect((await readdir(place)).sort()).toEqual([
      'manifest.json',
      'test-labels.bin',
      'test.bin',
      ...parts,
      'train-records.bin',
    ])
    await expectAll()
    await truncate(path.join(place, 'train-2.bin'), 1_000)
    await expect(expectAll()).rejects.toThrow(/train-2\.bin: 1000 bytes, expected 21504/)
  })

  it('replaces an existing data set, and accepts a partial copy in another folder only on request', async () => {
    const place = await writeOfficial('elsewhere', cifar100, 5)
    await expect(
      prepareDataset(cifar100, { root, source: await findLocalSource(cifar100, place) }),
    ).rejects.toThrow(/train\.bin: expected 50000 records/)
    await prepareDataset(cifar100, { root, source: await findLocalSource(cifar100, place, true) })
    await writeOfficial('elsewhere', cifar100, 9)
    await prepareDataset(cifar100, { root, source: await findLocalSource(cifar100, place, true) })
    expect((await openFileDataset(root, 'cifar100')).manifest.testRecords).toBe(9)
  })

  it('keeps a data set that another process has prepared in the meantime, if keepsExisting is set', async () => {
    const source = await findLocalSource(cifar10, await writeOfficial('cifar-10-batches-bin-part'))
    await prepareDataset(cifar10, { root, source })
    const stored = await stat(path.join(root, 'cifar10/manifest.json'))
    await prepareDataset(cifar10, { root, source, keepsExisting: true })
    expect((await stat(path.join(root, 'cifar10/manifest.json'))).ino).toBe(stored.ino)
    await prepareDataset(cifar10, { root, source })
    expect((await stat(path.join(root, 'cifar10/manifest.json'))).ino).not.toBe(stored.ino)
    expect(await leftBehind()).toEqual(['cifar10'])
  })

  it('leaves nothing behind when a file is cut short, and keeps the older one', async () => {
    const place = await writeOfficial('cifar-10-batches-bin-part')
    const source = await findLocalSource(cifar10, place)
    await prepareDataset(cifar10, { root, source })
    await truncate(path.join(place, 'data_batch_3.bin'), 5_000)
    await expect(prepareDataset(cifar10, { root, source })).rejects.toThrow(
      /data_batch_3\.bin: .*ends inside record 1, which begins at byte 3073/,
    )
    await rm(path.join(place, 'test_batch.bin'))
    await expect(prepareDataset(cifar10, { root, source })).rejects.toThrow(
      /test_batch\.bin: cannot be read/,
    )
    expect(await leftBehind()).toEqual(['cifar10'])
  })

  it('leaves nothing behind when interrupted', async () => {
    const source = await findLocalSource(
      cifar10,
      await writeOfficial('cifar-10-batches-bin-part', cifar10, 400),
    )
    const controller = new AbortController()
    const preparing = prepareDataset(cifar10, {
      root,
      source,
      signal: controller.signal,
      onProgress: ({ stage }) => stage === 'store' && controller.abort(),
    })
    await expect(preparing).rejects.toThrow(/abort/i)
    expect(await leftBehind()).toEqual([])
  })

  it('removes the temporary folder of a killed process', async () => {
    const source = await findLocalSource(cifar10, await writeOfficial('cifar-10-batches-bin-part'))
    await mkdir(path.join(root, '.cifar10-preparing-999999999'), { recursive: true })
    await prepareDataset(cifar10, { root, source })
    expect(await leftBehind()).toEqual(['cifar10'])
  })

  it('checks an archive, unless told not to', async () => {
    const archive = path.join(folder, 'cifar-10-binary.tar.gz')
    await writeFile(archive, await buildOfficialArchive(cifar10, buildOfficialFiles(cifar10, 3)))
    const source = await findLocalSource(cifar10, folder, true)
    expect(source).toEqual({ kind: 'archive', path: archive, isPartial: true })
    await expect(prepareDataset(cifar10, { root, source })).rejects.toThrow(
      /cut short at byte \d+.*--skip-checksum/,
    )
    await prepareDataset(cifar10, { root, source, skipChecksum: true })
    expect(
      (await openFileDataset(root, 'cifar10')).manifest.trainClassCounts.reduce(
        (sum, count) => sum + count,
      ),
    ).toBe(15)
  })
})

describe('finding a local copy', () => {
  it('finds the official folder, a nested one, a partial copy and an archive', async () => {
    const whole = await writeOfficial('a/cifar-10-batches-bin')
    const part = await writeOfficial('a/cifar-100-binary-part', cifar100)
    expect(await findLocalSource(cifar10, whole)).toEqual({
      kind: 'folder',
      path: whole,
      isPartial: false,
    })
    expect(await findLocalSource(cifar10, path.join(folder, 'a'))).toEqual({
      kind: 'folder',
      path: whole,
      isPartial: false,
    })
    expect(await findLocalSource(cifar100, path.join(folder, 'a'))).toEqual({
      kind: 'folder',
      path: part,
      isPartial: true,
    })
    expect(await findLocalSource(cifar10, part)).toBeNull()
    await expect(findLocalSource(cifar10, path.join(folder, 'nowhere'))).rejects.toThrow(
      /nowhere: no such file/,
    )
  })

  it('obeys TABSWARM_DATASETS', async () => {
    const whole = await writeOfficial('cifar-10-batches-bin')
    vi.stubEnv('TABSWARM_DATASETS', folder)
    expect((await findUsual(cifar10))?.path).toBe(whole)
    vi.stubEnv('TABSWARM_DATASETS', path.join(folder, 'nowhere'))
    await expect(findUsual(cifar10)).rejects.toThrow(
      /TABSWARM_DATASETS names .*nowhere, which does not exist/,
    )
  })
})

describe('the Python version of CIFAR', () => {
  async function writePython(name: string, format = cifar10): Promise<string> {
    const place = path.join(folder, name)
    await mkdir(place, { recursive: true })
    for (const { name, bytes } of buildOfficialFiles(format, 6).map((file) =>
      toPickledFile(format, file),
    ))
      await writeFile(path.join(place, name), bytes)
    return place
  }

  it.each([cifar10, cifar100])(
    'gives the same files of $title as the binary version',
    async (format) => {
      const prepare = async (place: string) => {
        await prepareDataset(format, { root, source: await findLocalSource(format, place, true) })
        const names = (await readdir(path.join(root, format.name))).filter((name) =>
          name.endsWith('.bin'),
        )
        return Promise.all(names.map((name) => readFile(path.join(root, format.name, name))))
      }
      const python = await writePython(`python/${format.python.folder}`, format)
      const expected = await prepare(await writeOfficial('binary', format))
      expect(expected).toHaveLength(4)
      expect(await prepare(python)).toEqual(expected)
      expect(await prepare(path.dirname(python))).toEqual(expected)
      vi.stubEnv('TABSWARM_DATASETS', path.dirname(python))
      expect(await findUsual(format)).toEqual({ kind: 'folder', path: python, isPartial: false })
    },
  )

  it.each([
    'home/.keras/datasets/cifar-10-batches-py',
    'home/.keras/datasets/cifar-10-batches-py-target/cifar-10-batches-py',
    'home/moved/datasets/cifar-10-batches-py',
    'current/data/cifar-10-batches-py',
    'current/data/cifar10/cifar-10-batches-py',
  ])('is found in %s', async (name) => {
    vi.stubEnv('KERAS_HOME', '~/moved')
    const place = await writePython(name)
    expect(await findUsual(cifar10)).toEqual({
      kind: 'folder',
      path: place,
      isPartial: false,
      isOptional: true,
    })
    expect(await findUsual(cifar100)).toBeNull()
  })

  it('is not confused with other data, nor with an unfinished download', async () => {
    await mkdir(path.join(folder, 'current/data/train'), { recursive: true })
    expect(await findLocalSource(cifar100, path.join(folder, 'current/data'))).toBeNull()
    const archive = path.join(folder, 'current/data/cifar-100-python.tar.gz')
    for (const file of [archive, path.join(folder, 'current/data/train.bin')])
      await writeFile(file, 'begun')
    expect(await findUsual(cifar100)).toBeNull()
    const ofThatSize = {
      ...cifar100,
      python: { ...cifar100.python, archive: { ...cifar100.python.archive, bytes: 5 } },
    }
    expect(await findUsual(ofThatSize)).toMatchObject({ kind: 'archive', path: archive })
  })

  it('falls back to the download if it is damaged, unless the user has named it', async () => {
    const place = await writePython('current/data/cifar-10-batches-py')
    await truncate(path.join(place, 'data_batch_1'), 1_000)
    const server = createServer((_request, response) => response.writeHead(503).end())
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const format = {
      ...cifar10,
      huggingFace: undefined,
      downloads: [{ ...cifar10.archive, url, mirrors: [] }],
    }
    const told = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const options = { root, downloadsRoot: folder }
    try {
      await expect(
        prepareDataset(format, { ...options, source: await findUsual(format) }),
      ).rejects.toThrow(/not be downloaded: .*HTTP 503/)
      expect(told).toHaveBeenCalledWith(
        expect.stringMatching(/Downloading CIFAR-10, because .*data_batch_1: .*cut short/),
      )
      await expect(
        prepareDataset(format, { ...options, source: await findLocalSource(format, place) }),
      ).rejects.toThrow(/cut short/)
    } finally {
      server.close().closeAllConnections()
    }
  })
})

describe('data sets in IDX files', () => {
  const few = { train: [3, 1, 0, 0, 0, 0, 0, 0, 0, 2], test: [1, 0, 0, 0, 0, 0, 0, 0, 0, 1] }

  /** Writes the four files as they are published. */
  async function writeIdx(name: string, format: IdxFormat, counts?: typeof few): Promise<string> {
    const place = path.join(folder, name)
    await mkdir(place, { recursive: true })
    for (const file of Object.values(buildIdxFiles(format, counts)).flat())
      await writeFile(path.join(place, `${file.name}.gz`), await gzipBytes(file.bytes))
    return place
  }

  it('prepares a complete data set from its published files, compressed or not', async () => {
    const place = await writeIdx('a', mnist)
    const source = await findLocalSource(mnist, path.join(place, 'train-labels-idx1-ubyte.gz'))
    expect(source).toEqual({ kind: 'folder', path: place, isPartial: false })
    await prepareDataset(mnist, { root, source })
    const dataset = await openFileDataset(root, 'mnist')
    expect(dataset.manifest).toMatchObject({
      trainClassCounts: mnist.classCounts.train,
      testRecords: 10_000,
      canFlip: false,
    })
    expect(await dataset.trainImages(59_999, 1)).toHaveLength(784)

    for (const { name, bytes } of Object.values(buildIdxFiles(mnist)).flat()) {
      await rm(path.join(place, `${name}.gz`))
      await writeFile(path.join(place, name.replace('-idx', '.idx')), bytes)
    }
    await prepareDataset(mnist, { root, source })
    expect((await openFileDataset(root, 'mnist')).manifest).toEqual(dataset.manifest)
  })

  it('says what is missing or damaged', async () => {
    const place = await writeIdx('mnist-part', mnist, few)
    const source = await findLocalSource(mnist, folder)
    expect(source).toEqual({ kind: 'folder', path: place, isPartial: true })
    await truncate(path.join(place, 't10k-images-idx3-ubyte.gz'), 30)
    await expect(prepareDataset(mnist, { root, source })).rejects.toThrow(
      /t10k-images-idx3-ubyte\.gz: damaged or cut short/,
    )
    await rm(path.join(place, 't10k-images-idx3-ubyte.gz'))
    await expect(prepareDataset(mnist, { root, source })).rejects.toThrow(
      /t10k-images-idx3-ubyte: cannot be read .*folder needs train-images/,
    )
    expect(await leftBehind()).toEqual([])
  })

  it('takes from TABSWARM_DATASETS only the data set that is there', async () => {
    vi.stubEnv('TABSWARM_DATASETS', await writeIdx('clothes', fashion))
    expect((await findUsual(fashion))?.path).toBe(path.join(folder, 'clothes'))
    expect(await findUsual(mnist)).toBeNull()
    vi.stubEnv('TABSWARM_DATASETS', path.join(folder, 'clothes/t10k-images-idx3-ubyte.gz'))
    expect((await findUsual(fashion))?.path).toBe(path.join(folder, 'clothes'))
    expect(await findUsual(cifar10)).toBeNull()
  })

  it('downloads all files, and after an interruption only those that are missing', async () => {
    const files = new Map<string, Uint8Array>()
    for (const { name, bytes } of Object.values(buildIdxFiles(mnist)).flat())
      files.set(`/${name}.gz`, await gzipBytes(bytes))
    const asked: string[] = []
    let isDown = true
    const server = createServer(({ url = '' }, response) => {
      asked.push(url)
      if (isDown && url.includes('t10k')) response.writeHead(503).end()
      else response.end(files.get(url))
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    expect(mnist.downloads.map(({ fileName }) => `/${fileName}`)).toEqual([...files.keys()])
    const downloads = [...files].map(([name, bytes]) => ({
      fileName: name.slice(1),
      url: `${address}${name}`,
      bytes: bytes.length,
      sha256: createHash('sha256').update(bytes).digest('hex'),
    }))
    const fractions: number[] = []
    const prepare = () =>
      prepareDataset(
        { ...mnist, downloads },
        {
          root,
          source: null,
          downloadsRoot: path.join(folder, 'downloads'),
          onProgress: ({ stage, fraction }) => stage === 'download' && fractions.push(fraction),
        },
      )
    try {
      await expect(prepare()).rejects.toThrow(
        /^MNIST could not be downloaded: .*t10k-images-idx3-ubyte\.gz: HTTP 503.*datasets mnist --from FILE_OR_FOLDER$/,
      )
      isDown = false
      const { source } = await prepare()
      expect(source).toBe(`official files at ${address}/; ${mnist.credit}`)
    } finally {
      server.closeAllConnections()
      server.close()
    }
    expect(asked.filter((url) => url.includes('train-images'))).toHaveLength(1)
    expect(fractions.at(-1)).toBe(1)
    expect(await readdir(path.join(folder, 'downloads/mnist'))).toEqual([])
  })

  it('takes one data set out of the ZIP file of EMNIST, wherever it is', async () => {
    const digits = idxFormats['emnist-digits']
    const packed: Record<string, Uint8Array> = {
      'gzip/emnist-digits-mapping.txt': Buffer.from('0 48'),
    }
    for (const format of [digits, idxFormats['emnist-mnist']])
      for (const { name, bytes } of Object.values(buildIdxFiles(format, few)).flat())
        packed[`gzip/${name}.gz`] = await gzipBytes(bytes)
    const zip = path.join(folder, 'gzip.zip')
    await writeFile(zip, zipSync(packed))
    const source = await findLocalSource(digits, folder, true)
    expect(source).toEqual({ kind: 'archive', path: zip, isPartial: true })
    expect(await findLocalSource(digits, zip, true)).toEqual(source)
    await prepareDataset(digits, { root, source })
    const { manifest } = await openFileDataset(root, 'emnist-digits')
    expect(manifest).toMatchObject({
      title: 'EMNIST Digits',
      trainClassCounts: few.train,
      testRecords: 2,
    })
    await expect(
      prepareDataset(digits, { root, source: { kind: 'archive', path: zip, isPartial: false } }),
    ).rejects.toThrow('has 6 images, but EMNIST Digits has 240000 training images')
    await expect(prepareDataset(idxFormats['emnist-letters'], { root, source })).rejects.toThrow(
      'gzip.zip: no emnist-letters-train-images-idx3-ubyte.gz inside.',
    )
    vi.stubEnv('TABSWARM_DATASETS', zip)
    expect((await findUsual(digits))?.path).toBe(zip)
    expect(await findUsual(cifar10)).toBeNull()
  })
})

/**
 * Characters in which the place of a bar says what they are. The first writer has one, the next
 * three, then five and so on.
 */
function characters(count: number) {
  const labels = Uint8Array.from({ length: count }, (_, i) => i % 62)
  const pixels = new Uint8Array(count * 784)
  for (const [i, label] of labels.entries())
    for (let k = 0; k < 12; k++)
      pixels[((label % 28) * 28 + Math.floor(label / 28) + k) * count + i] = 255
  return {
    images: { rows: count, numbers: pixels },
    labels: { rows: count, numbers: labels },
    writers: {
      rows: count,
      numbers: Float64Array.from(labels, (_, i) => 2_000 + Math.floor(Math.sqrt(i))),
    },
  }
}

it('runs the FEMNIST benchmark of 3,400 writers on synthetic data of 25', async () => {
  const byClass = idxFormats['emnist-byclass']
  const file = path.join(folder, 'emnist-byclass.mat')
  await writeFile(
    file,
    await buildMatFile({ dataset: { train: characters(625), test: characters(62) } }),
  )
  await prepareDataset(byClass, { root, source: await findLocalSource(byClass, file, true) })
  const { base, axes } =
    claims.find(({ name }) => name === 'femnist')?.sweeps.full?.[0] ?? expect.fail()
  const fewer = {
    trainImages: 625,
    testImages: 62,
    clients: 25,
    clientsPerRound: 4,
    rounds: 1,
    evaluateEvery: 0,
  }
  const config = parseRunConfig({ ...base, ...axes, ...fewer, algorithm: { id: base.algorithm } })
  const dataset = await openFileDataset(root, 'emnist-byclass')
  const { pieces } = await getRunPartition(dataset, { ...config, workers: config.clients })
  const sizes = pieces.map((own) => own.reduce((sum, { count }) => sum + count, 0))
  expect(sizes.sort((a, b) => a - b)).toEqual(
    Array.from({ length: 25 }, (_, writer) => 2 * writer + 1),
  )
  const backend = await openBackend(await chooseBackend('simd'))
  const { summary } = await simulate({
    run: 'characters',
    config,
    dataAccess: { openDataset: async () => dataset },
    backend,
  })
  expect(summary).toMatchObject({ status: 'finished', steps: 1 })
})

describe.skipIf(!existsSync(shared))('the copies beside the checkout', () => {
  it('prepares real CIFAR-10 whole, and in the official order from batches in another', async () => {
    const renamed = path.join(folder, 'cifar-10-batches-bin')
    await mkdir(renamed)
    const names = [...cifar10.trainFiles, ...cifar10.testFiles]
    for (const [position, batch] of [3, 2, 1, 4, 0, 5].entries())
      await copyFile(
        path.join(shared, 'cifar-10-batches-bin', names[batch]),
        path.join(renamed, names[position]),
      )
    const source = await findLocalSource(cifar10, renamed)
    const manifest = await prepareDataset(cifar10, { root, source })
    expect(manifest.trainClassCounts).toEqual(Array(10).fill(5_000))
    const place = path.join(root, 'cifar10')
    for (const name of await readdir(place))
      expect((await stat(path.join(place, name))).size).toBeLessThan(25e6)
    const dataset = await openFileDataset(root, 'cifar10')
    expect(
      describeUnofficialOrder('cifar10', (await identifyDatasetCopy(dataset)).orderChecksum),
    ).toBeNull()
    const records = await dataset.trainRecords()
    const official = await readFile(path.join(shared, 'cifar-10-batches-bin/data_batch_2.bin'))
    for (const position of [0, 12_345, 49_999]
      .filter((one) => records[one] >= 10_000 && records[one] < 20_000)
      .concat(records.indexOf(10_007))) {
      const start = (records[position] - 10_000) * 3_073
      expect(Math.floor(position / 5_000)).toBe(official[start])
      const image = await dataset.trainImages(position, 1)
      for (const pixel of [0, 500, 1_023])
        for (const plane of [0, 1, 2])
          expect(image[3 * pixel + plane]).toBe(official[start + 1 + 1_024 * plane + pixel])
    }
    const sorted = createHash('sha256').update(Uint32Array.from(records).sort()).digest('hex')
    expect(sorted).toBe(
      createHash('sha256')
        .update(Uint32Array.from({ length: 50_000 }, (_, record) => record))
        .digest('hex'),
    )
  })

  it('prepares the part of real CIFAR-100', async () => {
    const manifest = await prepareDataset(cifar100, {
      root,
      source: await findLocalSource(cifar100, shared),
    })
    expect(manifest.source).toContain('a part: 5000 training and 2000 test images')
    const names = await readFile(
      path.join(shared, 'cifar-100-binary-part/fine_label_names.txt'),
      'utf8',
    )
    expect(manifest.classNames).toEqual(names.trim().split('\n'))
  })
})
