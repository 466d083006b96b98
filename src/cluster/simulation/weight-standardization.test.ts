import { expect, it } from 'vitest'
import {
  buildBaseModel,
  chooseBackend,
  listTensors,
  openBackend,
  type RunConfigInput,
  sum,
} from '../../engine/index.ts'
import { batchNormSettings, createSmallRunConfig } from '../gpu/small-run.fixture.ts'
import { createWorkersFromModel, toTrainedModel } from '../model-files/models-of-runs.ts'
import { simulate } from './simulation.ts'

const backend = await openBackend(await chooseBackend('simd'))

async function train(config, saved?) {
  let weights: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'standardized',
    config,
    backend,
    saved,
    onInsight(insight) {
      if (insight.type === 'models' && insight.averaged) weights = insight.averaged
    },
  })
  return { weights, loss: summary.loss.averaged }
}

it.each<RunConfigInput>([
  { weightStandardization: 'full' },
  { weightStandardization: 'full', frozen: 'body' },
  { weightStandardization: 'center', ...batchNormSettings, calibrationImages: 20 },
])('the file of a run with %j has plain weights that compute the same', async (settings) => {
  const config = createSmallRunConfig({ learningRate: 0.05, ...settings })
  const allocations = backend.allocations()
  const { weights, loss } = await train(config)
  expect(backend.allocations()).toBe(allocations)

  const { shape, values } = listTensors(buildBaseModel(config), weights)[0]
  const firstFilter = [...values.filter((_, k) => k % shape[3] === 0)]
  expect(sum(firstFilter)).toBeCloseTo(0, 5)
  if (config.weightStandardization === 'full') expect(Math.hypot(...firstFilter)).toBeCloseTo(1, 3)

  const plain = { ...config, weightStandardization: 'none', steps: 1, learningRate: 1e-12 } as const
  const reopened = await train(plain, createWorkersFromModel(toTrainedModel(plain, weights), plain))
  expect(reopened.loss).toBeCloseTo(loss, 4)
})
