/* The small models for rows of numbers: a linear one, and one with a hidden layer. */

import { numberSteps } from '../data/layout.ts'
import { ModelBuilder, type Wire } from './builder.ts'
import type { DataShape, Init, Model, ModelExtras } from './types.ts'

export const rowModelNames = ['logistic', 'mlp'] as const

const HIDDEN = 64

/** Both also take images, as one long row. Weights and biases are uniform up to 1 / sqrt(inputs), as PyTorch starts them. */
export function rowModel(name: (typeof rowModelNames)[number], { imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const g = new ModelBuilder(imageShape, extras)
  const dense = (at: string, x: Wire, out: number) => {
    const init: Init = { kind: 'uniform', bound: 1 / Math.sqrt(g.shapeOf(x)[0]) }
    return g.dense(at, x, out, { weight: init, bias: init })
  }
  let x = g.flatten('flatten', g.input)
  if (name === 'mlp') x = g.relu('dense1.relu', dense('dense1', x, HIDDEN))
  x = dense('head', x, extras.number ? 1 : classes)
  if (extras.number) g.dense('steps', x, classes, { ...bell, rate: 0, biasRate: 0 })
  return g.build(name)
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
