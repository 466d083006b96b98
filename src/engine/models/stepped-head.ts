/*
 * Regression as layouts of version 1 have it, for stored models and runs: the target is one of 41
 * classes.
 */

import { steppedTargetValues } from '../data/layout.ts'
import type { Init } from './types.ts'

/**
 * Width of the bell, in deviations. From about two steps on, its sum over the steps does not depend
 * on where it stands.
 */
const WIDTH = 0.5

/**
 * A fixed last layer that turns one output u into a bell around z = WIDTH u. Step c gets the logit
 * -(c - z)^2 / (2 WIDTH^2), without the term in z^2, which all steps share. The cross-entropy is
 * then the squared error of z, except for a constant and a factor, and the mean step is z.
 */
export const bell = {
  weight: { kind: 'given', values: steppedTargetValues.map((c) => c / WIDTH) },
  bias: { kind: 'given', values: steppedTargetValues.map((c) => -(c * c) / (2 * WIDTH * WIDTH)) },
} satisfies Record<string, Init>
