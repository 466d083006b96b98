import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { algorithms } from '../algorithms/index.ts'
import { hasPublicNoise } from '../trainer/privacy-budget.ts'
import { ConfigError } from './errors.ts'
import {
  CONFIG_VERSION,
  migrateProvenance,
  migrateSettings,
  readPastConfig,
  TRAINER_VERSION,
} from './migrate.ts'
import { findRenamedValue, renamedSettings } from './old-names.ts'
import { parseChoices, toSettingPath } from './paths.ts'
import { parseRunConfig, resolveConfig } from './resolve.ts'
import { resolveStored, toStoredConfig } from './stored.ts'

/** A field of the form as it was in the release. */
interface Field {
  path: string
  kind: string
  initial: string | number | boolean
  options?: string[]
  variants?: Record<string, Field[]>
  min?: number
  max?: number
}

const read = (name: string) =>
  JSON.parse(
    readFileSync(new URL(`../../cluster/results/released/${name}`, import.meta.url), 'utf8'),
  )
const fields: Field[] = read('41407ff/fields.json')
const toStandardPath = (path: string) => toSettingPath(renamedSettings.get(path) ?? path)
const fieldAt = (path: string) => fields.find((field) => field.path === path) as Field

/**
 * Settings that every algorithm allows: one worker, because some allow only one, and a chain,
 * because RelaySGD needs a tree.
 */
const anyMethod = { workers: 1, topology: 'chain' }

it('settings of commit 41407ff keep the defaults of that commit', () => {
  const config: Record<string, unknown> = resolveStored({ version: 1 }).config
  for (const { path, kind, initial } of fields)
    if (kind !== 'variant' && kind !== 'names')
      expect(config[toStandardPath(path)], path).toBe(path === 'startFrom' ? 'scratch' : initial)
  for (const part of ['algorithm', 'compressor', 'resetCompressor', 'privacy'])
    expect(config[part]).toMatchObject({ id: fieldAt(`${part}.id`).initial })
})

it.each(Object.entries(fieldAt('algorithm.id').variants ?? {}))(
  '%s keeps its hyperparameters of commit 41407ff',
  (id, own) => {
    const { algorithm } = resolveStored({ version: 1, ...anyMethod, algorithm: { id } }).config
    expect(algorithm).toMatchObject({
      id,
      ...Object.fromEntries(
        own.map(({ path, initial }) => [path.replace('algorithm.', ''), initial]),
      ),
    })
  },
)

it.each(Object.entries(fieldAt('compressor.id').variants ?? {}))(
  'the compressor %s keeps its hyperparameters of commit 41407ff',
  (id, own) => {
    const { compressor } = resolveStored({
      version: 1,
      algorithm: 'dmsgd',
      compressUpdates: true,
      compressor: { id },
    }).config
    expect(compressor).toMatchObject({
      id,
      ...Object.fromEntries(
        own.map(({ path, initial }) => [path.replace('compressor.', ''), initial]),
      ),
    })
  },
)

it('a recording may have every value that its release allowed', () => {
  const config = read('41407ff/config.json')
  for (const { path, kind, options = [], min, max } of fields) {
    const values = kind === 'choice' ? options : [min, max].filter((value) => value !== undefined)
    for (const value of values)
      expect(readPastConfig({ ...config, [path]: value })).toHaveProperty(
        toStandardPath(path),
        findRenamedValue(path, value) ?? value,
      )
  }
  expect(algorithms.map(({ id }) => id)).toEqual(
    expect.arrayContaining(fieldAt('algorithm.id').options ?? []),
  )
  expect(readPastConfig({ ...config, alpha: 1e-9 }).alpha).toBe(1e-9)
  expect(
    readPastConfig({ ...config, algorithm: { id: 'd2' }, topology: 'exponential' }).topology,
  ).toBe('exponential')
})

it('a configuration of commit c548bf4 has the later settings turned off', () => {
  const config = readPastConfig(read('c548bf4/config.json'))
  expect(config).toMatchObject({
    model: 'cnn',
    algorithm: { id: 'cser', nesterov: false },
    evaluateAveraged: 'always',
    privacy: { id: 'none' },
  })
})

it('the momentum of GT-DSUM changes once a round in new settings, and at each step in those of before', () => {
  const momentum = (settings: Record<string, unknown>) =>
    resolveStored({ ...settings, algorithm: { id: 'gt-dsum' } }).config.algorithm.momentumChanges
  expect(
    [undefined, 1, 2, CONFIG_VERSION].map((version) =>
      momentum(version === undefined ? {} : { version }),
    ),
  ).toEqual(['each-round', 'each-step', 'each-step', 'each-round'])
  const chosen = { version: 2, algorithm: { id: 'gt-dsum', momentumChanges: 'each-round' } }
  expect(resolveStored(chosen).config.algorithm.momentumChanges).toBe('each-round')
  expect(() => parseRunConfig({ algorithm: { id: 'gt-dsum', momentumChanges: 'never' } })).toThrow(
    /momentumChanges: got "never"/,
  )
})

it('DiLoCo weighs workers by their images in new settings only', () => {
  const weighted = (version: number) =>
    resolveStored({ version, algorithm: { id: 'diloco' } }).config.algorithm.weighted
  expect([1, 3, CONFIG_VERSION].map(weighted)).toEqual([false, false, true])
})

it('SparseLoCo averages over the senders in new settings only', () => {
  const configs = [1, 5, CONFIG_VERSION].map(
    (version) => resolveStored({ version, algorithm: { id: 'sparse-loco' } }).config,
  )
  expect(configs.map(({ algorithm }) => algorithm.overSenders)).toEqual([false, false, true])
})

it('FedAdagrad has no momentum in new settings only', () => {
  const momentum = (version: number) =>
    resolveStored({ version, algorithm: { id: 'fedadagrad' } }).config.algorithm.outerBeta
  expect([1, 4, CONFIG_VERSION].map(momentum)).toEqual([0.9, 0.9, 0])
})

describe.each([
  ['c548bf4', false, {}],
  ['41407ff', false, {}],
  [
    '071fe518',
    'rounding',
    { attack: 'label-flip', byzantineBound: 'fixed-share', dirichletGroups: 'tens' },
  ],
  ['eb034445', 'rounding', { byzantineBound: 'attackers', cropPadding: 2, identityInit: true }],
  [
    '18ae91ca',
    true,
    { imageSize: 64, privacy: { id: 'secure-aggregation' }, testSplit: 'ungrouped' },
  ],
  ['6b46044b', true, { testTimeAugmentation: 2, testSplit: 'pooled', imageStatistics: 'cifar10' }],
  ['fc830fe0', true, { quickEvaluations: false, batchSizes: 'equal' }],
  ['2aa3baf6', 'rounding', { workers: 11, dirichletGroups: 'tens', splitLocalTests: false }],
  ['35907820', 'rounding', { workers: 11, dirichletGroups: 'balanced', interimTestImages: 0 }],
  ['9f6a32c0', 'rounding', { maxStaleness: 2 }],
])('the config.json of commit %s', (commit, hasEarlierTrainer, expected) => {
  const stored = read(`${commit}/config.json`)
  const { earlierTrainer = false, ...config } = readPastConfig(stored)

  it('keeps every value, under its standard name', () => {
    const values = parseChoices(config)
    for (const [path, value] of Object.entries(parseChoices(stored)))
      if (!/^version$|Version$/.test(path))
        expect(values[toStandardPath(path)], path).toEqual(findRenamedValue(path, value) ?? value)
    expect(config).toMatchObject(expected)
  })

  it('says whether today’s trainer differs, also after it is stored again', () => {
    expect(earlierTrainer).toBe(hasEarlierTrainer)
    const pastConfig = readPastConfig(stored)
    expect(readPastConfig(toStoredConfig(pastConfig))).toEqual(pastConfig)
    expect(parseRunConfig(pastConfig).earlierTrainer).toBe(pastConfig.earlierTrainer)
  })

  it('gives a new run the same settings, and today’s trainer', () => {
    const file = migrateSettings(toStoredConfig(readPastConfig(stored)))
    expect(resolveConfig({}, { file, frontEnd: 'flags' }).config).toEqual(config)
    expect(resolveStored(stored).config).toEqual(config)
  })
})

it('knows which runs an earlier trainer or draw has computed differently', () => {
  const differs = (version: number, settings: object) =>
    readPastConfig({ version, ...settings }).earlierTrainer ?? false
  const candidates = { algorithm: 'fedavg', clients: 100, candidates: 20 }
  const tinyShards = { algorithm: 'fedavg', clients: 1_000, sizeAlpha: 1 }
  for (const settings of [candidates, tinyShards])
    expect([differs(4, settings), differs(5, settings)]).toEqual([true, false])
  expect([6, 7].map((version) => differs(version, { algorithm: 'gt-muon' }))).toEqual([
    true,
    'rounding',
  ])
  const frozen = { model: 'resnet20-bn', freezeBatchNorm: 0.5 }
  expect([7, 8].map((trainerVersion) => differs(10, { ...frozen, trainerVersion }))).toEqual([
    true,
    'rounding',
  ])
  expect(differs(1, { algorithm: 'dmsgd' })).toBe(false)
  expect([differs(11, {}), differs(11, { trainer: TRAINER_VERSION })]).toEqual(['rounding', false])
  const attacked = { algorithm: 'fednova', attack: 'sign-flip' }
  expect([10, 11].map((trainer) => differs(11, { ...attacked, trainer }))).toEqual([true, false])
})

describe('a link or partial file', () => {
  const resolve = (settings: object) => resolveStored(settings, { frontEnd: 'form' }).config

  it('of version 5 has no recipes', () => {
    expect(resolve({ version: 5, dataset: 'cifar10', model: 'resnet20-bn' })).toEqual({
      ...parseRunConfig({}),
      dataset: 'cifar10',
      model: 'resnet20-bn',
    })
  })

  it.each([
    [{}, 10_000, 500],
    [{ model: 'resnet20-gn' }, 50_000, 1_000],
    [{ model: 'resnet20-gn', trainImages: 2_000 }, 2_000, 500],
    [{ recipe: 'cifar10-vit', steps: 2 }, 50_000, 10_000],
    [{ recipe: 'cifar10-lora' }, 50_000, 5_000],
    [{ startFrom: 'photos' }, 800, 200],
  ])('of version 10 keeps its part of CIFAR: %j', (settings, trainImages, testImages) => {
    expect(resolve({ version: 10, dataset: 'cifar10', ...settings })).toMatchObject({
      trainImages,
      testImages,
      interimTestImages: 0,
    })
  })

  it('of version 10 keeps a typed rule dense', () => {
    const settings = { recipe: 'demo', algorithm: { id: 'own-rule', rule: 'x = mix(x - eta g)' } }
    expect(resolve({ version: 10, ...settings })).toMatchObject({
      compressUpdates: false,
      valueBits: 32,
    })
    expect(resolve(settings)).toMatchObject({ compressUpdates: true, valueBits: 4 })
  })

  it('keeps the published Dirichlet groups up to version 8, or if it names them', () => {
    const groups = [{ version: 8 }, { version: 9 }, { version: 10, drawVersion: 5 }, {}].map(
      (settings) => resolve({ workers: 11, ...settings }).dirichletGroups,
    )
    expect(groups).toEqual(['tens', 'balanced', 'tens', 'balanced'])
  })

  it('gets today’s recipes, with a note where they may have changed', () => {
    const { config, notes } = resolveStored({ version: 7, recipe: 'cifar10-resnet20', workers: 8 })
    expect(config.topology).toBe('kautz')
    expect(notes).toEqual([{ field: 'version', text: expect.stringContaining('today’s values') }])
    expect(resolveStored({ version: 10, recipe: 'demo' }).notes).toEqual([])
  })

  it('never gets DP noise that follows from the seed', () => {
    const ownData = { dataset: 'own', classNames: ['a', 'b'], privacy: 'noise' }
    expect(resolve({ version: 3, ...ownData }).repeatableNoise).toBe(false)
    // Only the stored run itself has it.
    const stored = { ...read('18ae91ca/config.json'), privacy: { id: 'noise' } }
    expect(resolve(stored).repeatableNoise).toBe(false)
    expect(readPastConfig(stored).repeatableNoise).toBe(true)
  })

  it('keeps repeatable noise on public data, but does not pass it on to own data', () => {
    const stored = { ...read('9f6a32c0/config.json'), privacy: { id: 'dp' } }
    const { values } = migrateSettings({ version: 10, differentialPrivacy: true })
    const ownData = { dataset: 'own', classNames: ['a', 'b'] }
    expect(hasPublicNoise(readPastConfig(stored), true)).toBe(true)
    expect(hasPublicNoise(resolveConfig(values).config, true)).toBe(true)
    expect(hasPublicNoise(resolveConfig({ ...values, ...ownData }).config, true)).toBe(false)
    expect(hasPublicNoise(resolve({ differentialPrivacy: true }), true)).toBe(false)
  })

  it('may give its version in quotes or as `defaults`, but a setting only once', () => {
    for (const version of [{ version: '1' }, { defaults: 1 }])
      expect(resolve(version).evaluateBetweenRounds).toBe(false)
    expect(() => resolve({ shift: 'blur', featureSkew: 'color' })).toThrow(/the same setting/)
  })
})

it('a model’s provenance keeps the rules of its split', () => {
  const migrate = (split: object) => JSON.parse(migrateProvenance(JSON.stringify({ split }))).split
  expect(
    [5, 6, 7].map((pipelineVersion) => migrate({ seed: 1, drawVersion: 6, pipelineVersion })),
  ).toEqual(
    ['ungrouped', 'pooled', 'auto'].map((testSplit) => ({
      seed: 1,
      dirichletGroups: 'tens',
      testSplit,
    })),
  )
  const today = { dirichletGroups: 'balanced', testSplit: 'auto' }
  expect(migrate(today)).toEqual(today)
})

it('stores a configuration as version 12, and refuses a newer version', () => {
  const config = parseRunConfig({ seed: 7 })
  expect(toStoredConfig(config)).toEqual({ version: 12, trainer: 11, ...config })
  for (const stored of [toStoredConfig(config), config])
    expect(resolveStored(stored).config).toEqual(config)
  for (const version of [CONFIG_VERSION + 1, -1, 'one', '', null]) {
    expect(() => resolveStored({ version })).toThrow(ConfigError)
    expect(() => resolveStored({ version })).toThrow(
      /^version: got .*; this Tabswarm reads versions 0 to/,
    )
  }
})

it('refuses input that is not a configuration', () => {
  for (const value of [null, 3, 'text', ['dataset']])
    expect(() => resolveStored(value)).toThrow(/^configuration: got /)
  expect(() => resolveStored(JSON.parse('{"__proto__": {"steps": 3}}'))).toThrow(
    '__proto__: unknown field',
  )
})
