/*
 * The settings for which tensors are trained and sent: LoRA, personal and frozen tensors, and local
 * fine-tuning.
 */

import { z } from 'zod'
import {
  DEFAULT_LORA,
  loraTargetNames,
  PATCH_SIDE,
  parseLoraTargets,
  TRANSFORMER_BLOCK_COUNT,
} from '../../models/dinov2.ts'
import type { Setting } from './setting.ts'

export const loraSettings = {
  loraRank: {
    schema: z.int().min(0).max(64).default(DEFAULT_LORA.loraRank),
    help: 'Rank of the low-rank adapters (LoRA) beside the frozen pretrained weights; 0 trains only the head, a linear probe',
    label: 'LoRA rank',
    isBasic: true,
  },
  loraAlpha: {
    schema: z.number().min(0.01).max(1_024).default(DEFAULT_LORA.loraAlpha),
    help: 'An adapter’s output is scaled by this over the rank',
    label: 'LoRA alpha',
  },
  loraTargets: {
    schema: z
      .string()
      .max(100)
      .refine(
        (list) =>
          parseLoraTargets(list).every((name) =>
            loraTargetNames.some((targetName) => targetName === name),
          ),
        `allowed, with commas between them: ${loraTargetNames.join(', ')}`,
      )
      .default(DEFAULT_LORA.loraTargets),
    help: `The layers of a block that get adapters, with commas: ${loraTargetNames.join(', ')}`,
    label: 'LoRA targets',
  },
  loraBlocks: {
    schema: z.int().min(1).max(TRANSFORMER_BLOCK_COUNT).default(DEFAULT_LORA.loraBlocks),
    help: 'How many of the last blocks get adapters. The backward pass skips the others',
    label: 'Adapted blocks',
  },
  inputSize: {
    schema: z
      .int()
      .min(2 * PATCH_SIDE)
      .max(16 * PATCH_SIDE)
      .refine(
        (size) => size % PATCH_SIDE === 0,
        `allowed: multiples of ${PATCH_SIDE}, the size of a patch`,
      )
      .default(DEFAULT_LORA.inputSize),
    help: `The size to which the pretrained model scales images, a multiple of ${PATCH_SIDE}. Time grows with its square`,
    unit: 'pixels',
  },
} satisfies Record<string, Setting>

/** Whether each worker ends with a model of its own. */
export const isPersonalized = (run: { personal: string; fineTuneSteps: number }): boolean =>
  run.personal !== 'none' || run.fineTuneSteps > 0

const tensorSelectorSchema = z.string().min(1).max(1_000).default('none')

export const fineTuningSettings = {
  ...loraSettings,
  personal: {
    schema: tensorSelectorSchema,
    help: 'Personalization: tensors that each worker trains for itself, and never sends. fedper: the head. fedbn: normalization layers with their statistics. Or body, or names with * and commas',
    label: 'Personal tensors',
    suggestions: ['none', 'fedper', 'fedbn', 'body'],
  },
  frozen: {
    schema: tensorSelectorSchema,
    help: 'Tensors that are neither trained nor sent. ffa-lora: the A of each adapter, which makes averages exact. Or body, head, normalization, or names with * and commas',
    label: 'Frozen tensors',
    suggestions: ['none', 'ffa-lora', 'body', 'head', 'normalization'],
  },
  fineTuneSteps: {
    schema: z.int().min(0).max(10_000).default(0),
    help: 'Local fine-tuning: steps that each worker takes on its own shard after the run. The averaged model stays as it is',
    label: 'Local fine-tuning',
    unit: 'steps',
  },
  fineTuneRate: {
    schema: z.number().positive().max(100).default(0.3),
    help: 'Local fine-tuning begins at this multiple of the learning rate, and ends at zero',
    label: 'Learning-rate factor of fine-tuning',
    unit: 'times',
  },
} satisfies Record<string, Setting>
