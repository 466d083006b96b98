import { z } from 'zod'
import { fractionField } from '../optimizers/hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  mu: fractionField(0.9, 'How much of the correction is applied: 0 is D-PSGD, 1 is D2'),
})

/**
 * Global update tracking: each worker corrects its gradient by the difference between its last
 * gradient and the step that its neighborhood then took.
 *
 * This is the paper's tracker y without the variables that cancel: x_before - x is eta times the
 * mixed trackers of the last step, so only the model must be sent. The gradient is taken at the
 * mixed model, as in the authors' code. W must stay the same, with all eigenvalues above -1 / (1 +
 * 2 mu): with mu = 0.9 an even ring still meets this.
 *
 * Aketi, Hashemi, Roy: Global update tracking: a decentralized learning algorithm for heterogeneous
 * data (NeurIPS 2023, arXiv 2305.04792).
 */
export const gut: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gut',
  title: 'Global update tracking (GUT)',
  goodFor: 'Non-IID shards, with an adjustable correction',
  source: 'Aketi, Hashemi, Roy (2023)',
  arxiv: '2305.04792',
  reconstructedFrom: 'the authors’ code',
  whatIsSent: 'The model to every neighbor after every step.',
  pseudocode: () => `
      d = g + mu ((x_before - x) / eta_before - g_before)
      x = mix(x - eta d)`,
  whenMembersChange:
    'Its memory only fits the old mixing matrix, so it restarts with a step of D-PSGD.',
  partners: 'neighbors',
  reliesOnConservedSum: true,
  topologies: {
    names: ['ring', 'complete', 'chain', 'star'],
    reason:
      'It needs a fixed mixing matrix without large negative eigenvalues: on other graphs the models drift further and further apart.',
    own: {
      needs: 'a symmetric matrix without eigenvalues below -1/3, such as (I + W) / 2',
      fits: ({ isSymmetric, eigenvalueFloor }) => isSymmetric && eigenvalueFloor >= -1 / 3,
    },
  },
  lacksMomentum: true,
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ mu }, { model: x, memory }) {
    const modelAtStepStart = memory.scratch()
    const previousModel = memory.vector('before')
    const previousGradient = memory.vector('gradientBefore')
    const previousEta = memory.value<number | null>('etaBefore', null)
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        modelAtStepStart.set(x)
        x.add(-eta, g)
        if (previousEta.value !== null)
          x.add((-mu * eta) / previousEta.value, previousModel)
            .add((mu * eta) / previousEta.value, modelAtStepStart)
            .add(mu * eta, previousGradient)
        previousModel.set(modelAtStepStart)
        previousGradient.set(g)
        previousEta.value = eta
        await context.mix({ model: x })
      },
      async onRosterChange() {
        previousEta.value = null
      },
    }
  },
}
