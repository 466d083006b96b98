import { line } from '../rules/notation.ts'
import { defineAdaptiveAlgorithm } from './fedadam.ts'

/**
 * FedYogi: FedAdam whose mean squares change only slowly, so that a single large step does not slow
 * a parameter down for long.
 *
 * Reddi et al.: Adaptive federated optimization (ICLR 2021), Algorithm 2.
 */
export const fedyogi = defineAdaptiveAlgorithm(
  'FedYogi',
  'FedAdam whose step lengths change more slowly',
  (m, v, d, _, share) => {
    const square = m.mul(d, d)
    const sign = m.sub(m.above(square, v), m.above(v, square))
    return m.add(v, m.mul(share, m.mul(sign, square)))
  },
  'v = v - (1 - squareBeta) d^2 sign(v - d^2)',
  line`v \leftarrow v - (1 - \squareBeta)\, d^2 \operatorname{sign}(v - d^2)`,
)
