/* `lab predict` for the model of a table: an answer for each row of a file. */

import {
  answersFor,
  byNameIn,
  codesAmong,
  didYouMean,
  LabError,
  named,
  roundedFor,
  rowsAt,
  shortened,
  type Table,
  type TableLayout,
  type TableModel,
} from '../../engine/index.ts'
import { listIn, type TableWords } from './choice.ts'
import { readTableFile } from './files.ts'

/** Rows that are answered at once, so that a million of them need little memory. */
const TOGETHER = 10_000

/**
 * Prints a line for each row. Columns are found by their names, in any order, and others do not matter.
 * @param classLine says which classes are likeliest
 * @throws LabError `dataset`
 */
export async function predictRows(
  trained: TableModel,
  files: readonly string[],
  { json, missing, sheet }: TableWords & { json?: boolean },
  classLine: (probabilities: readonly number[]) => { name: string; text: string },
): Promise<void> {
  const { label, columns } = trained.layout
  const keep = columns.filter(({ kind }) => kind === 'category').map(({ name }) => name)
  for (const file of files) {
    const table = await readTableFile(file, { keep, missing: listIn(missing), sheet })
    for (const note of [...table.notes, ...unusedIn(table, trained.layout)]) process.stderr.write(`${file}: ${note}\n`)
    for (let first = 0; first < table.rows; first += TOGETHER) {
      const rows = Array.from({ length: Math.min(TOGETHER, table.rows - first) }, (_, i) => first + i)
      const lines = (await answersFor(trained, rowsAt(table, rows))).map((answer, i) => {
        const row = rows[i] + 1
        const place = `${files.length > 1 ? `${file} ` : ''}${String(row).padStart(String(table.rows).length)}`
        if ('number' in answer)
          return json
            ? JSON.stringify({ file, row, number: answer.number })
            : `${place}  ${label.name} ${roundedFor(answer.number, trained.layout)}`
        const { name, text } = classLine(answer.probabilities)
        const probabilities = Object.fromEntries(trained.classNames.map((one, k) => [one, answer.probabilities[k]]))
        return json ? JSON.stringify({ file, row, class: name, probabilities }) : `${place}  ${text}`
      })
      process.stdout.write(`${lines.join('\n')}\n`)
    }
  }
}

/** Returns sentences on what counts as unknown. @throws LabError `dataset` if the table has none of the model's columns */
function unusedIn(table: Table, { columns }: TableLayout): string[] {
  const find = byNameIn(table.columns)
  const lacking = columns.filter(({ name }) => !find(name)).map(({ name }) => name)
  if (lacking.length === columns.length)
    throw new LabError('dataset', `${table.name} has none of the columns that the model learned from: ${named(lacking)}`)
  const unknown = columns.flatMap((column) => {
    const own = find(column.name)
    if (!own || own.kind === 'text') return []
    if (column.kind !== 'category')
      return own.kind === column.kind ? [] : [`${column.name} has something other than ${column.kind}s, so it counts as unknown.`]
    const codes = codesAmong(own, column.categories, table.rows)
    const others = new Set<string>()
    for (const [row, code] of codes.entries()) {
      const cell = own.kind === 'category' ? own.categories[own.codes[row]] : own.values[row]
      if (code < 0 && cell !== undefined && !Number.isNaN(cell)) others.add(shortened(String(cell)))
    }
    return others.size > 0 ? [`In ${column.name}, these are new to the model, and count as unknown: ${named([...others])}.`] : []
  })
  const learned = byNameIn(columns)
  const others = table.columns.map(({ name }) => name).filter((name) => !learned(name))
  const absent = lacking.map((name) => `There is no column ${name}, so it counts as unknown${didYouMean(name, others) || '.'}`)
  return [...absent, ...unknown]
}
