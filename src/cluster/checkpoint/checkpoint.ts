/*
 * A checkpoint: a whole run in one file, as it was between two rounds: settings, workers and
 * measurements. Any tab or command can continue from it, and ends with bitwise the same result as
 * if nothing had happened.
 */

import { z } from 'zod'
import {
  ConfigError,
  type MetricEvent,
  parseRunConfig,
  type RangeReadable,
  type RunConfig,
  readMetricEvent,
  readPastConfig,
  toStoredConfig,
  yieldToMessages,
} from '../../engine/index.ts'
import { crc32, type LinkModel } from '../../p2p/index.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import { NPY_MAGIC, readNpyHeader } from './npy.ts'
import { readDirectory, readEntry, ZipWriter } from './zip.ts'

/** A run between two rounds, with everything needed to continue it. */
export interface Checkpoint {
  run: string
  /** False if each worker was a tab. */
  simulated: boolean
  config: RunConfig
  /** As in SimulationOptions. */
  links?: LinkModel
  /** States of the workers, by rank. */
  workers: SimulatedWorkerState[]
  /** The last event of each type and worker, from which the summary continues. */
  events: MetricEvent[]
  /**
   * metrics.jsonl up to this point, compressed with gzip. In a results folder, which has that file
   * already, only its length in bytes.
   */
  metrics: Uint8Array<ArrayBuffer> | number
}

/**
 * A checkpoint whose workers are read one by one, because all of them may be too large for the
 * memory.
 */
export interface OpenedRun extends Omit<Checkpoint, 'workers'> {
  /** Number of gradient steps that all workers have done. */
  steps: number
  /** Reads a worker from the file, again at each call. @throws CheckpointError */
  worker(rank: number): Promise<SimulatedWorkerState>
}

/**
 * Thrown for a file whose run cannot be continued. The message is the rest of a sentence that
 * starts with the name of the file.
 */
export class CheckpointError extends Error {
  readonly kind = 'saved-run'
}

/*
 * The file is a zip without compression, like NumPy's .npz. run.json contains the run and its
 * workers, except for typed arrays. Each array is an entry of its own, named by its path, such as
 * worker-0/algorithm/vectors/model.npy. Compressed messages have many short arrays, which are all
 * in short.npy.
 */
const SCHEMA = 'tabswarm/saved-run/'
const VERSION = 1
const RUN = 'run.json'
const METRICS = 'metrics.jsonl.gz'
const SHORT = 'short.npy'
/** Contains the crc32 of every other entry, by name. */
const CHECKSUMS = 'checksums.json'
/**
 * Shorter arrays have no entry of their own, because compressed messages contain thousands of them.
 */
const MIN_ENTRY_LENGTH = 4_096

const shortTypes = {
  Float32Array,
  Float64Array,
  Uint32Array,
  Int32Array,
  Uint8Array,
  Int8Array,
} as const

/** Stands for an array in run.json. */
const placeholder = z.union([
  z.strictObject({ npy: z.string() }),
  z.strictObject({
    short: z.enum(Object.keys(shortTypes) as (keyof typeof shortTypes)[]),
    at: z.int().min(0),
    length: z.int().min(0),
  }),
])

/**
 * Returns the file in pieces, to be written one after the other. They hold the arrays of the run
 * themselves, not copies.
 */
export async function writeCheckpoint(saved: Checkpoint): Promise<Uint8Array<ArrayBuffer>[]> {
  const pieces: Uint8Array<ArrayBuffer>[] = []
  for await (const piece of checkpointPieces(saved)) pieces.push(piece)
  return pieces
}

/**
 * Yields the same pieces while workers arrive. A piece is not needed any more once the next one is
 * asked for. Everything but the workers is read when the last one has come.
 */
export async function* checkpointPieces(
  saved: Omit<Checkpoint, 'workers'> & {
    workers: Iterable<SimulatedWorkerState> | AsyncIterable<SimulatedWorkerState>
  },
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  const zip = new ZipWriter()
  const checksums: Record<string, number> = {}
  let pieces: Uint8Array<ArrayBuffer>[] = []
  const add = (name: string, ...contents: Uint8Array<ArrayBuffer>[]) => {
    const entry = zip.add(name, ...contents)
    pieces.push(...entry.pieces)
    checksums[name] = entry.crc
  }
  const addJson = (name: string, value: unknown) =>
    add(name, new TextEncoder().encode(JSON.stringify(value)))

  const short: Uint8Array<ArrayBuffer>[] = []
  let shortBytes = 0
  const withoutArrays = (value: unknown, place: string): unknown => {
    if (isSavedArray(value)) {
      if (value.length >= MIN_ENTRY_LENGTH) {
        add(`${place}.npy`, npyHeader(value), bytesOf(value))
        return { npy: `${place}.npy` }
      }
      short.push(bytesOf(value).slice())
      shortBytes += value.byteLength
      return {
        short: value.constructor.name,
        at: shortBytes - value.byteLength,
        length: value.length,
      }
    }
    if (Array.isArray(value)) return value.map((item, i) => withoutArrays(item, `${place}/${i}`))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, withoutArrays(item, `${place}/${key}`)]),
    )
  }
  const described: unknown[] = []
  for await (const worker of saved.workers) {
    // The checksums of a large model take a while.
    await yieldToMessages()
    described.push(withoutArrays(worker, `worker-${described.length}`))
    yield* pieces
    pieces = []
  }
  const { workers: _, metrics, config, ...rest } = saved
  const joined = joinedBytes(short, shortBytes)
  add(SHORT, npyHeader(joined), joined)
  if (typeof metrics !== 'number') add(METRICS, metrics)
  const metricsBytes = typeof metrics === 'number' ? metrics : null
  addJson(RUN, {
    schema: `${SCHEMA}${VERSION}`,
    ...rest,
    config: toStoredConfig(config),
    metricsBytes,
    workers: described,
  })
  addJson(CHECKSUMS, checksums)
  yield* pieces
  yield* zip.end()
}

/**
 * The pieces of one worker as a checkpoint of its own, for somebody who knows the run's settings
 * already.
 */
export const packWorker = (
  worker: SimulatedWorkerState,
  run = 'own',
): Promise<Uint8Array<ArrayBuffer>[]> =>
  writeCheckpoint({
    run,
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
  const { worker, steps, ...rest } = await openCheckpoint(file)
  const workers: SimulatedWorkerState[] = []
  for (let rank = 0; rank < rest.config.workers; rank++) workers.push(await worker(rank))
  return { ...rest, workers }
}

/** Reads a checkpoint, which may come from anybody, without its workers. @throws CheckpointError */
export async function openCheckpoint(file: RangeReadable): Promise<OpenedRun> {
  const entries = await directoryOf(file)
  const unchecked = async (name: string) => {
    const entry = entries.get(name)
    return (
      entry &&
      readEntry(file, entry).catch((cause) =>
        Promise.reject(new CheckpointError(DAMAGED, { cause })),
      )
    )
  }
  const description = parsed(await unchecked(RUN))
  const { schema } = z
    .object({ schema: z.string().catch('') })
    .catch({ schema: '' })
    .parse(description)
  if (!schema.startsWith(SCHEMA)) throw new CheckpointError(NOT_SAVED)
  if (schema !== `${SCHEMA}${VERSION}`)
    throw new CheckpointError(
      `was saved by a newer Tabswarm (${schema}, and this one reads ${SCHEMA}${VERSION}); update this one to open it`,
    )
  const checksums = z
    .record(z.string(), z.number())
    .catch({})
    .parse(parsed(await unchecked(CHECKSUMS)))
  if (!(RUN in checksums)) throw new CheckpointError(DAMAGED)
  const checked = async (name: string) => {
    const content = await unchecked(name)
    if (content && crc32(content) === checksums[name]) return content
    throw new CheckpointError(`${DAMAGED} (${name} is not as it was written)`)
  }

  await checked(RUN)
  const short = readNpy(await checked(SHORT))
  /**
   * Bytes of each worker's arrays. Nothing is compressed, so only a file that names an array
   * several times yields more than it has.
   */
  const bytesOfWorkers: number[] = []
  let takenBytes = 0
  const withArrays = async (value: unknown, rank: number): Promise<unknown> => {
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return Promise.all(value.map((item) => withArrays(item, rank)))
    const { data: place } = placeholder.safeParse(value)
    if (!place)
      return Object.fromEntries(
        await Promise.all(
          Object.entries(value).map(async ([key, item]) => [key, await withArrays(item, rank)]),
        ),
      )
    const bytes =
      'npy' in place
        ? (entries.get(place.npy)?.size ?? 0)
        : place.length * shortTypes[place.short].BYTES_PER_ELEMENT
    bytesOfWorkers[rank] += bytes
    takenBytes += bytes
    if (takenBytes > file.size)
      throw new CheckpointError(`${DAMAGED} (its arrays have more bytes than the file)`)
    if ('npy' in place) return readNpy(await checked(place.npy))
    return new shortTypes[place.short](
      bytesOf(short as SavedArray).slice(place.at, place.at + bytes).buffer,
    )
  }
  try {
    const { config, metricsBytes, workers, ...rest } = checkpointSchema.parse(description)
    const parsedConfig = readPastConfig(config)
    const { length } = workers
    if (length !== parsedConfig.workers)
      throw new CheckpointError(`has ${length} workers for a run of ${parsedConfig.workers}`)
    return {
      ...rest,
      config: parsedConfig,
      metrics: metricsBytes ?? (await checked(METRICS)),
      steps: workers[0].steps,
      worker: async (rank) => {
        // A worker that is read again counts once.
        takenBytes -= bytesOfWorkers[rank] ?? 0
        bytesOfWorkers[rank] = 0
        try {
          return worker.parse(await withArrays(workers[rank], rank))
        } catch (error) {
          throw refusalOf(error)
        }
      },
    }
  } catch (error) {
    throw refusalOf(error)
  }
}

function refusalOf(error: unknown): CheckpointError {
  if (error instanceof ConfigError)
    return new CheckpointError(
      `has a configuration that this Tabswarm does not know: ${error.message}`,
    )
  return error instanceof CheckpointError ? error : new CheckpointError(DAMAGED, { cause: error })
}

const NOT_SAVED =
  'is no checkpoint; expected a file of "Save checkpoint", or saved-run.npz in the folder of a run'
const DAMAGED = 'is damaged, or was cut off; nothing can go on from it'

async function directoryOf(file: RangeReadable): ReturnType<typeof readDirectory> {
  const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer())
  const isZip = first === 0x50 && second === 0x4b
  return readDirectory(file).catch((cause) =>
    Promise.reject(new CheckpointError(isZip ? DAMAGED : NOT_SAVED, { cause })),
  )
}

function parsed(entry: Uint8Array | undefined): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(entry))
  } catch {
    return null
  }
}

const bytesOf = (array: SavedArray) =>
  new Uint8Array(array.buffer as ArrayBuffer, array.byteOffset, array.byteLength)

export function joinedBytes(parts: Uint8Array[], length: number): Uint8Array<ArrayBuffer> {
  const joined = new Uint8Array(length)
  let at = 0
  for (const part of parts) {
    joined.set(part, at)
    at += part.length
  }
  return joined
}

const count = z.int().min(0)
const amount = z.number().min(0)
const amounts = z.record(z.string(), amount)
const floats = z.instanceof(Float32Array)
const random = z.array(z.int())
const bytes = { payload: count, framing: count, control: count }
const byKind = z.object({
  model: count,
  momentum: count,
  tracker: count,
  gradient: count,
  residual: count,
  state: count,
})

const memory = z.object({
  vectors: z.record(z.string(), floats),
  values: z.record(z.string(), z.unknown()),
})

/** A loose object keeps fields that later versions may add to a state. */
const worker = z.looseObject({
  steps: count,
  algorithm: memory,
  personal: z.object({ memory: memory.optional(), state: floats.nullable() }).optional(),
  modelState: floats.nullable(),
  evaluated: z.object({ own: floats, mean: floats, size: count }).nullable(),
  start: floats.optional(),
  batches: z
    .object({
      order: z.instanceof(Uint32Array),
      next: count,
      epoch: count.optional(),
      shuffling: random,
      augmenting: random.nullable(),
    })
    .nullable(),
  totals: z.looseObject({
    seconds: amount,
    otherMs: amount,
    sent: z.object({ ...bytes, byKind }),
    serverScalars: z.object({ up: amount, down: amount }),
    waitedForMs: amounts,
  }),
  examples: z.object({ count, fingerprint: z.string() }).optional(),
  datasetCopy: z.object({ source: z.string(), orderChecksum: count }).optional(),
  heard: z.object({ ofNeighbors: amounts, ofAll: amounts, refusals: amounts }).optional(),
  clock: z
    .object({
      computingSeconds: amount,
      communicatingSeconds: amount,
      uplinkFreeSeconds: amount,
      lastInSeconds: amount,
      links: z.array(z.object({ to: z.string(), lastArrivalSeconds: amount, losses: random })),
    })
    .optional(),
})

const checkpointSchema = z.object({
  run: z.string().min(1).max(200),
  simulated: z.boolean(),
  config: z.unknown(),
  links: z
    .object({
      latencyMs: amount.optional(),
      bitsPerSecond: amount.optional(),
      downBitsPerSecond: amount.optional(),
      lossRate: amount.optional(),
    })
    .optional(),
  events: z.array(
    z
      .unknown()
      .transform(readMetricEvent)
      .pipe(z.custom<MetricEvent>((event) => event !== null)),
  ),
  metricsBytes: count.nullable(),
  /** States of the workers, with placeholders for arrays. */
  workers: z
    .array(z.looseObject({ steps: count }))
    .refine((workers) => workers.every(({ steps }) => steps === workers[0].steps)),
})

/** Version 1.0 of NumPy's format. Arrays have one dimension here. */
const MAGIC = [...NPY_MAGIC, 1, 0]
/** The values begin at a multiple of this offset. */
const ALIGNMENT = 64

const types = {
  '<f4': Float32Array,
  '<f8': Float64Array,
  '<u4': Uint32Array,
  '<i4': Int32Array,
  '|u1': Uint8Array,
  '|i1': Int8Array,
} as const

export type SavedArray = InstanceType<(typeof types)[keyof typeof types]>

const isSavedArray = (value: unknown): value is SavedArray =>
  Object.values(types).some((type) => value instanceof type)

/** Returns the beginning of the file, after which the bytes of the array follow. */
export function npyHeader(array: SavedArray): Uint8Array<ArrayBuffer> {
  const type = Object.entries(types).find(([, type]) => array instanceof type)?.[0]
  const text = `{'descr': '${type}', 'fortran_order': False, 'shape': (${array.length},), }`
  const length = Math.ceil((MAGIC.length + 2 + text.length + 1) / ALIGNMENT) * ALIGNMENT
  const described = `${text.padEnd(length - MAGIC.length - 3)}\n`
  return Uint8Array.from([
    ...MAGIC,
    described.length & 255,
    described.length >> 8,
    ...new TextEncoder().encode(described),
  ])
}

/** Returns the array of a file that starts where its buffer starts; null if it is no such file. */
function readNpy(file: Uint8Array<ArrayBuffer>): SavedArray | null {
  const { descr, shape: [length] = [], start = 0 } = readNpyHeader(file) ?? {}
  const Values = types[descr as keyof typeof types]
  if (!Values || file.length !== start + length * Values.BYTES_PER_ELEMENT) return null
  return new Values(file.buffer, start, length)
}
