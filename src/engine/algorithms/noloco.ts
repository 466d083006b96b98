import { z } from 'zod'
import { beta, coefficientField, localSteps, outerLr } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  pairBeta: coefficientField(
    0.5,
    'Momentum coefficient of the outer step, which a worker takes with its partner',
  ),
  outerLr: outerLr(0.7),
  localSteps,
})

/**
 * NoLoCo: DiLoCo without a global average. After its local steps, a worker averages with one random
 * partner, and takes a momentum step toward that average. The outer momentum u is never sent.
 *
 * Kolehmainen et al.: NoLoCo: No-all-reduce low communication training method for large models
 * (2025, arXiv 2506.10911). The authors' code takes the local steps with Adam, which a run can
 * choose as its optimizer.
 */
export const noloco: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'noloco',
  title: 'NoLoCo',
  goodFor: 'Few messages, to one random partner (random-matching)',
  source: 'Kolehmainen et al. (2025), whose workers use Adam',
  arxiv: '2506.10911',
  reconstructedFrom: 'the authors’ code',
  whatIsSent:
    'The model to every neighbor every K steps; with random-matching, that is one other worker.',
  pseudocode: () => `
      m = beta m + g
      x = x - eta m
      every K steps:
        u = pairBeta u + outerLr (mix(x) - x_start)
        x = x_start + u`,
  whenMembersChange: 'The current round begins again.',
  partners: 'neighbors',
  timeVaryingTopologyNote:
    'It is made for them: with random-matching, each worker meets one other in a round, and all in time.',
  takesOptimizer: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, pairBeta, outerLr, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = createLocalStep(parts, { beta })
    const u = memory.vector('u')
    const modelAtRoundStart = memory.scratch().set(x)
    return {
      model: x,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps !== 0) return
        await context.mix({ model: x })
        u.scale(pairBeta).add(outerLr, x).add(-outerLr, modelAtRoundStart)
        x.set(modelAtRoundStart).add(1, u)
        modelAtRoundStart.set(x)
      },
      async onRosterChange() {
        modelAtRoundStart.set(x)
      },
    }
  },
}
