import { z } from 'zod'
import { countKeptEntries, gatherValues, largestMagnitudes, ratio } from './select.ts'
import type { CompressorDefinition, VectorShape } from './types.ts'

const hyperparameters = z.object({
  ratio,
  chunkSize: z
    .int()
    .min(16)
    .max(2 ** 20)
    .default(4_096)
    .describe(
      'Number of neighboring entries that compete with each other. A shorter tensor sends as many entries as a whole chunk',
    ),
})

/**
 * Sends the largest entries of each chunk, so that every layer gets its share whatever its scale.
 * Chunks never span two tensors. Biases and other short tensors cost little and matter much, so
 * each counts as a whole chunk.
 */
export const chunkTopK: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'chunk-top-k',
  title: 'Top-k in each chunk',
  source: 'Sarfi et al. (2025), SparseLoCo',
  hyperparameters,
  create(settings, context) {
    const { size } = context
    const chunks = listChunks(settings, context)
    const totalKeptCount = chunks.reduce((sum, { k }) => sum + k, 0)
    return {
      async compress(v) {
        const values = await v.read()
        const indices = new Uint32Array(totalKeptCount)
        let start = 0
        let selectedCount = 0
        for (const { length, k } of chunks) {
          for (const index of largestMagnitudes(values.subarray(start, start + length), k))
            indices[selectedCount++] = start + index
          start += length
        }
        return { kind: 'sparse', size, indices, values: gatherValues(values, indices) }
      },
    }
  },
}

/** Returns the length of each chunk, and the number k of its entries that are sent. */
export function listChunks(
  { ratio, chunkSize }: z.output<typeof hyperparameters>,
  { size, tensors: tensorSizes }: VectorShape,
) {
  return (tensorSizes ?? [size]).flatMap((tensorSize) => {
    const chunkCount = Math.max(1, Math.floor(tensorSize / chunkSize))
    return Array.from({ length: chunkCount }, (_, i) => {
      const length =
        Math.floor(((i + 1) * tensorSize) / chunkCount) - Math.floor((i * tensorSize) / chunkCount)
      return {
        length,
        k: Math.min(
          length,
          countKeptEntries(ratio, tensorSizes ? Math.max(length, chunkSize) : length),
        ),
      }
    })
  })
}
