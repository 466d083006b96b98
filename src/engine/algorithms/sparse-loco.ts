import { z } from 'zod'
import { beta, fractionField, localSteps, outerLr } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  errorBeta: fractionField(
    0.95,
    'How much of the error residual is kept from one round to the next; 1 keeps everything',
  ),
  outerLr: outerLr(1),
  localSteps,
  overSenders: z
    .boolean()
    .default(true)
    .describe(
      'Whether each entry is averaged over the workers that sent it, as by the authors, or over all. Robust aggregation replaces either',
    ),
})

/**
 * SparseLoCo: DiLoCo with compressed messages. The residual e, which was not sent, decays slowly
 * and replaces the outer momentum.
 *
 * The local momentum m is never sent. The paper takes local steps with AdamW, which a run can
 * choose as its optimizer. It sends the largest of every few thousand entries, at 2 bits each. Here
 * the run's compressor decides what is sent: `chunk-top-k` with 2 `valueBits` comes nearest.
 *
 * Sarfi, Thérien, Lidin, Belilovsky: Communication efficient LLM pre-training with SparseLoCo
 * (2025, arXiv 2508.15706).
 */
export const sparseLoco: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'sparse-loco',
  title: 'SparseLoCo',
  goodFor: 'The slowest links: few averages, compressed',
  source: 'Sarfi et al. (2025), whose workers use AdamW',
  arxiv: '2508.15706',
  reconstructedFrom: 'summaries by others that agree',
  whatIsSent: 'The compressed sum of residual and progress to every other worker every K steps.',
  pseudocode: ({ overSenders }) => `
      m = beta m + g
      x = x - eta m
      every K steps:
        e = errorBeta e + x_start - x
        c = compress(e)
        x = x_start - outerLr ${overSenders ? 'senderAverage' : 'average'}(c)
        e = e - c`,
  whyNoSecureAggregation:
    'No worker keeps the last common model, from which all could continue when one of them leaves.',
  partners: 'everybody',
  takesOptimizer: true,
  compressorCount: 1,
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, errorBeta, outerLr, localSteps, overSenders }, parts) {
    const { model: x, memory, compressor } = parts
    const takeStep = createLocalStep(parts, { beta })
    const e = memory.vector('e')
    const roundStartModel = memory.scratch().set(x)
    return {
      model: x,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps !== 0) return
        e.scale(errorBeta).add(1, roundStartModel).add(-1, x)
        const sentMessage = await compressor.compress(e, context.step)
        const mean = await context.averageMessage(sentMessage, { overSenders, kind: 'model' })
        e.addMessage(-1, sentMessage)
        x.set(roundStartModel).addMessage(-outerLr, mean)
        roundStartModel.set(x)
      },
      async onRosterChange(context) {
        await context.makeEqualOnAllWorkers({ model: x })
        roundStartModel.set(x)
      },
    }
  },
}
