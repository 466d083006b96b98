import { exchange, line } from '../rules/notation.ts'
import { createDpa, dpa, fastIterateLines, gradientPointTex } from './dpa.ts'

const PERIOD = 5

/**
 * DPA with one message per step: every fifth step uses no gradient, and gossips the model instead
 * of the fast iterate.
 */
export const dpa1g: typeof dpa = {
  ...dpa,
  id: 'dpa-1g',
  title: 'DPA-1G',
  goodFor: 'DPA with half the bytes',
  whatIsSent:
    'One vector to every neighbor after every step: four times the fast iterate, then the model.',
  pseudocode: () => `
      g, y and u as in DPA           except in every fifth step
      x = (1 - a) x + a y
      x = mix(x)                     only in every fifth step`,
  transfers: () => [{ method: 'mix', period: 1, vectors: ['model'], messages: 0 }],
  equations: () => ({
    point: gradientPointTex,
    step: [
      ...fastIterateLines,
      line`x_i \leftarrow (1 - a)\, x_i + a\, y_i`,
      exchange`x_i \leftarrow \textstyle\sum_j W_{ij}\, x_j \quad (\text{every fifth step, which leaves } y_i, u_i)`,
    ],
  }),
  create: (hyperparameters, parts) =>
    createDpa(hyperparameters, parts, (step) => {
      const mixesModel = (step + 1) % PERIOD === 0
      return { updatesFastIterate: !mixesModel, mixesModel }
    }),
}
