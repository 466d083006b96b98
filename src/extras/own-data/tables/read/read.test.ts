// @module-tag long

import * as fc from 'fast-check'
import { strToU8, zipSync } from 'fflate'
import { describe, expect, it } from 'vitest'
import { type Column, MAX_TABLE_ROWS, type Table } from '../table.ts'
import { type ReadOptions, readTable } from './index.ts'
import { buildHeaderRow, buildTestWorkbook } from './workbook.fixture.ts'

const read = (content: string | Uint8Array, options?: ReadOptions) =>
  readTable(new Blob([content as BlobPart]), 'a.csv', options)
const day = (iso: string) => Date.parse(iso) / 86_400_000

function cellsOf(column: Column): (string | number | null)[] | 'text' {
  if (column.kind === 'text') return 'text'
  if (column.kind === 'category')
    return Array.from(column.codes, (code) => column.categories[code] ?? null)
  return Array.from(column.values, (value) => (Number.isNaN(value) ? null : value))
}
const plain = ({ columns }: Table) =>
  Object.fromEntries(columns.map((column) => [column.name, cellsOf(column)]))

/** Reads cells as the second column of a table with tabs. */
async function column(cells: readonly string[], options?: ReadOptions) {
  const { columns, notes } = await read(
    `row\tx\n${cells.map((cell, i) => `${i}\t${cell}`).join('\n')}`,
    options,
  )
  return { kind: columns[1].kind, cells: cellsOf(columns[1]), notes }
}

const CSV =
  'age,size,town,seen\n31,1.5,Köln,2024-01-13\n45,1234.25,Bonn,2024-02-01\n52,,Köln,2023-12-31\n28,-0.5,Bonn,\n'
const CELLS = {
  age: [31, 45, 52, 28],
  size: [1.5, 1234.25, null, -0.5],
  town: ['Köln', 'Bonn', 'Köln', 'Bonn'],
  seen: [day('2024-01-13'), day('2024-02-01'), day('2023-12-31'), null],
}
const GERMAN =
  'age;size;town;seen\r\n31;1,5;Köln;13.01.2024\r\n45;1.234,25;Bonn;01.02.2024\r\n52;k.A.;Köln;31.12.2023\r\n28;-0,5;Bonn;\r\n'

describe('a CSV file', () => {
  it('needs no notes if it is plain', async () => {
    expect(await read(CSV)).toMatchObject({ name: 'a.csv', rows: 4, notes: [] })
  })

  it('is refused in an encoding that it does not name, with the cure', async () => {
    await expect(read(Buffer.from(GERMAN, 'latin1'))).rejects.toThrow(
      /^a\.csv is not in UTF-8 \(line 2: .*K\ufffdln.*in Excel, as “CSV UTF-8”\.$/,
    )
    await expect(read(Buffer.from('a,b\n1,ł\n2,x\n', 'utf16le'))).rejects.toThrow(/^a\.csv is no/)
    await expect(read(Buffer.from('a,b\n1,中\n2,x\n', 'utf16le'))).rejects.toThrow('not in UTF-8')
  })

  it.each<[string, string | Uint8Array, RegExp?]>([
    ['commas', CSV],
    ['German Excel', `\ufeff${GERMAN}`, /k\.A\./],
    ['a byte-order mark and sep=', `\ufeffsep=;\r\n${GERMAN}`],
    ['UTF-16 with tabs', Buffer.from(`\ufeff${CSV.replaceAll(',', '\t')}`, 'utf16le')],
    ['tabs and quotes', CSV.replaceAll(',', '\t').replaceAll('Bonn', '"Bonn"')],
    ['bars and spaces', CSV.replaceAll(',', ' | ')],
    ['quotes around everything', CSV.replace(/[^,\n]+/g, ' "$&" ')],
    ['old line ends', CSV.replaceAll('\n', '\r')],
    ['a title', `Patients, 2024\n\n${GERMAN}`, /row 1, above/],
    [
      'a title as Excel fills it up',
      `Patients;;;\nExported;01.03.2024;;\n;;;\n${GERMAN}`,
      /rows 1, 2, above/,
    ],
    ['a title as wide as the table', `Survey,of our,town,by Ann\n${CSV}`, /row 1, above/],
    ['units', CSV.replace('\n', '\nyears,cm,,\n'), /row 2, above/],
    ['one unit', CSV.replace('\n', '\n-,cm,,\n'), /row 2, above/],
    ['NULs behind texts', CSV.replace('Bonn', 'Bonn\0')],
    ['a footnote', `${CSV}\nSource: our own, 2024\n`, /row 7: sums or remarks/],
    ['named sums', `${CSV}Total,1235.25,,\nMean,411,,\n* estimated,,,`, /rows 6, 7, 8: sums/],
    ['bare sums', `${CSV}156,1235.25,,\n`, /row 6: sums/],
    ['empty rows and columns', CSV.replace(/^(?=.)/gm, ',').replaceAll('\n', ',,\n,,,\n\n')],
    ['the header again', CSV.replace('52,', 'age,size,town,seen\n52,'), /row 4, where the names/],
    ['a short row', CSV.replace('Bonn,\n', 'Bonn\n'), /end of row 5/],
    [
      'a row with a comma too many',
      CSV.replace('52,', '1,2,5,Bonn,2024-01-01\n52,'),
      /row 4, with more cells/,
    ],
    [
      'failed formulas',
      CSV.replace(',,', ',#DIV/0!,').replace('Bonn,\n', 'Bonn,#N/A\n'),
      /#DIV\/0!, #N\/A/,
    ],
  ])('is read with %s', async (_, content, note) => {
    const table = await read(content)
    expect(plain(table)).toEqual(CELLS)
    if (note) expect(table.notes.join(' ')).toMatch(note)
  })

  it.each([
    ['1,2.5,a\n3,4.5,b\n', ['Column 1', 'Column 2', 'Column 3'], 2],
    ['a,x\nb,y\na,y\nb,x\n', ['Column 1', 'Column 2'], 4],
    ['color,shape\nred,round\nred,flat\n', ['color', 'shape'], 2],
    [',a,A,,a (2)\n0,1,2,3,4\n1,5,6,7,8\n', ['Column 1', 'a', 'A (3)', 'Column 4', 'a (2)'], 2],
    ['land,2019,2020\nPeru,5,7\nMali,3,1\n', ['land', '2019', '2020'], 2],
    ['0,1,2\n0.5,7,1\n0.25,3,0\n', ['0', '1', '2'], 2],
    ['"a" ; "b"\n"1";5;6\n"2";7;8\n', ['Column 1', 'a', 'b'], 2],
    ['  x   y\n1.5   2\n 10 3.5\n', ['x', 'y'], 2],
    ['"two\nlines",b\n1,2\n', ['two lines', 'b'], 1],
    ['grade,x\ngood,1\naverage,2\ngood,4\naverage,3\n', ['grade', 'x'], 4],
  ])('finds the columns of %j', async (content, names, rows) => {
    const table = await read(content)
    expect([table.columns.map(({ name }) => name), table.rows]).toEqual([names, rows])
  })

  it('gives unique names to columns whose long names have the same prefix', async () => {
    const { columns } = await read(`${'q'.repeat(300)}a,${'q'.repeat(300)}b\n1,2\n`)
    expect(columns[1].name).toMatch(/^q+ \(2\)$/)
  })

  it('parses quoted cells that span the chunks of a long file', async () => {
    const rows = Array.from(
      { length: 30_000 },
      (_, i) => `${i},"one, ""two""\nthree\n\nfour",5'${i % 2}"`,
    )
    const progress: number[] = []
    const table = await read(`n,remark,size\n${rows.join('\n')}`, {
      onProgress: (done) => progress.push(done),
    })
    expect(plain(table).n).toEqual(rows.map((_, i) => i))
    expect(table.columns.slice(1)).toMatchObject([
      { categories: ['one, "two" three four'] },
      { categories: [`5'0"`, `5'1"`] },
    ])
    expect(progress).toEqual(progress.toSorted((a, b) => a - b))
    expect([new Set(progress).size > 3, progress.at(-1)]).toEqual([true, 1])
  })
})

describe('a column', () => {
  it.each<[string[], (number | null)[]]>([
    [
      ['1,234', '2,5'],
      [1.234, 2.5],
    ],
    [
      ['1,234', '2.5'],
      [1234, 2.5],
    ],
    [
      ['1.234', '1.234.567', '12'],
      [1234, 1234567, 12],
    ],
    [
      ['1.234', '5.678'],
      [1.234, 5.678],
    ],
    [
      ['1 234,5', "1'000", '1e-3', '−2', '+.5'],
      [1234.5, 1000, 0.001, -2, 0.5],
    ],
    [
      ['$1,200.50', '-$3', '($4.50)', '5-', 'USD 7'],
      [1200.5, -3, -4.5, -5, 7],
    ],
    [
      ['1.200,50 €', '3,- €', '12,5 EUR'],
      [1200.5, 3, 12.5],
    ],
    [
      ['7:30', '1:15 PM'],
      [7.5, 13.25],
    ],
    [
      ['n/a', 'NA', '-', '?', 'NULL', '1'],
      [null, null, null, null, null, 1],
    ],
  ])('has the numbers %j', async (cells, numbers) => {
    expect(await column(cells)).toMatchObject({ kind: 'number', cells: numbers })
  })

  it.each([
    [['01/02/2024', '13/02/2024'], '2024-02-01'],
    [['01/02/2024', '02/13/2024'], '2024-01-02'],
    [
      [
        '1.2.24',
        '2024/2/1',
        '1 Feb 2024',
        '01-Feb-24',
        'February 1st, 2024',
        '1. Februar 2024',
        'Feb 2024',
      ],
      '2024-02-01',
    ],
    [['2024-02-01T18:00:00+09:00', '2024-02-01 6:00 PM'], '2024-02-01T18:00Z'],
    [['3 May 1965', '03.05.65'], '1965-05-03'],
  ])('has the dates %j', async (cells, first) => {
    const found = await column(cells)
    expect(found).toMatchObject({ kind: 'date', notes: [] })
    expect(found.cells[0]).toBe(day(first))
    if (!cells[0].includes('/')) expect(new Set(found.cells).size).toBe(1)
  })

  it('resolves ambiguous cells by the conventions of other columns, and otherwise reports its guess', async () => {
    expect(await read('a;b\n1.234;2,5\n')).toMatchObject({
      columns: [{ values: Float64Array.of(1234) }, {}],
      notes: [],
    })
    expect((await read('a;b\n1.234;2\n')).notes).toEqual([
      expect.stringContaining('In a, took 1.234 for 1234, which is a guess'),
    ])
    expect((await read('a,b\n01/02/2024,2\n')).notes).toEqual([
      expect.stringContaining('took 01/02/2024 for 2024-01-02'),
    ])
  })

  it('names stray words among numbers', async () => {
    const { cells, notes } = await column(['1.5', '2', 'ask Ann', '4', '5', '6'])
    expect(cells).toEqual([1.5, 2, null, 4, 5, 6])
    expect(notes).toEqual(['In x, 1 cell is no number and counts as missing: "ask Ann".'])
  })

  it.each([
    [
      ['1', '2', '3+', '1', '3+', '2'],
      ['1', '2', '3+', '1', '3+', '2'],
    ],
    [
      ['New York', 'new  york', 'New York', 'None', 'n/a'],
      ['New York', 'New York', 'New York', 'None', null],
    ],
    [
      ['+', '-', '-'],
      ['+', '-', '-'],
    ],
  ])('has the categories %j', async (cells, categories) => {
    expect(await column(cells)).toMatchObject({ kind: 'category', cells: categories })
  })

  it('accepts additional markers of missing values', async () => {
    expect((await column(['-999.0', '3', '-999'], { missing: ['-999'] })).cells).toEqual([
      null,
      3,
      null,
    ])
    expect((await column(['Unknown', 'a', 'b'], { missing: ['unknown'] })).cells).toEqual([
      null,
      'a',
      'b',
    ])
  })

  it.each([20, 3_000])('is text with %i names, unless it is kept', async (length) => {
    const names = Array.from({ length }, (_, i) => `Person ${i}`)
    expect((await column(names)).kind).toBe('text')
    expect((await column(names, { keep: ['X'] })).cells).toEqual(names)
  })
})

describe('any table', () => {
  const dialects = fc.record({
    separator: fc.constantFrom(',', ';', '\t'),
    locale: fc.constantFrom('en-US', 'de-DE', 'fr-FR', 'de-CH'),
    missing: fc.constantFrom('', 'n/a', '?'),
    above: fc.constantFrom('', 'Report, May\n\n'),
    below: fc.constantFrom('', '\nSource: us'),
  })
  const row = fc.record({
    cents: fc.integer({ min: -1e9, max: 1e9 }),
    days: fc.integer({ min: -20_000, max: 30_000 }),
    kind: fc.constantFrom('a, b', 'c; "d"', 'é'),
    count: fc.nat(999),
  })

  it('is read as it was written, and a third of it as the whole', async () => {
    const property = fc.property(
      dialects,
      fc.array(row, { minLength: 30, maxLength: 400, size: 'max' }),
      async (dialect, rows) => {
        const { separator, locale, missing, above, below } = dialect
        const money = new Intl.NumberFormat(locale, { minimumFractionDigits: 2 })
        const line = (cells: string[]) =>
          cells
            .map((cell) =>
              cell.includes(separator) || cell.includes('"')
                ? `"${cell.replaceAll('"', '""')}"`
                : cell,
            )
            .join(separator)
        const lines = rows.map(({ cents, days, kind, count }, i) => {
          const iso = new Date(days * 86_400_000).toISOString().slice(0, 10)
          const date = locale === 'en-US' ? iso : iso.split('-').reverse().join('.')
          return line([
            kind,
            money.format(cents / 100),
            date,
            i % 7 === 3 ? missing : String(count),
          ])
        })
        const third = Math.floor(rows.length / 3)
        for (const [from, to] of [
          [0, rows.length],
          [third, 2 * third],
        ]) {
          const table = await read(
            `${above}${line(['kind', 'price', 'day', 'count'])}\n${lines.slice(from, to).join('\n')}\n${below}`,
          )
          const part = rows.slice(from, to)
          expect(plain(table)).toEqual({
            kind: part.map(({ kind }) => kind),
            price: part.map(({ cents }) => cents / 100),
            day: part.map(({ days }) => days),
            count: part.map(({ count }, i) => ((from + i) % 7 === 3 ? null : count)),
          })
        }
      },
    )
    await fc.assert(property, { seed: 1, numRuns: 150 })
  })

  it('is read, or refused with an explanation, whatever is in it', async () => {
    const pieces = fc.constantFrom(
      ',',
      ';',
      '\t',
      '\n',
      '\n',
      '"',
      ' ',
      '1',
      '2.5',
      'a',
      'Total',
      '-',
      '1.2.2024',
      'sep=',
      '\xe4',
      '\0',
    )
    const property = fc.property(
      fc.array(pieces, { maxLength: 40, size: 'max' }),
      async (parts) => {
        const found = await read(Buffer.from(parts.join(''), 'latin1')).catch(
          (error: Error) => error,
        )
        if (found instanceof Error)
          return void expect(found).toMatchObject({
            kind: 'dataset',
            message: expect.stringMatching(/^a\.csv .*\.$/),
          })
        for (const cells of found.columns.map(cellsOf))
          if (cells !== 'text') expect(cells).toHaveLength(found.rows)
      },
    )
    await fc.assert(property, { seed: 1, numRuns: 2_000 })
  })
})

describe('an Excel file', () => {
  const styled = [1.234, 45323, 0.07, 45323.75, 3, 0.3125]
    .map((value, style) => `<c s="${style}"><v>${value}</v></c>`)
    .join('')
  const others =
    '<c r="H3" t="s"><v>0</v></c><c t="b"><v>1</v></c><c t="e"><f>1/0</f><v>#DIV/0!</v></c><x:c><x:f>1+1</x:f><x:v>2</x:v></x:c>'
  const data = `${buildHeaderRow('abcdefghijk')}<row r="3">${styled}${others}</row>`

  it('has its cells as they are shown', async () => {
    const cells = Object.values(plain(await read(buildTestWorkbook({ data }))))
    expect(cells.flat()).toEqual([
      1.234,
      day('2024-02-01'),
      7,
      day('2024-02-01T18:00Z'),
      3,
      7.5,
      'text',
      'R&D',
      'TRUE',
      'text',
      2,
    ])
  })

  it('may count days from 1904', async () => {
    expect(plain(await read(buildTestWorkbook({ data }, '<workbookPr date1904="1"/>'))).b).toEqual([
      day('2028-02-02'),
    ])
  })

  it('gives its largest sheet, or the one that is named', async () => {
    const file = buildTestWorkbook({
      Cover: `${buildHeaderRow('yz')}<row><c><v>1</v></c><c><f>A1</f><v/></c></row>`,
      Patients: data,
    })
    expect((await read(file)).notes[0]).toBe(
      'Read the sheet Patients, which is the largest, and not Cover.',
    )
    expect(await read(file, { sheet: 'cover' })).toMatchObject({
      rows: 1,
      notes: [expect.stringContaining('Formulas without a saved')],
    })
    await expect(read(file, { sheet: 'Patinets' })).rejects.toThrow(
      'no sheet "Patinets"; allowed: Cover, Patients. Did you mean Patients?',
    )
  })
})

it('refuses a large file before it reads its cells', async () => {
  let done = 0
  const content = `${Array.from({ length: 1_000 }, (_, i) => `x${i}`)}\n${`1,2,3,4,5,6${','.repeat(994)}\n`.repeat(51_000)}`
  const onProgress = (fraction: number) => {
    done = fraction
  }
  await expect(read(content, { onProgress })).rejects.toThrow(
    'more than 50,000,000 cells, which is the most that is allowed: 50,000 rows of its 1,000',
  )
  expect(done).toBeLessThan(0.1)
})

it.each<[string, () => string | Uint8Array]>([
  ['is empty', () => ' \n,,\n'],
  ['has no rows below', () => 'a,b\n'],
  ['has a quote in row 3 that is never closed', () => 'a,b\n1,2\n3,"four\n5,6\n'],
  ['has 4 cells in row 2, but 2 names of columns', () => 'a,b\n1,5,2,5\n'],
  ['has 1,001 columns; at most 1,000', () => 'a,'.repeat(1_000).concat('a\n')],
  [
    'has 1,001 columns; at most 1,000',
    () => buildTestWorkbook({ wide: buildHeaderRow('a'.repeat(1_001)) }),
  ],
  ['has more than 1,000,000 rows', () => `a\n${'1\n'.repeat(MAX_TABLE_ROWS + 1)}`],
  ['is an old Excel file', () => Uint8Array.of(0xd0, 0xcf, 0x11, 0xe0)],
  ['is an OpenDocument file', () => zipSync({ 'content.xml': strToU8('<a/>') })],
  ['is a file of Numbers', () => zipSync({ 'Index/Document.iwa': strToU8('a') })],
  ['is a PDF file', () => '%PDF-1.7'],
  ['is an image', () => Uint8Array.of(0xff, 0xd8, 0xff, 0xe0)],
  [
    'is no table, and no text at all',
    () => Uint8Array.from({ length: 5_000 }, (_, i) => (i * i * 7 + i) % 128),
  ],
  ['is not in UTF-8', () => Uint8Array.from({ length: 5_000 }, (_, i) => i * i * 7 + i)],
  ['is JSON', () => '[{"a": 1}]'],
  ['is damaged', () => buildTestWorkbook({ cut: '<row><c'.concat(' r="ZZZZ1"/></row>') })],
  [
    'damaged, its end is missing',
    () => buildTestWorkbook({ a: buildHeaderRow('ab') }).slice(0, 300),
  ],
])('refuses a file that %s', async (sentence, content) => {
  await expect(read(content())).rejects.toMatchObject({
    kind: 'dataset',
    message: expect.stringContaining(sentence),
  })
})
