/*
 * Validates the data that a program passes to the library, and converts it to one of the lab's
 * modalities: labeled images, passages of text, or a table.
 */

import {
  backbone,
  compareNames,
  countImageBytes,
  type Examples,
  getModality,
  type ImageShape,
  type LibraryInputFormat,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  PASSAGE_BYTES,
  parseTableLayout,
  type RunConfig,
  resolveOwnImageFormat,
  splitIntoPassages,
  toComparableName,
  truncateText,
} from '../../../engine/index.ts'
import { createArgumentError } from '../../../library/index.ts'
import type { Data, TextData } from '../../../library/tabswarm.d.ts'
import { describeCropping, type Pixels, toModelImage } from '../pipeline/scale.ts'
import type { ColumnChoice } from '../tables/column-choice.ts'
import { encodeTable } from '../tables/encode.ts'
import { isNamedAsId } from '../tables/outline.ts'
import {
  type CellOptions,
  finishColumns,
  recognizeMissingCodes,
} from '../tables/read/cell-options.ts'
import { columnTypes, createNameLookup, type Table, truncateName } from '../tables/table.ts'
import {
  buildTableFromRows,
  buildTypedColumn,
  fillColumnBuilder,
  isArrayInput,
  isImageInput,
  libraryOptionNames,
} from './rows.ts'

/**
 * The data of one owner. Images are kept unscaled, because their size depends on a run's settings.
 * `inputFormat` records the types in which the program passed the data, so that predictions can use
 * the same.
 */
export type OwnData = { notes: string[]; inputFormat?: LibraryInputFormat } & (
  | { modality: 'images'; images: readonly Pixels[]; labels: string[] }
  | { modality: 'text'; passages: Uint8Array }
  | { modality: 'tabular'; table: Table; choice: ColumnChoice }
)

/**
 * @param field the name of the argument, for error messages
 * @throws ConfigError
 */
export function parseOwnData(data: Data | TextData, field: string): OwnData {
  if (data instanceof Object && 'text' in data && !('inputs' in data)) {
    if (typeof data.text !== 'string')
      throw createArgumentError(`${field}.text`, data.text, 'a string')
    return {
      modality: 'text',
      passages: splitIntoPassages(data.text.replace(/\r\n?/g, '\n').trim()),
      notes: [],
    }
  }
  const {
    inputs,
    labels,
    column: labelColumnName = 'label',
    isNumber: isNumericLabel,
  } = (data ?? {}) as Data
  if (!Array.isArray(inputs) || inputs.length === 0)
    throw createArgumentError(`${field}.inputs`, inputs, 'an array of images or of rows')
  if (labels?.length !== inputs.length)
    throw createArgumentError(
      `${field}.labels.length`,
      labels?.length,
      `${inputs.length}, one for each input`,
    )
  const labelList = Array.from(labels)
  const labelType = (['boolean', 'number'] as const).find((labelType) =>
    labelList.every((label) => label == null || typeof label === labelType),
  )
  const inputFormat: LibraryInputFormat = {
    labels: labelType,
    ...(isArrayInput(inputs[0]) && { rowLength: inputs[0].length }),
  }
  if (isImageInput(inputs[0])) {
    const names = labelList.map((label) => String(label ?? '').trim())
    const invalidIndex = names.findIndex(
      ({ length }) => length === 0 || length > MAX_CLASS_NAME_LENGTH,
    )
    if (invalidIndex >= 0)
      throw createArgumentError(
        `${field}.labels[${invalidIndex}]`,
        labelList[invalidIndex],
        `the name of a class, of up to ${MAX_CLASS_NAME_LENGTH} characters`,
      )
    const images = inputs.map((input, i) => checkImageInput(input, `${field}.inputs[${i}]`))
    return {
      modality: 'images',
      images,
      labels: names,
      inputFormat,
      notes: describeCropping(images),
    }
  }
  const cellOptions = parseCellOptions(data as Data, field)
  const table = buildTableFromRows(inputs, (row) => `${field}.inputs[${row}]`, cellOptions)
  const findColumn = createNameLookup(table.columns)
  const names = table.columns.map(({ name }) => truncateName(name))
  const unknownColumn = cellOptions.types?.find(({ name }) => !findColumn(name))
  if (unknownColumn)
    throw createArgumentError(
      `${field}.types`,
      unknownColumn.name,
      `the columns ${truncateText(names.join(', '))}`,
    )
  if (
    typeof labelColumnName !== 'string' ||
    truncateName(labelColumnName) === '' ||
    findColumn(labelColumnName)
  )
    throw createArgumentError(
      `${field}.column`,
      labelColumnName,
      'a name that no column of the inputs has',
    )
  const {
    columns: [label],
    notes,
  } = buildLabelColumn(
    labelColumnName,
    labelList,
    (row) => `${field}.labels[${row}]`,
    cellOptions,
    isNumericLabel,
  )
  // A program passes each column on purpose, so a column is dropped as an identifier only if it is
  // named like one.
  const columnChoice = {
    label: truncateName(labelColumnName),
    isNumber: isNumericLabel,
    kept: names.filter((name) => !isNamedAsId(name)),
  }
  return {
    modality: 'tabular',
    table: { ...table, name: field, columns: [...table.columns, label] },
    choice: columnChoice,
    inputFormat,
    notes: [...table.notes, ...notes],
  }
}

/** Labels that are numeric strings count as classes if there are at most this many distinct ones. */
const MAX_NUMBERED_CLASSES = 10
/** Numeric strings also count as classes if each distinct one has this many rows on average. */
const MIN_ROWS_PER_CLASS = 10

/** Builds the label column. Class names keep their spelling, because `predict` returns them. */
function buildLabelColumn(
  name: string,
  labels: readonly unknown[],
  describeRow: (row: number) => string,
  cellOptions: CellOptions,
  isNumericLabel?: boolean,
) {
  const missing = new Set(cellOptions.missing)
  const presentLabels = labels.map((label) => (missing.has(String(label)) ? null : label))
  const codeOptions = {
    notMissing: cellOptions.notMissing,
    keep: [name],
    optionNames: libraryOptionNames,
  }
  const hasManyDistinctLabels = () =>
    new Set(presentLabels).size >
    Math.min(MAX_CLASSES, Math.max(MAX_NUMBERED_CLASSES, presentLabels.length / MIN_ROWS_PER_CLASS))
  if (
    presentLabels.some((label) => typeof label === 'string') &&
    (isNumericLabel ?? hasManyDistinctLabels())
  ) {
    const { columns, notes } = finishColumns(
      [fillColumnBuilder(name, presentLabels, describeRow, cellOptions)],
      presentLabels.length,
      ',',
      codeOptions,
    )
    if (columns[0].kind === 'number')
      return {
        columns,
        notes: [
          ...notes,
          'Read the strings in labels as numbers. For classes, set isNumber to false.',
        ],
      }
  }
  const columns = [buildTypedColumn(name, presentLabels, describeRow)]
  return { columns, notes: recognizeMissingCodes(columns, codeOptions) }
}

function parseCellOptions(
  { types = {}, missing = [], notMissing = [] }: Data,
  field: string,
): CellOptions {
  for (const [name, list] of Object.entries({ missing, notMissing }))
    if (!Array.isArray(list)) throw createArgumentError(`${field}.${name}`, list, 'an array')
  if (!(types instanceof Object))
    throw createArgumentError(`${field}.types`, types, "an object such as { district: 'category' }")
  const typedColumns = Object.entries(types).map(([name, type]) => ({ name, type }))
  const invalidTypedColumn = typedColumns.find(({ type }) => !columnTypes.includes(type))
  if (invalidTypedColumn)
    throw createArgumentError(
      `${field}.types[${JSON.stringify(invalidTypedColumn.name)}]`,
      invalidTypedColumn.type,
      columnTypes.join(', '),
    )
  return { types: typedColumns, missing: missing.map(String), notMissing: notMissing.map(String) }
}

export function checkImageInput(input: unknown, field: string): Pixels {
  if (!isImageInput(input))
    throw createArgumentError(field, input, 'an image: { width, height, data }')
  const { width, height, data } = input
  for (const [name, size] of Object.entries({ width, height }))
    if (!Number.isInteger(size) || size < 1)
      throw createArgumentError(`${field}.${name}`, size, 'a whole number of pixels')
  if (data.BYTES_PER_ELEMENT !== 1 || ![3, 4].includes(data.length / (width * height)))
    throw createArgumentError(
      `${field}.data.byteLength`,
      data.byteLength,
      `${3 * width * height} or ${4 * width * height}, with a byte for red, green, blue and perhaps opacity`,
    )
  return input
}

/** Returns the distinct labels, ignoring letter case, in natural order. */
export const listDistinctLabels = (labels: readonly string[]): string[] =>
  [...new Map(labels.toReversed().map((name) => [toComparableName(name), name])).values()].sort(
    compareNames,
  )

/** Returns the indices of the examples whose label is one of the run's classes. */
export function listIndicesOfRunClasses(
  labels: readonly string[],
  { classNames }: RunConfig,
): number[] {
  const classes = new Set(classNames.map(toComparableName))
  return labels.flatMap((name, i) => (classes.has(toComparableName(name)) ? [i] : []))
}

/**
 * Returns what a worker learns from in a run. Images of classes that the run lacks are left out.
 */
export function buildOwnExamples(data: OwnData, config: RunConfig): Examples | undefined {
  // The field `images` holds the inputs of every modality.
  if (data.modality === 'text')
    return { images: data.passages, labels: new Uint8Array(data.passages.length / PASSAGE_BYTES) }
  if (data.modality === 'tabular') {
    const layout = parseTableLayout(config.table)
    return layout ? encodeTable(data.table, layout) : undefined
  }
  const classes = config.classNames.map(toComparableName)
  const usedIndices = listIndicesOfRunClasses(data.labels, config)
  const scaleImages = (shape: ImageShape) => {
    const bytes = new Uint8Array(usedIndices.length * countImageBytes(shape))
    for (const [position, i] of usedIndices.entries())
      bytes.set(toModelImage(data.images[i], shape), position * countImageBytes(shape))
    return bytes
  }
  return {
    images: scaleImages(resolveOwnImageFormat(config).imageShape),
    labels: Uint8Array.from(usedIndices, (i) => classes.indexOf(toComparableName(data.labels[i]))),
    ...(getModality(config).needsBackbone && {
      backboneImages: scaleImages(backbone.input.imageShape),
    }),
  }
}
