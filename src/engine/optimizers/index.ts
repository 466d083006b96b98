/*
 * The local optimizer. Many algorithms only say what workers exchange, and leave open how each of them gets from a gradient to its next model. The run's
 * `optimizer` decides that for all of these algorithms.
 */

import { z } from 'zod'
import { type Equation, line } from '../algorithms/notation.ts'
import type { AlgorithmParts, StepContext } from '../algorithms/types.ts'
import { lengthOf, momentumStep } from '../algorithms/vector-algebra.ts'
import type { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import { type Matrix, orthogonalize } from './orthogonal.ts'

const momentumField = (usual: number, help = 'How much of the old mean gradient is kept at each step') =>
  z.number().min(0).lt(1).default(usual).describe(help)
const matrixBetaField = (usual: number) => momentumField(usual, 'Momentum of weights that are matrices, whose steps Muon makes orthogonal')

const adamFields = {
  beta1: momentumField(0.9),
  beta2: z.number().min(0).lt(1).default(0.999).describe('How much of the old mean square of the gradients is kept at each step'),
  epsilon: z
    .number()
    .positive()
    .max(1)
    .default(1e-8)
    .describe('Added to the root mean square, by which steps are divided: larger values adapt less'),
}

/** With less, which float32 takes for zero, a parameter without gradients would become 0 / 0. */
const MIN_EPSILON = 1e-30

export const optimizerSchema = z.discriminatedUnion('id', [
  z.strictObject({ id: z.literal('sgd') }),
  z.strictObject({ id: z.literal('momentum'), beta1: adamFields.beta1 }),
  z.strictObject({ id: z.literal('adam'), ...adamFields }),
  z.strictObject({ id: z.literal('adamw'), ...adamFields }),
  z.strictObject({ id: z.literal('muon'), matrixBeta: matrixBetaField(0.95), ...adamFields }),
  z.strictObject({
    id: z.literal('muon-sgd'),
    matrixBeta: matrixBetaField(0.6),
    matrixRate: z
      .number()
      .positive()
      .max(100)
      .default(0.2)
      .describe('Learning rate of matrices, as a multiple of that of the other weights'),
    beta1: momentumField(0.85),
  }),
])

export type OptimizerConfig = z.output<typeof optimizerSchema>
type AdamConfig = Exclude<OptimizerConfig, { id: 'sgd' | 'momentum' | 'muon-sgd' }>
export type MuonConfig = Extract<OptimizerConfig, { id: 'muon' }>
type MuonSgdConfig = Extract<OptimizerConfig, { id: 'muon-sgd' }>

/** whether weight decay shrinks the model itself, and is no part of the gradients */
export const decaysModel = ({ id }: OptimizerConfig): boolean => id === 'adamw' || id === 'muon'

/** The weight decay that is part of every gradient. */
export const decayOfGradients = (optimizer: OptimizerConfig, weightDecay: number): number => (decaysModel(optimizer) ? 0 : weightDecay)

/**
 * Returns the function that moves a worker's model x along a gradient g. What it remembers stays with the worker.
 * @param momentum of the algorithm's own steps, which other optimizers than `sgd` replace; absent: plain SGD
 */
export function localStep(
  { optimizer = { id: 'sgd' }, weightDecay = 0, memory, matrices = [] }: Partial<AlgorithmParts> & Pick<AlgorithmParts, 'memory'>,
  momentum?: { beta: number; nesterov?: boolean },
): (x: Vector, g: Vector, context: Pick<StepContext, 'learningRate' | 'rests'>) => Promise<void> {
  const take = stepOf()
  return async (x, g, { learningRate, rests }) => {
    // The zeros that a resting worker gets are no gradient, and must not count in its means.
    if (!rests) await take(x, g, learningRate)
  }

  function stepOf(): Step {
    if (optimizer.id === 'muon') return muon(optimizer, matrices, weightDecay, memory).step
    if (optimizer.id === 'muon-sgd') return muonSgd(optimizer, matrices, weightDecay, memory)
    if (optimizer.id === 'momentum') return momentumSgd({ beta: optimizer.beta1 }, memory)
    if (optimizer.id !== 'sgd') return adam(optimizer, weightDecay, memory).step
    return momentum ? momentumSgd(momentum, memory) : plainSgd
  }
}

type Step = (x: Vector, g: Vector, eta: number) => void | Promise<void>

interface Restartable {
  step: Step
  /** Forgets all earlier gradients. */
  restart(): void
}

const plainSgd: Step = (x, g, eta) => {
  x.add(-eta, g)
}

function momentumSgd({ beta, nesterov = false }: { beta: number; nesterov?: boolean }, memory: Memory): Step {
  const m = memory.vector('m')
  return (x, g, eta) => {
    m.scale(beta).add(1, g)
    momentumStep(x, m, g, eta, beta, nesterov)
  }
}

/**
 * Adam, and AdamW with its decoupled weight decay, as in `ADAM_BOX`, in step t = 1, 2, ... of this worker. Kingma, Ba: Adam (ICLR 2015), Algorithm 1. Loshchilov, Hutter: Decoupled weight decay regularization
 * (ICLR 2019), Algorithm 2, with the decay multiplied by the learning rate, as in PyTorch.
 */
function adam({ id, beta1, beta2, epsilon }: AdamConfig, weightDecay: number, memory: Memory): Restartable {
  const m = memory.vector('first moment')
  const v = memory.vector('second moment')
  /** beta1^t and beta2^t */
  const powers = memory.value('powers of beta', [1, 1])
  const step: Step = (x, g, eta) => {
    if (id !== 'adam') x.scale(1 - eta * weightDecay)
    powers.value = [powers.value[0] * beta1, powers.value[1] * beta2]
    const [first, second] = powers.value.map((power) => 1 - power)
    m.scale(beta1).add(1 - beta1, g)
    v.scale(beta2).addSquare(1 - beta2, g)
    // The same ratio, with both corrections taken out of the vectors.
    x.addRatio((-eta * Math.sqrt(second)) / first, m, v, Math.max(epsilon * Math.sqrt(second), MIN_EPSILON))
  }
  const restart = () => {
    m.zero()
    v.zero()
    powers.value = [1, 1]
  }
  return { step, restart }
}

/**
 * Muon, as in `MUON_BOX`: orthogonal steps for the matrices inside a model, and AdamW for everything else. Jordan et al., "Muon" (2024), with Nesterov's
 * momentum. The length of a step is that of Liu et al., "Muon is scalable for LLM training" (arXiv 2502.16982): about as long as AdamW's, so that both go
 * with the same learning rate and weight decay.
 */
export function muon(config: MuonConfig, matrices: readonly Matrix[], weightDecay: number, memory: Memory): Restartable {
  const b = memory.vector('momentum of matrices')
  const ahead = memory.scratch()
  const others = adam(config, weightDecay, memory)
  const factorOf = ({ rows, columns }: Matrix) => 0.2 * Math.sqrt(Math.max(rows, columns))
  const step: Step = async (x, g, eta) => {
    b.scale(config.matrixBeta).add(1, g)
    ahead.set(g).add(config.matrixBeta, b)
    if (ahead.gpu) ahead.gpu.orthogonalize(matrices, factorOf, 5)
    else {
      const values = await ahead.read()
      const steps = new Float32Array(values.length)
      for (const matrix of matrices) {
        const { offset, rows, columns } = matrix
        steps.set(values.subarray(offset, offset + rows * columns), offset)
        orthogonalize(steps, matrix, factorOf(matrix), { ...memory.space, iterations: 5 })
      }
      ahead.write(steps)
    }
    // Without a gradient, Adam leaves them alone.
    for (const { offset, rows, columns } of matrices) g.scalePart(0, offset, rows * columns)
    others.step(x, g, eta)
    x.add(-eta, ahead)
  }
  const restart = () => {
    b.zero()
    others.restart()
  }
  return { step, restart }
}

/**
 * Muon as in K. Jordan's airbench (2024) and `MUON_SGD_BOX`, for short runs of networks that normalize: matrices are kept at one length, so a step
 * turns them by an angle that only the learning rate decides. Everything else takes Nesterov's steps.
 */
function muonSgd({ matrixBeta, matrixRate, beta1 }: MuonSgdConfig, matrices: readonly Matrix[], weightDecay: number, memory: Memory): Step {
  const b = memory.vector('momentum of matrices')
  const ahead = memory.scratch()
  const others = momentumSgd({ beta: beta1, nesterov: true }, memory)
  return async (x, g, eta) => {
    // Weight decay is taken out of the gradient: made orthogonal, it would count as much as what there is to learn.
    ahead.set(g).add(-weightDecay, x)
    b.scale(matrixBeta).add(1, ahead)
    ahead.add(matrixBeta, b)
    for (const { offset, rows, columns } of matrices) g.scalePart(0, offset, rows * columns)
    others(x, g, eta)
    if (x.gpu && ahead.gpu) {
      x.gpu.normalize(matrices, ({ columns }) => Math.sqrt(columns))
      ahead.gpu.orthogonalize(matrices, () => eta * matrixRate, 3)
      x.add(-1, ahead)
      return
    }
    const [steps, weights] = [await ahead.read(), await x.read()]
    for (const matrix of matrices) {
      const { offset, rows, columns } = matrix
      const end = offset + rows * columns
      const factor = Math.sqrt(columns) / (lengthOf(weights.subarray(offset, end)) || 1)
      orthogonalize(steps, matrix, eta * matrixRate, { ...memory.space, iterations: 3 })
      for (let k = offset; k < end; k++) weights[k] = factor * weights[k] - steps[k]
    }
    x.write(weights)
  }
}

const momentumLines = [line`m_i \leftarrow \firstBeta\, m_i + g_i`, line`x_i \leftarrow x_i - \learningRate\, m_i`]
const decayLine = line`x_i \leftarrow x_i - \learningRate\, \weightDecay\, x_i`
const stepLines = [
  line`m_i \leftarrow \firstBeta\, m_i + (1 - \firstBeta)\, g_i`,
  line`v_i \leftarrow \secondBeta\, v_i + (1 - \secondBeta)\, g_i^2`,
  line`x_i \leftarrow x_i - \learningRate\, \frac{m_i / (1 - \firstBeta^t)}{\sqrt{v_i / (1 - \secondBeta^t)} + \epsilon} \quad (t \text{ own steps so far})`,
]

/** Adam as the documents show it. */
export const ADAM_BOX = `x = x - eta weightDecay x                                (AdamW)
m = beta1 m + (1 - beta1) g,   v = beta2 v + (1 - beta2) g^2
x = x - eta (m / (1 - beta1^t)) / (sqrt(v / (1 - beta2^t)) + epsilon)`

/** Muon as the documents show it. */
export const MUON_BOX = `b = matrixBeta b + g
x = x - eta 0.2 sqrt(max(rows, columns)) orthogonal(g + matrixBeta b)`

export const MUON_SGD_BOX = `b = matrixBeta b + g
x = sqrt(columns) x / |x| - eta matrixRate orthogonal(g + matrixBeta b)`

const muonSgdLines = [
  line`b_i \leftarrow \matrixBeta\, b_i + g_i - \weightDecay\, x_i`,
  line`x_i \leftarrow \sqrt{\text{columns}}\, \frac{x_i}{\lVert x_i \rVert} - \learningRate\, \matrixRate\, \text{orthogonal}(g_i - \weightDecay\, x_i + \matrixBeta\, b_i) \quad (\text{matrices})`,
  momentumLines[0],
  line`x_i \leftarrow x_i - \learningRate\, (g_i + \firstBeta\, m_i) \quad (\text{other weights})`,
]

const matrixLines = [
  line`b_i \leftarrow \matrixBeta\, b_i + g_i`,
  line`x_i \leftarrow x_i - \learningRate\, \tfrac{1}{5} \sqrt{\max(\text{rows}, \text{columns})}\, \text{orthogonal}(g_i + \matrixBeta\, b_i) \quad (\text{matrices})`,
]

/** The equations of a worker's own step with another optimizer than `sgd`. */
export function optimizerLines(optimizer: OptimizerConfig): Equation[] {
  if (optimizer.id === 'momentum') return momentumLines
  if (optimizer.id === 'muon-sgd') return muonSgdLines
  return [...(decaysModel(optimizer) ? [decayLine] : []), ...(optimizer.id === 'muon' ? matrixLines : []), ...stepLines]
}
