/*
 * Wraps an algorithm that gossips, so that each `mix` sends compressed messages. The wrapper
 * preserves the sum of each vector over all workers, so gradient trackers stay valid.
 *
 * A public copy is the version of a worker's vector that its neighbors can rebuild from its
 * messages (public-copies.ts). W is the mixing matrix, and gamma the consensus step size.
 */

import type { Message, VectorKind } from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import { createQuantizer } from '../../compression/identity.ts'
import type { CompressorConfig } from '../../compression/index.ts'
import type { Compressor } from '../../compression/types.ts'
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
  gossipMomentum?: number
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
 * a quantized tracker. But copies from signs lag behind, which makes gossip with momentum diverge.
 */
export const gossipsModelSigns = (
  { hasCloseModels }: AlgorithmDefinition,
  { compressor, valueBits = 32, gossipMomentum = 0 }: GossipSettings,
): boolean =>
  Boolean(hasCloseModels) &&
  gossipMomentum === 0 &&
  (compressor.id === 'low-rank' || (compressor.id === 'identity' && valueBits <= 4))

/** A model that is sent together with a tracker is sent in only one of this many steps. */
export const getModelPeriod = ({ compressor }: GossipSettings): number =>
  compressor.id === 'low-rank' ? compressor.modelPeriod : 1

/**
 * The share of a low-rank tracker that goes to the neighbors, which is 1 - W_ii on a ring. Any value
 * preserves the trackers' sum, and one near the true share keeps the most noise out of the step.
 */
const SENT_SHARE = 2 / 3

export function withCompressedGossip(
  algorithm: Algorithm,
  definition: AlgorithmDefinition,
  parts: AlgorithmParts,
  run: GossipSettings,
): Algorithm {
  const gamma = chooseConsensusStepSize(run)
  const sendsOneMessage = !parts.isGraphChanging
  const sendsSigns = sendsOneMessage && gossipsModelSigns(definition, run)
  const isLowRank = run.compressor.id === 'low-rank'
  const modelPeriod = getModelPeriod(run)
  const createVectorGossip = (kind: VectorKind): VectorGossip => {
    if (kind === 'tracker' && isLowRank)
      return createTrackerGossip(parts, [parts.compressor, createQuantizer(1)], gamma, SENT_SHARE)
    if (kind === 'tracker' && !parts.isGraphChanging)
      return createTrackerGossip(parts, [parts.compressor], gamma, 0)
    if (kind !== 'model') return createCopiesGossip(parts, gamma, kind)
    const compressor = sendsSigns ? createQuantizer(1) : parts.compressor
    return createCopiesGossip({ ...parts, compressor }, gamma, kind, algorithm.model)
  }
  const gossips = (definition.compressible ?? []).map((kind) => ({
    kind,
    ...createVectorGossip(kind),
  }))
  const { correction } = algorithm
  return {
    ...algorithm,
    writeCopiesPull: gossips.find(({ kind }) => kind === 'model')?.writeCopiesPull,
    correction:
      correction &&
      ((into) => {
        correction(into)
        for (const { addUnsent } of gossips) addUnsent?.(into)
      }),
    step: (context) =>
      algorithm.step({
        ...context,
        async mix(vectors) {
          const skipsModel = vectors.tracker && (context.step + 1) % modelPeriod !== 0
          const transfers = gossips.flatMap((gossip) => {
            const vector = vectors[gossip.kind]
            return vector && !(skipsModel && gossip.kind === 'model') ? [{ ...gossip, vector }] : []
          })
          const rounds = sendsOneMessage ? [transfers] : transfers.map((transfer) => [transfer])
          for (const round of rounds) {
            // All compressions start before any is awaited, so that a GPU needs only one read-back.
            const sent = await Promise.all(
              round.map(({ compress, vector }) => compress(vector, context.step)),
            )
            const kinds = round.flatMap(({ kind }, k) => sent[k].map(() => kind))
            const mixed = parts.isGraphChanging ? [] : await context.mixMessages(sent.flat(), kinds)
            for (const [k, { kind, applyRound, vector }] of round.entries()) {
              const ownMixed = mixed.filter((_, i) => kinds[i] === kind)
              await applyRound(vector, sent[k], ownMixed, context)
            }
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
  compress(vector: Vector, step: number): Promise<Message[]>
  /**
   * Updates the vector after the round.
   * @param mixed the messages of all workers, mixed by W. On a time-varying graph there are none,
   * and this function does the round itself.
   */
  applyRound(vector: Vector, sent: Message[], mixed: Message[], context: StepContext): unknown
  /** Adds what has left the vector, but has not been sent yet. */
  addUnsent?(into: Vector): unknown
  restart(context: RosterChangeContext): unknown
}

/**
 * Gossips a vector by sending its difference from its public copy, as in CHOCO-SGD.
 * @param start the initial value of the copies; default zero
 */
function createCopiesGossip(
  { memory, compressor, isGraphChanging }: AlgorithmParts,
  gamma: number,
  kind: VectorKind,
  start?: Vector,
): VectorGossip {
  const scratch = memory.scratch()
  const fixedGraphCopies = isGraphChanging ? null : createMixedCopies(memory, ` of ${kind}`, start)
  const copies = fixedGraphCopies ?? createSeparateCopies(memory, ` of ${kind}`, start)
  return {
    writeCopiesPull: copies.writePull,
    compress: async (vector, step) => [
      await compressor.compress(scratch.set(vector).add(-1, copies.ownCopy), step),
    ],
    applyRound(vector, [sentMessage], [mixed], context) {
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
 *     e = e + v,   c = compress(e),   e = e - c,   v = v + gamma (mix(c) - c - s (v - c))
 *
 * With s = 0, the whole error v - c stays in the tracker, and so enters the next step. With s above
 * 0, that share of it waits in e instead. Then v + gamma s e keeps its sum over the workers.
 * @param compressors each sends what those before it have left of e, and c is the sum of all
 */
function createTrackerGossip(
  { memory }: AlgorithmParts,
  compressors: readonly Compressor[],
  gamma: number,
  s: number,
): VectorGossip {
  const residual = memory.vector('residual of tracker')
  return {
    async compress(vector, step) {
      residual.add(1, vector)
      const messages: Message[] = []
      for (const compressor of compressors) {
        const message = await compressor.compress(residual, step)
        residual.addMessage(-1, message)
        messages.push(message)
      }
      return messages
    },
    applyRound(vector, sent, mixed) {
      vector.scale(1 - gamma * s)
      for (const [k, message] of sent.entries())
        vector.addMessage(gamma, mixed[k]).addMessage(-gamma * (1 - s), message)
    },
    addUnsent: (into) => into.add(gamma * s, residual),
    restart: () => residual.zero(),
  }
}
