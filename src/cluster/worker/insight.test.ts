// @module-tag long

import { beforeAll, describe, expect, it } from 'vitest'
import {
  type Backend,
  buildModel,
  chooseBackend,
  type EvaluationEvent,
  getSharedInitialParameters,
  type Insight,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  readMetricEvent,
  SHARD_PREVIEW_IMAGES,
  STRIP_IMAGES,
  type StepEvent,
  shapes10,
} from '../../engine/index.ts'
import { createWorkersFromModel, toTrainedModel } from '../model-files/models-of-runs.ts'
import { createSimulation, saveAllWorkers } from '../simulation/simulation.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'

const small: RunConfigInput = {
  workers: 3,
  trainImages: 300,
  testImages: 20,
  steps: 6,
  batchSize: 4,
  topology: 'chain',
  evaluateEvery: 2,
  evaluateAveraged: 'always',
}

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

async function run(change: RunConfigInput) {
  const insights: Insight[] = []
  const evaluations: EvaluationEvent[] = []
  const steps: StepEvent[] = []
  const simulation = await createSimulation({
    run: 'test',
    config: parseRunConfig({ ...small, ...change }),
    backend,
    onInsight: (insight) => insights.push(insight),
    onEvent(event) {
      if (event.type === 'evaluation') evaluations.push(event)
      if (event.type === 'step') steps.push(event)
    },
  })
  await simulation.run()
  simulation.dispose()
  return { insights, evaluations, steps }
}

describe('a run on screen', () => {
  it('shows all workers the same strip, each images of its own shard, and what the models say after each evaluation', async () => {
    const { insights } = await run({ alpha: 0.1 })
    const shown = insights.filter((insight) => insight.type === 'pictures')
    expect(shown.map(({ rank }) => rank)).toEqual([0, 1, 2])
    for (const { strip, own } of shown) {
      expect(strip).toEqual(shown[0].strip)
      expect(strip.images).toHaveLength(STRIP_IMAGES * 3072)
      expect(own.labels).toHaveLength(SHARD_PREVIEW_IMAGES)
    }
    expect(new Set(shown.map(({ own }) => `${own.labels}`)).size).toBe(3)
    const said = insights.filter((insight) => insight.type === 'predictions')
    expect(said.map(({ step }) => step)).toEqual([2, 2, 2, 4, 4, 4, 6, 6, 6])
    for (const [first, ...others] of [said.slice(0, 3), said.slice(6)])
      for (const { averagedStrip, averagedConfusion } of others)
        expect({ averagedStrip, averagedConfusion }).toEqual({
          averagedStrip: first.averagedStrip,
          averagedConfusion: first.averagedConfusion,
        })
  })
})

describe('drift in a run', () => {
  const last = (evaluations: EvaluationEvent[]) => evaluations.slice(-3).map(({ drift }) => drift)

  it('is 1 where all models are equal, and not known at first', async () => {
    const { evaluations } = await run({ algorithm: { id: 'dmsgd' } })
    expect(evaluations.slice(0, 3).map(({ drift }) => drift)).toEqual([null, null, null])
    for (const drift of last(evaluations)) expect(drift).toBeCloseTo(1, 5)
  })

  it('is less where workers go their own ways', async () => {
    const { evaluations } = await run({ algorithm: { id: 'local' }, alpha: 0.1 })
    for (const drift of last(evaluations)) expect(drift).toBeLessThan(0.95)
  })
})

it('distances are from the model with which a run has begun, also if that was trained before and the run was saved since', async () => {
  const config = parseRunConfig({
    ...small,
    model: 'cnn-tiny',
    algorithm: { id: 'local' },
    learningRate: 1e-9,
  })
  const weights = getSharedInitialParameters(
    buildModel('cnn-tiny', { ...shapes10.manifest, classes: 10 }),
    77,
  )
  const distances: (number | null)[] = []
  let saved: SimulatedWorkerState[] = createWorkersFromModel(
    toTrainedModel(config, weights),
    config,
  )
  const train = async () => {
    const simulation = await createSimulation({
      run: 'test',
      config,
      backend,
      saved,
      onPaused: async () => {
        saved = await saveAllWorkers(simulation)
        simulation.stop()
      },
      onEvent: (event) => event.type === 'evaluation' && distances.push(event.distanceFromStart),
    })
    if (distances.length === 0) simulation.runUntil(3)
    await simulation.run()
    simulation.dispose()
  }
  await train()
  await train()
  expect(distances).toHaveLength(9)
  for (const distance of distances) expect(distance).toBeLessThan(1e-3)
})

describe('what gradient tracking keeps', () => {
  describe.each([false, true])('float16 %s', (float16) => {
    it.each(['gt-dsum', 'gt-dsgd', 'k-gt', 'momentum-tracking', 'motef'])(
      '%s: the mean of the trackers is that of the gradients',
      async (id) => {
        for (const { trackerError } of (await run({ algorithm: { id }, float16 })).evaluations) {
          expect(trackerError).not.toBeNull()
          expect(trackerError).toBeLessThan(1e-5)
        }
      },
    )
  })

  it('is not measured without trackers, or with a single worker', async () => {
    const plain = (await run({ algorithm: { id: 'd-sum' } })).evaluations
    const alone = (await run({ algorithm: { id: 'gt-dsgd' }, workers: 1 })).evaluations
    for (const evaluations of [plain, alone])
      expect(new Set(evaluations.map(({ trackerError }) => trackerError))).toEqual(new Set([null]))
  })
})

describe('metric events as JSON', () => {
  it('come back as they were, and lines of before lack what was not measured then', async () => {
    const { evaluations, steps } = await run({ algorithm: { id: 'gt-dsum' } })
    for (const event of [...evaluations, ...steps])
      expect(readMetricEvent(JSON.parse(JSON.stringify(event)))).toEqual(event)
    const newer = [
      'drift',
      'trackerError',
      'distanceToMean',
      'distanceFromStart',
      'clientsLow',
      'clientsMedian',
      'clientsHigh',
    ]
    const before = Object.entries(evaluations[8]).filter(([name]) => !newer.includes(name))
    const nothing = newer.map((name) => [name, null])
    expect(readMetricEvent(Object.fromEntries(before))).toEqual(
      Object.fromEntries([...before, ...nothing]),
    )
    const { encodeMs, sendMs, waitMs, ...whole } = steps[8]
    expect(encodeMs + sendMs + waitMs).toBeCloseTo(whole.exchangeMs)
    expect(readMetricEvent(whole)).toEqual({
      ...whole,
      encodeMs: Number.NaN,
      sendMs: Number.NaN,
      waitMs: Number.NaN,
    })
  })
})
