/*
 * Turns what a rule means into operations on as few vectors as possible. Everything that can travel
 * together is sent in one round, and a vector is changed in place where nobody needs its old value.
 * So a typed rule takes the time and the memory of a built-in one.
 */

import {
  type Block,
  beginsAsModel,
  type Factor,
  inputsOf,
  type Meaning,
  MODEL,
  type Node,
  numberAt,
  type Term,
} from './meaning.ts'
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
  /** replaces vectors, and makes new messages of others */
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
const MAX_TOGETHER = 5
const MAX_VECTORS = 24
/** Rounds in one step: vectors that are mixed, mixed again, and so on. */
const MAX_ROUNDS = 4

export function scheduled(meaning: Meaning): Program {
  const { step, round, stepsPerRound } = meaning
  const slots = [
    ...new Set([
      MODEL,
      ...step.results.keys(),
      ...(round?.results.keys() ?? []),
      ...keptIn(step),
      ...(round ? keptIn(round) : []),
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

const keptIn = (block: Block) =>
  inOrder(block).flatMap((node) => (node.kind === 'kept' ? [node.slot] : []))

/** Everything that the results follow from, each after what it follows from itself. */
function inOrder({ results }: Block): Node[] {
  const nodes = new Set<Node>()
  const visit = (node: Node) => {
    if (nodes.has(node)) return
    for (const input of inputsOf(node)) visit(input)
    nodes.add(node)
  }
  for (const result of results.values()) visit(result)
  return [...nodes]
}

class Schedule {
  readonly operations: Operation[] = []
  private readonly sources = new Map<Node, Source>()
  /** the vectors in use; a value that has to stay until the end is used once more */
  private readonly taken = new Set<number>()
  private readonly uses = new Map<Node, number>()
  private readonly wanted: Map<string, Node>
  private messages = 0

  constructor(
    block: Block,
    private readonly slots: readonly string[],
    private readonly vectors: { count: number },
    private readonly stepsPerRound: number,
  ) {
    const nodes = inOrder(block)
    this.wanted = new Map(block.results)
    for (const node of [...nodes.flatMap(inputsOf), ...block.results.values()])
      this.uses.set(node, (this.uses.get(node) ?? 0) + 1)
    slots.forEach((slot, at) => {
      const kept = nodes.find((node) => node.kind === 'kept' && node.slot === slot)
      if (kept) this.sources.set(kept, { in: 'vector', at })
      const stays = !block.results.has(slot)
      if (kept && stays) this.uses.set(kept, (this.uses.get(kept) ?? 0) + 1)
      if (kept || stays) this.taken.add(at)
    })
    const levels = new Map<Node, number>()
    for (const node of nodes)
      levels.set(
        node,
        Math.max(0, ...inputsOf(node).map((input) => levels.get(input) ?? 0)) +
          (node.kind === 'exchanged' ? 1 : 0),
      )
    const last = Math.max(0, ...levels.values())
    if (last > MAX_ROUNDS)
      throw new RuleError(
        nodes.find((node) => (levels.get(node) ?? 0) > MAX_ROUNDS)?.line ?? 1,
        `a step can exchange ${MAX_ROUNDS} times, one after the other; here it is ${last} times`,
      )
    for (let level = 0; level <= last; level++) {
      const isNow = (node: Node) => levels.get(node) === level
      this.exchange(nodes.filter((node) => node.kind === 'exchanged').filter(isNow))
      for (const node of nodes.filter(isNow)) this.compute(node)
    }
    this.untangle()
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
    this.settle()
  }

  /**
   * Uses a value as a vector. What is a message, or the gradient, becomes one for as long as that
   * takes.
   */
  private withVector(node: Node, use: (at: number) => void): void {
    const source = this.sourceOf(node)
    if (source.in === 'vector') return use(source.at)
    const at = this.copied(node, undefined)
    use(at)
    this.taken.delete(at)
  }

  private combine(node: Node, terms: readonly Term[]): void {
    const home = this.homeOf(node)
    /** A vector that nobody needs afterwards can become the sum. */
    const inPlace = terms.filter(
      ({ of }) => this.uses.get(of) === 1 && this.sourceOf(of).in === 'vector',
    )
    const vectorOf = ({ of }: Term) => (this.sourceOf(of) as { at: number }).at
    const isFree = home !== undefined && !this.taken.has(home)
    const own =
      inPlace.find((term) => vectorOf(term) === home) ??
      (isFree ? undefined : inPlace.find((term) => vectorOf(term) >= this.slots.length))
    const into = own ? vectorOf(own) : isFree ? home : this.spare()
    const others = terms
      .filter((term) => term !== own)
      .map(({ factor, of }) => ({ factor, of: this.sourceOf(of) }))
    this.operations.push({ kind: 'combine', into, ...(own && { own: own.factor }), terms: others })
    for (const { of } of terms) this.release(of)
    this.place(node, into)
  }

  /** Sends everything that is ready, together. */
  private exchange(nodes: readonly Extract<Node, { kind: 'exchanged' }>[]): void {
    if (nodes.length === 0) return
    const vectors: number[] = []
    const messages: Transfer[] = []
    let model: number | null = null
    for (const node of nodes) {
      const source = this.sourceOf(node.of)
      if (source.in === 'message') {
        const into = this.messages++
        messages.push({ of: source.at, into, overSenders: node.overSenders })
        this.release(node.of)
        this.sources.set(node, { in: 'message', at: into })
        continue
      }
      const isLast = this.uses.get(node.of) === 1 && source.in === 'vector'
      const at = isLast ? source.at : this.copied(node.of, this.homeOf(node))
      this.release(node.of)
      this.place(node, at)
      vectors.push(at)
      if (model === null && isModel(node.of, this.stepsPerRound)) model = at
    }
    if (vectors.length > (model === null ? MAX_TOGETHER - 1 : MAX_TOGETHER))
      throw new RuleError(
        nodes[0].line,
        `at most ${MAX_TOGETHER} vectors can travel in one round, with the model among them; here are ${vectors.length}`,
      )
    this.operations.push({ kind: 'exchange', how: nodes[0].how, vectors, model, messages })
    this.settle()
  }

  /** Copies a value to where it can be changed. */
  private copied(node: Node, home: number | undefined): number {
    const into = home !== undefined && !this.taken.has(home) ? home : this.spare()
    this.taken.add(into)
    this.operations.push({ kind: 'combine', into, terms: [{ factor: 1, of: this.sourceOf(node) }] })
    return into
  }

  /** Puts results where they are kept, as soon as the old values there are not needed any more. */
  private settle(): void {
    for (const [slot, node] of this.wanted) {
      const source = this.sources.get(node)
      if (!source) continue
      const home = this.slots.indexOf(slot)
      if (source.in === 'vector' && source.at === home) this.wanted.delete(slot)
      else if (!this.taken.has(home)) {
        this.copied(node, home)
        this.wanted.delete(slot)
        this.release(node)
        // Another result may have waited for the place that is free now.
        this.settle()
        return
      }
    }
  }

  /** Results can stand in each other's places. Then one of them has to step aside. */
  private untangle(): void {
    for (const [, node] of this.wanted) {
      const { at } = this.sourceOf(node) as { at: number }
      this.sources.set(node, { in: 'vector', at: this.copied(node, undefined) })
      this.taken.delete(at)
      this.settle()
    }
  }

  private sourceOf(node: Node): Source {
    const source = this.sources.get(node)
    if (!source) throw new Error('a rule needs a vector before it is computed')
    return source
  }

  private release(node: Node): void {
    const left = (this.uses.get(node) ?? 0) - 1
    this.uses.set(node, left)
    const source = this.sourceOf(node)
    if (left === 0 && source.in === 'vector') this.taken.delete(source.at)
  }

  private place(node: Node, at: number): void {
    this.taken.add(at)
    this.sources.set(node, { in: 'vector', at })
  }

  /** Where the value will be kept, or a later one of the same name. */
  private homeOf(node: Node): number | undefined {
    const [slot = node.name] =
      [...this.wanted].find(
        ([, result]) => result === node || (result.kind === 'exchanged' && result.of === node),
      ) ?? []
    const home = slot === undefined ? -1 : this.slots.indexOf(slot)
    return home < 0 ? undefined : home
  }

  private spare(): number {
    for (let at = this.slots.length; at < this.vectors.count; at++)
      if (!this.taken.has(at)) return at
    return this.vectors.count++
  }
}

/**
 * Whether a vector is a model: a sum of models whose factors add up to 1. What belongs to a model
 * beside its parameters, such as running statistics, travels with it.
 */
function isModel(node: Node, stepsPerRound: number): boolean {
  const now = { eta: 0.1, etaBefore: 0.1, etaMean: 0.1, size: 4 }
  const known = new Map<Node, number>()
  // Each vector is asked once: in a long rule, each can follow from the last two, which makes very
  // many ways back to the model.
  const share = (of: Node): number => {
    const value = known.get(of) ?? shareOf(of)
    known.set(of, value)
    return value
  }
  const shareOf = (of: Node): number => {
    if (of.kind === 'kept')
      return of.slot === `${MODEL} sum` ? stepsPerRound : beginsAsModel(of.slot) ? 1 : 0
    if (of.kind === 'combination')
      return of.terms.reduce((sum, term) => sum + numberAt(term.factor, now) * share(term.of), 0)
    return of.kind === 'gradient' ? 0 : share(of.of)
  }
  return Math.abs(share(node) - 1) < 1e-6
}
