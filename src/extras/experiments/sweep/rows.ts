import type { Settings } from '../figures/methods.ts'

export const matchesRow = (settings: Settings, selector: Partial<Settings>) =>
  Object.entries(selector).every(([name, value]) => settings[name] === value)

/**
 * A run can fit two rows, such as a control and the row that it changes. It belongs to the row with
 * more settings.
 */
export const findRunRow = <Row extends { settings: Settings }>(
  settings: Settings,
  rows: readonly Row[],
): Row | undefined =>
  rows
    .filter((row) => matchesRow(settings, row.settings))
    .sort((a, b) => Object.keys(b.settings).length - Object.keys(a.settings).length)[0]
