import { z } from 'zod'
import type { CompressorDefinition } from './types.ts'

const hyperparameters = z.object({})

/** Sends the whole vector, for comparison with real compressors. */
export const identity: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'identity',
  title: 'None',
  source: 'no compression',
  hyperparameters,
  create: () => ({
    compress: async (v) => ({ kind: 'dense', size: v.size, values: await v.read() }),
  }),
}
