/*
 * The settings for how workers compress what they send.
 */

import { z } from 'zod'
import { compressorSchema, resetCompressorSchema } from '../../compression/index.ts'
import { valueBitCounts } from '../../compression/quantizer.ts'
import type { Setting } from './setting.ts'

export const compressionSettings = {
  compressUpdates: {
    schema: z.boolean().default(false),
    help: 'Send compressed changes of the model instead of the model: with error feedback in global averages, and over public copies (CHOCO) in gossip',
    isFreeInLeaderboard: true,
  },
  compressor: {
    schema: compressorSchema.prefault({ id: 'top-k' }),
    help: 'Gradient compression: what is kept of a vector before it is sent',
    isBasic: true,
    synonyms: 'compression sparsification topk top-k',
    isFreeInLeaderboard: true,
  },
  resetCompressor: {
    schema: resetCompressorSchema.prefault({ id: 'matching' }),
    help: 'What is kept of the residuals at an error reset; matching: the share sent at each step, times the number of steps between resets',
    isFreeInLeaderboard: true,
  },
  valueBits: {
    schema: z.literal(valueBitCounts).default(32),
    help: 'Quantization: bits for each value that is sent; 1 sends only its sign. Fewer than 32 turn on compressed updates, with all values unless a compressor is chosen',
    label: 'Compression',
    isBasic: true,
    offValue: 32,
    synonyms: 'quantization',
    isFreeInLeaderboard: true,
  },
  compressDownlink: {
    schema: z.boolean().default(false),
    help: 'The server compresses its answer in the same way, with error feedback of its own. It needs the aggregation “server”',
    isFreeInLeaderboard: true,
  },
  consensusStepSize: {
    schema: z.number().min(0).max(1).default(0),
    help: 'How far compressed gossip moves a model toward its neighbors’ public copies. The less is sent, the smaller it must be; 0: chosen by the compressor’s ratio',
    isFreeInLeaderboard: true,
  },
} satisfies Record<string, Setting>
