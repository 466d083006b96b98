import { unzipSync, zipSync } from 'fflate'
import { expect, it, vi } from 'vitest'
import { parseRunConfig } from '../../engine/index.ts'
import { crc32, zeroPayload } from '../../p2p/index.ts'
import { evaluationEvent, stepEvent } from '../results/events.fixture.ts'
import { type Checkpoint, readCheckpoint, writeCheckpoint } from './checkpoint.ts'
import { buildNpyHeader } from './npy.ts'
import { ZipWriter } from './zip.ts'

const long = Float32Array.from({ length: 5_000 }, (_, i) => i / 7)
const worker = {
  steps: 4,
  algorithm: {
    vectors: { model: long, 'own copy': long.map(Math.sqrt) },
    values: {
      q: {
        kind: 'sparse',
        size: 5_000,
        indices: Uint32Array.of(3, 9),
        values: Float32Array.of(-0, 0.1),
      },
      etaBefore: null,
    },
  },
  modelState: null,
  evaluated: { own: long, mean: long, size: 1 },
  batches: { order: Uint32Array.of(2, 0, 1), next: 1, shuffling: [1, -2, 3, 4], augmenting: null },
  totals: {
    seconds: 1.5,
    otherMs: 0.1,
    sent: { payload: 5, framing: 6, control: 7, byKind: zeroPayload() },
    serverScalars: { up: 0, down: 2 },
    waitedForMs: { 1: 0.5 },
  },
}
const saved: Checkpoint = {
  run: 'a run',
  simulated: true,
  config: parseRunConfig({ workers: 1 }),
  links: { latencyMs: 20 },
  workers: [
    {
      ...worker,
      clock: {
        computingSeconds: 1,
        communicatingSeconds: 2,
        uplinkFreeSeconds: 3,
        lastInSeconds: 4,
        links: [],
      },
    },
  ],
  events: [stepEvent(0, 4), evaluationEvent(0, 4)],
  metrics: Uint8Array.of(1, 2, 3),
}
const fileOf = async (run: Checkpoint) =>
  new Uint8Array(await new Blob(await writeCheckpoint(run)).arrayBuffer())
const read = (file: Uint8Array) => readCheckpoint(new Blob([file as Uint8Array<ArrayBuffer>]))

it('reads back what was written', async () => {
  expect(await read(await fileOf(saved))).toEqual(saved)
  expect((await read(await fileOf({ ...saved, metrics: 77 }))).metrics).toBe(77)
})

it('has arrays as NumPy writes them', () => {
  // This is what numpy.save writes for an array of three float32, without its last 12 bytes.
  const header = `\x93NUMPY\x01\x00v\x00${"{'descr': '<f4', 'fortran_order': False, 'shape': (3,), }".padEnd(117)}\n`
  expect(Buffer.from(buildNpyHeader(long.subarray(0, 3))).toString('latin1')).toBe(header)
})

it.each<[string, (file: Uint8Array) => Uint8Array, RegExp]>([
  [
    'no zip',
    () => new TextEncoder().encode('{"type":"header"}'),
    /^is no checkpoint; expected a file of "Save checkpoint"/,
  ],
  ['another zip', () => zipSync({ 'run.json': Uint8Array.of(1) }), /^is no checkpoint/],
  [
    'one that was cut off',
    (file) => file.subarray(0, file.length - 1_000),
    /^is damaged, or was cut off/,
  ],
  [
    'one with a wrong bit',
    (file) => file.with(9_000, file[9_000] ^ 1),
    /^is damaged.* \(worker-0.*model.npy is not as it was written\)$/,
  ],
  [
    'that of a later version',
    (file) =>
      Buffer.from(
        Buffer.from(file).toString('latin1').replace('saved-run/1', 'saved-run/2'),
        'latin1',
      ),
    /^was saved by a newer Tabswarm \(tabswarm\/saved-run\/2, .*update this one/,
  ],
])('%s is refused with a sentence that says so', async (_, change, message) => {
  const file = await fileOf(saved)
  await expect(read(change(file))).rejects.toThrow(message)
})

it('is refused where the workers do not fit the configuration', async () => {
  const file = await fileOf({ ...saved, config: parseRunConfig({ workers: 2 }) })
  await expect(read(file)).rejects.toThrow('has 1 workers for a run of 2')
})

it('is refused if it names one array 400 times, before the copies are made', async () => {
  const big = { ...saved.workers[0], modelState: new Float32Array(2 ** 18) }
  const entries = unzipSync(await fileOf({ ...saved, workers: [big] }))
  const json = (name: string) => JSON.parse(new TextDecoder().decode(entries[name]))
  const [run, checksums] = [json('run.json'), json('checksums.json')]
  for (let i = 0; i < 400; i++)
    run.workers[0].algorithm.vectors[`copy ${i}`] = run.workers[0].modelState
  entries['run.json'] = new TextEncoder().encode(JSON.stringify(run))
  entries['checksums.json'] = new TextEncoder().encode(
    JSON.stringify({ ...checksums, 'run.json': crc32(entries['run.json']) }),
  )
  const zip = new ZipWriter()
  const pieces = Object.entries(entries).flatMap(
    ([name, bytes]) => zip.add(name, bytes.slice()).pieces,
  )
  const file = new Blob([...pieces, ...zip.end()])
  const slice = vi.spyOn(file, 'slice')
  await expect(readCheckpoint(file)).rejects.toThrow('its arrays have more bytes than the file')
  const readBytes = slice.mock.results.reduce((all, { value }) => all + value.size, 0)
  expect(readBytes).toBeGreaterThan(0)
  expect(readBytes).toBeLessThan(2 * file.size)
})
