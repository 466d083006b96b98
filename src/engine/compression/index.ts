import { z } from 'zod'
import { block } from './block.ts'
import { byte, sign } from './byte-and-sign.ts'
import { chunkTopK } from './chunk-top-k.ts'
import { createQuantizer, identity } from './identity.ts'
import { lowRank } from './low-rank.ts'
import { type ValueBits, withQuantizer } from './quantizer.ts'
import { sampledTopK } from './sampled-top-k.ts'
import { topK } from './top-k.ts'
import type { Compressor, CompressorContext, CompressorDefinition } from './types.ts'

/** Every compressor of the lab. */
export const compressors = [
  topK,
  sampledTopK,
  chunkTopK,
  block,
  byte,
  sign,
  lowRank,
  identity,
] as const

/** The compressors that work with every kind of vector. */
const generalSchemas = [
  z.strictObject({ id: z.literal('top-k'), ...topK.hyperparameters.shape }),
  z.strictObject({ id: z.literal('sampled-top-k'), ...sampledTopK.hyperparameters.shape }),
  z.strictObject({ id: z.literal('chunk-top-k'), ...chunkTopK.hyperparameters.shape }),
  z.strictObject({ id: z.literal('block'), ...block.hyperparameters.shape }),
  z.strictObject({ id: z.literal('byte') }),
  z.strictObject({ id: z.literal('sign') }),
  z.strictObject({ id: z.literal('identity') }),
] as const

/** One compressor and its hyperparameters, as in a run's configuration. */
export const compressorSchema = z.discriminatedUnion('id', [
  ...generalSchemas,
  z.strictObject({ id: z.literal('low-rank'), ...lowRank.hyperparameters.shape }),
])

export type CompressorConfig = z.output<typeof compressorSchema>

/**
 * The compressor for error resets, in which the algorithm CSER synchronizes the workers' residuals.
 * It is either chosen separately, or `matching`: the usual compressor with its ratio multiplied by
 * the number of steps between two resets.
 */
export const resetCompressorSchema = z.discriminatedUnion('id', [
  z.strictObject({ id: z.literal('matching') }),
  ...generalSchemas,
])

interface CompressionSettings {
  compressor: CompressorConfig
  resetCompressor: z.output<typeof resetCompressorSchema>
  algorithm: Readonly<Record<string, unknown>>
}

/**
 * Returns the compressor for CSER's error resets. With `matching`, the steps and the resets send
 * equally many bytes, as in the experiments of CSER's authors.
 */
export function resolveResetCompressor({
  compressor,
  resetCompressor,
  algorithm: { resetInterval = 1 },
}: CompressionSettings): CompressorConfig {
  if (resetCompressor.id !== 'matching') return resetCompressor
  return 'ratio' in compressor
    ? { ...compressor, ratio: Math.min(1, compressor.ratio * Number(resetInterval)) }
    : compressor
}

export function createCompressor(
  config: CompressorConfig,
  context: CompressorContext,
  bits: ValueBits = 32,
): Compressor {
  const definition = compressors.find(({ id }) => id === config.id) as
    | CompressorDefinition
    | undefined
  if (!definition) throw new RangeError(`no compressor ${config.id}`)
  return config.id === 'identity' && bits !== 32
    ? createQuantizer(bits)
    : withQuantizer(definition.create(config, context), bits)
}

/** Creates both compressors of a worker. */
export const createWorkerCompressors = (
  run: CompressionSettings & { valueBits: ValueBits },
  context: CompressorContext,
) => ({
  compressor: createCompressor(run.compressor, context, run.valueBits),
  resetCompressor: createCompressor(resolveResetCompressor(run), context, run.valueBits),
})
