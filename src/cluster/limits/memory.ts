/*
 * Estimates how much memory a simulation will need, before it begins. Most of it is vectors as long
 * as the model: those that every worker keeps, and those that are in flight during an exchange.
 * docs/results/memory.csv compares the estimate with measurements.
 */

import {
  buildTrainedModel,
  createPlainVectorSpace,
  createWorkerCompressors,
  findAlgorithm,
  getAlgorithmWithCompression,
  isTimeVarying,
  LabError,
  loadPlanBytes,
  Memory,
  type RunConfig,
  resolveInputFormat,
  usesClientSampling,
  usesCompressor,
} from '../../engine/index.ts'
import { listGatherSteps } from '../../p2p/index.ts'

/** Bytes that a simulation on the CPU needs. */
interface MemoryNeeds {
  totalBytes: number
  /** The largest use of WebAssembly memory in one thread. */
  wasmBytes: number
  /** The limit of a thread's WebAssembly memory. */
  maxWasmBytes: number
  /** The messages in flight while all workers send to each other. */
  inFlightBytes: number
}

const MIB = 2 ** 20
const PROGRAM_BYTES = 130 * MIB
const THREAD_BYTES = 50 * MIB
/** Everything of a worker that does not grow with its model. */
const WORKER_BYTES = 0.5 * MIB
/**
 * The copies outside of WebAssembly of each vector that is averaged for an evaluation: the worker's
 * own, the mean, and the messages that compute it, until they are garbage collected.
 */
const COPIES_PER_AVERAGED_VECTOR = 5
/**
 * The copies that a worker needs to add up the updates of simulated clients: a sum in float64, and
 * a client's update.
 */
const VECTORS_FOR_CLIENT_SUM = 5

async function estimateMemory(config: RunConfig, threads: number): Promise<MemoryNeeds> {
  const { workers, batchSize, trainImages, testImages } = config
  const { countPlanBytes, MAX_WASM_MEMORY_BYTES: maxWasmBytes } = await loadPlanBytes()
  const inputFormat = resolveInputFormat(config)
  const model = buildTrainedModel({ ...config, ...inputFormat })
  const vectorBytes = Float32Array.BYTES_PER_ELEMENT * model.size
  const imageBytes = inputFormat.imageShape.reduce((product, size) => product * size, 1)
  const { keptVectors, evaluatedVectors } = countAlgorithmVectors(config)
  // Each worker also has a gradient. Each thread has two more vectors, and the buffers of one
  // forward and backward pass (`countPlanBytes`).
  const wasmBytes =
    Math.ceil(workers / threads) * (keptVectors + 1) * vectorBytes +
    2 * vectorBytes +
    countPlanBytes(model, batchSize)
  const inFlightBytes = usesGlobalAverage(config) ? estimateInFlightBytes(config, vectorBytes) : 0
  const bytesPerWorker = WORKER_BYTES + COPIES_PER_AVERAGED_VECTOR * evaluatedVectors * vectorBytes
  const clientBytes = usesClientSampling(config) ? estimateClientBytes(config, vectorBytes) : null
  // With simulated clients, every thread has all training images. Otherwise the threads divide
  // them.
  const dataBytes = ((clientBytes ? threads : 1) * trainImages + threads * testImages) * imageBytes
  const totalBytes =
    PROGRAM_BYTES +
    threads * THREAD_BYTES +
    threads * wasmBytes +
    workers * bytesPerWorker +
    inFlightBytes +
    dataBytes +
    (clientBytes?.allStates ?? 0) +
    workers * (clientBytes?.sumsPerWorker ?? 0)
  return { totalBytes, wasmBytes, maxWasmBytes, inFlightBytes }
}

/**
 * Returns the bytes that all clients keep between their rounds, and those that one worker needs to
 * sum their updates.
 */
function estimateClientBytes(
  { algorithm, clients, clientsPerRound, steps }: RunConfig,
  vectorBytes: number,
): { allStates: number; sumsPerWorker: number } {
  const { keptByClients = [] } = findAlgorithm(algorithm) ?? {}
  return {
    allStates: keptByClients.length * Math.min(clients, clientsPerRound * steps) * vectorBytes,
    sumsPerWorker: VECTORS_FOR_CLIENT_SUM * vectorBytes,
  }
}

/** A machine's memory, in bytes. */
export interface MachineMemory {
  /** All of the memory, or the limit of a container. */
  total: number
  /** The unused memory, as far as the system reports it. */
  free: number
}

/**
 * The need is only an estimate, so a run is refused only if it exceeds all memory by this factor.
 */
const REFUSAL_FACTOR = 1.5

/**
 * Returns a sentence about the memory that a simulation on the CPU will need, and about what would
 * help if that is not free. Systems count free memory in their own ways, so only a run that cannot
 * fit is refused.
 * @param machine null if its memory is unknown
 * @throws LabError `backend` if the machine, or a thread's WebAssembly memory, is too small
 */
export async function checkMemory(
  config: RunConfig,
  threads: number,
  machine: MachineMemory | null,
): Promise<string> {
  const { totalBytes, wasmBytes, maxWasmBytes, inFlightBytes } = await estimateMemory(
    config,
    threads,
  )
  const { keptByClients } = findAlgorithm(config.algorithm) ?? {}
  const algorithmAdvice =
    usesClientSampling(config) && keptByClients
      ? 'an algorithm whose clients keep nothing, such as fedavg, '
      : ''
  const sizeAdvice = `${algorithmAdvice}fewer workers than ${config.workers}, or a smaller model than ${config.model}`
  const refuse = (requirement: string, advice: string) => {
    throw new NotEnoughMemoryError(
      'backend',
      `memory: this run needs about ${requirement}. What helps: ${advice}`,
    )
  }
  if (wasmBytes > maxWasmBytes)
    refuse(
      `${formatGigabytes(wasmBytes)} in a thread, and WebAssembly has at most ${formatGigabytes(maxWasmBytes)}`,
      `more threads, ${sizeAdvice}`,
    )
  const neededMemory = `${formatGigabytes(totalBytes)} of memory`
  if (!machine) return `this run needs about ${neededMemory}`
  const { total, free } = machine
  if (totalBytes <= free)
    return `this run needs about ${neededMemory}; ${formatGigabytes(free)} are free`
  const isAllGatherCostly = inFlightBytes > totalBytes / 3 && config.aggregation === 'all-gather'
  const advice = `${isAllGatherCostly ? 'aggregation server, which gives the same numbers, ' : ''}${sizeAdvice}`
  if (totalBytes > REFUSAL_FACTOR * total)
    refuse(`${neededMemory}, and this machine has ${formatGigabytes(total)}`, advice)
  return `this run needs about ${neededMemory}, and ${formatGigabytes(free)} are free. What helps if that is too little: ${advice}`
}

const formatGigabytes = (bytes: number): string => `${(bytes / 1e9).toPrecision(2)} GB`

/**
 * Counts the vectors that the algorithm keeps for each worker, with its model, and those that
 * evaluations average. For that, it creates the algorithm for a model with one parameter.
 */
function countAlgorithmVectors(config: RunConfig): {
  keptVectors: number
  evaluatedVectors: number
} {
  const { id, ...hyperparameters } = config.algorithm
  const memory = new Memory(createPlainVectorSpace(1))
  const compressorContext = { size: 1, seed: config.seed, worker: 0 }
  const definition = findAlgorithm(id)
  const algorithm =
    definition &&
    getAlgorithmWithCompression(config).create(hyperparameters, {
      model: memory.vector('model'),
      memory,
      ...createWorkerCompressors(config, compressorContext),
      optimizer: config.optimizer,
      weightDecay: config.weightDecay,
      isGraphChanging: isTimeVarying(config.topology) || config.participation < 1,
    })
  return {
    keptVectors: memory.vectorCount,
    evaluatedVectors: [algorithm?.model, algorithm?.evaluationPoint, algorithm?.correction].filter(
      Boolean,
    ).length,
  }
}

const usesGlobalAverage = ({ algorithm, workers }: RunConfig): boolean =>
  workers > 1 && findAlgorithm(algorithm)?.partners === 'everybody'

/**
 * Returns the bytes in flight during a global average. In an all-gather, workers forward what they
 * have received, and each frame is a copy. Otherwise every worker sends its own vector.
 */
function estimateInFlightBytes(config: RunConfig, vectorBytes: number): number {
  const { workers, aggregation, float16 } = config
  const denseRatio = float16 ? 0.5 : 1
  const messageBytes =
    vectorBytes * (usesCompressor(config) ? computeCompressionRatio(config) : denseRatio)
  const copies =
    aggregation === 'all-gather'
      ? listGatherSteps(workers).reduce((sum, { partCount }) => sum + partCount, 0)
      : 2
  return workers * copies * messageBytes
}

/**
 * Returns the size of a compressed message relative to the float32 vector. A sparse one has an
 * index for each value.
 */
function computeCompressionRatio({ compressor }: RunConfig): number {
  if ('ratio' in compressor) return Math.min(1, 2 * Number(compressor.ratio))
  return { byte: 1 / 4, sign: 1 / 32 }[compressor.id as string] ?? 1
}

/** Thrown if a run is too large for this machine. */
export class NotEnoughMemoryError extends LabError {}
