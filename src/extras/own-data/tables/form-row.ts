/*
 * Reads the form in which users type a new row for a model, on the lab's page and on an exported
 * one. A field is read like a cell of the model's training table, except that the screen writes its
 * numbers with a decimal point.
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
import { AmbiguousCellError } from './read/columns.ts'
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
  const options = buildCellOptionsForLayout({
    ...layout,
    columns: layout.columns.map(forgetDecimalComma),
  })
  const parseField = (modelColumn: ColumnLayout): Column => {
    const { name } = modelColumn
    const text = cells.get(name)?.trim() ?? ''
    if (text === '') return { name, kind: 'text' }
    if (modelColumn.kind === 'category')
      return { name, kind: 'category', categories: [text], codes: Int32Array.of(0) }
    const builder = createColumnBuilder(name, options)
    builder.setCell(0, text)
    const [column] = finishColumns([builder], 1, null, options).columns
    // A missing code leaves the column without a value.
    if (!('values' in column) || column.notation?.missingCodes) return column
    const { kind, unit } = modelColumn
    const values = readColumnNumbers(column, 1, unit)
    if (Number.isNaN(values[0]) || (column.unit && !unit))
      problems.set(name, asSentence(explainInvalidField(text, kind, unit)))
    return { name, kind, values }
  }
  const columns = layout.columns.map((modelColumn): Column => {
    try {
      return parseField(modelColumn)
    } catch (error) {
      if (!(error instanceof AmbiguousCellError)) throw error
      problems.set(modelColumn.name, `Do you mean ${error.allowed}? Type it that way.`)
      return { name: modelColumn.name, kind: 'text' }
    }
  })
  return { row: { name: 'The form', rows: 1, columns, notes: [] }, problems }
}

/** If the table had decimal commas, 1,138 may be typed as in the table or as on the screen. */
const forgetDecimalComma = (column: ColumnLayout): ColumnLayout =>
  column.kind === 'number' && column.notation?.decimalComma
    ? { ...column, notation: { ...column.notation, decimalComma: undefined } }
    : column

function explainInvalidField(text: string, kind: 'number' | 'date', unit?: string): string {
  if (unit) return `got ${quoteValue(text)}; allowed: numbers in ${unit}`
  const numberProblem = kind === 'number' && readNumberInRange(text, {}).message
  return numberProblem || `got ${quoteValue(text)}; allowed: a ${kind}`
}
