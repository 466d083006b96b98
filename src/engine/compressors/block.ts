import { z } from 'zod'
import type { Message } from '../message.ts'
import { randomStream } from '../random.ts'
import { countOf, ratio } from './select.ts'
import type { Compressor, CompressorDefinition } from './types.ts'

const hyperparameters = z.object({
  ratio,
  perTensor: z
    .boolean()
    .default(false)
    .describe('A block in each tensor of the model, as in the code of Xu and Huang, instead of one in the whole vector'),
})

/**
 * Random block gradient sparsification (RBGS): sends k neighboring entries from a random start, which is the same on all workers. A block that
 * reaches the end continues at the beginning.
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

/** A part of the vector, of which k entries from `start` on are sent. `start` counts from the beginning of the part. */
interface Stretch {
  size: number
  start: number
  k: number
}

/** @param stretchesAt returns the parts for a gradient step, which lie side by side in the vector */
function blocksFrom(stretchesAt: (step: number, size: number) => Stretch[]): Compressor {
  return {
    async compress(v, step): Promise<Message> {
      const all = await v.read()
      const edges = edgesOf(stretchesAt(step, v.size))
      const values = new Float32Array(edges.reduce((count, edge, e) => count + (e % 2 === 0 ? -edge : edge), 0))
      for (let e = 0, k = 0; e < edges.length; k += edges[e + 1] - edges[e], e += 2) values.set(all.subarray(edges[e], edges[e + 1]), k)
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
