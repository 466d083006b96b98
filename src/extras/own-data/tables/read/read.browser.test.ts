// @module-tag long

import { expect, it } from 'vitest'
import { readTable } from './index.ts'
import { buildHeaderRow, buildTestWorkbook } from './workbook.fixture.ts'

it('reads an Excel file with the streams of a browser, and stops at a limit', async () => {
  const rows = Array.from(
    { length: 20_000 },
    (_, i) => `<row><c><v>${i / 4}</v></c><c t="s"><v>0</v></c></row>`,
  )
  const read = (sheet: string) =>
    readTable(new Blob([buildTestWorkbook({ sheet }) as BlobPart]), 'a.xlsx')
  expect((await read(buildHeaderRow('ab') + rows.join(''))).columns).toMatchObject([
    { name: 'a', values: Float64Array.from(rows, (_, i) => i / 4) },
    { name: 'b', categories: ['R&D'] },
  ])
  await expect(read(buildHeaderRow('a'.repeat(1_001)) + rows.join(''))).rejects.toThrow(
    'a.xlsx has 1,001 columns',
  )
})

it('reads UTF-16 by its byte-order mark in a browser, and refuses Windows-1252', async () => {
  const text = 'Größe;Preis\r\n"klein; grün";1,50 €\r\n'
  const utf16 = Uint16Array.from(`\ufeff${text}`, (letter) => letter.charCodeAt(0))
  expect((await readTable(new Blob([utf16]), 'a.csv')).columns).toMatchObject([
    { name: 'Größe', categories: ['klein; grün'] },
    { name: 'Preis', values: Float64Array.of(1.5) },
  ])
  const windows1252 = Uint8Array.from(text.replace('€', '\x80'), (letter) => letter.charCodeAt(0))
  await expect(readTable(new Blob([windows1252]), 'a.csv')).rejects.toThrow(
    /^a\.csv is not in UTF-8 \(line 1: .*“CSV UTF-8”/,
  )
})
