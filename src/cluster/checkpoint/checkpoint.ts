/*
 * Writes and reads checkpoints. A checkpoint is a whole run in one file, as it was between two
 * rounds: its settings, the states of its workers, and its metrics. Any tab or command can continue
 * from it, and ends with bitwise the same result as an uninterrupted run.
 */

import { z } from 'zod'
import {
  ConfigError,
  type MetricEvent,
  parseRunConfig,
  type RangeReadable,
  type RunConfig,
  readPastConfig,
  toStoredConfig,
  yieldToMessages,
} from '../../engine/index.ts'
import { crc32, type LinkModel, MAX_TABS } from '../../p2p/index.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import { checkpointSchema, workerStateSchema } from './checkpoint-schema.ts'
import { buildNpyHeader, isSavedArray, readNpy, type SavedArray } from './npy.ts'
import { readZipDirectory, readZipEntry, ZipWriter } from './zip.ts'

/** A run between two rounds, with everything needed to continue it. */
export interface Checkpoint {
  /** The run's id. */
  run: string
  /** False if each worker was a tab. */
  simulated: boolean
  config: RunConfig
  /** The simulated network, if time is simulated. */
  links?: LinkModel
  /** States of the workers, by rank. Those that have joined follow the first `config.workers`. */
  workers: SimulatedWorkerState[]
  /** The last event of each type and worker, from which the summary continues. */
  events: MetricEvent[]
  /**
   * The content of metrics.jsonl up to this point, compressed with gzip. A checkpoint in a results
   * folder, which has that file already, stores only the file's length in bytes.
   */
  metrics: Uint8Array<ArrayBuffer> | number
}

/**
 * A checkpoint whose workers are read one by one, because all of them may be too large for the
 * memory.
 */
export interface OpenedCheckpoint extends Omit<Checkpoint, 'workers'> {
  /** Number of gradient steps that all workers have done. */
  steps: number
  /** Reads a worker from the file, again at each call. @throws CheckpointError */
  readWorker: { (rank: number): Promise<SimulatedWorkerState>; workerCount: number }
}

/**
 * Thrown for a file whose run cannot be continued. The message is the rest of a sentence that
 * starts with the name of the file.
 */
export class CheckpointError extends Error {
  readonly kind = 'saved-run'
}

/*
 * The file is a ZIP without compression, like NumPy's .npz. run.json contains the run and its
 * workers, except for typed arrays. Each long array is an entry of its own, named by its path, such
 * as worker-0/algorithm/vectors/model.npy. All short arrays are concatenated in short.npy.
 */
const SCHEMA_PREFIX = 'tabswarm/saved-run/'
const VERSION = 1
const RUN_ENTRY = 'run.json'
const METRICS_ENTRY = 'metrics.jsonl.gz'
const SHORT_ARRAYS_ENTRY = 'short.npy'
/** Contains the crc32 of every other entry, by name. */
const CHECKSUMS_ENTRY = 'checksums.json'
/**
 * Arrays with fewer values have no ZIP entry of their own, because compressed messages contain
 * thousands of them.
 */
const MIN_LONG_ARRAY_LENGTH = 4_096

const shortArrayTypes = {
  Float32Array,
  Float64Array,
  Uint32Array,
  Int32Array,
  Uint8Array,
  Int8Array,
} as const

/**
 * Stands for an array in run.json. `npy` is the entry of a long array. For a short one, `short` is
 * its type and `at` its byte offset in short.npy.
 */
const placeholderSchema = z.union([
  z.strictObject({ npy: z.string() }),
  z.strictObject({
    short: z.enum(Object.keys(shortArrayTypes) as (keyof typeof shortArrayTypes)[]),
    at: z.int().min(0),
    length: z.int().min(0),
  }),
])

/**
 * Returns the file in pieces, to be written one after the other. The pieces are views of the run's
 * arrays, not copies.
 */
export async function writeCheckpoint(checkpoint: Checkpoint): Promise<Uint8Array<ArrayBuffer>[]> {
  const pieces: Uint8Array<ArrayBuffer>[] = []
  for await (const piece of streamCheckpoint(checkpoint)) pieces.push(piece)
  return pieces
}

/**
 * Yields the pieces of the file while the workers arrive. A piece is not needed any more once the
 * next one is asked for. The other fields of the checkpoint are read after the last worker.
 */
export async function* streamCheckpoint(
  checkpoint: Omit<Checkpoint, 'workers'> & {
    workers: Iterable<SimulatedWorkerState> | AsyncIterable<SimulatedWorkerState>
  },
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  const zip = new ZipWriter()
  const checksums: Record<string, number> = {}
  let pieces: Uint8Array<ArrayBuffer>[] = []
  const addEntry = (name: string, ...contents: Uint8Array<ArrayBuffer>[]) => {
    const entry = zip.add(name, ...contents)
    pieces.push(...entry.pieces)
    checksums[name] = entry.crc
  }
  const addJson = (name: string, value: unknown) =>
    addEntry(name, new TextEncoder().encode(JSON.stringify(value)))

  const shortArrays: Uint8Array<ArrayBuffer>[] = []
  let shortBytes = 0
  // Moves the typed arrays of a value into the file, and returns it with placeholders for them.
  const extractArrays = (value: unknown, path: string): unknown => {
    if (isSavedArray(value)) {
      if (value.length >= MIN_LONG_ARRAY_LENGTH) {
        addEntry(`${path}.npy`, buildNpyHeader(value), viewAsBytes(value))
        return { npy: `${path}.npy` }
      }
      shortArrays.push(viewAsBytes(value).slice())
      shortBytes += value.byteLength
      return {
        short: value.constructor.name,
        at: shortBytes - value.byteLength,
        length: value.length,
      }
    }
    if (Array.isArray(value)) return value.map((item, i) => extractArrays(item, `${path}/${i}`))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, extractArrays(item, `${path}/${key}`)]),
    )
  }
  const workerJsons: unknown[] = []
  for await (const worker of checkpoint.workers) {
    // The checksums of a large model take a while.
    await yieldToMessages()
    workerJsons.push(extractArrays(worker, `worker-${workerJsons.length}`))
    yield* pieces
    pieces = []
  }
  const { workers: _, metrics, config, ...otherFields } = checkpoint
  const shortArrayBytes = concatenateBytes(shortArrays, shortBytes)
  addEntry(SHORT_ARRAYS_ENTRY, buildNpyHeader(shortArrayBytes), shortArrayBytes)
  if (typeof metrics !== 'number') addEntry(METRICS_ENTRY, metrics)
  const metricsBytes = typeof metrics === 'number' ? metrics : null
  addJson(RUN_ENTRY, {
    schema: `${SCHEMA_PREFIX}${VERSION}`,
    ...otherFields,
    config: toStoredConfig(config),
    metricsBytes,
    workers: workerJsons,
  })
  addJson(CHECKSUMS_ENTRY, checksums)
  yield* pieces
  yield* zip.end()
}

/**
 * Returns the pieces of a checkpoint with one worker and dummy settings, for a receiver that knows
 * the run's settings already.
 */
export const packWorker = (
  worker: SimulatedWorkerState,
  runId = 'own',
): Promise<Uint8Array<ArrayBuffer>[]> =>
  writeCheckpoint({
    run: runId,
    simulated: false,
    config: parseRunConfig({ workers: 1 }),
    workers: [worker],
    events: [],
    metrics: 0,
  })

export const unpackWorker = async (file: RangeReadable): Promise<SimulatedWorkerState> =>
  (await readCheckpoint(file)).workers[0]

/** Reads a checkpoint with all of its workers. @throws CheckpointError */
export async function readCheckpoint(file: RangeReadable): Promise<Checkpoint> {
  const { readWorker, steps, ...otherFields } = await openCheckpoint(file)
  const workers: SimulatedWorkerState[] = []
  for (let rank = 0; rank < readWorker.workerCount; rank++) workers.push(await readWorker(rank))
  return { ...otherFields, workers }
}

/** Reads a checkpoint, which may come from anybody, without its workers. @throws CheckpointError */
export async function openCheckpoint(file: RangeReadable): Promise<OpenedCheckpoint> {
  const entries = await readEntries(file)
  const readUnverified = async (name: string) => {
    const entry = entries.get(name)
    if (!entry) return undefined
    return readZipEntry(file, entry).catch((cause) => {
      throw new CheckpointError(DAMAGED_MESSAGE, { cause })
    })
  }
  const runJson = parseJsonOrNull(await readUnverified(RUN_ENTRY))
  const schema = z.object({ schema: z.string() }).safeParse(runJson).data?.schema ?? ''
  if (!schema.startsWith(SCHEMA_PREFIX)) throw new CheckpointError(NOT_A_CHECKPOINT_MESSAGE)
  if (schema !== `${SCHEMA_PREFIX}${VERSION}`)
    throw new CheckpointError(
      `was saved by a newer Tabswarm (${schema}, and this one reads ${SCHEMA_PREFIX}${VERSION}); update this one to open it`,
    )
  const checksumsJson = parseJsonOrNull(await readUnverified(CHECKSUMS_ENTRY))
  const checksums = z.record(z.string(), z.number()).safeParse(checksumsJson).data ?? {}
  if (!(RUN_ENTRY in checksums)) throw new CheckpointError(DAMAGED_MESSAGE)
  const readVerified = async (name: string) => {
    const content = await readUnverified(name)
    if (content && crc32(content) === checksums[name]) return content
    throw new CheckpointError(`${DAMAGED_MESSAGE} (${name} is not as it was written)`)
  }

  await readVerified(RUN_ENTRY)
  const shortArrays = readNpy(await readVerified(SHORT_ARRAYS_ENTRY))
  /**
   * The bytes that have been read for each worker. Nothing is compressed, so their sum exceeds the
   * file's size only if a malicious file names an array several times, to exhaust the memory.
   */
  const readBytesByWorker: number[] = []
  let totalReadBytes = 0
  // Returns a value with arrays in the place of its placeholders.
  const restoreArrays = async (value: unknown, rank: number): Promise<unknown> => {
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return Promise.all(value.map((item) => restoreArrays(item, rank)))
    const { data: arrayReference } = placeholderSchema.safeParse(value)
    if (!arrayReference)
      return Object.fromEntries(
        await Promise.all(
          Object.entries(value).map(async ([key, item]) => [key, await restoreArrays(item, rank)]),
        ),
      )
    const bytes =
      'npy' in arrayReference
        ? (entries.get(arrayReference.npy)?.size ?? 0)
        : arrayReference.length * shortArrayTypes[arrayReference.short].BYTES_PER_ELEMENT
    readBytesByWorker[rank] += bytes
    totalReadBytes += bytes
    if (totalReadBytes > file.size)
      throw new CheckpointError(`${DAMAGED_MESSAGE} (its arrays have more bytes than the file)`)
    if ('npy' in arrayReference) return readNpy(await readVerified(arrayReference.npy))
    return new shortArrayTypes[arrayReference.short](
      viewAsBytes(shortArrays as SavedArray).slice(arrayReference.at, arrayReference.at + bytes)
        .buffer,
    )
  }
  try {
    const { config, metricsBytes, workers, ...otherFields } = checkpointSchema.parse(runJson)
    const parsedConfig = readPastConfig(config)
    const workerCount = workers.length
    if (workerCount < parsedConfig.workers)
      throw new CheckpointError(`has ${workerCount} workers for a run of ${parsedConfig.workers}`)
    if (workerCount > Math.max(parsedConfig.workers, MAX_TABS))
      throw new CheckpointError(`has ${workerCount} workers, and a room holds ${MAX_TABS}`)
    const readWorker = async (rank: number) => {
      // A worker that is read again counts once.
      totalReadBytes -= readBytesByWorker[rank] ?? 0
      readBytesByWorker[rank] = 0
      try {
        return workerStateSchema.parse(await restoreArrays(workers[rank], rank))
      } catch (error) {
        throw toCheckpointError(error)
      }
    }
    return {
      ...otherFields,
      config: parsedConfig,
      metrics: metricsBytes ?? (await readVerified(METRICS_ENTRY)),
      steps: workers[0].steps,
      readWorker: Object.assign(readWorker, { workerCount }),
    }
  } catch (error) {
    throw toCheckpointError(error)
  }
}

function toCheckpointError(error: unknown): CheckpointError {
  if (error instanceof ConfigError)
    return new CheckpointError(
      `has a configuration that this Tabswarm does not know: ${error.message}`,
    )
  return error instanceof CheckpointError
    ? error
    : new CheckpointError(DAMAGED_MESSAGE, { cause: error })
}

const NOT_A_CHECKPOINT_MESSAGE =
  'is no checkpoint; expected a file of "Save checkpoint", or saved-run.npz in the folder of a run'
const DAMAGED_MESSAGE = 'is damaged, or was cut off; nothing can go on from it'

async function readEntries(file: RangeReadable): ReturnType<typeof readZipDirectory> {
  const [firstByte, secondByte] = new Uint8Array(await file.slice(0, 2).arrayBuffer())
  const isZip = firstByte === 0x50 && secondByte === 0x4b // "PK"
  return readZipDirectory(file).catch((cause) =>
    Promise.reject(
      new CheckpointError(isZip ? DAMAGED_MESSAGE : NOT_A_CHECKPOINT_MESSAGE, { cause }),
    ),
  )
}

function parseJsonOrNull(entry: Uint8Array | undefined): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(entry))
  } catch {
    return null
  }
}

const viewAsBytes = (array: SavedArray) =>
  new Uint8Array(array.buffer as ArrayBuffer, array.byteOffset, array.byteLength)

export function concatenateBytes(parts: Uint8Array[], length: number): Uint8Array<ArrayBuffer> {
  const result = new Uint8Array(length)
  let offset = 0
  for (const part of parts) {
    result.set(part, offset)
    offset += part.length
  }
  return result
}
