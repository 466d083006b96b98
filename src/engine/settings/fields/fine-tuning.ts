/* Which tensors are trained and sent: LoRA, parameter groups and local fine-tuning. */

import { z } from 'zod'
import { LabError } from '../../base/errors.ts'
import { BLOCKS, DEFAULT_LORA, isPretrained, loraTargetNames, PATCH, targetsIn } from '../../models/dinov2.ts'
import { type GroupChoice, tensorsChosenBy } from '../../models/groups.ts'
import type { Group, Model } from '../../models/types.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { type ModelChoice, plainModelOf } from './model.ts'
import type { Chosen, Setting } from './setting.ts'

const unlessPretrained = (chosen: Chosen) => (isPretrained(chosen('model')) ? null : 'this is for --model dinov2-small')
const unlessAdapted = (chosen: Chosen) => unlessPretrained(chosen) ?? (chosen('loraRank') === '0' ? '--lora-rank 0 has no adapters' : null)

const WITH_CLIENTS = 'with clients, which keep no model between their rounds'

export const loraSettings = {
  loraRank: {
    schema: z
      .int()
      .min(0)
      .max(64)
      .default(DEFAULT_LORA.loraRank)
      .describe('Rank of the low-rank adapters (LoRA) beside the frozen pretrained weights; 0 trains only the head, a linear probe'),
    group: 'Training',
    label: 'LoRA rank',
    isBasic: true,
    whyIdle: unlessPretrained,
    wrong: (run: { model: string; optimizer: { id: string } }) =>
      isPretrained(run.model) && run.optimizer.id === 'muon-sgd'
        ? [
            {
              field: 'optimizer.id',
              message: 'allowed with LoRA: all others. This one scales matrices to a fixed norm, and adapters must begin at zero',
            },
          ]
        : null,
  },
  loraAlpha: {
    schema: z.number().min(0.01).max(1_024).default(DEFAULT_LORA.loraAlpha).describe('An adapter’s output is scaled by this over the rank'),
    group: 'Training',
    label: 'LoRA alpha',
    whyIdle: unlessAdapted,
  },
  loraTargets: {
    schema: z
      .string()
      .max(100)
      .refine(
        (list) => targetsIn(list).every((name) => loraTargetNames.some((known) => known === name)),
        `allowed, with commas between them: ${loraTargetNames.join(', ')}`,
      )
      .default(DEFAULT_LORA.loraTargets)
      .describe(`The layers of a block that get adapters, with commas: ${loraTargetNames.join(', ')}`),
    group: 'Training',
    label: 'LoRA targets',
    whyIdle: unlessAdapted,
  },
  loraBlocks: {
    schema: z
      .int()
      .min(1)
      .max(BLOCKS)
      .default(DEFAULT_LORA.loraBlocks)
      .describe('How many of the last blocks get adapters. The backward pass skips the others'),
    group: 'Training',
    label: 'Adapted blocks',
    whyIdle: unlessAdapted,
  },
  inputSize: {
    schema: z
      .int()
      .min(2 * PATCH)
      .max(16 * PATCH)
      .refine((size) => size % PATCH === 0, `allowed: multiples of ${PATCH}, the size of a patch`)
      .default(DEFAULT_LORA.inputSize)
      .describe(`The size to which the pretrained model scales images, a multiple of ${PATCH}. Time grows with its square`),
    group: 'Training',
    unit: 'pixels',
    whyIdle: unlessPretrained,
  },
} satisfies Record<string, Setting>

type GroupedRun = ModelChoice & GroupChoice & { clients: number }

/** Returns the message instead if the lab refuses. */
function orRefusal<T>(make: () => T): T | string {
  try {
    return make()
  } catch (error) {
    if (error instanceof LabError) return error.message
    throw error
  }
}

function wrongGroup(group: Group, run: GroupedRun): string | null {
  if (run[group] === 'none') return null
  if (group === 'personal' && run.clients > 0) return `allowed: none ${WITH_CLIENTS}`
  // What is wrong with the model or the other group is told there.
  const model: Model | string = orRefusal(() => plainModelOf(run))
  if (typeof model === 'string') return null
  const [own, other] = [run[group], run[group === 'frozen' ? 'personal' : 'frozen']].map((one) =>
    orRefusal(() => tensorsChosenBy(model, one)),
  )
  if (typeof own === 'string') return own
  if (typeof other === 'string') return null
  const both = [...own].find((name) => other.has(name))
  if (both) return `${both} cannot be both personal and frozen`
  return own.size + other.size < model.parameters.length
    ? null
    : 'allowed: a choice that leaves a tensor shared. To share nothing, take the algorithm local'
}

/** Whether each worker ends with a model of its own. */
export const isPersonalized = (run: { personal: string; fineTuneSteps: number }): boolean =>
  run.personal !== 'none' || run.fineTuneSteps > 0

const tensors = z.string().min(1).max(1_000).default('none')

export const fineTuning = {
  ...loraSettings,
  personal: {
    schema: tensors.describe(
      'Personalization: tensors that each worker trains for itself, and never sends. fedper: the head. fedbn: normalization layers with their statistics. Or body, or names with * and commas',
    ),
    group: 'Training',
    label: 'Personal tensors',
    suggestions: ['none', 'fedper', 'fedbn', 'body'],
    wrong: (run: GroupedRun) => wrongGroup('personal', run),
  },
  frozen: {
    schema: tensors.describe(
      'Tensors that are neither trained nor sent. ffa-lora: the A of each adapter, which makes averages exact. Or body, head, normalization, or names with * and commas',
    ),
    group: 'Training',
    label: 'Frozen tensors',
    suggestions: ['none', 'ffa-lora', 'body', 'head', 'normalization'],
    wrong: (run: GroupedRun) => wrongGroup('frozen', run),
  },
  fineTuneSteps: {
    schema: z
      .int()
      .min(0)
      .max(10_000)
      .default(0)
      .describe('Local fine-tuning: steps that each worker takes on its own shard after the run. The averaged model stays as it is'),
    group: 'Training',
    label: 'Local fine-tuning',
    unit: 'steps',
    wrong(run: Parameters<typeof differentialPrivacyOf>[0] & { fineTuneSteps: number; clients: number }) {
      if (run.fineTuneSteps === 0) return null
      if (run.clients > 0) return `allowed: 0 ${WITH_CLIENTS}`
      return differentialPrivacyOf(run) ? 'allowed with differential privacy: 0, because these steps get no noise' : null
    },
  },
  fineTuneRate: {
    schema: z
      .number()
      .positive()
      .max(100)
      .default(0.3)
      .describe('Local fine-tuning begins at this multiple of the learning rate, and ends at zero'),
    group: 'Training',
    label: 'Fine-tuning rate',
    unit: 'times',
    whyIdle: (chosen) => (Number(chosen('fineTuneSteps')) > 0 ? null : '--fine-tune-steps is 0'),
  },
} satisfies Record<string, Setting>
