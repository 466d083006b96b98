/* A model reads new rows as it read its training table, and a column has one scale. */

import { describe, expect, it } from 'vitest'
import { parseRunConfig, parseTableLayout, type TableLayout } from '../../../engine/index.ts'
import { buildTableFromRows } from '../library/rows.ts'
import { agreeOnLayoutLocally, createTableSource } from '../pipeline/table-source.ts'
import { auditNewRows } from './audit.ts'
import { parseFormRow } from './form-row.ts'
import { dropNotation } from './notation.ts'
import { buildCellOptionsForLayout, type CellOptions } from './read/cell-options.ts'
import { readTable } from './read/index.ts'
import { buildHeaderRow, buildTestWorkbook } from './read/workbook.fixture.ts'
import { getTableSchema } from './schema.ts'
import { readColumnNumbers, type Table } from './table.ts'

const choice = { label: 'y' }
const toDays = (iso: string) => Date.parse(iso) / 86_400_000

/** Reads a table whose column x repeats these cells, beside a column z and the label y. */
function readCells(cells: readonly string[], options?: CellOptions, rowCount = 12 * cells.length) {
  const rows = Array.from(
    { length: rowCount },
    (_, row) => `"${cells[row % cells.length]}",${row % 7},${row % 5 < 2 ? 'yes' : 'no'}`,
  )
  return readTable(new Blob([['x,z,y', ...rows].join('\n')]), cells[0], options)
}

/** Returns the layout as a model's file has it. */
const toLayout = (...tables: Table[]) =>
  parseTableLayout(JSON.stringify(agreeOnLayoutLocally(tables, choice).layout)) as TableLayout

const readNewCell = (layout: TableLayout, cell: string) =>
  readCells([cell], buildCellOptionsForLayout(layout), 1)

/** Returns the number that the model gets for a cell: from a file, a program and a form. */
async function readEverywhere(layout: TableLayout, cell: string): Promise<number[]> {
  const [column] = layout.columns
  const tables = [
    await readNewCell(layout, cell),
    buildTableFromRows([{ x: cell }], String, buildCellOptionsForLayout(layout)),
    parseFormRow(layout, new Map([['x', cell]])).row,
  ]
  const unit = 'unit' in column ? column.unit : undefined
  return tables.map(({ columns }) => readColumnNumbers(columns[0], 1, unit)[0])
}

describe('new rows', () => {
  it.each([
    { trained: ['25/03/2023', '01/04/2023'], cell: '05/06/2023', value: toDays('2023-06-05') },
    { trained: ['25/03/2023', '01/04/2023'], cell: '05/16/2023', value: toDays('2023-05-16') },
    { trained: ['0.5', '7.25'], cell: '3,125', value: 3125 },
    { trained: ['40%', '0.7', '90%'], cell: '0.07', value: 7 },
    { trained: ['40%', '0.7', '90%'], cell: '35', value: 35 },
    { trained: ['40%', '90%'], cell: '0.5', value: 0.5 },
    { trained: ['40%', '0.1', '0.2', '0.3', '0.5', '0.6'], cell: '70%', value: 0.7 },
    { trained: ['$4', '$9.50'], cell: '7 USD', value: 7 },
    { trained: ['$4', '$9.50'], cell: '¥700', value: Number.NaN },
    { trained: ['4 kg', '9 kg'], cell: '500 g', value: 0.5 },
    { trained: ['4', '-1', '9'], missing: ['-1'], cell: '-1', value: Number.NaN },
  ])('read $cell as $value after $trained', async ({ trained, missing, cell, value }) => {
    const layout = toLayout(await readCells(trained, { missing }))
    expect(await readEverywhere(layout, cell)).toEqual([value, value, value])
  })

  it.each([
    { cell: '3,125', inFile: 3.125, inForm: 'Do you mean 3.1250 or 3125? Type it that way.' },
    { cell: '3.125', inFile: 3125, inForm: 3.125 },
  ])(
    'after decimal commas, $cell is read as in the table, or as on the screen',
    async ({ cell, inFile, inForm }) => {
      const layout = toLayout(await readCells(['0,5', '7,25']))
      expect(readColumnNumbers((await readNewCell(layout, cell)).columns[0], 1)[0]).toBe(inFile)
      const { row, problems } = parseFormRow(layout, new Map([['x', cell]]))
      expect(problems.get('x') ?? readColumnNumbers(row.columns[0], 1)[0]).toBe(inForm)
    },
  )

  it.each([
    { trained: ['0,5', '7,25'], cell: '1,250', allowed: '1.25 or 1250' },
    { trained: ['900,5', '2000,25'], cell: '1.250', allowed: '1.25 or 1250' },
    {
      trained: ['25/03/2023', '01/04/2023'],
      cell: '02/11/2024',
      allowed: '2024-11-02 or 2024-02-11',
    },
  ])(
    'with $cell are refused by a model with differential privacy',
    async ({ trained, cell, allowed }) => {
      const config = parseRunConfig({ differentialPrivacy: true, repeatableNoise: true })
      const { layout } = agreeOnLayoutLocally([await readCells(trained, {}, 600)], choice, config)
      await expect(readNewCell(layout, cell)).rejects.toThrow(
        `has the ambiguous "${cell}" in x; allowed: ${allowed}.`,
      )
      expect(parseFormRow(layout, new Map([['x', cell]])).problems.get('x')).toContain(allowed)
    },
  )

  it('are read as they are written by a model that has stored no notation', async () => {
    const layoutJson = JSON.stringify(toLayout(await readCells(['40%', '0,7'], { missing: ['9'] })))
    expect(dropNotation(layoutJson)).not.toMatch(/notation|missing|unit/)
    const options = buildCellOptionsForLayout(JSON.parse(dropNotation(layoutJson)))
    const { columns } = await readCells(['40%', '0.7', '$9', '70%'], options, 4)
    expect([...readColumnNumbers(columns[0], 4)]).toEqual([40, 0.7, 9, 70])
  })

  it.each([
    [['40%', '90%'], '0.5', 'x has plain numbers, which count as percentages'],
    [
      ['0.4', '0.9'],
      '50%',
      'x has percentages, but the model seems to have learned from fractions',
    ],
    [['$4', '$9'], '5 €', 'x is in €, which cannot be converted to $.'],
  ])('after %j get a warning for %s', async (trained, cell, warning) => {
    const layout = toLayout(await readCells(trained))
    expect(auditNewRows(await readNewCell(layout, cell), layout).join()).toContain(warning)
  })

  it('in a form are refused in another unit, and accepted with a missing code', async () => {
    const layout = toLayout(await readCells(['$4', '$9'], { missing: ['unknown'] }))
    const findProblem = (cell: string) =>
      parseFormRow(layout, new Map([['x', cell]])).problems.get('x')
    expect(findProblem('5 €')).toBe('Got "5 €"; allowed: numbers in $.')
    expect(findProblem('unknown')).toBeUndefined()
  })

  it('keep their numbers behind rows that are empty or left out', async () => {
    const options = buildCellOptionsForLayout(toLayout(await readCells(['1.5', '2.5'])))
    const csv = 'x,z\n1,2\n,\n3,4\n\n5,6\n7,8,9\nx,z\n1,3\n'
    expect((await readTable(new Blob([csv]), 'new', options)).rowNumbers).toEqual([1, 3, 5, 8])
  })
})

describe('a column', () => {
  it.each([
    [['30%', '0.45', '0%', '1'], [30, 45, 0, 100], 'took plain numbers for fractions'],
    [['30%', '45'], [30, 45], 'has percentages and plain numbers, which count as written'],
    [['0.3%', '0.45'], [0.3, 0.45], 'has percentages and plain numbers, which count as written'],
    [
      ['$3', '4 USD', '¥500', '6'],
      [3, 4, Number.NaN, 6],
      'mixes $ with ¥. Cells in ¥ count as missing: 12.',
    ],
    [['3 BRL', '4 BRL', '5 EUR'], [3, 4, Number.NaN], 'mixes BRL with EUR'],
  ])('with %j has the values %j', async (cells, values, note) => {
    const { columns, notes, rows } = await readCells(cells)
    expect([...readColumnNumbers(columns[0], rows).slice(0, cells.length)]).toEqual(values)
    expect(notes.join()).toContain(note)
  })

  it('of a workbook has one scale if only some cells are formatted as percentages', async () => {
    const cells = ['<c s="2"><v>0.3</v></c>', '<c><v>0.45</v></c>', '<c s="2"><v>0.8</v></c>']
    const sheet = buildHeaderRow('x') + cells.map((cell) => `<row>${cell}</row>`).join('')
    const { columns } = await readTable(new Blob([buildTestWorkbook({ sheet }) as BlobPart]), 'a')
    expect(columns[0]).toMatchObject({ unit: '%', values: Float64Array.of(30, 45, 80) })
  })
})

describe('owners', () => {
  it.each([
    [['$3', '$5'], ['3 €', '5 €'], 'x, which is in $ in one table, and in € in another'],
    [['30%', '50%'], ['0.3', '0.5'], 'x has percentages, but plain numbers in the table of 0.3'],
  ])('with %j and %j are told so', async (first, second, note) => {
    const { notes } = createTableSource([await readCells(first), await readCells(second)], choice)
    expect(notes.join()).toContain(note)
  })

  it('store all their missing codes, and no notation on which they disagree', async () => {
    const layout = toLayout(
      await readCells(['0,5', '7,25'], { missing: ['-9'] }),
      await readCells(['0.5', '7.25'], { missing: ['-1', '-9'] }),
    )
    expect(layout.missing).toEqual(['-1', '-9'])
    expect(layout.columns[0]).not.toHaveProperty('notation')
  })

  it.each(['3,25', '3%', '3 €'])(
    'with differential privacy reveal nothing of the one cell %s',
    async (cell) => {
      const cells = Array.from({ length: 600 }, (_, row) => String(row % 50))
      const [table, neighbor] = await Promise.all(
        [cells, cells.with(0, cell)].map((column) => readCells(column, { missing: ['-9'] }, 600)),
      )
      expect(getTableSchema(neighbor)).toEqual(getTableSchema(table))
      const config = parseRunConfig({ differentialPrivacy: true, repeatableNoise: true })
      const { layout } = agreeOnLayoutLocally([neighbor], choice, config)
      expect(layout).toMatchObject({ missing: ['-9'], columns: [{ name: 'x' }, { name: 'z' }] })
      expect(JSON.stringify(layout)).not.toMatch(/notation|unit/)
    },
  )
})
