import {
  classNotes,
  readSafetensors,
  runResult,
  testedOn,
  writeSafetensors,
} from '../../cluster/index.ts'
import {
  ConfigError,
  type EvaluationEvent,
  getInputShape,
  LabError,
  modalityOfModel,
  type RunConfig,
  resolveInputFormat,
  shortened,
  type TrainedModel,
  userDataOf,
} from '../../engine/index.ts'
import { type Embed, openBackbone } from '../../extras/own-data/embeddings/embed.ts'
import { classify } from '../../extras/own-data/inference/classify.ts'
import { checkedPicture } from '../../extras/own-data/library/data.ts'
import { isList, tableOfRows } from '../../extras/own-data/library/rows.ts'
import { cropNotes, imageFor } from '../../extras/own-data/pipeline/scale.ts'
import { auditNewRows, missingColumns } from '../../extras/own-data/tables/audit.ts'
import { answersFor, isTableModel, type TableModel } from '../../extras/own-data/tables/findings.ts'
import { wishesFor } from '../../extras/own-data/tables/read/wishes.ts'
import { byNameIn } from '../../extras/own-data/tables/table.ts'
import { continueText } from '../../extras/own-data/text/continue-text.ts'
import { createArgumentError } from '../argument-error.ts'
import type { Model } from '../tabswarm.d.ts'
import type { Environment } from './environment.ts'
import { warnAbout } from './settings.ts'

const MAX_WRITTEN = 100_000

const withNotes = <Answer>(answer: Answer, notes: string[]) =>
  notes.length > 0 ? { ...answer, notes } : answer

/** What the model of a run says about it. @param last its last evaluation */
export function outcomeOf(
  config: RunConfig,
  last: EvaluationEvent | undefined,
  notes: readonly string[],
  disagreement?: Model['disagreement'],
): Pick<Model, 'notes' | 'metrics' | 'disagreement'> {
  const { classification, regression, tested } = runResult(last ? [last] : []) ?? {}
  const { classNames } = resolveInputFormat(config)
  const missed = classNotes(classification, config)
  // Short trials on a published data set miss classes all the time.
  if (userDataOf(config)) warnAbout(missed)
  const ofPersonal =
    config.personal === 'none'
      ? []
      : [`The metrics are those of the averaged model on ${testedOn(tested, config).averaged}.`]
  const metrics = {
    ...(tested?.averaged && { examples: tested.averaged }),
    ...(regression && {
      r2: Number(last?.averagedR2),
      rmse: Number(last?.averagedRmse),
      mae: Number(last?.averagedMae),
    }),
    ...(classification && {
      accuracy: Number(last?.averagedAccuracy),
      balancedAccuracy: classification.balancedAccuracy,
      recall: Object.fromEntries(
        classNames.map((name, label) => [name, classification.recall[label]]),
      ),
    }),
  }
  return {
    notes: [...notes, ...ofPersonal, ...missed],
    metrics,
    ...(disagreement && { disagreement }),
  }
}

export const modelFrom = (trained: TrainedModel, environment: Environment): Model => ({
  async predict(input) {
    if (isTableModel(trained)) return predictRow(trained, input)
    const shape = getInputShape(trained)
    const pixels = checkedPicture(input, 'input')
    const picture = imageFor(pixels, shape)
    const probabilities = await classify(
      trained,
      modalityOfModel(trained).needsBackbone
        ? await (await backboneIn(environment))(picture, shape)
        : picture,
      environment.loadBackbone,
    )
    return withNotes(classOf(trained, probabilities), cropNotes([pixels]))
  },
  async write(beginning = '', { length = 200, ...options } = {}) {
    if (typeof beginning !== 'string') throw createArgumentError('beginning', beginning, 'a string')
    if (!Number.isInteger(length) || length < 1 || length > MAX_WRITTEN)
      throw createArgumentError('length', length, `1 to ${MAX_WRITTEN} characters`)
    const written: string[] = []
    for await (const character of continueText(trained, beginning, options))
      if (written.push(character) >= length) break
    return written.join('')
  },
  toFile: () => writeSafetensors(trained),
})

/** Stays open, because opening it takes longer than looking at a picture. */
let backbone: Promise<Embed> | null = null

function backboneIn({ loadBackbone }: Environment): Promise<Embed> {
  backbone ??= loadBackbone().then(openBackbone)
  backbone.catch(() => (backbone = null))
  return backbone
}

const warnings = new WeakMap<TableModel, Set<string>>()

async function predictRow(trained: TableModel, input: unknown): ReturnType<Model['predict']> {
  const length = trained.given?.rowLength
  if (length && isList(input) && input.length !== length)
    throw createArgumentError(
      'input.length',
      input.length,
      `${length}, as in training; NaN or null is a missing cell`,
    )
  const row = tableOfRows([input], () => 'input', wishesFor(trained.layout))
  const { columns } = trained.layout
  const find = byNameIn(columns)
  // A column that the model does not use is no mistake, but a row with none of its columns is.
  if (!row.columns.some(({ name }) => find(name)))
    throw createArgumentError(
      'input',
      input,
      `a row with the columns ${shortened(columns.map(({ name }) => name).join(', '))}`,
    )
  for (const column of row.columns) {
    const { name, kind } = column
    const isUnread = 'values' in column && Number.isNaN(column.values[0])
    const wanted = find(name)?.kind
    if (wanted && wanted !== 'category' && kind !== 'text' && (kind !== wanted || isUnread))
      throw createArgumentError(
        `input[${JSON.stringify(name)}]`,
        (input as Record<string, unknown>)[name],
        `a ${wanted}`,
      )
  }
  const [answer] = await answersFor(trained, row)
  const said =
    'number' in answer
      ? { value: answer.number, probabilities: {} }
      : classOf(trained, answer.probabilities)
  const audit = auditNewRows(row, trained.layout)
  // A misspelled name turns the answer, and few programs read notes. A loop over many rows hears of
  // it once.
  const isMisspelled = row.columns.some(({ name }) => !find(name))
  const warned = warnings.get(trained) ?? new Set()
  warnings.set(trained, warned)
  if (isMisspelled)
    warnAbout(
      missingColumns(row, trained.layout).filter((note) => !warned.has(note) && warned.add(note)),
    )
  return withNotes(said, [...row.notes, ...audit])
}

function classOf({ classNames, given }: TrainedModel, all: Float32Array | number[]) {
  const probabilities = Object.fromEntries(classNames.map((name, label) => [name, all[label]]))
  const name = classNames[all.indexOf(Math.max(...all))]
  const isBoolean = given?.labels === 'boolean' && /^(?:true|false)$/i.test(name)
  const value = isBoolean
    ? name.toLowerCase() === 'true'
    : given?.labels === 'number' && !Number.isNaN(Number(name))
      ? Number(name)
      : name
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
