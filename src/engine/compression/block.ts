import { z } from 'zod'
import type { Message } from '../base/message.ts'
import { randomStream } from '../base/random.ts'
import { countOf, ratio } from './select.ts'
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
  create({ ratio, perTensor }, { size, tensors = [size], seed }) {
    const sizes = perTensor ? tensors : [size]
    return blocksFrom((step) => {
      const random = randomStream(seed, 'block', step)
      return sizes.map((size) => ({ size, start: random.integer(size), k: countOf(ratio, size) }))
    })
  },
}

/** @param startAt returns the start of the block for a gradient step */
export function blockFrom(k: number, startAt: (step: number) => number): Compressor {
  return blocksFrom((step, size) => [{ size, start: startAt(step), k }])
}

/**
 * A part of the vector, of which k entries from `start` on are sent. `start` counts from the
 * beginning of the part.
 */
interface Stretch {
  size: number
  start: number
  k: number
}

/**
 * @param stretchesAt returns the parts for a gradient step, which lie side by side in the vector
 */
function blocksFrom(stretchesAt: (step: number, size: number) => Stretch[]): Compressor {
  return {
    async compress(v, step): Promise<Message> {
      const edges = edgesOf(stretchesAt(step, v.size))
      const source = v.gpu ?? (await v.read())
      const partOf = (start: number, end: number) =>
        'readPart' in source ? source.readPart(start, end) : source.subarray(start, end)
      const parts = await Promise.all(
        Array.from({ length: edges.length / 2 }, (_, b) => partOf(edges[2 * b], edges[2 * b + 1])),
      )
      const values = new Float32Array(parts.reduce((count, { length }) => count + length, 0))
      for (let b = 0, k = 0; b < parts.length; k += parts[b++].length) values.set(parts[b], k)
      return { kind: 'blocks', size: v.size, edges, values }
    },
  }
}

/** Returns the edges of all blocks. Blocks that touch are joined. */
function edgesOf(stretches: readonly Stretch[]): Uint32Array {
  const edges: number[] = []
  const add = (from: number, to: number) => {
    if (from === to) return
    if (edges.at(-1) === from) edges.pop()
    else edges.push(from)
    edges.push(to)
  }
  let offset = 0
  for (const { size, start, k } of stretches) {
    const beyond = Math.max(0, start + k - size)
    add(offset, offset + beyond)
    add(offset + start, offset + start + k - beyond)
    offset += size
  }
  return Uint32Array.from(edges)
}
