/*
 * What a typed rule is compiled to: operations on numbered vectors. The first vectors are the
 * slots, which are kept from step to step, and the others are temporary.
 */

import type { AnalyzedRule, Factor } from './analyze.ts'
import type { ElementwiseName } from './elementwise.ts'

/**
 * Where a value is: one of the rule's vectors, a message, or the gradient, which must not be
 * changed.
 */
export type Source = { storage: 'vector' | 'message'; index: number } | { storage: 'gradient' }

export type Operation =
  | { kind: 'gradient'; index: number }
  /** v = selfFactor v + sum of factor * source. Without `selfFactor`, the old value does not count. */
  | {
      kind: 'combine'
      into: number
      selfFactor?: Factor
      terms: readonly { factor: Factor; operand: Source }[]
    }
  /** No operand is a message, or the vector `into`. */
  | { kind: 'elementwise'; operation: ElementwiseName; into: number; operands: readonly Source[] }
  | { kind: 'compress'; operand: number; into: number }
  /** Takes a step of Muon: moves the vector `model` along `direction`, which is overwritten. */
  | { kind: 'optimize'; model: number; direction: number }
  /**
   * Mixes or averages `vectors` in place, and `messages` into new messages. `model` and `tracker`
   * are the vectors that have these roles, if any.
   */
  | {
      kind: 'exchange'
      method: 'mix' | 'average'
      vectors: readonly number[]
      /** what the rule calls each of them */
      names: readonly string[]
      model: number | null
      tracker: number | null
      messages: readonly Transfer[]
    }

/**
 * A message to mix or average. `operand` and `into` are the indices of this message and of the
 * result.
 */
export interface Transfer {
  /**
   * Whether each entry of a sparse average is divided by the number of workers that sent it,
   * instead of by that of all workers.
   */
  overSenders?: true
  operand: number
  into: number
}

/** Everything that a worker does with a rule. */
export interface Program {
  /** what is kept from step to step, by name; the model is the first */
  slots: readonly string[]
  /** number of vectors, those for temporary values included */
  vectorCount: number
  stepsPerRound: number
  muonBeta: AnalyzedRule['muonBeta']
  /** The operations of every gradient step. */
  step: readonly Operation[]
  /** The operations at the end of a round, after every `stepsPerRound` steps. */
  round: readonly Operation[]
}
