/*
 * The older form of regression, for stored models and runs whose table layout has version 1. The
 * standardized target is rounded to one of 41 evenly spaced values (hence "stepped"), and these
 * bins are treated as classes.
 */

import { steppedTargetValues } from '../data/layout.ts'
import type { Init } from './types.ts'

/**
 * The standard deviation of the Gaussian over the bins, in standard deviations of the target. If it
 * spans about two bins or more, the Gaussian's sum over the bins does not depend on its center.
 */
const WIDTH = 0.5

/**
 * The weights of a fixed last layer that turns one output `u` into a Gaussian around `z = WIDTH *
 * u`. The bin with the value `c` gets the logit `-(c - z)^2 / (2 * WIDTH^2)`, without the term in
 * `z^2`, which all bins share. The cross-entropy is then the squared error of `z`, except for a
 * constant and a factor, and the expected value over the bins is `z`.
 */
export const steppedHeadInit = {
  weight: { kind: 'given', values: steppedTargetValues.map((c) => c / WIDTH) },
  bias: { kind: 'given', values: steppedTargetValues.map((c) => -(c * c) / (2 * WIDTH * WIDTH)) },
} satisfies Record<string, Init>
