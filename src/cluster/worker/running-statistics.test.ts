import { beforeAll, describe, expect, it } from 'vitest'
import {
  type Backend,
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import {
  batchNormSettings,
  createSmallRunConfig,
  trainAndCollect,
} from '../gpu/small-run.fixture.ts'
import { simulateWithEvents } from '../results/events.fixture.ts'
import { createSimulation, saveAllWorkers, simulate } from '../simulation/simulation.ts'

/** Number of float values in the model, and in its running statistics. */
const [PARAMETERS, STATE] = [272_474, 1_568]
const STEPS = 2

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/**
 * Trains a network with batch normalization on two workers with different shards. Returns the last
 * evaluation of each, and what they sent.
 */
async function run(change: RunConfigInput) {
  const input: RunConfigInput = {
    model: 'resnet20-bn',
    workers: 2,
    alpha: 0.1,
    trainImages: 40,
    testImages: 10,
    steps: STEPS,
    batchSize: 2,
    whitening: false,
  }
  const before = backend.allocations()
  const { summary, events } = await simulateWithEvents(simulate, {
    run: 'test',
    config: parseRunConfig({ ...input, learningRate: 0.05, ...change }),
    backend,
  })
  expect(backend.allocations()).toBe(before)
  const evaluations = events
    .filter((event) => event.type === 'evaluation')
    .filter(({ step }) => step === STEPS)
    .sort((a, b) => a.rank - b.rank)
  expect(new Set(evaluations.map(({ averagedLoss }) => averagedLoss)).size).toBe(1)
  return {
    summary,
    losses: evaluations.map(({ loss }) => loss),
    averagedLoss: evaluations[0].averagedLoss ?? Number.NaN,
  }
}

describe('running statistics', () => {
  // With two workers, gossip, relay and average all result in the same model on both.
  it.each([
    ['fedavg', { algorithm: { id: 'fedavg', localSteps: 1 } }],
    ['d-psgd', {}],
    ['relay-sgd', { topology: 'chain' }],
  ] as const)(
    'are averaged where %s averages models, and counted',
    { tags: 'long' },
    async (id, change) => {
      const { summary, losses, averagedLoss } = await run({ algorithm: { id }, ...change })
      for (const loss of losses) expect(Math.abs(loss - averagedLoss)).toBeLessThan(1e-4)
      expect(summary.sentBytes.payload).toBe(2 * STEPS * 4 * (PARAMETERS + STATE))
    },
  )

  it('stay as they are in the last share of a run that freezes them', {
    tags: 'long',
  }, async () => {
    const statisticsAfter = async (steps: number, freezeBatchNorm: number) => {
      const size = {
        workers: 1,
        trainImages: 40,
        testImages: 10,
        batchSize: 10,
        schedule: 'constant',
      } as const
      const config = parseRunConfig({
        model: 'resnet20-bn',
        algorithm: { id: 'local' },
        ...size,
        steps,
        freezeBatchNorm,
      })
      const simulation = await createSimulation({ run: 'test', config, backend, onEvent() {} })
      await simulation.run()
      const [saved] = await saveAllWorkers(simulation)
      simulation.dispose()
      return saved
    }
    const [half, frozen, whole] = [
      await statisticsAfter(2, 0),
      await statisticsAfter(4, 0.5),
      await statisticsAfter(4, 0),
    ]
    expect(frozen.modelState).toEqual(half.modelState)
    expect(frozen.modelState).not.toEqual(whole.modelState)
    expect(frozen.algorithm).not.toEqual(half.algorithm)
  })

  it('follow the model where that travels while workers compute', { tags: 'long' }, async () => {
    const { summary, losses } = await run({ algorithm: { id: 'oldsgd', localSteps: 1 } })
    expect(losses.every(Number.isFinite)).toBe(true)
    expect(summary.sentBytes.payload).toBe(2 * STEPS * 4 * (PARAMETERS + STATE))
  })

  it('stay with their worker where only gradients are sent, and are averaged to evaluate', {
    tags: 'long',
  }, async () => {
    const { summary, losses, averagedLoss } = await run({ algorithm: { id: 'dmsgd', beta: 0 } })
    expect(summary.consensusDistance).toBe(0)
    // FedAvg with one local step is the same method. Averaging is linear, so averaging often or
    // once at the end results in the same statistics.
    const fedavg = await run({ algorithm: { id: 'fedavg', localSteps: 1 } })
    expect(Math.abs(averagedLoss - fedavg.averagedLoss)).toBeLessThan(1e-4)
    expect(Math.abs(losses[0] - losses[1])).toBeGreaterThan(1e-3)
    for (const loss of losses) expect(Math.abs(loss - averagedLoss)).toBeGreaterThan(1e-3)
    expect(summary.sentBytes.payload).toBe(2 * STEPS * 4 * PARAMETERS)
  })

  it('come with the same filters for all workers, from the images of all', {
    tags: 'long',
  }, async () => {
    const filters = async (change: RunConfigInput) => {
      const simulation = await createSimulation({
        run: 'test',
        config: parseRunConfig({
          model: 'fast-bn',
          whitening: true,
          workers: 2,
          alpha: 0.1,
          trainImages: 40,
          testImages: 10,
          steps: 1,
          batchSize: 2,
          ...change,
        }),
        backend,
        onEvent() {},
      })
      await simulation.run()
      const saved = await saveAllWorkers(simulation)
      simulation.dispose()
      return saved.map(({ modelState }) => modelState?.slice(0, 12 * 24))
    }
    const [first, second] = await filters({})
    expect(first?.some((value) => value > 1)).toBe(true)
    expect(second).toEqual(first)
    expect((await filters({ workers: 1, trainImages: 20 }))[0]).not.toEqual(first)
  })

  it('are never rounded to float16', { tags: 'long' }, async () => {
    const { summary } = await run({ algorithm: { id: 'fedavg', localSteps: 1 }, float16: true })
    expect(summary.sentBytes.payload).toBe(2 * STEPS * (2 * PARAMETERS + 4 * STATE))
  })

  it('are each worker’s own again after an evaluation', { tags: 'long' }, async () => {
    const rare = await run({ algorithm: { id: 'dmsgd' } })
    const often = await run({
      algorithm: { id: 'dmsgd' },
      evaluateEvery: 1,
      evaluateAveraged: 'always',
    })
    expect(often.losses).toEqual(rare.losses)
    expect(often.summary.accuracy).toEqual(rare.summary.accuracy)
  })
})

describe('calibration', () => {
  /** Of the network's one BatchNorm layer. */
  const STATISTICS = 8
  const ended = async (change: RunConfigInput) => {
    const settings = {
      ...batchNormSettings,
      workers: 3,
      alpha: 0.1,
      algorithm: { id: 'dmsgd' },
      calibrationImages: 30,
      ...change,
    }
    const before = backend.allocations()
    const { events, model } = await trainAndCollect(createSmallRunConfig(settings), backend)
    expect(backend.allocations()).toBe(before)
    const { parametersSha256, sentBytes } =
      events.find((event) => event.type === 'finished') ?? expect.fail()
    const losses = events.flatMap((event) =>
      event.type === 'evaluation' && event.step === 4 ? event.loss : [],
    )
    return {
      parametersSha256,
      rounds: sentBytes.byKind.state / (2 * 4 * STATISTICS),
      losses: new Set(losses).size,
      statistics: [...model.slice(-STATISTICS)],
    }
  }

  it('gives all workers the same statistics, changes no parameter, and counts its bytes', async () => {
    const [without, once] = [
      await ended({ calibrationImages: 0 }),
      await ended({ evaluateEvery: 1 }),
    ]
    expect(without).toMatchObject({ rounds: 0, losses: 3 })
    expect(once).toMatchObject({ rounds: 1, losses: 1, parametersSha256: without.parametersSha256 })
    expect(
      await ended({ evaluateEvery: 1, calibrateEvaluations: true, evaluateAveraged: 'always' }),
    ).toEqual({ ...once, rounds: 4 })
  })

  it('comes before the statistics are frozen, and not again', async () => {
    expect(await ended({ freezeBatchNorm: 0.5 })).toMatchObject({
      rounds: 1,
      losses: 1,
      statistics: (await ended({ steps: 2 })).statistics,
    })
  })

  it('is all that compressed updates send of the statistics', async () => {
    for (const id of ['fedavg', 'd-sum'])
      expect(
        await ended({ algorithm: { id, localSteps: 1 }, compressUpdates: true }),
      ).toMatchObject({ rounds: 1 })
  })

  it('gives the same statistics with secure aggregation, and is refused with differential privacy', async () => {
    expect((await ended({ privacy: { id: 'secure-aggregation' } })).statistics).toEqual(
      (await ended({})).statistics.map((value) => expect.closeTo(value, 5)),
    )
    expect(() => createSmallRunConfig({ calibrationImages: 30, privacy: { id: 'dp' } })).toThrow(
      /^calibrationImages: got 30; allowed with differential privacy: 0/,
    )
  })
})
