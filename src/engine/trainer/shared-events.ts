/*
 * Decides what other tabs get of a worker's metric events. The worker's own page gets them whole.
 * docs/internals/threat-model.md lists the result.
 */

import { getDataTraits } from '../modalities/data-traits.ts'
import { hasDpOnOwnData, hidesClassCounts } from '../protection/own-data.ts'
import { hasSecureAggregation } from '../protection/privacy.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { EvaluationEvent, MetricEvent } from './events.ts'

export const withheldLocalResults = {
  accuracy: Number.NaN,
  loss: Number.NaN,
  classAccuracy: [],
  balancedAccuracy: null,
  personalizedAccuracy: null,
  r2: null,
  rmse: null,
  mae: null,
  examples: null,
  averagedAccuracyOnSample: null,
} satisfies Partial<EvaluationEvent>

/** Returns the event as other tabs may see it, or null if it stays in its tab. */
export function toSharedEvent(config: RunConfig, event: MetricEvent): MetricEvent | null {
  switch (event.type) {
    case 'step':
      return hasSecureAggregation(config) ? { ...event, loss: Number.NaN } : event
    case 'evaluation':
      if (hasDpOnOwnData(config)) return null
      return hasSecureAggregation(config) && getDataTraits(config).isPrivate
        ? { ...event, ...withheldLocalResults }
        : event
    case 'finished': {
      const { effectiveClasses, ...withoutClasses } = event
      return hidesClassCounts(config) ? withoutClasses : event
    }
    case 'sketch':
    case 'view':
    case 'refused':
      return event
    default:
      return event satisfies never
  }
}

/** Whether an evaluation shows that this tab lacks the results of other workers' local models. */
export const lacksLocalResults = ({ accuracy, averagedTestedBy }: EvaluationEvent): boolean =>
  Number.isNaN(accuracy) || averagedTestedBy !== null

/** Whether a protection also keeps the personalized accuracies of other workers in their tabs. */
export const lacksPersonalizedResults = (event: EvaluationEvent): boolean =>
  lacksLocalResults(event) &&
  (event.personalizedAccuracy === null || event.averagedTestedBy !== null)
