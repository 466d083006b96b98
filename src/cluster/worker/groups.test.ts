// @module-tag long

import { describe, expect, it } from 'vitest'
import {
  algorithms,
  type BackendName,
  buildBaseModel,
  chooseBackend,
  getSharedInitialParameters,
  type Insight,
  initialState,
  joinWeights,
  listTensors,
  type MetricEvent,
  openBackend,
  type RunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { readCheckpoint, writeCheckpoint } from '../checkpoint/checkpoint.ts'
import { createSmallRunConfig } from '../gpu/small-run.fixture.ts'
import {
  averageStates,
  createWorkersFromModel,
  toTrainedModel,
} from '../model-files/models-of-runs.ts'
import { summarizeRun } from '../results/summary.ts'
import { createSimulation, saveAllWorkers } from '../simulation/simulation.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'

const fedavg = { id: 'fedavg', localSteps: 2 } as const
const conv = { op: 'conv', out: 4, stride: 2 }
const withStatistics = {
  model: 'own-layers',
  whitening: true,
  layers: JSON.stringify([
    conv,
    { op: 'batch-norm' },
    { op: 'relu' },
    conv,
    { op: 'batch-norm' },
    { op: 'mean-pool' },
  ]),
} as const
const configOf = (settings: RunConfigInput) =>
  createSmallRunConfig({
    workers: 3,
    algorithm: fedavg,
    learningRate: 0.05,
    weightDecay: 0.01,
    ...settings,
  })

async function run(
  config: RunConfig,
  {
    saved,
    until,
    on = 'simd',
  }: { saved?: SimulatedWorkerState[]; until?: number; on?: BackendName } = {},
) {
  const backend = await openBackend(await chooseBackend(on))
  const before = backend.allocations()
  const events: MetricEvent[] = []
  const models: Extract<Insight, { type: 'models' }>[] = []
  let workers: SimulatedWorkerState[] = []
  const simulation = await createSimulation({
    run: 'groups',
    config,
    backend,
    saved,
    onEvent: (event) => events.push(event),
    onInsight(insight) {
      if (insight.type === 'models') models[insight.rank] = insight
    },
    async onPaused() {
      workers = await saveAllWorkers(simulation)
      simulation.stop()
    },
  })
  if (until) simulation.runUntil(until)
  await simulation.run()
  await simulation.dispose()
  await expect.poll(backend.allocations).toBe(before)
  const summary = summarizeRun(
    { run: 'groups', simulated: true, config, backends: new Array(config.workers).fill(null) },
    'finished',
    events,
  )
  return { models, workers, summary, events, shards: simulation.facts.shards }
}

/** Names the tensors that differ. */
function differences(config: RunConfig, ...both: Float32Array[]): string[] {
  const [a, b] = both.map((weights) => listTensors(buildBaseModel(config), weights))
  return a.filter(({ values }, i) => String(values) !== String(b[i].values)).map(({ name }) => name)
}

const startOf = (config: RunConfig, seed = config.seed) =>
  joinWeights(
    getSharedInitialParameters(buildBaseModel(config), seed),
    initialState(buildBaseModel(config)),
  )
const HEAD = buildBaseModel(configOf({})).parameters.slice(-2)
const headNames = HEAD.map(({ name }) => name)

it.each<RunConfigInput>([{ weightStandardization: 'center' }, { personal: 'fedbn' }])(
  'a checkpoint has the models of an evaluation at its step, with %j',
  async (settings) => {
    const config = configOf({
      ...withStatistics,
      algorithm: { id: 'd-sum', localSteps: 1 },
      workers: 4,
      ...settings,
    })
    const { workers, models } = await run({ ...config, steps: 4, evaluateEvery: 2 }, { until: 2 })
    const { own, averaged } = await averageStates(config, workers)
    expect(own).toEqual(models[0].own)
    const errors = averaged.map((value, i) => Math.abs(value - models[0].averaged[i]))
    expect(Math.max(...errors)).toBeLessThan(1e-4)
    expect(averaged).not.toEqual(own)
  },
)

describe('personal tensors', () => {
  it('differ between workers, and their bytes are not sent', async () => {
    const config = configOf({ personal: 'fedper' })
    const [plain, { models, summary }] = [await run(configOf({})), await run(config)]
    expect(differences(config, models[0].own, models[1].own)).toEqual(headNames)
    const share = 1 - (HEAD[0].size + HEAD[1].size) / buildBaseModel(config).size
    expect(summary.sentBytes.payload).toBeCloseTo(share * plain.summary.sentBytes.payload)
  })

  it.each([0, 30])(
    'include the statistics with FedBN, but not the whitening (calibration on %i images)',
    async (calibrationImages) => {
      const config = configOf({ ...withStatistics, personal: 'fedbn', calibrationImages })
      const { models } = await run(config)
      const endings = differences(config, models[0].averaged, models[1].averaged).map((name) =>
        name.split('.').at(-1),
      )
      expect(endings).toEqual([
        'scale',
        'bias',
        'scale',
        'bias',
        'mean',
        'variance',
        'mean',
        'variance',
      ])
    },
  )

  it.each([
    ['sgd', 'simd'],
    ['muon', 'simd'],
    ['adam', 'wasm'],
  ] as const)('change nothing for workers that train alone, with %s on %s', async (id, on) => {
    const alone = { ...withStatistics, algorithm: { id: 'local' }, optimizer: { id } } as const
    const [plain, personal] = [
      await run(configOf(alone), { on }),
      await run(configOf({ ...alone, personal: 'body' }), { on }),
    ]
    for (const [k, value] of plain.models[0].own.entries())
      expect(personal.models[0].own[k]).toBeCloseTo(value, 6)
  })

  it('are clipped with the shared ones, and get all of the noise, also behind secure aggregation', async () => {
    const moved = async (noiseMultiplier: number) => {
      const privacy = {
        id: 'secure-aggregation-and-dp',
        dpClipNorm: 0.01,
        noiseMultiplier,
      } as const
      const config = configOf({
        personal: 'head',
        algorithm: { id: 'dmsgd' },
        privacy,
        repeatableNoise: true,
        steps: 1,
        learningRate: 1,
        weightDecay: 0,
      })
      const start = startOf(config)
      return (await run(config)).models[0].own
        .map((value, k) => value - start[k])
        .subarray(HEAD[0].offset)
    }
    const [once, twice] = [await moved(10), await moved(20)]
    expect(Math.hypot(...once) / Math.sqrt(once.length) / ((10 * 0.01) / 2)).toBeCloseTo(1, 1)
    // The same random numbers cancel.
    expect(Math.hypot(...once.map((value, k) => 2 * value - twice[k]))).toBeLessThan(0.01)
  })
})

describe('frozen tensors', () => {
  it.each(['body', 'head', '*2', '*.weight'])(
    '%s stay, and the others take the same first step as without them',
    async (frozen) => {
      const config = configOf({ frozen, steps: 1 })
      const [{ own }, plain] = [
        (await run(config)).models[0],
        (await run(configOf({ steps: 1 }))).models[0],
      ]
      const [moved, stayed] = [
        differences(config, own, startOf(config)),
        differences(config, own, plain.own),
      ]
      expect(Math.min(moved.length, stayed.length)).toBeGreaterThan(0)
      expect([...moved, ...stayed].sort()).toEqual(
        differences(config, plain.own, startOf(config)).sort(),
      )
    },
  )

  it('keep the values of a file, also through local fine-tuning and with clients', async () => {
    for (const settings of [{ fineTuneSteps: 3 }, { clients: 12, clientsPerRound: 3 }]) {
      const config = configOf({ frozen: 'body', ...settings })
      const { models } = await run(config, {
        saved: createWorkersFromModel(toTrainedModel(config, startOf(config, 7)), config),
      })
      expect(differences(config, models[0].own, startOf(config, 7))).toEqual(headNames)
    }
  })
})

it.each(algorithms.map(({ id }) => id))('%s trains with all three groups', async (id) => {
  const topology = id === 'relay-sgd' ? 'chain' : 'ring'
  const config = configOf({
    algorithm: { id },
    topology,
    workers: id === 'centralized' ? 1 : 3,
    frozen: '*1',
    personal: 'head',
    learningRate: 0.002,
    batchSize: 1,
  })
  const moved = differences(config, (await run(config)).models[0].own, startOf(config))
  expect(moved).toEqual(expect.arrayContaining(headNames))
  expect(moved.length).toBeGreaterThan(2)
  expect(moved.filter((name) => name.includes('1.'))).toEqual([])
})

it('a checkpoint continues bitwise', async () => {
  const config = configOf({
    ...withStatistics,
    personal: 'fedbn',
    frozen: 'head',
    optimizer: { id: 'adam' },
    fineTuneSteps: 2,
  })
  const { workers } = await run(config, { until: 2 })
  const file = new Blob(
    await writeCheckpoint({
      run: 'groups',
      simulated: true,
      config,
      workers,
      events: [],
      metrics: 0,
    }),
  )
  expect((await run(config, { saved: (await readCheckpoint(file)).workers })).models).toEqual(
    (await run(config)).models,
  )
})

it('local fine-tuning gains on the own distribution, and leaves the averaged model alone', async () => {
  const skewed = { alpha: 0.1, testImages: 100, batchSize: 8 }
  const [plain, tuned] = [
    await run(configOf(skewed)),
    await run(configOf({ ...skewed, fineTuneSteps: 20 })),
  ]
  expect(tuned.models[0].averaged).toEqual(plain.models[0].averaged)
  expect(tuned.summary.personalizedAccuracy?.mean).toBeGreaterThan(
    Number(plain.summary.personalizedAccuracy?.mean) + 0.1,
  )
  for (const event of tuned.events.filter((event) => event.type === 'evaluation')) {
    const right = tuned.shards[event.rank].reduce(
      (sum, count, label) => sum + count * event.classAccuracy[label],
      0,
    )
    expect(event.personalizedAccuracy).toBeCloseTo(right / 40, 9)
  }
})

it.each<[RunConfigInput, RegExp]>([
  [
    { personal: 'head, kopf' },
    /^personal: got .*"kopf" matches no trained tensor of cnn-tiny; .*stage1\.conv\.weight, /,
  ],
  [{ frozen: `${'*.'.repeat(400)}x` }, /matches no/],
  [{ frozen: 'constructor' }, /matches no/],
  [{ personal: '*' }, /leaves a tensor shared/],
  [{ personal: 'head', frozen: 'head' }, /cannot be both/],
  [{ personal: 'head', clients: 12 }, /none with clients/],
  [{ fineTuneSteps: 5, privacy: { id: 'dp' } }, /get no noise/],
])('refuses wrong groups (%#)', (settings, message) => {
  expect(() => configOf(settings)).toThrow(message)
})
