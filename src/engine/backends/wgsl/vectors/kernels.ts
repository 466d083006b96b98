/* Compiles the shaders for vectors, and records their dispatches. */

import { type Commands, MAX_UPLOAD_BYTES } from '../commands.ts'
import { WORKGROUP_SIZE, WORKGROUPS_PER_ROW } from '../kernel.ts'
import type { Pipeline, Pipelines } from '../pipelines.ts'
import { FLOATS, INTEGERS, type VectorShader, vectorShaders } from './shaders.ts'

/** The largest number of workgroups that WebGPU allows in one dimension. */
const MAX_GRID_SIDE = 65_535
/** The size of the uniform block, in 32-bit words. */
const UNIFORM_BLOCK_WORDS = INTEGERS.length + FLOATS.length
/** The largest number of positions with their values that one dispatch can upload. */
export const MAX_UPLOADED_ENTRIES = (MAX_UPLOAD_BYTES - 4 * UNIFORM_BLOCK_WORDS) / 8

type UniformField = Exclude<
  (typeof INTEGERS)[number] | (typeof FLOATS)[number],
  'threads' | 'words' | 'values'
>

/**
 * The fields of the uniform block, and the integers (`words`) and floats (`values`) that the shader
 * finds in the buffer `uploads`. In the uniform block, `words` and `values` hold the offsets of
 * these.
 */
type ShaderArguments = Partial<Record<UniformField, number>> & {
  words?: ArrayLike<number>
  values?: ArrayLike<number>
}

/** Caches bind groups by their list of buffers. The maps are weak, so that buffers can be freed. */
interface BindGroupTrie {
  children: WeakMap<GPUBuffer, BindGroupTrie>
  group?: GPUBindGroup
}

export class VectorKernels {
  private readonly scratchBuffers = new Map<string, GPUBuffer>()
  private readonly bindGroups: BindGroupTrie = { children: new WeakMap() }

  private constructor(
    readonly commands: Commands,
    private readonly pipelines: Record<VectorShader, Pipeline>,
  ) {}

  /** @throws LabError `backend` */
  static async compile(commands: Commands, pipelines: Pipelines): Promise<VectorKernels> {
    const compiled = Object.entries(vectorShaders).map(
      async ([name, { code, buffers: bufferCount }]) => {
        // Each shader writes only its first buffer.
        const writes = Array.from({ length: bufferCount }, (_, index) => index === 0)
        return [name, await pipelines.getForShader({ name, code, writes, hasDynamicOffset: true })]
      },
    )
    return new VectorKernels(commands, Object.fromEntries(await Promise.all(compiled)))
  }

  /**
   * Returns a buffer of at least this many words. All workers share it, so nothing may be awaited
   * between writing and reading it.
   */
  getScratch(name: string, wordCount: number): GPUBuffer {
    const existing = this.scratchBuffers.get(name)
    if (existing && existing.size >= wordCount * 4) return existing
    if (existing) this.commands.destroy(existing)
    const buffer = this.commands.createBuffer(wordCount * 4, undefined, name)
    this.scratchBuffers.set(name, buffer)
    return buffer
  }

  run(
    shader: VectorShader,
    buffers: readonly GPUBuffer[],
    threads: number,
    { words = [], values = [], ...otherFields }: ShaderArguments = {},
  ): void {
    // The uniform block, the words and the values must be in one upload, because a second upload
    // might end up in the next submission.
    const valuesOffset = UNIFORM_BLOCK_WORDS + words.length
    const { offset, bytes } = this.commands.reserveUpload(4 * (valuesOffset + values.length))
    const fields = {
      ...otherFields,
      threads,
      words: offset / 4 + UNIFORM_BLOCK_WORDS,
      values: offset / 4 + valuesOffset,
    }
    const asWords = new Uint32Array(bytes.buffer, bytes.byteOffset)
    const asFloats = new Float32Array(bytes.buffer, bytes.byteOffset)
    for (const [index, name] of INTEGERS.entries()) asWords[index] = fields[name] ?? 0
    for (const [index, name] of FLOATS.entries())
      asFloats[INTEGERS.length + index] = fields[name] ?? 0
    asWords.set(words, UNIFORM_BLOCK_WORDS)
    asFloats.set(values, valuesOffset)
    const workgroupCount = Math.ceil(threads / WORKGROUP_SIZE)
    const grid: [number, number] =
      workgroupCount <= MAX_GRID_SIDE
        ? [workgroupCount, 1]
        : [WORKGROUPS_PER_ROW, Math.ceil(workgroupCount / WORKGROUPS_PER_ROW)]
    const { pipeline, layout } = this.pipelines[shader]
    this.commands.dispatch(pipeline, this.getBindGroup(buffers, layout), grid, [offset])
  }

  /** Shaders with the same number of buffers have the same layout. */
  private getBindGroup(buffers: readonly GPUBuffer[], layout: GPUBindGroupLayout): GPUBindGroup {
    let node = this.bindGroups
    for (const buffer of buffers) {
      const next = node.children.get(buffer) ?? { children: new WeakMap() }
      node.children.set(buffer, next)
      node = next
    }
    if (!node.group) {
      const resources = [
        { buffer: this.commands.uploads, size: 4 * UNIFORM_BLOCK_WORDS },
        ...buffers.map((buffer) => ({ buffer })),
      ]
      node.group = this.commands.device.createBindGroup({
        layout,
        entries: resources.map((resource, binding) => ({ binding, resource })),
      })
    }
    return node.group
  }
}
