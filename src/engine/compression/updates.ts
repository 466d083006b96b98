/*
 * Compression beneath an algorithm. Each function wraps a running algorithm and changes what its rounds send. The algorithm's own rule stays as it is.
 */

import type { Algorithm, AlgorithmDefinition, AlgorithmParts, SettlingContext, StepContext } from '../algorithms/types.ts'
import type { Vector } from '../base/vector.ts'
import type { VectorKind } from '../trainer/events.ts'
import type { CompressorConfig } from './index.ts'
import type { Message } from './message.ts'
import { mixedCopies, separateCopies } from './public-copies.ts'

/** The settings of a run that ask for it. */
export interface Compression {
  compressUpdates: boolean
  compressDownlink: boolean
  consensusStepSize: number
  compressor: CompressorConfig
}

/** Public copies lag behind by about 1 / ratio rounds, or a third of that if the largest changes go first. Longer steps than this overshoot. */
function stepSizeOf({ consensusStepSize, compressor }: Compression): number {
  if (consensusStepSize > 0) return consensusStepSize
  return 'ratio' in compressor ? Math.min(1, (compressor.id === 'block' ? 1 : 3) * compressor.ratio) : 1
}

/** Whether a server can compress its answers: the algorithm must add every mean to one common sum, so that what is held back only comes late. */
export const takesDownlink = ({ id, partners, compressors, compressible }: AlgorithmDefinition): boolean =>
  partners === 'everybody' && id !== 'own-rule' && (compressors === 1 || compressible !== undefined)

/** Returns an algorithm with the compression that a run asks for. */
export function withCompression(definition: AlgorithmDefinition, run: Compression): AlgorithmDefinition {
  if (!run.compressUpdates && !run.compressDownlink) return definition
  return {
    ...definition,
    denseDown: false,
    create(hyperparameters, parts) {
      const plain = definition.create(hyperparameters, parts)
      const kinds = definition.compressible ?? []
      if (definition.partners === 'neighbors') return compressedGossip(plain, kinds, parts, stepSizeOf(run))
      const algorithm = run.compressUpdates ? compressedAverages(plain, kinds, parts) : plain
      return run.compressDownlink ? compressedDownlink(algorithm, parts) : algorithm
    },
  }
}

/**
 * Workers send how far they have come from the last common model, with error feedback (Basu et al. 2019, Qsparse-local-SGD). Other vectors are sent in the
 * same way, as their distance from zero.
 *
 *     e = e + x - x_start,   c = compress(e),   e = e - c,   x = x_start + average(c)
 */
function compressedAverages(algorithm: Algorithm, kinds: readonly VectorKind[], { memory, compressor }: AlgorithmParts): Algorithm {
  const residuals = kinds.map((kind) => ({ kind, residual: memory.vector(`uplink residual of ${kind}`) }))
  const start = memory.scratch().set(algorithm.model)
  const update = memory.scratch()
  return {
    ...algorithm,
    async step(context) {
      let hasAveraged = false
      const average: StepContext['average'] = async (vectors, numbers) => {
        const weight = (vectors.model && (await context.averageRest?.(numbers))) ?? 1
        for (const { kind, residual } of residuals) {
          const vector = vectors[kind]
          if (!vector) continue
          update.set(vector)
          if (kind === 'model') update.add(-1, start)
          const sent = await compressor.compress(update.scale(weight).add(1, residual), context.step)
          // The guard expects models to be about equally long, which their changes are not.
          const mean = await context.averageMessage(sent, { kind: kind === 'model' ? 'residual' : kind })
          // If the round is interrupted, the progress stays in the model, and must not be in the residual too.
          if (context.participation?.own !== false) residual.set(update).addMessage(-1, sent)
          if (kind === 'model') vector.set(start)
          else vector.zero()
          vector.addMessage(1, mean)
        }
        hasAveraged = true
      }
      await algorithm.step({ ...context, average })
      if (hasAveraged) start.set(algorithm.model)
    },
    async onRosterChange(context) {
      await context.makeCommon({ model: algorithm.model })
      await algorithm.onRosterChange(context)
      start.set(algorithm.model)
    },
  }
}

/**
 * The server compresses the mean too, and keeps what it has not sent for later rounds (Tang et al. 2019, DoubleSqueeze).
 *
 *     r = r + average(c),   answer = compress(r),   r = r - answer
 */
function compressedDownlink(algorithm: Algorithm, { memory, compressor }: AlgorithmParts): Algorithm {
  // Only the server needs them, so they are created when it first answers.
  const kinds = memory.value<VectorKind[]>('kinds of the downlink', [])
  const nameOf = (kind: VectorKind) => `downlink residual of ${kind}`
  const answer = async (mean: Message, step: number, kind: VectorKind = 'residual') => {
    if (!kinds.value.includes(kind)) kinds.value = [...kinds.value, kind]
    const residual: Vector = memory.known(nameOf(kind)) ?? memory.vector(nameOf(kind))
    const sent = await compressor.compress(residual.addMessage(1, mean), step)
    residual.addMessage(-1, sent)
    return sent
  }
  return {
    ...algorithm,
    step: (context) =>
      algorithm.step({
        ...context,
        averageMessage: (message, how) =>
          context.averageMessage(message, { ...how, answer: (mean) => answer(mean, context.step, how?.kind) }),
      }),
    // The server may be another worker now, and the algorithm restores what all have in common without these residuals.
    onRosterChange(context) {
      for (const kind of kinds.value) memory.forget(nameOf(kind))
      return algorithm.onRosterChange(context)
    },
  }
}

/** Compressed gossip preserves the sum over all workers, so trackers stay valid. */
function compressedGossip(algorithm: Algorithm, kinds: readonly VectorKind[], parts: AlgorithmParts, gamma: number): Algorithm {
  const difference = parts.memory.scratch()
  const all = kinds.map((kind) => ({
    kind,
    ...(kind === 'tracker' && !parts.isGraphChanging
      ? withErrorFeedback(parts, gamma)
      : overPublicCopies(parts, gamma, kind, difference, kind === 'model' ? algorithm.model : undefined)),
  }))
  return {
    ...algorithm,
    step: (context) =>
      algorithm.step({
        ...context,
        async mix(vectors) {
          for (const { kind, mix } of all) if (vectors[kind]) await mix(vectors[kind], context)
          await context.mixRest?.()
        },
      }),
    async onRosterChange(context) {
      await algorithm.onRosterChange(context)
      for (const { restart } of all) await restart(context)
    },
  }
}

/** How one kind of vector is gossiped. */
interface Gossip {
  mix(vector: Vector, context: StepContext): Promise<void>
  restart(context: SettlingContext): Promise<unknown>
}

/** Sends how a vector has changed, as in CHOCO-SGD (public-copies.ts). @param start what the copies begin with; default zero */
function overPublicCopies(parts: AlgorithmParts, gamma: number, kind: VectorKind, difference: Vector, start?: Vector): Gossip {
  const copies = (parts.isGraphChanging ? separateCopies : mixedCopies)(parts.memory, ` of ${kind}`, start)
  return {
    async mix(vector, context) {
      const increment = await parts.compressor.compress(difference.set(vector).add(-1, copies.own), context.step)
      await copies.gossip(vector, gamma, increment, context)
    },
    async restart(context) {
      if (start) await context.makeCommon({ residual: difference.set(start) })
      else difference.zero()
      copies.restart(difference)
    },
  }
}

/**
 * A tracker changes entirely with each batch, so a copy of the last one says nothing. Its sum over the steps changes slowly, and is what moves the model.
 * CHOCO's gossip on that sum is error feedback on the tracker, if the graph is fixed:
 *
 *     e = e + v,   c = compress(e),   e = e - c,   v = v + gamma (mix(c) - c)
 */
function withErrorFeedback({ memory, compressor }: AlgorithmParts, gamma: number): Gossip {
  const residual = memory.vector('residual of tracker')
  return {
    async mix(vector, context) {
      const sent = await compressor.compress(residual.add(1, vector), context.step)
      const [mixed] = await context.mixMessages([sent])
      residual.addMessage(-1, sent)
      vector.addMessage(gamma, mixed).addMessage(-gamma, sent)
    },
    restart: async () => residual.zero(),
  }
}
