// @module-tag long

/*
 * How CIFAR-10 arrives: from stand-ins for Hugging Face and the official host on this machine, and
 * from copies as people have them.
 */

import { createHash } from 'node:crypto'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { encode } from 'fast-png'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { skipBackoffPauses } from '../../cluster/datasets/backoff.fixture.ts'
import { createDatasetLoader } from '../../cluster/datasets/dataset-loader.ts'
import { buildOfficialArchive, buildOfficialFiles } from '../../engine/data/sets/cifar.fixture.ts'
import { cifarFormats, type PublishedDataset, parseRunConfig } from '../../engine/index.ts'
import { findExistingCopy } from './existing-copy.ts'
import { openFileDataset } from './file-dataset.ts'
import { findLocalSource } from './local-source.ts'
import { ensureDataset, type PrepareDatasetOptions, prepareDataset } from './prepare-dataset.ts'

const RECORD_BYTES = 3_073
const TRAIN = 'train-00000-of-00001.parquet'
const TEST = 'test-00000-of-00001.parquet'
const ARCHIVE = 'cifar-10-binary.tar.gz'
const small = { ...cifarFormats.cifar10, recordsPerTrainFile: 10, testRecords: 10 }
const batches = buildOfficialFiles(small, 10)
const archive = await buildOfficialArchive(small, batches)

function writeParquet(files: { bytes: Uint8Array }[], imageColumn = 'img'): Uint8Array {
  const all = Buffer.concat(files.map(({ bytes }) => bytes))
  const records = Array.from({ length: all.length / RECORD_BYTES }, (_, i) =>
    all.subarray(i * RECORD_BYTES),
  )
  const images = records.map((record) => {
    const data = Uint8Array.from(
      { length: 3_072 },
      (_, i) => record[1 + 1_024 * (i % 3) + Math.floor(i / 3)],
    )
    return { bytes: encode({ width: 32, height: 32, channels: 3, data }) }
  })
  const file = parquetWriteBuffer({
    rowGroupSize: 7,
    schema: [
      { name: 'root', num_children: 2 },
      { name: imageColumn, repetition_type: 'OPTIONAL', num_children: 1 },
      { name: 'bytes', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY' },
      { name: 'label', repetition_type: 'OPTIONAL', type: 'INT64' },
    ],
    columnData: [
      { name: imageColumn, data: images },
      { name: 'label', data: records.map((record) => BigInt(record[0])) },
    ],
  })
  return new Uint8Array(file)
}

/** As on Hugging Face, the training rows are in another order. */
const parquetFiles = {
  [TRAIN]: writeParquet(batches.slice(0, 5).reverse()),
  [TEST]: writeParquet(batches.slice(5)),
}

const pauses = skipBackoffPauses()
let folder: string
let root: string
beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
  root = path.join(folder, 'prepared')
  for (const name of [
    'TABSWARM_DATASETS',
    'KERAS_HOME',
    'HF_ENDPOINT',
    'HF_HOME',
    'HF_HUB_CACHE',
    'XDG_CACHE_HOME',
  ])
    vi.stubEnv(name, '')
})
afterEach(async () => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  await rm(folder, { recursive: true })
})

describe('a download', () => {
  let server: Server
  let host: string
  let served: Record<string, Uint8Array>
  let requests: string[]
  /** Returns something if it has answered in place of the host. */
  let disturb: (url: string, response: ServerResponse) => unknown

  beforeEach(async () => {
    served = { ...parquetFiles, [ARCHIVE]: archive }
    requests = []
    disturb = () => false
    server = createServer(({ url = '', headers }, response) => {
      const start = Number(/\d+/.exec(headers.range ?? '0'))
      requests.push(`${url} ${start}`)
      if (!disturb(url, response))
        response.writeHead(206).end(served[path.basename(url)].subarray(start))
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    host = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  })
  afterEach(() => server.close().closeAllConnections())

  function download(options?: Partial<PrepareDatasetOptions>, known?: Partial<PublishedDataset>) {
    const pin = (fileName: string) => ({
      fileName,
      url: `${host}/${fileName}`,
      bytes: served[fileName].length,
      sha256: createHash('sha256').update(served[fileName]).digest('hex'),
    })
    const huggingFace = { repository: 'uoft-cs/cifar10', train: pin(TRAIN), test: pin(TEST) }
    const format = { ...small, archive: pin(ARCHIVE), downloads: [pin(ARCHIVE)], huggingFace }
    return prepareDataset(
      { ...format, ...known },
      {
        root,
        source: null,
        downloadsRoot: path.join(folder, 'downloads'),
        ...options,
      },
    )
  }

  it('has the same images from both sources, and marks an unrecognized order', {
    tags: 'long',
  }, async () => {
    const config = parseRunConfig({
      dataset: 'cifar10',
      workers: 2,
      partition: 'iid',
      trainImages: 50,
      testImages: 10,
      batchSize: 2,
    })
    const load = () =>
      createDatasetLoader({ openDataset: (name) => openFileDataset(root, name) })({
        config,
        worker: 0,
      })
    await download()
    const ofHub = await load()
    disturb = (url, response) => url.endsWith('.parquet') && response.writeHead(404).end()
    await download()
    const official = await load()
    expect(ofHub.test).toEqual(official.test)
    expect(ofHub.datasetCopy?.source).toMatch(/^Hugging Face's uoft-cs\/cifar10; by Alex/)
    expect(official.datasetCopy?.source).toMatch(/^official archive/)
    expect(ofHub.datasetCopy?.orderChecksum).not.toBe(official.datasetCopy?.orderChecksum)
  })

  it('gives the same files from both sources if the batches are recognized', async () => {
    const labelsSha256 = batches.slice(0, 5).map(({ bytes }) =>
      createHash('sha256')
        .update(bytes.filter((_, i) => i % RECORD_BYTES === 0))
        .digest('hex'),
    )
    const prepare = async () => {
      const { source } = await download({}, { officialOrder: { labelsSha256, checksum: 0 } })
      const dataset = await openFileDataset(root, 'cifar10')
      return {
        source,
        files: [
          await dataset.trainRecords(),
          Buffer.from(await dataset.trainImages(0, 50)).toString('hex'),
        ],
      }
    }
    const ofHub = await prepare()
    disturb = (url, response) => url.endsWith('.parquet') && response.writeHead(404).end()
    const official = await prepare()
    expect(ofHub.source).toMatch(/^Hugging Face/)
    expect(official.source).toMatch(/^official archive/)
    expect(ofHub.files).toEqual(official.files)
  })

  it('tries HF_ENDPOINT first, and refuses a value that is not a URL', async () => {
    vi.stubEnv('HF_ENDPOINT', `${host}/mirror/`)
    await download()
    expect(requests).toEqual([`/mirror/${TRAIN} 0`, `/mirror/${TEST} 0`])
    vi.stubEnv('HF_ENDPOINT', 'mirror')
    await expect(download()).rejects.toThrow('HF_ENDPOINT: got "mirror"; allowed:')
  })

  it.each<[string, (response: ServerResponse) => unknown]>([
    ['HTTP 503', (response) => response.writeHead(503).end()],
    ['a broken connection', (response) => response.destroy()],
    ['a wrong checksum', (response) => response.end(Buffer.alloc(served[TEST].length))],
  ])('goes on to the official archive after %s, and leaves no file behind', async (_, fail) => {
    disturb = (url, response) => url.endsWith(TEST) && fail(response)
    expect((await download()).source).toMatch(/^official archive/)
    expect(await readdir(path.join(folder, 'downloads'), { recursive: true })).toEqual(['cifar10'])
  })

  it('goes on to the official archive if the pinned files cannot be read', async () => {
    served[TRAIN] = writeParquet(batches.slice(0, 5), 'image')
    expect((await download()).source).toMatch(/^official archive/)
  })

  it('continues after a minute without network', async () => {
    disturb = (_, response) => {
      if (requests.length === 1) return response.writeHead(206).end(served[TRAIN].subarray(0, 100))
      return pauses.totalMs < 60_000 && response.destroy()
    }
    await download()
    expect(requests.slice(-2)).toEqual([`/${TRAIN} 100`, `/${TEST} 0`])
  })

  it('waits for a concurrent download of the same files, and uses its result', async () => {
    const stages = new Set<string>()
    await Promise.all(
      [1, 2].map(() =>
        download({ keepsExisting: true, onProgress: ({ stage }) => stages.add(stage) }),
      ),
    )
    expect(stages).toContain('wait')
    expect(requests).toHaveLength(2)
  })
})

it('fails a run whose data set is unavailable, and suggests the demo', async () => {
  vi.stubEnv('no_proxy', '*')
  vi.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('no network'))
  await expect(ensureDataset('mnist', { root })).rejects.toThrow(
    /could not be downloaded: .*\nThe demo needs no download: .* run --recipe demo$/,
  )
})

describe('a copy', () => {
  const binaryFiles = Object.fromEntries(batches.map(({ name, bytes }) => [name, bytes]))
  const findUsual = () =>
    findExistingCopy(small, {
      project: path.join(folder, 'project'),
      current: folder,
      home: folder,
    })
  async function writeCopy(name: string, files: Record<string, Uint8Array>): Promise<string> {
    const place = path.join(folder, name)
    await mkdir(place, { recursive: true })
    for (const [fileName, bytes] of Object.entries(files))
      await writeFile(path.join(place, fileName), bytes)
    return place
  }

  it.each([
    ['mine/cifar-10-binary/cifar-10-batches-bin', binaryFiles],
    ['mine/CIFAR10/cifar-10-binary (1)/cifar-10-batches-bin', binaryFiles],
    ['mine', { 'cifar-10-binary.tar': gunzipSync(archive) }],
    ['mine/archive', { [ARCHIVE]: gunzipSync(archive) }],
    ['mine/cifar10/plain_text', parquetFiles],
  ])('is read from %s', async (name, files) => {
    await writeCopy(name, files)
    vi.stubEnv('TABSWARM_DATASETS', path.join(folder, 'mine'))
    const source = await findUsual()
    expect(source).not.toBeNull()
    expect((await prepareDataset(small, { root, source })).trainClassCounts).toEqual(
      new Array(10).fill(5),
    )
  })

  it('is found in the cache of Hugging Face', async () => {
    const place = await writeCopy(
      '.cache/huggingface/hub/datasets--uoft-cs--cifar10/snapshots/0b27/plain_text',
      parquetFiles,
    )
    expect(await findUsual()).toEqual({
      kind: 'parquet',
      path: place,
      isPartial: false,
      isOptional: true,
    })
  })

  it('is not confused with other Parquet files, and is reported if it is missing', async () => {
    vi.stubEnv(
      'TABSWARM_DATASETS',
      await writeCopy('mine', { [TRAIN]: writeParquet(batches, 'image') }),
    )
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    expect(await findUsual()).toBeNull()
    expect(write).toHaveBeenCalledWith(
      expect.stringMatching(/^TABSWARM_DATASETS names .*, which has no CIFAR-10/),
    )
  })

  it.each(['data_batch_4.bin', 'test_batch.bin'])(
    'is refused if half of %s is zeros',
    async (name) => {
      const place = await writeCopy('mine', {
        ...binaryFiles,
        [name]: binaryFiles[name].slice().fill(0, 5 * RECORD_BYTES),
      })
      const source = await findLocalSource(small, place)
      await expect(prepareDataset(small, { root, source })).rejects.toThrow(
        `${name}: damaged: several images from record 5 on`,
      )
    },
  )
})
