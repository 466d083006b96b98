import { z } from 'zod'
import { beta, localSteps } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

/**
 * The default is one local step. With several, models drift much further apart than with the
 * algorithm D-SUM, which gossips the result of the local steps too.
 */
const hyperparameters = z.object({ beta, localSteps: localSteps.default(1) })

/**
 * OLDSGD: workers take local steps while their models are on the way to the neighbors.
 *
 * x_start, the model before the K local steps, is sent before they begin. So a round takes only as
 * long as the slower of computing and sending. The momentum m is never sent; the paper has no
 * momentum (beta = 0).
 *
 * Zhou, Pu: Accelerating decentralized optimization via overlapping local steps (2026, arXiv
 * 2601.01493). With one local step and without momentum it is D-PSGD as Lian et al. (2017) wrote
 * it, combine then adapt; on a complete graph it is CoCoD-SGD (Shen et al. 2019).
 */
export const oldsgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'oldsgd',
  title: 'OLDSGD',
  goodFor: 'Slow links: sends while it computes',
  source: 'Zhou and Pu (2026), with momentum',
  arxiv: '2601.01493',
  reconstructedFrom: 'summaries by others',
  whatIsSent: 'The model to every neighbor every K steps, while the next K steps are computed.',
  pseudocode: () => `
      m = beta m + g
      x = x - eta m
      every K steps:  x = x - x_start + mix(x_start)`,
  whenMembersChange: 'The current round ends without mixing.',
  partners: 'neighbors',
  timeVaryingTopologyNote:
    'The mean model follows momentum SGD on the mean gradient, as on a fixed graph.',
  takesOptimizer: true,
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = createLocalStep(parts, { beta })
    const roundStartModel = memory.scratch()
    const mixedStartModel = memory.scratch()
    const isMixing = memory.value('is mixing', false)
    // `endMix` completes the gossip that began with the round. A run that stops within a round
    // completes that gossip before it is saved. When the run is continued, `endMix` is undefined,
    // and only BatchNorm's statistics (the side data) remain to be mixed.
    let endMix: (() => Promise<void>) | undefined
    return {
      model: x,
      async step(context) {
        if (context.step % localSteps === 0) {
          roundStartModel.set(x)
          mixedStartModel.set(x)
          endMix = await context.beginMix({ model: mixedStartModel })
          isMixing.value = true
        }
        takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps !== 0 || !isMixing.value) return
        await (endMix ?? context.mixSideData)?.()
        isMixing.value = false
        x.add(-1, roundStartModel).add(1, mixedStartModel)
      },
      async onRosterChange() {
        isMixing.value = false
      },
    }
  },
}
