import { z } from 'zod'
import { line } from '../rules/notation.ts'
import { defineAdaptiveAlgorithm } from './fedadam.ts'
import type { AlgorithmDefinition } from './types.ts'

const adaptiveAlgorithm = defineAdaptiveAlgorithm(
  'FedAdagrad',
  'FedAdam whose steps only become shorter',
  (m, v, d) => m.add(v, m.mul(d, d)),
  'v = v + d^2',
  line`v \leftarrow v + d^2`,
)
const {
  squareBeta: _,
  serverLr,
  outerBeta,
  ...sharedHyperparameters
} = adaptiveAlgorithm.hyperparameters.shape
const hyperparameters = z.object({
  firstServerLr: serverLr.describe(
    'Learning rate of the outer step: about how far each parameter moves in the first round',
  ),
  outerBeta: outerBeta
    .unwrap()
    .default(0)
    .describe(
      'Momentum coefficient of the outer step; 0 as in Flower, for 0.9 makes the first step a tenth as long',
    ),
  ...sharedHyperparameters,
})
/** FedAdagrad calls its outer learning rate `firstServerLr`, in pseudocode and equations too. */
const renameServerLr = (text: string) => text.replace('serverLr', 'firstServerLr')

/**
 * FedAdagrad: like FedAdam, but the second moment is the sum of all squared updates, without decay.
 * So steps only become shorter, and FedAdam's `squareBeta` is unused.
 *
 * Reddi et al.: Adaptive federated optimization (ICLR 2021), Algorithm 2.
 */
export const fedadagrad: AlgorithmDefinition<typeof hyperparameters.shape> = {
  ...adaptiveAlgorithm,
  hyperparameters,
  pseudocode: ({ firstServerLr, ...rest }) =>
    renameServerLr(
      adaptiveAlgorithm.pseudocode({ ...rest, serverLr: firstServerLr, squareBeta: 0 }),
    ),
  equations({ firstServerLr, ...rest }) {
    const { point, step, round } = adaptiveAlgorithm.equations?.({
      ...rest,
      serverLr: firstServerLr,
      squareBeta: 0,
    }) ?? { point: '', step: [] }
    return {
      point,
      step,
      round: round?.map((equation) => ({ ...equation, tex: renameServerLr(equation.tex) })),
    }
  },
  stepsPerRound: ({ localSteps }) => localSteps,
  create: ({ firstServerLr, ...rest }, parts) =>
    adaptiveAlgorithm.create({ ...rest, serverLr: firstServerLr, squareBeta: 0 }, parts),
}
