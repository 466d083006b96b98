/*
 * `lab predict` for the model of a table: prints a prediction for each row of a file.
 */

import { formatNameList, LabError } from '../../../../engine/index.ts'
import { auditNewRows } from '../../tables/audit.ts'
import { predictTableRows, roundPrediction, type TableModel } from '../../tables/findings.ts'
import { buildCellOptionsForLayout } from '../../tables/read/cell-options.ts'
import { createNameLookup, selectTableRows } from '../../tables/table.ts'
import type { TableFlagValues } from '../../tables/table-flags.ts'
import { parseCommaList } from './choice.ts'
import { readTableFile } from './files.ts'

/** Rows are predicted in chunks, so that a million of them need little memory. */
const ROWS_PER_CHUNK = 10_000

/**
 * Prints a line for each row. Columns are found by their names, in any order, and extra ones are
 * ignored.
 * @throws LabError `dataset`
 */
export async function printRowPredictions(
  trainedModel: TableModel,
  files: readonly string[],
  { json, missing, sheet }: TableFlagValues & { json?: boolean },
  describeTopClasses: (probabilities: readonly number[]) => { name: string; text: string },
): Promise<void> {
  const { label, columns } = trainedModel.layout
  for (const file of files) {
    const table = await readTableFile(file, {
      ...buildCellOptionsForLayout(trainedModel.layout),
      missing: parseCommaList(missing),
      sheet,
    })
    const findColumn = createNameLookup(table.columns)
    const columnNames = columns.map(({ name }) => name)
    if (!columnNames.some(findColumn))
      throw new LabError(
        'dataset',
        `${table.name} has none of the columns that the model learned from: ${formatNameList(columnNames)}`,
      )
    for (const note of [...table.notes, ...auditNewRows(table, trainedModel.layout)])
      process.stderr.write(`${file}: ${note}\n`)
    for (let chunkStart = 0; chunkStart < table.rows; chunkStart += ROWS_PER_CHUNK) {
      const rowIndices = Array.from(
        { length: Math.min(ROWS_PER_CHUNK, table.rows - chunkStart) },
        (_, i) => chunkStart + i,
      )
      const lines = (await predictTableRows(trainedModel, selectTableRows(table, rowIndices))).map(
        (prediction, i) => {
          const rowNumber = rowIndices[i] + 1
          const rowLabel = `${files.length > 1 ? `${file} ` : ''}${String(rowNumber).padStart(String(table.rows).length)}`
          if ('number' in prediction)
            return json
              ? JSON.stringify({ file, row: rowNumber, number: prediction.number })
              : `${rowLabel}  ${label.name} ${roundPrediction(prediction.number, trainedModel.layout)}`
          const { name, text } = describeTopClasses(prediction.probabilities)
          const probabilities = Object.fromEntries(
            trainedModel.classNames.map((className, k) => [className, prediction.probabilities[k]]),
          )
          return json
            ? JSON.stringify({ file, row: rowNumber, class: name, probabilities })
            : `${rowLabel}  ${text}`
        },
      )
      process.stdout.write(`${lines.join('\n')}\n`)
    }
  }
}
