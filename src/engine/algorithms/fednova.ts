import { z } from 'zod'
import { localSteps } from '../optimizers/hyperparameters.ts'
import { exchange, gradientStep, line, meanOverWorkers } from '../rules/notation.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ localSteps })

/**
 * FedNova: FedAvg for workers that take different numbers of steps. Each one's progress is divided
 * by its number K_i of steps, so that those who take more do not pull the common model to their own
 * optimum.
 *
 * Wang et al.: Tackling the objective inconsistency problem in heterogeneous federated optimization
 * (NeurIPS 2020), for local steps with plain SGD.
 */
export const fednova: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'fednova',
  title: 'FedNova',
  goodFor: 'FedAvg for workers of different speed',
  source: 'Wang et al. (2020)',
  arxiv: '2007.07481',
  whatIsSent: 'The model and one number to every other worker every K steps.',
  pseudocode: () => `
      x = x - eta g
      after K_i steps:  d = average((x_start - x) / K_i),  x = x_start - average(K_i) d`,
  transfers: ({ localSteps }) => [
    { method: 'average', period: Number(localSteps), vectors: ['model'], messages: 0 },
  ],
  equations: () => ({
    point: 'x_i',
    step: [gradientStep],
    round: [
      exchange`d \leftarrow ${meanOverWorkers`(x^{\text{start}} - x_j) / K_j`} \quad (K_j \text{ steps of worker } j)`,
      line`x_i \leftarrow x^{\text{start}} - \bigl(${meanOverWorkers`K_j`}\bigr)\, d`,
    ],
  }),
  partners: 'everybody',
  weighsByImages: true,
  samplesWorkers: true,
  clientsSendMore: true,
  lacksMomentum: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ localSteps }, { model: x, memory }) {
    const modelAtRoundStart = memory.scratch().set(x)
    /** K_i: the number of steps that this worker has taken in the current round. */
    const stepsTaken = memory.value('taken', 0)
    return {
      model: x,
      async step(context) {
        x.add(-context.learningRate, await context.gradient(x))
        if (!context.isIdle) stepsTaken.value++
        if ((context.step + 1) % localSteps !== 0) return
        // Each worker rescales its update to K steps and sends the resulting model. What is
        // averaged must be a model, because it is also kept as the backup for a lost GPU device.
        const stepShare = Float32Array.of(stepsTaken.value / localSteps)
        if (stepsTaken.value > 0)
          x.scale(1 / stepShare[0]).add(1 - 1 / stepShare[0], modelAtRoundStart)
        stepsTaken.value = 0
        // This also replaces `stepShare` by its mean over the workers.
        await context.average({ model: x }, stepShare)
        x.scale(stepShare[0]).add(1 - stepShare[0], modelAtRoundStart)
        modelAtRoundStart.set(x)
      },
      async onRosterChange(context) {
        await context.average({ model: x })
        modelAtRoundStart.set(x)
        stepsTaken.value = 0
      },
    }
  },
}
