import type { Settings } from '../figures/methods.ts'

export const isRow = (settings: Settings, wanted: Partial<Settings>) =>
  Object.entries(wanted).every(([name, value]) => settings[name] === value)

/**
 * A run can fit two rows, such as a control and the row that it changes. It belongs to the row with
 * more settings.
 */
export const rowOf = <Row extends { settings: Settings }>(
  settings: Settings,
  rows: readonly Row[],
): Row | undefined =>
  rows
    .filter((row) => isRow(settings, row.settings))
    .sort((a, b) => Object.keys(b.settings).length - Object.keys(a.settings).length)[0]
