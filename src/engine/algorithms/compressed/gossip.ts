/*
 * Wraps an algorithm that gossips, so that each `mix` sends compressed messages. The wrapper
 * preserves the sum of each vector over all workers, so gradient trackers stay valid.
 *
 * A public copy is the version of a worker's vector that its neighbors can rebuild from its
 * messages (public-copies.ts). W is the mixing matrix, and gamma the consensus step size.
 */

import type { Message, VectorKind } from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import type { CompressorConfig } from '../../compression/index.ts'
import { createQuantizer } from '../../compression/quantizer.ts'
import type {
  Algorithm,
  AlgorithmDefinition,
  AlgorithmParts,
  RosterChangeContext,
  StepContext,
} from '../types.ts'
import { createMixedCopies, createSeparateCopies } from './public-copies.ts'

export interface GossipSettings {
  consensusStepSize: number
  compressor: CompressorConfig
  valueBits?: number
}

/**
 * Returns gamma: the run's setting, or an automatic value if the setting is 0. Public copies lag
 * behind by about 1 / ratio rounds, or a third of that if the largest changes are sent first (all
 * sparsifiers but `block`). With a gamma above 1 / lag, gossip overshoots.
 */
function chooseConsensusStepSize({ consensusStepSize, compressor }: GossipSettings): number {
  if (consensusStepSize > 0) return consensusStepSize
  return 'ratio' in compressor
    ? Math.min(1, (compressor.id === 'block' ? 1 : 3) * compressor.ratio)
    : 1
}

/**
 * If all workers take nearly the same steps, one bit for each change of the model is enough beside
 * a quantized tracker.
 */
export const gossipsModelSigns = (
  { hasCloseModels }: AlgorithmDefinition,
  { compressor, valueBits = 32 }: GossipSettings,
): boolean => Boolean(hasCloseModels) && compressor.id === 'identity' && valueBits <= 4

export function withCompressedGossip(
  algorithm: Algorithm,
  definition: AlgorithmDefinition,
  parts: AlgorithmParts,
  run: GossipSettings,
): Algorithm {
  const gamma = chooseConsensusStepSize(run)
  const sendsOneMessage = !parts.isGraphChanging
  const sendsSigns = sendsOneMessage && gossipsModelSigns(definition, run)
  const createVectorGossip = (kind: VectorKind): VectorGossip => {
    if (kind === 'tracker' && !parts.isGraphChanging) return createErrorFeedbackGossip(parts, gamma)
    return createCopiesGossip(parts, gamma, kind, kind === 'model' ? algorithm.model : undefined)
  }
  const gossips = (definition.compressible ?? []).map((kind) => ({
    kind,
    compressor: kind === 'model' && sendsSigns ? createQuantizer(1) : parts.compressor,
    ...createVectorGossip(kind),
  }))
  return {
    ...algorithm,
    writeCopiesPull: gossips.find(({ kind }) => kind === 'model')?.writeCopiesPull,
    step: (context) =>
      algorithm.step({
        ...context,
        async mix(vectors) {
          const transfers = gossips.flatMap((gossip) => {
            const vector = vectors[gossip.kind]
            return vector ? [{ ...gossip, vector }] : []
          })
          const rounds = sendsOneMessage ? [transfers] : transfers.map((transfer) => [transfer])
          for (const round of rounds) {
            // All compressions start before any is awaited, so that a GPU needs only one read-back.
            const sentMessages = await Promise.all(
              round.map(({ compressor, prepareMessage, vector }) =>
                compressor.compress(prepareMessage(vector), context.step),
              ),
            )
            const mixed = parts.isGraphChanging
              ? []
              : await context.mixMessages(
                  sentMessages,
                  round.map(({ kind }) => kind),
                )
            for (const [k, { applyRound, vector }] of round.entries())
              await applyRound(vector, sentMessages[k], mixed[k], context)
          }
          if (vectors.model) await context.mixSideData?.()
        },
      }),
    async onRosterChange(context) {
      await algorithm.onRosterChange(context)
      for (const { restart } of gossips) await restart(context)
    },
  }
}

/** How one kind of vector is gossiped. */
interface VectorGossip extends Pick<Algorithm, 'writeCopiesPull'> {
  prepareMessage(vector: Vector): Vector
  /**
   * Updates the vector after the round.
   * @param mixed the messages of all workers, mixed by W. On a time-varying graph there is none,
   * and this function does the round itself.
   */
  applyRound(vector: Vector, sentMessage: Message, mixed: Message, context: StepContext): unknown
  restart(context: RosterChangeContext): unknown
}

/**
 * Gossips a vector by sending its difference from its public copy, as in CHOCO-SGD.
 * @param start the initial value of the copies; default zero
 */
function createCopiesGossip(
  { memory, isGraphChanging }: AlgorithmParts,
  gamma: number,
  kind: VectorKind,
  start?: Vector,
): VectorGossip {
  const scratch = memory.scratch()
  const fixedGraphCopies = isGraphChanging ? null : createMixedCopies(memory, ` of ${kind}`, start)
  const copies = fixedGraphCopies ?? createSeparateCopies(memory, ` of ${kind}`, start)
  return {
    writeCopiesPull: copies.writePull,
    prepareMessage: (vector) => scratch.set(vector).add(-1, copies.ownCopy),
    applyRound(vector, sentMessage, mixed, context) {
      if (!fixedGraphCopies) return copies.gossip(vector, gamma, sentMessage, context, kind)
      fixedGraphCopies.addIncrements(sentMessage, mixed)
      return fixedGraphCopies.pull(vector, gamma)
    },
    async restart(context) {
      const commonStart = start ? scratch.set(start) : scratch.zero()
      if (start) await context.makeEqualOnAllWorkers({ residual: commonStart })
      copies.restart(commonStart)
    },
  }
}

/**
 * Gossips a gradient tracker v. A tracker changes entirely with each batch, so a public copy of its
 * last value is useless. Its sum over the steps changes slowly, and is what moves the model. If the
 * graph is fixed, CHOCO-SGD's gossip on that sum equals error feedback on the tracker:
 *
 *     e = e + v,   c = compress(e),   e = e - c,   v = v + gamma (mix(c) - c)
 */
function createErrorFeedbackGossip({ memory }: AlgorithmParts, gamma: number): VectorGossip {
  const residual = memory.vector('residual of tracker')
  return {
    prepareMessage: (vector) => residual.add(1, vector),
    applyRound(vector, sentMessage, mixed) {
      residual.addMessage(-1, sentMessage)
      vector.addMessage(gamma, mixed).addMessage(-gamma, sentMessage)
    },
    restart: () => residual.zero(),
  }
}
