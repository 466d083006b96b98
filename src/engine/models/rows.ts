/* The small models for rows of numbers: a linear one, and one with a hidden layer. */

import { numberSteps } from '../data/layout.ts'
import { ModelBuilder, type Wire } from './builder.ts'
import type { DataShape, Init, Model, ModelExtras } from './types.ts'

export const rowModelNames = ['logistic', 'mlp'] as const

const HIDDEN = 64

/** Both also take images, as one long row. */
export function rowModel(name: (typeof rowModelNames)[number], { imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const g = new ModelBuilder(imageShape, extras)
  const row = g.flatten('flatten', g.input)
  withHead(g, name === 'mlp' ? g.relu('dense1.relu', denseAsUsual(g, 'dense1', row, HIDDEN)) : row, classes, extras)
  return g.build(name)
}

/** A dense layer whose weights and biases are uniform up to 1 / sqrt(inputs), as PyTorch starts them. */
export function denseAsUsual(g: ModelBuilder, at: string, x: Wire, out: number): Wire {
  const init: Init = { kind: 'uniform', bound: 1 / Math.sqrt(g.shapeOf(x)[0]) }
  return g.dense(at, x, out, { weight: init, bias: init })
}

/** Adds what gives the logits of the classes, or of the steps of a number. */
export function withHead(g: ModelBuilder, x: Wire, classes: number, { number }: ModelExtras): void {
  const head = denseAsUsual(g, 'head', x, number ? 1 : classes)
  if (number) g.dense('steps', head, classes, { ...bell, rate: 0, biasRate: 0 })
}

/** Width of the bell, in deviations. From about two steps on, its sum over the steps does not depend on where it stands. */
const WIDTH = 0.5

/**
 * A fixed last layer that turns one output u into a bell around z = WIDTH u. Step c gets the logit -(c - z)^2 / (2 WIDTH^2), without the term in z^2,
 * which all steps share. The cross-entropy is then the squared error of z, except for a constant and a factor, and the mean step is z.
 */
const bell = {
  weight: { kind: 'given', values: numberSteps.map((c) => c / WIDTH) },
  bias: { kind: 'given', values: numberSteps.map((c) => -(c * c) / (2 * WIDTH * WIDTH)) },
} satisfies Record<string, Init>
