/*
 * Predicts a run's upload from its settings, so that a budget of megabytes can become a number of
 * steps before the run. Upload is the payload and framing that a worker sends for training, as the
 * mean over the workers. Where bytes depend on the data, the prediction is on the high side.
 */

import { getModelPeriod, gossipsModelSigns } from '../algorithms/compressed/gossip.ts'
import { findAlgorithm, getEffectiveOptimizer } from '../algorithms/index.ts'
import { listTransfers } from '../algorithms/transfers.ts'
import type { AlgorithmDefinition, Transfer } from '../algorithms/types.ts'
import type { VectorKind } from '../base/message.ts'
import { sum } from '../base/sums.ts'
import { type CompressorConfig, resolveResetCompressor } from '../compression/index.ts'
import { predictMessageBytes } from '../compression/message-size.ts'
import type { ValueBits } from '../compression/quantizer.ts'
import { getVectorShape, type VectorShape } from '../compression/types.ts'
import { getSharedPart, withGroups } from '../models/groups.ts'
import { hasSecureAggregation } from '../protection/privacy.ts'
import { buildGraph, isTimeVarying } from '../topology/graphs.ts'
import { resolveTopology } from '../topology/own-graph.ts'
import { usesClientSampling } from './fields/clients.ts'
import type { RunConfig } from './fields/index.ts'
import { buildBaseModel } from './fields/model.ts'

/** The headers of a frame and of its first chunk, and of each array in it (p2p/wire). */
const FRAME_BYTES = 48
const ARRAY_BYTES = 18
/** Each further chunk of 64 KiB has a header of 16 bytes. */
const CHUNK_FACTOR = 1 + 16 / 65_536
/** The second moments of patches of 2 x 2 pixels, from which workers compute the whitening. */
const WHITENING_BYTES = 4 * 12 * 13
/** The rounds of a time-varying topology over which the number of neighbors is averaged. */
const SAMPLED_ROUNDS = 12

/** An array as it is sent. Without a compressor, it is dense. */
interface SentArray {
  shape: VectorShape
  /** It is sent in one of this many frames; default 1. */
  period?: number
  compressor?: CompressorConfig
  bits: ValueBits
}

/**
 * Returns a function from a number of steps to the upload until then.
 * @throws LabError if the run's model or topology does not exist
 */
export function createUploadPredictor(run: RunConfig): (steps: number) => number {
  const definition = findAlgorithm(run.algorithm) as AlgorithmDefinition
  const model = getSharedPart(withGroups(buildBaseModel(run), run))
  const shape = getVectorShape(model)
  const state: SentArray = { shape: { size: model.stateSize }, bits: 32 }
  const costs = listTransfers(definition, run.algorithm).map((transfer) => {
    const frames = listFrames(run, definition, transfer, shape, state)
    const countBytes = transfer.method === 'mix' ? countMixBytes : countAverageBytes
    return { period: transfer.period, bytes: sum(frames.map((arrays) => countBytes(run, arrays))) }
  })
  // Calibration sends BatchNorm's sums once, as 8-byte integers, in two hops.
  const calibrationBytes = run.calibrationImages > 0 ? 2 * 8 * model.stateSize : 0
  const onceBytes = calibrationBytes + (run.whitening ? (run.workers - 1) * WHITENING_BYTES : 0)
  return (steps) =>
    onceBytes + sum(costs.map(({ period, bytes }) => Math.floor(steps / period) * bytes))
}

/** A vector of a transfer, with the arrays as which it travels. */
interface SentVector {
  name?: string
  role: string
  scheme: string
  arrays: Omit<SentArray, 'shape'>[]
}

function listSentVectors(
  run: RunConfig,
  definition: AlgorithmDefinition,
  { method, vectors, names, messages, isReset }: Transfer,
): SentVector[] {
  const compressor = isReset ? resolveResetCompressor(run) : run.compressor
  const message = { compressor, bits: run.valueBits }
  const signs = { compressor: { id: 'identity' }, bits: 1 } as const
  const isCompressed =
    run.compressUpdates && (method === 'mix' || definition.partners === 'everybody')
  const chooseScheme = (kind: VectorKind): Pick<SentVector, 'scheme' | 'arrays'> => {
    if (!isCompressed) return { scheme: 'dense', arrays: [{ bits: run.float16 ? 16 : 32 }] }
    const hasCopies = method === 'mix' && (kind !== 'tracker' || isTimeVarying(run.topology))
    const scheme = hasCopies ? 'public copies' : 'error feedback'
    if (kind !== 'model' || method !== 'mix' || !gossipsModelSigns(definition, run))
      return { scheme, arrays: compressor.id === 'low-rank' ? [message, signs] : [message] }
    const period = vectors.includes('tracker') ? getModelPeriod(run) : 1
    return { scheme, arrays: [{ ...signs, period }] }
  }
  const ownMessage = { role: 'message', scheme: 'compressed by the algorithm', arrays: [message] }
  return [
    ...new Array<SentVector>(messages).fill(ownMessage),
    ...vectors.map((kind, i) => ({
      name: names?.[i],
      role: kind === 'model' || kind === 'tracker' ? kind : 'plain',
      ...chooseScheme(kind),
    })),
  ]
}

/** Returns a line for each vector that a worker sends, with its role, bits and scheme. */
export function describeSentVectors(run: RunConfig): string[] {
  const definition = findAlgorithm(run.algorithm) as AlgorithmDefinition
  const describeArray = ({ compressor, bits }: SentVector['arrays'][number]) => {
    const id = compressor?.id ?? 'identity'
    const width = hasSecureAggregation(run) ? 64 : ({ byte: 8, sign: 1 }[id as string] ?? bits)
    if (id === 'low-rank') return id
    return `${width} bit${width === 1 ? '' : 's'}${id === 'identity' ? '' : ` with ${id}`}`
  }
  return listTransfers(definition, run.algorithm).flatMap((transfer) =>
    listSentVectors(run, definition, transfer).map(
      ({ name = 'a vector', role, scheme, arrays }) => {
        const period = transfer.period * (arrays[0].period ?? 1)
        const when = usesClientSampling(run) ? 'round' : period === 1 ? 'step' : `${period} steps`
        const verb = transfer.method === 'mix' ? 'mixes' : 'averages'
        return `${verb} ${name} every ${when}: role ${role}, ${arrays.map(describeArray).join(' and ')}, ${scheme}`
      },
    ),
  )
}

/** Lists the frames of a transfer, each with its arrays. `state` is BatchNorm's statistics. */
function listFrames(
  run: RunConfig,
  definition: AlgorithmDefinition,
  transfer: Transfer,
  shape: SentArray['shape'],
  state: SentArray,
): SentArray[][] {
  const arrays = listSentVectors(run, definition, transfer)
    .flatMap((vector) => vector.arrays)
    .map((array) => ({ ...array, shape }))
  const compressed = arrays.filter(({ compressor }) => compressor)
  const dense: SentArray[] = arrays.filter(({ compressor }) => !compressor)
  const { method, vectors } = transfer
  // The state travels with a dense model. Otherwise it is sent alone, unless it is calibrated.
  const hasState = state.shape.size > 0
  const hasModel = vectors.includes('model')
  const needsState = hasModel || (definition.commonModel && getEffectiveOptimizer(run).id !== 'sgd')
  const sendsState = (hasModel && dense.length > 0) || (needsState && run.calibrationImages === 0)
  if (hasState && sendsState) dense.push(state)
  const compressedFrames = method === 'mix' ? [compressed] : compressed.map((array) => [array])
  return [dense, ...compressedFrames].filter((arrays) => arrays.length > 0)
}

const countArrayBytes = ({ shape, compressor, bits, period = 1 }: SentArray) =>
  (compressor ? predictMessageBytes(compressor, shape, bits) : (shape.size * bits) / 8) / period

const countFrameBytes = (arrayBytes: readonly number[]) =>
  FRAME_BYTES + ARRAY_BYTES * arrayBytes.length + CHUNK_FACTOR * sum(arrayBytes)

function countMixBytes(run: RunConfig, arrays: readonly SentArray[]): number {
  const { workers, seed } = run
  const linkCounts = Array.from(
    { length: SAMPLED_ROUNDS },
    (_, round) => buildGraph(resolveTopology(run), workers, { seed, round }).flat().length,
  )
  const meanDegree = sum(linkCounts) / SAMPLED_ROUNDS / workers
  return meanDegree * countFrameBytes(arrays.map(countArrayBytes))
}

function countAverageBytes(run: RunConfig, arrays: readonly SentArray[]): number {
  const { workers } = run
  const others = workers - 1
  const sizes = arrays.map(({ shape }) => shape.size)
  const countSlices = (bytesPerValue: number) =>
    others * countFrameBytes(sizes.map((size) => (bytesPerValue * size) / workers))
  // Masked slices have 8 bytes a value, and take more hops among many workers (p2p/exchange/slices.ts).
  if (hasSecureAggregation(run))
    return (1 + Number(workers > 8) + Number(workers > 64)) * countSlices(8) + countSlices(4)
  const frameBytes = countFrameBytes(arrays.map(countArrayBytes))
  const isDense = arrays.every(
    ({ compressor, bits }) => !compressor || (compressor.id === 'identity' && bits === 32),
  )
  if (run.aggregation === 'ring' && isDense)
    return 2 * countSlices(countArrayBytes(arrays[0]) / sizes[0])
  if (run.aggregation !== 'server') return others * frameBytes
  const answerBytes = arrays.map(({ shape, compressor }) =>
    compressor ? predictMessageBytes(compressor, shape, 32, workers) : 4 * shape.size,
  )
  const isAnswerCompressed = run.compressDownlink && arrays[0].compressor
  return (
    (others / workers) *
    (frameBytes + (isAnswerCompressed ? frameBytes : countFrameBytes(answerBytes)))
  )
}
