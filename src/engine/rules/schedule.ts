/*
 * Turns a rule's dataflow graph (analyze.ts) into operations on as few vectors as possible, as a
 * compiler allocates registers. Everything that can be sent together is sent in one exchange, and a
 * vector is changed in place if its old value is not needed. So a typed rule takes the time and the
 * memory of a built-in one.
 *
 * Each block goes through four passes: sort its nodes, count their uses, group them into levels,
 * and allocate vectors (allocate.ts).
 */

import { allocateVectors } from './allocate.ts'
import { type AnalyzedRule, type Block, listInputs, MODEL_SLOT, type Node } from './analyze.ts'
import type { Program } from './program.ts'
import { RuleError } from './syntax.ts'

const MAX_VECTORS = 24
/** The most exchanges in sequence, as when a vector is mixed and the result is mixed again. */
const MAX_EXCHANGES_PER_STEP = 4

export function scheduleRule(rule: AnalyzedRule): Program {
  const { step, round, stepsPerRound, muonBeta } = rule
  const slots = [
    ...new Set([
      MODEL_SLOT,
      ...step.results.keys(),
      ...(round?.results.keys() ?? []),
      ...listReadSlots(step),
      ...(round ? listReadSlots(round) : []),
    ]),
  ]
  const scheduleBlock = (block: Block) => {
    const nodes = sortTopologically(block)
    const uses = countUses(nodes, block)
    const levels = groupIntoLevels(nodes)
    return allocateVectors({ results: block.results, levels, uses }, slots, rule)
  }
  const scheduledStep = scheduleBlock(step)
  const scheduledRound = round && scheduleBlock(round)
  // No temporary value outlives its block, so the blocks share those vectors.
  const vectorCount = Math.max(scheduledStep.vectorCount, scheduledRound?.vectorCount ?? 0)
  if (vectorCount > MAX_VECTORS)
    throw new RuleError(
      1,
      `this rule needs ${vectorCount} vectors of the model’s length; allowed: ${MAX_VECTORS}`,
    )
  return {
    slots,
    stepsPerRound,
    muonBeta,
    step: scheduledStep.operations,
    round: scheduledRound?.operations ?? [],
    vectorCount,
  }
}

const listReadSlots = (block: Block) =>
  sortTopologically(block).flatMap((node) => (node.kind === 'kept' ? [node.slot] : []))

/** Lists all nodes that the results depend on, each after its inputs. */
function sortTopologically({ results }: Block): Node[] {
  const nodes = new Set<Node>()
  const visit = (node: Node) => {
    if (nodes.has(node)) return
    for (const input of listInputs(node)) visit(input)
    nodes.add(node)
  }
  for (const result of results.values()) visit(result)
  return [...nodes]
}

/** A result counts as a use, and so does a slot that the block leaves unchanged. */
function countUses(nodes: readonly Node[], { results }: Block): Map<Node, number> {
  const unchangedSlots = nodes.filter((node) => node.kind === 'kept' && !results.has(node.slot))
  const uses = new Map<Node, number>()
  for (const node of [...nodes.flatMap(listInputs), ...results.values(), ...unchangedSlots])
    uses.set(node, (uses.get(node) ?? 0) + 1)
  return uses
}

/** A node's level is the number of exchanges that must come before it is known. */
function groupIntoLevels(sortedNodes: readonly Node[]): Node[][] {
  const levelOf = new Map<Node, number>()
  const levels: Node[][] = [[]]
  for (const node of sortedNodes) {
    const inputLevel = Math.max(0, ...listInputs(node).map((input) => levelOf.get(input) ?? 0))
    const level = node.kind === 'exchanged' ? inputLevel + 1 : inputLevel
    levelOf.set(node, level)
    levels[level] ??= []
    levels[level].push(node)
  }
  const exchangeCount = levels.length - 1
  if (exchangeCount > MAX_EXCHANGES_PER_STEP)
    throw new RuleError(
      levels[MAX_EXCHANGES_PER_STEP + 1][0].line,
      `a step can exchange ${MAX_EXCHANGES_PER_STEP} times, one after the other; here it is ${exchangeCount} times`,
    )
  return levels
}
