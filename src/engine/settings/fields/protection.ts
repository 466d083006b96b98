/*
 * The settings for Byzantine attacks, robust aggregation against them, and privacy.
 */

import { z } from 'zod'
import { parseProvenance } from '../../data/provenance.ts'
import {
  attackNames,
  byzantineBoundNames,
  robustAggregationNames,
} from '../../protection/attacks.ts'
import { privacySchema } from '../../protection/privacy.ts'
import type { Setting } from './setting.ts'

export const protectionSettings = {
  attack: {
    schema: z.enum(attackNames).default('none'),
    help: 'Byzantine attack: some workers send wrong vectors on purpose, or train on wrong labels',
  },
  attackers: {
    schema: z.int().min(1).max(31).default(1),
    help: 'Number of Byzantine workers; they are the last ones. Robust aggregation expects as many, even if nobody attacks',
  },
  robustAggregation: {
    schema: z.enum(robustAggregationNames).default('none'),
    help: 'Robust aggregation: how workers combine vectors, so that a few Byzantine ones cannot do much harm',
  },
  byzantineBound: {
    schema: z.enum(byzantineBoundNames).default('attackers'),
    help: 'How many Byzantine vectors robust aggregation expects. attackers: as many as there are attackers, and a run that cannot withstand them does not begin. fixed-share: a quarter for the trimmed mean, almost half for Krum and multi-Krum, unchecked',
    isHiddenAtDefault: true,
  },
  privacy: {
    schema: privacySchema.prefault({ id: 'none' }),
    help: 'Keeps others from learning about your data. With secure aggregation, only the sum of what workers send can be seen; dp is differential privacy (DP-SGD), which hides each single example',
    label: 'Protection',
    synonyms: 'dp differential epsilon secure aggregation',
  },
  repeatableNoise: {
    schema: z.boolean().default(false),
    help: 'A simulation derives the noise of differential privacy from the seed. The run can then be repeated, but whoever knows the seed can take the noise out',
  },
  repeatableOnPublicData: {
    schema: z.boolean().default(false),
    help: 'Makes the noise repeatable only on public data sets. Lessons have it, so that a run on your own data that reuses them still gets secret noise',
    isHiddenAtDefault: true,
  },
  parent: {
    schema: z
      .string()
      .max(2_000)
      .refine(
        (json) => json === '' || parseProvenance(json) !== null,
        'what the lab has written for a run with --from',
      )
      .default(''),
    help: 'The trained model from which the run began, with its data and its privacy budget, as JSON. The lab takes it from the file',
    offValue: '',
    isHiddenAtDefault: true,
  },
} satisfies Record<string, Setting>
