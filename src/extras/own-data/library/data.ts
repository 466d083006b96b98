/*
 * Checks the arrays that a program brings, and turns them into what the lab has: images with
 * classes, passages of text, or a table.
 */

import {
  backbone,
  compareNames,
  countImageBytes,
  type Examples,
  foldName,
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
  truncateText,
  usesLegacyPipeline,
} from '../../../engine/index.ts'
import { createArgumentError } from '../../../library/index.ts'
import type { Data, TextData } from '../../../library/tabswarm.d.ts'
import { cropNotes, imageFor, type Pixels } from '../pipeline/scale.ts'
import { encodeTable } from '../tables/encode.ts'
import type { ColumnChoice } from '../tables/match-tables.ts'
import { isNamedAsId } from '../tables/outline.ts'
import { type CellOptions, finishColumns } from '../tables/read/cell-options.ts'
import { columnTypes, createNameLookup, type Table, truncateName } from '../tables/table.ts'
import { asInFile, columnOf, controls, isList, isPicture, tableOfRows } from './rows.ts'
import { scaledAsIn5 } from './version-5.ts'

/**
 * What one owner brings. Images are scaled only for a run, because its settings say to which size.
 */
export type OwnData = { notes: string[]; given?: LibraryInputFormat } & (
  | { modality: 'images'; pictures: readonly Pixels[]; labels: string[] }
  | { modality: 'text'; passages: Uint8Array }
  | { modality: 'tabular'; table: Table; choice: ColumnChoice }
)

/** @param field names the data in errors. @throws ConfigError */
export function ownData(data: Data | TextData, field: string, isLegacy = false): OwnData {
  if (data instanceof Object && 'text' in data && !('inputs' in data)) {
    if (typeof data.text !== 'string')
      throw createArgumentError(`${field}.text`, data.text, 'a string')
    return {
      modality: 'text',
      passages: splitIntoPassages(data.text.replace(/\r\n?/g, '\n').trim()),
      notes: [],
    }
  }
  const { inputs, labels, column = 'label', isNumber } = (data ?? {}) as Data
  if (!Array.isArray(inputs) || inputs.length === 0)
    throw createArgumentError(`${field}.inputs`, inputs, 'an array of images or of rows')
  if (labels?.length !== inputs.length)
    throw createArgumentError(
      `${field}.labels.length`,
      labels?.length,
      `${inputs.length}, one for each input`,
    )
  const all = Array.from(labels)
  const type = (['boolean', 'number'] as const).find((type) =>
    all.every((label) => label == null || typeof label === type),
  )
  const given: LibraryInputFormat | undefined = isLegacy
    ? undefined
    : { labels: type, ...(isList(inputs[0]) && { rowLength: inputs[0].length }) }
  if (isPicture(inputs[0])) {
    const names = all.map((label) => String(label ?? '').trim())
    const bad = names.findIndex(({ length }) => length === 0 || length > MAX_CLASS_NAME_LENGTH)
    if (bad >= 0)
      throw createArgumentError(
        `${field}.labels[${bad}]`,
        all[bad],
        `the name of a class, of up to ${MAX_CLASS_NAME_LENGTH} characters`,
      )
    const pictures = inputs.map((input, i) => checkedPicture(input, `${field}.inputs[${i}]`))
    return { modality: 'images', pictures, labels: names, given, notes: cropNotes(pictures) }
  }
  const wishes = { ...wishesIn(data as Data, field), isLegacy }
  const table = tableOfRows(inputs, (row) => `${field}.inputs[${row}]`, wishes)
  const [find, names] = [
    createNameLookup(table.columns),
    table.columns.map(({ name }) => truncateName(name)),
  ]
  const unknown = wishes.types?.find(({ name }) => !find(name))
  if (unknown)
    throw createArgumentError(
      `${field}.types`,
      unknown.name,
      `the columns ${truncateText(names.join(', '))}`,
    )
  if (typeof column !== 'string' || truncateName(column) === '' || find(column))
    throw createArgumentError(`${field}.column`, column, 'a name that no column of the inputs has')
  const {
    columns: [label],
    notes,
  } = targetOf(column, all, (row) => `${field}.labels[${row}]`, wishes, isNumber)
  // A program has put each column there on purpose, so only its name can make it an identifier.
  const choice = {
    label: truncateName(column),
    isNumber,
    kept: names.filter((name) => isLegacy || !isNamedAsId(name)),
  }
  return {
    modality: 'tabular',
    table: { ...table, name: field, columns: [...table.columns, label] },
    choice,
    given,
    notes: [...table.notes, ...notes],
  }
}

/**
 * Fewer different strings, or fewer than one for so many rows, are classes even if they look like
 * numbers.
 */
const [MAX_NUMBERED_CLASSES, MIN_ROWS_OF_CLASS] = [10, 10]

/** Classes keep their spelling, because `predict` returns them. */
function targetOf(
  name: string,
  labels: readonly unknown[],
  fieldOf: (row: number) => string,
  wishes: CellOptions,
  isNumber?: boolean,
) {
  const missing = new Set(wishes.missing)
  const known = labels.map((label) => (missing.has(String(label)) ? null : label))
  const areMany = () =>
    new Set(known).size >
    Math.min(MAX_CLASSES, Math.max(MAX_NUMBERED_CLASSES, known.length / MIN_ROWS_OF_CLASS))
  if (
    !wishes.isLegacy &&
    known.some((label) => typeof label === 'string') &&
    (isNumber ?? areMany())
  ) {
    const { columns, notes } = finishColumns(
      [asInFile(name, known, fieldOf, wishes)],
      known.length,
      ',',
      { controls },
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
  return { columns: [columnOf(name, known, fieldOf)], notes: [] }
}

function wishesIn({ types = {}, missing = [], notMissing = [] }: Data, field: string): CellOptions {
  for (const [name, list] of Object.entries({ missing, notMissing }))
    if (!Array.isArray(list)) throw createArgumentError(`${field}.${name}`, list, 'an array')
  if (!(types instanceof Object))
    throw createArgumentError(`${field}.types`, types, "an object such as { district: 'category' }")
  const pairs = Object.entries(types).map(([name, type]) => ({ name, type }))
  const bad = pairs.find(({ type }) => !columnTypes.includes(type))
  if (bad)
    throw createArgumentError(
      `${field}.types[${JSON.stringify(bad.name)}]`,
      bad.type,
      columnTypes.join(', '),
    )
  return { types: pairs, missing: missing.map(String), notMissing: notMissing.map(String) }
}

export function checkedPicture(input: unknown, field: string): Pixels {
  if (!isPicture(input))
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

/** The different names among labels, in any letter case, as people sort them. */
export const classesAmong = (labels: readonly string[]): string[] =>
  [...new Map(labels.toReversed().map((name) => [foldName(name), name])).values()].sort(
    compareNames,
  )

/** The positions of the labels that are classes of a run. */
export function knownAmong(labels: readonly string[], { classNames }: RunConfig): number[] {
  const classes = new Set(classNames.map(foldName))
  return labels.flatMap((name, i) => (classes.has(foldName(name)) ? [i] : []))
}

/**
 * Returns what a worker learns from in a run. Images of classes that the run lacks are left out.
 */
export function examplesFor(data: OwnData, config: RunConfig): Examples | undefined {
  if (data.modality === 'text')
    return { images: data.passages, labels: new Uint8Array(data.passages.length / PASSAGE_BYTES) }
  if (data.modality === 'tabular') {
    const layout = parseTableLayout(config.table)
    return layout ? encodeTable(data.table, layout) : undefined
  }
  const classes = config.classNames.map(foldName)
  const known = knownAmong(data.labels, config)
  const isLegacy = usesLegacyPipeline(config)
  const scaled = (shape: ImageShape) => {
    const all = new Uint8Array(known.length * countImageBytes(shape))
    for (const [place, i] of known.entries())
      all.set(
        (isLegacy ? scaledAsIn5 : imageFor)(data.pictures[i], shape),
        place * countImageBytes(shape),
      )
    return all
  }
  return {
    images: scaled(resolveOwnImageFormat(config).imageShape),
    labels: Uint8Array.from(known, (i) => classes.indexOf(foldName(data.labels[i]))),
    ...(getModality(config).needsBackbone &&
      !isLegacy && { detailed: scaled(backbone.input.imageShape) }),
  }
}
