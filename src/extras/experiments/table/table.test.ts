import { expect, it } from 'vitest'
import { listSweepMethods } from '../figures/methods.ts'
import { planSweep } from '../sweep/plan.ts'
import { readSweep } from '../sweep/read-sweep.ts'
import { buildSweepTable, describeVariedSettings } from '../sweep/table.ts'
import { groupByCondition, parseConditionFlag } from './conditions.ts'
import { listTableCells } from './csv.ts'
import { formatFullTable, formatPaperLatex, formatPaperMarkdown } from './text.ts'

const plan = (text: string) => planSweep(readSweep('sweep.yaml', text))
const SWEEP = `
base: { workers: 4, megabytes: 2 }
rows:
  - { name: 'Top 1% of x_i & | more', algorithm: gmc }
  - { name: Short, rule: x = mix(x - eta g), steps: 20 }
axes: { alpha: [1, 0.1], seed: 1-3 }`

/** Seed s ends at 50 + s %, less 10 points in the second row, and has half of that at step 10. */
function listMethods() {
  const { rows } = plan(SWEEP)
  const runs = rows.flatMap(({ candidates }) =>
    candidates[0].runs.map(({ key, settings }) => {
      const accuracy = 0.5 + Number(settings.seed) / 100 - (settings.name === 'Short' ? 0.1 : 0)
      const curve = [1, 2].map((half) => ({
        step: 10 * half,
        epoch: half,
        accuracy: (accuracy * half) / 2,
        loss: 1,
        consensusDistance: 0,
        sentBytes: 4e6 * half,
        seconds: half,
      }))
      return {
        key,
        settings,
        purpose: 'result',
        status: 'finished',
        steps: 20,
        seconds: 2,
        curve,
        accuracy: { mean: accuracy, worst: accuracy, averaged: accuracy },
        sentBytes: { payload: 7e6, framing: 1e6, control: 5e6 },
        relativeCommunicationCost: 0.0123,
      }
    }),
  )
  return listSweepMethods({
    table: buildSweepTable({ rows }, new Map(runs.map((run) => [run.key, run]))),
    runs,
  })
}

it('gives each row its own settings, name and length, and controls the steps of the first', () => {
  const { rows } = plan(`${SWEEP}\ncontrols: [centralized]`)
  const configs = rows.map(({ candidates }) => candidates[0].runs[0].config)
  expect(rows[2].settings).toEqual({ name: 'Short', alpha: 1 })
  expect(configs[2]).toMatchObject({ algorithm: { id: 'own-rule' }, steps: 20, megabytes: 0 })
  expect(configs[0].steps).toBeGreaterThan(1_000)
  expect(configs[4]).toMatchObject({ workers: 1, steps: configs[0].steps })
})

it('compresses a row that asks for it, beside a row with another compressor', () => {
  const { rows } = plan(
    'rows: [{ algorithm: gmc, compressor: block }, { algorithm: d-sum, valueBits: 4 }]',
  )
  expect(rows[1].candidates[0].runs[0].config.valueBits).toBe(4)
})

it.each([
  ['rows: gmc', /rows: got gmc; expected a list/],
  ['rows: [{ name: A, seed: 1 }, { name: A, seed: 2 }]', /the name A twice/],
  ['rows: [{ name: A }, { name: B }]', /B is the same run/],
  [
    'rows: [{ name: A, alpha: 1 }]\naxes: { alpha: [1, 2] }',
    /alpha is also in sweep.yaml:1:7 rows/,
  ],
  ['rows: [{ name: A, stepz: 1 }]', /1:19 rows.stepz: unknown field/],
  ['rows: [{ name: A, steps: 5, megabytes: 1 }]', /steps says already/],
])('refuses %j', (text, message) => {
  expect(() => plan(text)).toThrow(message)
})

it('sets methods against conditions, with mean ± standard deviation and RCC', () => {
  const [header, , first, second] = formatPaperMarkdown(listMethods(), null)
    .split('\n')
    .map((line) => line.split(/ *(?<!\\)\| */).slice(1, -1))
  expect(header).toEqual([
    'Method',
    ...['alpha 1', 'alpha 0.1'].flatMap((name) =>
      ['Accuracy (%)', 'MB uploaded per worker', 'RCC (%)', 'Network', 'Steps'].map(
        (title) => `${name}: ${title}`,
      ),
    ),
  ])
  const cells = ['52.0 ± 1.0', '2.00', '1.23', expect.stringMatching(/server|all-/), '20']
  expect(first).toEqual([String.raw`Top 1% of x\_i \& \| more ‡`, ...cells, ...cells])
  expect(second.slice(0, 2)).toEqual(['Short', '42.0 ± 1.0'])
  const latex = formatPaperLatex(listMethods(), null)
  expect(latex).toContain(
    String.raw`Top 1\% of x\_i \& $|$ more $^\ddagger$ & 52.0 $\pm$ 1.0 & 2.00 & 1.23 & `,
  )
  expect(latex).toContain(String.raw`\multicolumn{5}{c}{alpha 0.1}`)
  expect(formatFullTable(listMethods())).toMatch(/Short, alpha 0.1 .* -10.0 \[-10.0, -10.0\]/)
})

it('gives the cost of a target only if every seed has reached it', () => {
  const methods = listMethods()
  expect(formatPaperMarkdown(methods, 0.25)).toMatch(
    /more .* 10 ± 0 .* 1.00 ± 0.00 .*\n.*Short .* 20 ± 0 .* 2.00 ± 0.00/,
  )
  expect(formatPaperMarkdown(methods, 0.52)).toMatch(/2 of 3 seeds.*\n.*not reached/)
  const [header, first] = listTableCells(methods, 0.52)
  expect(Object.fromEntries(header.map((name, i) => [name, first[i]]))).toMatchObject({
    deviation: expect.closeTo(0.01),
    uploadPerWorker: 2e6,
    sentBytes: 8e6,
    seedsAtTarget: 2,
    stepsToTarget: null,
  })
})

it('names the varied settings as the file does', () => {
  const described = describeVariedSettings(listMethods().map(({ row }) => row))
  expect(described).toBe('alpha 1 or 0.1')
})

it('keeps a setting that only a later row has before the columns that compare the rows', () => {
  const [first, second] = listMethods()
  const row = { ...second.row, settings: { ...second.row.settings, localSteps: 2 } }
  const [header] = listTableCells([first, { ...second, row }], null)
  expect(header.slice(header.indexOf('sentBytes')).slice(0, 3)).toEqual([
    'sentBytes',
    'localSteps',
    'method',
  ])
})

it('gives no difference between named rows with different data sets', () => {
  const [first, second] = listMethods().filter(({ row }) => row.settings.alpha === 1)
  expect(formatFullTable([first, second])).toContain('-10.0 [')
  const other = { ...second, config: { ...second.config, dataset: 'cifar100' } }
  expect(formatFullTable([first, other])).not.toContain('-10.0 [')
})

it('has a column for each topology, in which an all-reduce takes part too, or for any other axis', () => {
  const { rows } = plan(
    'axes: { algorithm: [d-sum, dmsgd], topology: [ring, complete], learningRate: [0.1] }',
  )
  const methods = listSweepMethods({ table: buildSweepTable({ rows }, new Map()), runs: [] })
  const describeGroups = (axes?: string) =>
    groupByCondition(methods, parseConditionFlag('--columns', axes, methods)).map(
      ({ name, methods }) =>
        `${name}: ${[...methods.keys()].map((one) => one.split(/[ ,]/)[0]).join(' and ')}`,
    )
  expect(describeGroups()).toEqual([
    'topology ring: D-SUM and DMSGD',
    'topology complete: D-SUM and DMSGD',
  ])
  expect(describeGroups('algorithm')).toHaveLength(2)
  expect(describeGroups('none')).toEqual([': D-SUM and D-SUM and DMSGD'])
  expect(() => describeGroups('beta')).toThrow('--columns: got "beta"; allowed: none, algorithm')
  expect(formatPaperMarkdown(methods, null)).toMatch(
    /ring: Network.*ring: Steps.*D-SUM.* ‡ .*gossip.*all-gather.*‡ A reconstruction/s,
  )
})

it('continues a table that is wider than the terminal below', () => {
  const lines = formatFullTable(listMethods(), 80).split('\n')
  expect(lines.filter((line) => line.length > 80)).toEqual([])
  const listTitles = (text: string) =>
    new Set(
      text
        .match(/^\| Method .*/gm)
        ?.join('')
        .split(/ *\| */),
    )
  expect(listTitles(lines.join('\n'))).toEqual(listTitles(formatFullTable(listMethods())))
})
