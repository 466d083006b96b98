/* The host's rule for common checkpoints (checkpoint/common-checkpoints.ts). */

import { findRoundEnd } from '../../../engine/index.ts'
import { explainNoCheckpoints } from '../../checkpoint/common-checkpoints.ts'
import { hasOriginalWorkers } from '../workers.ts'
import type { Rule } from './observation.ts'

const FIRST_CHECKPOINT_AFTER_MS = 10_000
const CHECKPOINT_INTERVAL_MS = 30_000
/**
 * The time that the order has to reach all workers. One that gets it late misses this checkpoint.
 */
const LEAD_MS = 3_000

export const planCheckpoint: Rule = (
  { config, roster, workers, facts, checkpointAt },
  { members, sinceCheckpointOrder },
) => {
  const { elapsedMs, steps: stepsSince } = sinceCheckpointOrder
  const intervalMs = checkpointAt === undefined ? FIRST_CHECKPOINT_AFTER_MS : CHECKPOINT_INTERVAL_MS
  if (elapsedMs < intervalMs || stepsSince <= 0) return null

  const steps = members.map(({ step }) => step)
  const isPreviousPending = Math.min(...steps) <= (checkpointAt ?? 0)
  // When tabs are closed one by one, the last checkpoint with all of them must stay.
  if (isPreviousPending || !hasOriginalWorkers({ config, roster, workers })) return null
  const browsers = members.map(({ browser }) => browser)
  if (explainNoCheckpoints({ config, parameters: facts?.parameters ?? 0, browsers })) return null

  const leadSteps = Math.ceil((stepsSince * LEAD_MS) / elapsedMs)
  const step = findRoundEnd(config, Math.max(...steps) + 1 + leadSteps)
  return step < config.steps ? { checkpointAt: step } : null
}
