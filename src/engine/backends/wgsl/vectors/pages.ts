/*
 * The memory of a GPU's vectors. They lie side by side in a few large buffers, the *pages*, so that
 * one dispatch reaches the vectors of all workers. Sizes and offsets count 32-bit words.
 */

import type { Commands } from '../commands.ts'

const FIRST_PAGE_WORDS = 2 ** 22
/** A page doubles up to this size. Beyond that, copying it would need too much memory. */
const MAX_PAGE_WORDS = 2 ** 27
/** Blocks begin at a cache line. */
const ALIGNMENT_WORDS = 32

export interface Page {
  readonly id: number
  buffer: GPUBuffer
  /** The unused ranges in ascending order. The last one ends where the page can grow no further. */
  readonly gaps: { start: number; end: number }[]
  blockCount: number
}

export interface Block {
  readonly page: Page
  readonly start: number
  /** Beyond `start + size`, up to the next cache line. */
  readonly end: number
  readonly size: number
  /** False until an operation names it. Until then, it can be written out of turn. */
  isUsed: boolean
}

export class Pages {
  private readonly pages = new Set<Page>()
  private readonly maxWords: number
  private nextId = 0

  constructor(private readonly commands: Commands) {
    const { maxBufferSize, maxStorageBufferBindingSize } = commands.device.limits
    const allowedWords = Math.min(maxBufferSize, maxStorageBufferBindingSize) / 4
    this.maxWords = Math.min(MAX_PAGE_WORDS, allowedWords)
  }

  /** Takes the first gap that is large enough. */
  allocate(size: number): Block {
    const words = Math.ceil(Math.max(1, size) / ALIGNMENT_WORDS) * ALIGNMENT_WORDS
    const fits = ({ start, end }: Page['gaps'][number]) => end - start >= words
    const page = [...this.pages].find(({ gaps }) => gaps.some(fits)) ?? this.addPage(words)
    const index = page.gaps.findIndex(fits)
    const gap = page.gaps[index]
    const block = { page, start: gap.start, end: gap.start + words, size, isUsed: false }
    gap.start = block.end
    if (gap.start === gap.end) page.gaps.splice(index, 1)
    page.blockCount++
    if (4 * block.end > page.buffer.size) this.grow(page, block.end)
    return block
  }

  free({ page, start, end }: Block): void {
    const { gaps } = page
    const index = gaps.findLastIndex((gap) => gap.end <= start) + 1
    const joinsPrevious = gaps[index - 1]?.end === start
    const joinsNext = gaps[index]?.start === end
    gaps.splice(index - Number(joinsPrevious), Number(joinsPrevious) + Number(joinsNext), {
      start: joinsPrevious ? gaps[index - 1].start : start,
      end: joinsNext ? gaps[index].end : end,
    })
    if (--page.blockCount > 0 || page.id === 0) return
    this.pages.delete(page)
    this.commands.destroy(page.buffer)
  }

  private addPage(words: number): Page {
    const end = Math.max(this.maxWords, words)
    const buffer = this.createBuffer(Math.min(end, Math.max(FIRST_PAGE_WORDS, words)))
    const page = { id: this.nextId++, buffer, gaps: [{ start: 0, end }], blockCount: 0 }
    this.pages.add(page)
    return page
  }

  private grow(page: Page, neededWords: number): void {
    const { buffer } = page
    page.buffer = this.createBuffer(Math.min(this.maxWords, Math.max(buffer.size / 2, neededWords)))
    this.commands.copy({ buffer }, page, buffer.size)
    this.commands.destroy(buffer)
  }

  private createBuffer(words: number): GPUBuffer {
    return this.commands.createBuffer(4 * words, undefined, 'vectors')
  }
}
