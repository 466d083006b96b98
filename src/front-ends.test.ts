import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Command } from 'commander'
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { parseUrl } from './app/lab/url-state.ts'
import { resolveScriptSettings } from './app/session/script-settings.ts'
import { addConfigFlags, resolveFlags } from './cli/flags/config-flags.ts'
import { createLabProgram } from './cli/program.ts'
import {
  algorithms,
  ConfigError,
  getDataTraits,
  parseRunConfig,
  type RunConfig,
  recipeNames,
  resolveConfig,
  toSettingName,
  toSettingPath,
  toStoredConfig,
} from './engine/index.ts'
import { datasetNames } from './engine/settings/fields/data.ts'
import { renamedSettings } from './engine/settings/old-names.ts'
import { commandExtras } from './extras/commands.ts'
import { planSweep } from './extras/experiments/sweep/plan.ts'
import { readSweep } from './extras/experiments/sweep/read-sweep.ts'
import { planWithSettings, resolveWithNotes } from './library/api/settings.ts'
import {
  buildRepeatCommand,
  checkDraft,
  type Draft,
  flattenVariantFields,
  runFields,
  toDraft,
  toFlag,
} from './library/index.ts'

type Settings = Record<string, unknown>

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-front-ends-'))
afterAll(() => rmSync(folder, { recursive: true }))
beforeEach(() => {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  return () => stderr.mockRestore()
})

const command = addConfigFlags(new Command().exitOverride())
const ofFlags = async (...args: string[]) =>
  (await resolveFlags(command.parse(args, { from: 'user' }).opts())).config

function ofFile(content: object, ...args: string[]) {
  const file = path.join(folder, 'config.json')
  writeFileSync(file, JSON.stringify(content))
  return ofFlags('--config', file, ...args)
}

function ofForm(draft: Draft): RunConfig {
  const { config, issues } = checkDraft(draft)
  if (config) return config
  throw new ConfigError(Object.entries(issues).map(([field, message]) => ({ field, message })))
}

const frontEnds: Record<string, (settings: Settings) => Promise<RunConfig>> = {
  flags: (settings) =>
    ofFlags(...Object.entries(settings).map(([name, value]) => `${toFlag(name)}=${value}`)),
  form: async (settings) => ofForm(toDraft(settings)),
  link: async (settings) => {
    const query = new URLSearchParams({ simulated: 'true', ...settings } as Record<string, string>)
    const { draft, problems } = parseUrl(new URL(`http://lab.test/?${query}`))
    if (problems.length > 0) throw new ConfigError(problems)
    return ofForm(draft)
  },
  file: (settings) => ofFile(settings),
  sweep: async (base) =>
    planSweep(readSweep('sweep.yaml', JSON.stringify({ base }))).rows[0].candidates[0].runs[0]
      .config,
  library: async (settings) => (await planWithSettings(settings, resolveWithNotes)).config,
  'window.lab': async (settings) => resolveScriptSettings(settings, null).config,
}

/** Expects one configuration from all front ends, or a refusal from all. Returns which. */
async function expectOneMeaning(settings: Settings): Promise<boolean> {
  const results = []
  for (const [name, resolve] of Object.entries(frontEnds)) {
    const config = await resolve(settings).catch((error) => {
      if (!(error instanceof ConfigError)) throw error
      return 'refused'
    })
    results.push(config)
    expect(config, `${name}: ${JSON.stringify(settings)}`).toEqual(results[0])
  }
  return results[0] !== 'refused'
}

const options = {
  algorithm: algorithms.map(({ id }) => id),
  dataset: datasetNames.filter((dataset) => getDataTraits({ dataset }).isLoadable),
  recipe: recipeNames,
}

describe('the same choices, without a version, are one configuration on every front end', () => {
  it.each(Object.entries(options))('for each %s', async (name, values) => {
    let acceptedCount = 0
    for (const value of values) acceptedCount += Number(await expectOneMeaning({ [name]: value }))
    expect(acceptedCount).toBeGreaterThan(0.9 * values.length)
  })

  it.each([
    ['algorithm', 'dataset'],
    ['algorithm', 'recipe'],
    ['dataset', 'recipe'],
  ] as const)('for each pair of %s and %s', { tags: 'long' }, async (first, second) => {
    let acceptedCount = 0
    for (const a of options[first])
      for (const b of options[second])
        acceptedCount += Number(await expectOneMeaning({ [first]: a, [second]: b }))
    expect(acceptedCount).toBeGreaterThan(0.7 * options[first].length * options[second].length)
  })

  it.each([
    { robustAggregation: 'median', byzantineBound: 'fixed-share', attack: 'label-flip' },
    { maxStaleness: 2, featureSkew: 'blur', testTimeAugmentation: 2 },
    { model: 'resnet20-bn', cropPadding: 3, horizontalFlip: 'random', identityInit: false },
    { dataset: 'speeches', canary: 'The code is 4711', canaryShare: 0.5 },
    { startFrom: 'backbone' },
    { algorithm: 'gmc', beta: 0.5, compressorRatio: 0.2 },
    { model: 'vit', differentialPrivacy: true, noiseMultiplier: 2, dpClipNorm: 3 },
    { algorithm: 'fedavg', secureAggregation: true },
    { workers: 11, dirichletGroups: 'tens' },
  ])('for %j', async (settings) => {
    expect(await expectOneMeaning(settings)).toBe(true)
  })
})

it('each setting has one name, which is also its flag', () => {
  for (const { path } of flattenVariantFields(runFields))
    expect(toSettingPath(toSettingName(path))).toBe(path)
  const { words } = buildRepeatCommand({
    config: parseRunConfig({ privacy: { id: 'dp', noiseMultiplier: 2 } }),
  })
  expect(words.join(' ')).toBe('simulate --privacy dp --noise-multiplier 2')
})

describe('an old name is refused with the name to use', () => {
  it.each([...renamedSettings])('%s in programs and in version 11', async (oldName, name) => {
    const advice = `has been renamed; write ${name}`
    await expect(frontEnds.library({ [oldName]: 1 })).rejects.toThrow(`${oldName}: ${advice}`)
    await expect(frontEnds['window.lab']({ [oldName]: 1 })).rejects.toThrow(advice)
    await expect(frontEnds.link({ [oldName]: 1, v: 11 })).rejects.toThrow(advice)
    await expect(ofFile({ [oldName]: 1, version: 11 })).rejects.toThrow(
      `config.json: ${oldName}: has been renamed`,
    )
  })

  it.each(['flags', 'library', 'window.lab'])('a value in %s', async (name) => {
    await expect(frontEnds[name]({ privacy: 'masks' })).rejects.toThrow('write secure-aggregation')
    await expect(frontEnds[name]({ recipe: 'photos' })).rejects.toThrow('write linear-probe')
  })

  it.each([
    ['simulate --defence median', '--defence has been renamed; write --robust-aggregation'],
    ['run --privacy-noise=2', 'write --noise-multiplier'],
    ['simulate --defaults 9', 'begin from its config.json'],
    ['simulate --draw-version 5', 'write --dirichlet-groups tens'],
    ['serve --no-photo-network', 'write --no-backbone'],
    ['paper --most-seeds 5', 'write --max-seeds'],
    ['quadratic --methods gmc', 'write --algorithms'],
    ['attacks --defences krum', 'write --aggregators'],
    ['attacks --attacks wrong-labels', 'label-flip'],
    ['datasets photo-network', 'backbone'],
  ])('lab %s', { tags: 'long' }, (line, advice) => {
    const program = createLabProgram(commandExtras)
    for (const subcommand of program.commands) subcommand.exitOverride()
    let message = ''
    try {
      program.parse(line.split(' '), { from: 'user' })
    } catch (error) {
      message = `${vi.mocked(process.stderr.write).mock.calls.join()} ${error}`
    }
    expect(message).toContain(advice)
  })

  it('but not in a file or link without a version, which gets today’s defaults', async () => {
    const today = resolveConfig({ algorithm: 'gt-dsum', featureSkew: 'blur' }).config
    for (const name of ['file', 'link', 'sweep'])
      expect(await frontEnds[name]({ algorithm: 'gt-dsum', shift: 'blur' }), name).toEqual(today)
  })
})

describe('a config.json remembers its choices', () => {
  const choices = { recipe: 'cifar10-resnet20', seed: 7, weightDecay: 0.01 }
  const { config } = resolveConfig(choices)
  const stored = { ...toStoredConfig(config), choices }
  const resolveWith = (changes: Settings) => resolveConfig({ ...choices, ...changes }).config

  it('and keeps every value while algorithm, model and optimizer stay', async () => {
    expect(await ofFile(stored)).toEqual(config)
    expect(await ofFile(stored, '--algorithm=gt-muon', '--seed=8')).toEqual({ ...config, seed: 8 })
    expect(await ofFile(stored, '--workers=8')).toMatchObject({ batchSize: 64, topology: 'ring' })
  })

  it('so another algorithm or model brings its hyperparameters for the rest', async () => {
    const dSum = await ofFile(stored, '--algorithm=d-sum')
    expect(dSum).toEqual(resolveWith({ algorithm: 'd-sum' }))
    // The weight decay was chosen, although GT-Muon would have had the same.
    expect(dSum).toMatchObject({ learningRate: 0.08, algorithm: { beta: 0.9 }, weightDecay: 0.01 })
    expect(await ofFile(stored, '--model=vit')).toEqual(resolveWith({ model: 'vit' }))
  })

  it.each(['file', 'library', 'window.lab'])('also if it is edited, in %s', async (name) => {
    const edited = { ...stored, algorithm: { ...config.algorithm, id: 'd-sum' }, alpha: 1 }
    expect(await frontEnds[name](edited)).toEqual(resolveWith({ algorithm: 'd-sum', alpha: 1 }))
  })

  it('and without them, what differs from the recipes counts as chosen', async () => {
    expect(await ofFile(toStoredConfig(config), '--algorithm=d-sum')).toEqual(
      resolveWith({ algorithm: 'd-sum', weightDecay: undefined }),
    )
  })
})

it('a switch for one protection never turns the other off', async () => {
  const given = { algorithm: 'fedavg', privacy: { id: 'dp', noiseMultiplier: 3 } }
  const both = { id: 'secure-aggregation-and-dp', noiseMultiplier: 3, dpClipNorm: 10 }
  expect((await ofFile(given, '--secure-aggregation')).privacy).toEqual(both)
  expect((await ofFile(given, '--secure-aggregation', 'false')).privacy.id).toBe('dp')
  for (const name of ['library', 'sweep'])
    expect((await frontEnds[name]({ ...given, secureAggregation: true })).privacy).toEqual(both)
  expect(given.privacy.id).toBe('dp')
})

it.each(['flags', 'library', 'file', 'link', 'sweep'])(
  'a noise multiplier without differential privacy is refused in %s',
  async (name) => {
    await expect(frontEnds[name]({ noiseMultiplier: 2 })).rejects.toThrow(/noise-?multiplier/i)
  },
)

it('the library names a wrong setting as it was written, and refuses one that is given twice', async () => {
  await expect(frontEnds.library({ robustAggregation: 'mean' })).rejects.toThrow(
    /^robustAggregation: got "mean"; allowed: none/,
  )
  await expect(frontEnds.library({ secureAggregation: 'yes' })).rejects.toThrow(
    'secureAggregation: got "yes"; allowed: true, false',
  )
  await expect(frontEnds.library({ beta: 0.5, algorithm: { beta: 0.6 } })).rejects.toThrow(
    'algorithm.beta is the same setting',
  )
})

it('the backends webgpu and cpu print a hint to the faster ones', async () => {
  expect((await ofFlags('--backend', 'webgpu')).backend).toBe('webgpu')
  expect(process.stderr.write).toHaveBeenCalledWith(expect.stringContaining('--backend wgsl'))
})
