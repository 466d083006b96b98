/*
 * Flat vectors that stay on the GPU, such as all weights of a model, and the arithmetic that
 * algorithms do with them.
 */

import { CODE_GROUP_SIZE, getCodesOffset, isCoded, largestCode } from '../../../base/codes.ts'
import {
  type CodedMessage,
  decodeMessage,
  listBlockPositions,
  type Message,
  type QuantizedBits,
} from '../../../base/message.ts'
import { SKETCH_SIZE } from '../../../base/sketch.ts'
import type { Entries, Vector } from '../../../base/vector.ts'
import { MAX_UPLOADED_ENTRIES, type VectorKernels } from './kernels.ts'
import { BufferMath } from './math.ts'
import type { VectorShader } from './shaders.ts'

/** A vector in a GPU buffer. Operations are recorded, and run when something is read. */
export class GpuVector implements Vector {
  readonly buffer: GPUBuffer
  readonly gpu: BufferMath

  constructor(
    readonly size: number,
    private readonly kernels: VectorKernels,
  ) {
    this.buffer = kernels.commands.createBuffer(size * 4, undefined, 'vector')
    this.gpu = new BufferMath(this.buffer, size, kernels, () => new GpuVector(size, kernels))
  }

  scale(a: number): this {
    return this.runPointwise('scale', [], a)
  }

  scalePart(a: number, start: number, count: number): this {
    this.kernels.run('scalePart', [this.buffer], count, { a, start })
    return this
  }

  add(a: number, w: Vector): this {
    return w === this ? this.scale(1 + a) : this.runPointwise('add', [w], a)
  }

  addSquare(a: number, w: Vector): this {
    return this.runPointwise('addSquare', [w], a)
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    return this.runPointwise('addRatio', [u, w], a, epsilon)
  }

  addMessage(a: number, m: Message): this {
    const positions = this.listPositions(m)
    if (isCoded(m)) return this.addCodes(a, m)
    if (m.kind === 'dense' && m.terms)
      return m.terms.reduce((v, { weight, message }) => v.addCodes(a * weight, message), this)
    const values = 'values' in m ? m.values : decodeMessage(m)
    return this.runWithUploads(positions ? 'scatterUploaded' : 'addUploaded', values.length, {
      a,
      words: positions,
      values,
    })
  }

  async codes(bits: QuantizedBits): Promise<Uint8Array> {
    const { kernels, size } = this
    const groupCount = Math.ceil(size / CODE_GROUP_SIZE)
    const bytes = 4 * groupCount + Math.ceil((size * bits) / 8)
    const out = kernels.getScratch('result', Math.ceil(bytes / 4))
    /**
     * All shaders share the same argument names: here `count` is the bits per value, `start` the
     * word at which the codes begin, and `b` the largest code.
     */
    kernels.run('quantize', [out, this.buffer], groupCount, {
      size,
      count: bits,
      start: groupCount,
      b: largestCode(bits),
    })
    const packed = await kernels.commands.read({ buffer: out }, bytes)
    if (bits > 1) return new Uint8Array(packed)
    // The shader gives each header a whole word, but with 1 bit per value, the wire format has only
    // half a word for it. So the headers are moved together, to end where the codes begin.
    const headerHalves = new Uint16Array(packed, 0, 2 * groupCount)
    for (let group = groupCount - 1; group >= 0; group--)
      headerHalves[groupCount + group] = headerHalves[2 * group]
    return new Uint8Array(packed, 2 * groupCount)
  }

  zeroAt(m: Message): this {
    const positions = this.listPositions(m)
    return positions
      ? this.runWithUploads('zeroUploaded', positions.length, { words: positions })
      : this.zero()
  }

  set(w: Vector): this {
    const buffer = this.requireSameSize(w)
    if (buffer !== this.buffer) this.kernels.commands.copy({ buffer }, this, this.size * 4)
    return this
  }

  setPart(start: number, w: Vector, from: number, count: number): this {
    this.kernels.commands.copy(
      { buffer: (w as GpuVector).buffer, offset: 4 * from },
      { buffer: this.buffer, offset: 4 * start },
      4 * count,
    )
    return this
  }

  zero(): this {
    this.kernels.commands.clear(this.buffer)
    return this
  }

  async sample(start: number, stride: number, count: number): Promise<Float32Array> {
    const out = this.kernels.getScratch('result', count)
    this.kernels.run('sample', [out, this.buffer], count, { start, stride, size: this.size })
    return new Float32Array(await this.kernels.commands.read({ buffer: out }, count * 4))
  }

  sketchInto(out: Vector, start: number, seed: number): void {
    const { kernels, size } = this
    const partialSketchCount = Math.ceil(Math.sqrt(size / SKETCH_SIZE))
    const parts = kernels.getScratch('sketches', partialSketchCount * SKETCH_SIZE)
    kernels.run('sketchRows', [parts, this.buffer], (partialSketchCount * SKETCH_SIZE) / 4, {
      size,
      count: partialSketchCount,
      shift: seed,
    })
    kernels.run('addSketches', [(out as GpuVector).buffer, parts], SKETCH_SIZE, {
      start,
      count: partialSketchCount,
    })
  }

  findLargeEntries(threshold: number, maxCount: number): Promise<Entries | null> {
    const buffer = this.kernels.getScratch('threshold', 1)
    this.kernels.commands.write(Float32Array.of(Math.max(0, threshold)), { buffer })
    return this.gpu.findEntriesReaching(buffer, maxCount)
  }

  read(): Promise<Float32Array> {
    return this.gpu.readPart(0, this.size)
  }

  write(values: Float32Array): void {
    if (values.length !== this.size)
      throw new RangeError(`a vector of ${this.size} cannot take ${values.length} values`)
    this.kernels.commands.write(values, this)
  }

  dispose(): void {
    this.kernels.commands.destroy(this.buffer)
  }

  private addCodes(a: number, { size, bits, codes }: CodedMessage): this {
    const buffer = this.kernels.getScratch('codes', Math.ceil(codes.length / 4))
    this.kernels.commands.write(codes, { buffer })
    // Here `start` is the bit at which the codes begin, behind the headers.
    this.kernels.run('addCodes', [this.buffer, buffer], size, {
      a,
      b: largestCode(bits),
      count: bits,
      start: 8 * getCodesOffset(size, bits),
    })
    return this
  }

  private runPointwise(shader: VectorShader, operands: Vector[], a: number, b?: number): this {
    this.kernels.run(
      shader,
      [this.buffer, ...operands.map((w) => this.requireSameSize(w))],
      Math.ceil(this.size / 4),
      { a, b },
    )
    return this
  }

  private runWithUploads(
    shader: VectorShader,
    count: number,
    { a, words: positions, values }: { a?: number; words?: Uint32Array; values?: Float32Array },
  ): this {
    for (let start = 0; start < count; start += MAX_UPLOADED_ENTRIES) {
      const end = Math.min(count, start + MAX_UPLOADED_ENTRIES)
      const part = {
        a,
        start,
        words: positions?.subarray(start, end),
        values: values?.subarray(start, end),
      }
      this.kernels.run(shader, [this.buffer, this.kernels.commands.uploads], end - start, part)
    }
    return this
  }

  /** Returns undefined for a message that has a value at every position. */
  private listPositions(m: Message): Uint32Array | undefined {
    if (m.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    if (m.kind === 'sparse') return m.indices
    return m.kind === 'blocks' ? listBlockPositions(m.edges) : undefined
  }

  private requireSameSize(w: Vector): GPUBuffer {
    if (w.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return (w as GpuVector).buffer
  }
}
