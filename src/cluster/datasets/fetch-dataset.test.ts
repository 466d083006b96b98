import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import { afterEach, expect, it } from 'vitest'
import { buildOfficialFiles, IMAGE_BYTES } from '../../engine/data/sets/cifar.fixture.ts'
import { cifarFormats, type PreparedDataset, prepareImages } from '../../engine/index.ts'
import { skipBackoffPauses } from './backoff.fixture.ts'
import { createBrowserDatasetOpener, openFetchDataset } from './fetch-dataset.ts'

skipBackoffPauses()

const { cifar10 } = cifarFormats
let server: Server | undefined

afterEach(() => {
  server?.closeAllConnections()
  server?.close()
})

async function prepared(): Promise<PreparedDataset> {
  const files = buildOfficialFiles(cifar10, 5)
  return prepareImages(
    cifar10,
    { train: files.slice(0, 5), test: [files[5]] },
    { partial: true, source: 'fixture' },
  )
}

async function serve(listener: RequestListener): Promise<string> {
  server = createServer(listener)
  await new Promise<void>((resolve) => server?.listen(0, '127.0.0.1', resolve))
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/datasets/`
}

/** Serves a prepared data set. `answer` decides how to answer a request for a range. */
function serveSet(
  { manifest, files }: PreparedDataset,
  answer: (
    all: Uint8Array,
    range: [number, number] | null,
  ) => { status: number; body: Uint8Array; contentRange?: string },
) {
  return serve((request, response) => {
    const fileName = request.url?.split('/').pop() as 'manifest.json' | keyof typeof files
    if (fileName === 'manifest.json') return void response.end(JSON.stringify(manifest))
    const match = /bytes=(\d+)-(\d+)/.exec(request.headers.range ?? '')
    const { status, body, contentRange } = answer(
      files[fileName] ?? new Uint8Array(),
      match ? [Number(match[1]), Number(match[2]) + 1] : null,
    )
    response.writeHead(status, contentRange ? { 'Content-Range': contentRange } : {}).end(body)
  })
}

it('fetches only the bytes asked for', async () => {
  const set = await prepared()
  const asked: string[] = []
  const url = await serveSet(set, (all, range) => {
    asked.push(range ? `${range[0]}+${range[1] - range[0]}` : 'all')
    if (!range) return { status: 200, body: all }
    return {
      status: 206,
      body: all.subarray(...range),
      contentRange: `bytes ${range[0]}-${range[1] - 1}/${all.length}`,
    }
  })
  const dataset = await openFetchDataset(url, 'cifar10')
  expect(await dataset.trainImages(3, 2)).toEqual(
    set.files['train.bin'].slice(3 * IMAGE_BYTES, 5 * IMAGE_BYTES),
  )
  expect(asked).toEqual([`${3 * IMAGE_BYTES}+${2 * IMAGE_BYTES}`])
  expect(await dataset.testImages(1)).toEqual(set.files['test.bin'].slice(0, IMAGE_BYTES))
  expect(await dataset.testLabels()).toEqual(set.files['test-labels.bin'])
  expect(new Uint8Array((await dataset.trainRecords()).buffer)).toEqual(
    set.files['train-records.bin'],
  )
  expect(await dataset.trainImages(0, 0)).toHaveLength(0)
  await expect(dataset.trainImages(24, 2)).rejects.toThrow(
    /asked for training images of CIFAR-10 24 to 26, but there are 25/,
  )
})

it('joins a range that spans several parts', async () => {
  const { manifest, files } = await prepared()
  const asked: string[] = []
  const url = await serve((request, response) => {
    const name = request.url?.split('/').pop() ?? ''
    if (name === 'manifest.json')
      return void response.end(JSON.stringify({ ...manifest, partBytes: 4 * IMAGE_BYTES }))
    const part = Number(/train-(\d)\.bin/.exec(name)?.[1]) - 1
    const bytes = files['train.bin'].subarray(4 * part * IMAGE_BYTES, 4 * (part + 1) * IMAGE_BYTES)
    const [, start, end] = /bytes=(\d+)-(\d+)/.exec(request.headers.range ?? '') ?? []
    asked.push(`${name} ${start ? `${start}-${end}` : 'whole'}`)
    response
      .writeHead(start ? 206 : 200)
      .end(start ? bytes.subarray(Number(start), Number(end) + 1) : bytes)
  })
  const dataset = await openFetchDataset(url, 'cifar10')
  expect(await dataset.trainImages(3, 6)).toEqual(
    files['train.bin'].slice(3 * IMAGE_BYTES, 9 * IMAGE_BYTES),
  )
  const [last, first] = [`${3 * IMAGE_BYTES}-${4 * IMAGE_BYTES - 1}`, `0-${IMAGE_BYTES - 1}`]
  expect(asked.sort()).toEqual([`train-1.bin ${last}`, 'train-2.bin whole', `train-3.bin ${first}`])
})

it('fetches a file only once from a host that ignores ranges, however many reads there are', async () => {
  const set = await prepared()
  const asked: string[] = []
  const url = await serveSet(set, (all, range) => {
    asked.push(range ? 'range' : 'whole')
    return { status: 200, body: all }
  })
  const dataset = await openFetchDataset(url, 'cifar10')
  const images = (start: number) =>
    set.files['train.bin'].slice(start * IMAGE_BYTES, (start + 2) * IMAGE_BYTES)
  const starts = [3, 0, 11, 20]
  const read = await Promise.all(starts.map((start) => dataset.trainImages(start, 2)))
  expect(read).toEqual(starts.map(images))
  read[0].fill(0)
  expect(await dataset.trainImages(3, 2)).toEqual(images(3))
  expect(await dataset.trainImages(0, 25)).toEqual(set.files['train.bin'])
  expect(asked).toEqual(['range', 'whole'])
})

it.each([206, 416])(
  'fetches whole files from a host that cuts ranges from the gzipped file, and answers %i',
  async (status) => {
    const { manifest, files } = await prepared()
    const zipped = gzipSync(files['train.bin'])
    const url = await serve(({ url, headers: { range } }, response) => {
      if (url?.endsWith('.json')) response.end(JSON.stringify(manifest))
      else
        response
          .writeHead(range ? status : 200, { 'Content-Encoding': 'gzip' })
          .end(range ? zipped.subarray(20, 60) : zipped)
    })
    expect(await (await openFetchDataset(url, 'cifar10')).trainImages(1, 1)).toEqual(
      files['train.bin'].slice(IMAGE_BYTES, 2 * IMAGE_BYTES),
    )
  },
)

it('does not cache a whole file whose download failed', async () => {
  const set = await prepared()
  let requests = 0
  const dataset = await openFetchDataset(
    await serveSet(set, (all) => ({ status: ++requests === 2 ? 403 : 200, body: all })),
    'cifar10',
  )
  await expect(dataset.trainImages(0, 1)).rejects.toThrow(/train\.bin: HTTP 403/)
  expect(await dataset.trainImages(0, 1)).toEqual(set.files['train.bin'].slice(0, IMAGE_BYTES))
})

it('notices files of another length', async () => {
  const set = await prepared()
  const short = await openFetchDataset(
    await serveSet(set, (all) => ({ status: 200, body: all.subarray(1) })),
    'cifar10',
  )
  await expect(short.trainImages(0, 1)).rejects.toThrow(
    /train\.bin: got 76799 bytes, expected 76800/,
  )
  server?.close()
  const other = await openFetchDataset(
    await serveSet(set, (all, range) => ({
      status: 206,
      body: all.subarray(...(range ?? [])),
      contentRange: 'bytes 0-3071/9',
    })),
    'cifar10',
  )
  await expect(other.trainImages(0, 1)).rejects.toThrow(
    /the server sent "bytes 0-3071\/9", expected "bytes 0-3071\/76800"/,
  )
})

it('says what to do when the data set is not there or not whole', async () => {
  const missing = await serve((_request, response) => response.writeHead(404).end())
  await expect(openFetchDataset(missing, 'cifar10')).rejects.toThrow(
    /no data set "cifar10" yet; prepare it with: node scripts\/lab.mjs datasets cifar10/,
  )
  await expect(createBrowserDatasetOpener(missing)('cifar10')).rejects.toThrow(
    /no data set "cifar10" yet.*; or drop the official files on the page/,
  )
  server?.close()
  const broken = await serve((_request, response) =>
    response.end('{"schema":"tabswarm/dataset/1"}'),
  )
  await expect(openFetchDataset(broken, 'cifar10')).rejects.toThrow(
    /manifest\.json: name: .*prepare the data set again/,
  )
  server?.closeAllConnections()
  await new Promise((resolve) => server?.close(resolve))
  await expect(openFetchDataset(broken, 'cifar10')).rejects.toThrow(/no answer from the server/)
})

it('asks again when a connection breaks', async () => {
  const { manifest } = await prepared()
  let asked = 0
  const flaky = await serve((request, response) =>
    ++asked < 3 ? request.socket.destroy() : response.end(JSON.stringify(manifest)),
  )
  await expect(openFetchDataset(flaky, 'cifar10')).resolves.toMatchObject({
    manifest: { name: 'cifar10' },
  })
  expect(asked).toBe(3)
})

it('asks again for images after HTTP 503, and after an answer that breaks off', async () => {
  const { manifest, files } = await prepared()
  const labels = files['test-labels.bin']
  let asked = 0
  const flaky = await serve((request, response) => {
    if (request.url?.endsWith('manifest.json')) return response.end(JSON.stringify(manifest))
    asked++
    if (asked === 1) return response.writeHead(503).end()
    if (asked === 2) return response.write(labels.subarray(0, 1), () => response.destroy())
    response.end(labels)
  })
  expect(await (await openFetchDataset(flaky, 'cifar10')).testLabels()).toEqual(labels)
  expect(asked).toBe(3)
})
