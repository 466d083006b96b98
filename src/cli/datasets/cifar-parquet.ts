/*
 * Reads CIFAR-10 as Hugging Face distributes it: two Parquet files, with a PNG file in the column
 * `img`, and its class in `label`. The result has the records of CIFAR's binary version: a label
 * byte, then the red, green and blue planes.
 */

import path from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { decode } from 'fast-png'
import {
  asyncBufferFromFile,
  parquetMetadataAsync,
  parquetReadObjects,
  parquetSchema,
} from 'hyparquet'
import { compressors } from 'hyparquet-compressors'
import {
  getErrorMessage,
  type HuggingFaceVersion,
  LabError,
  type NamedBytes,
  type OfficialFiles,
  type PublishedDataset,
} from '../../engine/index.ts'

const COLUMNS = ['img', 'label']
const IMAGE_SIZE = 32
const PIXELS_PER_IMAGE = IMAGE_SIZE * IMAGE_SIZE
const RECORD_BYTES = 1 + 3 * PIXELS_PER_IMAGE
const MAX_ROWS = 200_000
/**
 * After this many rows, the conversion yields to the event loop, so that a server can answer
 * requests.
 */
const ROWS_BETWEEN_YIELDS = 100

/**
 * Whether a file lacks CIFAR-10's columns, and so belongs to another data set. Its name does not
 * tell, because Hugging Face gives the files of all data sets the same names. A damaged file counts
 * as CIFAR-10, so that reading it reports what is wrong.
 */
export async function hasOtherColumns(file: string): Promise<boolean> {
  const metadata = await parquetMetadataAsync(await asyncBufferFromFile(file)).catch(() => null)
  const names = metadata
    ? parquetSchema(metadata).children.map(({ element }) => element.name)
    : COLUMNS
  return !COLUMNS.every((column) => names.includes(column))
}

/**
 * Converts the rows, in their order, into the files of the binary version. `prepareImages` puts the
 * batches back into their official order.
 * @throws LabError `dataset`
 */
export async function readCifarParquet(
  { trainFiles }: PublishedDataset,
  { train, test }: HuggingFaceVersion,
  folder: string,
  onProgress: (fraction: number) => void,
): Promise<OfficialFiles> {
  const trainShare = train.bytes / (train.bytes + test.bytes)
  const trainRecords = await readRecords(path.join(folder, train.fileName), (fraction) =>
    onProgress(fraction * trainShare),
  )
  const testRecords = await readRecords(path.join(folder, test.fileName), (fraction) =>
    onProgress(trainShare + fraction * (1 - trainShare)),
  )
  return { train: divideRecords(trainRecords, trainFiles.length), test: [testRecords] }
}

async function readRecords(
  filePath: string,
  onProgress: (fraction: number) => void,
): Promise<NamedBytes> {
  let row = 0
  try {
    const file = await asyncBufferFromFile(filePath)
    const metadata = await parquetMetadataAsync(file)
    const rowCount = Number(metadata.num_rows)
    if (rowCount > MAX_ROWS) throw new Error(`got ${rowCount} rows; allowed: ${MAX_ROWS}`)
    const bytes = new Uint8Array(rowCount * RECORD_BYTES)
    for (const group of metadata.row_groups) {
      const range = { rowStart: row, rowEnd: row + Number(group.num_rows) }
      for (const { img, label } of await parquetReadObjects({
        file,
        metadata,
        compressors,
        columns: COLUMNS,
        utf8: false,
        ...range,
      })) {
        writeRecord(img?.bytes, label, bytes.subarray(row * RECORD_BYTES))
        row++
        if (row % ROWS_BETWEEN_YIELDS !== 0) continue
        onProgress(row / rowCount)
        await nextTurn()
      }
    }
    return { name: filePath, bytes }
  } catch (cause) {
    throw new LabError(
      'dataset',
      `${filePath}: cannot be read from row ${row} on (${getErrorMessage(cause)}). Get it again.`,
      { cause },
    )
  }
}

function writeRecord(png: Uint8Array, label: unknown, record: Uint8Array): void {
  if (!/^\d$/.test(String(label))) throw new Error(`got the label ${label}; allowed: 0 to 9`)
  const { width, height, channels, depth, data } = decode(png, { checkCrc: true })
  if (width !== IMAGE_SIZE || height !== IMAGE_SIZE || channels !== 3 || depth !== 8)
    throw new Error(
      `got ${width} x ${height} pixels in ${channels} channels of ${depth} bits; allowed: 32 x 32 in 3 of 8`,
    )
  record[0] = Number(label)
  for (let channel = 0; channel < 3; channel++)
    for (let pixel = 0; pixel < PIXELS_PER_IMAGE; pixel++)
      record[1 + channel * PIXELS_PER_IMAGE + pixel] = data[3 * pixel + channel]
}

function divideRecords({ name, bytes }: NamedBytes, fileCount: number): NamedBytes[] {
  const bytesPerFile = Math.ceil(bytes.length / RECORD_BYTES / fileCount) * RECORD_BYTES
  const files: NamedBytes[] = []
  for (let start = 0; start < bytes.length; start += bytesPerFile)
    files.push({
      name: `${name} (part ${files.length + 1} of ${fileCount})`,
      bytes: bytes.subarray(start, start + bytesPerFile),
    })
  return files
}
