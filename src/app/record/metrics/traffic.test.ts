// @module-tag long
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { simulate } from '../../../cluster/index.ts'
import { simulateWithEvents } from '../../../cluster/results/events.fixture.ts'
import {
  type Backend,
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  sum,
} from '../../../engine/index.ts'
import * as memory from '../../../p2p/memory/memory-network.ts'
import { countPayloadByKind } from '../../../p2p/wire/frame-count.ts'
import { communicationChart } from '../charts/bytes.ts'
import { highKey } from '../charts/rows.ts'
import { createMetricsStore } from './store.fixture.ts'
import { countLinkBytes } from './traffic.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})
afterEach(() => vi.restoreAllMocks())

const small = { workers: 4, trainImages: 80, testImages: 10, steps: 6, batchSize: 2 }

/** @param links a simulated network, on which evaluations cost traffic as in tabs */
async function train(settings: RunConfigInput, links?: object) {
  const config = parseRunConfig({ ...small, ...settings })
  const { summary, events } = await simulateWithEvents(simulate, {
    run: 'test',
    config,
    backend,
    links,
  })
  const metrics = createMetricsStore(events)
  const parameters = metrics.listWorkers()[0].finished?.parameters ?? null
  const run = { config, parameters, workerCount: config.workers }
  const readLastRow = (store = metrics) =>
    communicationChart.buildRows(store, 'steps', 'off', run).at(-1)
  const toTotalBytes = (megabytes = Number.NaN) => Math.round(megabytes * 1e6 * config.workers)
  return { summary, events, metrics, run, readLastRow, toTotalBytes }
}

/** Counts the vectors in the frames of the next simulation, by sender and receiver. */
function countFrames(): number[][] {
  const crossed = Array.from({ length: small.workers }, () => new Array(small.workers).fill(0))
  const parseRank = (peer: string) => Number(peer.replace('worker-', ''))
  const { createMemoryNetwork } = memory
  vi.spyOn(memory, 'createMemoryNetwork').mockImplementation((...options) => {
    const network = createMemoryNetwork(...options)
    const openTransport = network.transport.bind(network)
    network.transport = (sender) => {
      const transport = openTransport(sender)
      const sendToAll = (receivers: readonly string[], frame: ArrayBuffer) => {
        const { state: _, ...vectors } = countPayloadByKind(frame)
        for (const receiver of receivers)
          crossed[parseRank(sender)][parseRank(receiver)] += sum(Object.values(vectors))
        transport.sendToAll?.(receivers, frame)
      }
      return { ...transport, sendToAll }
    }
    return network
  })
  return crossed
}

const dSum = { id: 'd-sum', localSteps: 2 } as const
const topK = { id: 'top-k', ratio: 0.01 } as const

it.each<RunConfigInput>([
  { algorithm: { id: 'gt-dsum', localSteps: 2 }, topology: 'chain' },
  { algorithm: dSum, topology: 'exponential' },
  { algorithm: dSum, topology: 'one-peer-exponential' },
  { algorithm: dSum, topology: 'ring', participation: 0.75 },
  { algorithm: { id: 'gmc' }, compressor: topK },
  { algorithm: { id: 'gmc' }, compressor: topK, aggregation: 'server' },
  { algorithm: { id: 'dmsgd' }, aggregation: 'ring' },
])('gives each link the bytes of the frames that crossed it: %j', async (settings) => {
  const crossed = countFrames()
  const { run, metrics } = await train(settings)
  expect(sum(crossed.flat())).toBeGreaterThan(0)
  expect(countLinkBytes(run, metrics)).toEqual(crossed)
})

it('returns no link bytes if workers forward for others, or if steps of a time-varying topology are missing', async () => {
  const forwarding = await train({ algorithm: { id: 'dmsgd' }, workers: 9, steps: 1 })
  expect(countLinkBytes(forwarding.run, forwarding.metrics)).toBeNull()
  const { run, events } = await train({ algorithm: dSum, topology: 'one-peer-exponential' })
  const late = createMetricsStore(events.filter((event) => event.type === 'step' && event.step > 3))
  expect(countLinkBytes(run, late)).toBeNull()
})

it('stacks the same bytes as the summary, and adds control messages once the run has finished', async () => {
  const { summary, events, readLastRow, toTotalBytes } = await train(
    { algorithm: { id: 'gt-dsum', localSteps: 2 } },
    {},
  )
  const { byKind, payload, framing, control } = summary.sentBytes
  const last = readLastRow()
  expect(control).toBeGreaterThan(0)
  const drawn = ['model', 'tracker', 'framingBytes', 'control', highKey('control')]
  expect(drawn.map((key) => toTotalBytes(last?.[key]))).toEqual([
    byKind.model,
    byKind.tracker,
    framing,
    control,
    payload + framing + control,
  ])
  expect(last).not.toHaveProperty('uncompressed')
  const running = createMetricsStore(events.filter(({ type }) => type !== 'finished'))
  expect(readLastRow(running)).not.toHaveProperty('control')
})

it.each<[RunConfigInput, RunConfigInput]>([
  [{ algorithm: { id: 'gmc' }, compressor: topK }, { algorithm: { id: 'dmsgd' } }],
  [
    { algorithm: { id: 'gt-dsum', localSteps: 2 }, compressUpdates: true, compressor: topK },
    { algorithm: { id: 'gt-dsum', localSteps: 2 } },
  ],
  [
    { algorithm: { id: 'dmsgd' }, aggregation: 'ring', float16: true },
    { algorithm: { id: 'dmsgd' }, aggregation: 'ring' },
  ],
])(
  'computes as uncompressed bytes what the same run sends without compression: %j',
  async (settings, plain) => {
    const { summary, events, readLastRow, toTotalBytes } = await train(settings)
    const { payload } = (await train(plain)).summary.sentBytes
    expect(summary.sentBytes.payload).toBeLessThan(payload)
    expect(toTotalBytes(readLastRow()?.uncompressed)).toBe(payload)
    const late = createMetricsStore(
      events.filter((event) => event.type === 'step' && event.step > 3),
    )
    expect(toTotalBytes(readLastRow(late)?.uncompressed)).toBe(payload)
  },
)
