import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { algorithms } from '../../algorithms/index.ts'
import { modalities } from '../../modalities/index.ts'
import type { RunConfig } from '../fields/index.ts'
import { parseRunConfig, resolveConfig } from '../resolve.ts'
import { resolveStored, toStoredConfig } from '../stored.ts'
import { modelsWithRecipe } from './model.ts'

const recipeIn = ({ dataset, model, algorithm, workers, topology, ...others }: RunConfig) => others
const plain = recipeIn(parseRunConfig({}))
const imageModels = modalities.images.models

it('a model’s recipe fills in only the settings that the user leaves out', () => {
  const vit = parseRunConfig({ dataset: 'cifar10', model: 'vit' })
  expect(vit).toMatchObject({
    trainImages: 50_000,
    epochs: 1,
    steps: 781,
    schedule: 'triangle',
    whitening: true,
    clipNorm: 1,
  })
  const own = { learningRate: 0.01, clipNorm: 0, whitening: false }
  expect(parseRunConfig({ dataset: 'cifar10', model: 'vit', ...own })).toEqual({ ...vit, ...own })
  expect(parseRunConfig({ dataset: 'cifar10', model: 'vit', learningRate: undefined })).toEqual(vit)
})

it.each(['cnn-tiny', 'mlp', 'logistic', 'own-layers'])(
  '%s keeps the schema’s defaults',
  (model) => {
    expect(recipeIn(parseRunConfig({ model }))).toEqual(plain)
  },
)

it('the learning rate follows the family of the optimizer', () => {
  const rate = (id: string, optimizer = 'sgd') =>
    parseRunConfig({ model: 'resnet20-bn', algorithm: { id }, optimizer: { id: optimizer } })
      .learningRate
  expect(['gt-dsum', 'pr-sgd-m', 'gmc', 'fedavgm', 'own-rule'].map((id) => rate(id))).toEqual(
    new Array(5).fill(rate('d-sum')),
  )
  expect(rate('fedavg', 'momentum')).toBe(rate('d-sum'))
  expect(rate('d-psgd')).toBeGreaterThan(3 * rate('d-sum'))
  expect(rate('diloco', 'adamw')).toBeLessThan(rate('d-sum') / 3)
  expect(rate('gt-muon')).toBe(rate('d-psgd', 'muon'))
})

it('keeps a chosen length or data size instead of an epoch of all of CIFAR', () => {
  const run = (settings: object) =>
    parseRunConfig({ dataset: 'cifar100', model: 'fast-bn', ...settings })
  expect(run({ steps: 30 })).toMatchObject({
    steps: 30,
    epochs: 0,
    evaluateEvery: 25,
    trainImages: 50_000,
  })
  expect(run({ epochs: 2 })).toMatchObject({ steps: 390 })
  // The plain default fits into these shards, and the recipe's batch would not.
  expect(run({ trainImages: 200 })).toMatchObject({ steps: 200, batchSize: 32 })
  expect(run({ algorithm: { id: 'fedavg' }, clients: 100 })).toMatchObject({
    steps: 200,
    epochs: 0,
  })
  expect(run({ dataset: 'mnist' })).toMatchObject({ steps: 200, trainImages: 10_000 })
})

it('the fast CNNs calibrate BatchNorm on all of CIFAR, unless workers train alone or as clients', () => {
  const images = (settings: object) =>
    parseRunConfig({ dataset: 'cifar10', model: 'fast-bn', ...settings }).calibrationImages
  expect(images({})).toBe(512)
  const others = [
    { model: 'fast-gn' },
    { trainImages: 200 },
    { algorithm: { id: 'local' } },
    { algorithm: { id: 'fedavg' }, clients: 100 },
  ]
  expect(others.map(images)).toEqual([0, 0, 0, 0])
})

it.each(algorithms.map(({ id }) => id))('ResNet20 on CIFAR freezes BatchNorm with %s', (id) => {
  const config = parseRunConfig({
    dataset: 'cifar10',
    model: 'resnet20-bn',
    algorithm: { id },
    workers: 1,
    topology: 'chain',
  })
  expect(config.freezeBatchNorm).toBe(0.3)
})

it.each(['d-sum', 'gt-dsum'])(
  '%s gossips every two steps only in the recipe cifar10-resnet20',
  (id) => {
    const findLocalSteps = (settings: object) =>
      resolveConfig({ recipe: 'cifar10-resnet20', algorithm: id, ...settings }).values[
        'algorithm.localSteps'
      ]
    expect(findLocalSteps({})).toBe(2)
    expect(findLocalSteps({ localSteps: 8 })).toBe(8)
    expect(findLocalSteps({ model: 'cnn' })).toBe(4)
    expect(findLocalSteps({ recipe: 'demo' })).toBe(4)
  },
)

it.each(['d-sum', 'gt-dsum', 'pr-sgd-m', 'gmc', 'gmc-plus'])(
  'in the demo, %s has the length and the learning rate of its sweep',
  (algorithm) => {
    const resolveDemo = (settings: object) =>
      resolveConfig({ recipe: 'demo', algorithm, ...settings }).config
    const { table } = JSON.parse(readFileSync('docs/results/sweeps/demo.json', 'utf8')) as {
      table: { config: RunConfig }[]
    }
    const { steps, learningRate } =
      table.find(({ config }) => config.algorithm.id === algorithm)?.config ?? {}
    expect(resolveDemo({})).toMatchObject({ steps, learningRate, evaluateEvery: 72 })
    expect(resolveDemo({ steps: 10 }).steps).toBe(10)
  },
)

it('the recipe cifar10-resnet20 uses its learning rate and early BatchNorm freeze only with GT-Muon', () => {
  const of = (id: string) => parseRunConfig({ recipe: 'cifar10-resnet20', algorithm: { id } })
  expect(of('gt-muon')).toMatchObject({
    learningRate: 0.015,
    freezeBatchNorm: 0.75,
    calibrationImages: 512,
  })
  expect(of('gmc')).toMatchObject({
    learningRate: 0.32,
    freezeBatchNorm: 0.3,
    calibrationImages: 512,
  })
})

it('turns whitening off with privacy or the user’s own data, because it shares pixel statistics', () => {
  const whitens = (settings: object) =>
    parseRunConfig({ model: 'resnet20-gn', algorithm: { id: 'fedavg' }, ...settings }).whitening
  expect(whitens({})).toBe(true)
  for (const id of ['dp', 'secure-aggregation', 'secure-aggregation-and-dp'])
    expect(whitens({ privacy: { id } }), id).toBe(false)
  expect(whitens({ dataset: 'own', classNames: ['cat', 'dog'] })).toBe(false)
})

it.each(imageModels)(
  '%s has the plain defaults in settings of version 5, with every algorithm',
  { tags: 'long' },
  (model) => {
    for (const { id } of algorithms) {
      const settings = {
        version: 5,
        dataset: 'cifar10',
        model,
        algorithm: { id },
        workers: 1,
        topology: 'chain',
      }
      expect(recipeIn(resolveStored(settings).config), id).toEqual(plain)
    }
  },
)

it.each(modelsWithRecipe)('a run of %s is stored whole', (model) => {
  const config = resolveStored({ dataset: 'cifar10', model }).config
  expect(recipeIn(config)).not.toEqual(plain)
  expect(resolveStored(toStoredConfig(config)).config).toEqual(config)
})

it('QG-GUTm and DPA have their own learning rates and schedules, which the user can override', () => {
  const of = (id: string, others = {}) => parseRunConfig({ algorithm: { id }, ...others })
  expect(of('qg-gutm')).toMatchObject({ learningRate: 0.0125, schedule: 'linear' })
  expect(of('dpa-1g')).toMatchObject({ learningRate: 0.1, schedule: 'constant' })
  const vit = { model: 'vit' }
  expect(of('qg-gutm', vit)).toMatchObject({
    learningRate: of('d-sum', vit).learningRate / 2,
    schedule: 'triangle',
  })
  expect(of('dpa', vit)).toMatchObject({
    learningRate: 8 * of('d-sum', vit).learningRate,
    schedule: 'constant',
  })
  expect(of('dpa', { ...vit, learningRate: 5, schedule: 'step' })).toMatchObject({
    learningRate: 5,
    schedule: 'step',
  })
})
