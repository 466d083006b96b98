import { z } from 'zod'
import type { Message } from '../base/message.ts'
import { randomStream } from '../base/random.ts'
import { countKeptEntries, ratio } from './select.ts'
import type { Compressor, CompressorDefinition } from './types.ts'

const hyperparameters = z.object({
  ratio,
  perTensor: z
    .boolean()
    .default(false)
    .describe(
      'A block in each tensor of the model, as in the code of Xu and Huang, instead of one in the whole vector',
    ),
})

/**
 * Random block gradient sparsification (RBGS): sends k neighboring entries from a random start,
 * which is the same on all workers. A block that reaches the end continues at the beginning.
 */
export const block: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'block',
  title: 'Random block (RBGS)',
  source: 'Vogels et al. (2019), Xu and Huang (2022)',
  hyperparameters,
  create({ ratio, perTensor }, { size, tensors: tensorSizes = [size], seed }) {
    const sizes = perTensor ? tensorSizes : [size]
    return createSegmentCompressor((step) => {
      const random = randomStream(seed, 'block', step)
      return sizes.map((size) => ({
        size,
        start: random.integer(size),
        k: countKeptEntries(ratio, size),
      }))
    })
  },
}

/**
 * Creates a compressor that sends one block of k entries.
 * @param getStart returns the start of the block for a gradient step
 */
export function createBlockCompressor(k: number, getStart: (step: number) => number): Compressor {
  return createSegmentCompressor((step, size) => [{ size, start: getStart(step), k }])
}

/**
 * A segment of the vector, of which k entries from `start` on are sent. `start` counts from the
 * beginning of the segment.
 */
interface Segment {
  size: number
  start: number
  k: number
}

/**
 * @param listSegments returns the segments for a gradient step, which lie side by side in the
 * vector
 */
function createSegmentCompressor(
  listSegments: (step: number, size: number) => Segment[],
): Compressor {
  return {
    async compress(v, step): Promise<Message> {
      const edges = listBlockEdges(listSegments(step, v.size))
      const parts = await Promise.all(
        Array.from({ length: edges.length / 2 }, (_, b) =>
          v.part(edges[2 * b], edges[2 * b + 1] - edges[2 * b]).read(),
        ),
      )
      const values = new Float32Array(parts.reduce((count, { length }) => count + length, 0))
      let offset = 0
      for (const part of parts) {
        values.set(part, offset)
        offset += part.length
      }
      return { kind: 'blocks', size: v.size, edges, values }
    },
  }
}

/** Returns the start and the end of each block, in one list. Blocks that touch are joined. */
function listBlockEdges(segments: readonly Segment[]): Uint32Array {
  const edges: number[] = []
  const add = (from: number, to: number) => {
    if (from === to) return
    if (edges.at(-1) === from) edges.pop()
    else edges.push(from)
    edges.push(to)
  }
  let offset = 0
  for (const { size, start, k } of segments) {
    const wrappedCount = Math.max(0, start + k - size)
    add(offset, offset + wrappedCount)
    add(offset + start, offset + start + k - wrappedCount)
    offset += size
  }
  return Uint32Array.from(edges)
}
