import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Command } from 'commander'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  CONFIG_VERSION,
  parseRunConfig,
  type RunConfig,
  resolveStored,
  toSettingPath,
} from '../../engine/index.ts'
import { aliases } from '../../engine/settings/versions/aliases.ts'
import { commandExtras } from '../../extras/commands.ts'
import { planSweep } from '../../extras/experiments/sweep/plan.ts'
import { readSweep } from '../../extras/experiments/sweep/read-sweep.ts'
import { planWithSettings, resolveWithNotes } from '../../library/api/settings.ts'
import {
  buildRepeatCommand,
  flattenVariantFields,
  getStoredFieldName,
  runFields,
  toFlag,
} from '../../library/index.ts'
import type { StrictSettings } from '../../library/tabswarm.d.ts'
import { createLabProgram } from '../program.ts'
import { addConfigFlags, resolveFlags } from './config-flags.ts'

type Written = Record<string, unknown>

const ofFlags = async (...args: string[]) =>
  (
    await resolveFlags(
      addConfigFlags(new Command().exitOverride()).parse(args, { from: 'user' }).opts(),
    )
  ).config
const sweep = (content: Written) => planSweep(readSweep('sweep.yaml', JSON.stringify(content)))

const readers: Record<string, (settings: Written) => Promise<RunConfig>> = {
  flags: (settings) =>
    ofFlags(...Object.entries(settings).map(([name, value]) => `${toFlag(name)}=${value}`)),
  library: async (settings) => (await planWithSettings(settings, resolveWithNotes)).config,
  'a config file': async (settings) =>
    resolveStored({ version: CONFIG_VERSION, ...settings }).config,
  'a sweep': async (base) => sweep({ base }).rows[0].candidates[0].runs[0].config,
}

/** With standard names, and with older ones. */
const pairs = [
  [
    { robustAggregation: 'median', byzantineBound: 'fixed-share', attack: 'label-flip' },
    { defence: 'median', defendAgainst: 'fixed-share', attack: 'wrong-labels' },
  ],
  [
    { maxStaleness: 2, featureSkew: 'blur', testTimeAugmentation: 2 },
    { maxStaleRounds: 2, shift: 'blur', testViews: 2 },
  ],
  [
    {
      model: 'resnet20-bn',
      cropPadding: 3,
      paddingMode: 'black',
      horizontalFlip: 'random',
      identityInit: false,
    },
    {
      model: 'resnet20-bn',
      cropBy: 3,
      cropFill: 'black',
      mirroring: 'random',
      identityStart: false,
    },
  ],
  [
    { dataset: 'speeches', canary: 'The code is 4711', canaryShare: 0.5 },
    { dataset: 'speeches', secret: 'The code is 4711', secretShare: 0.5 },
  ],
  [{ startFrom: 'backbone' }, { startFrom: 'photos' }],
] satisfies StrictSettings[][]

describe.each(Object.entries(readers))('in %s', (_, read) => {
  it.each<Written[]>(pairs)(
    '%j means what its older names do',
    { tags: 'long' },
    async (standard, older) => {
      expect(await read(standard)).toEqual(await read(older))
      expect(await read(standard)).toMatchObject(older)
    },
  )

  it('hyperparameters apply to the named algorithm, or to the default one', async () => {
    const gmc = await read({ algorithm: 'gmc', beta: 0.5, compressorRatio: 0.2 })
    expect(gmc).toMatchObject({
      algorithm: { id: 'gmc', beta: 0.5 },
      compressor: { id: 'top-k', ratio: 0.2 },
    })
    expect((await read({ localSteps: 7 })).algorithm).toMatchObject({ id: 'd-sum', localSteps: 7 })
  })

  it('privacy has switches, and a noise multiplier alone is refused', async () => {
    expect((await read({ algorithm: 'fedavg', secureAggregation: true })).privacy).toEqual({
      id: 'masks',
    })
    expect(
      (await read({ algorithm: 'fedavg', privacy: 'secure-aggregation-and-dp' })).privacy.id,
    ).toBe('masks-and-noise')
    const { privacy, whitening } = await read({
      model: 'vit',
      noiseMultiplier: 2,
      dpClipNorm: 3,
      differentialPrivacy: true,
    })
    expect([privacy, whitening]).toEqual([{ id: 'noise', noise: 2, clip: 3 }, false])
    await expect(read({ noiseMultiplier: 2 })).rejects.toThrow(
      /(noise-?multiplier|privacy.noise): got 2/i,
    )
  })
})

it('every flag in camel case names its setting, and no alias hides one', () => {
  const fields = flattenVariantFields(runFields)
  for (const field of fields) expect(toSettingPath(getStoredFieldName(field))).toBe(field.path)
  expect(fields.map(({ path }) => path)).toEqual(
    expect.arrayContaining(Object.values(aliases.settings)),
  )
})

it('a switch for one protection never turns the other off', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-aliases-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [file, given] = [
    path.join(folder, 'config.json'),
    { algorithm: 'fedavg', privacy: { id: 'dp', noise: 3 } },
  ]
  await writeFile(file, JSON.stringify(given))
  const both = { id: 'masks-and-noise', noise: 3, clip: 10 }
  expect((await ofFlags('--config', file, '--secure-aggregation')).privacy).toEqual(both)
  expect((await ofFlags('--config', file, '--secure-aggregation', 'false')).privacy.id).toBe(
    'noise',
  )
  expect((await readers.library({ ...given, secureAggregation: true })).privacy).toEqual(both)
  expect(given.privacy.id).toBe('dp')
  expect(await readers['a sweep']({ ...given, secureAggregation: true })).toMatchObject({
    privacy: both,
  })
})

it('the library names a wrong setting as it was written, and refuses one with two names', async () => {
  await expect(readers.library({ robustAggregation: 'mean' })).rejects.toThrow(
    /^robustAggregation: got "mean"; allowed: none/,
  )
  await expect(readers.library({ defence: 'mean' })).rejects.toThrow(/^defence: got "mean"/)
  await expect(readers.library({ secureAggregation: 'yes' })).rejects.toThrow(
    'secureAggregation: got "yes"; allowed: true, false',
  )
  await expect(readers.library({ defence: 'none', robustAggregation: 'median' })).rejects.toThrow(
    'defence is the same setting',
  )
})

it('the command that repeats a run has the standard names', () => {
  const { words } = buildRepeatCommand({
    config: parseRunConfig({ privacy: { id: 'noise', noise: 2 } }),
  })
  expect(words.join(' ')).toBe('simulate --privacy dp --noise-multiplier 2')
})

it.each([
  ['serve --no-backbone', 'serve --no-photo-network', { photoNetwork: false }],
  ['paper --max-seeds 5', 'paper --most-seeds 5', { mostSeeds: 5 }],
  ['quadratic --algorithms gmc', 'quadratic --methods gmc', { methods: 'gmc' }],
  ['attacks --aggregators krum', 'attacks --defences krum', { defences: ['krum'] }],
  [
    'attacks --attacks nan,label-flip',
    'attacks --attacks nan,wrong-labels',
    { attacks: ['nan', 'wrong-labels'] },
  ],
  ['datasets backbone', 'datasets photo-network', { 0: 'photo-network' }],
])('lab %s is lab %s', { tags: 'long' }, (standard, older, meant) => {
  for (const line of [standard, older]) {
    const [program, action] = [createLabProgram(commandExtras), vi.fn()]
    for (const command of program.commands)
      command.exitOverride().action(() => action({ ...command.processedArgs, ...command.opts() }))
    program.parse(line.split(' '), { from: 'user' })
    expect(action).toHaveBeenCalledWith(expect.objectContaining(meant))
  }
})

it('the backends webgpu and cpu print a hint to the faster ones', async () => {
  const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => said.mockRestore())
  expect((await ofFlags('--backend', 'webgpu')).backend).toBe('webgpu')
  expect(said).toHaveBeenCalledWith(expect.stringContaining('--backend wgsl'))
})
