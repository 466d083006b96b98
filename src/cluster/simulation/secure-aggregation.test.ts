// @module-tag long

import { beforeAll, expect, it } from 'vitest'
import {
  type AlgorithmConfig,
  type Backend,
  chooseBackend,
  type FinishedEvent,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { runCluster } from '../worker/cluster.fixture.ts'
import { createRunWorker } from '../worker/run-worker.ts'
import type { RunWorker } from '../worker/types.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const workers = ['a', 'b', 'c', 'd']

/** Runs four workers. The last one may vanish in the middle of a round. */
async function run(input: RunConfigInput, vanishes = false) {
  const config = parseRunConfig({
    workers: 4,
    trainImages: 80,
    testImages: 10,
    steps: 8,
    batchSize: 4,
    evaluateEvery: 3,
    ...input,
  })
  const network = createMemoryNetwork(workers)
  const roster = { number: 1, members: workers }
  const ends: FinishedEvent[] = []
  const members: RunWorker[] = []
  const onEvent = (event: MetricEvent) => {
    if (event.type === 'finished') ends.push(event)
    if (!vanishes || event.type !== 'step' || event.rank !== 3 || event.step !== 5) return
    network.disconnect('d')
    members[3].stop()
    for (const member of members.slice(0, 3))
      member.changeRoster({ number: 2, members: workers.slice(0, 3) }, 'd is gone')
  }
  for (const self of workers)
    members.push(
      await createRunWorker({
        run: 'masks',
        config,
        self,
        roster,
        transport: network.transport(self),
        load: createDatasetLoader(),
        backend,
        isSimulated: true,
        renewRoster: () => {},
        onEvent,
      }),
    )
  await Promise.all(members.map((member) => member.run()))
  for (const member of members) member.dispose()
  return ends
}

it.each<AlgorithmConfig>([
  { id: 'fedavg', localSteps: 2 },
  { id: 'scaffold', localSteps: 2 },
  { id: 'gmc' },
])(
  '$id with secure aggregation: the remaining workers continue with one model when a worker vanishes in a round',
  async (algorithm) => {
    const ends = await run(
      { algorithm, compressor: { id: 'block', ratio: 0.1 }, privacy: { id: 'secure-aggregation' } },
      true,
    )
    expect(ends.map(({ rank }) => rank).sort()).toEqual([0, 1, 2])
    expect(new Set(ends.map(({ parametersSha256 }) => parametersSha256)).size).toBe(1)
  },
)

it('simulated noise is secret', async () => {
  const noisy = { algorithm: { id: 'dmsgd' }, privacy: { id: 'dp' } } as const
  const [[first], [again]] = [await run(noisy), await run(noisy)]
  expect(again.parametersSha256).not.toBe(first.parametersSha256)
})

it('repeatable noise follows from the seed, and is masked as well', async () => {
  const privacy = { id: 'secure-aggregation-and-dp' as const }
  const noisy = { algorithm: { id: 'dmsgd' }, privacy, repeatableNoise: true } as const
  const [first, again, other] = [
    await run(noisy),
    await run(noisy),
    await run({ ...noisy, privacy: { ...privacy, noiseMultiplier: 2 } }),
  ].map(([{ parametersSha256 }]) => parametersSha256)
  expect(again).toBe(first)
  expect(other).not.toBe(first)
})

it('a continued run does not repeat its batches among other workers', async () => {
  const config = parseRunConfig({
    workers: 4,
    trainImages: 80,
    testImages: 10,
    steps: 4,
    batchSize: 4,
    algorithm: { id: 'fedavg', localSteps: 2 },
    privacy: { id: 'secure-aggregation' },
  })
  const findLosses = async (mayRepeatRounds: boolean) => {
    const leave = { step: 2, what: 'leave', worker: 3 } as const
    const { events } = await runCluster(config, [leave], { options: { mayRepeatRounds } })
    return events.flatMap((event) => (event.type === 'step' && event.rank === 0 ? event.loss : []))
  }
  const [first, repeated] = [await findLosses(false), await findLosses(true)]
  expect(repeated.map((loss, step) => loss === first[step])).toEqual([true, true, false, false])
})
