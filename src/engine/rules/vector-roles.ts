/*
 * Recognizes the model and a gradient tracker among the vectors that a rule sends. BatchNorm's
 * running statistics travel with a model, and compressed gossip treats a tracker differently.
 *
 * A role follows from how a vector behaves, and not from how its lines are spelled. So the rule is
 * run for one worker with one weight and a constant gradient, where an exchange changes nothing.
 */

import { createOperations, operationsOnNumbers } from '../base/formula.ts'
import {
  type AnalyzedRule,
  type Block,
  beginsAsModel,
  evaluateFactor,
  type Node,
  type Role,
} from './analyze.ts'
import { elementwiseFormulas } from './elementwise.ts'

const scalars = { eta: 0.01, etaBefore: 0.01, etaMean: 0.01, size: 4, t: 10 }
const numberOperations = createOperations<number>((name) => operationsOnNumbers[name])
/** Enough for a momentum of 0.999 to slow down visibly. */
const ROUNDS = 256
/** The steps of a longer round only repeat these. */
const MAX_STEPS_PER_ROUND = 2

export function inferRole(rule: AnalyzedRule, exchange: Node): Role {
  // Without gradients, a model stays what it was, apart from some weight decay.
  const [firstValue] = traceExchange(rule, exchange, { rounds: 1, model: 1, gradient: 0 })
  if (Math.abs(firstValue - 1) < 0.1) return 'model'

  const trial = { rounds: ROUNDS, model: 0, gradient: 1 }
  const values = traceExchange(rule, exchange, trial)
  const [middle, last] = [Math.floor(values.length / 2), values.length - 1]
  const getSpeed = (index: number) => Math.abs(values[index] - values[index - 2])
  // A tracker keeps what its neighbors have added to it. Unlike a sum of gradients, it settles.
  const disturbedValues = traceExchange(rule, exchange, { ...trial, disturbance: 1 })
  const keepsSum = Math.abs(disturbedValues[last] - values[last] - 1) < 1e-3
  const settles = getSpeed(last) <= 0.999 * getSpeed(middle) + 1e-9
  // The change of the gradient, g - g_before, is compressed in the same way.
  const fades = values.some(Boolean) && Math.abs(values[last]) <= Math.abs(values[middle]) / 2
  return (keepsSum && settles) || fades ? 'tracker' : 'plain'
}

interface Trial {
  rounds: number
  /** the initial weight */
  model: number
  gradient: number
  /** what the first exchange adds to the vector */
  disturbance?: number
}

/** Returns the value that each exchange of a vector sends. */
function traceExchange(rule: AnalyzedRule, exchange: Node, trial: Trial): number[] {
  const steps = Math.min(rule.stepsPerRound, MAX_STEPS_PER_ROUND)
  const slots = new Map<string, number>()
  const sentValues: number[] = []
  let nodeValues = new Map<Node, number>()
  const evaluate = (node: Node): number => {
    const value = nodeValues.get(node) ?? compute(node)
    nodeValues.set(node, value)
    return value
  }
  const compute = (node: Node): number => {
    switch (node.kind) {
      case 'kept':
        return slots.get(node.slot) ?? (beginsAsModel(node.slot) ? trial.model : 0)
      case 'gradient':
        // Its point may be sent too.
        evaluate(node.point)
        return trial.gradient
      case 'optimized':
        return evaluate(node.model) - scalars.eta * evaluate(node.operand)
      case 'combination':
        return node.terms.reduce(
          (sum, { factor, operand }) => sum + evaluateFactor(factor, scalars) * evaluate(operand),
          0,
        )
      case 'elementwise': {
        const { operation, operands } = node
        if (operation === 'ones') return 1
        const [a, b] = operands.map(evaluate)
        return elementwiseFormulas[operation === 'norm' ? 'abs' : operation](numberOperations, a, b)
      }
      default: {
        const value = evaluate(node.operand)
        const isFirstExchange = node === exchange && sentValues.push(value) === 1
        return isFirstExchange ? value + (trial.disturbance ?? 0) : value
      }
    }
  }
  const runBlock = ({ results }: Block) => {
    nodeValues = new Map()
    const newValues = [...results].map(([slot, node]) => [slot, evaluate(node)] as const)
    for (const [slot, value] of newValues) slots.set(slot, value)
  }
  for (let round = 0; round < trial.rounds; round++) {
    for (let step = 0; step < steps; step++) runBlock(rule.step)
    for (const [slot, sum] of slots)
      if (slot.endsWith(' sum')) slots.set(slot, (sum * rule.stepsPerRound) / steps)
    if (rule.round) runBlock(rule.round)
  }
  return sentValues
}
