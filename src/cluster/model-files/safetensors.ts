/*
 * Writes and reads the lab's model files. Their format is safetensors: the length of the header (8
 * bytes), the header as JSON, then all tensors, little-endian. The header's metadata, which can
 * only be strings, describe the model and its inputs. https://huggingface.co/docs/safetensors
 */

import { z } from 'zod'
import {
  backbone,
  buildTrainedModel,
  createRowFormat,
  getModelModality,
  IMPORT_LIMITS,
  imageFormatSchema,
  isPretrained,
  joinNames,
  LabError,
  type LibraryInputFormat,
  listTensors,
  loraSettings,
  migrateProvenance,
  modelNames,
  parseProvenance,
  parseTableLayout,
  pickLoraSettings,
  splitNames,
  type Tensor,
  type TrainedModel,
  toTableInputFormat,
} from '../../engine/index.ts'
import { fromFloat16, toFloat16 } from '../../p2p/index.ts'

const LENGTH_PREFIX_BYTES = 8
const SPACE_BYTE = 0x20
const BYTES_BY_DTYPE = new Map([
  ['F32', 4],
  ['F16', 2],
])
/** Same limit as in the reference implementation. */
const MAX_HEADER_BYTES = 100_000_000

/**
 * The metadata's `version` in files whose class names may be in quotes, as in CSV. In files without
 * a version, quotes are part of the names.
 */
const QUOTED_NAMES_VERSION = '2'

const numberListSchema = z.string().transform((text) => text.split(',').map(Number))
const classNamesSchema = z.array(z.string().min(1)).min(1).max(256)
const embeddingFormat = createRowFormat(backbone.width)
const rowsFromSchema = z.literal(backbone.name).optional()
const numberTextSchema = z.string().transform(Number)
const loraSchema = z.object({
  loraRank: numberTextSchema.pipe(loraSettings.loraRank.schema.unwrap()),
  loraAlpha: numberTextSchema.pipe(loraSettings.loraAlpha.schema.unwrap()),
  loraTargets: loraSettings.loraTargets.schema.unwrap(),
  loraBlocks: numberTextSchema.pipe(loraSettings.loraBlocks.schema.unwrap()),
  inputSize: numberTextSchema.pipe(loraSettings.inputSize.schema.unwrap()),
})
/**
 * Parses the strings of the metadata, then validates the values. `rowsFrom` names the backbone whose
 * embeddings are the model's inputs. `labelType` and `rowLength` record the form of the labels and
 * rows that a user of the library has given.
 */
const metadataSchema = z
  .object({
    version: z.literal(QUOTED_NAMES_VERSION).optional(),
    model: z.enum(modelNames),
    whitening: z
      .literal('true')
      .transform(() => true)
      .optional(),
    kind: z.enum(['text', 'rows']).optional(),
    rowsFrom: rowsFromSchema,
    table: z
      .string()
      .refine((json) => parseTableLayout(json) !== null)
      .optional(),
    layers: z.string().max(IMPORT_LIMITS.characters).optional(),
    labelType: z.enum(['boolean', 'number']).optional(),
    rowLength: z
      .string()
      .regex(/^\d{1,4}$/)
      .optional(),
    classNames: z.string(),
    imageShape: numberListSchema.optional(),
    mean: numberListSchema,
    std: numberListSchema.refine((std) => std.every((value) => value > 0)),
  })
  .transform(({ version, classNames, labelType, rowLength, ...otherFields }) => ({
    ...otherFields,
    ...((labelType || rowLength) && {
      given: { labels: labelType, rowLength: Number(rowLength) || undefined } as LibraryInputFormat,
    }),
    classNames: version ? splitNames(classNames) : classNames.split(','),
  }))
  .pipe(
    z
      .object({
        model: z.enum(modelNames),
        whitening: z.boolean().optional(),
        layers: z.string().optional(),
        classNames: classNamesSchema,
        given: z.custom<LibraryInputFormat>().optional(),
        table: z.string().optional(),
        rowsFrom: rowsFromSchema,
      })
      .and(imageFormatSchema),
  )
  .transform(({ table, ...otherFields }) =>
    table ? { ...otherFields, ...toTableInputFormat(parseTableLayout(table)) } : otherFields,
  )
  .refine(
    ({ rowsFrom, kind, imageShape }) =>
      !rowsFrom ||
      (kind === embeddingFormat.kind && String(imageShape) === String(embeddingFormat.imageShape)),
  )
  // A classifier needs at least two classes, but a language model may have a single author.
  .refine(
    (description) => description.classNames.length >= getModelModality(description).minClasses,
  )

const headerSchema = z.record(
  z.string(),
  z.object({
    dtype: z.string(),
    shape: z.array(z.int().min(0)),
    data_offsets: z.tuple([z.int().min(0), z.int().min(0)]),
  }),
)

/**
 * Writes a model to a file, with metadata that describes how to use it. `useFloat16` rounds the
 * values to 16 bits, for half the size.
 */
export function writeSafetensors(
  trainedModel: TrainedModel,
  useFloat16 = false,
): Uint8Array<ArrayBuffer> {
  const {
    model,
    layers,
    whitening,
    kind,
    layout,
    rowsFrom,
    classNames,
    weights,
    imageShape,
    mean,
    std,
  } = trainedModel
  const joinedClassNames = joinNames(classNames, ',')
  const version = joinedClassNames === classNames.join(',') ? {} : { version: QUOTED_NAMES_VERSION }
  const loraEntries = Object.entries(isPretrained(model) ? pickLoraSettings(trainedModel) : {}).map(
    ([name, value]) => [name, `${value}`],
  )
  const metadata = {
    format: 'pt',
    ...version,
    model,
    ...(whitening && { whitening: 'true' }),
    ...((layout || rowsFrom) && { kind }),
    ...(rowsFrom && { rowsFrom }),
    ...(layout && { table: JSON.stringify(layout) }),
    ...(layers && { layers }),
    ...Object.fromEntries(loraEntries),
    labelType: trainedModel.given?.labels,
    rowLength: trainedModel.given?.rowLength?.toString(),
    provenance: trainedModel.provenance && JSON.stringify(trainedModel.provenance),
    classNames: joinedClassNames,
    imageShape: `${imageShape}`,
    mean: `${mean}`,
    std: `${std}`,
  }
  return encodeSafetensors(
    listTensors(buildTrainedModel(trainedModel), weights),
    metadata,
    useFloat16,
  )
}

export function encodeSafetensors(
  tensors: Tensor[],
  metadata: Record<string, string | undefined>,
  useFloat16 = false,
): Uint8Array<ArrayBuffer> {
  const bytesPerValue = useFloat16 ? 2 : 4
  const header: Record<string, unknown> = { __metadata__: metadata }
  let dataEnd = 0
  for (const { name, shape, values } of tensors) {
    const dataStart = dataEnd
    dataEnd += values.length * bytesPerValue
    header[name] = { dtype: useFloat16 ? 'F16' : 'F32', shape, data_offsets: [dataStart, dataEnd] }
  }
  const headerJsonBytes = new TextEncoder().encode(JSON.stringify(header))
  // Spaces after the header align the tensors to a multiple of 8 bytes.
  const headerBytes = Math.ceil(headerJsonBytes.length / 8) * 8
  const file = new Uint8Array(LENGTH_PREFIX_BYTES + headerBytes + dataEnd).fill(
    SPACE_BYTE,
    LENGTH_PREFIX_BYTES,
    LENGTH_PREFIX_BYTES + headerBytes,
  )
  new DataView(file.buffer).setBigUint64(0, BigInt(headerBytes), true)
  file.set(headerJsonBytes, LENGTH_PREFIX_BYTES)
  let offset = LENGTH_PREFIX_BYTES + headerBytes
  for (const { values } of tensors) {
    const { buffer, byteOffset, byteLength } = useFloat16 ? toFloat16(values) : values
    file.set(new Uint8Array(buffer, byteOffset, byteLength), offset)
    offset += byteLength
  }
  return file
}

/**
 * Reads a model file, which may come from anybody. Error messages are the rest of a sentence that
 * starts with the name of the file.
 * @throws LabError `model`
 */
export function readSafetensors(bytes: Uint8Array): TrainedModel {
  // Slicing a Buffer of Node would not copy it, but slicing a Uint8Array does.
  const file = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  const headerBytes = file.length < LENGTH_PREFIX_BYTES ? 0 : Number(view.getBigUint64(0, true))
  const dataStart = LENGTH_PREFIX_BYTES + headerBytes
  if (headerBytes < 2 || headerBytes > MAX_HEADER_BYTES || dataStart > file.length)
    throw new LabError('model', 'is no safetensors file')
  const { __metadata__, ...tensors } = parseHeaderJson(
    file.subarray(LENGTH_PREFIX_BYTES, dataStart),
  )
  const metadata = metadataSchema.safeParse(__metadata__)
  const header = headerSchema.safeParse(tensors)
  if (!metadata.success || !header.success)
    throw new LabError(
      'model',
      'is not a model of this lab: expected safetensors whose metadata name model, classNames, mean and std',
    )
  const lora = isPretrained(metadata.data.model) ? loraSchema.safeParse(__metadata__) : null
  if (lora?.error)
    throw new LabError(
      'model',
      `is damaged: its metadata have no valid ${String(lora.error.issues[0].path[0])}`,
    )
  const provenanceJson = (__metadata__ as { provenance?: unknown }).provenance
  const provenance = parseProvenance(
    typeof provenanceJson === 'string' ? migrateProvenance(provenanceJson) : undefined,
  )
  if (provenanceJson !== undefined && !provenance)
    throw new LabError('model', 'is damaged: its metadata have no valid provenance')
  const description = { ...metadata.data, ...lora?.data, ...(provenance && { provenance }) }
  const model = buildTrainedModel(description)
  const weights = new Float32Array(model.size + model.stateSize)
  for (const { name: tensorName, shape, values } of listTensors(model, weights)) {
    const entry = Object.hasOwn(header.data, tensorName) ? header.data[tensorName] : undefined
    const [startOffset, endOffset] = entry?.data_offsets ?? [0, 0]
    const bytes = file.slice(dataStart + startOffset, dataStart + endOffset)
    const bytesPerValue = BYTES_BY_DTYPE.get(entry?.dtype ?? '') ?? 0
    if (
      bytes.length !== endOffset - startOffset ||
      bytes.length !== values.length * bytesPerValue ||
      String(entry?.shape) !== String(shape)
    )
      throw new LabError(
        'model',
        `is damaged, or of another version: expected ${tensorName} with ${shape.join(' x ')} values of F32 or F16`,
      )
    values.set(
      bytesPerValue === 4
        ? new Float32Array(bytes.buffer)
        : fromFloat16(new Uint16Array(bytes.buffer)),
    )
  }
  const invalidIndex = weights.findIndex((value) => !Number.isFinite(value))
  if (invalidIndex >= 0)
    throw new LabError('model', `has a weight that is no number (${weights[invalidIndex]})`)
  return { ...description, weights }
}

function parseHeaderJson(json: Uint8Array): Record<string, unknown> {
  try {
    const value = JSON.parse(new TextDecoder().decode(json))
    return typeof value === 'object' && value !== null ? value : {}
  } catch {
    return {}
  }
}

/**
 * The most bytes that are converted at once, because functions accept a limited number of
 * arguments.
 */
const BASE64_CHUNK_BYTES = 0x8000

export function encodeBase64(bytes: Uint8Array): string {
  // Newer browsers have this, which is many times as fast.
  const nativeBase64 = (bytes as { toBase64?(): string }).toBase64?.()
  if (nativeBase64 !== undefined) return nativeBase64
  const pieces = Array.from({ length: Math.ceil(bytes.length / BASE64_CHUNK_BYTES) }, (_, i) =>
    bytes.subarray(i * BASE64_CHUNK_BYTES, (i + 1) * BASE64_CHUNK_BYTES),
  )
  return btoa(pieces.map((piece) => String.fromCharCode(...piece)).join(''))
}
