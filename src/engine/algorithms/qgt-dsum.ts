import { fractionField } from '../optimizers/hyperparameters.ts'
import { formatPullFactor } from './pull.ts'
import { createQgDsum, qgDsum } from './qg-dsum.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = qgDsum.hyperparameters.extend({
  trackerGain: fractionField(
    0.05,
    'How much of the movement that gossip causes is added to the correction in each round; 0 is QG-DSUM',
  ),
  trackerDecay: fractionField(0.97, 'How much of the old correction is kept in each round'),
})

/**
 * QGT-DSUM: QG-DSUM with damped gradient tracking. If gossip keeps moving a model in one direction,
 * the worker's shard is biased in the opposite one. The correction c accumulates these moves, so it
 * needs no extra message. It also decays, so that it keeps up with a model that changes fast.
 */
export const qgtDsum: AlgorithmDefinition<typeof hyperparameters.shape> = {
  ...qgDsum,
  id: 'qgt-dsum',
  title: 'QGT-DSUM',
  goodFor: 'Strongly non-IID shards, with local steps and damped tracking',
  source: 'The lab’s own: QG-DSUM with a decaying correction that follows gossip',
  pseudocode: (_, pull) => `
      v = g + c
      x = x - eta (s v + (1 - s (1 - beta)) (beta m + v))
      every K steps:
        p = ${formatPullFactor(pull)}(x - mix(x)) / (K eta_mean)
        m = beta m + v_mean + p
        c = trackerDecay c + trackerGain p
        x = mix(x)`,
  hyperparameters,
  create: ({ trackerGain, trackerDecay, ...rest }, parts) =>
    createQgDsum(rest, parts, {
      c: parts.memory.vector('c'),
      gain: trackerGain,
      decay: trackerDecay,
    }),
}
