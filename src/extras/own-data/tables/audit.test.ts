// @module-tag long

/* Tables as people have them: what is read, and what is said about it. */

import { unzipSync, zipSync } from 'fflate'
import { describe, expect, it } from 'vitest'
import { randomStream } from '../../../engine/index.ts'
import { createTableSource } from '../pipeline/table-source.ts'
import { auditNewRows } from './audit.ts'
import { encodeFeatures } from './encode.ts'
import { buildCellOptionsForLayout } from './read/cell-options.ts'
import { type ReadOptions, readTable } from './read/index.ts'
import { buildHeaderRow, buildTestWorkbook } from './read/workbook.fixture.ts'
import { type Table, UNTICKED } from './table.ts'

const read = (content: string | Uint8Array, options?: ReadOptions) =>
  readTable(new Blob([content.slice()]), 'file', options)
const cellsOf = ({ columns }: Table, at = 0) => {
  const column = columns[at]
  return 'values' in column
    ? [...column.values]
    : 'codes' in column
      ? Array.from(column.codes, (code) => column.categories[code])
      : []
}

describe('cells', () => {
  const column = (cells: string[], options?: ReadOptions) =>
    read(`a;b\n${cells.map((cell, i) => `${cell};${i + 7}`).join('\n')}`, options)

  it.each([
    [
      ['78,5 kg', '80kg', '500 g', 'n/a'],
      [78.5, 80, 0.5, Number.NaN],
    ],
    [
      ['1.200 km', '950 KM', '3'],
      [1_200, 950, 3],
    ],
    [
      ['1 year', '2 years', '6 months', '3 years'],
      [1, 2, 0.5, 3],
    ],
    [
      ['36,6 °C', '-2 °C'],
      [36.6, -2],
    ],
    [
      ['5a', '5b', '6a'],
      ['5a', '5b', '6a'],
    ],
    [
      ['1st', '2nd', '3rd'],
      ['1st', '2nd', '3rd'],
    ],
    [
      ["'78'", '‘80’'],
      [78, 80],
    ],
    [
      ["b'yes'", 'yes.', 'ｙｅｓ', 'U.S.'],
      ['yes', 'yes', 'yes', 'U.S.'],
    ],
    [
      ['X', '', 'x'],
      ['x', UNTICKED, 'x'],
    ],
    [
      ['✓', '', ''],
      ['✓', UNTICKED, UNTICKED],
    ],
    [
      ['yes', '', 'no'],
      ['yes', undefined, 'no'],
    ],
  ])('%j are %j', async (cells, meant) => expect(cellsOf(await column(cells))).toEqual(meant))

  it('have the types that the user declares', async () => {
    expect(
      cellsOf(await column(['3', '12'], { types: [{ name: 'A', type: 'category' }] })),
    ).toEqual(['3', '12'])
    expect(
      cellsOf(await column(['3', 'low', 'low'], { types: [{ name: 'a', type: 'number' }] })),
    ).toEqual([3, Number.NaN, Number.NaN])
    expect(cellsOf(await column(['EU', 'NA'], { notMissing: ['NA'] }))).toEqual(['EU', 'NA'])
    expect((await column(['EU', 'NA'])).notes[0]).toBe(
      'If NA is a category of a, keep it with --not-missing.',
    )
  })

  it('are read by the legacy rules for stored runs', async () => {
    for (const cells of [
      ['5 kg', '6 kg'],
      ["'a'", 'b.'],
    ])
      expect(cellsOf(await column(cells, { isLegacy: true }))).toEqual(cells)
  })
})

describe('files', () => {
  const row = (...values: string[]) =>
    `<row>${values.map((value) => `<c>${value && `<v>${value}</v>`}</c>`).join('')}</row>`
  const sheet = buildHeaderRow('ab') + row('7', '1') + row('', '2') + row('', '5')

  it('fills a merged cell down to its last row', async () => {
    expect(
      cellsOf(await read(buildTestWorkbook({ one: `${sheet}<mergeCell ref="A2:A3"/>` }))),
    ).toEqual([7, 7, Number.NaN])
  })

  it('takes the sheet with the most values, not the most formats', async () => {
    expect(
      (
        await read(
          buildTestWorkbook({
            styled: buildHeaderRow('z') + row('', '', '').repeat(100),
            data: sheet,
          }),
        )
      ).rows,
    ).toBe(3)
  })

  it('points at formulas that were never calculated', async () => {
    const { notes } = await read(
      buildTestWorkbook({
        one: buildHeaderRow('a') + '<row><c><f>1+1</f><v>0</v></c></row>'.repeat(3),
      }),
    )
    expect(notes.join()).toContain('All formulas have the saved result 0')
  })

  it('reads characters beyond U+FFFF, and parts in UTF-16', async () => {
    const parts = unzipSync(
      buildTestWorkbook({ one: sheet.replace('>a<', '>&#128512;&#x20BB7;<') }),
    )
    parts['xl/0.xml'] = Uint8Array.from([
      0xff,
      0xfe,
      ...[...parts['xl/0.xml']].flatMap((byte) => [byte, 0]),
    ])
    expect((await read(zipSync(parts))).columns[0].name).toBe('😀𠮷')
  })

  it('reads ARFF', async () => {
    const table = await read(
      "% a, b, c\n@RELATION r\n@attribute 'body weight' real\n@attribute ill{no,yes}\n@DATA\n80,'yes'\n?,no\n70,no\n%\n",
    )
    expect([table.columns.map(({ name }) => name), cellsOf(table)]).toEqual([
      ['body weight', 'ill'],
      [80, Number.NaN, 70],
    ])
  })
})

describe('the notes of a run', () => {
  /** 300 rows with a weight, from which `y` follows with noise, and a further column `a`. */
  function made(cells: (row: { i: number; weight: number; y: number }) => object) {
    const { uniform } = randomStream(1, 'audit')
    const rows = Array.from({ length: 300 }, (_, i) => {
      const weight = Math.round(500 + 500 * uniform()) / 10
      const y = Math.round(weight + 30 * uniform())
      return { weight, a: uniform().toFixed(4), y, ...cells({ i, weight, y }) }
    })
    return read([Object.keys(rows[0]), ...rows.map(Object.values)].join('\n'))
  }
  const sourceOf = async (...owners: Parameters<typeof made>[0][]) =>
    createTableSource(await Promise.all(owners.map(made)), { label: 'y' })

  it('are empty for a clean table', async () =>
    expect((await sourceOf(() => ({}))).notes).toEqual([]))

  it.each<[string, Parameters<typeof made>[0]]>([
    ['weight has -1 in 30 rows', ({ i }) => (i % 10 ? {} : { weight: -1 })],
    ['weight has 8888 in 3 rows', ({ i }) => (i % 100 ? {} : { weight: 8888 })],
    ['weight has 0 in 30 rows', ({ i }) => (i % 10 ? {} : { weight: 0 })],
    ['has outliers: 78500. They are clipped', ({ i }) => (i === 7 ? { weight: 78_500 } : {})],
    [
      'imputed with the mean of their column: 30 in weight',
      ({ i }) => (i % 10 ? {} : { weight: '' }),
    ],
    ['Not used: a, which seems to number the rows', ({ i }) => ({ a: 1_000 + ((i * 173) % 401) })],
    ['Not used: patientId, which', ({ i }) => ({ patientId: (i * 173) % 100 })],
    ['“a” predicts “y” almost perfectly', ({ y }) => ({ a: 1.19 * y })],
    [
      '“a” predicts “y” almost perfectly',
      ({ y }) => ({ y: y > 90 ? 'ill' : 'well', a: y > 90 ? y % 7 : '' }),
    ],
    ['a counts as an amount, but y jumps', ({ i, y }) => ({ a: i % 6, y: y + 40 * (i % 2) })],
    ['these count as different: "Y" and "yes"', ({ i }) => ({ y: ['yes', 'Y', 'no'][i % 3] })],
    ['count as missing: Nroth', ({ i }) => ({ a: i === 0 ? 'Nroth' : ['North', 'South'][i % 2] })],
  ])('warn: %s', async (note, cells) =>
    expect((await sourceOf(cells)).notes).toContainEqual(expect.stringContaining(note)),
  )

  it('name an owner who spells all classes differently', async () => {
    const { notes } = await sourceOf(
      ({ i }) => ({ y: i % 2 ? 'ill' : 'well' }),
      ({ i }) => ({ y: i % 2 ? 'krank' : 'gesund' }),
    )
    expect(notes).toEqual([expect.stringContaining('no value in common')])
  })

  it('computes scales that are robust to a typing error and to another owner’s unit, and reads new rows in the same way', async () => {
    const { layout } = await sourceOf(
      ({ i, weight }) => ({ weight: `${i === 7 ? 999_999 : weight} kg`, a: i % 2 ? 'x' : '' }),
      ({ i, weight }) => ({ weight: `${Math.round(1_000 * weight)} g`, a: i % 2 ? 'x' : '' }),
    )
    expect(layout.columns[0]).toMatchObject({
      unit: 'kg',
      mean: expect.closeTo(75, -1),
      deviation: expect.closeTo(14, -1),
    })
    const [plain, pounds, odd] = await Promise.all(
      [`90.72,${UNTICKED},1`, '200 lbs,,1', '7 cm,maybe,1'].map((cells) =>
        read(`weight,a,z\n${cells}`, buildCellOptionsForLayout(layout)),
      ),
    )
    expect(encodeFeatures(pounds, layout)).toEqual(encodeFeatures(plain, layout))
    expect(auditNewRows(odd, layout).join(' ')).toMatch(
      /cm, which cannot be converted to kg.*count as unknown: maybe.*1 in weight/,
    )
  })
})
