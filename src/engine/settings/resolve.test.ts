import { describe, expect, it } from 'vitest'
import { algorithms } from '../algorithms/index.ts'
import type { AlgorithmDefinition } from '../algorithms/types.ts'
import { modalities } from '../modalities/index.ts'
import { modelsWithBatchNorm } from '../models/index.ts'
import { buildBaseModel } from './fields/model.ts'
import { migrateSettings } from './migrate.ts'
import { parseChoices } from './paths.ts'
import { type NamedRecipe, namedRecipes, type RecipeName, recipeNames } from './recipes/named.ts'
import { listNoteTexts, resolveConfig } from './resolve.ts'
import { resolveStored, toStoredConfig } from './stored.ts'

const main = { recipe: 'cifar10-resnet20' }
const notesOf = (...given: Parameters<typeof resolveConfig>) =>
  listNoteTexts(resolveConfig(...given).notes)

it('reports the origin of every value', () => {
  const { config, origins, notes } = resolveConfig({ ...main, algorithm: 'dpa', seed: 42 })
  expect(Object.keys(origins)).toEqual(Object.keys(parseChoices(config)))
  expect(origins).toMatchObject({
    workers: 'schema',
    trainImages: 'dataset',
    whitening: 'model',
    learningRate: 'algorithm',
    alpha: 'recipe',
    seed: 'user',
    steps: 'implied',
  })
  expect(notes).toEqual([])
})

const findTunedRate = (recipe: RecipeName, algorithm: string) =>
  (namedRecipes[recipe] as NamedRecipe).tuningByAlgorithm?.[algorithm]?.learningRate

describe.each(recipeNames)('the recipe %s', (recipe) => {
  it('works with every algorithm at that algorithm’s learning rate, and resolves alike after being stored', {
    tags: 'long',
  }, () => {
    const { dataset, model, algorithm: own } = resolveConfig({ recipe }).config
    for (const { id, topologies, maxWorkers } of algorithms as readonly AlgorithmDefinition[]) {
      const chosen = {
        algorithm: id,
        workers: maxWorkers,
        topology: topologies?.names.includes('ring') ? undefined : topologies?.names[0],
      }
      const { config } = resolveConfig({ recipe, ...chosen }, { frontEnd: 'flags' })
      if (id !== own.id)
        expect(config.learningRate, id).toBe(
          findTunedRate(recipe, id) ??
            resolveConfig({ dataset, model, ...chosen }).config.learningRate,
        )
      expect(resolveStored(toStoredConfig(config)).config, id).toEqual(config)
    }
  })

  it('lets the user override the run’s length', () => {
    expect(resolveConfig({ recipe, steps: 7 })).toMatchObject({
      config: { steps: 7, epochs: 0 },
      notes: [],
    })
    expect(resolveConfig({ recipe, epochs: 1, trainImages: 400, batchSize: 10 })).toMatchObject({
      config: { steps: 10 },
      notes: [],
    })
  })
})

it('leaves out the parts of a recipe that conflict with a choice, and adds a note', () => {
  const { config, notes } = resolveConfig({ ...main, algorithm: 'fedavg', secureAggregation: true })
  expect(config).toMatchObject({
    privacy: { id: 'secure-aggregation' },
    compressUpdates: false,
    valueBits: 32,
  })
  expect(listNoteTexts(notes)).toEqual([
    expect.stringMatching(/compression is left out .*secure aggregation/),
  ])
  expect(resolveConfig({ ...main, valueBits: 32 }).config.compressUpdates).toBe(false)
  expect(resolveConfig({ ...main, compressor: 'sign' }).config).toMatchObject({
    compressUpdates: true,
    valueBits: 32,
  })
})

it('the fast recipe follows the optimizer', () => {
  const chosen = { recipe: 'fast', dataset: 'cifar10', algorithm: 'dmsgd', optimizer: 'adamw' }
  expect(resolveConfig(chosen).config).toMatchObject({
    learningRate: 0.003,
    preferInt16: true,
    calibrationImages: 512,
  })
})

it('fewer bits turn compression on, and a compressor alone does not', () => {
  expect(resolveConfig({ valueBits: 2 }).config).toEqual(
    resolveConfig({ compressUpdates: true, compressor: 'identity', valueBits: 2 }).config,
  )
  expect(resolveConfig({ valueBits: 2, compressor: 'top-k' }).config).toMatchObject({
    compressUpdates: true,
    compressor: { id: 'top-k' },
  })
  for (const notes of [notesOf({ compressor: 'top-k' }), notesOf({ valueBits: 2, dropRate: 0.1 })])
    expect(notes.at(-1)).toMatch(/^(valueBits 2|compressor top-k) has no effect: .*compressUpdates/)
})

it.each([
  [{ augment: false, cropPadding: 2 }, 'cropPadding 2'],
  [{ algorithm: 'gt-muon', biasRate: 64 }, 'biasRate 64'],
  [{ algorithm: 'fedavg', optimizer: 'muon', biasRate: 64 }, 'biasRate 64'],
  [{ algorithm: 'gmc', float16: true }, 'float16 true'],
  [{ algorithm: 'fedavg', topology: 'ring' }, 'topology ring'],
])('%j is accepted with a note, even as flags', (chosen, beginning) => {
  expect(notesOf(chosen, { frontEnd: 'flags' })).toEqual([expect.stringMatching(`^${beginning}`)])
})

it('applies the text recipe with every privacy setting, and leaves out what conflicts with a choice', () => {
  const text = (chosen: object) =>
    resolveConfig({ dataset: 'speeches', ...chosen }, { frontEnd: 'flags' }).config
  expect(text({})).toMatchObject({
    partition: 'owners',
    algorithm: { id: 'sparse-loco' },
    optimizer: { id: 'adamw' },
    learningRate: 0.004,
  })
  for (const id of ['secure-aggregation', 'dp', 'secure-aggregation-and-dp'])
    expect(text({ privacy: id })).toMatchObject({ privacy: { id }, optimizer: { id: 'adamw' } })
  expect(text({ s: 1, alpha: 0.1 })).toMatchObject({
    algorithm: { id: 'd-sum', s: 1 },
    partition: 'dirichlet',
    learningRate: 0.01,
  })
})

it('adapts recipes to flags that override a partial file, but not a complete one without choices', () => {
  const over = (written: object) =>
    resolveConfig({ algorithm: 'd-sum' }, { frontEnd: 'flags', file: migrateSettings(written) })
  const { config } = resolveConfig(main)
  expect(over({ ...main, version: 10 }).config).toEqual(
    resolveConfig({ ...main, algorithm: 'd-sum' }).config,
  )
  expect(over(toStoredConfig(config)).config.learningRate).toBe(config.learningRate)
  expect(over({ localEpochs: 2 }).notes.map(({ field }) => field)).toEqual(['localEpochs'])
})

it('knows which models have BatchNorm', () => {
  const built = modalities.images.models.filter(
    (model) => buildBaseModel(resolveConfig({ model }).config).batchNormScope,
  )
  expect(new Set(modelsWithBatchNorm)).toEqual(new Set(built))
})

it('fewer bits turn compression on even if the compressor has its own quantizer', () => {
  const { config } = resolveConfig(
    { algorithm: 'fedavg', compressor: 'sign', valueBits: 1 },
    { frontEnd: 'form' },
  )
  expect(config).toMatchObject({ compressUpdates: true, compressor: { id: 'sign' }, valueBits: 32 })
})

it.each([
  { algorithm: 'd-psgd', maxStaleness: 2 },
  { algorithm: 'fedavg', secureAggregation: true },
])('names valueBits in the error when fewer bits conflict with %j', (others) => {
  expect(() => resolveConfig({ ...others, valueBits: 4 }, { frontEnd: 'flags' })).toThrow(
    /valueBits: got 4; allowed.* 32/,
  )
})

it('shards may overlap', () => {
  const overlapping = { partition: 'own-indices', indices: '[[0, 1], [1, 2]]', batchSize: 1 }
  expect(resolveConfig(overlapping).config.workers).toBe(2)
})
