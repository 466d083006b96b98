/*
 * Turns a rule's dataflow graph (analyze.ts) into operations on as few vectors as possible, as a
 * compiler allocates registers. Everything that can be sent together is sent in one exchange, and a
 * vector is changed in place if its old value is not needed. So a typed rule takes the time and the
 * memory of a built-in one.
 *
 * Vectors are numbered. The first are the slots, which are kept from step to step, and the others
 * are temporary. A value's home is the slot in which it must end up.
 */

import {
  type AnalyzedRule,
  type Block,
  type Factor,
  listInputs,
  MODEL_SLOT,
  type Node,
  type Term,
} from './analyze.ts'
import { RuleError } from './syntax.ts'
import { isModel, isTracker } from './vector-roles.ts'

/**
 * Where a value is: one of the rule's vectors, a message, or the gradient, which must not be
 * changed.
 */
export type Source = { storage: 'vector' | 'message'; index: number } | { storage: 'gradient' }

export type Operation =
  | { kind: 'gradient'; index: number }
  /** v = selfFactor v + sum of factor * source. Without `selfFactor`, the old value does not count. */
  | {
      kind: 'combine'
      into: number
      selfFactor?: Factor
      terms: readonly { factor: Factor; operand: Source }[]
    }
  | { kind: 'compress'; operand: number; into: number }
  /** Takes a step of Muon: moves the vector `model` along `direction`, which is overwritten. */
  | { kind: 'optimize'; model: number; direction: number }
  /**
   * Mixes or averages `vectors` in place, and `messages` into new messages. `model` and `tracker`
   * are the vectors that have these roles, if any.
   */
  | {
      kind: 'exchange'
      method: 'mix' | 'average'
      vectors: readonly number[]
      model: number | null
      tracker: number | null
      messages: readonly Transfer[]
    }

/**
 * A message to mix or average. `operand` and `into` are the indices of this message and of the
 * result.
 */
interface Transfer {
  /**
   * Whether each entry of a sparse average is divided by the number of workers that sent it,
   * instead of by that of all workers.
   */
  overSenders?: true
  operand: number
  into: number
}

/** Everything that a worker does with a rule. */
export interface Program {
  /** what is kept from step to step, by name; the model is the first */
  slots: readonly string[]
  /** number of vectors, those for temporary values included */
  vectorCount: number
  stepsPerRound: number
  muonBeta: AnalyzedRule['muonBeta']
  /** The operations of every gradient step. */
  step: readonly Operation[]
  /** The operations at the end of a round, after every `stepsPerRound` steps. */
  round: readonly Operation[]
}

/** The most vectors that travel in one exchange: the model, and one of each other kind. */
const MAX_VECTORS_PER_EXCHANGE = 5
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
  const vectorCounter = { count: slots.length }
  const scheduleBlock = (block: Block | null) =>
    block ? new Schedule(block, slots, vectorCounter, stepsPerRound).operations : []
  const program = {
    slots,
    stepsPerRound,
    muonBeta,
    step: scheduleBlock(step),
    round: scheduleBlock(round),
    vectorCount: vectorCounter.count,
  }
  if (vectorCounter.count > MAX_VECTORS)
    throw new RuleError(
      1,
      `this rule needs ${vectorCounter.count} vectors of the model’s length; allowed: ${MAX_VECTORS}`,
    )
  return program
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

/**
 * Schedules one block of a rule (its step or the end of its round). The constructor does all the
 * work, and leaves the result in `operations`.
 */
class Schedule {
  readonly operations: Operation[] = []
  private readonly sources = new Map<Node, Source>()
  /** The vectors that hold a live value. */
  private readonly liveVectors = new Set<number>()
  /** The remaining uses of each value. One that must last until the end has one more. */
  private readonly uses = new Map<Node, number>()
  private readonly pendingResults: Map<string, Node>
  private messageCount = 0

  constructor(
    block: Block,
    private readonly slots: readonly string[],
    private readonly vectorCounter: { count: number },
    private readonly stepsPerRound: number,
  ) {
    const nodes = sortTopologically(block)
    this.pendingResults = new Map(block.results)
    for (const node of [...nodes.flatMap(listInputs), ...block.results.values()])
      this.uses.set(node, (this.uses.get(node) ?? 0) + 1)
    slots.forEach((slot, index) => {
      const slotNode = nodes.find((node) => node.kind === 'kept' && node.slot === slot)
      if (slotNode) this.sources.set(slotNode, { storage: 'vector', index })
      const isUnchanged = !block.results.has(slot)
      if (slotNode && isUnchanged) this.uses.set(slotNode, (this.uses.get(slotNode) ?? 0) + 1)
      if (slotNode || isUnchanged) this.liveVectors.add(index)
    })
    // A node's level is the number of exchanges that must come before it is known.
    const levels = new Map<Node, number>()
    for (const node of nodes)
      levels.set(
        node,
        Math.max(0, ...listInputs(node).map((input) => levels.get(input) ?? 0)) +
          (node.kind === 'exchanged' ? 1 : 0),
      )
    const maxLevel = Math.max(0, ...levels.values())
    if (maxLevel > MAX_EXCHANGES_PER_STEP)
      throw new RuleError(
        nodes.find((node) => (levels.get(node) ?? 0) > MAX_EXCHANGES_PER_STEP)?.line ?? 1,
        `a step can exchange ${MAX_EXCHANGES_PER_STEP} times, one after the other; here it is ${maxLevel} times`,
      )
    for (let level = 0; level <= maxLevel; level++) {
      const isAtLevel = (node: Node) => levels.get(node) === level
      const exchanges = nodes.filter((node) => node.kind === 'exchanged').filter(isAtLevel)
      this.exchange(exchanges.filter(({ method }) => method === 'mix'))
      this.exchange(exchanges.filter(({ method }) => method === 'average'))
      for (const node of nodes.filter(isAtLevel)) this.compute(node)
    }
    this.breakCycles()
  }

  private compute(node: Node): void {
    if (node.kind === 'gradient') {
      this.withVector(node.point, (index) => this.operations.push({ kind: 'gradient', index }))
      this.sources.set(node, { storage: 'gradient' })
      this.release(node.point)
    } else if (node.kind === 'compressed') {
      const into = this.messageCount++
      this.withVector(node.operand, (operand) =>
        this.operations.push({ kind: 'compress', operand, into }),
      )
      this.sources.set(node, { storage: 'message', index: into })
      this.release(node.operand)
    } else if (node.kind === 'optimized') {
      const model = this.copyToVector(node.model, undefined)
      const direction = this.copyToVector(node.operand, undefined)
      this.operations.push({ kind: 'optimize', model, direction })
      this.liveVectors.delete(direction)
      for (const input of listInputs(node)) this.release(input)
      this.place(node, model)
    } else if (node.kind === 'combination') this.combine(node, node.terms)
    this.moveResultsHome()
  }

  /**
   * Calls `use` with a vector that holds the value. A message or the gradient is first copied to a
   * temporary vector.
   */
  private withVector(node: Node, use: (index: number) => void): void {
    const source = this.getSource(node)
    if (source.storage === 'vector') return use(source.index)
    const index = this.copyToVector(node, undefined)
    use(index)
    this.liveVectors.delete(index)
  }

  private combine(node: Node, terms: readonly Term[]): void {
    const home = this.findHome(node)
    /**
     * An input that is not needed afterwards can be overwritten by the sum. The sum goes to its
     * home if it can, then to an overwritable temporary vector, and otherwise to a new one.
     */
    const overwritableTerms = terms.filter(
      ({ operand }) => this.uses.get(operand) === 1 && this.getSource(operand).storage === 'vector',
    )
    const getVectorIndex = ({ operand }: Term) =>
      (this.getSource(operand) as { index: number }).index
    const isHomeFree = home !== undefined && !this.liveVectors.has(home)
    const overwrittenTerm =
      overwritableTerms.find((term) => getVectorIndex(term) === home) ??
      (isHomeFree
        ? undefined
        : overwritableTerms.find((term) => getVectorIndex(term) >= this.slots.length))
    let into: number
    if (overwrittenTerm) into = getVectorIndex(overwrittenTerm)
    else into = isHomeFree ? home : this.allocateTemporary()
    const addedTerms = terms
      .filter((term) => term !== overwrittenTerm)
      .map(({ factor, operand }) => ({ factor, operand: this.getSource(operand) }))
    this.operations.push({
      kind: 'combine',
      into,
      ...(overwrittenTerm && { selfFactor: overwrittenTerm.factor }),
      terms: addedTerms,
    })
    for (const { operand } of terms) this.release(operand)
    this.place(node, into)
  }

  /** Emits one exchange for all these nodes. */
  private exchange(nodes: readonly Extract<Node, { kind: 'exchanged' }>[]): void {
    if (nodes.length === 0) return
    const vectors: number[] = []
    const messages: Transfer[] = []
    let model: number | null = null
    let tracker: number | null = null
    for (const node of nodes) {
      const source = this.getSource(node.operand)
      if (source.storage === 'message') {
        const into = this.messageCount++
        messages.push({ operand: source.index, into, overSenders: node.overSenders })
        this.release(node.operand)
        this.sources.set(node, { storage: 'message', index: into })
        continue
      }
      const isLastUse = this.uses.get(node.operand) === 1 && source.storage === 'vector'
      const index = isLastUse ? source.index : this.copyToVector(node.operand, this.findHome(node))
      this.release(node.operand)
      this.place(node, index)
      vectors.push(index)
      if (model === null && isModel(node.operand, this.stepsPerRound)) model = index
      else if (tracker === null && isTracker(node.operand)) tracker = index
    }
    if (vectors.length > (model === null ? MAX_VECTORS_PER_EXCHANGE - 1 : MAX_VECTORS_PER_EXCHANGE))
      throw new RuleError(
        nodes[0].line,
        `at most ${MAX_VECTORS_PER_EXCHANGE} vectors can travel in one round, with the model among them; here are ${vectors.length}`,
      )
    this.operations.push({
      kind: 'exchange',
      method: nodes[0].method,
      vectors,
      model,
      tracker,
      messages,
    })
    this.moveResultsHome()
  }

  /** Copies a value to its home if that is free, and otherwise to a temporary vector. */
  private copyToVector(node: Node, home: number | undefined): number {
    const into = home !== undefined && !this.liveVectors.has(home) ? home : this.allocateTemporary()
    this.liveVectors.add(into)
    this.operations.push({
      kind: 'combine',
      into,
      terms: [{ factor: 1, operand: this.getSource(node) }],
    })
    return into
  }

  /** Moves each computed result to its home, as soon as the old value there is no longer needed. */
  private moveResultsHome(): void {
    for (const [slot, node] of this.pendingResults) {
      const source = this.sources.get(node)
      if (!source) continue
      const home = this.slots.indexOf(slot)
      if (source.storage === 'vector' && source.index === home) this.pendingResults.delete(slot)
      else if (!this.liveVectors.has(home)) {
        this.copyToVector(node, home)
        this.pendingResults.delete(slot)
        this.release(node)
        // Another result may have waited for the place that is free now.
        this.moveResultsHome()
        return
      }
    }
  }

  /**
   * Results can occupy each other's homes. Moving one to a temporary vector breaks such a cycle.
   */
  private breakCycles(): void {
    for (const [, node] of this.pendingResults) {
      const { index } = this.getSource(node) as { index: number }
      this.sources.set(node, { storage: 'vector', index: this.copyToVector(node, undefined) })
      this.liveVectors.delete(index)
      this.moveResultsHome()
    }
  }

  private getSource(node: Node): Source {
    const source = this.sources.get(node)
    if (!source) throw new Error('a rule needs a vector before it is computed')
    return source
  }

  private release(node: Node): void {
    const remainingUses = (this.uses.get(node) ?? 0) - 1
    this.uses.set(node, remainingUses)
    const source = this.getSource(node)
    if (remainingUses === 0 && source.storage === 'vector') this.liveVectors.delete(source.index)
  }

  private place(node: Node, index: number): void {
    this.liveVectors.add(index)
    this.sources.set(node, { storage: 'vector', index })
  }

  /** Returns the slot of this value, or of a later value with the same name. */
  private findHome(node: Node): number | undefined {
    const [slot = node.name] =
      [...this.pendingResults].find(
        ([, result]) => result === node || (result.kind === 'exchanged' && result.operand === node),
      ) ?? []
    const home = slot === undefined ? -1 : this.slots.indexOf(slot)
    return home < 0 ? undefined : home
  }

  private allocateTemporary(): number {
    for (let index = this.slots.length; index < this.vectorCounter.count; index++)
      if (!this.liveVectors.has(index)) return index
    return this.vectorCounter.count++
  }
}
