/*
 * Turns a rule's dataflow graph (analyze.ts) into operations on as few vectors as possible, as a
 * compiler allocates registers. Everything that can be sent together is sent in one round, and a
 * vector is changed in place if its old value is not needed. So a typed rule takes the time and the
 * memory of a built-in one.
 *
 * Vectors are numbered. The first are the slots, which are kept from step to step, and the others
 * are temporary. A value's home is the slot in which it must end up.
 */

import {
  type AnalyzedRule,
  type Block,
  beginsAsModel,
  evaluateFactor,
  type Factor,
  listInputs,
  MODEL_SLOT,
  type Node,
  type Term,
} from './analyze.ts'
import { RuleError } from './syntax.ts'

/**
 * Where a value is: one of the rule's vectors, a message, or the gradient, which must not be
 * changed.
 */
export type Source = { in: 'vector' | 'message'; at: number } | { in: 'gradient' }

export type Operation =
  | { kind: 'gradient'; at: number }
  /** v = own v + sum of factor * source. Without `own`, the old value does not count. */
  | {
      kind: 'combine'
      into: number
      own?: Factor
      terms: readonly { factor: Factor; of: Source }[]
    }
  | { kind: 'compress'; of: number; into: number }
  /**
   * Mixes or averages `vectors` in place, and `messages` into new messages. `model` is the vector
   * that is the model, if any.
   */
  | {
      kind: 'exchange'
      how: 'mix' | 'average'
      vectors: readonly number[]
      model: number | null
      messages: readonly Transfer[]
    }

interface Transfer {
  overSenders?: true
  of: number
  into: number
}

/** Everything that a worker does with a rule. */
export interface Program {
  /** what is kept from step to step, by name; the model is the first */
  slots: readonly string[]
  /** number of vectors, those for temporary values included */
  vectors: number
  stepsPerRound: number
  step: readonly Operation[]
  round: readonly Operation[]
}

/** Vectors that travel in one round: the model, and one of each other kind. */
const MAX_VECTORS_PER_ROUND = 5
const MAX_VECTORS = 24
/** Rounds in one step: vectors that are mixed, mixed again, and so on. */
const MAX_ROUNDS = 4

export function scheduleRule(meaning: AnalyzedRule): Program {
  const { step, round, stepsPerRound } = meaning
  const slots = [
    ...new Set([
      MODEL_SLOT,
      ...step.results.keys(),
      ...(round?.results.keys() ?? []),
      ...listReadSlots(step),
      ...(round ? listReadSlots(round) : []),
    ]),
  ]
  const vectors = { count: slots.length }
  const operations = (block: Block | null) =>
    block ? new Schedule(block, slots, vectors, stepsPerRound).operations : []
  const program = {
    slots,
    stepsPerRound,
    step: operations(step),
    round: operations(round),
    vectors: vectors.count,
  }
  if (vectors.count > MAX_VECTORS)
    throw new RuleError(
      1,
      `this rule needs ${vectors.count} vectors of the model’s length; allowed: ${MAX_VECTORS}`,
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

class Schedule {
  readonly operations: Operation[] = []
  private readonly sources = new Map<Node, Source>()
  /** The vectors that hold a live value. */
  private readonly liveVectors = new Set<number>()
  /** The remaining uses of each value. One that must last until the end has one more. */
  private readonly uses = new Map<Node, number>()
  private readonly pendingResults: Map<string, Node>
  private messages = 0

  constructor(
    block: Block,
    private readonly slots: readonly string[],
    private readonly vectors: { count: number },
    private readonly stepsPerRound: number,
  ) {
    const nodes = sortTopologically(block)
    this.pendingResults = new Map(block.results)
    for (const node of [...nodes.flatMap(listInputs), ...block.results.values()])
      this.uses.set(node, (this.uses.get(node) ?? 0) + 1)
    slots.forEach((slot, at) => {
      const kept = nodes.find((node) => node.kind === 'kept' && node.slot === slot)
      if (kept) this.sources.set(kept, { in: 'vector', at })
      const isUnchanged = !block.results.has(slot)
      if (kept && isUnchanged) this.uses.set(kept, (this.uses.get(kept) ?? 0) + 1)
      if (kept || isUnchanged) this.liveVectors.add(at)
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
    if (maxLevel > MAX_ROUNDS)
      throw new RuleError(
        nodes.find((node) => (levels.get(node) ?? 0) > MAX_ROUNDS)?.line ?? 1,
        `a step can exchange ${MAX_ROUNDS} times, one after the other; here it is ${maxLevel} times`,
      )
    for (let level = 0; level <= maxLevel; level++) {
      const isAtLevel = (node: Node) => levels.get(node) === level
      this.exchange(nodes.filter((node) => node.kind === 'exchanged').filter(isAtLevel))
      for (const node of nodes.filter(isAtLevel)) this.compute(node)
    }
    this.breakCycles()
  }

  private compute(node: Node): void {
    if (node.kind === 'gradient') {
      this.withVector(node.at, (at) => this.operations.push({ kind: 'gradient', at }))
      this.sources.set(node, { in: 'gradient' })
      this.release(node.at)
    } else if (node.kind === 'compressed') {
      const into = this.messages++
      this.withVector(node.of, (of) => this.operations.push({ kind: 'compress', of, into }))
      this.sources.set(node, { in: 'message', at: into })
      this.release(node.of)
    } else if (node.kind === 'combination') this.combine(node, node.terms)
    this.moveResultsHome()
  }

  /**
   * Calls `use` with a vector that holds the value. A message or the gradient is first copied to a
   * temporary vector.
   */
  private withVector(node: Node, use: (at: number) => void): void {
    const source = this.getSource(node)
    if (source.in === 'vector') return use(source.at)
    const at = this.copyToVector(node, undefined)
    use(at)
    this.liveVectors.delete(at)
  }

  private combine(node: Node, terms: readonly Term[]): void {
    const home = this.findHome(node)
    /** An input that is not needed afterwards can be overwritten by the sum. */
    const inPlace = terms.filter(
      ({ of }) => this.uses.get(of) === 1 && this.getSource(of).in === 'vector',
    )
    const getVectorIndex = ({ of }: Term) => (this.getSource(of) as { at: number }).at
    const isFree = home !== undefined && !this.liveVectors.has(home)
    const overwrittenTerm =
      inPlace.find((term) => getVectorIndex(term) === home) ??
      (isFree ? undefined : inPlace.find((term) => getVectorIndex(term) >= this.slots.length))
    let into: number
    if (overwrittenTerm) into = getVectorIndex(overwrittenTerm)
    else into = isFree ? home : this.allocateTemporary()
    const addedTerms = terms
      .filter((term) => term !== overwrittenTerm)
      .map(({ factor, of }) => ({ factor, of: this.getSource(of) }))
    this.operations.push({
      kind: 'combine',
      into,
      ...(overwrittenTerm && { own: overwrittenTerm.factor }),
      terms: addedTerms,
    })
    for (const { of } of terms) this.release(of)
    this.place(node, into)
  }

  /** Emits one exchange for all these nodes. */
  private exchange(nodes: readonly Extract<Node, { kind: 'exchanged' }>[]): void {
    if (nodes.length === 0) return
    const vectors: number[] = []
    const messages: Transfer[] = []
    let model: number | null = null
    for (const node of nodes) {
      const source = this.getSource(node.of)
      if (source.in === 'message') {
        const into = this.messages++
        messages.push({ of: source.at, into, overSenders: node.overSenders })
        this.release(node.of)
        this.sources.set(node, { in: 'message', at: into })
        continue
      }
      const isLastUse = this.uses.get(node.of) === 1 && source.in === 'vector'
      const at = isLastUse ? source.at : this.copyToVector(node.of, this.findHome(node))
      this.release(node.of)
      this.place(node, at)
      vectors.push(at)
      if (model === null && isModel(node.of, this.stepsPerRound)) model = at
    }
    if (vectors.length > (model === null ? MAX_VECTORS_PER_ROUND - 1 : MAX_VECTORS_PER_ROUND))
      throw new RuleError(
        nodes[0].line,
        `at most ${MAX_VECTORS_PER_ROUND} vectors can travel in one round, with the model among them; here are ${vectors.length}`,
      )
    this.operations.push({ kind: 'exchange', how: nodes[0].how, vectors, model, messages })
    this.moveResultsHome()
  }

  /** Copies a value to its home if that is free, and otherwise to a temporary vector. */
  private copyToVector(node: Node, home: number | undefined): number {
    const into = home !== undefined && !this.liveVectors.has(home) ? home : this.allocateTemporary()
    this.liveVectors.add(into)
    this.operations.push({
      kind: 'combine',
      into,
      terms: [{ factor: 1, of: this.getSource(node) }],
    })
    return into
  }

  /** Moves each computed result to its home, as soon as the old value there is no longer needed. */
  private moveResultsHome(): void {
    for (const [slot, node] of this.pendingResults) {
      const source = this.sources.get(node)
      if (!source) continue
      const home = this.slots.indexOf(slot)
      if (source.in === 'vector' && source.at === home) this.pendingResults.delete(slot)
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
      const { at } = this.getSource(node) as { at: number }
      this.sources.set(node, { in: 'vector', at: this.copyToVector(node, undefined) })
      this.liveVectors.delete(at)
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
    if (remainingUses === 0 && source.in === 'vector') this.liveVectors.delete(source.at)
  }

  private place(node: Node, at: number): void {
    this.liveVectors.add(at)
    this.sources.set(node, { in: 'vector', at })
  }

  /** Returns the slot of this value, or of a later value with the same name. */
  private findHome(node: Node): number | undefined {
    const [slot = node.name] =
      [...this.pendingResults].find(
        ([, result]) => result === node || (result.kind === 'exchanged' && result.of === node),
      ) ?? []
    const home = slot === undefined ? -1 : this.slots.indexOf(slot)
    return home < 0 ? undefined : home
  }

  private allocateTemporary(): number {
    for (let at = this.slots.length; at < this.vectors.count; at++)
      if (!this.liveVectors.has(at)) return at
    return this.vectors.count++
  }
}

/**
 * Whether a vector is a model: a combination of models whose factors add up to 1. BatchNorm's
 * running statistics are sent along with such a vector.
 */
function isModel(node: Node, stepsPerRound: number): boolean {
  const sampleScalars = { eta: 0.1, etaBefore: 0.1, etaMean: 0.1, size: 4 }
  const sharesByNode = new Map<Node, number>()
  // The shares are memoized, because the number of paths back to the model can grow exponentially.
  const getModelShare = (of: Node): number => {
    const value = sharesByNode.get(of) ?? computeModelShare(of)
    sharesByNode.set(of, value)
    return value
  }
  const computeModelShare = (of: Node): number => {
    if (of.kind === 'kept' && of.slot === `${MODEL_SLOT} sum`) return stepsPerRound
    if (of.kind === 'kept') return beginsAsModel(of.slot) ? 1 : 0
    if (of.kind === 'combination')
      return of.terms.reduce(
        (sum, term) => sum + evaluateFactor(term.factor, sampleScalars) * getModelShare(term.of),
        0,
      )
    return of.kind === 'gradient' ? 0 : getModelShare(of.of)
  }
  return Math.abs(getModelShare(node) - 1) < 1e-6
}
