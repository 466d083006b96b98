import { z } from 'zod'
import type { Vector } from '../base/vector.ts'
import { beta, localSteps, s } from '../optimizers/hyperparameters.ts'
import { centerAcrossWorkers } from './center.ts'
import { formatPullFactor, REDUCED_PULL_NOTE } from './pull.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

/** `s` is the parameter of D-SUM's unified momentum: 0 gives heavy ball, and 1 Nesterov. */
const hyperparameters = z.object({ beta, s, localSteps })

/**
 * QG-DSUM: local steps with a momentum that changes once a round, as in GT-DSUM, but without
 * gradient tracking. The change that gossip makes to the model is added to the momentum
 * (quasi-global momentum), where it cancels the bias of the worker's own shard.
 * scripts/tools/corrections.mts measures what corrections cost.
 *
 * For an eigenvalue l of the mixing matrix, differences between models die out if (1 + l) / (1 - l)
 * > beta / (1 + beta). So l >= -1/3, as on a ring, allows every beta. On other graphs, only the
 * share `pull` of the change is added (pull.ts).
 */
export const qgDsum: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'qg-dsum',
  title: 'QG-DSUM',
  goodFor: 'Strongly non-IID shards, and few messages',
  source: 'The lab’s own: D-SUM (Du, Cheng, Ni 2024) with quasi-global momentum (Lin et al. 2021)',
  whatIsSent: 'The model to every neighbor every K steps.',
  pseudocode: (_, pull) => `
      x = x - eta (s g + (1 - s (1 - beta)) (beta m + g))
      every K steps:
        m = beta m + g_mean + ${formatPullFactor(pull)}(x - mix(x)) / (K eta_mean)
        x = mix(x)`,
  partners: 'neighbors',
  timeVaryingTopologyNote: REDUCED_PULL_NOTE,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create: (hyperparameters, parts) => createQgDsum(hyperparameters, parts),
}

/**
 * Creates one worker's QG-DSUM, or with `tracking` its QGT-DSUM.
 * @param tracking the correction `c` that is added to every gradient. After each round, `c` is
 * multiplied by `decay`, and gains gossip's change to the model in proportion to `gain`.
 */
export function createQgDsum(
  { beta, s, localSteps }: z.infer<typeof hyperparameters>,
  { model: x, memory, pull = 1 }: AlgorithmParts,
  tracking?: { c: Vector; gain: number; decay: number },
): Algorithm {
  const m = memory.vector('m')
  const gradientSum = memory.scratch()
  const unmixedModel = memory.scratch()
  /**
   * The number of gradients in `gradientSum`. It stays below localSteps in a round that restarted
   * because workers joined or left.
   */
  const summedCount = memory.value('summed', 0)
  const etaSum = memory.value('etaSum', 0)
  function beginRound() {
    gradientSum.zero()
    summedCount.value = 0
    etaSum.value = 0
  }
  return {
    model: x,
    async step(context) {
      const eta = context.learningRate
      const g = await context.gradient(x)
      if (tracking) g.add(1, tracking.c)
      gradientSum.add(1, g)
      summedCount.value++
      etaSum.value += eta
      const momentumFactor = -eta * (1 - s * (1 - beta))
      x.add(-eta * s + momentumFactor, g).add(momentumFactor * beta, m)
      if ((context.step + 1) % localSteps !== 0) return
      unmixedModel.set(x)
      await context.mix({ model: x })
      const gossipChange = unmixedModel.add(-1, x)
      m.scale(beta)
        .add(1 / summedCount.value, gradientSum)
        .add(pull / etaSum.value, gossipChange)
      tracking?.c.scale(tracking.decay).add((tracking.gain * pull) / etaSum.value, gossipChange)
      beginRound()
    },
    async onRosterChange(context) {
      beginRound()
      if (tracking) await centerAcrossWorkers(tracking.c, unmixedModel, context)
    },
  }
}
