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
  const builder = new ModelBuilder(imageShape, extras)
  const row = builder.flatten('flatten', builder.input)
  addHead(
    builder,
    name === 'mlp'
      ? builder.relu('dense1.relu', addDefaultDense(builder, 'dense1', row, HIDDEN_WIDTH))
      : row,
    classes,
    extras,
  )
  return builder.build(name)
}

/** Adds a dense layer with PyTorch's default initialization: uniform up to 1 / sqrt(inputs). */
export function addDefaultDense(builder: ModelBuilder, name: string, x: Wire, out: number): Wire {
  const init: Init = { kind: 'uniform', bound: 1 / Math.sqrt(builder.shapeOf(x)[0]) }
  return builder.dense(name, x, out, { weight: init, bias: init })
}

/**
 * Adds the head, which computes the logits of the classes, or the output of a regression. With
 * `steppedTarget`, the older form of regression, a fixed layer turns that output into logits over
 * steps of the target (stepped-head.ts).
 */
export function addHead(
  builder: ModelBuilder,
  x: Wire,
  classes: number,
  { steppedTarget, regression }: ModelExtras,
): void {
  const head = addDefaultDense(builder, 'head', x, steppedTarget || regression ? 1 : classes)
  if (steppedTarget)
    builder.dense('steps', head, classes, { ...steppedHeadInit, rate: 0, biasRate: 0 })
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
function addPiecewiseLinearEncoding(builder: ModelBuilder): Wire {
  const addFrozenDense = (name: string, x: Wire, weight: number[], bias: number[]) =>
    builder.dense(name, x, bias.length, {
      weight: { kind: 'given', values: weight },
      bias: { kind: 'given', values: bias },
      rate: 0,
      biasRate: 0,
    })
  const intervalWidths = KNOTS.slice(1).map((knot, i) => knot - KNOTS[i])
  const features = builder.patches('features', builder.input, { size: 1, shift: 0 })
  const hinges = builder.relu(
    'knots.relu',
    addFrozenDense(
      'knots',
      features,
      KNOTS.map(() => 1),
      KNOTS.map((knot) => -knot),
    ),
  )
  // Ramp r is (hinges[r] - hinges[r + 1]) / width, where a hinge is relu(feature - knot). These are
  // the weights [knots, ramps] that compute the ramps.
  const rampWeights = KNOTS.flatMap((_, knot) =>
    intervalWidths.map(
      (width, ramp) => (Number(knot === ramp) - Number(knot === ramp + 1)) / width,
    ),
  )
  return builder.flatten(
    'encoded',
    addFrozenDense(
      'ramps',
      hinges,
      rampWeights,
      intervalWidths.map(() => -0.5),
    ),
  )
}

/**
 * Builds an MLP for tables, with two hidden layers. The first sees the encoded features and also
 * the raw ones, which still vary beyond the outer knots.
 */
export function buildEncodingMlp({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const builder = new ModelBuilder(imageShape, extras)
  const fromRawFeatures = addDefaultDense(
    builder,
    'dense1',
    builder.flatten('flatten', builder.input),
    HIDDEN_WIDTH,
  )
  const fromEncodedFeatures = builder.dense(
    'dense1.encoded',
    addPiecewiseLinearEncoding(builder),
    HIDDEN_WIDTH,
    {
      weight: { kind: 'constant', value: 0 },
      bias: null,
    },
  )
  const hidden = builder.relu(
    'dense1.relu',
    builder.add('dense1.sum', fromRawFeatures, fromEncodedFeatures),
  )
  addHead(
    builder,
    builder.relu('dense2.relu', addDefaultDense(builder, 'dense2', hidden, HIDDEN_WIDTH)),
    classes,
    extras,
  )
  return builder.build('mlp-ple')
}
