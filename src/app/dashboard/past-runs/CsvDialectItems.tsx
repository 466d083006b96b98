import { Menu } from '@mantine/core'
import { create } from 'zustand'
import {
  formatSpreadsheetCsv,
  guessSpreadsheetFormat,
  type SpreadsheetFormat,
  spreadsheetFormats,
} from '../../../library/index.ts'
import { downloadFile } from '../../base/download.ts'
import { browserStorage } from '../../base/storage.ts'
import { exportTexts } from './texts.ts'

const STORAGE_KEY = 'tabswarm-spreadsheets'

/**
 * Holds the user's choice of decimal mark and separator for CSV files. Excel follows the computer's
 * region, which a page cannot read, so the browser's language gives only the default.
 */
export const useCsvDialect = create<{
  form: SpreadsheetFormat
  choose(form: SpreadsheetFormat): void
}>()((set) => ({
  form:
    spreadsheetFormats.find((form) => form === browserStorage.getItem(STORAGE_KEY)) ??
    guessSpreadsheetFormat(),
  choose(form) {
    browserStorage.setItem(STORAGE_KEY, form)
    set({ form })
  },
}))

/** Downloads a table as CSV, with the decimal mark and separator that the user has chosen. */
export function saveCsvTable(
  name: string,
  table: Parameters<typeof formatSpreadsheetCsv>[0],
): void {
  downloadFile(
    `${name}.csv`,
    new Blob([formatSpreadsheetCsv(table, useCsvDialect.getState().form)], { type: 'text/csv' }),
  )
}

/** Menu items to choose how tables write numbers. */
export function CsvDialectItems() {
  const { form: chosenForm, choose } = useCsvDialect()
  return (
    <Menu.RadioGroup value={chosenForm} onChange={(form) => choose(form as SpreadsheetFormat)}>
      {spreadsheetFormats.map((form) => (
        <Menu.RadioItem key={form} value={form}>
          {exportTexts.sheetForms[form]}
        </Menu.RadioItem>
      ))}
    </Menu.RadioGroup>
  )
}
