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
  dialect: SpreadsheetFormat
  choose(dialect: SpreadsheetFormat): void
}>()((set) => ({
  dialect:
    spreadsheetFormats.find((dialect) => dialect === browserStorage.getItem(STORAGE_KEY)) ??
    guessSpreadsheetFormat(),
  choose(dialect) {
    browserStorage.setItem(STORAGE_KEY, dialect)
    set({ dialect })
  },
}))

/** Downloads a table as CSV, with the decimal mark and separator that the user has chosen. */
export function saveCsvTable(
  name: string,
  table: Parameters<typeof formatSpreadsheetCsv>[0],
): void {
  downloadFile(
    `${name}.csv`,
    new Blob([formatSpreadsheetCsv(table, useCsvDialect.getState().dialect)], { type: 'text/csv' }),
  )
}

/** Menu items to choose how tables write numbers. */
export function CsvDialectItems() {
  const { dialect: chosenDialect, choose } = useCsvDialect()
  return (
    <Menu.RadioGroup
      value={chosenDialect}
      onChange={(dialect) => choose(dialect as SpreadsheetFormat)}
    >
      {spreadsheetFormats.map((dialect) => (
        <Menu.RadioItem key={dialect} value={dialect}>
          {exportTexts.csvDialects[dialect]}
        </Menu.RadioItem>
      ))}
    </Menu.RadioGroup>
  )
}
