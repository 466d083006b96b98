import { describe, expect, it } from 'vitest'
import { algorithms } from '../algorithms/index.ts'
import type { AlgorithmDefinition } from '../algorithms/types.ts'
import { modalities } from '../modalities/index.ts'
import { modelsWithBatchNorm } from '../models/index.ts'
import { chosenOf } from './chosen.ts'
import { plainModelOf } from './fields/model.ts'
import { type NamedRecipe, namedRecipes, type RecipeName, recipeNames } from './recipes/named.ts'
import { resolve, textsOf } from './resolve.ts'
import { resolveStored, storedConfig } from './versions/stored.ts'

const main = { recipe: 'cifar10-resnet20' }
const notesOf = (...given: Parameters<typeof resolve>) => textsOf(resolve(...given).notes)

it('knows the origin of every value', () => {
  const { config, origins, notes } = resolve({ ...main, algorithm: 'dpa', seed: 42 })
  expect(Object.keys(origins)).toEqual(Object.keys(chosenOf(config)))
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
  expect(
    resolve({ algorithm: 'gt-dsum' }, { version: 2 }).origins['algorithm.momentumChanges'],
  ).toBe('version')
})

const findTunedRate = (recipe: RecipeName, algorithm: string) =>
  (namedRecipes[recipe] as NamedRecipe).tunedForOthers?.[algorithm]?.learningRate

describe.each(recipeNames)('the recipe %s', (recipe) => {
  it('works with every algorithm, which brings its own learning rate, and is stored as what it is', {
    tags: 'long',
  }, () => {
    const { dataset, model, algorithm: own } = resolve({ recipe }).config
    for (const { id, topologies, maxWorkers } of algorithms as readonly AlgorithmDefinition[]) {
      const chosen = {
        algorithm: id,
        workers: maxWorkers,
        topology: topologies?.names.includes('ring') ? undefined : topologies?.names[0],
      }
      const { config } = resolve({ recipe, ...chosen }, { frontEnd: 'flags' })
      if (id !== own.id)
        expect(config.learningRate, id).toBe(
          findTunedRate(recipe, id) ?? resolve({ dataset, model, ...chosen }).config.learningRate,
        )
      expect(resolveStored(storedConfig(config)).config, id).toEqual(config)
    }
  })

  it('gives way to a length', () => {
    expect(resolve({ recipe, steps: 7 })).toMatchObject({
      config: { steps: 7, epochs: 0 },
      notes: [],
    })
    expect(resolve({ recipe, epochs: 1, trainImages: 400, batchSize: 10 })).toMatchObject({
      config: { steps: 10 },
      notes: [],
    })
  })
})

it('a recipe leaves out what does not go with a choice, and says so', () => {
  const { config, notes } = resolve({ ...main, algorithm: 'fedavg', secureAggregation: true })
  expect(config).toMatchObject({ privacy: { id: 'masks' }, compressUpdates: false, valueBits: 32 })
  expect(textsOf(notes)).toEqual([
    expect.stringMatching(/compression is left out .*secure aggregation/),
  ])
  expect(resolve({ ...main, valueBits: 32 }).config.compressUpdates).toBe(false)
  expect(resolve({ ...main, compressor: 'sign' }).config).toMatchObject({
    compressUpdates: true,
    valueBits: 32,
  })
})

it('the fast recipe follows the optimizer, except in version 6', () => {
  const chosen = { recipe: 'fast', dataset: 'cifar10', algorithm: 'dmsgd', optimizer: 'adamw' }
  expect(resolve(chosen).config).toMatchObject({
    learningRate: 0.003,
    preferInt16: true,
    calibrationImages: 512,
  })
  expect(resolve({ ...chosen, algorithm: 'fedavg' }, { version: 6 }).config.learningRate).toBe(0.2)
})

it('fewer bits turn compression on, and a compressor alone does not', () => {
  expect(resolve({ valueBits: 2 }).config).toEqual(
    resolve({ compressUpdates: true, compressor: 'identity', valueBits: 2 }).config,
  )
  expect(resolve({ valueBits: 2, compressor: 'top-k' }).config).toMatchObject({
    compressUpdates: true,
    compressor: { id: 'top-k' },
  })
  for (const notes of [
    notesOf({ valueBits: 2 }, { version: 6 }),
    notesOf({ compressor: 'top-k' }),
    notesOf({ valueBits: 2, dropRate: 0.1 }),
  ])
    expect(notes.at(-1)).toMatch(/^(valueBits 2|compressor top-k) has no effect: .*compressUpdates/)
})

it.each([
  [{ augment: false, cropPadding: 2 }, 'cropPadding 2'],
  [{ algorithm: 'gt-muon', biasRate: 64 }, 'biasRate 64'],
  [{ algorithm: 'fedavg', optimizer: 'muon', biasRate: 64 }, 'biasRate 64'],
  [{ algorithm: 'gmc', float16: true }, 'float16 true'],
  [{ algorithm: 'fedavg', topology: 'ring' }, 'topology ring'],
  [{ schedule: 'cosine', epochs: 1 }, 'schedule cosine'],
])('%j is accepted with a note, even as flags', (chosen, beginning) => {
  expect(notesOf(chosen, { frontEnd: 'flags' })).toEqual([expect.stringMatching(`^${beginning}`)])
})

it('text has its recipe with every protection, and flags of earlier releases still work with it', () => {
  const text = (chosen: object) =>
    resolve({ dataset: 'speeches', ...chosen }, { frontEnd: 'flags' }).config
  expect(text({})).toMatchObject({
    partition: 'owners',
    algorithm: { id: 'sparse-loco' },
    optimizer: { id: 'adamw' },
    learningRate: 0.004,
  })
  for (const id of ['masks', 'noise', 'masks-and-noise'])
    expect(text({ privacy: id })).toMatchObject({ privacy: { id }, optimizer: { id: 'adamw' } })
  expect(text({ s: 1, alpha: 0.1 })).toMatchObject({
    algorithm: { id: 'd-sum', s: 1 },
    partition: 'dirichlet',
    learningRate: 0.01,
  })
})

it('recipes follow what flags change in a file that leaves settings open, but not in a stored one', () => {
  const over = (written: object) =>
    resolve(
      { algorithm: 'd-sum' },
      { frontEnd: 'flags', file: resolveStored(written, { frontEnd: 'file' }) },
    )
  const { config } = resolve(main)
  expect(over({ ...main, version: 10 }).config).toEqual(
    resolve({ ...main, algorithm: 'd-sum' }).config,
  )
  expect(over(storedConfig(config)).config.learningRate).toBe(config.learningRate)
  expect(over({ localEpochs: 2 }).notes.map(({ field }) => field)).toEqual([
    'version',
    'localEpochs',
  ])
})

it('knows which models have BatchNorm', () => {
  const built = modalities.images.models.filter(
    (model) => plainModelOf(resolve({ model }).config).normalizes,
  )
  expect(new Set(modelsWithBatchNorm)).toEqual(new Set(built))
})

it('a stored configuration that a program passes without its version keeps its trainer', () => {
  const { version: _, ...stored } = storedConfig(resolve({ algorithm: 'gt-muon' }).config)
  expect(resolve(stored).config.trainerVersion).toBe(7)
  expect(resolve({ ...stored, trainerVersion: undefined }).config.trainerVersion).toBe(6)
})

it('fewer bits ask for compression even if the compressor has a quantizer of its own', () => {
  const { config } = resolve(
    { algorithm: 'fedavg', compressor: 'sign', valueBits: 1 },
    { frontEnd: 'form' },
  )
  expect(config).toMatchObject({ compressUpdates: true, compressor: { id: 'sign' }, valueBits: 32 })
})

it.each([
  { algorithm: 'd-psgd', maxStaleRounds: 2 },
  { algorithm: 'fedavg', secureAggregation: true },
])('fewer bits with %j are refused under their own name', (others) => {
  expect(() => resolve({ ...others, valueBits: 4 }, { frontEnd: 'flags' })).toThrow(
    /valueBits: got 4; allowed.* 32/,
  )
})

it('shards may overlap only from version 8 on', () => {
  const overlapping = { partition: 'own-indices', indices: '[[0, 1], [1, 2]]', batchSize: 1 }
  expect(resolve(overlapping).config.workers).toBe(2)
  expect(() => resolve(overlapping, { version: 7 })).toThrow(/indices.*without overlap/)
})
