/* What an optimizer gets, and what it must provide. */

import type { z } from 'zod'
import type { Matrix } from '../base/device.ts'
import type { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import type { Equation } from '../rules/typeset.ts'

/**
 * Optimizers of one family need about the same learning rate. A momentum of 0.9 makes steps up to
 * ten times as long as those of plain SGD.
 */
export type OptimizerFamily = 'sgd' | 'momentum' | 'adam' | 'adamw' | 'muon' | 'muon-sgd'

export interface Optimizer {
  /** Moves x along the gradient g, which it may overwrite. */
  step(x: Vector, g: Vector, eta: number): void
  /** Forgets all earlier gradients. */
  restart(): void
}

export interface OptimizerParts {
  memory: Memory
  weightDecay: number
  /** the model's inner matrices, for which Muon has steps of its own */
  matrices: readonly Matrix[]
  /** tensors that no step may change, not even by weight decay */
  constants: readonly { offset: number; size: number }[]
}

export interface OptimizerDefinition<Schema extends z.ZodType> {
  family: OptimizerFamily
  /**
   * whether weight decay is decoupled: it shrinks the model itself, and is no part of the gradients
   */
  decaysModel?: true
  /** whether it divides each step by the usual size of that weight's gradients */
  isAdaptive?: true
  /** its step in TeX */
  lines: Equation[]
  create(config: Omit<z.output<Schema>, 'id'>, parts: OptimizerParts): Optimizer
}
