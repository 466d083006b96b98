/*
 * Parquet, as Hugging Face's `datasets` writes it: a column of structs whose `bytes` are image
 * files, and a column of labels. The metadata under the key `huggingface` has the names of the
 * classes.
 */

import {
  type FileMetaData,
  parquetMetadataAsync,
  parquetReadObjects,
  parquetSchema,
} from 'hyparquet'
import { compressors } from 'hyparquet-compressors'
import { z } from 'zod'
import {
  formatNameList,
  getErrorMessage,
  LabError,
  quoteValue,
  TextError,
} from '../../../../engine/index.ts'
import { labelsFor, type Reader } from './reader.ts'

/** A row group is in memory at once. `datasets` writes about 100 images into one. */
const MAX_GROUP_BYTES = 1_000_000_000
const LABEL_COLUMNS = ['label', 'labels', 'fine_label', 'character', 'class', 'target']

const described = z.object({ info: z.object({ features: z.record(z.string(), z.unknown()) }) })
const classLabel = z.object({ names: z.array(z.string()) })

export const readParquet: Reader = async (
  { path: name, content: pieces },
  reserve,
  ownersColumn,
) => {
  const file = {
    byteLength: pieces.size,
    slice: (start: number, end = pieces.size) => pieces.slice(start, end).arrayBuffer(),
  }
  const metadata = await parquetMetadataAsync(file)
  const starts = [0]
  for (const { num_rows, total_byte_size } of metadata.row_groups) {
    if (total_byte_size > MAX_GROUP_BYTES)
      throw new TextError(
        `has a row group of ${total_byte_size} bytes; allowed: ${MAX_GROUP_BYTES}`,
      )
    reserve({ images: Math.abs(Number(num_rows)) })
    starts.push(starts[starts.length - 1] + Number(num_rows))
  }
  const read = async (column: string, rowStart = 0, rowEnd = starts.at(-1)): Promise<unknown[]> =>
    (
      await parquetReadObjects({
        file,
        metadata,
        compressors,
        columns: [column],
        rowStart,
        rowEnd,
        utf8: false,
      })
    ).map((row) => row[column])

  const { image, label, classNames, others } = columnsOf(metadata)
  if (ownersColumn !== undefined && ![...others, label].includes(ownersColumn))
    throw new TextError(
      `has no column ${quoteValue(ownersColumn)} for the owners; allowed: ${formatNameList([...others, label])}`,
    )
  const owners =
    ownersColumn === undefined
      ? undefined
      : labelsFor(starts[starts.length - 1], ownersColumn, await read(ownersColumn))
  const cells = await read(label)
  // `datasets` writes -1 where the labels of a test set are kept secret.
  const isMissing = (cell: unknown) =>
    cell === null || cell === undefined || (classNames && Number(cell) === -1)
  const known = cells.map((cell) => (isMissing(cell) ? 0 : cell))
  const labels = labelsFor(starts[starts.length - 1], label, known).map((cell, row) => {
    if (isMissing(cells[row])) return null
    const className = classNames ? classNames[Number(cell)] : cell
    if (className === undefined)
      throw new TextError(
        `has the label ${quoteValue(cell)} in row ${row}; allowed: 0 to ${Number(classNames?.length) - 1}`,
      )
    return className
  })

  let group: { start: number; end: number; cells: Promise<unknown[]> } | null = null
  async function imageAt(row: number): Promise<Uint8Array | null> {
    if (!group || row < group.start || row >= group.end) {
      const next = starts.findIndex((start) => start > row)
      group = {
        start: starts[next - 1],
        end: starts[next],
        cells: read(image, starts[next - 1], starts[next]),
      }
    }
    const { start, cells } = group
    // Other files follow, so this one must not keep its last group.
    if (row === labels.length - 1) group = null
    const all = await cells.catch((cause: unknown) => {
      throw new LabError('dataset', `${name} cannot be read (${getErrorMessage(cause)})`, { cause })
    })
    const cell = all[row - start] as Uint8Array | { bytes?: unknown } | null
    const bytes = cell instanceof Uint8Array ? cell : cell?.bytes
    return bytes instanceof Uint8Array ? bytes : null
  }
  const unused = others.filter((name) => name !== ownersColumn)
  return [
    {
      labels,
      owners,
      classNames,
      imageAt,
      notes: [
        `The column ${image} has the images, and ${label} their classes${unused.length > 0 ? `; not used: ${formatNameList(unused)}` : ''}`,
      ],
    },
  ]
}

function columnsOf(metadata: FileMetaData) {
  const columns = parquetSchema(metadata).children
  const names = columns.map(({ element }) => element.name)
  const json = metadata.key_value_metadata?.find(({ key }) => key === 'huggingface')?.value
  const features = described.safeParse(JSON.parse(json ?? 'null')).data?.info.features ?? {}
  const classesIn = (name: string) => classLabel.safeParse(features[name]).data?.names
  const images = columns
    .filter(({ element: { type, converted_type, logical_type }, children }) =>
      type === 'BYTE_ARRAY'
        ? !converted_type && !logical_type
        : children.some(({ element }) => element.name === 'bytes'),
    )
    .map(({ element }) => element.name)
  const only = (some: string[]) => (some.length === 1 ? some[0] : undefined)
  const image = only(images) ?? images.find((name) => ['image', 'img'].includes(name))
  const label = LABEL_COLUMNS.find((name) => names.includes(name)) ?? only(names.filter(classesIn))
  if (image === undefined || label === undefined)
    throw new TextError(
      `has the columns ${formatNameList(names)}; allowed: one with the bytes of images, and one called label or of the type ClassLabel`,
    )
  return {
    image,
    label,
    classNames: classesIn(label),
    others: names.filter((name) => name !== image && name !== label),
  }
}
