import { z } from 'zod'
import { localStep } from '../optimizers/index.ts'
import { beta, localSteps, outerLr } from './hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'
import { momentumStep } from './vector-algebra.ts'

const hyperparameters = z.object({
  beta,
  outerBeta: z.number().min(0).lt(1).default(0.9).describe('Momentum coefficient of the outer step'),
  outerLr: outerLr(0.7),
  localSteps: localSteps.default(10),
  weighted: z
    .boolean()
    .default(true)
    .describe('Whether workers with more images count more in the average, as in the paper; it matters only where shards differ in size'),
})

/**
 * DiLoCo: local steps, then one Nesterov step along the mean distance that they covered.
 *
 * m stays with its worker. The paper takes several hundred local steps with AdamW, which the run's optimizer can be. Where shards differ, it
 * multiplies each worker's distance by its number of examples (appendix 6.1).
 *
 * Douillard et al.: DiLoCo: Distributed low-communication training of language models (2023, arXiv 2311.08105).
 */
export const diloco: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'diloco',
  title: 'DiLoCo',
  goodFor: 'Very few averages, hundreds of steps apart',
  source: 'Douillard et al. (2023), whose workers use AdamW',
  arxiv: '2311.08105',
  reconstructedFrom: 'the paper’s abstract and an implementation by others',
  whatIsSent: 'The model to every other worker every K steps.',
  bytesPerStep: '4D (N-1) / K',
  box: () => `
      m = beta m + g
      x = x - eta m
      every K steps:
        d = x_start - average(x)
        u = outerBeta u + d
        x = x_start - outerLr (d + outerBeta u)`,
  partners: 'everybody',
  takesOptimizer: true,
  weighsByImages: true,
  compressors: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, outerBeta, outerLr, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = localStep(parts, { beta })
    const u = memory.vector('u')
    const start = memory.scratch().set(x)
    const d = memory.scratch()
    return {
      model: x,
      async step(context) {
        await takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps !== 0) return
        await context.average({ model: x })
        d.set(start).add(-1, x)
        u.scale(outerBeta).add(1, d)
        x.set(start)
        momentumStep(x, u, d, outerLr, outerBeta, true)
        start.set(x)
      },
      async onRosterChange(context) {
        await context.makeCommon({ model: x, momentum: u })
        start.set(x)
      },
    }
  },
}
