/*
 * The operations of base/device.ts on WebGPU. They are collected (schedule.ts), and run when
 * something is read or a model needs a vector.
 */

import { countHeaderWords } from '../../../base/codes.ts'
import type {
  Device,
  Entries,
  Matrix,
  Product,
  ProductOperands,
  QuantizedBits,
  Reduction,
  Selection,
  Term,
} from '../../../base/device.ts'
import type { Formula } from '../../../base/formula.ts'
import type { Vector } from '../../../base/vector.ts'
import type { BufferPosition, Commands, PendingRead } from '../commands.ts'
import type { Pipelines } from '../pipelines.ts'
import { type Block, Pages } from './pages.ts'
import { ProductTables } from './product-tables.ts'
import { type GpuSpan, listPages, Schedule } from './schedule.ts'
import { generateVectorShader, LANES, MAX_PAGES, toBits, type VectorShader } from './shader.ts'
import {
  DIGIT_COUNT,
  DIGIT_VALUES,
  defineFormulaShader,
  type InputKind,
  reductionCodes,
  SKETCH_WORKGROUPS,
  vectorShaders,
} from './shaders.ts'

/** These fill any GPU. With more work, each thread takes several turns. */
const MAX_WORKGROUPS = 2_048
/** A thread computes about this many values, so that reading its arguments matters little. */
const VALUES_PER_THREAD = 4
/** In radix selection, a thread counts this many values before it adds to the shared counts. */
const COUNTED_VALUES_PER_THREAD = 32
/** One workgroup reduces up to this many values. More are reduced in two steps. */
const REDUCED_PART_SIZE = 2 ** 16

const countWorkgroups = (size: number, perThread = VALUES_PER_THREAD) =>
  Math.min(MAX_WORKGROUPS, Math.ceil(size / perThread / LANES))

/** Returns where a vector of a GPU is, for a command that follows all operations so far. */
export const locateVector = (vector: Vector): BufferPosition =>
  (vector.space.device as GpuDevice).locate(vector as GpuSpan)

export class GpuDevice implements Device<Block> {
  private readonly pages: Pages
  private readonly schedule: Schedule
  private readonly productTables = new ProductTables(this)
  private readonly formulaShaders = new WeakMap<Formula, Map<string, VectorShader>>()
  /** The last operation, if it is an `add`. Further terms for its target join it. */
  private openSum: { target: GpuSpan; keep: number; terms: Term<Block>[] } | null = null
  /** Collected operations may still use these, so they are freed when those are recorded. */
  private releasedBlocks: Block[] = []

  private constructor(
    readonly commands: Commands,
    pipelines: Pipelines,
  ) {
    this.pages = new Pages(commands)
    this.schedule = new Schedule(commands, pipelines)
    commands.beforeSubmit = () => this.record()
  }

  /** @throws LabError `backend` if a shader does not compile */
  static async open(commands: Commands, pipelines: Pipelines): Promise<GpuDevice> {
    const shaders = Object.values(vectorShaders).map((shader) => generateVectorShader(shader))
    await Promise.all(shaders.map((shader) => pipelines.getForShader(shader)))
    return new GpuDevice(commands, pipelines)
  }

  allocate(size: number): Block {
    return this.pages.allocate(size)
  }

  release(block: Block): void {
    this.releasedBlocks.push(block)
  }

  locate(span: GpuSpan): BufferPosition {
    this.record()
    span.storage.isUsed = true
    return getPosition(span)
  }

  write(target: GpuSpan, values: Float32Array): void {
    if (target.storage.isUsed) this.record()
    this.commands.write(values, getPosition(target))
  }

  readLater(source: GpuSpan): () => Promise<Float32Array> {
    if (source.size === 0) return async () => new Float32Array()
    let pendingRead: PendingRead | undefined
    this.closeSum()
    this.schedule.addRead(source, () => {
      pendingRead = this.commands.readLater(getPosition(source), 4 * source.size)
    })
    return async () => {
      await this.commands.submitSoon(() => pendingRead !== undefined)
      return new Float32Array(await (pendingRead as PendingRead).read())
    }
  }

  assign(target: GpuSpan, formula: Formula, inputs: readonly (GpuSpan | number)[]): void {
    const kinds = inputs.map((input): InputKind => {
      if (typeof input === 'number') return 'number'
      return input.size === 1 ? 'single' : 'values'
    })
    const shaders = this.formulaShaders.get(formula) ?? new Map<string, VectorShader>()
    const shader = shaders.get(kinds.join()) ?? defineFormulaShader(formula, kinds)
    this.formulaShaders.set(formula, shaders.set(kinds.join(), shader))
    const row = inputs.map((input) => (typeof input === 'number' ? toBits(input) : input))
    this.run(shader, countWorkgroups(target.size), [target, target.size, ...row])
  }

  reduce(target: GpuSpan, reduction: Reduction, source: GpuSpan): void {
    const partCount = Math.ceil(source.size / REDUCED_PART_SIZE)
    const parts = partCount > 1 ? this.createTemporary(partCount) : target
    const row = [parts, source, source.size, REDUCED_PART_SIZE, reductionCodes[reduction]]
    this.run(vectorShaders.reduce, partCount, row)
    if (parts === target) return
    this.reduce(target, reduction, parts)
    this.release(parts.storage)
  }

  sketch(target: GpuSpan, source: GpuSpan, seed: number): void {
    this.run(vectorShaders.sketch, SKETCH_WORKGROUPS, [target, source, source.size, seed])
  }

  multiply(operands: ProductOperands<GpuSpan>, products: readonly Product[]): void {
    const { out, a, b, addend, scale, addendFactor } = operands
    for (const { shader, span, productCount, tileCount, flops } of this.productTables.get(
      products,
    )) {
      const row = [
        out,
        a,
        b,
        addend,
        span,
        productCount,
        tileCount,
        toBits(scale),
        toBits(addendFactor),
      ]
      this.run(shader, countWorkgroups(tileCount, 1), row, flops)
    }
  }

  orthonormalize(target: GpuSpan, matrices: readonly Matrix[]): void {
    const row = [target, matrices.length]
    for (const { offset, rows, columns } of matrices) row.push(offset, rows, columns)
    this.run(vectorShaders.orthonormalize, matrices.length, row)
  }

  encode(target: GpuSpan, source: GpuSpan, bits: QuantizedBits, scale?: GpuSpan): void {
    const row = [target, source, scale ?? source, scale ? 1 : 0, source.size, bits]
    this.run(vectorShaders.encode, countWorkgroups(countHeaderWords(source.size, bits), 1), row)
  }

  /** Finds the threshold by radix selection, and then the entries that reach it. */
  async findLargest(source: GpuSpan, selection: Selection): Promise<Entries | null> {
    const { rank, maxCount, start, stride, count } = selection
    const counts = this.createTemporary(DIGIT_COUNT * DIGIT_VALUES)
    const found = this.createTemporary(2 * maxCount + 1)
    for (const span of [counts, found]) this.add(span, 0)
    for (let place = 0; place < DIGIT_COUNT; place++) {
      const row = [counts, source, source.size, place, rank, start, stride, count]
      this.run(vectorShaders.countDigits, countWorkgroups(count, COUNTED_VALUES_PER_THREAD), row)
    }
    const workgroups = countWorkgroups(source.size, COUNTED_VALUES_PER_THREAD)
    this.run(vectorShaders.collectLargest, workgroups, [
      found,
      source,
      counts,
      source.size,
      rank,
      maxCount,
    ])
    const read = this.readLater(found)
    for (const { storage } of [counts, found]) this.release(storage)
    return sortEntries((await read()).buffer, maxCount)
  }

  add(target: GpuSpan, keep: number, term?: Term<Block>): void {
    if (keep === 1 && !term) return
    const { openSum } = this
    const canJoin =
      keep === 1 &&
      openSum?.target === target &&
      (openSum.terms.length < MAX_PAGES - 1 ||
        listPages([target, ...openSum.terms.map(({ source }) => source)]).length < MAX_PAGES)
    if (!canJoin) this.closeSum()
    this.openSum ??= { target, keep, terms: [] }
    target.storage.isUsed = true
    if (!term) return
    term.source.storage.isUsed = true
    this.openSum.terms.push(term)
  }

  scatter(target: GpuSpan, keep: 0 | 1, factor: number, { indices, values }: Entries): void {
    const count = indices.length
    const entries = this.createTemporary(2 * count)
    const words = new Float32Array(2 * count)
    new Uint32Array(words.buffer).set(indices)
    words.set(values, count)
    this.write(entries, words)
    this.run(vectorShaders.scatter, countWorkgroups(count, 1), [
      target,
      entries,
      count,
      keep,
      toBits(factor),
    ])
    this.release(entries.storage)
  }

  private createTemporary(size: number): GpuSpan {
    return { storage: this.allocate(size), offset: 0, size }
  }

  /** @param row begins with the span that is written */
  private run(
    shader: VectorShader,
    workgroups: number,
    row: (GpuSpan | number)[],
    flops = 0,
  ): void {
    this.closeSum()
    const spans = row.filter((argument) => typeof argument !== 'number')
    this.schedule.add({ shader, spans, row, workgroups, flops })
  }

  private closeSum(): void {
    if (!this.openSum) return
    const { target, keep, terms } = this.openSum
    this.openSum = null
    const row = [target, target.size, toBits(keep), terms.length]
    for (const { source, bits = 0, factor } of terms) row.push(source, bits, toBits(factor))
    this.run(vectorShaders.add, countWorkgroups(target.size), row)
  }

  private record(): void {
    this.closeSum()
    this.schedule.record()
    for (const block of this.releasedBlocks.splice(0)) this.pages.free(block)
  }
}

const getPosition = ({ storage, offset }: GpuSpan): BufferPosition => ({
  buffer: storage.page.buffer,
  offset: 4 * (storage.start + offset),
})

/** Reads the result of `collectLargest`. As 64-bit integers, its pairs sort by their positions. */
function sortEntries(buffer: ArrayBufferLike, maxCount: number): Entries | null {
  const [words, floats] = [new Uint32Array(buffer), new Float32Array(buffer)]
  const count = words[2 * maxCount]
  if (count > maxCount) return null
  new BigUint64Array(buffer, 0, count).sort()
  const entries = { indices: new Uint32Array(count), values: new Float32Array(count) }
  for (let k = 0; k < count; k++) {
    entries.values[k] = floats[2 * k]
    entries.indices[k] = words[2 * k + 1]
  }
  return entries
}
