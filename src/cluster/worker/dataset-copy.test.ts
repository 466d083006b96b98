import { expect, it } from 'vitest'
import { prepareSmallCopy } from '../../engine/data/sets/cifar-copy.fixture.ts'
import {
  type Dataset,
  parseRunConfig,
  type RunConfigInput,
  type WorkerState,
} from '../../engine/index.ts'
import { packWorker, unpackWorker } from '../checkpoint/checkpoint.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { watchForWarnings } from '../results/warnings.ts'
import { runCluster } from './cluster.fixture.ts'

const copy = await prepareSmallCopy([0, 1, 2, 3, 4])
const otherCopy = await prepareSmallCopy([3, 2, 1, 4, 0])
const small = {
  dataset: 'cifar10',
  model: 'logistic',
  workers: 1,
  trainImages: 50,
  testImages: 10,
  batchSize: 2,
  steps: 2,
} as const

async function train(dataset: Dataset, settings: RunConfigInput = {}, from?: WorkerState) {
  const config = parseRunConfig({ ...small, ...settings })
  const load = createDatasetLoader({ openDataset: async () => dataset })
  return { config, ...(await runCluster(config, [], { options: { load, from } })) }
}

it('a checkpoint refuses a copy in another order, unless it is too old to know its own', async () => {
  const { states } = await train(copy)
  const saved = await unpackWorker(new Blob(await packWorker(states[0])))
  const longer = { steps: 4 }
  expect((await train(copy, longer, saved)).summary.steps).toBe(4)
  await expect(train(otherCopy, longer, saved)).rejects.toThrow(
    /saved with another copy of cifar10 \(batches 01234.*than the one here \(batches 32140/,
  )
  const { datasetCopy: _, ...ofEarlierRelease } = saved
  expect((await train(otherCopy, longer, ofEarlierRelease)).summary.steps).toBe(4)
})

it('own indices into a copy without the official order get one warning, at the first step', async () => {
  const own = { partition: 'own-indices', indices: '[[1, 2, 30, 49]]' } as const
  const { config, summary, events } = await train(otherCopy, own)
  expect(summary.warnings).toEqual([expect.stringMatching(/official order.*torchvision/)])
  const watch = watchForWarnings(config)
  expect(events.filter((event) => watch(event).length > 0)).toMatchObject([
    { type: 'step', step: 1 },
  ])
  expect((await train(otherCopy)).summary.warnings).toEqual([])
})
