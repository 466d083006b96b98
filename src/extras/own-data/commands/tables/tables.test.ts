// @module-tag long

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { createSimulateCommand } from '../../../../cli/commands/simulate.ts'
import type { RunStart } from '../../../../cli/extras.ts'
import { buildTableRecipe, parseRunConfig, parseTableLayout } from '../../../../engine/index.ts'
import { buildRepeatCommand, formatRepeatSweep } from '../../../../library/index.ts'
import { commandExtras } from '../../../commands.ts'
import { attachUserData } from '../../../experiments/commands/sweep/user-data.ts'
import { listSweepMethods } from '../../../experiments/figures/methods.ts'
import { listPlanKeys, planSweep } from '../../../experiments/sweep/plan.ts'
import { readSweep } from '../../../experiments/sweep/read-sweep.ts'
import { runRecordSchema } from '../../../experiments/sweep/sweep-summary.ts'
import { buildSweepTable } from '../../../experiments/sweep/table.ts'
import type { RunRecord } from '../../../experiments/sweep/tuning.ts'
import { formatFullTable } from '../../../experiments/table/text.ts'
import { agreeOnLayoutLocally } from '../../pipeline/table-source.ts'
import { encodeTable } from '../../tables/encode.ts'
import { exampleTables } from '../../tables/examples.ts'
import { dropNotation } from '../../tables/notation.ts'
import { readTable } from '../../tables/read/index.ts'
import { prepareRunFromFlags } from '../user-data.fixture.ts'
import { openTableDataset } from './table-dataset.ts'

const root = mkdtempSync(path.join(tmpdir(), 'tabswarm-tables-'))
afterAll(() => rmSync(root, { recursive: true }))

function file(name: string, lines: readonly string[]): string {
  const place = path.join(root, name)
  mkdirSync(path.dirname(place), { recursive: true })
  writeFileSync(place, lines.join('\n'))
  return place
}

const [header, ...patients] = (await (await exampleTables[0].loadFile()).text()).trim().split('\n')
const ownLines = ['City', 'Hillside', 'Lakeview'].map((name) => [
  header,
  ...patients.filter((line) => line.includes(`,${name},`)),
])
const own = ownLines.map((lines, i) => file(`own/${i + 9}.csv`, lines))
const whole = file('whole.csv', [header, ...patients])

async function planned(place: string, flags: Record<string, unknown> = {}, earlier?: RunStart) {
  const { config, shards, notes, source } = await prepareRunFromFlags(
    { dataset: `table:${place}`, ...flags },
    earlier,
  )
  return { config, shards, lines: notes.slice(source.notes.length) }
}
const label = 'readmitted'

it('gives the settings and rows that tabs would have: from files, a folder, a column of owners and the example', async () => {
  const tables = await Promise.all(
    ownLines.map((lines) => readTable(new Blob([lines.join('\n')]), 'tab')),
  )
  const { layout } = agreeOnLayoutLocally(tables, { label })
  const inTabs = {
    config: parseRunConfig(buildTableRecipe(layout, 3)),
    shards: tables.map((table) => encodeTable(table, layout)),
    lines: [],
  }
  expect(await planned(own.join(','), { label })).toEqual(inTabs)
  expect(await planned(path.join(root, 'own'), { label: 'READMITTED' })).toEqual(inTabs)
  expect(await planned(whole, { label, owners: 'hospital' })).toEqual(inTabs)
  expect(await planned('hospitals')).toEqual(inTabs)
  expect((await planned(own.toReversed().join(','), { label })).shards).toEqual(
    inTabs.shards.toReversed(),
  )
})

it.each([
  [{ owners: undefined }, 4, 'dirichlet', 1],
  [{ partition: 'iid', workers: '6' }, 6, 'iid', 3],
  [{ workers: '2' }, 2, 'owners', 0],
  [{ owners: 'No.' }, 4, 'owners', 0],
])('partitions the rows with %j', async (flags, workers, partition, rest) => {
  const { config, shards, lines } = await planned(whole, { label, owners: 'hospital', ...flags })
  expect(config).toMatchObject({ workers, partition })
  expect([shards.length, shards.flatMap(({ labels }) => [...labels]).length]).toEqual([
    workers,
    patients.length - rest,
  ])
  expect(lines.filter((line) => line.startsWith('Left out'))).toEqual(
    rest > 0 ? [`Left out ${rest} of the rows, which the partition gives to no worker.`] : [],
  )
})

it.each([
  { algorithm: 'd-sum' },
  { algorithm: 'gmc', compressor: 'top-k' },
  { robustAggregation: 'median' },
])('turns off the default secure aggregation for %j', async (flags) => {
  const { config, lines } = await planned('hospitals', flags)
  expect([config.privacy.id, ...lines]).toEqual([
    'none',
    expect.stringContaining('Secure aggregation is off'),
  ])
  await expect(planned('hospitals', { ...flags, privacy: 'secure-aggregation' })).rejects.toThrow(
    'allowed with',
  )
})

it.each([
  [
    whole,
    {},
    /--label: expected the column to predict; allowed: No\., hospital, .* Did you mean readmitted\?/,
  ],
  [
    whole,
    { label: 'readmited' },
    /--label: got "readmited"; allowed: .* Did you mean readmitted\?/,
  ],
  [whole, { label, ignore: 'sex,glucos' }, /--ignore: got "glucos".* Did you mean glucose\?/],
  [whole, { label, owners: label }, /--owners: got "readmitted", which is the column to predict/],
  [whole, { label, predict: 'number' }, /cannot be predicted as a number/],
  [whole, { label, predict: 'clas' }, /--predict: got "clas"; allowed: class, number/],
  [whole, { label, partition: 'owners' }, /nothing says whose these rows are/],
  [own.join(','), { label, owners: 'hospital' }, /allowed only with a single table/],
  ['hospitals', { workers: '4' }, /--workers: got 4; allowed: at most 3/],
  ['hospital', {}, /there is no table "hospital".* Did you mean hospitals\?/],
])('refuses mistake %#', async (place, flags, message) => {
  await expect(planned(place, flags)).rejects.toThrow(message)
})

it('refuses the flags of tables with other data', async () => {
  await expect(openTableDataset({ dataset: 'shapes10', label })).rejects.toThrow(
    '--label: got "readmitted"; allowed only with --dataset table:',
  )
})

describe('a run that is repeated', () => {
  const flags = { label: 'days in hospital', ignore: 'sex, age', algorithm: 'd-sum', seed: '5' }

  it.each([{}, { partition: 'dirichlet', workers: '5' }])(
    'is reproduced by the command and the sweep that the dashboard shows, with %j',
    async (more) => {
      const { config, shards } = await planned('hospitals', { ...flags, ...more })
      const { words } = buildRepeatCommand({ config }, { evaluations: true })
      const command = createSimulateCommand(commandExtras)
      command.parseOptions(words.slice(1))
      const { dataset, ...shown } = command.opts()
      expect([dataset, words.join(' ').includes('deviation')]).toEqual(['table:PATH', false])
      expect(await planned(own.join(','), shown)).toMatchObject({ config, shards })

      const sweep = await attachUserData(
        readSweep('s.yaml', formatRepeatSweep({ config }).replace('PATH', 'hospitals')),
      )
      const last = planSweep(sweep).rows[0].candidates[0].runs[2].config
      expect([last, (await sweep.data?.partitionFor(last))?.shards]).toEqual([config, shards])
    },
  )

  it('takes its columns from --config', async () => {
    const { config, shards } = await planned('hospitals', flags)
    expect(
      await planned(own.join(','), { config: file('config.json', [JSON.stringify(config)]) }),
    ).toMatchObject({ config, shards })
  })

  it('is only resumed with the same rows', async () => {
    const { config } = await planned('hospitals', flags)
    const resume = (files: string[]) =>
      openTableDataset({ dataset: `table:${files}`, resume: 'run' }, {
        resumedRun: { checkpoint: { config } },
      } as RunStart)
    expect((await resume(own))?.derivedSettings).toEqual({ table: config.table })
    await expect(resume(own.slice(1))).rejects.toThrow('the run began with other rows')
  })
})

describe('a run with differential privacy', () => {
  it('is resumed with its own noisy layout', async () => {
    const { config } = await planned('hospitals', { differentialPrivacy: true })
    expect(JSON.parse(config.table).noise).toEqual({ rho: 0.21, isPublic: false })
    const files = await openTableDataset({ dataset: 'table:hospitals', resume: 'run' }, {
      resumedRun: { checkpoint: { config } },
    } as RunStart)
    expect(files?.derivedSettings).toEqual({ table: config.table })
  })

  it('has a noisy layout in a sweep, and the same key whenever that is planned', async () => {
    const text = 'base: { dataset: "table:hospitals" }\naxes: { privacy: [none, dp] }'
    const plan = async () =>
      planSweep(await attachUserData(readSweep('s.yaml', text))).rows.map(
        ({ candidates }) => candidates[0].runs[0],
      )
    const [first, second] = [await plan(), await plan()]
    expect(first.map(({ config }) => JSON.parse(config.table).noise?.rho)).toEqual([
      undefined,
      0.21,
    ])
    expect(first[1].config.table).not.toBe(second[1].config.table)
    expect(first.map(({ key }) => key)).toEqual(second.map(({ key }) => key))
  })
})

it('a sweep can partition the rows of three owners among more workers, and tunes on a validation set', async () => {
  const file =
    'base: { dataset: "table:hospitals", workers: 6 }\naxes: { partition: [iid, dirichlet] }\ntune: { learningRate: [0.1, 0.3] }'
  const { rows } = planSweep(await attachUserData(readSweep('s.yaml', file)))
  expect(
    rows.map(({ candidates: [{ trial, runs }] }) => [
      trial.config.heldOutImages,
      runs[0].config.heldOutImages,
    ]),
  ).toEqual([
    [38, 0],
    [38, 0],
  ])
})

it('a sweep of a regression tunes by R² and shows it, also where it is negative', async () => {
  const rows = Array.from(
    { length: 200 },
    (_, i) => `${(i * 37) % 101},${(i * 53) % 89},${((i * 37) % 101) * 1.5 + (i % 7)}`,
  )
  const table = file('prices.csv', ['size,age,price', ...rows])
  const text = `base: { dataset: "table:${table}", label: price, workers: 2, model: logistic, steps: 2 }\naxes: { seed: [1] }\ntune: { learningRate: [0.1, 0.3, 0.9] }`
  const plan = planSweep(await attachUserData(readSweep('s.yaml', text)))
  const [low, best, high] = plan.rows[0].candidates
  const record = (key: string, r2: number): [string, RunRecord] => [
    key,
    {
      key,
      status: 'finished',
      accuracy: { mean: r2, worst: r2, averaged: r2 },
      r2: { mean: r2, worst: r2, averaged: r2 },
    } as RunRecord,
  ]
  const trials = [record(low.trial.key, -2), record(best.trial.key, -1), record(high.trial.key, -3)]
  const found = buildSweepTable(plan, new Map([...trials, record(best.runs[0].key, -0.5)]))
  expect(found).toMatchObject([
    { tuned: { learningRate: 0.3 }, accuracy: { mean: -0.5 }, r2: { mean: -0.5 } },
  ])
  expect(runRecordSchema.shape.accuracy.parse(trials[0][1].accuracy)?.averaged).toBe(-2)
  const runs = [
    { ...record(best.runs[0].key, -0.5)[1], purpose: 'result', settings: {}, curve: [] },
  ]
  expect(formatFullTable(listSweepMethods({ table: found, runs }))).toMatch(/R² \(%\).*-50\.0/s)
})

it('a sweep says if some of its runs go without secure aggregation', async () => {
  const file = 'base: { dataset: "table:hospitals" }\naxes: { algorithm: [fedavg, d-sum] }'
  expect(planSweep(await attachUserData(readSweep('s.yaml', file))).notes).toEqual([
    expect.stringMatching(/^Secure aggregation is off.*D-SUM/),
  ])
})

it('a sweep does not reuse results that had other owners, and names the line of a wrong column', async () => {
  const keys = async (base: string) =>
    listPlanKeys(
      planSweep(
        await attachUserData(
          readSweep('s.yaml', `base: { dataset: "table:${base}", label: ${label} }`),
        ),
      ),
    )
  expect(await keys(`${own}`)).toEqual(await keys('hospitals'))
  expect(await keys(`${own}`)).not.toEqual(await keys(`${own.toReversed()}`))
  await expect(
    attachUserData(readSweep('s.yaml', 'base:\n  dataset: table:wine\n  ignore: [hue, ahs]')),
  ).rejects.toThrow(/s\.yaml:3:3 base\.ignore: got "ahs"/)
  expect(() => readSweep('s.yaml', 'axes: { dataset: [table:wine] }')).toThrow(
    'a sweep can have one source',
  )
})

it('repeats the missing codes of a run, and resumes one whose layout has no notation', async () => {
  const rows = Array.from(
    { length: 60 },
    (_, i) => `${i % 2 ? `${i}%` : i / 100},${i % 7},${i % 3}`,
  )
  const table = file('shares.csv', ['share,days,grade', ...rows])
  const { config } = await planned(table, { label: 'grade', missing: '-1,6' })
  expect(parseTableLayout(config.table)?.missing).toEqual(['-1', '6'])
  expect(buildRepeatCommand({ config }).words).toContain('--missing=-1, 6')
  const resume = (layout: string) =>
    openTableDataset({ dataset: `table:${table}` }, {
      resumedRun: { checkpoint: { config: { ...config, table: layout } } },
    } as RunStart)
  expect((await resume(config.table))?.derivedSettings).toEqual({ table: config.table })

  // Release 0.5.0 took 5% for 5, and 0.04 for 0.04.
  const asWritten = file('as-written.csv', [
    'share,days,grade',
    ...rows.map((row) => row.replace('%', '')),
  ])
  const earlierLayout = dropNotation((await planned(asWritten, { label: 'grade' })).config.table)
  expect(dropNotation(String((await resume(earlierLayout))?.derivedSettings.table))).toBe(
    earlierLayout,
  )
})

it('trains, reports its results, continues from the model, predicts rows, and runs a sweep', {
  timeout: 240_000,
}, () => {
  const lab = (...words: string[]) =>
    spawnSync(process.execPath, ['scripts/lab.mjs', ...words], { encoding: 'utf8' })
  const out = path.join(root, 'results')
  const lacking = file(
    'lacking.csv',
    ownLines[2].map((line, i) => (i === 0 ? line.replace('sex', 'gender') : line)),
  )
  const first = lab(
    'simulate',
    '--dataset',
    `table:${[own[0], own[1], lacking]}`,
    '--label',
    label,
    '--threads',
    '1',
    '--out',
    out,
  )
  expect(first.stderr).toContain(
    `Not used: gender, which is in the table of ${lacking}, but not in that of ${own[0]} and ${own[1]}.`,
  )
  expect(first.stderr).toContain('Not used: No., which seems to number the rows.')
  const [, reported] = /averaged model ([\d.]+) %/.exec(first.stdout) ?? []
  const [, right, guessed] =
    /set aside, ([\d.]+) % are right; always guessing the commonest class: ([\d.]+) %/.exec(
      first.stdout,
    ) ?? []
  expect(Number(right)).toBeCloseTo(Number(reported), 0)
  expect(Number(right)).toBeGreaterThan(Number(guessed) + 20)
  // Several columns matter about equally, so their order depends on the test rows.
  expect(first.stdout).toMatch(/relies most on: .*diagnosis \d+ %/)

  const model = path.join(out, readdirSync(out)[0], 'model.safetensors')
  const further = lab(
    'simulate',
    '--dataset',
    `table:${own[0]}`,
    '--from',
    model,
    '--workers',
    '1',
    '--steps',
    '5',
    '--json',
    '--out',
    out,
  )
  const { config, accuracy } = JSON.parse(further.stdout)
  expect([parseTableLayout(config.table)?.rows, accuracy.averaged > 0.8]).toEqual([
    patients.length,
    true,
  ])

  const rows = file('new.csv', [
    'Age;Diagnosis;creatinine',
    '90;HEART;1,9',
    '30;fracture;0,7',
    '60;gout;',
  ])
  const answered = lab('predict', model, rows, '--json')
  expect(
    answered.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  ).toMatchObject([{ row: 1, class: 'yes' }, { row: 2, class: 'no' }, { row: 3 }])
  expect(answered.stderr).toMatch(
    /In diagnosis, these are new to the model, and count as unknown: gout/,
  )
  expect(lab('predict', model, file('other.csv', ['a,b', '1,2'])).stderr).toContain(
    'has none of the columns that the model learned from',
  )

  const onnx = path.join(root, 'model.onnx')
  expect([lab('export', model, '--onnx', onnx).stderr, existsSync(onnx)]).toEqual(['', true])

  const sweep = file('sweep.yaml', [
    'base: { dataset: "table:wine", steps: 50 }',
    'axes: { algorithm: [fedavgm, d-sum] }',
  ])
  expect(lab('sweep', sweep, '--threads', '1', '--out', path.join(root, 'sweep')).stdout).toMatch(
    /FedAvgM +\| (9\d|100).*\n\| D-SUM +\| (9\d|100)/,
  )
})
