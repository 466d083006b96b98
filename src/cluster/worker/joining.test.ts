// @module-tag long

import { beforeAll, expect, it, vi } from 'vitest'
import {
  type AlgorithmConfig,
  type Backend,
  chooseBackend,
  type EvaluationEvent,
  type FinishedEvent,
  hasSecureAggregation,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  sleep,
  type WorkerState,
} from '../../engine/index.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { simulate } from '../simulation/simulation.ts'
import { createRunWorker } from './run-worker.ts'
import type { RunWorker, RunWorkerOptions } from './types.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const early = ['a', 'b', 'c']

/**
 * `c` leaves a run of three workers after some steps and returns. With it comes `d`, for which no
 * shard is left.
 */
async function runWithArrivals(input: RunConfigInput, returns: 'with its state' | 'with nothing') {
  const config = parseRunConfig({
    workers: 3,
    trainImages: 60,
    testImages: 10,
    steps: 14,
    batchSize: 4,
    evaluateEvery: 1,
    ...input,
  })
  const network = createMemoryNetwork([...early, 'd'])
  const events: MetricEvent[] = []
  const members = new Map<string, RunWorker>()
  /** the personal tensors of each worker between rounds */
  const personal: Record<string, Float32Array[]> = { a: [], b: [], c: [], d: [] }
  /** the state of the first worker's model between rounds */
  const states: WorkerState['modelState'][] = []
  let saved: WorkerState | undefined
  const create = async (
    self: string,
    options: Pick<RunWorkerOptions, 'roster'> & Partial<RunWorkerOptions>,
  ) => {
    const member = await createRunWorker({
      run: 'joining',
      config,
      self,
      transport: network.transport(self),
      load: createDatasetLoader(),
      backend,
      renewRoster: () => {},
      onEvent: (event) => {
        events.push(event)
        if (self === 'a' && event.type === 'step' && event.step === 4) void exchangePeople()
      },
      onRoundEnd: async (save) => {
        if (self === 'c') saved = await save()
        if (self === 'a' && input.whitening) states.push((await save()).modelState)
        if (input.personal)
          personal[self].push((await save()).personal?.memory?.vectors.model as Float32Array)
      },
      ...options,
    })
    members.set(self, member)
    return member
  }
  const tellAll = (number: number, ids: string[]) => {
    for (const id of ids)
      members.get(id)?.changeRoster({ number, members: ids }, 'somebody comes or goes')
  }
  let arrivals: Promise<boolean>[] = []
  const exchangePeople = async () => {
    members.get('c')?.stop()
    // Two workers cannot continue with secure aggregation, so they wait for the next roster.
    if (!hasSecureAggregation(config)) tellAll(2, ['a', 'b'])
    const from = returns === 'with its state' ? saved : undefined
    await create('c', {
      roster: { number: 2, members: ['c'] },
      worker: 2,
      from,
      joinsAs: from ? 'returned' : 'new',
    })
    await create('d', { roster: { number: 2, members: ['d'] }, worker: 3, joinsAs: 'new' })
    tellAll(3, [...early, 'd'])
    arrivals = ['c', 'd'].map((id) => members.get(id)?.run() ?? Promise.resolve(false))
  }
  for (const self of early) await create(self, { roster: { number: 1, members: early } })
  const first = await Promise.all(early.map((id) => members.get(id)?.run()))
  const last = await Promise.all(arrivals)
  for (const member of members.values()) member.dispose()
  return { finished: [first[0], first[1], ...last], events, personal, states }
}

it.each<[AlgorithmConfig, 'with its state' | 'with nothing']>([
  [{ id: 'd-sum', localSteps: 2 }, 'with its state'],
  [{ id: 'gt-dsum', localSteps: 2 }, 'with its state'],
  [{ id: 'gt-dsum', localSteps: 2 }, 'with nothing'],
  [{ id: 'gt-dsgd' }, 'with its state'],
  [{ id: 'oldsgd', localSteps: 3 }, 'with its state'],
  [{ id: 'dmsgd' }, 'with its state'],
  [{ id: 'gmc' }, 'with its state'],
  [{ id: 'cser' }, 'with its state'],
  [{ id: 'choco-sgd' }, 'with nothing'],
  [{ id: 'motef' }, 'with its state'],
  [{ id: 'ef21-sgdm' }, 'with nothing'],
  [{ id: 'relay-sgd' }, 'with its state'],
  [{ id: 'feddyn', localSteps: 2 }, 'with its state'],
])(
  '%j: who comes back %s, or for the first time, trains with the others, and what must hold holds again',
  async (algorithm, returns) => {
    const { finished, events } = await runWithArrivals(
      { algorithm, ...(algorithm.id === 'relay-sgd' && { topology: 'chain' }) },
      returns,
    )
    expect(finished).toEqual([true, true, true, true])
    const ends = events.filter((event): event is FinishedEvent => event.type === 'finished')
    expect(ends.map(({ rank }) => rank).sort()).toEqual([0, 1, 2, 3])
    expect(new Set(ends.map(({ parametersSha256 }) => parametersSha256)).size).toBe(1)
    const [last] = events
      .filter((event): event is EvaluationEvent => event.type === 'evaluation')
      .slice(-1)
    if (algorithm.id.startsWith('gt-') || algorithm.id === 'motef')
      expect(last.trackerError).toBeLessThan(1e-4)
    if (['dmsgd', 'gmc', 'ef21-sgdm'].includes(algorithm.id)) expect(last.consensusDistance).toBe(0)
  },
)

it.each(['none', 'secure-aggregation'] as const)(
  'personal tensors outlast changes of the roster (privacy: %s)',
  async (id) => {
    // Weight decay halves them at every step, so any that began again would grow.
    const decaying = {
      algorithm: { id: 'fedavg', localSteps: 1 },
      learningRate: 0.5,
      weightDecay: 1,
      clipNorm: 1e-9,
    } as const
    const { finished, personal } = await runWithArrivals(
      { ...decaying, personal: 'fedbn', privacy: { id } },
      'with its state',
    )
    expect(finished).toEqual([true, true, true, true])
    for (const worker of early) {
      const scales = personal[worker].map(([first]) => first)
      expect(scales).toEqual(scales.toSorted((a, b) => b - a))
      expect(scales.at(-1)).toBeLessThan(0.01)
    }
  },
)

it.each([
  ['whitening filters', { model: 'cnn-tiny' }],
  ['frozen statistics', { model: 'fast-narrow-bn', freezeBatchNorm: 0.8, calibrationImages: 12 }],
] as const)('%s outlast changes of the roster with secure aggregation', async (_, input) => {
  const masked = {
    algorithm: { id: 'dmsgd' },
    privacy: { id: 'secure-aggregation' },
    whitening: true,
    steps: 8,
    evaluateEvery: 0,
  } as const
  const { states } = await runWithArrivals({ ...masked, ...input }, 'with its state')
  const [before, after] = [states[3], states.at(-1)].map((state) => Array.from(state ?? []))
  expect(Math.max(...before)).toBeGreaterThan(1)
  expect(after).toEqual(before.map((value) => expect.closeTo(value, 5)))
})

it.each(['fedavg', 'diloco', 'scaffold', 'd-muon', 'gt-dsum', 'gt-muon'])(
  '%s with compressed updates survives workers who leave, return and arrive',
  async (id) => {
    const server =
      !id.startsWith('gt-') && ({ aggregation: 'server', compressDownlink: true } as const)
    const input = {
      algorithm: { id, ...(!id.endsWith('muon') && { localSteps: 2 }) },
      compressUpdates: true,
      ...(id === 'gt-muon' ? { compressor: { id: 'low-rank' } } : { valueBits: 2 }),
      ...server,
    } as const
    const { finished, events } = await runWithArrivals(input, 'with its state')
    expect(finished).toEqual([true, true, true, true])
    const last = events.findLast((event) => event.type === 'evaluation')
    if (server) expect(last?.consensusDistance).toBe(0)
    else expect(last?.trackerError).toBeLessThan(1e-4)
  },
)

it.each(['qg-gutm', 'qgt-dsum', 'dpa', 'dpa-1g'])(
  '%s keeps the models together when workers leave, return and arrive, and messages are lost',
  async (id) => {
    for (const returns of ['with its state', 'with nothing'] as const) {
      const { finished, events } = await runWithArrivals(
        { algorithm: { id }, model: 'cnn-tiny', steps: 40, evaluateEvery: 4, dropRate: 0.1 },
        returns,
      )
      expect(finished).toEqual([true, true, true, true])
      const ends = events.filter((event) => event.type === 'finished')
      expect(new Set(ends.map(({ parametersSha256 }) => parametersSha256)).size).toBe(1)
      expect(
        events.findLast((event) => event.type === 'evaluation')?.consensusDistance,
      ).toBeLessThan(1)
    }
  },
)

it.each<[AlgorithmConfig]>([
  [{ id: 'fedavg' }],
  [{ id: 'fedprox' }],
  [{ id: 'fedadam' }],
  [{ id: 'fednova' }],
])(
  'clients of %j end with the same model to the last bit, whoever of the workers comes and goes',
  async (algorithm) => {
    const input = {
      algorithm,
      clients: 20,
      clientsPerRound: 6,
      localEpochs: 2,
      trainImages: 60,
      testImages: 10,
      steps: 14,
      batchSize: 4,
    }
    const { finished, events } = await runWithArrivals(input, 'with nothing')
    expect(finished).toEqual([true, true, true, true])
    const undisturbed: MetricEvent[] = []
    await simulate({
      run: 'undisturbed',
      config: parseRunConfig({ ...input, workers: 1 }),
      backend,
      onEvent: (event) => undisturbed.push(event),
    })
    const modelsIn = (all: MetricEvent[]) =>
      new Set(all.flatMap((event) => (event.type === 'finished' ? [event.parametersSha256] : [])))
    expect(modelsIn(events)).toEqual(modelsIn(undisturbed))
  },
)

it('finished workers follow two rosters that come at once, and stopping meanwhile is no failure', async () => {
  const config = parseRunConfig({
    workers: 4,
    trainImages: 80,
    testImages: 10,
    steps: 2,
    batchSize: 4,
  })
  const ids = [...early, 'd']
  const network = createMemoryNetwork(ids)
  const [onFailure, onEvent] = [vi.fn(), vi.fn<(event: MetricEvent) => void>()]
  const common = {
    run: 'rejoin',
    config,
    backend,
    roster: { number: 1, members: ids },
    renewRoster() {},
    onEvent,
    onFailure,
  }
  const [a, b, c, d] = await Promise.all(
    ids.map((self) =>
      createRunWorker({
        ...common,
        self,
        transport: network.transport(self),
        load: createDatasetLoader(),
      }),
    ),
  )
  await Promise.all([a, b, c, d].map((member) => member.run()))
  onEvent.mockClear()
  for (const member of [a, b]) {
    member.changeRoster({ number: 2, members: early }, 'd has left')
    member.changeRoster({ number: 3, members: ['a', 'b'] }, 'c has left')
  }
  await expect
    .poll(() => onEvent.mock.calls.filter(([{ type }]) => type === 'finished').length)
    .toBe(2)
  a.changeRoster({ number: 4, members: ['a', 'b'] }, 'b does not hear of this')
  await sleep(20)
  a.stop()
  await sleep(20)
  expect(onFailure).not.toHaveBeenCalled()
  for (const member of [a, b, c, d]) member.dispose()
})
