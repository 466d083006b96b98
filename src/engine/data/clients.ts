/*
 * The images of a run's clients. Any worker can play any client, so each can read all of them. They
 * are counted client by client, and a client is a stretch of them.
 */

import { randomStream, shuffle } from '../base/random.ts'
import { type Batches, type BatchPosition, BatchStream } from './batches.ts'
import type { Dataset } from './dataset.ts'
import type { Partition } from './partition.ts'
import { readScattered, SCATTERED_GAP } from './scattered.ts'
import { type Examples, examplesAt, placesOfPieces } from './shard.ts'
import type { Batch } from './stored-images.ts'
import { charactersIn } from './vocabulary.ts'

/** The images of all clients: those of client c begin at starts[c] and end before starts[c + 1]. */
export interface ClientShards {
  starts: Uint32Array
  labels: Uint8Array
  /** all images; absent if they stay in their file */
  images?: Uint8Array
  examplesAt(positions: number[]): Promise<Examples>
}

export const clientsInMemory = (all: Examples, starts: Uint32Array): ClientShards => ({
  ...all,
  starts,
  examplesAt: async (positions) => examplesAt(all, positions),
})

/** Where the images of all clients are in their file. */
type Dealt = ReturnType<typeof placesOfPieces> & { starts: Uint32Array }

/** The last shards of each partition, because all workers in a thread need the same ones. */
const opened = new WeakMap<Partition, { inMemory: boolean; shards: Promise<ClientShards> }>()

/**
 * Loads the images of all clients if they are wanted `inMemory`. Otherwise, a client's images are
 * read when it learns.
 */
export function openClients(
  dataset: Dataset,
  partition: Partition,
  { inMemory, onProgress }: { inMemory: boolean; onProgress?: (fraction: number) => void },
): Promise<ClientShards> {
  const known = opened.get(partition)
  if (known?.inMemory === inMemory) return known.shards
  const { pieces } = partition
  const { places, labels } = placesOfPieces(dataset, pieces.flat())
  const starts = new Uint32Array(pieces.length + 1)
  for (const [client, own] of pieces.entries())
    starts[client + 1] = own.reduce((sum, { count }) => sum + count, starts[client])
  const shards = inMemory
    ? readScattered(dataset, places, {
        read: dataset.trainImages,
        gap: SCATTERED_GAP,
        onProgress,
      }).then((images) => clientsInMemory({ images, labels }, starts))
    : Promise.resolve(clientsInFile(dataset, { places, labels, starts }))
  opened.set(partition, { inMemory, shards })
  shards.catch(() => opened.delete(partition))
  return shards
}

function clientsInFile(dataset: Dataset, { places, labels, starts }: Dealt): ClientShards {
  return {
    starts,
    labels,
    async examplesAt(positions) {
      const inFile = Uint32Array.from(positions, (position) => places[position])
      const images = await readScattered(dataset, inFile, { read: dataset.trainImages, gap: 0 })
      return { images, labels: Uint8Array.from(positions, (position) => labels[position]) }
    },
  }
}

/**
 * The clients that take part in this round (0-based), ascending. All workers draw the same ones
 * from the run's seed.
 */
export const drawnClients = (
  { clients, clientsPerRound, seed }: { clients: number; clientsPerRound: number; seed: number },
  round: number,
): number[] =>
  shuffle(
    Array.from({ length: clients }, (_, client) => client),
    randomStream(seed, 'clients', round),
  )
    .slice(0, clientsPerRound)
    .sort((a, b) => a - b)

/** Who learns in a round, and how much each counts. */
export interface Turn {
  client: number
  /** number of the client's images */
  images: number
}

export interface ClientOptions {
  asksClientsBySize: boolean
  clients: number
  clientsPerRound: number
  localEpochs: number
  seed: number
  batchSize: number
  augment: boolean
  canFlip?: boolean
  context?: number
}

/** Lets a worker learn from the images of one client after the other. */
export class ClientBatches implements Batches {
  /** number of rounds after which each client has learned from its images once, on average */
  readonly batchesPerEpoch: number
  /** of all workers together */
  readonly imagesPerStep: number
  readonly charactersPerLabel: number
  private current: BatchStream | null = null

  constructor(
    private readonly shards: ClientShards,
    private readonly table: Float32Array,
    private readonly options: ClientOptions,
  ) {
    const { clients, clientsPerRound, localEpochs, context } = options
    this.batchesPerEpoch = clients / (clientsPerRound * localEpochs)
    this.imagesPerStep = shards.labels.length / this.batchesPerEpoch
    this.charactersPerLabel =
      context && shards.images ? charactersIn(shards.images) / shards.images.length : 1
  }

  /**
   * The clients that learn in this round (0-based), ascending. Those without images have nothing to
   * learn from.
   */
  drawn(round: number): Turn[] {
    return this.turnsOf(drawnClients(this.options, round))
  }

  /**
   * The clients that are asked for their loss. Those with more images are likelier to be among them
   * (Cho, Wang and Joshi 2020).
   */
  asked(round: number, count: number): Turn[] {
    const { seed, asksClientsBySize } = this.options
    if (!asksClientsBySize)
      return this.turnsOf(drawnClients({ ...this.options, clientsPerRound: count }, round))
    // Whoever owns the next image of all, in random order, is drawn in proportion to what it has.
    const owners = new Set(shuffle(this.owners(), randomStream(seed, 'candidates', round)))
    return this.turnsOf([...owners].slice(0, count).sort((a, b) => a - b))
  }

  private turnsOf(clients: readonly number[]): Turn[] {
    const { starts } = this.shards
    return clients
      .map((client) => ({ client, images: starts[client + 1] - starts[client] }))
      .filter(({ images }) => images > 0)
  }

  /** Whose each image is. */
  private owners(): Uint32Array {
    const { labels, starts } = this.shards
    const owners = new Uint32Array(labels.length)
    for (let client = 0; client + 1 < starts.length; client++)
      owners.fill(client, starts[client], starts[client + 1])
    return owners
  }

  /** Goes to the images of a client, and returns its number of batches. */
  async begin(client: number, round: number): Promise<number> {
    this.current = new BatchStream(await this.shardOf(client), this.table, {
      ...this.options,
      worker: client,
      round,
    })
    return this.options.localEpochs * this.current.batchesPerEpoch
  }

  /** A client's images as they are, in batches of this size. */
  async *unchanged(client: number, batchSize: number): AsyncGenerator<Batch> {
    const shard = await this.shardOf(client)
    const stream = new BatchStream(shard, this.table, {
      ...this.options,
      augment: false,
      batchSize,
      usualBatchSize: batchSize,
      worker: client,
      round: 0,
    })
    for (let i = 0; i < stream.batchesPerEpoch; i++) yield stream.take()
  }

  private async shardOf(client: number): Promise<Examples> {
    const { images, labels, starts, examplesAt } = this.shards
    const [first, end] = [starts[client], starts[client + 1]]
    if (!images) return examplesAt(Array.from({ length: end - first }, (_, i) => first + i))
    // Not a copy, because one client may have most of the images.
    const size = images.length / labels.length
    return {
      images: images.subarray(first * size, end * size),
      labels: labels.subarray(first, end),
    }
  }

  take(): Batch {
    if (!this.current) throw new Error('no client has begun')
    return this.current.take()
  }

  save(): BatchPosition | null {
    return null
  }
}

/** Images of some clients, on which a model is tested. */
export interface ClientSample extends Examples {
  /** whose each image is, counted from 0 among these clients */
  owners: Uint16Array
}

/** Most images in a sample. */
const MAX_SAMPLED = 2_000

/** Returns all images of some clients, chosen by chance. */
export async function sampleOfClients(
  { starts, examplesAt }: ClientShards,
  seed: number,
): Promise<ClientSample> {
  const order = shuffle(
    Array.from({ length: starts.length - 1 }, (_, client) => client),
    randomStream(seed, 'tested clients'),
  )
  const chosen: number[] = []
  const owners: number[] = []
  let clients = 0
  for (const client of order) {
    const own = starts[client + 1] - starts[client]
    if (own === 0 || (clients > 0 && chosen.length + own > MAX_SAMPLED)) continue
    for (let i = 0; i < own; i++) {
      chosen.push(starts[client] + i)
      owners.push(clients)
    }
    clients++
  }
  return { ...(await examplesAt(chosen)), owners: Uint16Array.from(owners) }
}

/**
 * Returns the clients that a worker plays in a round. If clients keep something between rounds,
 * each always has the same worker; otherwise all workers get about as many images.
 */
export function turnsOf(
  drawn: readonly Turn[],
  { rank, size }: { rank: number; size: number },
  { keepWorkers }: { keepWorkers: boolean },
): Turn[] {
  if (keepWorkers) return drawn.filter(({ client }) => client % size === rank)
  const loads = new Array<number>(size).fill(0)
  return [...drawn]
    .sort((a, b) => b.images - a.images || a.client - b.client)
    .filter(({ images }) => {
      const least = loads.indexOf(Math.min(...loads))
      loads[least] += images
      return least === rank
    })
}
