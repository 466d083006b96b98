import { z } from 'zod'
import { modalityOf } from '../../modalities/index.ts'
import { attackIssues, attackNames, byzantineBoundNames, type RobustRun, robustAggregationNames } from '../../protection/attacks.ts'
import { privacyIssues, privacySchema } from '../../protection/privacy.ts'
import type { Setting } from './setting.ts'

/* Byzantine attacks, robust aggregation against them, and privacy. */

export const protection = {
  attack: {
    schema: z
      .enum(attackNames)
      .default('none')
      .describe('Byzantine attack: some workers send wrong vectors on purpose, or train on wrong labels'),
    group: 'Communication',
    wrong: ({ dataset, attack }: { dataset: string; attack: string }) =>
      attack === 'wrong-labels' && modalityOf({ dataset }).whyNot.labelFlip
        ? `allowed with ${dataset}: all but label-flip; ${modalityOf({ dataset }).whyNot.labelFlip}`
        : null,
  },
  attackers: {
    schema: z
      .int()
      .min(1)
      .max(31)
      .default(1)
      .describe('Number of Byzantine workers; they are the last ones. Robust aggregation expects as many, even if nobody attacks'),
    group: 'Communication',
    isAsked: (chosen) => chosen('attack') !== 'none' || chosen('defence') !== 'none',
  },
  defence: {
    schema: z
      .enum(robustAggregationNames)
      .default('none')
      .describe('Robust aggregation: how workers combine vectors, so that a few Byzantine ones cannot do much harm'),
    group: 'Communication',
    wrong: (run: RobustRun) => attackIssues(run),
  },
  defendAgainst: {
    schema: z
      .enum(byzantineBoundNames)
      .default('attackers')
      .describe(
        'How many Byzantine vectors robust aggregation expects. attackers: as many as there are attackers, and a run that cannot withstand them does not begin. fixed-share: a quarter for the trimmed mean, almost half for Krum and multi-Krum, unchecked, as in runs of earlier versions',
      ),
    group: 'Communication',
    // Only settings of earlier versions have the other choice.
    isAsked: (chosen) => chosen('defence') !== 'none' && chosen('defendAgainst') !== 'attackers',
  },
  privacy: {
    schema: privacySchema
      .prefault({ id: 'none' })
      .describe(
        'Keeps others from learning about your data. With secure aggregation, only the sum of what workers send can be seen; dp is differential privacy (DP-SGD), which hides each single example',
      ),
    group: 'Communication',
    label: 'Protection',
    wrong: privacyIssues,
  },
} satisfies Record<string, Setting>
