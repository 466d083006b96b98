/*
 * The last pass of schedule.ts: gives each value of a block a vector, and emits the operations. A
 * value is *live* until its last use, and then its vector is free for another. A value's *home* is
 * the slot in which it must end up.
 */

import {
  type AnalyzedRule,
  type Block,
  listInputs,
  type Node,
  type Role,
  type Term,
} from './analyze.ts'
import type { Operation, Source, Transfer } from './program.ts'
import { RuleError } from './syntax.ts'
import { inferRole } from './vector-roles.ts'

/** The most vectors that travel in one exchange: the model, and one of each other kind. */
const MAX_VECTORS_PER_EXCHANGE = 5

/** A block whose nodes are in the order in which they run. */
export interface OrderedBlock extends Pick<Block, 'results'> {
  /** Each level first exchanges vectors, and then computes what has become known. */
  levels: readonly (readonly Node[])[]
  /** How often each value is used. One that must last until the end has one use more. */
  uses: ReadonlyMap<Node, number>
}

/** Returns the block's operations, and the number of vectors that they need, slots included. */
export function allocateVectors(
  block: OrderedBlock,
  slots: readonly string[],
  rule: AnalyzedRule,
): { operations: Operation[]; vectorCount: number } {
  const vectors = new VectorTable(block, slots)
  for (const nodes of block.levels) {
    const exchanges = nodes.filter((node) => node.kind === 'exchanged')
    for (const method of ['mix', 'average']) {
      const sentTogether = exchanges.filter((node) => node.method === method)
      if (sentTogether.length > 0) emitExchange(vectors, sentTogether, rule)
    }
    for (const node of nodes) emitComputation(vectors, node)
  }
  vectors.breakCycles()
  return { operations: vectors.operations, vectorCount: vectors.count }
}

function emitComputation(vectors: VectorTable, node: Node): void {
  const { operations } = vectors
  if (node.kind === 'gradient') {
    vectors.borrow(node.point, (index) => operations.push({ kind: 'gradient', index }))
    vectors.placeInGradient(node)
    vectors.release(node.point)
  } else if (node.kind === 'compressed') {
    const into = vectors.placeInMessage(node)
    vectors.borrow(node.operand, (operand) => operations.push({ kind: 'compress', operand, into }))
    vectors.release(node.operand)
  } else if (node.kind === 'optimized') {
    const model = vectors.copy(node.model)
    const direction = vectors.copy(node.operand)
    operations.push({ kind: 'optimize', model, direction })
    vectors.free(direction)
    for (const input of listInputs(node)) vectors.release(input)
    vectors.place(node, model)
  } else if (node.kind === 'elementwise') emitElementwise(vectors, node)
  else if (node.kind === 'combination') emitCombination(vectors, node, node.terms)
  vectors.moveResultsHome()
}

function emitElementwise(vectors: VectorTable, node: Extract<Node, { kind: 'elementwise' }>): void {
  const copies: number[] = []
  const operands = node.operands.map((operand): Source => {
    const source = vectors.locate(operand)
    if (source.storage !== 'message') return source
    copies.push(vectors.copy(operand))
    return { storage: 'vector', index: copies[copies.length - 1] }
  })
  const into = vectors.findFree(vectors.findHome(node))
  vectors.operations.push({ kind: 'elementwise', operation: node.operation, into, operands })
  for (const copy of copies) vectors.free(copy)
  for (const operand of node.operands) vectors.release(operand)
  vectors.place(node, into)
}

/**
 * An input that is not needed afterwards can be overwritten by the sum. The sum goes to its home if
 * it can, then to an overwritable temporary vector, and otherwise to a new one.
 */
function emitCombination(vectors: VectorTable, node: Node, terms: readonly Term[]): void {
  const home = vectors.findHome(node)
  const overwritable = terms.flatMap((term) => {
    const index = vectors.findOverwritable(term.operand)
    return index === undefined ? [] : { term, index }
  })
  const overwritten =
    overwritable.find(({ index }) => index === home) ??
    overwritable.find(({ index }) => !vectors.isFree(home) && vectors.isTemporary(index))
  const into = overwritten?.index ?? vectors.findFree(home)
  vectors.operations.push({
    kind: 'combine',
    into,
    ...(overwritten && { selfFactor: overwritten.term.factor }),
    terms: terms
      .filter((term) => term !== overwritten?.term)
      .map(({ factor, operand }) => ({ factor, operand: vectors.locate(operand) })),
  })
  for (const { operand } of terms) vectors.release(operand)
  vectors.place(node, into)
}

/** Emits one exchange for all these nodes. */
function emitExchange(
  vectors: VectorTable,
  nodes: readonly Extract<Node, { kind: 'exchanged' }>[],
  rule: AnalyzedRule,
): void {
  const sent: number[] = []
  const messages: Transfer[] = []
  const names: string[] = []
  const roles: { index: number; role: Role; isDeclared: boolean }[] = []
  for (const node of nodes) {
    const source = vectors.locate(node.operand)
    if (source.storage === 'message') {
      const into = vectors.placeInMessage(node)
      messages.push({ operand: source.index, into, overSenders: node.overSenders })
      vectors.release(node.operand)
      continue
    }
    const index =
      vectors.findOverwritable(node.operand) ?? vectors.copy(node.operand, vectors.findHome(node))
    vectors.release(node.operand)
    vectors.place(node, index)
    sent.push(index)
    names.push(node.sentAs)
    const declaredRole = rule.declaredRoles.get(node.sentAs)
    roles.push({
      index,
      role: declaredRole ?? inferRole(rule, node),
      isDeclared: Boolean(declaredRole),
    })
  }
  const [{ method, line }] = nodes
  const [model, tracker] = (['model', 'tracker'] as const).map((role) => {
    const candidates = roles.filter((candidate) => candidate.role === role)
    const declared = candidates.filter(({ isDeclared }) => isDeclared)
    if (declared.length > 1)
      throw new RuleError(line, `of the vectors that travel together, only one can be the ${role}`)
    return (declared[0] ?? candidates[0])?.index ?? null
  })
  if (sent.length > (model === null ? MAX_VECTORS_PER_EXCHANGE - 1 : MAX_VECTORS_PER_EXCHANGE))
    throw new RuleError(
      line,
      `at most ${MAX_VECTORS_PER_EXCHANGE} vectors can travel in one round, with the model among them; here are ${sent.length}`,
    )
  vectors.operations.push({
    kind: 'exchange',
    method,
    vectors: sent,
    names,
    model,
    tracker,
    messages,
  })
  vectors.moveResultsHome()
}

/** Knows where each value is and which vectors are free, and emits the copies between them. */
class VectorTable {
  readonly operations: Operation[] = []
  count: number
  private messageCount = 0
  private readonly sources = new Map<Node, Source>()
  private readonly liveVectors = new Set<number>()
  private readonly remainingUses: Map<Node, number>
  /** The results that are not in their homes yet, by slot. */
  private readonly pendingResults: Map<string, Node>

  constructor(
    { levels, uses, results }: OrderedBlock,
    private readonly slots: readonly string[],
  ) {
    this.count = slots.length
    this.remainingUses = new Map(uses)
    this.pendingResults = new Map(results)
    for (const node of levels[0])
      if (node.kind === 'kept') this.place(node, slots.indexOf(node.slot))
    for (const [index, slot] of slots.entries()) if (!results.has(slot)) this.liveVectors.add(index)
  }

  locate(node: Node): Source {
    const source = this.sources.get(node)
    if (!source) throw new Error('a rule needs a vector before it is computed')
    return source
  }

  place(node: Node, index: number): void {
    this.liveVectors.add(index)
    this.sources.set(node, { storage: 'vector', index })
  }

  /** Returns the index of the new message. */
  placeInMessage(node: Node): number {
    this.sources.set(node, { storage: 'message', index: this.messageCount })
    return this.messageCount++
  }

  placeInGradient(node: Node): void {
    this.sources.set(node, { storage: 'gradient' })
  }

  /** Counts one use of a value. */
  release(node: Node): void {
    const remainingUses = (this.remainingUses.get(node) ?? 0) - 1
    this.remainingUses.set(node, remainingUses)
    const source = this.locate(node)
    if (remainingUses === 0 && source.storage === 'vector') this.free(source.index)
  }

  free(index: number): void {
    this.liveVectors.delete(index)
  }

  isFree(index: number | undefined): index is number {
    return index !== undefined && !this.liveVectors.has(index)
  }

  isTemporary(index: number): boolean {
    return index >= this.slots.length
  }

  /** Returns the home if it is free, and otherwise a temporary vector. */
  findFree(home: number | undefined): number {
    if (this.isFree(home)) return home
    for (let index = this.slots.length; index < this.count; index++)
      if (this.isFree(index)) return index
    return this.count++
  }

  /** Returns the vector of a value that has only one use left. */
  findOverwritable(node: Node): number | undefined {
    const source = this.locate(node)
    const isLastUse = this.remainingUses.get(node) === 1
    return isLastUse && source.storage === 'vector' ? source.index : undefined
  }

  /** Returns the slot of this value, or of a later value with the same name. */
  findHome(node: Node): number | undefined {
    const [slot = node.name] =
      [...this.pendingResults].find(
        ([, result]) => result === node || (result.kind === 'exchanged' && result.operand === node),
      ) ?? []
    const home = slot === undefined ? -1 : this.slots.indexOf(slot)
    return home < 0 ? undefined : home
  }

  /** Copies a value to a free vector, and returns that. */
  copy(node: Node, home?: number): number {
    const into = this.findFree(home)
    this.liveVectors.add(into)
    const terms = [{ factor: 1, operand: this.locate(node) }]
    this.operations.push({ kind: 'combine', into, terms })
    return into
  }

  /**
   * Calls `use` with a vector that holds the value. A message or the gradient is first copied to a
   * temporary vector.
   */
  borrow(node: Node, use: (index: number) => void): void {
    const source = this.locate(node)
    if (source.storage === 'vector') return use(source.index)
    const index = this.copy(node)
    use(index)
    this.free(index)
  }

  /** Moves each computed result to its home, as soon as the old value there is no longer needed. */
  moveResultsHome(): void {
    for (const [slot, node] of this.pendingResults) {
      const source = this.sources.get(node)
      if (!source) continue
      const home = this.slots.indexOf(slot)
      if (source.storage === 'vector' && source.index === home) this.pendingResults.delete(slot)
      else if (this.isFree(home)) {
        this.copy(node, home)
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
  breakCycles(): void {
    for (const [, node] of this.pendingResults) {
      const { index } = this.locate(node) as { index: number }
      this.place(node, this.copy(node))
      this.free(index)
      this.moveResultsHome()
    }
  }
}
