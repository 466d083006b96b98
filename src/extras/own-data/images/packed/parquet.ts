/*
 * Reads Parquet as Hugging Face's `datasets` writes it: a column of structs whose `bytes` are image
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
import { type PackedReader, toLabelNames } from './reader.ts'

/** A whole row group is held in memory. `datasets` writes about 100 images into one. */
const MAX_ROW_GROUP_BYTES = 1_000_000_000
const LABEL_COLUMN_NAMES = ['label', 'labels', 'fine_label', 'character', 'class', 'target']

const huggingFaceMetadataSchema = z.object({
  info: z.object({ features: z.record(z.string(), z.unknown()) }),
})
const classLabelSchema = z.object({ names: z.array(z.string()) })

/** `ownersColumn` optionally names a column that says who owns each image, such as its writer. */
export const readParquet: PackedReader = async (
  { path: name, content },
  reserveMemory,
  ownersColumn,
) => {
  const file = {
    byteLength: content.size,
    slice: (start: number, end = content.size) => content.slice(start, end).arrayBuffer(),
  }
  const metadata = await parquetMetadataAsync(file)
  // The first row of each row group, followed by the total number of rows.
  const groupStarts = [0]
  for (const { num_rows, total_byte_size } of metadata.row_groups) {
    if (total_byte_size > MAX_ROW_GROUP_BYTES)
      throw new TextError(
        `has a row group of ${total_byte_size} bytes; allowed: ${MAX_ROW_GROUP_BYTES}`,
      )
    reserveMemory({ images: Math.abs(Number(num_rows)) })
    groupStarts.push(groupStarts[groupStarts.length - 1] + Number(num_rows))
  }
  const readColumn = async (
    column: string,
    rowStart = 0,
    rowEnd = groupStarts.at(-1),
  ): Promise<unknown[]> =>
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

  const {
    image: imageColumn,
    label: labelColumn,
    classNames,
    others: otherColumns,
  } = identifyColumns(metadata)
  if (ownersColumn !== undefined && ![...otherColumns, labelColumn].includes(ownersColumn))
    throw new TextError(
      `has no column ${quoteValue(ownersColumn)} for the owners; allowed: ${formatNameList([...otherColumns, labelColumn])}`,
    )
  const owners =
    ownersColumn === undefined
      ? undefined
      : toLabelNames(
          groupStarts[groupStarts.length - 1],
          ownersColumn,
          await readColumn(ownersColumn),
        )
  const cells = await readColumn(labelColumn)
  // `datasets` writes -1 where the labels of a test set are kept secret.
  const isMissing = (cell: unknown) =>
    cell === null || cell === undefined || (classNames && Number(cell) === -1)
  const filledCells = cells.map((cell) => (isMissing(cell) ? 0 : cell))
  const labels = toLabelNames(groupStarts[groupStarts.length - 1], labelColumn, filledCells).map(
    (cell, row) => {
      if (isMissing(cells[row])) return null
      const className = classNames ? classNames[Number(cell)] : cell
      if (className === undefined)
        throw new TextError(
          `has the label ${quoteValue(cell)} in row ${row}; allowed: 0 to ${Number(classNames?.length) - 1}`,
        )
      return className
    },
  )

  let cachedGroup: { start: number; end: number; cells: Promise<unknown[]> } | null = null
  async function readImage(row: number): Promise<Uint8Array | null> {
    if (!cachedGroup || row < cachedGroup.start || row >= cachedGroup.end) {
      const nextGroup = groupStarts.findIndex((start) => start > row)
      cachedGroup = {
        start: groupStarts[nextGroup - 1],
        end: groupStarts[nextGroup],
        cells: readColumn(imageColumn, groupStarts[nextGroup - 1], groupStarts[nextGroup]),
      }
    }
    const { start, cells } = cachedGroup
    // The last row group is released, because other files may follow.
    if (row === labels.length - 1) cachedGroup = null
    const groupCells = await cells.catch((cause: unknown) => {
      throw new LabError('dataset', `${name} cannot be read (${getErrorMessage(cause)})`, { cause })
    })
    const cell = groupCells[row - start] as Uint8Array | { bytes?: unknown } | null
    const bytes = cell instanceof Uint8Array ? cell : cell?.bytes
    return bytes instanceof Uint8Array ? bytes : null
  }
  const unusedColumns = otherColumns.filter((name) => name !== ownersColumn)
  return [
    {
      labels,
      owners,
      classNames,
      readImage,
      notes: [
        `The column ${imageColumn} has the images, and ${labelColumn} their classes${unusedColumns.length > 0 ? `; not used: ${formatNameList(unusedColumns)}` : ''}`,
      ],
    },
  ]
}

function identifyColumns(metadata: FileMetaData) {
  const columns = parquetSchema(metadata).children
  const names = columns.map(({ element }) => element.name)
  const json = metadata.key_value_metadata?.find(({ key }) => key === 'huggingface')?.value
  const features =
    huggingFaceMetadataSchema.safeParse(JSON.parse(json ?? 'null')).data?.info.features ?? {}
  const findClassNames = (name: string) => classLabelSchema.safeParse(features[name]).data?.names
  // Images are either raw bytes without a further type such as string, or structs with `bytes`.
  const imageColumns = columns
    .filter(({ element: { type, converted_type, logical_type }, children }) =>
      type === 'BYTE_ARRAY'
        ? !converted_type && !logical_type
        : children.some(({ element }) => element.name === 'bytes'),
    )
    .map(({ element }) => element.name)
  const getOnlyItem = (items: string[]) => (items.length === 1 ? items[0] : undefined)
  const imageColumn =
    getOnlyItem(imageColumns) ?? imageColumns.find((name) => ['image', 'img'].includes(name))
  const labelColumn =
    LABEL_COLUMN_NAMES.find((name) => names.includes(name)) ??
    getOnlyItem(names.filter(findClassNames))
  if (imageColumn === undefined || labelColumn === undefined)
    throw new TextError(
      `has the columns ${formatNameList(names)}; allowed: one with the bytes of images, and one called label or of the type ClassLabel`,
    )
  return {
    image: imageColumn,
    label: labelColumn,
    classNames: findClassNames(labelColumn),
    others: names.filter((name) => name !== imageColumn && name !== labelColumn),
  }
}
