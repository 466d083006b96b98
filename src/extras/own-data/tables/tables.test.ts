import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { listTableClassNames } from '../../../engine/data/layout.ts'
import {
  buildTableRecipe,
  countTableFeatures,
  dequantizeFeature,
  parseRunConfig,
  parseTableLayout,
  quantizeFeature,
} from '../../../engine/index.ts'
import { agreeOnLayoutLocally } from '../pipeline/table-source.ts'
import type { ColumnChoice } from './column-choice.ts'
import { encodeTable } from './encode.ts'
import { guessLabelColumn, matchTables } from './match-tables.ts'
import { getTableOutline, outlineSchema } from './outline.ts'
import { addTableSums, computeTableSums, recoverSumsFromLimbs, splitSumsIntoLimbs } from './sums.ts'
import { selectTableRows, type Table } from './table.ts'
import { buildTestTable, generateFlats } from './tables.fixture.ts'

const twelve = <Cell>(...cells: Cell[]) =>
  Array.from({ length: 12 }, (_, row) => cells[row % cells.length])
const fitOf = (tables: Table[], choice: ColumnChoice) =>
  matchTables(
    tables.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
    choice,
  )

describe('a number in a row', () => {
  it('is quantized to the nearest byte, and 0 stays exact', async () => {
    await fc.assert(
      fc.property(fc.double({ min: -20, max: 20, noNaN: true }), (value) => {
        const errors = Array.from({ length: 256 }, (_, byte) =>
          Math.abs(dequantizeFeature(byte) - value),
        )
        expect(errors[quantizeFeature(value)]).toBeCloseTo(Math.min(...errors), 12)
      }),
      { seed: 1 },
    )
    expect(
      [0, Number.NaN, Number.POSITIVE_INFINITY].map((value) =>
        dequantizeFeature(quantizeFeature(value)),
      ),
    ).toEqual([0, 0, 12])
  })
})

describe('the outline of a table', () => {
  it('names no category that fewer than three rows have, and no measured number', () => {
    const town = [...twelve('Oslo', 'Bergen').slice(2), 'Å', 'Å']
    const outline = getTableOutline(
      buildTestTable('Ada', {
        town,
        pulse: twelve(61.5, 70),
        name: town.map((_, row) => `Person ${row}`),
      }),
    )
    expect(outlineSchema.parse(outline)).toEqual({
      version: 2,
      rows: 12,
      columns: [
        { name: 'town', kind: 'category', categories: ['Bergen', 'Oslo'] },
        { name: 'pulse', kind: 'number' },
        { name: 'name', kind: 'text' },
      ],
    })
  })

  it('finds the columns that number the rows, also in a third of a table', () => {
    const table = selectTableRows(
      generateFlats('Ada', 90, 1),
      Array.from({ length: 30 }, (_, i) => 3 * i),
    )
    const mixed = buildTestTable('Ben', {
      PatientID: [71, 5, 903, 12, 44],
      weight: [71, 50, 93, 82, 44],
    })
    const ids = [table, mixed].flatMap((one) =>
      getTableOutline(one).columns.filter(({ isId }) => isId),
    )
    expect(ids.map(({ name }) => name)).toEqual(['id', 'PatientID'])
    expect(guessLabelColumn(getTableOutline(table))).toBe('dear')
  })
})

describe('several tables', () => {
  const ada = buildTestTable('Ada', {
    'Blood pressure': twelve(1.5, 2),
    sex: twelve('F', 'M'),
    smoker: twelve(0, 1),
    age: twelve(30.5, 40),
    ill: twelve(0, 1, 1),
  })
  const ben = buildTestTable('Ben', {
    ILL: twelve(0, 2),
    age: twelve('young', 'old'),
    Sex: twelve('f', 'x'),
    blood_pressure: twelve(3.5, 4),
  })

  it('are matched in any column order and letter case, and mismatched columns are reported with their owners', () => {
    const { selection, leftOut } = fitOf([ada, ben], { label: 'Ill' })
    expect(selection).toEqual({
      version: 2,
      label: { name: 'ill', kind: 'category', categories: ['0', '1', '2'] },
      columns: [
        { name: 'Blood pressure', kind: 'number' },
        { name: 'sex', kind: 'category', categories: ['F', 'M', 'x'] },
      ],
    })
    expect(leftOut.map(({ name, reason }) => `${name} ${reason}`)).toEqual([
      'smoker is in the table of Ada, but not in that of Ben',
      'age has numbers in the table of Ada, and categories in that of Ben',
    ])
  })

  it('exclude a table that lacks the column to predict', () => {
    expect(fitOf([ben, ada], { label: 'smoker' })).toMatchObject({
      members: [1],
      exclusionNotes: ['Ben has no column “smoker”.'],
      problem: null,
    })
  })

  it.each([
    [{ label: 'smokre' }, 'Ada has no column “smokre”. Did you mean smoker?'],
    [
      { label: 'sex', isNumber: true },
      '“sex” has categories, so it cannot be predicted as a number.',
    ],
    [
      { label: 'age', isNumber: false },
      '“age” has too many different numbers for classes. Predict it as a number.',
    ],
    [
      { label: 'ill', ignored: ['blood pressure', 'sex', 'smoker', 'age'] },
      'No column is left to learn from.',
    ],
  ])('say why nothing can be learned with %j', (choice, problem) => {
    expect(() => agreeOnLayoutLocally([ada], choice)).toThrow(problem)
  })

  it('get the scales of all rows together, however large the numbers are beside their spread', () => {
    const parts = [0, 1, 2].map((part) =>
      buildTestTable(`${part}`, {
        x: twelve(1e12 + part, null, -1 + 1e12),
        same: twelve(0.1),
        y: twelve('a', 'b'),
      }),
    )
    const { layout } = agreeOnLayoutLocally(parts, { label: 'y' })
    // The values are -1, -1, -1, 0, 1 and 2 above 10^12.
    expect(layout.columns).toEqual([
      { name: 'x', kind: 'number', mean: 1e12, deviation: 1.155, hasGaps: true },
    ])
    expect(layout.rows).toBe(36)
  })

  it('report a count of 0 for a rare category, so that nobody can probe for it', () => {
    const table = buildTestTable('Ada', {
      town: [...twelve('Oslo').slice(1), 'Å'],
      ill: twelve(0, 1),
    })
    const sums = computeTableSums(table, {
      label: { name: 'ill', kind: 'category', categories: ['0', '1'] },
      columns: [{ name: 'town', kind: 'category', categories: ['Oslo', 'Å'] }],
    })
    expect(sums).toEqual([12n, 6n, 6n, 11n, 0n])
  })

  it('have the same sums after up to 128 workers have averaged them in float32', async () => {
    const sum = fc.bigInt({ min: -(1n << 270n), max: 1n << 270n })
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(sum, sum), { minLength: 1, maxLength: 128, size: 'max' }),
        (parts) => {
          const total = parts
            .map((sums) => splitSumsIntoLimbs(sums))
            .reduce((a, b) => a.map((value, i) => value + b[i]))
          expect(
            recoverSumsFromLimbs(
              total.map((value) => value / parts.length),
              parts.length,
            ),
          ).toEqual(addTableSums(parts))
        },
      ),
      { seed: 1, numRuns: 30 },
    )
  })
})

describe('the rows of a table', () => {
  const table = buildTestTable('Ada', {
    x: twelve(1, 3, null),
    color: twelve('red', 'red', 'blue', null),
    y: [...twelve('a', 'b').slice(1), null],
  })
  const { layout } = agreeOnLayoutLocally([table], { label: 'y' })

  it('are standardized, with one-hot categories and an indicator for missing cells, and unlabeled ones are dropped', () => {
    const { images, labels } = encodeTable(table, layout)
    const row = (i: number) =>
      Array.from(
        images.subarray(4 * i, 4 * i + 4),
        (byte) => Math.round(10 * dequantizeFeature(byte)) / 10,
      )
    expect([countTableFeatures(layout), labels.length, labels[0]]).toEqual([4, 11, 1])
    expect([row(0), row(2), row(3)]).toEqual([
      [-1, 0, -0.3, 0.5],
      [0, 1, 0.7, -0.5],
      [-1, 0, 0, 0],
    ])
  })

  it('have a layout that is a setting of the run', () => {
    expect(parseTableLayout(parseRunConfig(buildTableRecipe(layout, 3)).table)).toEqual(layout)
    expect(() => parseRunConfig({ dataset: 'own-table', table: '{}' })).toThrow(
      /^table: got "\{\}"; allowed: what an earlier run/,
    )
    expect(() => parseRunConfig({ dataset: 'own-table', model: 'cnn' })).toThrow(
      'allowed with tables: logistic, mlp',
    )
  })

  it('get a distinct class name for each bin of a numeric target', () => {
    const names = listTableClassNames({
      ...layout,
      version: undefined,
      label: { name: 'year', kind: 'number', mean: 2000, deviation: 2, hasGaps: false },
    })
    expect([names[0], names[21], new Set(names).size]).toEqual(['1990', '2000.5', 41])
  })
})
