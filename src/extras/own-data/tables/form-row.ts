/*
 * Reads the form in which users type a new row for a model, on the lab's page and on an exported
 * one. A field is read like a cell of the model's training table.
 */

import {
  asSentence,
  type ColumnLayout,
  quoteValue,
  readNumberInRange,
  type TableLayout,
} from '../../../engine/index.ts'
import {
  buildCellOptionsForLayout,
  createColumnBuilder,
  finishColumns,
} from './read/cell-options.ts'
import { type Column, readColumnNumbers, type Table } from './table.ts'

/**
 * Parses the fields of a form into a table of one row, and returns an error message for each
 * invalid field. An empty field is a missing cell.
 * @param cells the text of each field, by column name
 */
export function parseFormRow(
  layout: TableLayout,
  cells: ReadonlyMap<string, string>,
): { row: Table; problems: Map<string, string> } {
  const problems = new Map<string, string>()
  const options = buildCellOptionsForLayout(layout)
  const parseField = (modelColumn: ColumnLayout): Column => {
    const { name } = modelColumn
    const text = cells.get(name)?.trim() ?? ''
    if (text === '') return { name, kind: 'text' }
    if (modelColumn.kind === 'category')
      return { name, kind: 'category', categories: [text], codes: Int32Array.of(0) }
    const builder = createColumnBuilder(name, options)
    builder.setCell(0, text)
    const [column] = finishColumns([builder], 1, null, options).columns
    // A missing code leaves the column without values.
    if (!('values' in column)) return column
    const { kind, unit } = modelColumn
    const values = readColumnNumbers(column, 1, unit)
    if (Number.isNaN(values[0]) || (column.unit && !unit))
      problems.set(name, asSentence(explainInvalidField(text, kind, unit)))
    return { name, kind, values }
  }
  return {
    row: { name: 'The form', rows: 1, columns: layout.columns.map(parseField), notes: [] },
    problems,
  }
}

function explainInvalidField(text: string, kind: 'number' | 'date', unit?: string): string {
  if (unit) return `got ${quoteValue(text)}; allowed: numbers in ${unit}`
  const numberProblem = kind === 'number' && readNumberInRange(text, {}).message
  return numberProblem || `got ${quoteValue(text)}; allowed: a ${kind}`
}
