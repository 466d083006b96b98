/* Checks the arrays that a program brings, and turns them into what the lab has: pictures with classes, or a table. */

import {
  byName,
  byNameIn,
  type Column,
  type ColumnChoice,
  ConfigError,
  encodeTable,
  foldedName,
  type ImageShape,
  imageBytes,
  keyOfName,
  type LabeledImages,
  MAX_CELLS,
  MAX_CLASS_NAME_LENGTH,
  MAX_COLUMNS,
  MAX_ROWS,
  meanOf,
  ownFormatOf,
  type RunConfig,
  readLayout,
  shortName,
  shown,
  type Table,
} from '../engine/index.ts'
import type { Data, Input } from './tabswarm.d.ts'

export const wrong = (field: string, value: unknown, allowed: string): ConfigError =>
  new ConfigError([{ field, message: `got ${typeof value === 'number' ? value : shown(value)}; allowed: ${allowed}` }])

type Picture = Extract<Input, { width: number; data: Uint8Array | Uint8ClampedArray }>

export const isPicture = (input: unknown): input is Picture => ArrayBuffer.isView((input as { data?: unknown } | null)?.data)

/** Pictures are scaled only for a run, because its settings say to which size. */
export interface OwnPictures {
  pictures: readonly Picture[]
  labels: string[]
}

export interface OwnRows {
  table: Table
  choice: ColumnChoice
}

export type OwnData = OwnPictures | OwnRows

/** @param field names the data in errors. @throws ConfigError */
export function ownData(data: Data, field: string): OwnData {
  const { inputs, labels, column = 'label', isNumber } = data ?? {}
  if (!Array.isArray(inputs) || inputs.length === 0) throw wrong(`${field}.inputs`, inputs, 'an array of images or of rows')
  if (labels?.length !== inputs.length) throw wrong(`${field}.labels.length`, labels?.length, `${inputs.length}, one for each input`)
  const all = Array.from(labels)
  if (isPicture(inputs[0])) {
    const names = all.map((label) => String(label ?? '').trim())
    const bad = names.findIndex(({ length }) => length === 0 || length > MAX_CLASS_NAME_LENGTH)
    if (bad >= 0) throw wrong(`${field}.labels[${bad}]`, all[bad], `the name of a class, of up to ${MAX_CLASS_NAME_LENGTH} characters`)
    return { pictures: inputs.map((input, i) => checkedPicture(input, `${field}.inputs[${i}]`)), labels: names }
  }
  const table = tableOfRows(inputs, (row) => `${field}.inputs[${row}]`)
  if (typeof column !== 'string' || shortName(column) === '' || byNameIn(table.columns)(column))
    throw wrong(`${field}.column`, column, 'a name that no column of the inputs has')
  const label = columnOf(column, all, (row) => `${field}.labels[${row}]`)
  // A program has put each column there on purpose, even one that looks like an id.
  const choice = { label: shortName(column), isNumber, kept: table.columns.map(({ name }) => shortName(name)) }
  return { table: { ...table, name: field, columns: [...table.columns, label] }, choice }
}

export function checkedPicture(input: unknown, field: string): Picture {
  if (!isPicture(input)) throw wrong(field, input, 'an image: { width, height, data }')
  const { width, height, data } = input
  for (const [name, size] of Object.entries({ width, height }))
    if (!Number.isInteger(size) || size < 1) throw wrong(`${field}.${name}`, size, 'a whole number of pixels')
  if (data.BYTES_PER_ELEMENT !== 1 || ![3, 4].includes(data.length / (width * height)))
    throw wrong(
      `${field}.data.byteLength`,
      data.byteLength,
      `${3 * width * height} or ${4 * width * height}, with a byte for red, green, blue and perhaps opacity`,
    )
  return input
}

/** Cuts out the middle of a picture and scales it. Each pixel is the mean of those that it covers, and what is transparent is white. */
export function scaledPicture({ width, height, data }: Picture, [rows, columns, channels]: ImageShape): Uint8Array {
  const each = data.length / (width * height)
  const scale = Math.min(height / rows, width / columns)
  const span = (place: number, count: number, own: number) => {
    const start = Math.floor((own - scale * count) / 2 + place * scale)
    return [start, Math.min(own, Math.max(start + 1, Math.floor((own - scale * count) / 2 + (place + 1) * scale)))]
  }
  const scaled = new Uint8Array(rows * columns * channels)
  for (let pixel = 0; pixel < rows * columns; pixel++) {
    const [[top, bottom], [left, right]] = [span(Math.floor(pixel / columns), rows, height), span(pixel % columns, columns, width)]
    const sums = [0, 0, 0]
    for (let y = top; y < bottom; y++)
      for (let at = (y * width + left) * each; at < (y * width + right) * each; at += each) {
        const opacity = each === 4 ? data[at + 3] / 255 : 1
        for (let color = 0; color < 3; color++) sums[color] += opacity * data[at + color] + (1 - opacity) * 255
      }
    const means = sums.map((total) => total / ((bottom - top) * (right - left)))
    scaled.set((channels === 1 ? [meanOf(means)] : means).map(Math.round), pixel * channels)
  }
  return scaled
}

/** The different names among labels, in any letter case, as people sort them. */
export const classesAmong = (labels: readonly string[]): string[] =>
  [...new Map(labels.toReversed().map((name) => [foldedName(name), name])).values()].sort(byName)

/** Returns what a worker learns from in a run. Pictures of classes that the run lacks are left out. */
export function imagesFor(data: OwnData, config: RunConfig): LabeledImages | undefined {
  if ('table' in data) {
    const layout = readLayout(config.table)
    return layout ? encodeTable(data.table, layout) : undefined
  }
  const classes = config.classNames.map(foldedName)
  const known = data.labels.flatMap((name, i) => (classes.includes(foldedName(name)) ? [i] : []))
  const { imageShape } = ownFormatOf(config.pictureSize)
  const images = new Uint8Array(known.length * imageBytes(imageShape))
  for (const [place, i] of known.entries()) images.set(scaledPicture(data.pictures[i], imageShape), place * imageBytes(imageShape))
  return { images, labels: Uint8Array.from(known, (i) => classes.indexOf(foldedName(data.labels[i]))) }
}

/** Columns of arrays are called 0, 1, 2. @param fieldOf names a row in errors */
export function tableOfRows(rows: readonly unknown[], fieldOf: (row: number) => string): Table {
  if (rows.length > MAX_ROWS) throw wrong(fieldOf(MAX_ROWS), 'one row more', `${MAX_ROWS} rows`)
  const names = new Set<string>()
  for (const [row, cells] of rows.entries()) {
    if (typeof cells !== 'object' || cells === null || isPicture(cells))
      throw wrong(fieldOf(row), cells, 'a row: an array of numbers, or an object of cells')
    for (const name of Object.keys(cells)) names.add(name)
    if (names.size >= MAX_COLUMNS || names.size * rows.length > MAX_CELLS)
      throw wrong(fieldOf(row), `${names.size} columns`, `${MAX_COLUMNS} columns with the label, and ${MAX_CELLS} cells in all`)
  }
  const cellsOf = (name: string) =>
    rows.map((cells) => (Object.hasOwn(cells as object, name) ? (cells as Record<string, unknown>)[name] : null))
  const columns = [...names].map((name) => columnOf(name, cellsOf(name), (row) => `${fieldOf(row)}[${JSON.stringify(name)}]`))
  return { name: 'the rows', rows: rows.length, columns, notes: [] }
}

const DAY_MS = 86_400_000

const kindOf = (cell: unknown) =>
  typeof cell === 'number'
    ? 'number'
    : cell instanceof Date
      ? 'date'
      : typeof cell === 'string' || typeof cell === 'boolean'
        ? 'category'
        : null

const isMissing = (cell: unknown) => cell === null || cell === undefined || cell === '' || Number.isNaN(cell)

function columnOf(name: string, cells: readonly unknown[], fieldOf: (row: number) => string): Column {
  if (shortName(name) === '') throw wrong(fieldOf(0), name, 'a column with a name')
  const first = cells.find((cell) => !isMissing(cell))
  if (first === undefined) return { name, kind: 'text' }
  const kind = kindOf(first)
  const bad = cells.findIndex(
    (cell) => !isMissing(cell) && (!kind || kindOf(cell) !== kind || Math.abs(Number(cell)) === Number.POSITIVE_INFINITY),
  )
  if (!kind || bad >= 0)
    throw wrong(fieldOf(bad), cells[bad], 'finite numbers, words or dates, but only one of these in a column; null if it is missing')
  if (kind !== 'category')
    return {
      name,
      kind,
      values: Float64Array.from(cells, (cell) => (isMissing(cell) ? Number.NaN : Number(cell) / (kind === 'date' ? DAY_MS : 1))),
    }
  const [categories, places] = [[] as string[], new Map<string, number>()]
  const codeOf = (cell: string) => {
    if (!places.has(keyOfName(cell))) places.set(keyOfName(cell), categories.push(cell) - 1)
    return places.get(keyOfName(cell)) as number
  }
  return { name, kind, categories, codes: Int32Array.from(cells, (cell) => (isMissing(cell) ? -1 : codeOf(String(cell)))) }
}
