/*
 * `lab predict` for the model of a table: prints a prediction for each row of a file.
 */

import { formatNameList, LabError } from '../../../../engine/index.ts'
import { auditNewRows } from '../../tables/audit.ts'
import {
  predictTableRows,
  type RowPrediction,
  roundPrediction,
  type TableModel,
} from '../../tables/findings.ts'
import { buildCellOptionsForLayout } from '../../tables/read/cell-options.ts'
import { createNameLookup, selectTableRows } from '../../tables/table.ts'
import type { TableFlagValues } from '../../tables/table-flags.ts'
import { parseCommaList } from './choice.ts'
import { listTableFiles, readTableFile } from './files.ts'

/** Rows are predicted in chunks, so that a million of them need little memory. */
const ROWS_PER_CHUNK = 10_000

/**
 * Prints a line for each row. Columns are found by their names, in any order, and extra ones are
 * ignored. A row that is empty or left out keeps its number, and without `json` it has a line too,
 * so that the answers can be pasted beside the table.
 * @throws LabError `dataset`
 */
export async function printRowPredictions(
  trainedModel: TableModel,
  locations: readonly string[],
  { json, missing, notMissing, sheet }: TableFlagValues & { json?: boolean },
  describeTopClasses: (probabilities: readonly number[]) => { name: string; text: string },
): Promise<void> {
  const { label, columns } = trainedModel.layout
  const files = (await Promise.all(locations.map(listTableFiles))).flat()
  const cellOptions = buildCellOptionsForLayout(trainedModel.layout)
  for (const file of files) {
    const table = await readTableFile(file, {
      ...cellOptions,
      missing: [...(cellOptions.missing ?? []), ...parseCommaList(missing)],
      notMissing: [...(cellOptions.notMissing ?? []), ...parseCommaList(notMissing)],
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
    const { rowNumbers = [] } = table
    const formatRowLabel = (rowNumber: number) =>
      `${files.length > 1 ? `${file} ` : ''}${String(rowNumber).padStart(String(rowNumbers.at(-1)).length)}`
    const formatAnswer = (prediction: RowPrediction, row: number) => {
      if ('number' in prediction)
        return json
          ? JSON.stringify({ file, row, number: prediction.number })
          : `${formatRowLabel(row)}  ${label.name} ${roundPrediction(prediction.number, trainedModel.layout)}`
      const { name, text } = describeTopClasses(prediction.probabilities)
      const probabilities = Object.fromEntries(
        trainedModel.classNames.map((className, k) => [className, prediction.probabilities[k]]),
      )
      return json
        ? JSON.stringify({ file, row, class: name, probabilities })
        : `${formatRowLabel(row)}  ${text}`
    }
    let nextRow = 1
    for (let chunkStart = 0; chunkStart < table.rows; chunkStart += ROWS_PER_CHUNK) {
      const rowIndices = Array.from(
        { length: Math.min(ROWS_PER_CHUNK, table.rows - chunkStart) },
        (_, i) => chunkStart + i,
      )
      const predictions = await predictTableRows(trainedModel, selectTableRows(table, rowIndices))
      const lines: string[] = []
      for (const [i, prediction] of predictions.entries()) {
        for (; nextRow < rowNumbers[chunkStart + i]; nextRow++)
          if (!json)
            lines.push(`${formatRowLabel(nextRow)}  no answer: the row is empty or left out`)
        lines.push(formatAnswer(prediction, nextRow++))
      }
      process.stdout.write(`${lines.join('\n')}\n`)
    }
  }
}
