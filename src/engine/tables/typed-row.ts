/* A single row that somebody types into a form, in the lab or on the page that was taken home. */

import type { LaidOutColumn, TableLayout } from '../data/layout.ts'
import { asSentence } from '../errors.ts'
import { readAllowed } from '../typed-number.ts'
import type { Column, Table } from './table.ts'

const DAY_MS = 86_400_000

/**
 * Returns a table of one row, and what is wrong with a field by its name. An empty field is missing.
 * @param cells by name of the column. Dates are written as a browser's field gives them: 2024-02-01
 */
export function typedRow({ columns }: TableLayout, cells: ReadonlyMap<string, string>): { row: Table; problems: Map<string, string> } {
  const problems = new Map<string, string>()
  const typedColumn = ({ name, kind }: LaidOutColumn): Column => {
    const typed = cells.get(name)?.trim() ?? ''
    if (typed === '') return { name, kind: 'text' }
    if (kind === 'category') return { name, kind, categories: [typed], codes: Int32Array.of(0) }
    if (kind === 'date') return { name, kind, values: Float64Array.of(Date.parse(typed) / DAY_MS) }
    const { value, said } = readAllowed(typed, {})
    if (value === null) problems.set(name, asSentence(String(said)))
    return { name, kind, values: Float64Array.of(value ?? Number.NaN) }
  }
  return { row: { name: 'The form', rows: 1, columns: columns.map(typedColumn), notes: [] }, problems }
}
