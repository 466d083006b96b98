import { z } from 'zod'
import { localSteps } from '../optimizers/hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ localSteps })

/**
 * SCAFFOLD, option II: control variates remove the drift of the local steps.
 *
 * If only some workers take part, x is their mean, and the common variate moves by the mean
 * change of their own variates, times their share of all workers.
 *
 * Karimireddy et al.: SCAFFOLD (ICML 2020).
 */
export const scaffold: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'scaffold',
  title: 'SCAFFOLD',
  goodFor: 'FedAvg for non-IID shards',
  source: 'Karimireddy et al. (2020), option II',
  arxiv: '1910.06378',
  whatIsSent: 'The model and the control variate to every other worker every K steps.',
  pseudocode: () => `
      x = x - eta (g - c + d)
      every K steps:
        c = c - d + (x_start - x) / (K eta_mean)
        d = average(c), x = average(x)`,
  whenMembersChange:
    'The common control variate is taken over the workers that are present; new ones start without one of their own.',
  partners: 'everybody',
  samplesWorkers: true,
  clientsSendMore: true,
  /** This is the key of `ownVariate` in the memory. */
  keptByClients: ['own'],
  lacksMomentum: true,
  compressorCount: 0,
  compressible: ['model', 'tracker'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ localSteps }, { model: x, memory }) {
    // In the pseudocode, `ownVariate` is c and `meanVariate` is d.
    const ownVariate = memory.vector('own')
    const meanVariate = memory.vector('mean')
    const modelAtRoundStart = memory.scratch().set(x)
    const variateChange = memory.scratch()
    const etaSum = memory.value('etaSum', 0)
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        if (!context.isIdle) {
          x.add(-eta, g).add(eta, ownVariate).add(-eta, meanVariate)
          etaSum.value += eta
        }
        if ((context.step + 1) % localSteps !== 0) return
        const { participation } = context
        const rateSum = etaSum.value
        etaSum.value = 0
        if (participation) {
          variateChange.zero()
          if (participation.includesThisWorker && rateSum > 0)
            variateChange
              .add(-1, meanVariate)
              .add(1 / rateSum, modelAtRoundStart)
              .add(-1 / rateSum, x)
          ownVariate.add(1, variateChange)
          await context.average({ model: x, tracker: variateChange })
          meanVariate.add(participation.share, variateChange)
        } else {
          // A worker that has taken no step since the roster changed keeps its control variate.
          if (rateSum > 0)
            ownVariate
              .add(-1, meanVariate)
              .add(1 / rateSum, modelAtRoundStart)
              .add(-1 / rateSum, x)
          meanVariate.set(ownVariate)
          await context.average({ model: x, tracker: meanVariate })
        }
        modelAtRoundStart.set(x)
      },
      async onRosterChange(context) {
        meanVariate.set(ownVariate)
        await context.average({ model: x, tracker: meanVariate })
        modelAtRoundStart.set(x)
        etaSum.value = 0
      },
    }
  },
}
