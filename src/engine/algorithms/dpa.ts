/*
 * Decentralized primal averaging (DPA). A fast iterate y takes large steps with quasi-global
 * momentum, and the model x is its moving average, which replaces a falling learning rate.
 * Gradients are taken between the two.
 *
 * Ghaderyan, Werner: DPA: Decentralized primal averaging with quasi-global momentum for highly
 * heterogeneous data (NeurIPS 2026).
 */

import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import { z } from 'zod'
import { beta, fractionField, positiveFractionField } from '../optimizers/hyperparameters.ts'
import { exchange, line } from '../rules/notation.ts'
import type { Equation } from '../rules/typeset.ts'
import { REDUCED_PULL_NOTE } from './pull.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

/**
 * The number of steps in the authors' runs on CIFAR-10. In a run of this length, the default
 * hyperparameters reproduce their weight a of the moving average, which falls from 0.005 to 0.0001.
 */
const PUBLISHED_STEPS = 19_600
/**
 * b is the weight of y in the point at which the gradient is taken. It falls from `from` to `to`
 * over the first `share` of a run.
 */
const B_SCHEDULE = { from: 0.3, to: 0.1, share: 0.15 }

/**
 * The weight a of the moving average begins at least this many times as high as it ends, so that a
 * short run forgets its first model. Scaling the authors' whole schedule to a short run would not
 * work: with a large a, the average and the momentum oscillate.
 */
const MIN_FIRST_TO_LAST_WEIGHT = 2.5

const hyperparameters = z.object({
  beta,
  momentumRate: fractionField(
    0.8,
    'How much of the quasi-global momentum is replaced by the last movement at each step',
  ),
  averagingStart: positiveFractionField(
    0.005,
    `Weight of the fast iterate in the model’s moving average at the start; short runs raise it to ${MIN_FIRST_TO_LAST_WEIGHT} times the last weight`,
  ),
  averagingEnd: z
    .number()
    .positive()
    .max(1_000)
    .default(1.96)
    .describe(
      'Weight of the fast iterate in the model’s moving average at the end, times the number of steps',
    ),
  warmupShare: fractionField(0.25, 'Share of the run over which the learning rate rises from zero'),
})

export const fastIterateLines: Equation[] = [
  line`\text{over the } T \text{ steps, } a \text{ falls from } \averagingStart \text{ to } \averagingEnd / T`,
  line`\text{the rate rises for } \warmupShare\, T \text{ steps}`,
  exchange`y_i' \leftarrow \textstyle\sum_j W_{ij}\, (y_j - \learningRate\, (\beta\, u_j + g_j))`,
  line`u_i \leftarrow (1 - \momentumRate)\, u_i + \momentumRate\, (y_i - y_i') / \learningRate, \quad y_i \leftarrow y_i'`,
]
export const gradientPointTex = String.raw`b\, y_i + (1 - b)\, x_i`

export const dpa: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'dpa',
  title: 'DPA',
  goodFor: 'Strongly non-IID shards, at a constant learning rate',
  source: 'Ghaderyan, Werner (2026), decentralized primal averaging',
  url: 'https://openreview.net/forum?id=8Tew0zEsuF',
  reconstructedFrom: 'the authors’ code',
  whatIsSent: 'The fast iterate and then the model to every neighbor after every step.',
  pseudocode: () => `
      g = grad(b y + (1 - b) x)      b falls from ${B_SCHEDULE.from} to ${B_SCHEDULE.to} in the first ${100 * B_SCHEDULE.share} % of the run
      y' = mix(y - eta (beta u + g))
      u = (1 - momentumRate) u + momentumRate (y - y') / eta, y = y'
      x = mix((1 - a) x + a y)       a falls from averagingStart to averagingEnd / steps`,
  transfers: () => [
    { method: 'mix', period: 1, vectors: ['model'], messages: 0 },
    { method: 'mix', period: 1, vectors: ['tracker'], messages: 0 },
  ],
  equations: () => ({
    point: gradientPointTex,
    step: [
      ...fastIterateLines,
      exchange`x_i \leftarrow \textstyle\sum_j W_{ij}\, ((1 - a)\, x_j + a\, y_j)`,
    ],
  }),
  whenMembersChange:
    'The lead of the fast iterate over the model becomes its mean over the workers that stayed.',
  partners: 'neighbors',
  timeVaryingTopologyNote: REDUCED_PULL_NOTE,
  recipe: { plain: { learningRate: 0.1 }, rateFactor: 8, schedule: 'constant' },
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create: (hyperparameters, parts) =>
    createDpa(hyperparameters, parts, () => ({ updatesFastIterate: true, mixesModel: true })),
}

/** Interpolates exponentially, and stays at `to` from a progress of 1 on. */
const interpolateExponentially = (from: number, to: number, progress: number): number =>
  from * exp(Math.min(1, progress) * ln(to / from))

/**
 * @param chooseRounds says whether a step updates and gossips the fast iterate, and whether it
 * gossips the model
 */
export function createDpa(
  {
    beta,
    momentumRate,
    averagingStart,
    averagingEnd,
    warmupShare,
  }: z.infer<typeof hyperparameters>,
  { model: x, memory, pull: gossipFractionInMomentum = 1, steps = PUBLISHED_STEPS }: AlgorithmParts,
  chooseRounds: (step: number) => { updatesFastIterate: boolean; mixesModel: boolean },
): Algorithm {
  const lastWeight = averagingEnd / steps
  // y - x is kept instead of y, so that y follows when a worker is given another model.
  const fastIterateLead = memory.vector('lead')
  const u = memory.vector('u')
  const y = memory.scratch()
  const scratch = memory.scratch()
  return {
    model: x,
    async step(context) {
      const progress = (context.step + 1) / steps
      const { updatesFastIterate, mixesModel } = chooseRounds(context.step)
      const a = Math.min(
        1,
        interpolateExponentially(
          Math.max(averagingStart, MIN_FIRST_TO_LAST_WEIGHT * lastWeight),
          lastWeight,
          progress,
        ),
      )
      // On a quadratic loss, average and momentum can oscillate and diverge unless b > a / (a +
      // damping). Only short runs come near that; they keep twice the bound.
      const damping = momentumRate * (1 - beta)
      const b = Math.min(
        1,
        Math.max(
          interpolateExponentially(B_SCHEDULE.from, B_SCHEDULE.to, progress / B_SCHEDULE.share),
          (2 * a) / (a + damping),
        ),
      )
      y.set(x).add(1, fastIterateLead)
      // The gradient is computed even in a step that does not use it, because every step reports
      // the loss of a batch.
      const g = await context.gradient(scratch.set(x).add(b, fastIterateLead))
      if (updatesFastIterate) {
        const eta = context.learningRate * Math.min(1, progress / warmupShare)
        const stepDirection = g.add(beta, u)
        // y is sent under the kind `tracker`, because `model` is reserved for x.
        const yBeforeGossip = scratch.set(y.add(-eta, stepDirection))
        await context.mix({ tracker: y })
        u.scale(1 - momentumRate)
          .add(momentumRate, stepDirection)
          .add((momentumRate * gossipFractionInMomentum) / eta, yBeforeGossip.add(-1, y))
      }
      x.add(a, scratch.set(y).add(-1, x))
      if (mixesModel) await context.mix({ model: x })
      fastIterateLead.set(y).add(-1, x)
    },
    onRosterChange: (context) => context.makeEqualOnAllWorkers({ tracker: fastIterateLead }),
  }
}
