/*
 * What a model of a table says about rows, how good it is on those that were set aside, and which
 * columns it depends on.
 */

import {
  asSentence,
  buildTrainedModel,
  type ColumnLayout,
  countColumnFeatures,
  countTableFeatures,
  isRegressionLayout,
  meanOf,
  randomStream,
  readAllowed,
  shuffle,
  steppedTargetValues,
  sum,
  type TableLayout,
  type TrainedModel,
} from '../../../engine/index.ts'
import { classify } from '../inference/classify.ts'
import { inputsIn } from './encode.ts'
import { labelsIn } from './sums.ts'
import { type Column, rowsAt, type Table } from './table.ts'

export type TableModel = TrainedModel & { layout: TableLayout }

export const isTableModel = (trained: TrainedModel): trained is TableModel =>
  trained.layout !== undefined

/** The probability of each class, or the number. */
export type RowAnswer = { probabilities: number[] } | { number: number }

/** Returns a model's answer for each row of a table. */
export async function answersFor(trained: TableModel, table: Table): Promise<RowAnswer[]> {
  const { label } = trained.layout
  return (await probabilitiesOf(trained, inputsIn(table, trained.layout))).map((own) =>
    label.kind === 'category'
      ? { probabilities: [...own] }
      : { number: label.mean + label.deviation * targetOf(own) },
  )
}

async function probabilitiesOf(trained: TableModel, rows: Uint8Array): Promise<Float32Array[]> {
  const all = await classify(trained, rows)
  const { classes } = buildTrainedModel(trained)
  return Array.from({ length: all.length / classes }, (_, row) =>
    all.subarray(row * classes, (row + 1) * classes),
  )
}

/**
 * The standardized target: the model's only output, or in a layout of version 1 the mean of its
 * steps.
 */
const targetOf = (outputs: Float32Array) =>
  outputs.length === 1
    ? outputs[0]
    : outputs.reduce((mean, share, step) => mean + share * steppedTargetValues[step], 0)

/** How good answers are on some rows. */
export interface TableScore {
  /**
   * for classes: the share of right answers. For a number: the mean error, in the unit of its
   * column
   */
  value: number
  /** of each row: 1 if right and 0 if wrong, or its error */
  byRow: number[]
}

/** Scores a model on rows whose labels are known, such as `rowsSetAside`. */
export async function scoreOn(trained: TableModel, table: Table): Promise<TableScore> {
  const answers = await answersFor(trained, table)
  return scoreOf(trained.layout, table, (row) => answers[row])
}

/** Scores the best guess without any column: the commonest class, or the mean. */
export function guessingScore(layout: TableLayout, table: Table): TableScore {
  const { label } = layout
  return scoreOf(layout, table, () =>
    label.kind === 'category' ? { probabilities: label.shares } : { number: label.mean },
  )
}

function scoreOf(
  { label }: TableLayout,
  table: Table,
  answerAt: (row: number) => RowAnswer,
): TableScore {
  const byRow = Array.from(labelsIn(table, label), (truth, row) => {
    const answer = answerAt(row)
    return 'number' in answer
      ? Math.abs(answer.number - truth)
      : Number(answer.probabilities.indexOf(Math.max(...answer.probabilities)) === truth)
  })
  return { value: meanOf(byRow), byRow }
}

/**
 * Whether two scores on the same rows differ by more than twice the standard error of their
 * difference.
 */
export function differBeyondChance(a: TableScore, b: TableScore): boolean {
  const mean = a.value - b.value
  const squares = sum(
    a.byRow.map((own, row) => (own - b.byRow[row] - mean) * (own - b.byRow[row] - mean)),
  )
  const rows = a.byRow.length
  return rows > 1 && Math.abs(mean) > 2 * Math.sqrt(squares / (rows - 1) / rows)
}

/** The model is asked about this many numbers at most, in all rows for all columns. */
const MAX_ASKED = 30_000_000
const [MIN_ASKED_ROWS, MAX_ASKED_ROWS] = [16, 300]

/**
 * Returns the columns by how much the model's answers change when that column is shuffled among
 * some rows, as shares of all changes. This says what the model relies on, and not what causes
 * what.
 */
export async function importantColumns(
  trained: TableModel,
  table: Table,
): Promise<{ name: string; share: number }[]> {
  const { layout } = trained
  const width = countTableFeatures(layout)
  const count = Math.max(
    MIN_ASKED_ROWS,
    Math.min(MAX_ASKED_ROWS, Math.floor(MAX_ASKED / (width * layout.columns.length))),
  )
  const some = shuffle(
    Array.from({ length: table.rows }, (_, row) => row),
    randomStream(0, 'columns'),
  ).slice(0, count)
  const images = inputsIn(rowsAt(table, some), layout)
  const usual = await probabilitiesOf(trained, images)
  const distance = (a: Float32Array, b: Float32Array) =>
    isRegressionLayout(layout)
      ? Math.abs(targetOf(a) - targetOf(b))
      : a.reduce((total, share, i) => total + Math.abs(share - b[i]), 0)
  const changes: number[] = []
  let place = 0
  for (const column of layout.columns) {
    const mixed = images.slice()
    // The rows are in random order, so each can take the cell of the next.
    for (let row = 0; row < usual.length; row++) {
      const from = ((row + 1) % usual.length) * width + place
      mixed.set(images.subarray(from, from + countColumnFeatures(column)), row * width + place)
    }
    changes.push(
      sum(
        (await probabilitiesOf(trained, mixed)).map((answer, row) => distance(answer, usual[row])),
      ),
    )
    place += countColumnFeatures(column)
  }
  const all = sum(changes) || 1
  return layout.columns
    .map(({ name }, i) => ({ name, share: changes[i] / all }))
    .sort((a, b) => b.share - a.share)
}

/** A predicted number as pages show it, such as 12,300. */
export const shownFor = (number: number, layout: TableLayout): string =>
  roundedFor(number, layout).toLocaleString('en-US', { maximumSignificantDigits: 15 })

/**
 * Rounds a predicted number to the second digit of its column's deviation, because more digits
 * would say nothing.
 */
export function roundedFor(number: number, { label }: TableLayout): number {
  const [, exponent] = ('deviation' in label ? label.deviation : 1).toExponential().split('e')
  return Number(number.toFixed(Math.max(0, Math.min(100, 1 - Number(exponent)))))
}

const DAY_MS = 86_400_000

/**
 * Turns what somebody typed into a form into a table of one row, with the problems by field. An
 * empty field is missing.
 * @param cells by name of the column. Dates are written as a browser's field gives them: 2024-02-01
 */
export function typedRow(
  { columns }: TableLayout,
  cells: ReadonlyMap<string, string>,
): { row: Table; problems: Map<string, string> } {
  const problems = new Map<string, string>()
  const typedColumn = ({ name, kind }: ColumnLayout): Column => {
    const typed = cells.get(name)?.trim() ?? ''
    if (typed === '') return { name, kind: 'text' }
    if (kind === 'category') return { name, kind, categories: [typed], codes: Int32Array.of(0) }
    if (kind === 'date') return { name, kind, values: Float64Array.of(Date.parse(typed) / DAY_MS) }
    const { value, said } = readAllowed(typed, {})
    if (value === null) problems.set(name, asSentence(String(said)))
    return { name, kind, values: Float64Array.of(value ?? Number.NaN) }
  }
  return {
    row: { name: 'The form', rows: 1, columns: columns.map(typedColumn), notes: [] },
    problems,
  }
}
