import { z } from 'zod'
import type { QuantizedBits } from '../base/device.ts'
import { copyToMessage, quantizeToMessage } from './device-message.ts'
import type { Compressor, CompressorDefinition } from './types.ts'

const hyperparameters = z.object({})

/** Sends the whole vector, for comparison with real compressors. */
export const identity: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'identity',
  title: 'None',
  source: 'no compression',
  hyperparameters,
  create: () => ({ compress: async (v) => copyToMessage(v) }),
}

/** Creates a compressor that quantizes all values. */
export const createQuantizer = (bits: QuantizedBits): Compressor => ({
  compress: async (v) => quantizeToMessage(v, bits),
})
