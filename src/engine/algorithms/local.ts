import { z } from 'zod'
import { beta, nesterov } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, nesterov })

/**
 * Every worker trains alone with momentum SGD, and so learns only what its own shard can teach.
 */
export const local: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'local',
  title: 'Local only',
  goodFor: 'Seeing what workers learn without each other',
  source: 'no communication: one end of every comparison',
  whatIsSent: 'Nothing.',
  pseudocode: ({ nesterov }) => `
      m = beta m + g
      x = x - eta ${formatStepDirection('m', nesterov)}`,
  partners: 'nobody',
  takesOptimizer: true,
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create(momentum, parts) {
    const { model: x } = parts
    const takeStep = createLocalStep(parts, momentum)
    return {
      model: x,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
      },
      async onRosterChange() {},
    }
  },
}
