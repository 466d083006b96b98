import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { algorithms } from '../../algorithms/index.ts'
import { ConfigError } from '../errors.ts'
import { parseRunConfig, resolveConfig } from '../resolve.ts'
import { readPastConfig, resolveStored, toStoredConfig } from './stored.ts'
import { CONFIG_VERSION } from './versions.ts'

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
    readFileSync(new URL(`../../../cluster/results/released/${name}`, import.meta.url), 'utf8'),
  )
const fields: Field[] = read('41407ff/fields.json')
const fieldAt = (path: string) => fields.find((field) => field.path === path) as Field

/**
 * Settings that every algorithm allows: one worker, because some allow only one, and a chain,
 * because RelaySGD needs a tree.
 */
const anyMethod = { workers: 1, topology: 'chain' }

it('settings of commit 41407ff keep the defaults of that commit', () => {
  const config: Record<string, unknown> = resolveStored({}).config
  for (const { path, kind, initial } of fields)
    if (kind !== 'variant' && kind !== 'names')
      expect([path, config[path]]).toEqual([path, path === 'startFrom' ? 'scratch' : initial])
  for (const part of ['algorithm', 'compressor', 'resetCompressor', 'privacy'])
    expect(config[part]).toMatchObject({ id: fieldAt(`${part}.id`).initial })
})

it.each(Object.entries(fieldAt('algorithm.id').variants ?? {}))(
  '%s keeps its hyperparameters of commit 41407ff',
  (id, own) => {
    const { algorithm } = resolveStored({ ...anyMethod, algorithm: { id } }).config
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
    const { compressor } = resolveStored({ compressor: { id } }).config
    expect(compressor).toMatchObject({
      id,
      ...Object.fromEntries(
        own.map(({ path, initial }) => [path.replace('compressor.', ''), initial]),
      ),
    })
  },
)

it('a recording may have every value that its release allowed', () => {
  const config = parseRunConfig({})
  for (const { path, kind, options = [], min, max } of fields) {
    const values = kind === 'choice' ? options : [min, max].filter((value) => value !== undefined)
    for (const value of values)
      expect(readPastConfig({ ...config, [path]: value })).toMatchObject({ [path]: value })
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
  ).toEqual(['each-step', 'each-step', 'each-step', 'each-round'])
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
  expect(configs.map((config) => toStoredConfig(config).version)).toEqual([3, 3, 6])
})

it('FedAdagrad has no momentum in new settings only', () => {
  const momentum = (version: number) =>
    resolveStored({ version, algorithm: { id: 'fedadagrad' } }).config.algorithm.outerBeta
  expect([1, 4, CONFIG_VERSION].map(momentum)).toEqual([0.9, 0.9, 0])
})

it('small shards and candidates are drawn as in the version of the settings', () => {
  const drawn = (settings: object) => {
    const config = resolveStored({ algorithm: { id: 'fedavg' }, ...settings }).config
    return [config.drawVersion, toStoredConfig(config).version]
  }
  // 10,000 images are 10 for each of 1,000 clients.
  for (const settings of [
    { clients: 1_000, sizeAlpha: 1 },
    { clients: 100, candidates: 20 },
  ]) {
    expect(drawn({ ...settings, version: 4 })).toEqual([4, 3])
    expect(drawn({ ...settings, version: 5 })).toEqual([5, 5])
  }
  for (const settings of [{ sizeAlpha: 1 }, { clients: 1_000 }, { candidates: 20 }])
    expect(drawn({ ...settings, version: 5 })).toEqual([5, 3])
})

it('stores a configuration with its version, and refuses a newer version', () => {
  const config = parseRunConfig({ seed: 7 })
  expect(toStoredConfig(config)).toEqual({ version: 3, ...config })
  const newer = [
    { algorithm: { id: 'diloco' } },
    { robustAggregation: 'median', topology: 'complete' },
    { algorithm: { id: 'fedadagrad' } },
  ].map(parseRunConfig)
  expect(newer.map((settings) => toStoredConfig(settings).version)).toEqual([4, 4, 5])
  for (const settings of [config, ...newer])
    expect(resolveStored(toStoredConfig(settings)).config).toEqual(settings)
  for (const version of [CONFIG_VERSION + 1, -1, 'one', '', null]) {
    expect(() => resolveStored({ version })).toThrow(ConfigError)
    expect(() => resolveStored({ version })).toThrow(
      /^version: got .*; this Tabswarm reads versions 0 to/,
    )
  }
})

it('reads a version in quotes as its number', () => {
  expect(resolveStored({ version: '9' }).version).toBe(9)
  expect(resolveStored({ version: '3', defaults: 3 }).version).toBe(3)
})

it('warns if a configuration is reused with so many workers that its draw gives one an IID shard', () => {
  const stored = toStoredConfig(parseRunConfig({ recipe: 'cifar10-resnet20' }))
  const listWarned = (changes: object) =>
    resolveStored({ ...stored, ...changes }).notes.filter(({ field }) => field === 'drawVersion')
  expect(listWarned({ workers: 11 })).toMatchObject([
    { text: expect.stringMatching(/1 of 11 workers.*drawVersion 6/) },
  ])
  expect(listWarned({ workers: 11, drawVersion: 6 })).toEqual([])
  expect(listWarned({ workers: 10 })).toEqual([])
})

it('refuses input that is not a configuration', () => {
  for (const value of [null, 3, 'text', ['dataset']])
    expect(() => resolveStored(value)).toThrow(/^configuration: got /)
  expect(() => resolveStored(JSON.parse('{"__proto__": {"steps": 3}}'))).toThrow(
    '__proto__: unknown field',
  )
})

it.each([
  { algorithm: 'gt-muon' },
  { algorithm: 'dmsgd', optimizer: 'adam' },
  { algorithm: 'gt-dsgd', valueBits: 2 },
  { algorithm: 'fedavg', optimizer: 'adam', biasRate: 4 },
  { startFrom: 'backbone', labelSmoothing: 0.1 },
])(
  '%j resolves differently in version 6, and both results keep their meaning when stored',
  (chosen) => {
    const [before, now] = [6, 7].map(
      (version) => resolveConfig(chosen, { version, frontEnd: 'form' }).config,
    )
    expect(now).not.toEqual(before)
    expect([before, now].map((config) => toStoredConfig(config).version)).toEqual([3, 7])
    for (const config of [before, now])
      expect(resolveStored(toStoredConfig(config), { frontEnd: 'file' })).toMatchObject({
        config,
        notes: config.biasRate > 1 ? [{}] : [],
      })
  },
)
