import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  chooseBackend,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type StepEvent,
} from '../../engine/index.ts'
import { createMemoryNetwork, type PeerId, type Transport } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { createRunWorker } from '../worker/run-worker.ts'
import { type Faults, injectDelay, injectMessageLoss, noFaults } from './fault-injection.ts'

/**
 * Trains two workers, the second with trouble, and returns their events. If a message is lost, it
 * is the first one of that worker.
 */
async function runWith(faults: Faults): Promise<MetricEvent[]> {
  const ids = ['a', 'b']
  const network = createMemoryNetwork(ids)
  const events: MetricEvent[] = []
  const draws = [0]
  const backend = await openBackend(await chooseBackend('simd'))
  const config = parseRunConfig({
    workers: 2,
    trainImages: 60,
    testImages: 10,
    steps: 4,
    batchSize: 4,
    topology: 'complete',
    algorithm: { id: 'd-sum', localSteps: 1 },
  })
  const members = await Promise.all(
    ids.map((self) => {
      const own = () => (self === 'b' ? faults : noFaults)
      return createRunWorker({
        run: 'faults',
        config,
        self,
        roster: { number: 1, members: ids },
        transport: injectMessageLoss(network.transport(self), own, () => draws.shift() ?? 1),
        load: createDatasetLoader(),
        backend: injectDelay(backend, own),
        renewRoster: () => {},
        onEvent: (event) => events.push(event),
      })
    }),
  )
  expect(await Promise.all(members.map((member) => member.run()))).toEqual([true, true])
  for (const member of members) member.dispose()
  return events
}

const hashes = (events: MetricEvent[]) =>
  events.flatMap((event) => (event.type === 'finished' ? [event.parametersSha256] : []))
const steps = (events: MetricEvent[], rank: number) =>
  events.filter((event): event is StepEvent => event.type === 'step' && event.rank === rank)

it('a straggler computes longer, the other waits for it, and the numbers are the same', async () => {
  const slow = await runWith({ slowMs: 100, lossRate: 0 })
  for (const { computeMs } of steps(slow, 1)) expect(computeMs).toBeGreaterThan(95)
  expect(hashes(slow)).toEqual(hashes(await runWith(noFaults)))
})

it('a lost message holds the other up, and changes no number either', {
  tags: 'long',
}, async () => {
  const lossy = await runWith({ slowMs: 0, lossRate: 0.5 })
  expect(steps(lossy, 0)[0].exchangeMs).toBeGreaterThan(950)
  expect(hashes(lossy)).toEqual(hashes(await runWith(noFaults)))
})

/**
 * Returns a lossy transport whose random numbers are `draws`, and the messages that it has sent.
 */
function setUp(faults: Faults, draws: number[] = []) {
  const sent: [PeerId, number][] = []
  const transport: Transport = {
    send: (to, message) => sent.push([to, message.byteLength]),
    onMessage: () => {},
  }
  return {
    sent,
    lossy: injectMessageLoss(
      transport,
      () => faults,
      () => draws.shift() ?? 1,
    ),
  }
}

describe('injectMessageLoss', () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())

  it('passes everything on at once where nothing is lost', () => {
    const { sent, lossy } = setUp({ slowMs: 0, lossRate: 0 }, [0, 0])
    lossy.send('a', new ArrayBuffer(1))
    lossy.send('b', new ArrayBuffer(2))
    expect(sent).toEqual([
      ['a', 1],
      ['b', 2],
    ])
  })

  it('sends a lost message again after a timeout, once for each loss, and holds up those after it on the same link', async () => {
    // The first message is lost twice; the second and third are not.
    const { sent, lossy } = setUp({ slowMs: 0, lossRate: 0.5 }, [0.4, 0.4, 0.6])
    lossy.send('a', new ArrayBuffer(1))
    lossy.send('a', new ArrayBuffer(2))
    lossy.send('b', new ArrayBuffer(3))
    expect(sent).toEqual([['b', 3]])
    await vi.advanceTimersByTimeAsync(1_999)
    expect(sent).toHaveLength(1)
    await vi.advanceTimersByTimeAsync(1)
    expect(sent.slice(1)).toEqual([
      ['a', 1],
      ['a', 2],
    ])
    lossy.send('a', new ArrayBuffer(4))
    expect(sent.at(-1), 'the link is free again').toEqual(['a', 4])
  })

  it('keeps the order when the trouble ends with messages still held up', async () => {
    const faults = { slowMs: 0, lossRate: 0.5 }
    const { sent, lossy } = setUp(faults, [0.1])
    lossy.send('a', new ArrayBuffer(1))
    faults.lossRate = 0
    lossy.send('a', new ArrayBuffer(2))
    await vi.advanceTimersByTimeAsync(60_000)
    expect(sent.map(([, size]) => size)).toEqual([1, 2])
  })
})
