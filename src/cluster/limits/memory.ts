/*
 * Says before a simulation begins how much memory it will need. Most of it are vectors as long as
 * the model: those that every worker has, and those that are under way while workers exchange.
 * docs/results/memory.csv compares this with measurements.
 */

import {
  buildTrainedModel,
  compressorsOf,
  findAlgorithm,
  getAlgorithmWithCompression,
  hasClients,
  isChanging,
  LabError,
  loadNeeds,
  Memory,
  plainVectors,
  type RunConfig,
  resolveInputFormat,
  usesCompressor,
} from '../../engine/index.ts'
import { listGatherSteps } from '../../p2p/index.ts'

/** Bytes that a simulation on the CPU needs. */
export interface MemoryNeeds {
  all: number
  /** what the thread that needs most has in the memory of WebAssembly, and the limit of that */
  inKernels: number
  mostInKernels: number
  /** what is under way while all workers send to each other */
  underWay: number
}

const MIB = 2 ** 20
const PROGRAM_BYTES = 130 * MIB
const THREAD_BYTES = 50 * MIB
/** Everything of a worker that does not grow with its model. */
const WORKER_BYTES = 0.5 * MIB
/**
 * Vectors on the host for each one that all workers average to evaluate: their own, the mean, and
 * what is sent to compute it, until it is collected as garbage.
 */
const VECTORS_PER_MEAN = 5
/** The same for each worker that plays clients: a sum in float64, and what a client adds to it. */
const VECTORS_PER_SUM = 5

async function memoryNeeds(config: RunConfig, threads: number): Promise<MemoryNeeds> {
  const { workers, batchSize, trainImages, testImages } = config
  const { plannedBytes, MAX_KERNEL_BYTES } = await loadNeeds()
  const images = resolveInputFormat(config)
  const model = buildTrainedModel({ ...config, ...images })
  const vector = 4 * model.size
  const imageBytes = images.imageShape.reduce((product, size) => product * size, 1)
  const { kept, evaluated } = vectorsOf(config)
  const inKernels =
    Math.ceil(workers / threads) * (kept + 1) * vector + 2 * vector + plannedBytes(model, batchSize)
  const underWay = averagesOverAll(config) ? bytesUnderWay(config, vector) : 0
  const perWorker = WORKER_BYTES + VECTORS_PER_MEAN * evaluated * vector
  const clients = hasClients(config) ? ofClients(config, vector) : null
  const data = ((clients ? threads : 1) * trainImages + threads * testImages) * imageBytes
  const all =
    PROGRAM_BYTES +
    threads * THREAD_BYTES +
    threads * inKernels +
    workers * perWorker +
    underWay +
    data +
    (clients?.kept ?? 0) +
    workers * (clients?.sums ?? 0)
  return { all, inKernels, mostInKernels: MAX_KERNEL_BYTES, underWay }
}

/**
 * What clients keep until they take part again, and what a worker needs to add up what they send.
 */
function ofClients(
  { algorithm, clients, clientsPerRound, steps }: RunConfig,
  vector: number,
): { kept: number; sums: number } {
  const { keptByClients = [] } = findAlgorithm(algorithm) ?? {}
  return {
    kept: keptByClients.length * Math.min(clients, clientsPerRound * steps) * vector,
    sums: VECTORS_PER_SUM * vector,
  }
}

/** What a machine has, in bytes. */
export interface MachineMemory {
  /** all of it, or what a container may have */
  total: number
  /** what programs do not use now, as far as the system says */
  free: number
}

/**
 * What a run needs is an estimate. It begins although it seems to need up to this many times all
 * memory.
 */
const DOUBT = 1.5

/**
 * Says what a simulation on the CPU will need, and what would help if that is not free. Systems
 * count free memory in their own ways, so only a run that cannot fit is refused.
 * @param machine null if nobody says
 * @throws LabError `backend` if the machine, or a thread in WebAssembly, can never have as much
 */
export async function memoryLine(
  config: RunConfig,
  threads: number,
  machine: MachineMemory | null,
): Promise<string> {
  const { all, inKernels, mostInKernels, underWay } = await memoryNeeds(config, threads)
  const { keptByClients } = findAlgorithm(config.algorithm) ?? {}
  const keeps =
    hasClients(config) && keptByClients
      ? 'an algorithm whose clients keep nothing, such as fedavg, '
      : ''
  const fewer = `${keeps}fewer workers than ${config.workers}, or a smaller model than ${config.model}`
  const refuse = (need: string, helps: string) => {
    throw new MemoryRefusal('backend', `memory: this run needs about ${need}. What helps: ${helps}`)
  }
  if (inKernels > mostInKernels)
    refuse(
      `${gigabytes(inKernels)} in a thread, and WebAssembly has at most ${gigabytes(mostInKernels)}`,
      `more threads, ${fewer}`,
    )
  const needs = `${gigabytes(all)} of memory`
  if (!machine) return `this run needs about ${needs}`
  const { total, free } = machine
  if (all <= free) return `this run needs about ${needs}; ${gigabytes(free)} are free`
  const gathers = underWay > all / 3 && config.aggregation === 'all-gather'
  const helps = `${gathers ? 'aggregation server, which gives the same numbers, ' : ''}${fewer}`
  if (all > DOUBT * total) refuse(`${needs}, and this machine has ${gigabytes(total)}`, helps)
  return `this run needs about ${needs}, and ${gigabytes(free)} are free. What helps if that is too little: ${helps}`
}

const gigabytes = (bytes: number): string => `${(bytes / 1e9).toPrecision(2)} GB`

/**
 * Counts the vectors that the algorithm keeps for each worker, with its model, and those that
 * evaluations average.
 */
function vectorsOf(config: RunConfig): { kept: number; evaluated: number } {
  const { id, ...hyperparameters } = config.algorithm
  let count = 0
  const space = {
    size: 1,
    zeros() {
      count++
      return plainVectors(1).zeros()
    },
  }
  const memory = new Memory(space)
  const place = { size: 1, seed: config.seed, worker: 0 }
  const definition = findAlgorithm(id)
  const algorithm =
    definition &&
    getAlgorithmWithCompression(config).create(hyperparameters, {
      model: memory.vector('model'),
      memory,
      ...compressorsOf(config, place),
      optimizer: config.optimizer,
      weightDecay: config.weightDecay,
      isGraphChanging: isChanging(config.topology) || config.participation < 1,
    })
  return {
    kept: count,
    evaluated: [algorithm?.model, algorithm?.evaluationPoint, algorithm?.correction].filter(Boolean)
      .length,
  }
}

const averagesOverAll = ({ algorithm, workers }: RunConfig): boolean =>
  workers > 1 && findAlgorithm(algorithm)?.partners === 'everybody'

/**
 * In a gathering, workers forward what they have received, and each frame with it is a copy.
 * Otherwise everybody sends its own vector.
 */
function bytesUnderWay(config: RunConfig, vector: number): number {
  const { workers, aggregation, float16 } = config
  const sent = vector * (usesCompressor(config) ? shareSent(config) : float16 ? 0.5 : 1)
  const copies =
    aggregation === 'all-gather'
      ? listGatherSteps(workers).reduce((sum, { parts }) => sum + parts, 0)
      : 2
  return workers * copies * sent
}

/** How much of a vector a compressed message is. */
function shareSent({ compressor }: RunConfig): number {
  if ('ratio' in compressor) return Math.min(1, 2 * Number(compressor.ratio))
  return { byte: 1 / 4, sign: 1 / 32 }[compressor.id as string] ?? 1
}

/** A run is too large for this machine. */
export class MemoryRefusal extends LabError {}
