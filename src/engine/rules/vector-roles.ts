/*
 * Recognizes the model and a gradient tracker among the vectors that a rule sends. BatchNorm's
 * running statistics travel with a model, and compressed gossip treats a tracker differently.
 */

import { beginsAsModel, evaluateFactor, MODEL_SLOT, type Node } from './analyze.ts'

const sampleScalars = { eta: 0.1, etaBefore: 0.1, etaMean: 0.1, size: 4, t: 10 }
const isNear = (a: number, b: number) => Math.abs(a - b) < 1e-6

/** Whether a vector is a combination of models whose factors add up to 1. */
export function isModel(node: Node, stepsPerRound: number): boolean {
  const share = sumFactors(node, (source) => {
    // This slot sums the models of all steps of a round.
    if (source === `${MODEL_SLOT} sum`) return stepsPerRound
    return beginsAsModel(source) ? 1 : 0
  })
  return isNear(share, 1)
}

/** Whether a vector contains the change of the gradient, g - g_before. */
export function isTracker(node: Node): boolean {
  const gradientFactor = sumFactors(node, (source) => Number(source === GRADIENT))
  const previousFactor = sumFactors(node, (source) => Number(source.startsWith('g before')))
  return gradientFactor !== 0 && isNear(gradientFactor, -previousFactor)
}

/** No slot can have this name, because a rule's names have no spaces. */
const GRADIENT = 'this gradient'

/**
 * Writes a vector as a linear combination of slots and the gradient, and returns the weighted sum
 * of their factors.
 */
function sumFactors(root: Node, getWeight: (source: string) => number): number {
  // The sums are memoized, because the number of paths to a slot can grow exponentially.
  const sums = new Map<Node, number>()
  const getSum = (node: Node): number => {
    const sum = sums.get(node) ?? computeSum(node)
    sums.set(node, sum)
    return sum
  }
  const computeSum = (node: Node): number => {
    switch (node.kind) {
      case 'kept':
        return getWeight(node.slot)
      case 'gradient':
        return getWeight(GRADIENT)
      case 'optimized':
        return getSum(node.model)
      case 'combination':
        return node.terms.reduce(
          (sum, { factor, operand }) =>
            sum + evaluateFactor(factor, sampleScalars) * getSum(operand),
          0,
        )
      default:
        return getSum(node.operand)
    }
  }
  return getSum(root)
}
