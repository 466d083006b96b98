import { z } from 'zod'
import type { Formula } from '../base/formula.ts'
import { line } from '../rules/notation.ts'
import { coefficientField, positiveFractionField } from './hyperparameters.ts'
import { momentumField } from './sgd.ts'
import type { Optimizer, OptimizerDefinition } from './types.ts'

export const adamFields = {
  beta1: momentumField(0.9),
  beta2: coefficientField(
    0.999,
    'How much of the old mean square of the gradients is kept at each step',
  ),
  epsilon: positiveFractionField(
    1e-8,
    'Added to the root mean square, by which steps are divided: larger values adapt less',
  ),
}

/**
 * A smaller epsilon could round to zero in float32, and a parameter without gradients would become
 * 0 / 0.
 */
const MIN_EPSILON = 1e-30

/** keep v + factor g^2 */
export const addSquare: Formula = (m, v, g, keep, factor) =>
  m.add(m.mul(keep, v), m.mul(factor, m.mul(g, g)))
/** x + factor u / (sqrt(v) + epsilon) */
export const addRatio: Formula = (m, x, factor, u, v, epsilon) =>
  m.add(x, m.mul(factor, m.div(u, m.add(m.sqrt(v), epsilon))))

export const adamSchema = z.strictObject({ id: z.literal('adam'), ...adamFields })
export const adamwSchema = z.strictObject({ id: z.literal('adamw'), ...adamFields })

/** Kingma, Ba: Adam (ICLR 2015), Algorithm 1, in step t = 1, 2, ... of this worker. */
export const adam: OptimizerDefinition<typeof adamSchema> = {
  family: 'adam',
  isAdaptive: true,
  lines: [
    line`m_i \leftarrow \firstBeta\, m_i + (1 - \firstBeta)\, g_i`,
    line`v_i \leftarrow \secondBeta\, v_i + (1 - \secondBeta)\, g_i^2`,
    line`x_i \leftarrow x_i - \learningRate\, \frac{m_i / (1 - \firstBeta^t)}{\sqrt{v_i / (1 - \secondBeta^t)} + \epsilon} \quad (t \text{ own steps so far})`,
  ],
  create({ beta1, beta2, epsilon }, { memory }) {
    const m = memory.vector('first moment')
    const v = memory.vector('second moment')
    /** beta1^t and beta2^t */
    const betaPowers = memory.value('powers of beta', [1, 1])
    const step: Optimizer['step'] = (x, g, eta) => {
      betaPowers.value = [betaPowers.value[0] * beta1, betaPowers.value[1] * beta2]
      const [firstCorrection, secondCorrection] = betaPowers.value.map((power) => 1 - power)
      m.scale(beta1).add(1 - beta1, g)
      v.assign(addSquare, v, g, beta2, 1 - beta2)
      // Both bias corrections are moved into the scalar factors, so that the vectors need no extra
      // pass.
      x.assign(
        addRatio,
        x,
        (-eta * Math.sqrt(secondCorrection)) / firstCorrection,
        m,
        v,
        Math.max(epsilon * Math.sqrt(secondCorrection), MIN_EPSILON),
      )
    }
    const restart = () => {
      m.zero()
      v.zero()
      betaPowers.value = [1, 1]
    }
    return { step, restart }
  },
}

/**
 * Loshchilov, Hutter: Decoupled weight decay regularization (ICLR 2019), Algorithm 2, with the
 * decay multiplied by the learning rate, as in PyTorch.
 */
export const adamw: OptimizerDefinition<typeof adamwSchema> = {
  family: 'adamw',
  isAdaptive: true,
  decaysModel: true,
  lines: [line`x_i \leftarrow x_i - \learningRate\, \weightDecay\, x_i`, ...adam.lines],
  create(config, parts) {
    const { step, restart } = adam.create(config, parts)
    return { step: (x, g, eta) => step(x.scale(1 - eta * parts.weightDecay), g, eta), restart }
  },
}
