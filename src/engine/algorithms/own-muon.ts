/* What the algorithms have in common that take Muon's step along an estimate v of the mean gradient. */

import { z } from 'zod'
import { type MuonConfig, optimizerSchema } from '../optimizers/index.ts'
import { line } from './notation.ts'

export const hyperparameters = z.object({
  beta: z.number().min(0).lt(1).default(0.8).describe('Momentum coefficient: how much of the old momentum is kept at each step'),
})

export const muonWith = ({ beta }: { beta?: unknown }) => optimizerSchema.parse({ id: 'muon', matrixBeta: beta }) as MuonConfig

export const muonBox = `
      b = beta b + v
      x = x - eta 0.2 sqrt(max(rows, columns)) orthogonal(v + beta b)   for each inner matrix
      x = x - eta adam(v)                                               for the other weights`

export const muonLines = [
  line`b_i \leftarrow \beta\, b_i + v_i`,
  line`x_i \leftarrow x_i - \learningRate\, \tfrac{1}{5} \sqrt{\max(\text{rows}, \text{columns})}\, \text{orthogonal}(v_i + \beta\, b_i) \quad (\text{matrices})`,
  line`x_i \leftarrow x_i - \learningRate\, \text{Adam}(v_i) \quad (\text{other weights})`,
]
