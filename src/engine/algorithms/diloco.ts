import { z } from 'zod'
import { beta, coefficientField, localSteps, outerLr } from '../optimizers/hyperparameters.ts'
import { takeMomentumStep } from '../optimizers/sgd.ts'
import { createWithOuterStep } from './outer-step.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  outerBeta: coefficientField(0.9, 'Momentum coefficient of the outer step'),
  outerLr: outerLr(0.7),
  localSteps: localSteps.default(10),
  weighted: z
    .boolean()
    .default(true)
    .describe(
      'Whether workers with more images count more in the average, as in the paper; it matters only where shards differ in size',
    ),
})

/**
 * DiLoCo: local steps, then one Nesterov step along the mean distance that they covered.
 *
 * The local momentum m is never sent. The paper takes several hundred local steps with AdamW, which
 * a run can choose as its optimizer. Where shards differ, the paper multiplies each worker's
 * distance by its number of examples (appendix 6.1).
 *
 * Douillard et al.: DiLoCo: Distributed low-communication training of language models (2023, arXiv
 * 2311.08105).
 */
export const diloco: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'diloco',
  title: 'DiLoCo',
  goodFor: 'Very few averages, hundreds of steps apart',
  source: 'Douillard et al. (2023), whose workers use AdamW',
  arxiv: '2311.08105',
  reconstructedFrom: 'the paper’s abstract and an implementation by others',
  whatIsSent: 'The model to every other worker every K steps.',
  pseudocode: () => `
      m = beta m + g
      x = x - eta m
      every K steps:
        d = x_start - average(x)
        u = outerBeta u + d
        x = x_start - outerLr (d + outerBeta u)`,
  partners: 'everybody',
  takesOptimizer: true,
  weighsByImages: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ outerBeta, outerLr, ...localStepSettings }, parts) {
    const [u, d] = [parts.memory.vector('u'), parts.memory.scratch()]
    // The callback is the outer step. It is called at the end of a round, when x is the workers'
    // average.
    return createWithOuterStep(
      localStepSettings,
      parts,
      { momentum: u },
      (x, modelAtRoundStart) => {
        u.scale(outerBeta).add(1, d.set(modelAtRoundStart).add(-1, x))
        const isNesterov = true
        takeMomentumStep(x.set(modelAtRoundStart), u, d, outerLr, outerBeta, isNesterov)
      },
    )
  },
}
