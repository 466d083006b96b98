import { z } from 'zod'
import { beta, nesterov } from '../optimizers/hyperparameters.ts'
import { exchange, line, meanOverWorkers } from '../rules/notation.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  nesterov: nesterov.default(true),
  resetInterval: z
    .int()
    .min(1)
    .max(10_000)
    .meta({ period: 'steps' })
    .default(50)
    .describe('Steps between error resets (H)'),
})

/**
 * Communication-efficient SGD with error reset. Each worker sends a compressed part of its update
 * p, and applies the rest r at once to its own model. e adds up these unsent parts, and every H
 * steps the workers synchronize it. x_i - e_i is always the same on all workers.
 *
 * In the pseudocode, C2 is the run's compressor, and C1 its reset compressor. The equations call
 * them C and C'.
 */
export const cser: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'cser',
  title: 'CSER',
  goodFor: 'Slow links: what is not sent is used locally',
  source: 'Xie et al. (2020), M-CSER',
  arxiv: '2007.13221',
  whatIsSent:
    'The compressed momentum step after every step, and the compressed residual every H steps.',
  pseudocode: ({ nesterov }) => `
      m = beta m + g,  p = eta ${formatStepDirection('m', nesterov)}
      r = p - C2(p)
      x = x - average(C2(p)) - r,  e = e - r
      every H steps:  r = e - C1(e),  x = x - e + average(C1(e)) + r,  e = r`,
  transfers: ({ resetInterval }) => [
    { method: 'average', period: 1, vectors: [], messages: 1 },
    { method: 'average', period: Number(resetInterval), vectors: [], messages: 1, isReset: true },
  ],
  equations: ({ nesterov }) => ({
    point: 'x_i',
    step: [
      line`m_i \leftarrow \beta\, m_i + g_i`,
      nesterov
        ? line`p_i \leftarrow \learningRate\,(g_i + \beta\, m_i)`
        : line`p_i \leftarrow \learningRate\, m_i`,
      line`r_i \leftarrow p_i - C(p_i)`,
      exchange`x_i \leftarrow x_i - ${meanOverWorkers`C(p_j)`} - r_i`,
      line`e_i \leftarrow e_i - r_i`,
    ],
    round: [
      line`r_i \leftarrow e_i - C'(e_i)`,
      exchange`x_i \leftarrow x_i - e_i + ${meanOverWorkers`C'(e_j)`} + r_i`,
      line`e_i \leftarrow r_i`,
    ],
  }),
  whenMembersChange: 'The common part, which is the model minus its residual, is made equal again.',
  partners: 'everybody',
  whyNoSecureAggregation:
    'Its workers never share one model from which all could continue when one of them leaves.',
  compressorCount: 2,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, nesterov, resetInterval }, { model: x, memory, compressor, resetCompressor }) {
    const m = memory.vector('m')
    const p = memory.scratch()
    const e = memory.vector('e')
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        m.scale(beta).add(1, g)
        p.set(m)
        if (nesterov) p.scale(beta).add(1, g)
        p.scale(context.learningRate)
        const sentUpdate = await compressor.compress(p, context.step)
        const meanUpdate = await context.averageMessage(sentUpdate)
        // The residual r is computed in place, since p is not needed again.
        const r = p.addMessage(-1, sentUpdate)
        x.addMessage(-1, meanUpdate).add(-1, r)
        e.add(-1, r)
        if ((context.step + 1) % resetInterval !== 0) return
        const sentResidual = await resetCompressor.compress(e, context.step)
        const meanResidual = await context.averageMessage(sentResidual)
        x.addMessage(-1, sentResidual).addMessage(1, meanResidual)
        e.addMessage(-1, sentResidual)
      },
      async onRosterChange(context) {
        const commonPart = p.set(x).add(-1, e)
        await context.makeEqualOnAllWorkers({ model: commonPart })
        x.set(commonPart).add(1, e)
      },
    }
  },
}
