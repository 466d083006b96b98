/*
 * Compression beneath an algorithm that gossips. It preserves the sum of each vector over all
 * workers, so trackers stay valid.
 */

import type { Message, VectorKind } from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import type { CompressorConfig } from '../../compression/index.ts'
import { quantizer } from '../../compression/quantizer.ts'
import type {
  Algorithm,
  AlgorithmDefinition,
  AlgorithmParts,
  SettlingContext,
  StepContext,
} from '../types.ts'
import { mixedCopies, separateCopies } from './public-copies.ts'

export interface GossipSettings {
  consensusStepSize: number
  compressor: CompressorConfig
  valueBits?: number
  gossipsInOneMessage: boolean
  quantizesModelsToSigns: boolean
}

/**
 * Public copies lag behind by about 1 / ratio rounds, or a third of that if the largest changes go
 * first. Longer steps than this overshoot.
 */
function stepSizeOf({ consensusStepSize, compressor }: GossipSettings): number {
  if (consensusStepSize > 0) return consensusStepSize
  return 'ratio' in compressor
    ? Math.min(1, (compressor.id === 'block' ? 1 : 3) * compressor.ratio)
    : 1
}

export function compressedGossip(
  algorithm: Algorithm,
  definition: AlgorithmDefinition,
  parts: AlgorithmParts,
  run: GossipSettings,
): Algorithm {
  const { valueBits = 32, quantizesModelsToSigns } = run
  const gamma = stepSizeOf(run)
  const isTogether = run.gossipsInOneMessage && !parts.isGraphChanging
  const sendsSigns =
    quantizesModelsToSigns &&
    isTogether &&
    definition.hasCloseModels &&
    run.compressor.id === 'identity' &&
    valueBits <= 4
  const all = (definition.compressible ?? []).map((kind) => ({
    kind,
    compressor: kind === 'model' && sendsSigns ? quantizer(1) : parts.compressor,
    ...(kind === 'tracker' && !parts.isGraphChanging
      ? withErrorFeedback(parts, gamma)
      : overPublicCopies(parts, gamma, kind, kind === 'model' ? algorithm.model : undefined)),
  }))
  return {
    ...algorithm,
    pullOfCopies: all.find(({ kind }) => kind === 'model')?.pullOfCopies,
    step: (context) =>
      algorithm.step({
        ...context,
        async mix(vectors) {
          const due = all.flatMap((gossip) =>
            [vectors[gossip.kind] ?? []].flat().map((vector) => ({ ...gossip, vector })),
          )
          for (const round of isTogether ? [due] : due.map((one) => [one])) {
            // All are begun before any is awaited, so that a GPU has one read-back.
            const sent = await Promise.all(
              round.map(({ compressor, toSend, vector }) =>
                compressor.compress(toSend(vector), context.step),
              ),
            )
            const mixed = parts.isGraphChanging
              ? []
              : await context.mixMessages(
                  sent,
                  round.map(({ kind }) => kind),
                )
            for (const [k, { take, vector }] of round.entries())
              await take(vector, sent[k], mixed[k], context)
          }
          await context.mixSideData?.()
        },
      }),
    async onRosterChange(context) {
      await algorithm.onRosterChange(context)
      for (const { restart } of all) await restart(context)
    },
  }
}

/** How one kind of vector is gossiped. */
interface Gossip extends Pick<Algorithm, 'pullOfCopies'> {
  toSend(vector: Vector): Vector
  /**
   * @param mixed what all have sent, mixed by W. On a changing graph there is none, and this does
   * the round itself
   */
  take(vector: Vector, sent: Message, mixed: Message, context: StepContext): unknown
  restart(context: SettlingContext): unknown
}

/**
 * Sends how a vector has changed, as in CHOCO-SGD (public-copies.ts).
 * @param start what the copies begin with; default zero
 */
function overPublicCopies(
  { memory, isGraphChanging }: AlgorithmParts,
  gamma: number,
  kind: VectorKind,
  start?: Vector,
): Gossip {
  const difference = memory.scratch()
  const fixed = isGraphChanging ? null : mixedCopies(memory, ` of ${kind}`, start)
  const copies = fixed ?? separateCopies(memory, ` of ${kind}`, start)
  return {
    pullOfCopies: copies.writePull,
    toSend: (vector) => difference.set(vector).add(-1, copies.own),
    take(vector, sent, mixed, context) {
      fixed?.grow(sent, mixed)
      return fixed ? fixed.pull(vector, gamma) : copies.gossip(vector, gamma, sent, context, kind)
    },
    async restart(context) {
      if (start) await context.makeCommon({ residual: difference.set(start) })
      else difference.zero()
      copies.restart(difference)
    },
  }
}

/**
 * A tracker changes entirely with each batch, so a copy of the last one says nothing. Its sum over
 * the steps changes slowly, and is what moves the model. CHOCO's gossip on that sum is error
 * feedback on the tracker, if the graph is fixed:
 *
 *     e = e + v,   c = compress(e),   e = e - c,   v = v + gamma (mix(c) - c)
 */
function withErrorFeedback({ memory }: AlgorithmParts, gamma: number): Gossip {
  const residual = memory.vector('residual of tracker')
  return {
    toSend: (vector) => residual.add(1, vector),
    take(vector, sent, mixed) {
      residual.addMessage(-1, sent)
      vector.addMessage(gamma, mixed).addMessage(-gamma, sent)
    },
    restart: () => residual.zero(),
  }
}
