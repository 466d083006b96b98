import { z } from 'zod'
import type { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import { gradientStep, line } from '../rules/notation.ts'
import { coefficientField } from './hyperparameters.ts'
import type { Optimizer, OptimizerDefinition } from './types.ts'

export const momentumField = (
  defaultValue: number,
  help = 'How much of the old mean gradient is kept at each step',
) => coefficientField(defaultValue, help)

export const sgdSchema = z.strictObject({ id: z.literal('sgd') })
export const momentumSchema = z.strictObject({
  id: z.literal('momentum'),
  beta1: momentumField(0.9),
})

export const sgd: OptimizerDefinition<typeof sgdSchema> = {
  family: 'sgd',
  lines: [gradientStep],
  create: () => ({ step: (x, g, eta) => void x.add(-eta, g), restart() {} }),
}

export const momentum: OptimizerDefinition<typeof momentumSchema> = {
  family: 'momentum',
  lines: [
    line`m_i \leftarrow \firstBeta\, m_i + g_i`,
    line`x_i \leftarrow x_i - \learningRate\, m_i`,
  ],
  create: ({ beta1 }, { memory }) => createMomentumSgd({ beta: beta1 }, memory),
}

export function createMomentumSgd(
  { beta, nesterov = false }: { beta: number; nesterov?: boolean },
  memory: Memory,
): Optimizer {
  const m = memory.vector('m')
  return {
    step: (x, g, eta) => takeMomentumStep(x, m.scale(beta).add(1, g), g, eta, beta, nesterov),
    restart: () => void m.zero(),
  }
}

/**
 * Takes one momentum step: x = x - eta m, or with Nesterov x = x - eta (g + beta m), where m is the
 * new momentum.
 */
export function takeMomentumStep(
  x: Vector,
  m: Vector,
  g: Vector,
  eta: number,
  beta: number,
  nesterov: boolean,
): void {
  if (nesterov) x.add(-eta, g).add(-eta * beta, m)
  else x.add(-eta, m)
}
