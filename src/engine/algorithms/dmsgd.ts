import { z } from 'zod'
import { beta, nesterov } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import { exchange, meanOverWorkers } from '../rules/notation.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, nesterov })

/**
 * DMSGD: momentum SGD on the exact mean gradient of all workers, so they all keep the same model.
 * With beta = 0 it is parallel SGD, and with another optimizer ordinary data-parallel training.
 *
 * Equation 3 of the GMC paper (arXiv 1905.12948), which calls it global momentum.
 */
export const dmsgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'dmsgd',
  title: 'DMSGD (all-reduce)',
  goodFor: 'The baseline: exact, with one model for all',
  source: 'GMC paper (arXiv 1905.12948), eq. 3',
  arxiv: '1905.12948',
  whatIsSent: 'The gradient to every other worker after every step.',
  pseudocode: ({ nesterov }) => `
      g = average(g)
      m = beta m + g
      x = x - eta ${formatStepDirection('m', nesterov)}`,
  commonModel: true,
  partners: 'everybody',
  sendsOnlySums: true,
  takesOptimizer: true,
  meanGradientEquations: [exchange`g_i \leftarrow ${meanOverWorkers`g_j`}`],
  compressorCount: 0,
  compressible: ['gradient'],
  hyperparameters,
  stepsPerRound: () => 1,
  create(momentumSettings, parts) {
    const { model: x, memory } = parts
    const takeStep = createLocalStep(parts, momentumSettings)
    const meanGradient = memory.scratch()
    return {
      model: x,
      async step(context) {
        meanGradient.set(await context.gradient(x))
        await context.average({ gradient: meanGradient })
        takeStep(x, meanGradient, context)
      },
      // Some workers may have taken the step in which others were interrupted, so models and
      // optimizers can differ.
      async onRosterChange(context) {
        if ((parts.optimizer?.id ?? 'sgd') === 'sgd')
          return context.makeEqualOnAllWorkers({ model: x, momentum: memory.findVector('m') })
        await context.makeEqualOnAllWorkers({ model: x })
        takeStep.restart()
      },
    }
  },
}
