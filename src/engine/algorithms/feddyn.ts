import { z } from 'zod'
import { localSteps } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  dynamicAlpha: z
    .number()
    .positive()
    .max(100)
    .default(0.01)
    .describe(
      'How strongly local steps are pulled to where the common model and the worker’s own past put the optimum',
    ),
  localSteps,
})

/**
 * FedDyn: FedProx whose proximal term is corrected by each worker's updates in earlier rounds, so
 * that all of them end at the common optimum.
 *
 * p sums a worker's own updates, and u the mean updates; the paper's gradients are -alpha p, and
 * its h is -alpha u. As in the authors' code, the model without u is evaluated.
 *
 * Acar et al.: Federated learning based on dynamic regularization (ICLR 2021), Algorithm 1, and
 * alpemreacar/FedDyn.
 */
export const feddyn: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'feddyn',
  title: 'FedDyn',
  goodFor: 'FedProx for non-IID shards',
  source: 'Acar et al. (2021), Algorithm 1',
  arxiv: '2111.04263',
  whatIsSent: 'The model to every other worker every K steps.',
  pseudocode: () => `
      x = x - eta (g + dynamicAlpha (x - x_start + p))
      every K steps:
        p = p + x - x_start
        u = u + average(x) - x_start
        x = average(x) + u`,
  whenMembersChange:
    'The common correction is taken over the workers that are present; new ones start without one of their own.',
  partners: 'everybody',
  takesOptimizer: true,
  samplesWorkers: true,
  keptByClients: ['own'],
  lacksMomentum: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ dynamicAlpha, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = createLocalStep(parts)
    const p = memory.vector('own')
    const u = memory.vector('u')
    const roundStartModel = memory.scratch().set(x)
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        takeStep(
          x,
          g.add(dynamicAlpha, x).add(-dynamicAlpha, roundStartModel).add(dynamicAlpha, p),
          context,
        )
        if ((context.step + 1) % localSteps !== 0) return
        const { share: participantShare, includesThisWorker: takesPart } =
          context.participation ?? {
            share: 1,
            includesThisWorker: true,
          }
        if (takesPart) p.add(1, x).add(-1, roundStartModel)
        await context.average({ model: x })
        u.add(participantShare, x).add(-participantShare, roundStartModel)
        x.add(1, u)
        roundStartModel.set(x)
      },
      async onRosterChange(context) {
        x.add(-1, u)
        await context.makeEqualOnAllWorkers({ model: x })
        u.set(p)
        // u becomes the mean of p over the present workers. It is sent under the key `momentum`.
        await context.average({ momentum: u })
        x.add(1, u)
        roundStartModel.set(x)
      },
      evaluationPoint(into) {
        into.set(x).add(-1, u)
      },
    }
  },
}
