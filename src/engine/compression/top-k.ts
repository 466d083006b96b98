import { z } from 'zod'
import { countKeptEntries, ratio, selectTopK } from './select.ts'
import type { Compressor, CompressorDefinition } from './types.ts'

const hyperparameters = z.object({ ratio })

/** Sends exactly the k entries of largest magnitude in the whole vector. */
export const topK: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'top-k',
  title: 'Top-k (exact)',
  source: 'GMC paper (arXiv 1905.12948), section 2',
  hyperparameters,
  create: ({ ratio }, { size }) => exactTopK(countKeptEntries(ratio, size)),
}

export function exactTopK(k: number): Compressor {
  return { compress: async (v) => ({ kind: 'sparse', size: v.size, ...(await selectTopK(v, k)) }) }
}
