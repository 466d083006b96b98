/* How workers compress what they send. */

import { z } from 'zod'
import { type AlgorithmConfig, type AlgorithmDefinition, algorithms, findAlgorithm } from '../../algorithms/index.ts'
import { compressorSchema, resetCompressorSchema } from '../../compression/index.ts'
import { valueBitCounts } from '../../compression/quantizer.ts'
import { type Compression, takesDownlink } from '../../compression/updates.ts'
import { hasSecureAggregation } from '../../protection/privacy.ts'
import { type Chosen, type Setting, unlessAlgorithm } from './setting.ts'

type Run = Compression &
  Parameters<typeof hasSecureAggregation>[0] & {
    algorithm: AlgorithmConfig
    valueBits: number
    aggregation: string
    clients: number
    defence: string
    dropRate: number
    maxStaleRounds: number
  }

const compressibleIds = (algorithms as readonly AlgorithmDefinition[]).flatMap(({ id, compressible }) => (compressible ? [id] : []))

const hasUpdates = (chosen: Chosen) => chosen('compressUpdates') === 'true'
const unlessCompressible = unlessAlgorithm(
  ({ compressible }) => compressible !== undefined,
  `has no dense updates that can be compressed. These have: ${compressibleIds.join(', ')}`,
)

function unlessCompressed(chosen: Chosen): string | null {
  const couldCompress = unlessCompressible(chosen) === null
  if (couldCompress && hasUpdates(chosen)) return null
  const reason = `sends without compression${couldCompress ? ', unless --compress-updates is set' : ''}`
  return unlessAlgorithm(({ compressors }) => compressors > 0, reason)(chosen)
}

const isQuantizedAlready = (compressor: string) => compressor === 'byte' || compressor === 'sign'

const WITH_MASKS = 'with secure aggregation, whose masks need 64 bits for each value'

export const compression = {
  compressUpdates: {
    schema: z
      .boolean()
      .default(false)
      .describe(
        'Send compressed changes of the model instead of the model: with error feedback in global averages, and over public copies (CHOCO) in gossip',
      ),
    group: 'Communication',
    whyIdle: unlessCompressible,
    idleValues: ['false'],
    wrong(run: Run) {
      const definition = findAlgorithm(run.algorithm)
      if (!run.compressUpdates || !definition) return null
      if (!definition.compressible) return `allowed: false with ${definition.title}. It may be true with: ${compressibleIds.join(', ')}`
      if (hasSecureAggregation(run)) return `allowed: false ${WITH_MASKS}`
      if (run.clients > 0) return 'allowed: false with clients, which keep no residual between their rounds'
      if (run.defence !== 'none') return 'allowed: false with robust aggregation, which compares whole models'
      return run.dropRate > 0 || run.maxStaleRounds > 0
        ? 'allowed: false with dropRate or maxStaleRounds, because public copies need every message in its turn'
        : null
    },
  },
  compressor: {
    schema: compressorSchema.prefault({ id: 'top-k' }).describe('Gradient compression: what is kept of a vector before it is sent'),
    group: 'Communication',
    whyIdle: unlessCompressed,
  },
  resetCompressor: {
    schema: resetCompressorSchema
      .prefault({ id: 'matching' })
      .describe(
        'What is kept of the residuals at an error reset; matching: the share sent at each step, times the number of steps between resets',
      ),
    group: 'Communication',
    whyIdle: unlessAlgorithm(({ compressors }) => compressors > 1, 'has no error reset'),
  },
  valueBits: {
    schema: z
      .literal(valueBitCounts)
      .default(32)
      .describe('Quantization: bits for each value that the compressor keeps; 1 sends only its sign'),
    group: 'Communication',
    label: 'Bits per value',
    whyIdle: (chosen) =>
      unlessCompressed(chosen) ??
      (isQuantizedAlready(chosen('compressor.id')) ? `--compressor ${chosen('compressor.id')} has a quantizer of its own` : null),
    idleValues: ['32'],
    wrong(run: Run) {
      if (run.valueBits === 32) return null
      if (isQuantizedAlready(run.compressor.id))
        return `allowed: 32 with the compressor ${run.compressor.id}, which has a quantizer of its own`
      return hasSecureAggregation(run) ? `allowed: 32 ${WITH_MASKS}` : null
    },
  },
  compressDownlink: {
    schema: z
      .boolean()
      .default(false)
      .describe('The server compresses its answer in the same way, with error feedback of its own. It needs the aggregation “server”'),
    group: 'Communication',
    whyIdle: (chosen) =>
      unlessCompressed(chosen) ??
      unlessAlgorithm((algorithm) => takesDownlink(algorithm, true), 'gets no answer from a server that could be compressed')(chosen),
    idleValues: ['false'],
    wrong(run: Run) {
      const definition = findAlgorithm(run.algorithm)
      if (!run.compressDownlink || !definition) return null
      if (!takesDownlink(definition, true))
        return `allowed: false with ${definition.title}, which gets no answer from a server that could be compressed`
      if (!takesDownlink(definition, run.compressUpdates)) return `allowed: false with ${definition.title}, unless compressUpdates is true`
      if (hasSecureAggregation(run)) return `allowed: false ${WITH_MASKS}`
      return run.aggregation === 'server' ? null : [{ field: 'aggregation', message: 'allowed with a compressed downlink: server' }]
    },
  },
  consensusStepSize: {
    schema: z
      .number()
      .min(0)
      .max(1)
      .default(0)
      .describe(
        'How far compressed gossip moves a model toward its neighbors’ public copies. The less is sent, the smaller it must be; 0: chosen by the compressor’s ratio',
      ),
    group: 'Communication',
    whyIdle: (chosen) =>
      unlessAlgorithm(({ partners }) => partners === 'neighbors', 'does not gossip')(chosen) ??
      unlessCompressible(chosen) ??
      unlessCompressed(chosen),
  },
} satisfies Record<string, Setting>
