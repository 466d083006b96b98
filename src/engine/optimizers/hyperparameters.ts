/*
 * Hyperparameters that several algorithms share, each with its range, default and meaning. Exports
 * whose names end in `Field` create such a schema. Every other export has the name of its setting.
 */

import { z } from 'zod'

const fieldWithin = (range: z.ZodNumber) => (defaultValue: number, help: string) =>
  range.default(defaultValue).describe(help)
export const fractionField = fieldWithin(z.number().min(0).max(1))
export const positiveFractionField = fieldWithin(z.number().positive().max(1))
/** The coefficient of a momentum or a moving average. */
export const coefficientField = fieldWithin(z.number().min(0).lt(1))

export const beta = coefficientField(
  0.9,
  'Momentum coefficient: how much of the old momentum is kept at each step',
)

/** The interpolation factor of stochastic unified momentum (Yan et al. 2018). */
export const s = z
  .number()
  .min(0)
  .default(0)
  .describe('Kind of momentum: 0 is heavy ball, 1 is Nesterov, 1/(1-beta) cancels the momentum')

/**
 * The default is above 1, because with one local step the algorithms with this setting would turn
 * into other algorithms.
 */
export const localSteps = z
  .int()
  .min(1)
  .max(10_000)
  .meta({ period: 'steps' })
  .default(4)
  .describe('Gradient steps that each worker takes alone between two rounds of communication')

/** The consensus step size of compressed gossip, as in CHOCO-SGD. */
export const gamma = positiveFractionField(
  0.1,
  'Consensus step: 1 applies the whole mixed difference; smaller values are safer with strong compression',
)

/**
 * For algorithms that take one outer step per round, along the distance that the local steps
 * covered.
 */
export const outerLr = (defaultValue: number) =>
  z
    .number()
    .positive()
    .max(10)
    .default(defaultValue)
    .describe('Learning rate of the outer step: 1 goes exactly as far as the local steps went')

/** The kind of momentum, which Yu, Jin and Yang (2019) call Option I and Option II. */
export const option = z
  .enum(['heavy-ball', 'nesterov'])
  .default('heavy-ball')
  .describe(
    'Option I steps along the momentum (heavy ball), Option II looks one step ahead (Nesterov)',
  )

export const nesterov = z
  .boolean()
  .default(false)
  .describe('Look one step ahead along the momentum')

export const lambda = (defaultValue: number) =>
  z
    .number()
    .min(0)
    .max(10)
    .default(defaultValue)
    .describe(
      'How far the gradient is taken from the model, along the error residual; 0 takes it at the model',
    )
