import { beforeAll, describe, expect, it } from 'vitest'
import {
  algorithms,
  type Backend,
  chooseBackend,
  openBackend,
  resolveConfig,
} from '../../engine/index.ts'
import { simulateWithEvents } from '../results/events.fixture.ts'
import { runCluster, smallNetwork } from '../worker/cluster.fixture.ts'
import { simulate } from './simulation.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const small = { trainImages: 400, testImages: 10, batchSize: 1, workers: 4, learningRate: 0.001 }
const configOf = (settings: object) => resolveConfig({ ...small, ...settings }).config
const train = (settings: object) =>
  simulateWithEvents(simulate, { run: 'small', config: configOf(settings), backend })

/** Gives a run 100 times what 8 steps really send, and returns its share of 800 steps. */
async function measureUsedShare(choices: object) {
  const { aggregation } = configOf({ ...choices, megabytes: 100 })
  const settings = { aggregation, ...choices }
  const { summary } = await train({ ...settings, steps: 8, evaluateEvery: 0 })
  const steps = configOf({ ...settings, megabytes: Number(summary.uploadPerWorker) / 1e4 }).steps
  return steps / 800
}

describe('a budget of megabytes', () => {
  const communicating = algorithms.filter(({ partners }) => partners !== 'nobody')

  it.each(communicating)(
    'is used to within 3 % by $id',
    async ({ id, hyperparameters, topologies }) => {
      const { localSteps, resetInterval } = hyperparameters.shape as Record<string, unknown>
      const share = await measureUsedShare({
        algorithm: {
          id,
          ...(localSteps && { localSteps: 4 }),
          ...(resetInterval && { resetInterval: 4 }),
        },
        ...(topologies && !topologies.names.includes('ring') && { topology: 'chain' }),
      })
      expect(share).toBeGreaterThanOrEqual(0.97)
      expect(share).toBeLessThanOrEqual(1)
    },
  )

  const topK = { compressUpdates: true, compressor: { id: 'top-k', ratio: 0.05 } }
  // A calibration happens once, and would count 100 times here.
  const withBatchNorm = { ...smallNetwork, calibrationImages: 0, whitening: false }
  const tracking = 'v = mix(v + g - g_before)\nx = mix(x - eta v)\nevery 4 steps: x = average(x)'
  it.each([
    [{ algorithm: 'gt-muon', valueBits: 4 }, 0.97],
    [
      {
        algorithm: 'gt-muon',
        compressUpdates: true,
        compressor: { id: 'low-rank', modelPeriod: 2 },
      },
      0.97,
    ],
    [{ algorithm: { id: 'gt-dsum', localSteps: 4, trackingStrength: 0 } }, 0.97],
    [{ algorithm: 'gt-dsum', ...topK, valueBits: 2 }, 0.95],
    [{ algorithm: 'd-psgd', ...withBatchNorm, valueBits: 4 }, 0.95],
    [{ algorithm: 'd-psgd', ...withBatchNorm, float16: true }, 0.97],
    [{ algorithm: 'd-psgd', topology: 'exponential', workers: 8 }, 0.97],
    [{ algorithm: 'dmsgd', aggregation: 'ring' }, 0.97],
    [{ algorithm: 'fedavg', aggregation: 'server' }, 0.97],
    [{ algorithm: 'fedavg', secureAggregation: true }, 0.97],
    [{ algorithm: 'gmc', compressor: { id: 'block', ratio: 0.1 } }, 0.97],
    [{ algorithm: 'gmc', compressor: { id: 'chunk-top-k' } }, 0.93],
    [{ algorithm: 'gmc', compressor: { id: 'sign' } }, 0.97],
    [{ algorithm: 'gmc', aggregation: 'server', compressDownlink: true }, 0.95],
    // The positions that workers have in common depend on the data.
    [{ algorithm: 'gmc', aggregation: 'server' }, 0.6],
    [{ algorithm: { id: 'own-rule', rule: tracking }, ...topK }, 0.97],
  ])('is not exceeded by %j', async (settings, minShare) => {
    const share = await measureUsedShare(settings)
    expect(share).toBeGreaterThanOrEqual(minShare)
    expect(share).toBeLessThanOrEqual(1)
  })

  it.each(communicating)(
    'fits $id with any one hyperparameter changed',
    ({ id, hyperparameters, topologies }) => {
      const topology = topologies && !topologies.names.includes('ring') ? 'chain' : 'ring'
      for (const [name, field] of Object.entries(hyperparameters.shape))
        for (const value of [0, 1, true, false, ...(field.unwrap?.().options ?? [])]) {
          const settings = { algorithm: { id, [name]: value }, topology }
          try {
            configOf(settings)
          } catch {
            continue
          }
          expect(configOf({ ...settings, megabytes: 5 }).steps).toBeGreaterThan(0)
        }
    },
  )

  it('replaces the length of a recipe, and the schedule and the evaluations fit it', async () => {
    expect(resolveConfig({ recipe: 'cifar10-resnet20', megabytes: 54.1 }).config).toMatchObject({
      epochs: 0,
      steps: 136,
    })
    const { summary, events } = await train({
      algorithm: 'd-psgd',
      megabytes: 1.3,
      schedule: 'linear',
    })
    expect(summary.uploadPerWorker).toBeLessThan(1.3e6)
    expect(summary.uploadPerWorker).toBeGreaterThan(1.2e6)
    expect(events.findLast(({ type }) => type === 'step').learningRate).toBeCloseTo(
      0.001 / summary.steps,
      9,
    )
    expect(
      events.filter(({ type, rank }) => type === 'evaluation' && rank === 0).length,
    ).toBeGreaterThan(5)
  })

  it.each([
    [{ megabytes: 0.001 }, /megabytes: got 0.001; allowed: at least 0.06\d, which one round sends/],
    [{ megabytes: 1, workers: 1 }, /sends nothing/],
    [
      { megabytes: 1, algorithm: { id: 'own-rule', rule: 'x = mix(y' } },
      /algorithm.rule: .*line 1/,
    ],
    [{ megabytes: 1e7 }, /more steps than/],
    [{ megabytes: 1, algorithm: 'fedavg', participation: 0.5 }, /who is sampled/],
  ])('refuses %j', (settings, message) => {
    expect(() => configOf(settings)).toThrow(message)
  })
})

describe('a target accuracy', () => {
  const learning = {
    algorithm: 'd-psgd',
    compressUpdates: true,
    compressor: { id: 'top-k', ratio: 0.1 },
    alpha: 100,
    batchSize: 8,
    learningRate: 0.1,
    steps: 60,
    evaluateEvery: 5,
  }

  it('is reported with the first evaluation that has it, and a simulation has every point for free', async () => {
    const { events, summary } = await train({ ...learning, testImages: 50 })
    const curve = events.filter(({ type, rank }) => type === 'evaluation' && rank === 0)
    expect(curve.map(({ averagedAccuracy }) => typeof averagedAccuracy)).toEqual(
      new Array(12).fill('number'),
    )
    expect(summary.sentBytes.control).toBe(0)
    const targetAccuracy = curve[6].averagedAccuracy
    const first = curve.find(({ averagedAccuracy }) => averagedAccuracy >= targetAccuracy)
    const targeted = (await train({ ...learning, testImages: 50, targetAccuracy })).summary
    expect(targeted.parametersSha256).toBe(summary.parametersSha256)
    expect(targeted.target?.reached?.step).toBe(first.step)
    expect(
      Number(targeted.target?.reached?.uploadPerWorker) / Number(summary.uploadPerWorker),
    ).toBeCloseTo(first.step / 60, 2)
    expect(targeted.steps).toBe(60)
  })

  it('stops a run on held-out images, at the same step in a room, also after a worker has left', async () => {
    const settings = { ...learning, targetAccuracy: 0.2, stopAtTarget: true }
    const { summary } = await train(settings)
    expect(summary).toMatchObject({
      status: 'finished',
      steps: summary.target?.reached?.step,
      tested: { averaged: 40 },
    })
    expect(summary.steps).toBeLessThan(60)
    expect((await runCluster(configOf(settings))).summary.parametersSha256).toBe(
      summary.parametersSha256,
    )
    const disturbed = (
      await runCluster(configOf(settings), [{ step: 2, what: 'leave', worker: 1 }])
    ).summary
    expect(disturbed.steps).toBe(disturbed.target?.reached?.step)
    expect(() => configOf({ ...settings, heldOutImages: 0 })).toThrow(
      'the test set must not decide',
    )
  })

  it('says if it was not reached', async () => {
    const { summary } = await train({ steps: 4, targetAccuracy: 0.99 })
    expect(summary.target).toEqual({ accuracy: 0.99, reached: null })
  })
})
