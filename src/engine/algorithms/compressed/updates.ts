/*
 * Adds compression to an algorithm that has none of its own. Each function wraps a running
 * algorithm and changes what its rounds send. The algorithm's update rule stays as it is.
 */

import type { Message, VectorKind } from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts, StepContext } from '../types.ts'
import { type GossipSettings, withCompressedGossip } from './gossip.ts'

/** The settings of a run that turn compression on. */
export interface Compression extends GossipSettings {
  compressUpdates: boolean
  compressDownlink: boolean
}

/**
 * Whether a server can compress the means that it sends back. The algorithm must add every mean to
 * one common sum, so that a residual is only delayed, and never lost.
 */
export const canCompressDownlink = ({
  id,
  partners,
  compressorCount,
  compressible,
}: AlgorithmDefinition): boolean =>
  partners === 'everybody' &&
  (compressible !== undefined || (compressorCount === 1 && id !== 'own-rule'))

/** Returns an algorithm with the compression that a run asks for. */
export function withCompression(
  definition: AlgorithmDefinition,
  run: Compression,
): AlgorithmDefinition {
  if (!run.compressUpdates && !run.compressDownlink) return definition
  return {
    ...definition,
    denseDown: false,
    create(hyperparameters, parts) {
      const uncompressed = definition.create(hyperparameters, parts)
      const kinds = definition.compressible ?? []
      if (definition.partners === 'neighbors')
        return withCompressedGossip(uncompressed, definition, parts, run)
      const algorithm = run.compressUpdates
        ? withCompressedAverages(uncompressed, kinds, parts)
        : uncompressed
      return run.compressDownlink ? withCompressedDownlink(algorithm, parts) : algorithm
    },
  }
}

/**
 * Workers send the difference between their model and the last common model, with error feedback
 * (Basu et al. 2019, Qsparse-local-SGD). Other vectors are sent whole, also with error feedback.
 *
 *     e = e + x - x_start,   c = compress(e),   e = e - c,   x = x_start + average(c)
 */
function withCompressedAverages(
  algorithm: Algorithm,
  kinds: readonly VectorKind[],
  { memory, compressor }: AlgorithmParts,
): Algorithm {
  const residuals = kinds.map((kind) => ({
    kind,
    residual: memory.vector(`uplink residual of ${kind}`),
  }))
  const commonModel = memory.scratch().set(algorithm.model)
  const update = memory.scratch()
  return {
    ...algorithm,
    async step(context) {
      let hasAveraged = false
      const average: StepContext['average'] = async (vectors, numbers) => {
        const weight = (vectors.model && (await context.averageSideData?.(numbers))) ?? 1
        for (const { kind, residual } of residuals) {
          const vector = vectors[kind]
          if (!vector) continue
          update.set(vector)
          if (kind === 'model') update.add(-1, commonModel)
          const sentMessage = await compressor.compress(
            update.scale(weight).add(1, residual),
            context.step,
          )
          const mean = await context.averageMessage(sentMessage, { kind })
          // The residual changes only after the exchange has succeeded. After an interrupted
          // exchange, the update is still in the model, and would count twice if it were in the
          // residual too.
          if (context.participation?.includesThisWorker !== false)
            residual.set(update).addMessage(-1, sentMessage)
          if (kind === 'model') vector.set(commonModel)
          else vector.zero()
          vector.addMessage(1, mean)
        }
        hasAveraged = true
      }
      await algorithm.step({ ...context, average })
      if (hasAveraged) commonModel.set(algorithm.model)
    },
    async onRosterChange(context) {
      await context.makeEqualOnAllWorkers({ model: algorithm.model })
      await algorithm.onRosterChange(context)
      commonModel.set(algorithm.model)
    },
  }
}

/**
 * The server compresses the mean too, and keeps what it has not sent for later rounds (Tang et al.
 * 2019, DoubleSqueeze).
 *
 *     r = r + average(c),   answer = compress(r),   r = r - answer
 */
function withCompressedDownlink(
  algorithm: Algorithm,
  { memory, compressor }: AlgorithmParts,
): Algorithm {
  // Only the server needs the residuals, so each is created when the server first answers with its
  // kind.
  const residualKinds = memory.value<VectorKind[]>('kinds of the downlink', [])
  const toResidualName = (kind: VectorKind) => `downlink residual of ${kind}`
  const compressMean = async (
    mean: Message,
    step: number,
    messageKind: VectorKind = 'residual',
  ) => {
    // Stored checkpoints keep the residual of models under the kind `residual`.
    const kind = messageKind === 'model' ? 'residual' : messageKind
    if (!residualKinds.value.includes(kind)) residualKinds.value = [...residualKinds.value, kind]
    const residual: Vector =
      memory.findVector(toResidualName(kind)) ?? memory.vector(toResidualName(kind))
    const sentMessage = await compressor.compress(residual.addMessage(1, mean), step)
    residual.addMessage(-1, sentMessage)
    return sentMessage
  }
  return {
    ...algorithm,
    step: (context) =>
      algorithm.step({
        ...context,
        averageMessage: (message, options) =>
          context.averageMessage(message, {
            ...options,
            answer: (mean) => compressMean(mean, context.step, options?.kind),
          }),
      }),
    // After workers have joined or left, another worker may be the server. The residuals are
    // dropped, because the algorithm restores the common state without them.
    onRosterChange(context) {
      for (const kind of residualKinds.value) memory.deleteVector(toResidualName(kind))
      return algorithm.onRosterChange(context)
    },
  }
}
