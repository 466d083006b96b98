/*
 * Under label skew, the workers' gradients pull their models apart. Gradient tracking adds a
 * correction c to each worker's gradients, which turns them towards the mean gradient.
 */

import { z } from 'zod'
import { beta, fractionField, localSteps, s } from '../optimizers/hyperparameters.ts'
import { centerAcrossWorkers } from './center.ts'
import type { AlgorithmDefinition } from './types.ts'

/** `s` is the parameter of D-SUM's unified momentum: 0 gives heavy ball, and 1 Nesterov. */
const hyperparameters = z.object({
  beta,
  s,
  localSteps,
  momentumChanges: z
    .enum(['each-step', 'each-round'])
    .default('each-round')
    .describe(
      'When the momentum changes. each-round, the lab’s own reading of the paper: it stays the same during the local steps, which is stable with any number of them, and is not gossiped. each-step, as in the summary of the paper: it follows every gradient, and is gossiped (half as many bytes again)',
    ),
  trackingStrength: fractionField(
    1,
    'How much of the tracker’s correction is added to each gradient: 1 is full gradient tracking, 0 is none',
  ),
})

/**
 * The share of gossip's change to the model that is added to the momentum. More than this makes
 * models oscillate on graphs whose mixing matrix has eigenvalues near -0.7; a torus of 16 workers
 * has -0.6.
 */
const GOSSIP_MOMENTUM_SHARE = 1 / 3

/**
 * GT-DSUM: D-SUM on gradients that are corrected by a tracker, so that differing shards do not pull
 * the workers apart.
 *
 * With momentumChanges = each-step and several local steps, the correction, which stays the same
 * for the whole round, builds up a momentum that carries the model too far, and the next correction
 * is larger. This diverges at learning rates that D-SUM allows, the earlier the more local steps
 * there are (src/cluster/reference/gt-dsum.test.ts).
 *
 * The corrections c always sum to zero over the workers. Du, Cheng, Ni: A unified momentum-based
 * paradigm (AIJ 332, 2024), written with the corrections c instead of the trackers. The rule for a
 * momentum that changes each round is the lab's own reading of the paper, not a formula of its
 * authors. That the momentum also follows the movement of the mixed model is from Lin et al.:
 * Quasi-global momentum (ICML 2021).
 */
export const gtDsum: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gt-dsum',
  title: 'GT-DSUM',
  goodFor:
    'Non-IID shards. With strong label skew, it needs few local steps. Unlike in the summary of its paper, the momentum is not gossiped unless it changes at each step',
  source: 'Du, Cheng, Ni (2024), GT-DSUM',
  arxiv: '2303.00179',
  reconstructedFrom:
    'a third party’s summary of the paper and the serial method that it generalizes (Yan et al. 2018). With momentumChanges = each-round, the rule for the momentum is the lab’s own reading, and borrows its term with 1/3 from quasi-global momentum (Lin et al. 2021)',
  whatIsSent:
    'The model and the mean corrected gradient to every neighbor every K steps; with a momentum that changes at each step, the momentum too.',
  pseudocode: ({ momentumChanges }) =>
    momentumChanges === 'each-round'
      ? `
      v = g + trackingStrength c
      x = x - eta (s v + (1 - s (1 - beta)) (beta m + v))
      every K steps:
        m = beta m + v_mean + 1/3 (x - mix(x)) / (K eta_mean)
        x = mix(x), c = mix(g_mean + c) - g_mean`
      : `
      v = g + trackingStrength c
      m = beta m + v
      x = x - eta (s v + (1 - s (1 - beta)) m)
      every K steps:
        x = mix(x), m = mix(m), c = mix(g_mean + c) - g_mean`,
  partners: 'neighbors',
  reliesOnConservedSum: true,
  timeVaryingTopologyNote:
    'The corrections sum to zero for any sequence of matrices, so it still reaches the exact optimum when shards differ.',
  compressorCount: 0,
  compressible: ['model', 'momentum', 'tracker'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, s, localSteps, momentumChanges, trackingStrength }, { model: x, memory }) {
    const changesEachRound = momentumChanges === 'each-round'
    const m = memory.vector('m')
    const c = memory.vector('c')
    const v = memory.scratch()
    const gradientSum = memory.scratch()
    const tracker = memory.scratch()
    /**
     * The number of corrected gradients in `gradientSum`. It stays below localSteps in a round that
     * restarted because workers joined or left.
     */
    const summedCount = memory.value('summed', 0)
    const etaSum = memory.value('etaSum', 0)
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        v.set(await context.gradient(x)).add(trackingStrength, c)
        gradientSum.add(1, v)
        summedCount.value++
        etaSum.value += eta
        const momentumFactor = -eta * (1 - s * (1 - beta))
        if (changesEachRound) x.add(-eta * s + momentumFactor, v).add(momentumFactor * beta, m)
        else {
          m.scale(beta).add(1, v)
          x.add(-eta * s, v).add(momentumFactor, m)
        }
        if ((context.step + 1) % localSteps !== 0) return
        const meanGradient = gradientSum.scale(1 / summedCount.value)
        tracker.set(meanGradient)
        // The tracker includes the whole correction, even if the steps used only a part of it.
        if (trackingStrength < 1) tracker.add(1 - trackingStrength, c)
        if (changesEachRound) {
          const unmixedModel = v.set(x)
          await context.mix({ model: x, tracker })
          const gossipChangeFactor = GOSSIP_MOMENTUM_SHARE / etaSum.value
          m.scale(beta)
            .add(1, meanGradient)
            .add(gossipChangeFactor, unmixedModel)
            .add(-gossipChangeFactor, x)
        } else await context.mix({ model: x, momentum: m, tracker })
        if (trackingStrength < 1) c.scale(trackingStrength)
        c.add(-1, meanGradient).add(1, tracker)
        gradientSum.zero()
        summedCount.value = 0
        etaSum.value = 0
      },
      async onRosterChange(context) {
        gradientSum.zero()
        summedCount.value = 0
        etaSum.value = 0
        await centerAcrossWorkers(c, tracker, context)
      },
      correction(into) {
        into.set(c)
      },
    }
  },
}
