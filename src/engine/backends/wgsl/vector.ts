/* Long lists of numbers that stay on the GPU, such as all weights of a model, and the arithmetic with them that training algorithms need. */

import { decode, eachValue, type Message, positionsIn } from '../../message.ts'
import type { Entries, Vector } from '../../vector.ts'
import { type Commands, mostUploadBytes } from './commands.ts'
import { WORKGROUP } from './kernel.ts'

/** size of the uniform block below in bytes */
const BLOCK_BYTES = 32
/** the largest number of a message's entries that are uploaded at once */
const MAX_ENTRIES = (mostUploadBytes - BLOCK_BYTES) / 8

// `start` is the first element, or the word in the uploads where positions begin. `values` is the word in the uploads where values begin, or the
// stride, or the room for entries.
const header = (
  buffers: string,
) => `struct Block { threads: u32, a: f32, start: u32, values: u32, size: u32, epsilon: f32, unused1: u32, unused2: u32 }
@group(0) @binding(0) var<uniform> g: Block;
${buffers}
@compute @workgroup_size(${WORKGROUP}) fn main(@builtin(global_invocation_id) id: vec3u, @builtin(num_workgroups) grid: vec3u) {
let i = id.x + id.y * grid.x * ${WORKGROUP}u;
if (i >= g.threads) { return; }`
const binding = (index: number, name: string, type: string, access = 'read') =>
  `@group(0) @binding(${index}) var<storage, ${access}> ${name}: array<${type}>;`

const shaders = {
  scale: `${header(binding(1, 'v', 'vec4f', 'read_write'))} v[i] = g.a * v[i]; }`,
  scalePart: `${header(binding(1, 'v', 'f32', 'read_write'))} v[g.start + i] = g.a * v[g.start + i]; }`,
  add: `${header(binding(1, 'v', 'vec4f', 'read_write') + binding(2, 'w', 'vec4f'))} v[i] = v[i] + g.a * w[i]; }`,
  addSquare: `${header(binding(1, 'v', 'vec4f', 'read_write') + binding(2, 'w', 'vec4f'))} v[i] = v[i] + g.a * (w[i] * w[i]); }`,
  addRatio: `${header(binding(1, 'v', 'vec4f', 'read_write') + binding(2, 'u', 'vec4f') + binding(3, 'w', 'vec4f'))}
    v[i] = v[i] + g.a * (u[i] / (sqrt(w[i]) + g.epsilon)); }`,
  addUploaded: `${header(binding(1, 'v', 'f32', 'read_write') + binding(2, 'uploads', 'u32'))}
    v[g.start + i] = v[g.start + i] + g.a * bitcast<f32>(uploads[g.values + i]); }`,
  scatterUploaded: `${header(binding(1, 'v', 'f32', 'read_write') + binding(2, 'uploads', 'u32'))}
    let at = uploads[g.start + i]; v[at] = v[at] + g.a * bitcast<f32>(uploads[g.values + i]); }`,
  zeroUploaded: `${header(binding(1, 'v', 'f32', 'read_write') + binding(2, 'uploads', 'u32'))} v[uploads[g.start + i]] = 0.0; }`,
  sample: `${header(binding(1, 'out', 'f32', 'read_write') + binding(2, 'v', 'f32'))} out[i] = v[(g.start + i * g.values) % g.size]; }`,
  /** Writes the number of entries, followed by pairs of position and value in the order in which threads finish. */
  reaching: `${header(binding(1, 'out', 'atomic<u32>', 'read_write') + binding(2, 'v', 'f32'))}
    if (!(abs(v[i]) >= g.a) || v[i] == 0.0) { return; }
    let place = atomicAdd(&out[0], 1u);
    if (place < g.values) { atomicStore(&out[1u + 2u * place], i); atomicStore(&out[2u + 2u * place], bitcast<u32>(v[i])); } }`,
}

type VectorKernel = keyof typeof shaders

interface RunOptions {
  start?: number
  /** sets `values` in the block if nothing is uploaded */
  room?: number
  size?: number
  epsilon?: number
  positions?: Uint32Array
  values?: Float32Array
}

/** Bind groups by the buffers in them, which can be freed. */
interface Groups {
  after: WeakMap<GPUBuffer, Groups>
  group?: GPUBindGroup
}

/** The kernels for vector operations on one device. */
export class VectorKernels {
  private readonly scratch = new Map<number, GPUBuffer>()
  private readonly groups: Groups = { after: new WeakMap() }

  private constructor(
    readonly commands: Commands,
    private readonly pipelines: Record<VectorKernel, GPUComputePipeline>,
    /** for kernels with one buffer beside the uniform block, with two, and with three */
    private readonly layouts: readonly GPUBindGroupLayout[],
  ) {}

  static async compile(commands: Commands): Promise<VectorKernels> {
    const { device } = commands
    const entry = (at: number, type: GPUBufferBindingType): GPUBindGroupLayoutEntry => ({
      binding: at,
      visibility: GPUShaderStage.COMPUTE,
      buffer: { type, hasDynamicOffset: at === 0 },
    })
    const entries = [entry(0, 'uniform'), entry(1, 'storage'), entry(2, 'read-only-storage'), entry(3, 'read-only-storage')]
    const layouts = [2, 3, 4].map((count) => device.createBindGroupLayout({ entries: entries.slice(0, count) }))
    const compiled = await Promise.all(
      Object.entries(shaders).map(async ([name, code]) => {
        const bindGroupLayouts = [layouts[code.split('var<storage').length - 2]]
        const pipeline = await device.createComputePipelineAsync({
          label: name,
          layout: device.createPipelineLayout({ bindGroupLayouts }),
          compute: { module: device.createShaderModule({ code, label: name }), entryPoint: 'main' },
        })
        return [name, pipeline] as const
      }),
    )
    return new VectorKernels(commands, Object.fromEntries(compiled) as Record<VectorKernel, GPUComputePipeline>, layouts)
  }

  scale(v: GPUBuffer, size: number, a: number): void {
    this.run('scale', [v], Math.ceil(size / 4), a)
  }

  /** Does `Vector.scalePart`. */
  scalePart(v: GPUBuffer, a: number, start: number, count: number): void {
    this.run('scalePart', [v], count, a, { start })
  }

  add(v: GPUBuffer, size: number, a: number, w: GPUBuffer): void {
    this.run('add', [v, w], Math.ceil(size / 4), a)
  }

  /** Does `Vector.addSquare`. */
  addSquare(v: GPUBuffer, size: number, a: number, w: GPUBuffer): void {
    this.run('addSquare', [v, w], Math.ceil(size / 4), a)
  }

  /** Does `Vector.addRatio`. */
  addRatio(v: GPUBuffer, size: number, a: number, [u, w]: readonly [GPUBuffer, GPUBuffer], epsilon: number): void {
    this.run('addRatio', [v, u, w], Math.ceil(size / 4), a, { epsilon })
  }

  /** Computes v[i] += a values[i]. */
  addAll(v: GPUBuffer, a: number, values: Float32Array): void {
    for (let done = 0; done < values.length; done += MAX_ENTRIES) {
      const part = values.subarray(done, done + MAX_ENTRIES)
      this.run('addUploaded', [v, this.commands.uploads], part.length, a, { start: done, values: part })
    }
  }

  /** Computes v[positions[i]] += a values[i]. All positions must be different. */
  addAt(v: GPUBuffer, a: number, positions: Uint32Array, values: Float32Array): void {
    for (let done = 0; done < values.length; done += MAX_ENTRIES) {
      const [at, part] = [positions.subarray(done, done + MAX_ENTRIES), values.subarray(done, done + MAX_ENTRIES)]
      this.run('scatterUploaded', [v, this.commands.uploads], part.length, a, { positions: at, values: part })
    }
  }

  zeroAt(v: GPUBuffer, positions: Uint32Array): void {
    for (let done = 0; done < positions.length; done += MAX_ENTRIES) {
      const at = positions.subarray(done, done + MAX_ENTRIES)
      this.run('zeroUploaded', [v, this.commands.uploads], at.length, 0, { positions: at })
    }
  }

  /** Does `Vector.sample`. */
  async sample(v: GPUBuffer, size: number, start: number, stride: number, count: number): Promise<Float32Array> {
    const out = this.scratchOf(count)
    this.run('sample', [out, v], count, 0, { start, room: stride, size })
    return new Float32Array(await this.commands.read({ buffer: out }, count * 4))
  }

  /** Does `Vector.reaching`. The device collects the entries, so only these are copied to the host. */
  async reaching(v: GPUBuffer, size: number, threshold: number, most: number): Promise<Entries | null> {
    const words = 1 + 2 * most
    const out = this.scratchOf(words)
    this.commands.clear(out)
    this.run('reaching', [out, v], size, threshold, { room: most })
    const entries = new Uint32Array(await this.commands.read({ buffer: out }, words * 4))
    const [count] = entries
    if (count > most) return null
    const asFloats = new Float32Array(entries.buffer)
    const order = Uint32Array.from({ length: count }, (_, i) => i).sort((a, b) => entries[1 + 2 * a] - entries[1 + 2 * b])
    return { indices: order.map((i) => entries[1 + 2 * i]), values: Float32Array.from(order, (i) => asFloats[2 + 2 * i]) }
  }

  /** Returns a buffer of at least this many words, which is created once for each size. */
  private scratchOf(words: number): GPUBuffer {
    let buffer = this.scratch.get(words)
    if (!buffer) {
      buffer = this.commands.buffer(words * 4, undefined, 'selection')
      this.scratch.set(words, buffer)
    }
    return buffer
  }

  private run(
    kernel: VectorKernel,
    buffers: readonly GPUBuffer[],
    threads: number,
    a: number,
    { start = 0, room, size = 0, epsilon = 0, positions, values }: RunOptions = {},
  ): void {
    const { commands } = this
    // All of them must be in one upload, because a second one might end up in the next submission.
    const positionBytes = positions?.byteLength ?? 0
    const { offset, bytes } = commands.reserve(BLOCK_BYTES + positionBytes + (values?.byteLength ?? 0))
    const words = new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4)
    words[0] = threads
    const floats = new Float32Array(words.buffer, words.byteOffset)
    floats[1] = a
    floats[5] = epsilon
    words[2] = positions ? (offset + BLOCK_BYTES) / 4 : start
    words[3] = room ?? (offset + BLOCK_BYTES + positionBytes) / 4
    words[4] = size
    if (positions) words.set(positions, BLOCK_BYTES / 4)
    if (values) floats.set(values, (BLOCK_BYTES + positionBytes) / 4)
    const groups = Math.ceil(threads / WORKGROUP)
    const grid: [number, number] = groups <= 65_535 ? [groups, 1] : [32_768, Math.ceil(groups / 32_768)]
    commands.dispatch(this.pipelines[kernel], this.groupOf(buffers), grid, [offset])
  }

  private groupOf(buffers: readonly GPUBuffer[]): GPUBindGroup {
    let groups = this.groups
    for (const buffer of buffers) {
      const next = groups.after.get(buffer) ?? { after: new WeakMap() }
      groups.after.set(buffer, next)
      groups = next
    }
    if (!groups.group) {
      const resources = [{ buffer: this.commands.uploads, size: BLOCK_BYTES }, ...buffers.map((buffer) => ({ buffer }))]
      groups.group = this.commands.device.createBindGroup({
        layout: this.layouts[buffers.length - 1],
        entries: resources.map((resource, at) => ({ binding: at, resource })),
      })
    }
    return groups.group
  }
}

/** A vector in a GPU buffer. Operations are recorded, and run when something is read. */
export class GpuVector implements Vector {
  readonly buffer: GPUBuffer

  constructor(
    readonly size: number,
    private readonly kernels: VectorKernels,
  ) {
    this.buffer = kernels.commands.buffer(size * 4, undefined, 'vector')
  }

  scale(a: number): this {
    this.kernels.scale(this.buffer, this.size, a)
    return this
  }

  scalePart(a: number, start: number, count: number): this {
    this.kernels.scalePart(this.buffer, a, start, count)
    return this
  }

  add(a: number, w: Vector): this {
    const other = this.other(w)
    if (other === this.buffer) return this.scale(1 + a)
    this.kernels.add(this.buffer, this.size, a, other)
    return this
  }

  addSquare(a: number, w: Vector): this {
    this.kernels.addSquare(this.buffer, this.size, a, this.other(w))
    return this
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    this.kernels.addRatio(this.buffer, this.size, a, [this.other(u), this.other(w)], epsilon)
    return this
  }

  addMessage(a: number, m: Message): this {
    if (m.size !== this.size) throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    if (m.kind === 'sparse') this.kernels.addAt(this.buffer, a, m.indices, m.values)
    else if (m.kind === 'blocks') this.kernels.addAt(this.buffer, a, positionsIn(m.edges), m.values)
    else this.kernels.addAll(this.buffer, a, decode(m))
    return this
  }

  zeroAt(m: Message): this {
    if (m.size !== this.size) throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    const positions: number[] = []
    eachValue(m, (index) => positions.push(index))
    this.kernels.zeroAt(this.buffer, Uint32Array.from(positions))
    return this
  }

  set(w: Vector): this {
    const buffer = this.other(w)
    if (buffer !== this.buffer) this.kernels.commands.copy({ buffer }, this, this.size * 4)
    return this
  }

  zero(): this {
    this.kernels.commands.clear(this.buffer)
    return this
  }

  sample(start: number, stride: number, count: number): Promise<Float32Array> {
    return this.kernels.sample(this.buffer, this.size, start, stride, count)
  }

  reaching(threshold: number, most: number): Promise<Entries | null> {
    return this.kernels.reaching(this.buffer, this.size, threshold, most)
  }

  async read(): Promise<Float32Array> {
    return new Float32Array(await this.kernels.commands.read(this, this.size * 4))
  }

  write(values: Float32Array): void {
    if (values.length !== this.size) throw new RangeError(`a vector of ${this.size} cannot take ${values.length} values`)
    this.kernels.commands.write(values, this)
  }

  dispose(): void {
    this.kernels.commands.destroy(this.buffer)
  }

  private other(w: Vector): GPUBuffer {
    if (w.size !== this.size) throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return (w as GpuVector).buffer
  }
}
