import { describe, expect, it } from 'vitest'
import { settingNameByPath } from './fields/index.ts'
import { migrateSettings, readPastConfig } from './migrate.ts'
import { periodPaths } from './periods.ts'
import { listNoteTexts, parseRunConfig, resolveConfig } from './resolve.ts'
import { resolveStored, toStoredConfig } from './stored.ts'

const fiveSteps = { model: 'logistic', workers: 2, trainImages: 100, batchSize: 10, epochs: 1 }
const tracker = { algorithm: 'gt-dsgd', compressUpdates: true, compressor: 'low-rank' }

describe('a period that is longer than its run', () => {
  it.each([
    [{ algorithm: 'fedadam', localSteps: 20 }, /localSteps: got 20; allowed: at most 5, /],
    [{ warmupEpochs: 5 }, /warmupEpochs: got 5; allowed: at most 1, /],
    [{ warmupSteps: 6 }, /warmupSteps: got 6; allowed: at most 5, /],
    [{ algorithm: 'cser', resetInterval: 6 }, /resetInterval: got 6; allowed: at most 5, /],
    [{ ...tracker, compressorModelPeriod: 8 }, /modelPeriod: got 8; allowed: at most 5, /],
    [{ algorithm: 'own-rule', rule: 'x = x - eta g\nevery 6 steps: x = mix(x)' }, /never come/],
    [{ algorithm: 'fedavg', clients: 20, rounds: 3, warmupSteps: 4 }, /the run’s 3 rounds/],
  ])('is refused: %j', (settings, message) => {
    expect(() => resolveConfig({ ...fiveSteps, ...settings })).toThrow(message)
  })

  it('is shortened if it is a default, or comes from a longer run’s file', () => {
    const { config, notes } = resolveConfig({ ...fiveSteps, algorithm: 'diloco' })
    expect(config.algorithm.localSteps).toBe(5)
    expect(listNoteTexts(notes)).toEqual([
      'localSteps 10 is longer than the run’s 5 steps, so it is 5 here.',
    ])
    const file = migrateSettings({ warmupEpochs: 5, epochs: 90 })
    expect(resolveConfig(fiveSteps, { file }).config.warmupEpochs).toBe(1)
  })

  it('stays, with a note, in stored runs and links, and where a budget cannot pay for it', () => {
    const stored = toStoredConfig(parseRunConfig({ ...fiveSteps, localSteps: 20 }))
    for (const [{ values, notes }, path, value] of [
      [resolveStored(stored), 'algorithm.localSteps', 20],
      [resolveStored({ steps: 2, version: 11 }), 'algorithm.localSteps', 4],
      [resolveConfig({ steps: 2, warmupSteps: 9 }, { frontEnd: 'form' }), 'warmupSteps', 9],
      [resolveConfig({ algorithm: 'cser', megabytes: 0.01 }), 'algorithm.resetInterval', 50],
    ] as const) {
      expect(values[path]).toBe(value)
      expect(listNoteTexts(notes).join()).toContain('never ends')
    }
  })

  it('is looked for in every setting whose name says that it is a length', () => {
    const lengths = [...settingNameByPath.keys()].filter((path) =>
      /Steps$|Epochs$|Interval$|Period$/.test(path),
    )
    // Fine-tuning follows the run, and local epochs are what a round of clients consists of.
    expect(lengths.filter((path) => !periodPaths.includes(path)).sort()).toEqual([
      'fineTuneSteps',
      'localEpochs',
    ])
  })
})

it.each([
  [{ algorithm: 'fedadam', localSteps: 3 }, 'no exchange follows the last 2 of the run’s 5 steps'],
  [
    { algorithm: 'own-rule', rule: 'x = mix(x - eta g)\nevery 6 steps: x = average(x)' },
    'never comes',
  ],
  [{ evaluateEvery: 6 }, 'evaluated only at its end'],
])('%j does not end with the run, and gets a note', (settings, text) => {
  expect(listNoteTexts(resolveConfig({ ...fiveSteps, ...settings }).notes).join()).toContain(text)
})

describe('an epoch with classes that no worker has', () => {
  const fewClasses = { ...fiveSteps, trainImages: 1_000, partition: 'classes', classesPerWorker: 2 }

  it('is one pass over the shards', () => {
    expect(resolveConfig(fewClasses).config.steps).toBe(20)
    expect(resolveConfig({ ...fewClasses, classesPerWorker: 5 }).config.steps).toBe(50)
    const data = {
      modality: 'images' as const,
      classNames: [...'abcd'],
      count: 1_000,
      ownerCount: 0,
    }
    const own = { ...fewClasses, trainImages: undefined, classesPerWorker: 1 }
    expect(resolveConfig(own, { data }).config.steps).toBe(20)
  })

  it('keeps its length in settings of version 11', () => {
    expect(resolveStored({ ...fewClasses, version: 11 }).config.steps).toBe(50)
    const stored = { ...resolveConfig(fewClasses).config, steps: 50, version: 11 }
    expect(parseRunConfig(readPastConfig(stored)).steps).toBe(50)
  })
})

it('a stored run whose cosine stayed constant is of an earlier trainer', () => {
  const read = (epochs: number) =>
    readPastConfig({
      ...parseRunConfig({ ...fiveSteps, schedule: 'cosine', epochs }),
      version: 11,
      trainer: 10,
    }).earlierTrainer
  expect([read(1), read(2)]).toEqual([true, undefined])
})

describe('a budget', () => {
  const budget = { workers: 16, megabytes: 10, algorithm: 'dmsgd' }
  const rule = 'x = mix(x - eta g)\nevery 2 steps: x = average(x)'

  it.each([
    [{}, 'server'],
    [{ float16: true }, 'ring'],
    [{ float16: true, robustAggregation: 'median' }, 'server'],
    [{ valueBits: 1, workers: 4 }, 'all-gather'],
    [{ algorithm: 'gmc', compressDownlink: true }, 'server'],
    [{ algorithm: 'own-rule', rule }, 'server'],
    [{ aggregation: 'all-gather' }, 'all-gather'],
  ])('with %j takes the aggregation %s', (settings, aggregation) => {
    expect(resolveConfig({ ...budget, ...settings }).config.aggregation).toBe(aggregation)
  })

  it('buys at least the steps of a ring, and in version 11 those that it bought then', () => {
    expect(resolveConfig(budget).config.steps).toBeGreaterThanOrEqual(167)
    expect(resolveStored({ ...budget, version: 11 }).config.steps).toBe(21)
  })
})
