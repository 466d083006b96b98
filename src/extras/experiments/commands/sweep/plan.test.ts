// @module-tag long

import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parse } from 'csv-parse/sync'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { countTrainedExamples } from '../../../../cluster/index.ts'
import { parseRunConfig, type RunConfigInput } from '../../../../engine/index.ts'
import { formatRepeatSweep } from '../../../../library/index.ts'
import { listPlanKeys, planSweep } from '../../sweep/plan.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import { computeRunKey } from '../../sweep/run-key.ts'
import { buildSweepTable, estimateMean, formatRowSettings } from '../../sweep/table.ts'
import { countRuns, findBestCandidate, type RunRecord } from '../../sweep/tuning.ts'
import { formatRunsCsv } from '../../table/csv.ts'
import { readSweepFile } from './read.ts'

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-plan-'))
})
afterAll(() => rm(folder, { recursive: true, force: true }))

async function planned(text: string): Promise<SweepPlan> {
  const file = path.join(folder, 'sweep.yaml')
  await writeFile(file, text)
  return planSweep(await readSweepFile(file))
}

it('names a typed rule in one line', () => {
  const rule = 'm = g\nevery 4 steps:\n  x = mix(x)\n'
  expect(formatRowSettings({ 'algorithm.rule': rule, alpha: 1 })).toBe(
    'algorithm.rule m = g, every 4 steps: x = mix(x), alpha 1',
  )
})

describe('the numbers of a typed rule', () => {
  const base =
    'base: { algorithm: own-rule, algorithm.rule: "m = beta m + g, x = mix(x - eta m), beta = 0.9" }\n'

  it('vary and are tuned like other settings', async () => {
    const plan = await planned(`${base}axes: { algorithm.rule.beta: [0.5, 0.9], seed: [1, 2] }`)
    expect(plan.rows.map(({ settings }) => settings)).toEqual([
      { 'algorithm.rule.beta': 0.5 },
      { 'algorithm.rule.beta': 0.9 },
    ])
    const [{ config }] = plan.rows[0].candidates[0].runs
    expect(config.algorithm).toEqual({
      id: 'own-rule',
      rule: 'm = beta m + g, x = mix(x - eta m), beta = 0.5',
    })

    const both = await planned(
      'axes: { algorithm.rule: ["x = x - a g, a=1", "x = x - a g - g, a=1"], algorithm.rule.a: [2, 3] }\nbase: { algorithm: own-rule }',
    )
    expect(both.rows.map(({ settings }) => Object.values(settings))).toEqual([
      ['x = x - a g', 2],
      ['x = x - a g', 3],
      ['x = x - a g - g', 2],
      ['x = x - a g - g', 3],
    ])

    const tuned = await planned(
      'axes: { algorithm: [own-rule, d-psgd] }\ntune: { algorithm.rule.K: [2, 8] }',
    )
    expect(tuned.rows.map(({ candidates }) => candidates.map(({ tuned }) => tuned))).toEqual([
      [{ 'algorithm.rule.K': 2 }, { 'algorithm.rule.K': 8 }],
      [{}],
    ])
  })

  it.each([
    [
      'gamma: [0.5]',
      'sweep.yaml:2:32 axes.algorithm.rule.gamma: the rule sets no such number; allowed: algorithm.rule.beta',
    ],
    ['beta: [high]', 'axes.algorithm.rule.beta: got "high"; allowed: numbers'],
    ['beta: [0,05]', 'axes.algorithm.rule.beta: got 0,05, which are two values here; write 0.05'],
  ])('are refused with their place if they are wrong: %s', async (axis, message) => {
    await expect(planned(`${base}axes: { algorithm.rule.${axis} }`)).rejects.toThrow(message)
  })
})

describe('a sweep', () => {
  it('has every combination, with tuning trials and then one run for each seed', {
    tags: 'long',
  }, async () => {
    const plan = await planned(`
      name: heterogeneity
      base: { dataset: cifar10, model: cnn, workers: 8, epochs: 20, schedule: cosine }
      axes: { algorithm: [d-sum, gt-dsum], alpha: [100, 1, 0.1], seed: [1, 2, 3, 4, 5] }
      tune: { learningRate: [0.005, 0.01, 0.02] }`)
    expect(plan.name).toBe('heterogeneity')
    expect(plan.rows.map(({ settings }) => settings)).toEqual(
      ['d-sum', 'gt-dsum'].flatMap((algorithm) =>
        [100, 1, 0.1].map((alpha) => ({ algorithm, alpha })),
      ),
    )
    expect(countRuns(plan)).toBe(6 * (3 + 5))
    const [{ candidates }] = plan.rows
    expect(candidates.map(({ tuned }) => tuned)).toEqual(
      [0.005, 0.01, 0.02].map((learningRate) => ({ learningRate })),
    )
    expect(candidates[1].trial.config).toMatchObject({
      learningRate: 0.01,
      seed: 1,
      heldOutImages: 5_000,
    })
    expect(candidates[1].runs.map(({ config }) => [config.seed, config.heldOutImages])).toEqual(
      [1, 2, 3, 4, 5].map((seed) => [seed, 0]),
    )
  })

  it('has no run twice where an algorithm has no use for an axis, and the same keys however it is written', async () => {
    const plan = await planned(`
      base: { trainImages: 640, workers: 2 }
      axes: { algorithm: [d-psgd, { id: d-sum, localSteps: 2 }, gmc], topology: [ring, complete], epochs: 2 }`)
    expect(plan.rows.map(({ settings }) => settings)).toEqual([
      { algorithm: 'd-psgd', topology: 'ring', epochs: 2 },
      { algorithm: 'd-psgd', topology: 'complete', epochs: 2 },
      { algorithm: 'd-sum', 'algorithm.localSteps': 2, topology: 'ring', epochs: 2 },
      { algorithm: 'd-sum', 'algorithm.localSteps': 2, topology: 'complete', epochs: 2 },
      { algorithm: 'gmc', epochs: 2 },
    ])
    const other = await planned(`
      axes: { algorithm: gmc }
      base: { steps: 20, trainImages: 640, workers: 2 }`)
    expect(other.rows[0].candidates[0].runs[0].key).toBe(plan.rows[4].candidates[0].runs[0].key)
  })

  it('reads numbers as users write them, and notes how it read ambiguous ones', async () => {
    const file = path.join(folder, 'numbers.yaml')
    await writeFile(
      file,
      'base: { learningRate: "0,005", trainImages: 10.000 }\naxes:\n  alpha: [&a 0.1, *a]\n  steps: 1 500',
    )
    const sweep = await readSweepFile(file).catch(({ message }) => message)
    expect(sweep).toMatch(/axes.alpha: got 0.1 twice/)
    await writeFile(
      file,
      'base:\n  learningRate:\u00a00,005\n  trainImages: 10.000\naxes:\n  steps: 1 500',
    )
    const { notes, ...others } = await readSweepFile(file)
    expect(planSweep({ notes, ...others }).rows[0].candidates[0].trial.config).toMatchObject({
      learningRate: 0.005,
      trainImages: 10,
      steps: 1_500,
    })
    expect(notes).toEqual([
      `${file}:3:3 base.trainImages: got "10.000", taken as 10; if you mean 10000, write 10000`,
    ])
  })

  it.each(['1-5', '1..5', '"1 – 5"', '1,2,3,4,5', '[1-3, 4, 5]', '{ values: [1, 2, 3, 4, 5] }'])(
    'has five seeds with “seed: %s”',
    async (seeds) => {
      const { rows } = await planned(`axes: { seed: ${seeds} }`)
      expect(rows[0].candidates[0].runs.map(({ config }) => config.seed)).toEqual([1, 2, 3, 4, 5])
    },
  )

  it.each([
    [
      'base: { learningRate: 0,05, trainImages: 1,000, seed: 3 }',
      { learningRate: 0.05, trainImages: 1_000, seed: 3 },
    ],
    [
      'base: { algorithm: { id: d-sum, s: 0,5 } }\naxes: { learningRate: 1,5e-3 }',
      { algorithm: { s: 0.5 }, learningRate: 0.0015 },
    ],
    [
      'base: { augment: no, float16: Yes, learningRate: 1e-3 }',
      { augment: false, float16: true, learningRate: 0.001 },
    ],
    ['base: { “model”: “cnn”, steps:\t3 }', { model: 'cnn', steps: 3 }],
  ])('has settings as people type them: %j', async (text, expected) => {
    expect((await planned(text)).rows[0].candidates[0].trial.config).toMatchObject(expected)
  })

  it.each([
    ['base: {\n', /sweep.yaml:2:1: is no YAML/],
    [
      'axis: {}',
      /sweep.yaml:1:1 axis: unknown part; allowed: name, version, base, rows, axes, tune, controls, trialLength. Did you mean axes\?$/,
    ],
    ['version: 99', /sweep.yaml:1:10 version: got 99; allowed: whole numbers, 1 to \d+$/],
    ['version: 12\naxes: { shift: [blur] }', /axes.shift: has been renamed; write featureSkew$/],
    [
      'version: 12\nbase: { drawVersion: 5 }',
      /base.drawVersion: has been removed; .*dirichletGroups/,
    ],
    [
      'version: 12\nbase: { attack: wrong-labels }',
      /base.attack: got "wrong-labels"; .*label-flip/,
    ],
    [
      'axes: { alhpa: [1, 2] }',
      /^[^\n]*sweep.yaml:1:9 axes.alhpa: unknown field. Did you mean alpha\?$/,
    ],
    [
      'axes: { seed: 1, 2 }',
      /sweep.yaml:1:18 axes.2: unknown field; a list has brackets, as in \[1, 2, 3\]$/,
    ],
    [
      'axes: { seed: { min: 1, max: 5 } }',
      /axes.seed: got { min: 1, max: 5 }; expected one value, or in axes a list such as \[1, 2, 3\]$/,
    ],
    [
      'axes: { seed: [1, 2, 1] }',
      /^[^\n]*sweep.yaml:1:22 axes.seed: got 1 twice; list each value once$/,
    ],
    ['base: { modle: cnn }', /sweep.yaml:1:9 base.modle: unknown field. Did you mean model\?$/],
    [
      'axes:\n  alpha: [1, -1]',
      /^[^\n]*sweep.yaml:2:14 axes.alpha: got -1; allowed: numbers, 0.001 to 1,000,000$/,
    ],
    [
      'axes: { topology: [ring, chian] }',
      /sweep.yaml:1:26 axes.topology: got "chian"; .*Did you mean chain\?$/,
    ],
    [
      'base: { algorithm: { id: d-sum, s: x } }',
      /sweep.yaml:1:33 base.algorithm.s: got "x"; allowed: /,
    ],
    ['base: { epochs: 2, steps: 3 }', /sweep.yaml:1:9 base.epochs: got 2, but steps says already/],
    [
      'base: { algorithm: d-psgd, algorithm.localSteps: 2 }',
      /sweep.yaml:1:28 base.algorithm.localSteps: got 2, but no algorithm of/,
    ],
    [
      'base:\n\tsteps: 3\n\tseed: 1',
      /sweep.yaml:2:1: is no YAML: this line begins with a tab, and only spaces may stand there$/,
    ],
    ['base: [1]', /base: got \[1\]; expected fields of a run/],
    [
      'axes: { learningRate: [0.1, 0.2] }\ntune: { learningRate: [0.01, 0.02] }',
      /sweep.yaml:2:9 tune.learningRate: learningRate is also in .*1:9 axes.learningRate; allowed: either/,
    ],
    [
      'axes: { algorithm: [{ id: d-sum, beta: 0.5 }, gt-dsum] }\ntune: { beta: [0.8, 0.9] }',
      /tune.beta: algorithm.beta is also in .* axes.algorithm;/,
    ],
    ['axes: { seed: [1, 2], seed: [2, 3] }', /axes.seed: got 2 twice/],
    ['base: { alpha: 1, alpha: 2 }', /sweep.yaml:1:19 base.alpha: stands here twice/],
    [
      'axes: { learningRate: [0,005, 0,01] }',
      /sweep.yaml:1:26 axes.learningRate: got 0,005, which are two values here; write 0.005/,
    ],
    [
      'axes: { alpha: [0,5, 0,25] }',
      /sweep.yaml:1:19 axes.alpha: got 0,5, which are two values here; write 0.5/,
    ],
    [
      'axes: { dropRate: [0,1, 0,2] }',
      /sweep.yaml:1:22 axes.dropRate: got 0,1, which are two values here; write 0.1/,
    ],
    ['base: { alpha: 1,000 }', /sweep.yaml:1:9 base.alpha: got "1,000"; it can mean 1 or 1000/],
    ['base: { dropRate: 50% }', /sweep.yaml:1:9 base.dropRate: got "50%"; write 0.5 for 50 %$/],
    [
      'base: { steps = 3, seed: 1 }',
      /sweep.yaml:1:9: got steps = 3; expected a colon instead of =: steps: 3$/,
    ],
    ['base: {steps:3}', /sweep.yaml:1:8: got steps:3; a space must follow the colon: steps: 3$/],
    [
      'base:{ steps: 3 }',
      /sweep.yaml:1:1: got base:{ steps; a space must follow the colon: base: { steps$/,
    ],
    [
      'base:\n  steps = 3\n  seed: 1',
      /^[^\n]*sweep.yaml:2:3: got steps = 3; expected a colon instead of =: steps: 3$/,
    ],
    [
      'base:\n  steps:3',
      /^[^\n]*sweep.yaml:2:3: got steps:3; a space must follow the colon: steps: 3$/,
    ],
    [
      'name = small\nbase: { seed: 1 }',
      /^[^\n]*sweep.yaml:1:1: got name = small; expected a colon instead of =: name: small$/,
    ],
    ['base: { augment: maybe }', /sweep.yaml:1:9 base.augment: got "maybe"; allowed: true, false/],
    ['base: { alpha: "1,000" }', /sweep.yaml:1:9 base.alpha: got "1,000"; it can mean 1 or 1000/],
  ])('is refused with the place in the file: %j', async (text, message) => {
    await expect(planned(text)).rejects.toThrow(message)
  })
})

it.each([
  ['is nested too deeply', () => `base: ${'['.repeat(50_000)}`],
  [
    'has 2000 aliases; at most 1000 are allowed',
    () => `base: &a { steps: 1 }\naxes: { algorithm: [${'*a,'.repeat(2_000)}] }`,
  ],
  ['has 250,007 bytes; at most 250,000 are read', () => `name: ${'x'.repeat(250_001)}`],
  [`${'x'.repeat(79)}…: unknown field`, () => `base: { ${'x'.repeat(500)}: 1 }`],
])('an oversized sweep says in one line that it %s', async (message, text) => {
  const problem = await planned(text()).then(
    () => '',
    (error: Error) => error.message,
  )
  expect(problem).toContain(message)
  expect(problem.length - folder.length).toBeLessThan(200)
})

describe('the table', () => {
  it('shows the trial that did best on held-out images, and the confidence interval of the mean', async () => {
    const plan = await planned('axes: { seed: [1, 2, 3] }\ntune: { learningRate: [0.1, 0.2, 0.3] }')
    const [row] = plan.rows
    const records = new Map<string, RunRecord>()
    const add = (key: string, averaged: number | null) =>
      records.set(key, {
        status: averaged === null ? 'failed' : 'finished',
        accuracy: averaged && { averaged, mean: 0.5 },
      } as RunRecord)
    add(row.candidates[0].trial.key, 0.4)
    add(row.candidates[1].trial.key, 0.6)
    expect(findBestCandidate(row, records)).toBeNull()
    add(row.candidates[2].trial.key, null)
    expect(findBestCandidate(row, records)).toBe(row.candidates[1])
    row.candidates[1].runs.forEach(({ key }, i) => add(key, [0.5, 0.6, 0.7][i]))
    const [{ tuned, finished, accuracy }] = buildSweepTable(plan, records)
    expect({ tuned, finished }).toEqual({ tuned: { learningRate: 0.2 }, finished: 3 })
    // 0.6 +- 4.3027 * 0.1 / sqrt(3)
    expect(accuracy?.mean).toBeCloseTo(0.6, 12)
    expect(accuracy?.interval?.[0]).toBeCloseTo(0.6 - 0.248414, 5)
  })

  it('is CSV that programs read, also with a typed rule in it', async () => {
    const rules = ['x = mix(x - eta g), K = 4', 'm = g\nx = x - "eta" m']
    const records = rules.map(
      (rule, i) =>
        ({ key: `run ${i}`, settings: { 'algorithm.rule': rule } }) as unknown as RunRecord,
    )
    const rows: Record<string, string>[] = parse(formatRunsCsv(records), { columns: true })
    expect(rows.map((row) => row['algorithm.rule'])).toEqual([rules[0], 'm = g, x = x - "eta" m'])
  })

  it('computes Student’s t beyond its table: 2.08596 for 20 degrees of freedom', () => {
    const values = Array.from({ length: 21 }, (_, i) => i % 3)
    const { mean, interval } = estimateMean(values) ?? {}
    const deviation = Math.sqrt(values.reduce((sum, value) => sum + (value - 1) ** 2, 0) / 20)
    expect(mean).toBe(1)
    expect((((interval?.[1] ?? 0) - 1) * Math.sqrt(21)) / deviation).toBeCloseTo(2.08596, 4)
  })
})

it('expects less work where some workers rest, which they do not in gossip', () => {
  const imagesWith = (id: 'fedavg' | 'd-psgd') =>
    countTrainedExamples(
      parseRunConfig({
        algorithm: { id },
        workers: 8,
        participation: 0.25,
        steps: 10,
        batchSize: 4,
      }),
    )
  expect([imagesWith('fedavg'), imagesWith('d-psgd')]).toEqual([80, 320])
})

it('estimates the work of the sampled clients only', () => {
  const many = {
    clients: 1_000,
    clientsPerRound: 50,
    localEpochs: 2,
    rounds: 30,
    trainImages: 50_000,
    algorithm: { id: 'fedavg' },
  }
  expect(countTrainedExamples(parseRunConfig(many))).toBe(30 * 50 * 2 * 50)
})

it.each([
  {},
  {
    seed: 7,
    alpha: 0.1,
    algorithm: { id: 'gmc', beta: 0.5 },
    compressor: { id: 'top-k', ratio: 0.02 },
    augment: false,
  },
  {
    algorithm: {
      id: 'own-rule',
      rule: 'm = beta m + g\nx = mix(x - eta m)\nbeta = 0.9 # name: "Mine": #1',
    },
  },
  { algorithm: { id: 'fedavg' }, clients: 20, clientsPerRound: 4, rounds: 3 },
] as const)('a sweep that was copied from a run has that run, and two more seeds: %j', (input) => {
  const config = parseRunConfig(input as RunConfigInput)
  const plan = planSweep(readSweep('copied.yaml', formatRepeatSweep({ config })))
  expect(countRuns(plan)).toBe(3)
  expect(listPlanKeys(plan)).toContain(computeRunKey(config))
})

it('a compressor for GMC leaves its baselines dense, with a note, while bits alone are for all', () => {
  const planned = (base: object) =>
    planSweep(
      readSweep('s', JSON.stringify({ base, axes: { algorithm: ['gmc', 'dmsgd', 'fedavg'] } })),
    )
  const bitsIn = ({ rows }: ReturnType<typeof planned>) =>
    rows.map(({ candidates }) => candidates[0].runs[0].config.valueBits)
  const named = planned({ compressor: 'block', valueBits: 8 })
  expect(bitsIn(named)).toEqual([8, 32, 32])
  expect(named.notes).toContain(
    'compressor block has no effect: algorithm fedavg sends without compression, unless compressUpdates is set.',
  )
  expect(bitsIn(planned({ valueBits: 8 }))).toEqual([8, 8, 8])
})

it('recipes can be an axis', () => {
  const { rows } = planSweep(readSweep('s', 'axes: { recipe: [cifar10-vit, cifar10-lora] }'))
  expect(
    rows.map(({ settings, candidates }) => [settings, candidates[0].runs[0].config.model]),
  ).toEqual([
    [{ recipe: 'cifar10-vit' }, 'vit'],
    [{ recipe: 'cifar10-lora' }, 'dinov2-small'],
  ])
})
