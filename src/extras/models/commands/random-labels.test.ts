// @module-tag long
/* On random labels, a model can only learn by heart, so no test accuracy may be far above chance. */

import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { encode } from 'fast-png'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  createWorkersFromModel,
  formatParentSetting,
  simulate,
  toModelWithProvenance,
  writeSafetensors,
} from '../../../cluster/index.ts'
import {
  chooseBackend,
  openBackend,
  randomStream,
  type TrainedModel,
} from '../../../engine/index.ts'
import { findUserFiles } from '../../own-data/commands/user-data.ts'
import { ownDataSource } from '../../own-data/loader/index.ts'
import { prepareUserDataRun } from '../../own-data/pipeline/prepare.ts'
import { createEvaluateCommand } from './evaluate.ts'

const root = mkdtempSync(path.join(tmpdir(), 'tabswarm-noise-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Chance is 25 % with four classes. This is three standard errors above it, with 30 examples. */
const MAX_ACCURACY = 0.5
const random = randomStream(1, 'noise')

function addImages(folder: string, count: number, prefix = '') {
  for (let i = 0; i < count; i++) {
    const classFolder = path.join(root, folder, 'abcd'[i % 4])
    mkdirSync(classFolder, { recursive: true })
    const data = Uint8Array.from({ length: 3_072 }, () => random.integer(256))
    const image = encode({ width: 32, height: 32, channels: 3, data })
    writeFileSync(path.join(classFolder, `${prefix}${i}.png`), image)
  }
  return `folder:${path.join(root, folder)}`
}

async function train(dataset: string, settings: object, parentModel?: TrainedModel) {
  const label = dataset.startsWith('table:') ? 'y' : undefined
  const files = await findUserFiles({ dataset, label, ...settings }, { parentModel })
  if (!files) throw new Error(`${dataset} names no files`)
  const { config, shards, provenance } = await prepareUserDataRun(
    files.source,
    { model: 'logistic', steps: 60, evaluateEvery: 0, backend: 'simd', ...settings },
    {
      detectedValues: {
        ...files.derivedSettings,
        ...(parentModel && { parent: formatParentSetting(parentModel) }),
      },
    },
  )
  let weights: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'noise',
    config,
    backend: await openBackend(await chooseBackend('simd')),
    dataAccess: { sources: [ownDataSource] },
    userExamples: shards,
    saved: parentModel && createWorkersFromModel(parentModel, config),
    onInsight(insight) {
      if (insight.type === 'models' && insight.rank === 0) weights = insight.averaged
    },
  })
  return { summary, model: toModelWithProvenance(config, weights, null, provenance) }
}

async function evaluate(model: TrainedModel, dataset: string) {
  const file = path.join(root, 'model.safetensors')
  writeFileSync(file, writeSafetensors(model))
  using output = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  using _notes = vi.spyOn(console, 'error').mockReturnValue()
  await createEvaluateCommand().parseAsync([file, '--dataset', dataset, '--json'], { from: 'user' })
  return JSON.parse(String(output.mock.lastCall?.[0]))
}

const images = { augment: false, batchSize: 16, learningRate: 0.05 }

it.each([{}, { personal: 'fedper' }])(
  'local models of skewed shards are tested on all test images, with %o',
  async (settings) => {
    const dataset = addImages(`skewed-${Object.keys(settings).length}`, 160)
    const skew = { workers: 4, partition: 'classes', classesPerWorker: 1 }
    const { summary } = await train(dataset, {
      ...images,
      ...skew,
      ...settings,
      model: 'cnn-tiny',
      steps: 20,
      algorithm: 'local',
    })
    expect(summary.accuracy?.mean).toBeLessThan(MAX_ACCURACY)
    expect(summary.accuracy?.averaged).toBeLessThan(MAX_ACCURACY)
    expect(summary.tested?.fewest).toBe(summary.tested?.averaged)
    expect(summary.personalizedAccuracy?.mean).toBeGreaterThan(0.9)
  },
)

describe('after images are added to the folder of a model', () => {
  let dataset: string
  let model: TrainedModel
  beforeAll(async () => {
    dataset = addImages('growing', 160)
    model = (await train(dataset, { ...images, workers: 1 })).model
    addImages('growing', 1, '0-new-')
  })
  const nextRun = { ...images, workers: 2, partition: 'iid', seed: 7, steps: 20 }

  it('a run from it, and from that run’s model, is tested on nothing that they have learned', async () => {
    const next = await train(dataset, nextRun, model)
    expect(next.summary.accuracy?.averaged).toBeLessThan(MAX_ACCURACY)
    addImages('growing', 3, '1-new-')
    const last = await train(dataset, { ...nextRun, seed: 8 }, next.model)
    expect(last.summary.accuracy?.averaged).toBeLessThan(MAX_ACCURACY)
  })

  it('`lab evaluate` leaves out what it may have learned', async () => {
    const { accuracy, examples } = await evaluate(model, dataset)
    expect(accuracy).toBeLessThan(MAX_ACCURACY)
    expect(examples).toBeGreaterThan(20)
  })

  it('a model without a seed of its split, as release 0.6.0 stored it, needs a test set', async () => {
    const oldModel = { ...model, provenance: { ...model.provenance, contentSplit: undefined } }
    await expect(train(dataset, nextRun, oldModel)).rejects.toThrow('Give a test set')
    await expect(evaluate(oldModel, dataset)).rejects.toThrow('allowed: a test set')

    const testSet = addImages('given/test', 40)
    renameSync(path.join(root, 'growing'), path.join(root, 'given/train'))
    expect(await evaluate(oldModel, testSet)).toMatchObject({ examples: 40 })
    const next = await train(`folder:${path.join(root, 'given')}`, nextRun, oldModel)
    expect(next.summary.tested?.averaged).toBe(40)
    // This model has learned from all of `train`, whatever the hashes of its images say.
    const learned = `folder:${path.join(root, 'given/train')}`
    await expect(evaluate(next.model, learned)).rejects.toThrow('allowed: a test set')
  })
})

it('a run from the model of a table is not tested on its rows after one is added', async () => {
  const columns = Array.from({ length: 200 }, (_, i) => `x${i}`)
  const drawRow = () =>
    [...columns.map(() => random.uniform().toFixed(4)), 'abcd'[random.integer(4)]].join()
  const rows = Array.from({ length: 160 }, drawRow)
  const writeTable = (lines: string[]) => {
    writeFileSync(path.join(root, 'noise.csv'), [`${columns},y`, ...lines].join('\n'))
    return `table:${path.join(root, 'noise.csv')}`
  }
  const first = await train(writeTable(rows), { workers: 1, steps: 200 })
  expect(first.summary.accuracy?.averaged).toBeLessThan(MAX_ACCURACY)
  const nextRun = { workers: 1, steps: 1, seed: 7 }
  const next = await train(writeTable([drawRow(), ...rows]), nextRun, first.model)
  expect(next.summary.accuracy?.averaged).toBeLessThan(MAX_ACCURACY)
})
