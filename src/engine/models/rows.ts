/* The small models for rows of numbers: a linear one, and two MLPs. */

import { ModelBuilder, type Wire } from './builder.ts'
import { steppedHeadInit } from './stepped-head.ts'
import type { DataShape, Init, Model, ModelExtras } from './types.ts'

export const rowModelNames = ['logistic', 'mlp'] as const

const HIDDEN_WIDTH = 64

/** Builds the linear model or the MLP. Both also take images, as one long row. */
export function buildRowModel(
  name: (typeof rowModelNames)[number],
  { imageShape, classes }: DataShape,
  extras: ModelExtras,
): Model {
  const g = new ModelBuilder(imageShape, extras)
  const row = g.flatten('flatten', g.input)
  addHead(
    g,
    name === 'mlp' ? g.relu('dense1.relu', addDefaultDense(g, 'dense1', row, HIDDEN_WIDTH)) : row,
    classes,
    extras,
  )
  return g.build(name)
}

/** Adds a dense layer with PyTorch's default initialization: uniform up to 1 / sqrt(inputs). */
export function addDefaultDense(g: ModelBuilder, name: string, x: Wire, out: number): Wire {
  const init: Init = { kind: 'uniform', bound: 1 / Math.sqrt(g.shapeOf(x)[0]) }
  return g.dense(name, x, out, { weight: init, bias: init })
}

/**
 * Adds the head, which computes the logits of the classes, or the output of a regression. With
 * `steppedTarget`, the older form of regression, a fixed layer turns that output into logits over
 * steps of the target (stepped-head.ts).
 */
export function addHead(
  g: ModelBuilder,
  x: Wire,
  classes: number,
  { steppedTarget, regression }: ModelExtras,
): void {
  const head = addDefaultDense(g, 'head', x, steppedTarget || regression ? 1 : classes)
  if (steppedTarget) g.dense('steps', head, classes, { ...steppedHeadInit, rate: 0, biasRate: 0 })
}

/**
 * The knots are the octiles of the standard normal distribution, and one more in each tail.
 * Features are standardized, so the knots need no quantiles of the users' private rows.
 */
const KNOTS = [-2.5, -1.15, -0.67, -0.32, 0, 0.32, 0.67, 1.15, 2.5]

/**
 * Piecewise linear encoding (Gorishniy, Rubachev and Babenko 2022, arXiv 2203.05556): a feature
 * becomes one ramp for each interval between two knots, from -1/2 to 1/2. A ramp is the difference
 * of two ReLUs, so two frozen layers compute it, and a stored row keeps one byte for each feature.
 */
function addPiecewiseLinearEncoding(g: ModelBuilder): Wire {
  const addFrozenDense = (name: string, x: Wire, weight: number[], bias: number[]) =>
    g.dense(name, x, bias.length, {
      weight: { kind: 'given', values: weight },
      bias: { kind: 'given', values: bias },
      rate: 0,
      biasRate: 0,
    })
  const widths = KNOTS.slice(1).map((knot, i) => knot - KNOTS[i])
  const features = g.patches('features', g.input, { size: 1, shift: 0 })
  const hinges = g.relu(
    'knots.relu',
    addFrozenDense(
      'knots',
      features,
      KNOTS.map(() => 1),
      KNOTS.map((knot) => -knot),
    ),
  )
  // Ramp r is (hinge r - hinge r + 1) / width. These are the weights [knots, ramps] that compute
  // it.
  const rampWeights = KNOTS.flatMap((_, knot) =>
    widths.map((width, ramp) => (Number(knot === ramp) - Number(knot === ramp + 1)) / width),
  )
  return g.flatten(
    'encoded',
    addFrozenDense(
      'ramps',
      hinges,
      rampWeights,
      widths.map(() => -0.5),
    ),
  )
}

/**
 * Builds an MLP for tables, with two hidden layers. The first sees the encoded features and also
 * the raw ones, which still vary beyond the outer knots.
 */
export function buildEncodingMlp({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const g = new ModelBuilder(imageShape, extras)
  const raw = addDefaultDense(g, 'dense1', g.flatten('flatten', g.input), HIDDEN_WIDTH)
  const encoded = g.dense('dense1.encoded', addPiecewiseLinearEncoding(g), HIDDEN_WIDTH, {
    weight: { kind: 'constant', value: 0 },
    bias: null,
  })
  const hidden = g.relu('dense1.relu', g.add('dense1.sum', raw, encoded))
  addHead(
    g,
    g.relu('dense2.relu', addDefaultDense(g, 'dense2', hidden, HIDDEN_WIDTH)),
    classes,
    extras,
  )
  return g.build('mlp-ple')
}
