/*
 * Format of safetensors: length of the header (8 bytes), header as JSON, then all tensors one after
 * the other, little-endian. https://huggingface.co/docs/safetensors
 */

import { z } from 'zod'
import {
  type AsGiven,
  backbone,
  buildTrainedModel,
  createRowFormat,
  IMPORT_LIMITS,
  imageFormatSchema,
  isPretrained,
  joinNames,
  LabError,
  listTensors,
  loraOf,
  loraSettings,
  modalityOfModel,
  modelNames,
  parseProvenance,
  parseTableLayout,
  splitNames,
  type Tensor,
  type TrainedModel,
  toTableInputFormat,
} from '../../engine/index.ts'
import { fromFloat16, toFloat16 } from '../../p2p/index.ts'

const LENGTH_BYTES = 8
const SPACE = 0x20
/** Same limit as in the reference implementation. */
const MAX_HEADER_BYTES = 100_000_000

/**
 * Version of files in which some names are in quotes. Files without a version have none, so quotes
 * in them are part of the names.
 */
const QUOTED_VERSION = '2'

const numbers = z.string().transform((text) => text.split(',').map(Number))
const namesSchema = z.array(z.string().min(1)).min(1).max(256)
const embedded = createRowFormat(backbone.width)
const rowsFromSchema = z.literal(backbone.name).optional()
const stored = z.string().transform(Number)
const loraSchema = z.object({
  loraRank: stored.pipe(loraSettings.loraRank.schema.unwrap()),
  loraAlpha: stored.pipe(loraSettings.loraAlpha.schema.unwrap()),
  loraTargets: loraSettings.loraTargets.schema.unwrap(),
  loraBlocks: stored.pipe(loraSettings.loraBlocks.schema.unwrap()),
  inputSize: stored.pipe(loraSettings.inputSize.schema.unwrap()),
})
const metadataSchema = z
  .object({
    version: z.literal(QUOTED_VERSION).optional(),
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
    imageShape: numbers.optional(),
    mean: numbers,
    std: numbers.refine((std) => std.every((value) => value > 0)),
  })
  .transform(({ version, classNames, labelType, rowLength, ...others }) => ({
    ...others,
    ...((labelType || rowLength) && {
      given: { labels: labelType, rowLength: Number(rowLength) || undefined } as AsGiven,
    }),
    classNames: version ? splitNames(classNames) : classNames.split(','),
  }))
  .pipe(
    z
      .object({
        model: z.enum(modelNames),
        whitening: z.boolean().optional(),
        layers: z.string().optional(),
        classNames: namesSchema,
        given: z.custom<AsGiven>().optional(),
        table: z.string().optional(),
        rowsFrom: rowsFromSchema,
      })
      .and(imageFormatSchema),
  )
  .transform(({ table, ...others }) =>
    table ? { ...others, ...toTableInputFormat(parseTableLayout(table)) } : others,
  )
  .refine(
    ({ rowsFrom, kind, imageShape }) =>
      !rowsFrom || (kind === embedded.kind && String(imageShape) === String(embedded.imageShape)),
  )
  // A model of pictures has to choose, but one of text may have learned from a single author.
  .refine((about) => about.classNames.length >= modalityOfModel(about).minClasses)

const headerSchema = z.record(
  z.string(),
  z.object({
    dtype: z.string(),
    shape: z.array(z.int().min(0)),
    data_offsets: z.tuple([z.int().min(0), z.int().min(0)]),
  }),
)

/**
 * Writes a model to a file, with metadata that describes how to use it. `half` rounds the values to
 * 16 bits, for half the size.
 */
export function writeSafetensors(trained: TrainedModel, half = false): Uint8Array<ArrayBuffer> {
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
  } = trained
  const names = joinNames(classNames, ',')
  const version = names === classNames.join(',') ? {} : { version: QUOTED_VERSION }
  const lora = Object.entries(isPretrained(model) ? loraOf(trained) : {}).map(([name, value]) => [
    name,
    `${value}`,
  ])
  const metadata = {
    format: 'pt',
    ...version,
    model,
    ...(whitening && { whitening: 'true' }),
    ...((layout || rowsFrom) && { kind }),
    ...(rowsFrom && { rowsFrom }),
    ...(layout && { table: JSON.stringify(layout) }),
    ...(layers && { layers }),
    ...Object.fromEntries(lora),
    labelType: trained.given?.labels,
    rowLength: trained.given?.rowLength?.toString(),
    provenance: trained.provenance && JSON.stringify(trained.provenance),
    classNames: names,
    imageShape: `${imageShape}`,
    mean: `${mean}`,
    std: `${std}`,
  }
  return safetensorsOf(listTensors(buildTrainedModel(trained), weights), metadata, half)
}

export function safetensorsOf(
  tensors: Tensor[],
  metadata: Record<string, string | undefined>,
  half = false,
): Uint8Array<ArrayBuffer> {
  const bytesEach = half ? 2 : 4
  const header: Record<string, unknown> = { __metadata__: metadata }
  let end = 0
  for (const { name, shape, values } of tensors) {
    const start = end
    end += values.length * bytesEach
    header[name] = { dtype: half ? 'F16' : 'F32', shape, data_offsets: [start, end] }
  }
  const text = new TextEncoder().encode(JSON.stringify(header))
  // Spaces after the header align the tensors to a multiple of 8 bytes.
  const headerBytes = Math.ceil(text.length / 8) * 8
  const file = new Uint8Array(LENGTH_BYTES + headerBytes + end).fill(
    SPACE,
    LENGTH_BYTES,
    LENGTH_BYTES + headerBytes,
  )
  new DataView(file.buffer).setBigUint64(0, BigInt(headerBytes), true)
  file.set(text, LENGTH_BYTES)
  let at = LENGTH_BYTES + headerBytes
  for (const { values } of tensors) {
    const { buffer, byteOffset, byteLength } = half ? toFloat16(values) : values
    file.set(new Uint8Array(buffer, byteOffset, byteLength), at)
    at += byteLength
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
  const headerBytes = file.length < LENGTH_BYTES ? 0 : Number(view.getBigUint64(0, true))
  const start = LENGTH_BYTES + headerBytes
  if (headerBytes < 2 || headerBytes > MAX_HEADER_BYTES || start > file.length)
    throw new LabError('model', 'is no safetensors file')
  const { __metadata__, ...tensors } = parsed(file.subarray(LENGTH_BYTES, start))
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
  const written = (__metadata__ as { provenance?: string }).provenance
  const provenance = parseProvenance(written)
  if (written !== undefined && !provenance)
    throw new LabError('model', 'is damaged: its metadata have no valid provenance')
  const about = { ...metadata.data, ...lora?.data, ...(provenance && { provenance }) }
  const model = buildTrainedModel(about)
  const weights = new Float32Array(model.size + model.stateSize)
  for (const { name: tensor, shape, values } of listTensors(model, weights)) {
    const {
      dtype = '',
      shape: storedShape,
      data_offsets: [from, to] = [0, 0],
    } = Object.hasOwn(header.data, tensor) ? header.data[tensor] : {}
    const bytes = file.slice(start + from, start + to)
    const bytesEach = dtype === 'F32' ? 4 : dtype === 'F16' ? 2 : 0
    if (
      bytes.length !== to - from ||
      bytes.length !== values.length * bytesEach ||
      String(storedShape) !== String(shape)
    )
      throw new LabError(
        'model',
        `is damaged, or of another version: expected ${tensor} with ${shape.join(' x ')} values of F32 or F16`,
      )
    values.set(
      bytesEach === 4 ? new Float32Array(bytes.buffer) : fromFloat16(new Uint16Array(bytes.buffer)),
    )
  }
  const wrong = weights.findIndex((value) => !Number.isFinite(value))
  if (wrong >= 0) throw new LabError('model', `has a weight that is no number (${weights[wrong]})`)
  return { ...about, weights }
}

function parsed(json: Uint8Array): Record<string, unknown> {
  try {
    const value = JSON.parse(new TextDecoder().decode(json))
    return typeof value === 'object' && value !== null ? value : {}
  } catch {
    return {}
  }
}

/**
 * Largest number of letters converted at once, because functions accept a limited number of
 * arguments.
 */
const LETTERS = 0x8000

export function base64Of(bytes: Uint8Array): string {
  // Newer browsers have this, which is many times as fast.
  const native = (bytes as { toBase64?(): string }).toBase64?.()
  if (native !== undefined) return native
  const pieces = Array.from({ length: Math.ceil(bytes.length / LETTERS) }, (_, i) =>
    bytes.subarray(i * LETTERS, (i + 1) * LETTERS),
  )
  return btoa(pieces.map((piece) => String.fromCharCode(...piece)).join(''))
}
