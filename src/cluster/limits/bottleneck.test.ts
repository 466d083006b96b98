// @module-tag long

import { beforeAll, describe, expect, it } from 'vitest'
import {
  type Backend,
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { stepEvent } from '../results/events.fixture.ts'
import { simulate } from '../simulation/simulation.ts'
import {
  type Bottleneck,
  describeBottleneck,
  findBottleneck,
  type WorkerPace,
} from './bottleneck.ts'
import { predictStepSeconds } from './dry-run.ts'
import { describeTrafficCost, estimateWebRtcSecondsPerStep } from './duration.ts'
import { PaceMeter } from './pace-meter.ts'
import { estimateLastEvaluation } from './time-left.ts'

const nameOf = (rank: number) => ['Ada', 'Bo', 'Cleo', 'Dan'][rank]
const pace = (
  rank: number,
  busyMs: number,
  exchangeMs: number,
  waitedFor: WorkerPace['waitedFor'] = [],
): WorkerPace => ({
  rank,
  busyMs,
  exchangeMs,
  waitedFor,
})
const four = (more: RunConfigInput = {}) => parseRunConfig({ workers: 4, ...more })
const textOf = (limit: Bottleneck | null) => limit && describeBottleneck(limit, nameOf)

describe('the bottleneck of a run', () => {
  it('is unknown before the first step', async () => {
    expect(await findBottleneck({ config: four(), workers: [] })).toBeNull()
  })

  it('is computing where nobody waits, and then nothing else helps', async () => {
    const limit = await findBottleneck({
      config: four(),
      workers: [0, 1, 2, 3].map((rank) => pace(rank, 95, 5)),
    })
    expect(limit).toMatchObject({ by: 'computing', rank: null, advice: null })
    expect(textOf(limit)).toBe('Computing takes 95 % of the time.')
  })

  it('is computing where the tabs of one browser take turns on the CPU', async () => {
    const workers = [0, 1, 2, 3].map((rank) => pace(rank, 50, 150))
    const between = (links: 'webrtc' | 'direct') =>
      findBottleneck({ config: four({ links }), workers, oneBrowser: { cores: 2 } })
    expect(await between('direct')).toMatchObject({ by: 'computing', advice: null })
    const { advice } = (await between('webrtc')) ?? expect.fail()
    expect(advice).toMatchObject({
      change: 'With direct links between the tabs',
      config: { links: 'direct' },
      stepSeconds: 0.1,
    })
  })

  it('is the worker that computes longer than the others, and without it they are as fast as the next one', async () => {
    const workers = [pace(0, 100, 310), pace(1, 110, 300), pace(2, 400, 10), pace(3, 100, 310)]
    const limit = await findBottleneck({
      config: four({ algorithm: { id: 'd-psgd' }, float16: true }),
      workers,
    })
    expect(limit).toMatchObject({
      by: 'slowest',
      rank: 2,
      advice: { change: null, config: { workers: 3 } },
    })
    expect(limit?.advice?.stepSeconds).toBeCloseTo(0.12, 2)
    expect(textOf(limit)).toMatch(
      /^The others wait for Cleo to finish computing, 71 % of the time. Without Cleo, each step would take/,
    )
  })

  it('is the slow connection of one worker, for which all its receivers wait', async () => {
    const [toBo, toDan, toAda, toCleo] = [1, 3, 0, 2].map((rank) => ({ rank, ms: 1_000 }))
    const waits = [[toBo, toDan], [toAda], [toBo, toDan], [toAda]]
    const workers = waits.map((waitedFor, rank) => pace(rank, 10, 490, waitedFor))
    const limit = await findBottleneck({ config: four(), workers })
    expect(limit).toMatchObject({ by: 'links', rank: 0 })
    expect(textOf(limit)).toMatch(
      /^Sending takes 98 % of the time, mostly because the connection of Ada is slow. With /,
    )
    // If all wait for each other in turn, no single worker is the cause.
    const inTurn = [toBo, toCleo, toDan, toAda].map((waited, rank) => pace(rank, 10, 490, [waited]))
    expect(await findBottleneck({ config: four(), workers: inTurn })).toMatchObject({
      by: 'links',
      rank: null,
    })
  })

  it('comes without advice where a dry run of very many workers would take seconds', async () => {
    const config = four({ workers: 128, algorithm: { id: 'pr-sgd-m' } })
    const workers = Array.from({ length: 128 }, (_, rank) => pace(rank, 100, 400))
    expect(await findBottleneck({ config, workers })).toMatchObject({
      by: 'links',
      share: 0.8,
      advice: null,
    })
  })
})

describe('the advice', () => {
  let backend: Backend
  beforeAll(async () => {
    backend = await openBackend(await chooseBackend('simd'))
  })

  /**
   * Trains over links so slow that a busy machine, which computes longer, makes no difference.
   * Returns the seconds that a step takes, and how many of them are spent on computing.
   */
  async function train(config: RunConfig) {
    const { summary } = await simulate({
      run: 'limits',
      config,
      backend,
      links: { bitsPerSecond: 1e4, downBitsPerSecond: 1e4, latencyMs: 20 },
    })
    const { totalSeconds, computingSeconds } =
      summary.simulatedTime ?? expect.fail('no time was simulated')
    return { step: totalSeconds / summary.steps, computing: computingSeconds / summary.steps }
  }

  it.each<[RunConfigInput, string]>([
    [{ algorithm: { id: 'd-sum', localSteps: 1 } }, 'With 4 local steps'],
    [{ algorithm: { id: 'dmsgd' }, workers: 6 }, 'With averages that travel around a ring'],
    [{ algorithm: { id: 'gmc' }, compressor: { id: 'identity' } }, 'With top-k at 1 %'],
  ])('for %j is right about what it saves', async (input, change) => {
    const small = {
      workers: 4,
      trainImages: 240,
      testImages: 10,
      batchSize: 2,
      steps: 32,
      evaluateEvery: 0,
    }
    const config = parseRunConfig({ ...small, ...input })
    const before = await train(config)
    // The properties of the links are left out, because they are unknown between tabs.
    const workers = Array.from({ length: config.workers }, (_, rank) =>
      pace(rank, 1000 * before.computing, 1000 * (before.step - before.computing)),
    )
    const limit = await findBottleneck({ config, workers })
    expect(limit).toMatchObject({ by: 'links', advice: { change } })
    const { advice } = limit as Bottleneck
    const after = await train(advice?.config ?? expect.fail())
    expect((advice?.stepSeconds ?? Number.NaN) / after.step).toBeGreaterThan(0.75)
    expect((advice?.stepSeconds ?? Number.NaN) / after.step).toBeLessThan(1.25)
  })

  it('is a smaller model where no setting is left, and never what the run cannot do', async () => {
    const workers = [0, 1].map((rank) => pace(rank, 10, 990))
    const config = parseRunConfig({
      workers: 2,
      algorithm: { id: 'd-psgd' },
      float16: true,
      model: 'resnet20-gn',
    })
    expect((await findBottleneck({ config, workers }))?.advice).toMatchObject({
      change: 'With the smaller model fast-narrow-bn',
      config: { model: 'fast-narrow-bn' },
    })
    const smallest = parseRunConfig({ workers: 2, algorithm: { id: 'd-psgd' }, float16: true })
    expect((await findBottleneck({ config: smallest, workers }))?.advice).toBeNull()
  })
})

it('a dry run samples other workers in each round if only some take part', async () => {
  // In the first round, workers 0 and 2 of the ring take part. They are no neighbors, so nothing is
  // sent.
  const config = four({ participation: 0.5, algorithm: { id: 'd-psgd' }, seed: 9 })
  const gradientSeconds = [0.01, 0.01, 0.01, 0.01]
  expect(
    await predictStepSeconds({
      config,
      gradientSeconds,
      linksFrom: () => ({ bitsPerSecond: 1e6 }),
    }),
  ).toBeGreaterThan(0.05)
})

it('a dry run waits only for the workers that take part', async () => {
  const gradientSeconds = [0.01, 0.01, 0.01, 0.01]
  const linksFrom = () => ({ downBitsPerSecond: 1e6 })
  const timeOf = (participation: number) =>
    predictStepSeconds({
      config: four({ participation, algorithm: { id: 'fedavg' } }),
      gradientSeconds,
      linksFrom,
    })
  // Each of four workers receives three models, but only one or none if one takes part.
  expect(await timeOf(0.25)).toBeLessThan((await timeOf(1)) / 2)
})

it('the pace meter leaves out first steps, and records for whom each worker has waited', () => {
  const meter = new PaceMeter()
  const times = { encodeMs: 2, sendMs: 3, waitMs: 5 }
  meter.add(stepEvent(0, 1, { computeMs: 900, ...times }))
  expect(meter.listWorkerPaces()).toEqual([])
  meter.add(stepEvent(0, 2, { computeMs: 10, ...times, waitedFor: 1, waitedForMs: 7 }))
  meter.add(stepEvent(0, 3, { computeMs: 20, ...times, waitedFor: 1, waitedForMs: 9 }))
  expect(meter.listWorkerPaces()).toEqual([
    { rank: 0, busyMs: 17, exchangeMs: 8, waitedFor: [{ rank: 1, ms: 9 }] },
  ])
})

it('says that tabs of one browser could compress what WebRTC is busy with', async () => {
  const workers = [0, 1, 2, 3].map((rank) => pace(rank, 90, 10))
  const textOf = async (compressUpdates: boolean) => {
    const limit = await findBottleneck({
      config: parseRunConfig({ model: 'resnet20-bn', compressUpdates }),
      workers,
      oneBrowser: { cores: 2 },
    })
    return describeBottleneck(limit as Bottleneck, nameOf)
  }
  expect(await textOf(false)).toContain('2 bits per value')
  expect(await textOf(true)).toBe('Computing takes 90 % of the time.')
})

it('warns before a run about the time for its traffic, unless that is short or cannot be compressed', async () => {
  const costOf = async (settings: object) => {
    const config = parseRunConfig({
      model: 'resnet20-bn',
      algorithm: { id: 'gt-muon' },
      steps: 1_000,
      ...settings,
    })
    return describeTrafficCost(config, await estimateWebRtcSecondsPerStep(config))
  }
  // Four workers send two vectors of 1.1 MB to two neighbors each.
  expect(await costOf({})).toMatch(/about 1[78] GB.* 2[12] minutes/)
  for (const other of [
    { steps: 10 },
    { links: 'direct' },
    { model: 'cnn-tiny' },
    { compressUpdates: true },
    { algorithm: { id: 'gmc' } },
  ])
    expect(await costOf(other)).toBeNull()
})

it('counts down through the last evaluation, and names no time once that is overdue', () => {
  // 3,000 tests cost as much as learning from 1,000 images, which took 60 seconds.
  const config = parseRunConfig({ workers: 2, steps: 50, batchSize: 10, testImages: 1_000 })
  const after = (seconds: number) => estimateLastEvaluation(config, 60, seconds)
  expect(after(15).fraction).toBeCloseTo(0.25)
  expect(after(15).secondsLeft).toBeCloseTo(45)
  expect(after(61)).toEqual({ fraction: 0.99, secondsLeft: null })
})
