import { expect } from 'vitest'
import {
  type Backend,
  chooseBackend,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { simulate } from '../simulation/simulation.ts'

export const createSmallRunConfig = (settings: RunConfigInput = {}): RunConfig =>
  parseRunConfig({
    model: 'cnn-tiny',
    workers: 2,
    trainImages: 120,
    testImages: 10,
    batchSize: 2,
    steps: 4,
    evaluateEvery: 0,
    learningRate: 0.002,
    ...settings,
  })

/** A network with an inner matrix and running statistics, and few shaders. */
export const batchNormSettings = {
  model: 'own-layers',
  layers: JSON.stringify([
    { op: 'conv', out: 4, stride: 2 },
    { op: 'gelu' },
    { op: 'batch-norm' },
    { op: 'mean-pool' },
  ]),
} as const

export async function trainAndCollect(
  config: RunConfig,
  backend: Backend,
  onEvent?: (event: MetricEvent) => void,
) {
  const events: MetricEvent[] = []
  let model: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'small',
    config,
    backend,
    onEvent(event) {
      events.push(event)
      onEvent?.(event)
    },
    onInsight(insight) {
      if (insight.type === 'models' && insight.rank === 0) model = insight.own
    },
  })
  expect(summary.status).toBe('finished')
  return { events, model }
}

/**
 * Trains on the CPU too, and expects the same model of worker 0, to within 2 % of its distance from
 * the initial weights.
 */
export async function expectSameAsOnCpu(config: RunConfig, { model }: { model: Float32Array }) {
  const cpu = await openBackend(await chooseBackend('simd'))
  const expected = await trainAndCollect(config, cpu)
  const start = await trainAndCollect({ ...config, learningRate: 1e-12 }, cpu)
  const distanceTo = (other: Float32Array) =>
    Math.sqrt(
      expected.model.reduce((sum, value, k) => sum + (value - other[k]) * (value - other[k]), 0),
    )
  expect(distanceTo(model) / distanceTo(start.model)).toBeLessThan(0.02)
  return expected
}
