// @module-tag long

import { beforeAll, describe, expect, it, vi } from 'vitest'
import {
  type Backend,
  chooseBackend,
  computePrivacyBudget,
  type FinishedEvent,
  type Insight,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
  shapes10,
  type WorkerState,
} from '../../engine/index.ts'
import { createSimulation, saveAllWorkers, simulate } from './simulation.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/** 30 clients with 1 to 20 images, of which 7 take part in each round. */
const many: RunConfigInput = {
  clients: 30,
  clientsPerRound: 7,
  localEpochs: 2,
  rounds: 3,
  batchSize: 4,
  trainImages: 150,
  testImages: 20,
  evaluateEvery: 0,
  partition: 'dirichlet',
  sizeAlpha: 0.5,
  model: 'cnn-tiny',
  learningRate: 0.05,
  workers: 1,
}

const options = { run: 'clients' }

async function train(input: RunConfigInput): Promise<MetricEvent[]> {
  const events: MetricEvent[] = []
  await simulate({
    ...options,
    config: parseRunConfig({ ...many, ...input }),
    backend,
    onEvent: (event) => events.push(event),
  })
  return events
}

const finishes = (events: MetricEvent[]) =>
  events.filter((event): event is FinishedEvent => event.type === 'finished')
const modelOf = (events: MetricEvent[]) =>
  new Set(finishes(events).map(({ parametersSha256 }) => parametersSha256))

describe.each<RunConfigInput['algorithm'] & { id: string }>([
  { id: 'fedavg' },
  { id: 'fedprox' },
  { id: 'fedavgm' },
  { id: 'fedadam' },
  { id: 'fednova' },
  { id: 'scaffold' },
  { id: 'feddyn' },
])('many clients with $id', (algorithm) => {
  it('compress their updates in the same way on any worker, and learn nearly the same with 8 bits', async () => {
    const sparse = {
      algorithm,
      compressor: { id: 'sampled-top-k', ratio: 0.1 },
      valueBits: 2,
    } as const
    const [one, three, bytes, dense] = await Promise.all(
      [sparse, { ...sparse, workers: 3 }, { algorithm, valueBits: 8 as const }, { algorithm }].map(
        train,
      ),
    )
    expect(modelOf(three)).toEqual(modelOf(one))
    expect(modelOf(bytes)).not.toEqual(modelOf(dense))
    const lossOf = (events: MetricEvent[]) =>
      Number(events.findLast((event) => event.type === 'evaluation')?.loss)
    expect(lossOf(bytes)).toBeCloseTo(lossOf(dense), 1)
    // Each 64 values have a scale of 32 bits. SCAFFOLD's control variate stays dense.
    const share = finishes(bytes)[0].serverScalars.up / finishes(dense)[0].serverScalars.up
    expect(share).toBeCloseTo(algorithm.id === 'scaffold' ? 40.5 / 64 : 8.5 / 32, 3)
  })

  it('give bitwise the same model, however many workers simulate them', async () => {
    const models = await Promise.all(
      [1, 3, 4].map(async (workers) => [...modelOf(await train({ algorithm, workers }))]),
    )
    expect(models[0]).toHaveLength(1)
    expect(models).toEqual([models[0], models[0], models[0]])
  })

  it('continue from a checkpoint in another simulation', async () => {
    const config = parseRunConfig({ ...many, algorithm, workers: 2 })
    let saved: WorkerState[] = []
    const run = async (from?: WorkerState[]) => {
      const events: MetricEvent[] = []
      const simulation = await createSimulation({
        ...options,
        config,
        backend,
        saved: from,
        onEvent: (event) => events.push(event),
        onPaused: () =>
          saveAllWorkers(simulation).then((workers) => {
            saved = workers
            simulation.runUntil(null)
          }),
      })
      if (!from) simulation.runUntil(2)
      await simulation.run()
      simulation.dispose()
      return modelOf(events)
    }
    const whole = await run()
    expect(saved.map(({ steps }) => steps)).toEqual([2, 2])
    expect(await run(saved)).toEqual(whole)
  })
})

it.each<RunConfigInput>([
  {},
  { candidates: 12 },
  { model: 'fast-bn', whitening: true, clientsPerRound: 2, localEpochs: 1, trainImages: 60 },
])('learn the same when read from a file on demand as from memory: %j', async (input) => {
  const from = async (isOnDisk: boolean) => {
    const events: MetricEvent[] = []
    let readLater = 0
    const trainImages = (start: number, count: number) => {
      if (events.some(({ type }) => type === 'step')) readLater += count
      return shapes10.trainImages(start, count)
    }
    const dataset = { ...shapes10, isOnDisk, trainImages }
    const config = parseRunConfig({
      ...many,
      algorithm: { id: 'fedavg' },
      dataset: 'cifar10',
      workers: 2,
      ...input,
    })
    await simulate({
      ...options,
      config,
      backend,
      dataAccess: { openDataset: async () => dataset },
      onEvent: (event) => events.push(event),
    })
    const medians = events.flatMap((event) =>
      event.type === 'evaluation' ? event.clientsMedian : [],
    )
    return { readLater, learned: { models: [...modelOf(events)], medians } }
  }
  const [file, memory] = [await from(true), await from(false)]
  expect(memory.learned.models).toHaveLength(1)
  expect(file.learned).toEqual(memory.learned)
  expect([file.readLater > 0, memory.readLater]).toEqual([true, 0])
})

it('take one step together along the gradient of all images, if each has a single batch', async () => {
  const same = {
    trainImages: 60,
    augment: false,
    weightDecay: 0,
    evaluateEvery: 1,
    learningRate: 0.1,
  } as const
  const together = await train({
    ...same,
    algorithm: { id: 'fedavg' },
    clients: 12,
    clientsPerRound: 12,
    localEpochs: 1,
    sizeAlpha: 0.5,
    batchSize: 60,
  })
  const alone = await train({
    ...same,
    algorithm: { id: 'local', beta: 0 },
    clients: 0,
    rounds: 0,
    steps: 3,
    batchSize: 60,
  })
  const losses = (events: MetricEvent[]) =>
    events.flatMap((event) =>
      event.type === 'evaluation' ? [event.averagedLoss ?? Number.NaN] : [],
    )
  expect(losses(together)).toHaveLength(3)
  for (const [i, loss] of losses(alone).entries()) expect(losses(together)[i]).toBeCloseTo(loss, 4)
})

it('learn for themselves: the mean of all clients is not what one of them learns', async () => {
  const one = modelOf(await train({ algorithm: { id: 'fedavg' }, clientsPerRound: 1 }))
  expect(one).not.toEqual(modelOf(await train({ algorithm: { id: 'fedavg' } })))
})

it('get the same noise of differential privacy, however many workers simulate them', async () => {
  const privacy = (dpClipNorm: number, noiseMultiplier: number) =>
    ({ id: 'dp', dpClipNorm, noiseMultiplier }) as const
  const noisy = {
    algorithm: { id: 'fedavg' },
    privacy: privacy(0.01, 1),
    repeatableNoise: true,
  } as const
  const one = modelOf(await train(noisy))
  expect(modelOf(await train({ ...noisy, workers: 3 }))).toEqual(one)
  expect(modelOf(await train({ ...noisy, privacy: privacy(0.01, 2) }))).not.toEqual(one)
  expect(modelOf(await train({ ...noisy, privacy: privacy(0.02, 0.5) }))).not.toEqual(one)
  const config = (rounds: number) => parseRunConfig({ ...many, ...noisy, rounds })
  const epsilonAfter = (step: number, run: RunConfig) =>
    computePrivacyBudget(run, true, [{ type: 'step', rank: 0, step } as MetricEvent])?.epsilon
  // Some client is the first to take part twice, and what it reveals is not averaged with what
  // others do.
  expect(epsilonAfter(1, config(1))).toBeCloseTo(epsilonAfter(1, config(9)) ?? 0, 12)
  expect(epsilonAfter(9, config(9))).toBeGreaterThan(1.5 * (epsilonAfter(1, config(9)) ?? 0))
  // Their own images and losses get no noise, so nothing is said about them.
  const told = (await train(noisy)).map((event) =>
    'clientsLow' in event ? event.clientsMedian : 'learningRate' in event ? event.loss : null,
  )
  expect(told.filter((value) => value !== null && !Number.isNaN(value))).toEqual([])
})

it('are selected by their loss if asked, the same ones however many workers simulate them', async () => {
  const chosen = { algorithm: { id: 'fedavg' }, candidates: 20 } as const
  const one = modelOf(await train(chosen))
  expect(modelOf(await train({ ...chosen, workers: 3 }))).toEqual(one)
  expect(one).not.toEqual(modelOf(await train({ algorithm: { id: 'fedavg' } })))
})

it('report during a long round how many of them have trained', async () => {
  const clock = vi.spyOn(performance, 'now')
  const told = async (msPerLook: number) => {
    let nowMs = 0
    clock.mockImplementation(() => {
      nowMs += msPerLook
      return nowMs
    })
    const insights: Insight[] = []
    const config = parseRunConfig({ ...many, algorithm: { id: 'fedavg' }, workers: 2 })
    await simulate({ ...options, config, backend, onInsight: (insight) => insights.push(insight) })
    return insights.filter((insight) => insight.type === 'clients')
  }
  const slow = await told(1_000)
  clock.mockRestore()
  for (const round of [0, 1, 2]) {
    const learned = [0, 1].map((rank) =>
      slow.filter((one) => one.round === round && one.rank === rank),
    )
    expect(learned.map((own) => own.at(-1)?.learned)).toEqual(learned.map((own) => own.at(-1)?.of))
    expect(learned.reduce((all, own) => all + (own.at(-1)?.of ?? 0), 0)).toBe(7)
    for (const own of learned)
      expect(own.map(({ learned }) => learned)).toEqual(
        own.map(({ learned }) => learned).toSorted((a, b) => a - b),
      )
  }
  expect(await told(0)).toEqual([])
  clock.mockRestore()
})

it('report ordered percentiles of the model’s accuracy on their data', async () => {
  const events = await train({ algorithm: { id: 'fedavg' }, workers: 2 })
  const last = events.findLast((event) => event.type === 'evaluation')
  const { clientsLow = null, clientsMedian = null, clientsHigh = null } = last ?? {}
  expect(clientsLow).toBeGreaterThanOrEqual(0)
  expect(clientsMedian).toBeGreaterThanOrEqual(clientsLow ?? 1)
  expect(clientsHigh).toBeGreaterThan(clientsMedian ?? 1)
})

it('count how much a client sends: a model up and a model down', async () => {
  const [finish] = finishes(await train({ algorithm: { id: 'fedavg' } }))
  const each = 3 * 7 * finish.parameters
  expect(finish.serverScalars).toEqual({ up: each, down: each })
})

it.each<[RunConfigInput, string]>([
  [
    { algorithm: { id: 'd-sum' } },
    'clients: got 30; allowed: 0 with D-SUM, which needs every worker in each round. Clients go with: fedavg',
  ],
  [{ clients: 200 }, 'clients: got 200; allowed: at most 150, the number of training images'],
  [{ clientsPerRound: 31 }, 'clientsPerRound: got 31; allowed: at most 30, the number of clients'],
  [{ candidates: 5 }, 'candidates: got 5; allowed: 0, or 7 to 30'],
  [
    { clientClipNorm: 5, privacy: { id: 'dp' } },
    'clientClipNorm: got 5, but differential privacy has a limit of its own, dpClipNorm; allowed: 0',
  ],
  [{ participation: 0.5 }, 'participation: got 0.5; allowed: 1 with clients'],
  [{ attack: 'nan', workers: 3 }, 'attack: got "nan"; allowed: none with clients'],
  [
    { privacy: { id: 'secure-aggregation' }, workers: 3 },
    'privacy.id: got "secure-aggregation"; allowed with clients: none, dp',
  ],
  [
    { privacy: { id: 'dp' }, algorithm: { id: 'scaffold' } },
    'allowed with SCAFFOLD and clients: none. Its clients send more than a model',
  ],
  [
    { privacy: { id: 'dp' }, rounds: 1_000_000 },
    'allowed with differential privacy and 30 clients: at most 666666 rounds',
  ],
  [
    { clients: 0 },
    'rounds: got 3, but it is for runs with clients; others have steps or epochs; allowed: 0',
  ],
])('%j is refused with a reason', (input, message) => {
  expect(() => parseRunConfig({ ...many, algorithm: { id: 'fedavg' }, ...input })).toThrow(message)
})

it('counts rounds or epochs as steps', () => {
  const steps = (input: RunConfigInput) =>
    parseRunConfig({ ...many, algorithm: { id: 'fedavg' }, ...input }).steps
  expect(steps({})).toBe(3)
  expect(steps({ rounds: 0, steps: 5 })).toBe(5)
  // Seven clients with two epochs each: 30 clients have learned once after 30 / 14 rounds.
  expect(steps({ rounds: 0, epochs: 14 })).toBe(30)
})
