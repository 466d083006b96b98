/*
 * The data of cross-device federated learning, in which many clients (simulated devices) each have
 * a small shard, and a few clients are sampled in each round. Any worker can simulate any client,
 * so every worker can read all examples. The examples are ordered by client, so that a client's
 * shard is a contiguous range.
 */

import { randomStream, shuffle } from '../base/random.ts'
import { type BatchPosition, type BatchSource, BatchStream } from './batches.ts'
import type { Dataset } from './dataset.ts'
import type { Partition } from './partition.ts'
import { readScattered, SCATTERED_GAP } from './scattered.ts'
import { type Examples, locatePieces, selectExamples } from './shard.ts'
import type { Batch } from './stored-images.ts'
import { countCharacters } from './vocabulary.ts'

/** The examples of all clients. Those of client c are at positions [starts[c], starts[c + 1]). */
export interface ClientShards {
  starts: Uint32Array
  labels: Uint8Array
  /** The features of all examples. Absent if they are read from their file on demand. */
  images?: Uint8Array
  readExamples(positions: number[]): Promise<Examples>
}

export const createInMemoryClients = (examples: Examples, starts: Uint32Array): ClientShards => ({
  ...examples,
  starts,
  readExamples: async (positions) => selectExamples(examples, positions),
})

/** The position of each client's examples in the file that is sorted by class. */
type ClientFileIndex = ReturnType<typeof locatePieces> & { starts: Uint32Array }

/** The shards that were last opened for each partition. All workers in a thread share them. */
const shardsByPartition = new WeakMap<
  Partition,
  { inMemory: boolean; shards: Promise<ClientShards> }
>()

/**
 * Opens the shards of all clients. With `inMemory`, all examples are loaded now. Otherwise, a
 * client's examples are read whenever it trains.
 */
export function openClients(
  dataset: Dataset,
  partition: Partition,
  { inMemory, onProgress }: { inMemory: boolean; onProgress?: (fraction: number) => void },
): Promise<ClientShards> {
  const cached = shardsByPartition.get(partition)
  if (cached?.inMemory === inMemory) return cached.shards
  const { pieces: piecesByClient } = partition
  const { positions: positionsInFile, labels } = locatePieces(dataset, piecesByClient.flat())
  const starts = new Uint32Array(piecesByClient.length + 1)
  for (const [client, clientPieces] of piecesByClient.entries())
    starts[client + 1] = clientPieces.reduce((sum, { count }) => sum + count, starts[client])
  const shards = inMemory
    ? readScattered(dataset, positionsInFile, {
        read: dataset.trainImages,
        maxGap: SCATTERED_GAP,
        onProgress,
      }).then((images) => createInMemoryClients({ images, labels }, starts))
    : Promise.resolve(
        createOnDemandClients(dataset, { positions: positionsInFile, labels, starts }),
      )
  shardsByPartition.set(partition, { inMemory, shards })
  shards.catch(() => shardsByPartition.delete(partition))
  return shards
}

function createOnDemandClients(
  dataset: Dataset,
  { positions: positionsInFile, labels, starts }: ClientFileIndex,
): ClientShards {
  return {
    starts,
    labels,
    async readExamples(positions) {
      const wantedPositions = Uint32Array.from(positions, (position) => positionsInFile[position])
      const images = await readScattered(dataset, wantedPositions, {
        read: dataset.trainImages,
        maxGap: 0,
      })
      return { images, labels: Uint8Array.from(positions, (position) => labels[position]) }
    },
  }
}

/**
 * Samples the clients of a round (0-based), and returns them in ascending order. All workers draw
 * the same ones from the run's seed.
 */
export const sampleClients = (
  { clients, clientsPerRound, seed }: { clients: number; clientsPerRound: number; seed: number },
  round: number,
): number[] =>
  shuffle(
    Array.from({ length: clients }, (_, client) => client),
    randomStream(seed, 'clients', round),
  )
    .slice(0, clientsPerRound)
    .sort((a, b) => a - b)

/** A client that trains in a round. */
export interface SampledClient {
  client: number
  /** The number of the client's examples, which is its weight in the average. */
  images: number
}

export interface ClientOptions {
  clients: number
  clientsPerRound: number
  localEpochs: number
  seed: number
  batchSize: number
  augment: boolean
  canFlip?: boolean
  /** For text, the number of tokens that the model sees at once. */
  context?: number
}

/** The batches of a worker that simulates one client after the other. */
export class ClientBatches implements BatchSource {
  /**
   * In cross-device learning, a step of the run is a whole round. So this is the number of rounds
   * in which every example is used once, on average.
   */
  readonly batchesPerEpoch: number
  /** The mean number of examples in a round, over all workers. */
  readonly imagesPerStep: number
  readonly charactersPerLabel: number
  private currentStream: BatchStream | null = null

  constructor(
    private readonly shards: ClientShards,
    private readonly normalizationTable: Float32Array,
    private readonly options: ClientOptions,
  ) {
    const { clients, clientsPerRound, localEpochs, context } = options
    this.batchesPerEpoch = clients / (clientsPerRound * localEpochs)
    this.imagesPerStep = shards.labels.length / this.batchesPerEpoch
    this.charactersPerLabel =
      context && shards.images ? countCharacters(shards.images) / shards.images.length : 1
  }

  /**
   * Returns the clients that train in this round (0-based), without those that have no examples.
   */
  sampleParticipants(round: number): SampledClient[] {
    return this.listNonEmptyClients(sampleClients(this.options, round))
  }

  /**
   * Samples the candidates for loss-based client selection, in proportion to their numbers of
   * examples (Power-of-Choice; Cho, Wang and Joshi 2020).
   */
  sampleCandidates(round: number, count: number): SampledClient[] {
    const { seed } = this.options
    // Shuffle the examples, and take their clients in the order of first appearance. This samples
    // clients without replacement, weighted by their numbers of examples.
    const owners = new Set(
      shuffle(this.listExampleOwners(), randomStream(seed, 'candidates', round)),
    )
    return this.listNonEmptyClients([...owners].slice(0, count).sort((a, b) => a - b))
  }

  private listNonEmptyClients(clients: readonly number[]): SampledClient[] {
    const { starts } = this.shards
    return clients
      .map((client) => ({ client, images: starts[client + 1] - starts[client] }))
      .filter(({ images }) => images > 0)
  }

  /** Returns the client of each example. */
  private listExampleOwners(): Uint32Array {
    const { labels, starts } = this.shards
    const owners = new Uint32Array(labels.length)
    for (let client = 0; client + 1 < starts.length; client++)
      owners.fill(client, starts[client], starts[client + 1])
    return owners
  }

  /** Switches to a client's shard. Resolves with the number of batches in its local epochs. */
  async beginClient(client: number, round: number): Promise<number> {
    this.currentStream = new BatchStream(
      await this.loadClientShard(client),
      this.normalizationTable,
      {
        ...this.options,
        worker: client,
        round,
      },
    )
    return this.options.localEpochs * this.currentStream.batchesPerEpoch
  }

  /** Yields a client's examples without augmentation, in batches of this size. */
  async *readUnaugmented(client: number, batchSize: number): AsyncGenerator<Batch> {
    const shard = await this.loadClientShard(client)
    const stream = new BatchStream(shard, this.normalizationTable, {
      ...this.options,
      augment: false,
      batchSize,
      nominalBatchSize: batchSize,
      worker: client,
      round: 0,
    })
    for (let i = 0; i < stream.batchesPerEpoch; i++) yield stream.take()
  }

  private async loadClientShard(client: number): Promise<Examples> {
    const { images, labels, starts, readExamples } = this.shards
    const first = starts[client]
    const end = starts[client + 1]
    if (!images) return readExamples(Array.from({ length: end - first }, (_, i) => first + i))
    // These are views and not copies, because one client may have most of the examples.
    const exampleBytes = images.length / labels.length
    return {
      images: images.subarray(first * exampleBytes, end * exampleBytes),
      labels: labels.subarray(first, end),
    }
  }

  take(): Batch {
    if (!this.currentStream) throw new Error('no client has begun')
    return this.currentStream.take()
  }

  save(): BatchPosition | null {
    return null
  }
}

/** The examples of a few clients, on which a model is evaluated. */
export interface ClientSample extends Examples {
  /** The client of each example, numbered from 0 within this sample. */
  owners: Uint16Array
}

/** The maximum number of examples in a sample. Only a sample of a single client may be larger. */
const MAX_SAMPLE_SIZE = 2_000

/** Returns all examples of as many randomly chosen clients as fit into a sample. */
export async function loadClientSample(
  { starts, readExamples }: ClientShards,
  seed: number,
): Promise<ClientSample> {
  const shuffledClients = shuffle(
    Array.from({ length: starts.length - 1 }, (_, client) => client),
    randomStream(seed, 'tested clients'),
  )
  const positions: number[] = []
  const owners: number[] = []
  let clientCount = 0
  for (const client of shuffledClients) {
    const shardSize = starts[client + 1] - starts[client]
    const fitsInSample = clientCount === 0 || positions.length + shardSize <= MAX_SAMPLE_SIZE
    if (shardSize === 0 || !fitsInSample) continue
    for (let i = 0; i < shardSize; i++) {
      positions.push(starts[client] + i)
      owners.push(clientCount)
    }
    clientCount++
  }
  return { ...(await readExamples(positions)), owners: Uint16Array.from(owners) }
}

/**
 * Returns the clients that one worker simulates in a round. `keepWorkers` pins each client to one
 * worker, for clients that keep state between rounds. Otherwise the load is balanced greedily: the
 * largest remaining client goes to the worker with the fewest examples.
 */
export function assignClientsToWorker(
  participants: readonly SampledClient[],
  { rank, size: workerCount }: { rank: number; size: number },
  { keepWorkers }: { keepWorkers: boolean },
): SampledClient[] {
  if (keepWorkers) return participants.filter(({ client }) => client % workerCount === rank)
  const loads = new Array<number>(workerCount).fill(0)
  return [...participants]
    .sort((a, b) => b.images - a.images || a.client - b.client)
    .filter(({ images }) => {
      const leastLoadedRank = loads.indexOf(Math.min(...loads))
      loads[leastLoadedRank] += images
      return leastLoadedRank === rank
    })
}
