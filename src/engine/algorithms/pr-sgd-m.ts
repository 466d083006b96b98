import { z } from 'zod'
import { beta, localSteps, option } from '../optimizers/hyperparameters.ts'
import { takeMomentumStep } from '../optimizers/sgd.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, option, localSteps })

/**
 * Parallel restarted SGD with momentum: local momentum steps, then exact averaging of momentum and
 * model.
 *
 * Yu, Jin, Yang: On the linear speedup analysis of communication efficient momentum SGD (ICML
 * 2019), Algorithm 1.
 */
export const prSgdM: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'pr-sgd-m',
  title: 'PR-SGD-Momentum',
  goodFor: 'Momentum, with few global averages',
  source: 'Yu, Jin, Yang (2019), Algorithm 1',
  arxiv: '1905.03817',
  whatIsSent: 'The model and the momentum to every other worker every K steps.',
  pseudocode: ({ option }) => `
      u = beta u + g
      x = x - eta ${formatStepDirection('u', option === 'nesterov')}
      every K steps:  u = average(u), x = average(x)`,
  partners: 'everybody',
  compressorCount: 0,
  compressible: ['model', 'momentum'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, option, localSteps }, { model: x, memory }) {
    const u = memory.vector('u')
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        u.scale(beta).add(1, g)
        takeMomentumStep(x, u, g, context.learningRate, beta, option === 'nesterov')
        if ((context.step + 1) % localSteps === 0) await context.average({ model: x, momentum: u })
      },
      async onRosterChange() {},
    }
  },
}
