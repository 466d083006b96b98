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

it('reads an encoding of old Windows with the decoders of a browser', async () => {
  const bytes = Uint8Array.from('Größe;Preis\r\n"klein; grün";1,50 \x80\r\n', (letter) =>
    letter.charCodeAt(0),
  )
  expect((await readTable(new Blob([bytes]), 'a.csv')).columns).toMatchObject([
    { name: 'Größe', categories: ['klein; grün'] },
    { name: 'Preis', values: Float64Array.of(1.5) },
  ])
})
