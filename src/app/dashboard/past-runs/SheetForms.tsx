import { Menu } from '@mantine/core'
import { create } from 'zustand'
import {
  forSpreadsheets,
  type SheetForm,
  sheetForms,
  usualSheetForm,
} from '../../../library/index.ts'
import { download } from '../../base/download.ts'
import { browserStorage } from '../../base/storage.ts'
import { exportTexts } from './texts.ts'

const KEY = 'tabswarm-spreadsheets'

/**
 * Excel follows the region of the computer, which no page gets to know. The browser's language is
 * only a guess, so people can choose.
 */
export const useSheetForm = create<{ form: SheetForm; choose(form: SheetForm): void }>()((set) => ({
  form: sheetForms.find((form) => form === browserStorage.getItem(KEY)) ?? usualSheetForm(),
  choose(form) {
    browserStorage.setItem(KEY, form)
    set({ form })
  },
}))

/** Downloads a table in the form that this browser's user has chosen. */
export function saveSheet(name: string, table: Parameters<typeof forSpreadsheets>[0]): void {
  download(
    `${name}.csv`,
    new Blob([forSpreadsheets(table, useSheetForm.getState().form)], { type: 'text/csv' }),
  )
}

/** Menu items to choose how tables write numbers. */
export function SheetForms() {
  const { form: chosen, choose } = useSheetForm()
  return (
    <Menu.RadioGroup value={chosen} onChange={(form) => choose(form as SheetForm)}>
      {sheetForms.map((form) => (
        <Menu.RadioItem key={form} value={form}>
          {exportTexts.sheetForms[form]}
        </Menu.RadioItem>
      ))}
    </Menu.RadioGroup>
  )
}
