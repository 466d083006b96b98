/*
 * A dispatch costs more than most operations on vectors, so operations are collected and share
 * dispatches. Each gets the lowest *level* that is above those of all earlier operations on which it
 * depends. The operations of one level that have the same shader are one dispatch, in which each is
 * a row of a table. Simulated workers do the same things, so they need no more dispatches than one.
 */

import type { Span } from '../../../base/device.ts'
import { type Commands, MAX_UPLOAD_BYTES } from '../commands.ts'
import type { Pipelines } from '../pipelines.ts'
import type { Block, Page } from './pages.ts'
import { generateVectorShader, type VectorShader } from './shader.ts'

export type GpuSpan = Span<Block>

/** Operations share a dispatch up to this much work, so that `Commands` can keep submissions short. */
export const MAX_DISPATCH_FLOPS = 4e9
/** WebGPU allows this many workgroups in each dimension. */
const MAX_ROWS = 65_535
/** The uniform block has the offset of the table and the length of a row, padded to 16 bytes. */
const UNIFORM_WORDS = 4
const MAX_TABLE_WORDS = MAX_UPLOAD_BYTES / 4 - UNIFORM_WORDS

/** One operation. It writes its first span, and may read all. */
export interface Task {
  shader: VectorShader
  spans: readonly GpuSpan[]
  /** Its arguments. A span takes two words, and any other argument one. */
  row: readonly (GpuSpan | number)[]
  workgroups: number
  flops?: number
}

interface Dispatch {
  shader: VectorShader
  pages: Page[]
  tasks: Task[]
  rowWords: number
  flops: number
}

interface Level {
  dispatches: Dispatch[]
  reads: (() => void)[]
}

interface Access {
  start: number
  end: number
  level: number
  writes: boolean
}

export class Schedule {
  private levels: Level[] = []
  private readonly accessesByBlock = new Map<Block, Access[]>()
  /** By the ids of their pages. A page that grows gets another buffer. */
  private readonly bindGroups = new Map<string, { buffers: GPUBuffer[]; group: GPUBindGroup }>()

  constructor(
    private readonly commands: Commands,
    private readonly pipelines: Pipelines,
  ) {}

  add(task: Task): void {
    const { shader, spans, row, flops = 0 } = task
    const { dispatches } = this.findLevel(spans, spans[0])
    const pages = listPages(spans)
    const rowWords = row.length + spans.length
    let dispatch = dispatches.findLast((other) => other.shader === shader)
    if (!dispatch || !canJoin(dispatch, pages, rowWords, flops)) {
      dispatch = { shader, pages, tasks: [], rowWords: 0, flops: 0 }
      dispatches.push(dispatch)
    }
    dispatch.tasks.push(task)
    dispatch.rowWords = Math.max(dispatch.rowWords, rowWords)
    dispatch.flops += flops
  }

  /** Calls `record` when the source has the values that it has now. */
  addRead(source: GpuSpan, record: () => void): void {
    this.findLevel([source]).reads.push(record)
  }

  /** Passes everything to `Commands`. */
  record(): void {
    const { levels } = this
    this.levels = []
    this.accessesByBlock.clear()
    for (const { dispatches, reads } of levels) {
      for (const dispatch of dispatches) this.recordDispatch(dispatch)
      for (const record of reads) record()
    }
  }

  private findLevel(spans: readonly GpuSpan[], written?: GpuSpan): Level {
    let level = 0
    for (const span of spans)
      for (const earlier of this.accessesByBlock.get(span.storage) ?? []) {
        const overlaps = earlier.start < span.offset + span.size && span.offset < earlier.end
        if (overlaps && (earlier.writes || span === written))
          level = Math.max(level, earlier.level + 1)
      }
    for (const span of spans) {
      const { storage, offset: start, size } = span
      const access = { start, end: start + size, level, writes: span === written }
      // Whatever depends on an earlier access also depends on a write of the whole block.
      const accesses =
        access.writes && size === storage.size ? undefined : this.accessesByBlock.get(storage)
      if (accesses) accesses.push(access)
      else this.accessesByBlock.set(storage, [access])
      storage.isUsed = true
    }
    this.levels[level] ??= { dispatches: [], reads: [] }
    return this.levels[level]
  }

  private recordDispatch({ shader, pages, tasks, rowWords, flops }: Dispatch): void {
    const { commands } = this
    const { offset, bytes } = commands.reserveUpload(4 * (UNIFORM_WORDS + tasks.length * rowWords))
    const words = new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4)
    words.set([offset / 4 + UNIFORM_WORDS, rowWords])
    let workgroups = 1
    for (const [index, task] of tasks.entries()) {
      let at = UNIFORM_WORDS + index * rowWords
      for (const argument of task.row)
        if (typeof argument === 'number') words[at++] = argument
        else {
          words[at++] = pages.indexOf(argument.storage.page)
          words[at++] = argument.storage.start + argument.offset
        }
      workgroups = Math.max(workgroups, task.workgroups)
    }
    const { pipeline, layout } = this.pipelines.getAtOnce(
      generateVectorShader(shader, pages.length),
    )
    const group = this.getBindGroup(pages, layout)
    commands.dispatch(pipeline, group, [workgroups, 1], [offset], tasks.length)
    commands.countFlops(flops)
  }

  /** Shaders with the same number of pages have the same layout. */
  private getBindGroup(pages: readonly Page[], layout: GPUBindGroupLayout): GPUBindGroup {
    const key = pages.map(({ id }) => id).join()
    const cached = this.bindGroups.get(key)
    if (cached?.buffers.every((buffer, k) => buffer === pages[k].buffer)) return cached.group
    const { device, uploads } = this.commands
    const buffers = pages.map(({ buffer }) => buffer)
    const resources = [
      { buffer: uploads, size: 4 * UNIFORM_WORDS },
      ...[uploads, ...buffers].map((buffer) => ({ buffer })),
    ]
    const entries = resources.map((resource, binding) => ({ binding, resource }))
    const group = device.createBindGroup({ layout, entries })
    this.bindGroups.set(key, { buffers, group })
    return group
  }
}

const canJoin = (dispatch: Dispatch, pages: readonly Page[], rowWords: number, flops: number) =>
  pages.every((page) => dispatch.pages.includes(page)) &&
  dispatch.tasks.length < MAX_ROWS &&
  dispatch.flops + flops <= MAX_DISPATCH_FLOPS &&
  (dispatch.tasks.length + 1) * Math.max(dispatch.rowWords, rowWords) <= MAX_TABLE_WORDS

export function listPages(spans: readonly GpuSpan[]): Page[] {
  const pages: Page[] = []
  for (const { storage } of spans) if (!pages.includes(storage.page)) pages.push(storage.page)
  return pages
}
