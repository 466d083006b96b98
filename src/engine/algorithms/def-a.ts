import { z } from 'zod'
import { beta, lambda } from '../optimizers/hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, lambda: lambda(0.3) })

/**
 * Detached error feedback: each worker takes its gradient at a point moved along its residual. The
 * residual holds steps, not gradients.
 *
 * Xu and Huang: Detached error feedback for distributed SGD with random sparsification (ICML 2022).
 */
export const defA: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'def-a',
  title: 'DEF-A',
  goodFor: 'Very slow links, with very few numbers sent',
  source: 'Xu and Huang (2022)',
  arxiv: '2004.05298',
  whatIsSent:
    'The compressed sum of residual and local momentum step, after every step; evaluated at the model minus the mean residual.',
  pseudocode: () => `
      g = grad(x - lambda e)
      m = beta m + g
      d = e + eta m
      c = compress(d)
      e = d - c
      x = x - average(c)`,
  commonModel: true,
  partners: 'everybody',
  compressorCount: 1,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, lambda }, { model: x, memory, compressor }) {
    const m = memory.vector('m')
    const e = memory.vector('e')
    const gradientPoint = memory.scratch()
    return {
      model: x,
      async step(context) {
        gradientPoint.set(x).add(-lambda, e)
        m.scale(beta).add(1, await context.gradient(gradientPoint))
        e.add(context.learningRate, m)
        const sent = await compressor.compress(e, context.step)
        const mean = await context.averageMessage(sent)
        e.addMessage(-1, sent)
        x.addMessage(-1, mean)
      },
      // Some workers may have taken the step in which others were interrupted, so the models can
      // differ.
      onRosterChange: (context) => context.makeEqualOnAllWorkers({ model: x }),
      evaluationPoint: (into) => void into.set(x).add(-1, e),
    }
  },
}
