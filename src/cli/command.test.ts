// @module-tag long

import { execFileSync } from 'node:child_process'
import { Command } from 'commander'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { simulate } from '../cluster/index.ts'
import {
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfig,
  resolveConfig,
} from '../engine/index.ts'
import { listOverlongPeriods } from '../engine/settings/periods.ts'
import {
  buildRepeatCommand,
  checkDraft,
  type Draft,
  type FieldSpec,
  flattenVariantFields,
  formatRepeatCommand,
  isFieldShown,
  type PastRun,
  runFields,
  toDraft,
} from '../library/index.ts'
import { addConfigFlags, resolveFlags } from './flags/config-flags.ts'

/**
 * The words that PowerShell makes of a command: each kind of quotes ends at the next one of its
 * kind.
 */
function wordsInPowerShell(command: string): string[] {
  const word = /(?:['‘’‚‛][^'‘’‚‛]*['‘’‚‛]|["“”„][^"“”„$`]*["“”„]|[^\s'‘’‚‛"“”„$`;|&(){},])+/gu
  expect(command.replace(word, '').trim(), 'outside of all words').toBe('')
  const words = command.match(word) ?? []
  for (const one of words)
    expect(one, 'a word that begins with a quote ends with it').toMatch(/^[\w.-]/)
  return words.map((one) =>
    one.replace(
      /['‘’‚‛]([^'‘’‚‛]*)['‘’‚‛]|["“”„]([^"“”„]*)["“”„]/gu,
      (_, single, double) => single ?? double,
    ),
  )
}

/** What a shell passes on for each of these commands. */
const wordsInBash = (commands: readonly string[]): string[][] => {
  const script = commands.map((command) => `printf '%s\\0' ${command}; printf '\\n\\0'`).join('\n')
  const output = execFileSync('bash', ['-c', script], { encoding: 'utf8', maxBuffer: 1e8 })
  return output
    .split('\n\0')
    .slice(0, -1)
    .map((words) => words.split('\0').slice(0, -1))
}

async function configOf([lab, simulate, ...args]: string[]): Promise<RunConfig> {
  expect([lab, simulate]).toEqual(['lab', 'simulate'])
  const command = addConfigFlags(new Command('simulate').exitOverride())
  // People's pictures, texts and tables are in files on the command line.
  const flags = args.map(
    (arg) =>
      ({ 'folder:PATH': 'own', 'texts:PATH': 'own-texts', 'table:PATH': 'own-table' })[arg] ?? arg,
  )
  command.parse(flags, { from: 'user' })
  return (await resolveFlags(command.opts())).config
}

function valueFor(field: FieldSpec): fc.Arbitrary<string | boolean> {
  if (field.kind === 'switch') return fc.boolean()
  if (field.kind === 'choice' || field.kind === 'variant') return fc.constantFrom(...field.options)
  if (field.kind === 'names')
    return fc
      .array(fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }), {
        minLength: 2,
        maxLength: 5,
      })
      .map((names) => names.join(', '))
  if (field.kind === 'lines')
    return fc.constantFrom(
      'x = x - eta g',
      "m = 0.9 m + g\nx = x' # ‘it’ isn't\nx' = mix(x - eta m)",
    )
  if (field.kind === 'text') return fc.constantFrom('none', 'Ana’s "code" isn’t $HOME, it is 4711')
  const { min = 0.001, max = 1_000, integer } = field
  return integer
    ? fc.integer({ min, max: Math.min(max, 1_000) }).map(String)
    : fc.double({ min, max: Math.min(max, min + 0.9), noNaN: true }).map(String)
}

/**
 * Settings that somebody may have chosen: some of all fields, without those that do not go
 * together.
 */
const configs = fc
  .record(
    Object.fromEntries(
      flattenVariantFields(runFields).map((field) => [field.path, valueFor(field)]),
    ),
    {
      requiredKeys: ['algorithm.id', 'dataset'],
    },
  )
  .map((typed) => {
    let draft: Draft = typed as Draft
    for (;;) {
      const { config, issues } = checkDraft(draft)
      // The form only notes a period that is longer than the run, which commands refuse.
      const overlong = config ? listOverlongPeriods(config).map(({ path }) => path) : []
      if (config && overlong.length === 0) return config
      const wrong = [...Object.keys(issues), ...overlong]
      const others = Object.entries(draft).filter(([path]) => !wrong.includes(path))
      draft = others.length < Object.keys(draft).length ? Object.fromEntries(others) : {}
    }
  })

const copied = (config: RunConfig, ...backends: ({ name: 'wgsl' | 'simd' } | null)[]) =>
  formatRepeatCommand(buildRepeatCommand({ config, backends }), 'lab')

/** The settings that matter in a simulation. */
function effective(config: RunConfig): Draft {
  const draft = toDraft(config)
  return Object.fromEntries(
    Object.entries(draft).filter(([path]) => isFieldShown(path, draft, true)),
  )
}

// On Windows, `bash` may be the launcher of WSL.
it.skipIf(process.platform === 'win32')(
  'a copied command resolves to the same run in every shell',
  async () => {
    const runs = await fc.sample(configs, { numRuns: 25, seed: 7 })
    const commands = runs.map((config) =>
      formatRepeatCommand(buildRepeatCommand({ config }, { evaluations: true }), 'lab'),
    )
    const inBash = wordsInBash(commands)
    for (const [i, config] of runs.entries()) {
      expect(effective(await configOf(inBash[i])), commands[i]).toEqual(effective(config))
      expect(wordsInPowerShell(commands[i])).toEqual(inBash[i])
    }
    expect(new Set(runs.flatMap((config) => config.algorithm.id)).size).toBeGreaterThan(10)
  },
)

it('the command has as few flags as possible, and names the backend that auto has chosen', () => {
  const config = parseRunConfig({ algorithm: { id: 'gt-dsum' } })
  expect(copied(config)).toBe('lab simulate --algorithm gt-dsum')
  expect(copied(parseRunConfig({ augment: false, epochs: 2 }))).toBe(
    'lab simulate --epochs 2 --augment false',
  )
  expect(copied(config, { name: 'simd' }, { name: 'simd' })).toBe(
    'lab simulate --algorithm gt-dsum --backend simd',
  )
  expect(copied(config, { name: 'wgsl' }, { name: 'wgsl' })).toBe(
    'lab simulate --algorithm gt-dsum --backend wgsl',
  )
  expect(copied(config, { name: 'wgsl' }, null)).toBe('lab simulate --algorithm gt-dsum')
  const fast = checkDraft({
    recipe: 'fast',
    dataset: 'cifar10',
    steps: '16',
    model: 'fast-wide-bn',
  }).config as RunConfig
  expect(copied(fast)).toBe('lab simulate --dataset cifar10 --model fast-wide-bn --steps 16')
  expect(copied(resolveConfig({ recipe: 'cifar10-resnet20', algorithm: 'd-sum' }).config)).toBe(
    'lab simulate --recipe cifar10-resnet20 --algorithm d-sum',
  )
  expect(copied(parseRunConfig({ dataset: 'cifar10', model: 'vit' }))).toBe(
    'lab simulate --dataset cifar10 --model vit',
  )
  expect(copied(parseRunConfig({ startFrom: 'backbone' }))).toBe(
    'lab simulate --train-images 10000 --test-images 500 --start-from backbone',
  )
  const names = resolveConfig({ dataset: 'own', classNames: ['Ana’s', "Bo's $(cat)"] }).config
  expect(copied(names)).toBe(
    `lab simulate --dataset folder:PATH --class-names='Ana'"’"'s, Bo'"'"'s $(cat)'`,
  )
})

it('the command omits only settings on which the model does not depend', async () => {
  const small = {
    workers: 3,
    trainImages: 60,
    testImages: 10,
    steps: 10,
    batchSize: 4,
    backend: 'simd',
  }
  const config = parseRunConfig({
    ...small,
    partition: 'iid',
    alpha: 0.1,
    evaluateEvery: 3,
    evaluateAveraged: 'always',
    links: 'direct',
  })
  const command = copied(config)
  expect(command).toBe(
    'lab simulate --train-images 60 --test-images 10 --partition iid --workers 3 --steps 10 --batch-size 4 --backend simd',
  )
  const resultOf = async (config: RunConfig) =>
    (
      await simulate({
        run: 'repeated',
        config,
        backend: await openBackend(await chooseBackend(config.backend)),
      })
    ).summary
  const [first, again] = [
    await resultOf(config),
    await resultOf(await configOf(command.split(' '))),
  ]
  expect(first.parametersSha256).toMatch(/^[0-9a-f]{64}$/)
  expect(again.parametersSha256).toBe(first.parametersSha256)
  expect(again.accuracy).toEqual(first.accuracy)
})

it('adds a note if the command alone cannot repeat the run', () => {
  const noteOn = (input: object, run: Omit<PastRun, 'config'> = {}) =>
    buildRepeatCommand({ config: parseRunConfig(input), ...run }).note
  expect(noteOn({})).toBeNull()
  expect(noteOn({ dataset: 'own', classNames: ['cat', 'dog'] })).toMatch(
    /none of the images.* PATH/,
  )
  expect(
    formatRepeatCommand(
      buildRepeatCommand({ config: parseRunConfig({}), from: 'my model.safetensors' }),
    ),
  ).toBe("node scripts/lab.mjs simulate --from='my model.safetensors'")
  expect(noteOn({}, { from: 'model.safetensors' })).toMatch(
    /began with the trained model model.safetensors/,
  )
  expect(noteOn({}, { seats: [{ lost: false }, { lost: true }] })).toMatch(/A worker left/)
  expect(noteOn({}, { backends: [{ name: 'simd' }, { name: 'wgsl' }] })).toMatch(/simd, wgsl/)
  const config = { ...parseRunConfig({}), alpha: 1e-9 }
  expect(buildRepeatCommand({ config })).toEqual({
    words: ['simulate', '--alpha', '1e-9'],
    note: expect.stringMatching(/refuses .* --alpha: got /),
  })
})

it('says so if an earlier trainer has computed the run that it repeats', () => {
  const config = { ...parseRunConfig({ algorithm: 'gt-muon' }), earlierTrainer: true as const }
  expect(buildRepeatCommand({ config })).toEqual({
    words: ['simulate', '--algorithm', 'gt-muon'],
    note: expect.stringContaining('earlier trainer'),
  })
})
