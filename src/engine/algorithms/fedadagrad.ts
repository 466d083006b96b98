import { z } from 'zod'
import { line } from '../rules/notation.ts'
import { adaptive } from './fedadam.ts'
import type { AlgorithmDefinition } from './types.ts'

const likeFedAdam = adaptive(
  'FedAdagrad',
  'FedAdam whose steps only become shorter',
  (v, square) => v + square,
  'v = v + d^2',
  line`v \leftarrow v + d^2`,
)
const { squareBeta: _, serverLr, outerBeta, ...others } = likeFedAdam.hyperparameters.shape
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
  ...others,
})
const renamed = (text: string) => text.replace('serverLr', 'firstServerLr')

/**
 * FedAdagrad: FedAdam that never forgets a square, so steps only become shorter.
 *
 * Reddi et al.: Adaptive federated optimization (ICLR 2021), Algorithm 2.
 */
export const fedadagrad: AlgorithmDefinition<typeof hyperparameters.shape> = {
  ...likeFedAdam,
  hyperparameters,
  box: ({ firstServerLr, ...rest }) =>
    renamed(likeFedAdam.box({ ...rest, serverLr: firstServerLr, squareBeta: 0 })),
  equations({ firstServerLr, ...rest }) {
    const { point, step, round } = likeFedAdam.equations?.({
      ...rest,
      serverLr: firstServerLr,
      squareBeta: 0,
    }) ?? { point: '', step: [] }
    return { point, step, round: round?.map((one) => ({ ...one, tex: renamed(one.tex) })) }
  },
  stepsPerRound: ({ localSteps }) => localSteps,
  create: ({ firstServerLr, ...rest }, parts) =>
    likeFedAdam.create({ ...rest, serverLr: firstServerLr, squareBeta: 0 }, parts),
}
