/* Compiles the shaders for vectors, and records their dispatches. */

import { type Commands, mostUploadBytes } from '../commands.ts'
import { WORKGROUP } from '../kernel.ts'
import type { Pipeline, Pipelines } from '../pipelines.ts'
import { FLOATS, INTEGERS, type VectorShader, vectorShaders } from './shaders.ts'

const BLOCK_WORDS = INTEGERS.length + FLOATS.length
/** The largest number of positions with their values that one dispatch can upload. */
export const MAX_UPLOADED = (mostUploadBytes - 4 * BLOCK_WORDS) / 8

type Field = Exclude<
  (typeof INTEGERS)[number] | (typeof FLOATS)[number],
  'threads' | 'words' | 'values'
>

/** The fields of the uniform block, and the data that the shader finds in `uploads`. */
type Arguments = Partial<Record<Field, number>> & {
  words?: ArrayLike<number>
  values?: ArrayLike<number>
}

/** Bind groups by the buffers in them, which can be freed. */
interface Groups {
  after: WeakMap<GPUBuffer, Groups>
  group?: GPUBindGroup
}

export class VectorKernels {
  private readonly scratches = new Map<string, GPUBuffer>()
  private readonly groups: Groups = { after: new WeakMap() }

  private constructor(
    readonly commands: Commands,
    private readonly pipelines: Record<VectorShader, Pipeline>,
  ) {}

  /** @throws LabError `backend` */
  static async compile(commands: Commands, pipelines: Pipelines): Promise<VectorKernels> {
    const compiled = Object.entries(vectorShaders).map(async ([name, { code, buffers }]) => {
      const writes = Array.from({ length: buffers }, (_, at) => at === 0)
      return [name, await pipelines.of({ name, code, writes, hasDynamicOffset: true })]
    })
    return new VectorKernels(commands, Object.fromEntries(await Promise.all(compiled)))
  }

  /**
   * Returns a buffer of at least this many words. All workers share it, so nothing may be awaited
   * between writing and reading it.
   */
  scratch(name: string, words: number): GPUBuffer {
    const known = this.scratches.get(name)
    if (known && known.size >= words * 4) return known
    if (known) this.commands.destroy(known)
    const buffer = this.commands.buffer(words * 4, undefined, name)
    this.scratches.set(name, buffer)
    return buffer
  }

  run(
    shader: VectorShader,
    buffers: readonly GPUBuffer[],
    threads: number,
    { words = [], values = [], ...given }: Arguments = {},
  ): void {
    // All of them must be in one upload, because a second one might end up in the next submission.
    const valuesAt = BLOCK_WORDS + words.length
    const { offset, bytes } = this.commands.reserve(4 * (valuesAt + values.length))
    const fields = {
      ...given,
      threads,
      words: offset / 4 + BLOCK_WORDS,
      values: offset / 4 + valuesAt,
    }
    const asWords = new Uint32Array(bytes.buffer, bytes.byteOffset)
    const asFloats = new Float32Array(bytes.buffer, bytes.byteOffset)
    for (const [at, name] of INTEGERS.entries()) asWords[at] = fields[name] ?? 0
    for (const [at, name] of FLOATS.entries()) asFloats[INTEGERS.length + at] = fields[name] ?? 0
    asWords.set(words, BLOCK_WORDS)
    asFloats.set(values, valuesAt)
    const groups = Math.ceil(threads / WORKGROUP)
    const grid: [number, number] =
      groups <= 65_535 ? [groups, 1] : [32_768, Math.ceil(groups / 32_768)]
    const { pipeline, layout } = this.pipelines[shader]
    this.commands.dispatch(pipeline, this.groupOf(buffers, layout), grid, [offset])
  }

  /** Shaders with the same number of buffers have the same layout. */
  private groupOf(buffers: readonly GPUBuffer[], layout: GPUBindGroupLayout): GPUBindGroup {
    let groups = this.groups
    for (const buffer of buffers) {
      const next = groups.after.get(buffer) ?? { after: new WeakMap() }
      groups.after.set(buffer, next)
      groups = next
    }
    if (!groups.group) {
      const resources = [
        { buffer: this.commands.uploads, size: 4 * BLOCK_WORDS },
        ...buffers.map((buffer) => ({ buffer })),
      ]
      groups.group = this.commands.device.createBindGroup({
        layout,
        entries: resources.map((resource, binding) => ({ binding, resource })),
      })
    }
    return groups.group
  }
}
