import { beforeAll, expect, it } from 'vitest'
import {
  type AlgorithmConfig,
  algorithms,
  type Backend,
  chooseBackend,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  type WorkerState,
} from '../../engine/index.ts'
import { createSimulation, saveAllWorkers } from '../simulation/simulation.ts'
import { readCheckpoint, writeCheckpoint } from './checkpoint.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const small: RunConfigInput = {
  workers: 2,
  trainImages: 24,
  testImages: 10,
  steps: 6,
  batchSize: 4,
  evaluateEvery: 2,
  partition: 'iid',
}

/**
 * Trains and returns all events, without their times. With `pause`, all workers wait before that
 * step until `meanwhile` is done.
 */
async function train(
  input: RunConfigInput,
  saved?: WorkerState[],
  pause?: { step: number; meanwhile(save: () => Promise<WorkerState[]>): Promise<void> },
) {
  const events: MetricEvent[] = []
  const simulation = await createSimulation({
    run: 'saving',
    config: parseRunConfig({ ...small, ...input }),
    saved,
    backend,
    onEvent: (event) => events.push(event),
    onPaused: () =>
      pause?.meanwhile(() => saveAllWorkers(simulation)).then(() => simulation.runUntil(null)),
  })
  simulation.runUntil(pause?.step ?? null)
  await simulation.run()
  simulation.dispose()
  const untimed = (key: string, value: unknown) =>
    /seconds|imagesPerSecond|Ms$|^waitedFor$/.test(key) ? undefined : value
  return events
    .map((event) => JSON.stringify(event, untimed))
    .sort()
    .map((text): MetricEvent => JSON.parse(text))
}

/** Writes the workers to a file and reads them again. */
async function filed(workers: WorkerState[], input: RunConfigInput): Promise<WorkerState[]> {
  const config = parseRunConfig({ ...small, ...input })
  const file = await writeCheckpoint({
    run: 'saving',
    simulated: true,
    config,
    workers,
    events: [],
    metrics: 0,
  })
  return (await readCheckpoint(new Blob(file))).workers
}

const withDefaults = ({ id, hyperparameters }: (typeof algorithms)[number]): RunConfigInput => ({
  algorithm: {
    id,
    ...('localSteps' in hyperparameters.shape && { localSteps: 3 }),
    ...(id === 'own-rule' && {
      rule: 'm = 0.9 m + g - g_before\nx = x - eta m\nevery 3 steps: x = x_start + mix(x - x_start) - eta_mean m_mean',
    }),
  } as AlgorithmConfig,
  ...(id === 'relay-sgd' && { topology: 'chain' as const }),
  ...(id === 'centralized' && { workers: 1 }),
})

it.each<RunConfigInput>([
  ...algorithms.map(withDefaults),
  { algorithm: { id: 'choco-sgd' }, topology: 'random-matching', workers: 3, augment: true },
  { algorithm: { id: 'd-psgd' }, topology: 'base-2' },
  {
    algorithm: { id: 'gt-dsum', localSteps: 3 },
    topology: 'base-2',
    workers: 3,
    compressUpdates: true,
    valueBits: 2,
  },
  {
    algorithm: { id: 'diloco', localSteps: 3 },
    compressUpdates: true,
    valueBits: 1,
    aggregation: 'server',
    compressDownlink: true,
  },
  { algorithm: { id: 'gmc' }, valueBits: 8, aggregation: 'server', compressDownlink: true },
  { algorithm: { id: 'diloco', localSteps: 3 }, optimizer: { id: 'adamw' }, learningRate: 0.001 },
  { algorithm: { id: 'fednova', localSteps: 3 }, speedRatio: 3, partition: 'dirichlet-uneven' },
  {
    algorithm: { id: 'd-psgd' },
    model: 'fast-bn',
    whitening: true,
    identityInit: true,
    biasRate: 64,
    labelSmoothing: 0.2,
    schedule: 'triangle',
    horizontalFlip: 'alternate',
  },
  {
    algorithm: { id: 'd-psgd' },
    workers: 3,
    attack: 'nan',
    attackers: 1,
    robustAggregation: 'median',
  },
])(
  'a run continues from its checkpoint in another simulation, with the same result: %j',
  { tags: 'long' },
  expectSameAfterSaving,
)

it.each(['gt-muon', 'gt-dsum', 'gmc'])(
  '%s with 4 bits continues from the middle of an epoch, and ends the same',
  (id) =>
    expectSameAfterSaving({
      algorithm: id === 'gt-dsum' ? { id, localSteps: 3 } : { id },
      compressUpdates: id !== 'gmc',
      valueBits: 4,
      batchSize: 2,
    }),
)

it('GT-Muon with low-rank trackers continues between two gossips of its models', () =>
  expectSameAfterSaving({
    algorithm: { id: 'gt-muon' },
    compressUpdates: true,
    compressor: { id: 'low-rank', modelPeriod: 2 },
  }))

async function expectSameAfterSaving(input: RunConfigInput): Promise<void> {
  let saved: WorkerState[] = []
  const whole = await train(input, undefined, {
    step: 3,
    async meanwhile(save) {
      saved = await save()
    },
  })
  expect(saved.map(({ steps }) => steps)).toEqual(saved.map(() => 3))
  const rest = await train(input, await filed(saved, input))
  expect(rest).toEqual(whole.filter((event) => event.type === 'finished' || event.step > 3))
  expect(rest.find((event) => event.type === 'finished')?.parametersSha256).toMatch(
    /^[0-9a-f]{64}$/,
  )
}
