/*
 * Builds the public `Model` object of the library (../tabswarm.d.ts) around a trained model: its
 * predictions, its text generation, and the metrics of its run.
 */

import {
  computeRunResult,
  describeTestSets,
  listClassNotes,
  readSafetensors,
  writeSafetensors,
} from '../../cluster/index.ts'
import {
  ConfigError,
  type EvaluationEvent,
  findUserData,
  getInputShape,
  getModelModality,
  LabError,
  type RunConfig,
  resolveInputFormat,
  type TrainedModel,
  truncateText,
} from '../../engine/index.ts'
import { type Embed, openBackbone } from '../../extras/own-data/embeddings/embed.ts'
import { classify } from '../../extras/own-data/inference/classify.ts'
import { checkImageInput } from '../../extras/own-data/library/data.ts'
import { buildTableFromRows, isArrayInput } from '../../extras/own-data/library/rows.ts'
import { describeCropping, toModelImage } from '../../extras/own-data/pipeline/scale.ts'
import { auditMissingColumns, auditNewRows } from '../../extras/own-data/tables/audit.ts'
import {
  isTableModel,
  predictTableRows,
  type TableModel,
} from '../../extras/own-data/tables/findings.ts'
import { buildCellOptionsForLayout } from '../../extras/own-data/tables/read/cell-options.ts'
import { AmbiguousCellError } from '../../extras/own-data/tables/read/columns.ts'
import { createNameLookup } from '../../extras/own-data/tables/table.ts'
import { continueText } from '../../extras/own-data/text/continue-text.ts'
import { createArgumentError } from '../argument-error.ts'
import type { Model } from '../tabswarm.d.ts'
import type { Environment } from './environment.ts'
import { printWarnings } from './settings.ts'

const MAX_GENERATED_CHARACTERS = 100_000

const attachNotes = <Answer>(answer: Answer, notes: string[]) =>
  notes.length > 0 ? { ...answer, notes } : answer

/** Returns the notes and metrics that the model of a finished run carries. */
export function describeRunOutcome(
  config: RunConfig,
  lastEvaluation: EvaluationEvent | undefined,
  notes: readonly string[],
  disagreement?: Model['disagreement'],
): Pick<Model, 'notes' | 'metrics' | 'disagreement'> {
  const { classification, regression, tested } =
    computeRunResult(config, lastEvaluation ? [lastEvaluation] : []) ?? {}
  const { classNames } = resolveInputFormat(config)
  const missedClassNotes = listClassNotes(classification, config)
  // A missed class has a recall of 0. The console warns of those only for user data, because short
  // trials on a published data set miss classes all the time.
  if (findUserData(config)) printWarnings(missedClassNotes)
  const testSetNotes =
    config.personal === 'none' && tested?.averagedTestedBy === undefined
      ? []
      : [
          `The metrics are those of the averaged model on ${describeTestSets(tested, config).averaged}.`,
        ]
  const metrics = {
    ...(tested?.averaged && { examples: tested.averaged }),
    ...(regression && {
      r2: Number(lastEvaluation?.averagedR2),
      rmse: Number(lastEvaluation?.averagedRmse),
      mae: Number(lastEvaluation?.averagedMae),
    }),
    ...(classification && {
      accuracy: Number(lastEvaluation?.averagedAccuracy),
      balancedAccuracy: classification.balancedAccuracy,
      recall: Object.fromEntries(
        classNames.map((name, label) => [name, classification.recall[label]]),
      ),
    }),
  }
  return {
    notes: [...notes, ...testSetNotes, ...missedClassNotes],
    metrics,
    ...(disagreement && { disagreement }),
  }
}

export const createPublicModel = (trainedModel: TrainedModel, environment: Environment): Model => ({
  async predict(input) {
    if (isTableModel(trainedModel)) return predictRow(trainedModel, input)
    const shape = getInputShape(trainedModel)
    const pixels = checkImageInput(input, 'input')
    const image = toModelImage(pixels, shape)
    const probabilities = await classify(
      trainedModel,
      getModelModality(trainedModel).needsBackbone
        ? await (await getBackbone(environment))(image, shape)
        : image,
      environment.loadBackbone,
    )
    return attachNotes(toClassPrediction(trainedModel, probabilities), describeCropping([pixels]))
  },
  async write(beginning = '', { length = 200, ...options } = {}) {
    if (typeof beginning !== 'string') throw createArgumentError('beginning', beginning, 'a string')
    if (!Number.isInteger(length) || length < 1 || length > MAX_GENERATED_CHARACTERS)
      throw createArgumentError('length', length, `1 to ${MAX_GENERATED_CHARACTERS} characters`)
    const characters: string[] = []
    for await (const character of continueText(trainedModel, beginning, options))
      if (characters.push(character) >= length) break
    return characters.join('')
  },
  toFile: () => writeSafetensors(trainedModel),
})

/** The pretrained backbone stays open, because opening it takes longer than embedding an image. */
let backbonePromise: Promise<Embed> | null = null

function getBackbone({ loadBackbone }: Environment): Promise<Embed> {
  backbonePromise ??= loadBackbone().then(openBackbone)
  backbonePromise.catch(() => (backbonePromise = null))
  return backbonePromise
}

/** For each model, the warnings about missing columns that the console has already shown. */
const shownWarningsByModel = new WeakMap<TableModel, Set<string>>()

function readInputRow({ layout }: TableModel, input: unknown) {
  try {
    return buildTableFromRows([input], () => 'input', buildCellOptionsForLayout(layout))
  } catch (error) {
    if (!(error instanceof AmbiguousCellError)) throw error
    throw createArgumentError(`input[${JSON.stringify(error.column)}]`, error.cell, error.allowed)
  }
}

async function predictRow(trainedModel: TableModel, input: unknown): ReturnType<Model['predict']> {
  // `given` records the form in which the program passed its training data.
  const rowLength = trainedModel.given?.rowLength
  if (rowLength && isArrayInput(input) && input.length !== rowLength)
    throw createArgumentError(
      'input.length',
      input.length,
      `${rowLength}, as in training; NaN or null is a missing cell`,
    )
  const row = readInputRow(trainedModel, input)
  const { columns } = trainedModel.layout
  const findModelColumn = createNameLookup(columns)
  // A column that the model does not use is no mistake, but a row with none of its columns is.
  if (!row.columns.some(({ name }) => findModelColumn(name)))
    throw createArgumentError(
      'input',
      input,
      `a row with the columns ${truncateText(columns.map(({ name }) => name).join(', '))}`,
    )
  for (const column of row.columns) {
    const { name, kind } = column
    // A missing cell gives a column of the kind `text`, which is accepted.
    const isUnparsable = 'values' in column && Number.isNaN(column.values[0])
    const expectedKind = findModelColumn(name)?.kind
    if (
      expectedKind &&
      expectedKind !== 'category' &&
      kind !== 'text' &&
      (kind !== expectedKind || isUnparsable)
    )
      throw createArgumentError(
        `input[${JSON.stringify(name)}]`,
        (input as Record<string, unknown>)[name],
        `a ${expectedKind}`,
      )
  }
  const [answer] = await predictTableRows(trainedModel, row)
  const prediction =
    'number' in answer
      ? { value: answer.number, probabilities: {} }
      : toClassPrediction(trainedModel, answer.probabilities)
  const auditNotes = auditNewRows(row, trainedModel.layout)
  // A misspelled column name changes the prediction, and few programs read notes, so the console
  // warns too. It does so only once, even in a loop over many rows.
  const hasUnknownColumn = row.columns.some(({ name }) => !findModelColumn(name))
  const shownWarnings = shownWarningsByModel.get(trainedModel) ?? new Set()
  shownWarningsByModel.set(trainedModel, shownWarnings)
  if (hasUnknownColumn)
    for (const note of auditMissingColumns(row, trainedModel.layout)) {
      if (!shownWarnings.has(note)) printWarnings([note])
      shownWarnings.add(note)
    }
  return attachNotes(prediction, [...row.notes, ...auditNotes])
}

function toClassPrediction(
  { classNames, given }: TrainedModel,
  classProbabilities: Float32Array | number[],
) {
  const probabilities = Object.fromEntries(
    classNames.map((name, label) => [name, classProbabilities[label]]),
  )
  const name = classNames[classProbabilities.indexOf(Math.max(...classProbabilities))]
  // The label gets the type that labels had in the training data.
  let value: string | number | boolean = name
  if (given?.labels === 'boolean' && /^(?:true|false)$/i.test(name))
    value = name.toLowerCase() === 'true'
  else if (given?.labels === 'number' && !Number.isNaN(Number(name))) value = Number(name)
  // The declared type has no booleans, so that programs written for 0.1.0 still compile.
  return { value: value as string | number, probabilities }
}

/** @throws ConfigError */
export function readModelFile(file: unknown): TrainedModel {
  if (!(file instanceof ArrayBuffer || file instanceof Uint8Array))
    throw createArgumentError(
      'file',
      file,
      'the bytes of a file, as a Uint8Array or an ArrayBuffer',
    )
  try {
    return readSafetensors(file instanceof ArrayBuffer ? new Uint8Array(file) : file)
  } catch (error) {
    throw error instanceof LabError
      ? new ConfigError([{ field: 'file', message: error.message }])
      : error
  }
}
