import { z } from 'zod'
import type { Vector } from '../base/vector.ts'
import { beta, localSteps, s } from '../optimizers/hyperparameters.ts'
import { center } from './center.ts'
import { factorOf, pullOnOtherGraphs } from './pull.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

const hyperparameters = z.object({ beta, s, localSteps })

/**
 * QG-DSUM: GT-DSUM's momentum, which changes once a round, without its corrections. The momentum
 * takes up all the movement that comes from mixing, so that what a worker's shard adds to it and
 * what gossip takes back cancel. scripts/tools/corrections.mts measures what corrections cost.
 *
 * For an eigenvalue l of the mixing matrix, differences between models die out if (1 + l) / (1 - l)
 * > beta / (1 + beta). So l >= -1/3, as on a ring, allows every beta. pull.ts says what happens on
 * other graphs.
 */
export const qgDsum: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'qg-dsum',
  title: 'QG-DSUM',
  goodFor: 'Strongly non-IID shards, and few messages',
  source: 'The lab’s own: D-SUM (Du, Cheng, Ni 2024) with quasi-global momentum (Lin et al. 2021)',
  whatIsSent: 'The model to every neighbor every K steps.',
  bytesPerStep: '4D deg / K',
  box: (_, pull) => `
      x = x - eta (s g + (1 - s (1 - beta)) (beta m + g))
      every K steps:
        m = beta m + g_mean + ${factorOf(pull)}(x - mix(x)) / (K eta_mean)
        x = mix(x)`,
  partners: 'neighbors',
  onTimeVaryingTopologies: pullOnOtherGraphs,
  compressors: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create: (hyperparameters, parts) => createQgDsum(hyperparameters, parts),
}

/** @param tracking the correction that QGT-DSUM adds to every gradient */
export function createQgDsum(
  { beta, s, localSteps }: z.infer<typeof hyperparameters>,
  { model: x, memory, pull = 1 }: AlgorithmParts,
  tracking?: { c: Vector; gain: number; decay: number },
): Algorithm {
  const m = memory.vector('m')
  const sum = memory.scratch()
  const before = memory.scratch()
  /**
   * Number of gradients in `sum`: fewer than localSteps in a round that began with a change of
   * roster.
   */
  const summed = memory.value('summed', 0)
  const etaSum = memory.value('etaSum', 0)
  function beginRound() {
    sum.zero()
    summed.value = 0
    etaSum.value = 0
  }
  return {
    model: x,
    async step(context) {
      const eta = context.learningRate
      const g = await context.gradient(x)
      if (tracking) g.add(1, tracking.c)
      sum.add(1, g)
      summed.value++
      etaSum.value += eta
      const alongMomentum = -eta * (1 - s * (1 - beta))
      x.add(-eta * s + alongMomentum, g).add(alongMomentum * beta, m)
      if ((context.step + 1) % localSteps !== 0) return
      before.set(x)
      await context.mix({ model: x })
      const moved = before.add(-1, x)
      m.scale(beta)
        .add(1 / summed.value, sum)
        .add(pull / etaSum.value, moved)
      tracking?.c.scale(tracking.decay).add((tracking.gain * pull) / etaSum.value, moved)
      beginRound()
    },
    async onRosterChange(context) {
      beginRound()
      if (tracking) await center(tracking.c, before, context)
    },
  }
}
