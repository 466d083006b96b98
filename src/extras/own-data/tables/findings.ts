/*
 * Uses a trained model of a table: predicts rows, scores the predictions, and measures the
 * permutation importance of the columns. The model's `layout` lists its columns, with their scales
 * and categories.
 */

import {
  buildTrainedModel,
  computeMean,
  countColumnFeatures,
  countTableFeatures,
  isRegressionLayout,
  randomStream,
  shuffle,
  steppedTargetValues,
  sum,
  type TableLayout,
  type TrainedModel,
} from '../../../engine/index.ts'
import { classify } from '../inference/classify.ts'
import { encodeFeatures } from './encode.ts'
import { readLabelColumn } from './sums.ts'
import { selectTableRows, type Table } from './table.ts'

export type TableModel = TrainedModel & { layout: TableLayout }

export const isTableModel = (trainedModel: TrainedModel): trainedModel is TableModel =>
  trainedModel.layout !== undefined

/** The prediction for one row: the probability of each class, or the number in a regression. */
export type RowPrediction = { probabilities: number[] } | { number: number }

/** Returns a model's prediction for each row of a table. */
export async function predictTableRows(
  trainedModel: TableModel,
  table: Table,
): Promise<RowPrediction[]> {
  const { label } = trainedModel.layout
  return (await computeOutputs(trainedModel, encodeFeatures(table, trainedModel.layout))).map(
    (outputs) =>
      label.kind === 'category'
        ? { probabilities: [...outputs] }
        : { number: label.mean + label.deviation * decodeTarget(outputs) },
  )
}

async function computeOutputs(
  trainedModel: TableModel,
  features: Uint8Array,
): Promise<Float32Array[]> {
  const flatOutputs = await classify(trainedModel, features)
  const { classes: outputsPerRow } = buildTrainedModel(trainedModel)
  return Array.from({ length: flatOutputs.length / outputsPerRow }, (_, row) =>
    flatOutputs.subarray(row * outputsPerRow, (row + 1) * outputsPerRow),
  )
}

/**
 * Returns the predicted target, standardized. It is the model's only output, except with a layout
 * of version 1, where the outputs are the probabilities of bins and the target is their
 * expectation.
 */
const decodeTarget = (outputs: Float32Array) =>
  outputs.length === 1
    ? outputs[0]
    : outputs.reduce((mean, probability, bin) => mean + probability * steppedTargetValues[bin], 0)

/** The quality of the predictions for some rows. */
export interface TableScore {
  /** the accuracy, or in a regression the mean absolute error in the unit of the target */
  value: number
  /** for each row, 1 if it is right and 0 if it is wrong, or in a regression its absolute error */
  byRow: number[]
}

/** Scores a model on labeled rows, such as the held-out ones. */
export async function scoreTableModel(trainedModel: TableModel, table: Table): Promise<TableScore> {
  const predictions = await predictTableRows(trainedModel, table)
  return scorePredictions(trainedModel.layout, table, (row) => predictions[row])
}

/** Scores the baseline that always predicts the commonest class, or the mean. */
export function scoreBaseline(layout: TableLayout, table: Table): TableScore {
  const { label } = layout
  return scorePredictions(layout, table, () =>
    label.kind === 'category' ? { probabilities: label.shares } : { number: label.mean },
  )
}

function scorePredictions(
  { label }: TableLayout,
  table: Table,
  predictRow: (row: number) => RowPrediction,
): TableScore {
  const byRow = Array.from(readLabelColumn(table, label), (truth, row) => {
    const prediction = predictRow(row)
    return 'number' in prediction
      ? Math.abs(prediction.number - truth)
      : Number(prediction.probabilities.indexOf(Math.max(...prediction.probabilities)) === truth)
  })
  return { value: computeMean(byRow), byRow }
}

/**
 * Returns whether two scores on the same rows differ by more than twice the standard error of their
 * paired difference.
 */
export function isSignificantDifference(a: TableScore, b: TableScore): boolean {
  const meanDifference = a.value - b.value
  const sumOfSquaredDeviations = sum(
    a.byRow.map(
      (score, row) =>
        (score - b.byRow[row] - meanDifference) * (score - b.byRow[row] - meanDifference),
    ),
  )
  const rowCount = a.byRow.length
  return (
    rowCount > 1 &&
    Math.abs(meanDifference) > 2 * Math.sqrt(sumOfSquaredDeviations / (rowCount - 1) / rowCount)
  )
}

/** Limits the work for the permutation importance: rows × features × columns. */
const MAX_PERMUTED_FEATURES = 30_000_000
const MIN_PERMUTED_ROWS = 16
const MAX_PERMUTED_ROWS = 300

/**
 * Returns the permutation importance of the columns, highest first, as shares that sum to 1. It
 * measures how much the predictions for a sample of rows change when a column is shuffled, so it
 * shows what the model relies on, and not what causes what.
 */
export async function computeColumnImportance(
  trainedModel: TableModel,
  table: Table,
): Promise<{ name: string; share: number }[]> {
  const { layout } = trainedModel
  const featureCount = countTableFeatures(layout)
  const sampleSize = Math.max(
    MIN_PERMUTED_ROWS,
    Math.min(
      MAX_PERMUTED_ROWS,
      Math.floor(MAX_PERMUTED_FEATURES / (featureCount * layout.columns.length)),
    ),
  )
  const sampleRows = shuffle(
    Array.from({ length: table.rows }, (_, row) => row),
    randomStream(0, 'columns'),
  ).slice(0, sampleSize)
  const features = encodeFeatures(selectTableRows(table, sampleRows), layout)
  const baselineOutputs = await computeOutputs(trainedModel, features)
  const measureChange = (a: Float32Array, b: Float32Array) =>
    isRegressionLayout(layout)
      ? Math.abs(decodeTarget(a) - decodeTarget(b))
      : a.reduce((total, share, i) => total + Math.abs(share - b[i]), 0)
  const changes: number[] = []
  let columnOffset = 0
  for (const column of layout.columns) {
    const permutedFeatures = features.slice()
    // The rows are in random order, so each can take the cell of the next.
    for (let row = 0; row < baselineOutputs.length; row++) {
      const sourceOffset = ((row + 1) % baselineOutputs.length) * featureCount + columnOffset
      permutedFeatures.set(
        features.subarray(sourceOffset, sourceOffset + countColumnFeatures(column)),
        row * featureCount + columnOffset,
      )
    }
    const permutedOutputs = await computeOutputs(trainedModel, permutedFeatures)
    changes.push(
      sum(permutedOutputs.map((outputs, row) => measureChange(outputs, baselineOutputs[row]))),
    )
    columnOffset += countColumnFeatures(column)
  }
  const totalChange = sum(changes) || 1
  return layout.columns
    .map(({ name }, i) => ({ name, share: changes[i] / totalChange }))
    .sort((a, b) => b.share - a.share)
}

/** Formats a predicted number for a page, such as 12,300. */
export const formatPrediction = (value: number, layout: TableLayout): string =>
  roundPrediction(value, layout).toLocaleString('en-US', { maximumSignificantDigits: 15 })

/**
 * Rounds a predicted number to the second significant digit of the target's standard deviation,
 * because further digits carry no information.
 */
export function roundPrediction(value: number, { label }: TableLayout): number {
  const [, exponent] = ('deviation' in label ? label.deviation : 1).toExponential().split('e')
  // `toFixed` accepts 0 to 100 decimals.
  const decimals = Math.max(0, Math.min(100, 1 - Number(exponent)))
  return Number(value.toFixed(decimals))
}
