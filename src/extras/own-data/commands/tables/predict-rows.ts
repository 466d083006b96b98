/* `lab predict` for the model of a table: an answer for each row of a file. */

import { formatNameList, LabError } from '../../../../engine/index.ts'
import { auditNewRows } from '../../tables/audit.ts'
import { predictTableRows, roundPrediction, type TableModel } from '../../tables/findings.ts'
import { buildCellOptionsForLayout } from '../../tables/read/cell-options.ts'
import { createNameLookup, selectTableRows } from '../../tables/table.ts'
import type { TableFlagValues } from '../../tables/table-flags.ts'
import { listIn } from './choice.ts'
import { readTableFile } from './files.ts'

/** Rows that are answered at once, so that a million of them need little memory. */
const TOGETHER = 10_000

/**
 * Prints a line for each row. Columns are found by their names, in any order, and others do not
 * matter.
 * @param classLine says which classes are likeliest
 * @throws LabError `dataset`
 */
export async function predictRows(
  trained: TableModel,
  files: readonly string[],
  { json, missing, sheet }: TableFlagValues & { json?: boolean },
  classLine: (probabilities: readonly number[]) => { name: string; text: string },
): Promise<void> {
  const { label, columns } = trained.layout
  for (const file of files) {
    const table = await readTableFile(file, {
      ...buildCellOptionsForLayout(trained.layout),
      missing: listIn(missing),
      sheet,
    })
    const [find, names] = [createNameLookup(table.columns), columns.map(({ name }) => name)]
    if (!names.some(find))
      throw new LabError(
        'dataset',
        `${table.name} has none of the columns that the model learned from: ${formatNameList(names)}`,
      )
    for (const note of [...table.notes, ...auditNewRows(table, trained.layout)])
      process.stderr.write(`${file}: ${note}\n`)
    for (let first = 0; first < table.rows; first += TOGETHER) {
      const rows = Array.from(
        { length: Math.min(TOGETHER, table.rows - first) },
        (_, i) => first + i,
      )
      const lines = (await predictTableRows(trained, selectTableRows(table, rows))).map(
        (answer, i) => {
          const row = rows[i] + 1
          const place = `${files.length > 1 ? `${file} ` : ''}${String(row).padStart(String(table.rows).length)}`
          if ('number' in answer)
            return json
              ? JSON.stringify({ file, row, number: answer.number })
              : `${place}  ${label.name} ${roundPrediction(answer.number, trained.layout)}`
          const { name, text } = classLine(answer.probabilities)
          const probabilities = Object.fromEntries(
            trained.classNames.map((one, k) => [one, answer.probabilities[k]]),
          )
          return json
            ? JSON.stringify({ file, row, class: name, probabilities })
            : `${place}  ${text}`
        },
      )
      process.stdout.write(`${lines.join('\n')}\n`)
    }
  }
}
