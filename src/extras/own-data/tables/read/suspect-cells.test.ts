/* Cells and rows that look like data, and are none: codes for missing values, and subtotals. */

import { describe, expect, it } from 'vitest'
import { parseRunConfig, parseTableLayout, type TableLayout } from '../../../../engine/index.ts'
import { parseOwnData } from '../../library/data.ts'
import { agreeOnLayoutLocally } from '../../pipeline/table-source.ts'
import { parseFormRow } from '../form-row.ts'
import { readColumnNumbers, type Table } from '../table.ts'
import { buildCellOptionsForLayout, type CellOptions } from './cell-options.ts'
import { readTable } from './index.ts'

const range = (length: number) => [...Array(length).keys()]
const read = (lines: string[], options?: CellOptions) =>
  readTable(new Blob([lines.join('\n')]), 'rows.csv', options)
const readNumbers = ({ columns, rows }: Table, column = 0) => [
  ...readColumnNumbers(columns[column], rows),
]
const countMissing = (table: Table) => readNumbers(table).filter(Number.isNaN).length

describe('a run of nines', () => {
  /** x is from 20 to 69 times the scale, and has the code in a tenth of 500 rows. */
  const withCode = (code: number, scale = 1) => [
    'x,y',
    ...range(500).map((i) => `${i % 10 ? scale * (20 + ((i * 7) % 50)) : code},${(i * 3) % 41}`),
  ]

  it.each([-999, 9999, -99, 999.9])('such as %d counts as missing, with a note', async (code) => {
    const table = await read(withCode(code))
    expect(countMissing(table)).toBe(50)
    expect(table.notes).toEqual([
      `In x, took ${code} for a missing value, in 50 rows. If it is a real value, keep it with --not-missing.`,
    ])
  })

  it('is a value near the others, or if the user says so', async () => {
    expect(countMissing(await read(withCode(99)))).toBe(0)
    expect(countMissing(await read(withCode(-999, -20)))).toBe(0)
    expect(countMissing(await read(withCode(-999), { notMissing: ['-999'] }))).toBe(0)
  })

  it('counts as missing in the numbers of a program, and in its labels', () => {
    const numbers = range(100).map((i) => (i % 10 ? i : -999))
    const data = parseOwnData({ inputs: numbers.map((x) => ({ x })), labels: numbers }, 'data')
    const { table } = data as { table: Table }
    expect([0, 1].map((column) => readNumbers(table, column)[0])).toEqual([Number.NaN, Number.NaN])
  })

  it.each([
    { code: -99, scale: 20, privacy: 'none' },
    { code: -999, scale: 1, privacy: 'dp' },
  ] as const)('is missing in new rows too, with $privacy', async ({ code, scale, privacy }) => {
    const config = parseRunConfig({ privacy: { id: privacy }, repeatableNoise: true })
    const tables = [await read(withCode(code, scale))]
    const agreed = agreeOnLayoutLocally(tables, { label: 'y' }, config).layout
    const layout = parseTableLayout(JSON.stringify(agreed)) as TableLayout
    const newRows = await read(['x,z', `${code},1`, '99,1'], buildCellOptionsForLayout(layout))
    expect(readNumbers(newRows)).toEqual([Number.NaN, 99])
    const { row, problems } = parseFormRow(layout, new Map([['x', String(code)]]))
    expect([readNumbers(row), problems.size]).toEqual([[Number.NaN], 0])
  })
})

describe('rows of subtotals', () => {
  /** Five groups of ten rows, each followed by the line that `writeSums` makes of its sums. */
  const withSubtotals = (writeSums: (region: string, area: number, price: number) => string) => [
    'region,area,price',
    ...['North', 'South', 'East', 'West', 'Center'].flatMap((region, group) => {
      const rows = range(10).map((i) => [30 + 7 * i + group, 100.5 + 13 * i])
      const [area, price] = [0, 1].map((k) => rows.reduce((sum, row) => sum + row[k], 0))
      return [...rows.map((row) => `${region},${row}`), writeSums(region, area, price)]
    }),
  ]

  it.each<[string, Parameters<typeof withSubtotals>[0]]>([
    ['Total', (_, area, price) => `Total,${area},${price}`],
    ['North total, with a mean', (region, area, price) => `${region} total,${area / 10},${price}`],
    ['no name', (_, area, price) => `,${area},${price}`],
  ])('are left out, with %s', async (_, writeSums) => {
    const { rows, notes } = await read(withSubtotals(writeSums))
    expect(rows).toBe(50)
    expect(notes.join()).toMatch(/Left out rows 12, 23, 34 and \d more: subtotals/)
  })

  it('are named if their numbers are not the sums of the rows above', async () => {
    const { rows, notes } = await read(withSubtotals((region) => `${region} total,5000,90000`))
    expect(rows).toBe(55)
    expect(notes.join()).toContain('Kept rows 12, 23, 34 and 2 more')
  })

  it('are not found among small numbers that add up by chance', async () => {
    const table = await read(['a,b', '1,0', '0,1', '1,1', '2,2', '3,1', '7,5', '1,1'])
    expect([table.rows, table.notes]).toEqual([7, []])
  })
})
