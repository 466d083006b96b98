import { z } from 'zod'
import { localSteps } from '../optimizers/hyperparameters.ts'
import { centerAcrossWorkers } from './center.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ localSteps })

/**
 * K-GT: gradient tracking with K local steps. It tracks the distance that the model moved in a
 * round.
 *
 * The corrections c always sum to zero over the workers. Liu et al.: Decentralized gradient
 * tracking with local steps (2024).
 */
export const kGt: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'k-gt',
  title: 'K-GT',
  goodFor: 'Non-IID shards, with few messages',
  source: 'Liu et al. (2024)',
  arxiv: '2301.01313',
  whatIsSent: "The model and the round's mean step to every neighbor every K steps.",
  pseudocode: () => `
      x = x - eta (g + c)
      every K steps:
        z = (x_start - x) / (K eta_mean)
        c = c + mix(z) - z
        x = mix(x_start) - K eta_mean mix(z)`,
  partners: 'neighbors',
  reliesOnConservedSum: true,
  timeVaryingTopologyNote:
    'The corrections sum to zero for any sequence of matrices, so it still reaches the exact optimum when shards differ.',
  lacksMomentum: true,
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ localSteps }, { model: x, memory }) {
    const c = memory.vector('c')
    const modelAtRoundStart = memory.scratch().set(x)
    const z = memory.scratch()
    const mixedZ = memory.scratch()
    const etaSum = memory.value('etaSum', 0)
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        x.add(-eta, g).add(-eta, c)
        etaSum.value += eta
        if ((context.step + 1) % localSteps !== 0) return
        z.set(modelAtRoundStart)
          .add(-1, x)
          .scale(1 / etaSum.value)
        mixedZ.set(z)
        await context.mix({ model: modelAtRoundStart, tracker: mixedZ })
        c.add(1, mixedZ).add(-1, z)
        x.set(modelAtRoundStart).add(-etaSum.value, mixedZ)
        modelAtRoundStart.set(x)
        etaSum.value = 0
      },
      async onRosterChange(context) {
        modelAtRoundStart.set(x)
        etaSum.value = 0
        // This makes the corrections sum to zero again. `mixedZ` only serves as scratch.
        await centerAcrossWorkers(c, mixedZ, context)
      },
      correction(into) {
        into.set(c)
      },
    }
  },
}
