/*
 * The host's rule for *common checkpoints*, for which all workers store their state after the same
 * step (checkpoint/common-checkpoints.ts). The host announces that step in advance, in the run's
 * `checkpointAt`.
 */

import { findRoundEnd } from '../../../engine/index.ts'
import type { Rule } from './observation.ts'

const FIRST_CHECKPOINT_AFTER_MS = 10_000
const CHECKPOINT_INTERVAL_MS = 30_000
/**
 * The announced step lies about this far in the future, so that all workers hear of it in time. A
 * worker that hears of it too late misses the checkpoint.
 */
const LEAD_MS = 3_000

export const planCheckpoint: Rule = (
  { config, checkpointAt },
  { members, sinceCheckpointRequest },
) => {
  const { elapsedMs, steps: stepsSinceLastRequest } = sinceCheckpointRequest
  const intervalMs = checkpointAt === undefined ? FIRST_CHECKPOINT_AFTER_MS : CHECKPOINT_INTERVAL_MS
  if (elapsedMs < intervalMs || stepsSinceLastRequest <= 0) return null

  const steps = members.map(({ step }) => step)
  const isPreviousPending = Math.min(...steps) <= (checkpointAt ?? 0)
  if (isPreviousPending) return null

  const leadSteps = Math.ceil((stepsSinceLastRequest * LEAD_MS) / elapsedMs)
  const step = findRoundEnd(config, Math.max(...steps) + 1 + leadSteps)
  return step < config.steps ? { checkpointAt: step } : null
}
