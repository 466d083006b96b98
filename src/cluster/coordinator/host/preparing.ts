/*
 * The rules that the host, the tab that coordinates a run, applies while the workers of a new run
 * prepare. A rule returns changes to the run's status, or null. The *roster* is the numbered list
 * of the workers. A worker that is ready reports `facts`: its examples per class (`shards`), and
 * checksums of its data and weights.
 */

import { describeMissingClasses, hidesClassCounts } from '../../../engine/index.ts'
import { mergeShardClassCounts } from '../../datasets/dataset-loader.ts'
import type { RunStatus } from '../plan.ts'
import { findWorkerNumber } from '../workers.ts'
import { explainMismatchAmong } from './checksums.ts'
import { chooseContinuation } from './continuing.ts'
import { computeSilenceLimitMs, formatNames, type Member, type Rule } from './observation.ts'
import { shrinkSlowBatches } from './stragglers.ts'

/** `report.since` is the number of the roster for which the worker has prepared. */
const isReady = ({ report }: Member, { roster }: RunStatus) =>
  report?.since === roster.number && report.facts !== null

/**
 * Fails the run if the tab that was sending its initial weights is gone. That tab need not be a
 * worker, so no other rule notices.
 */
export const failWithoutWeights: Rule = (_status, { weightsSenderLoss }) => {
  if (!weightsSenderLoss) return null
  const advice = 'Open their file in another tab, then start again.'
  const message = `${weightsSenderLoss} It had the weights that this run begins with. ${advice}`
  return { phase: 'failed', message }
}

/** Fails the run if a worker cannot prepare, or has made no progress for too long. */
export const failIfUnprepared: Rule = (status, { members, weightsSenderName }) => {
  const failedMember = members.find(({ report }) => report?.failure)
  if (failedMember)
    return { phase: 'failed', message: `${failedMember.name}: ${failedMember.report?.failure}` }

  const limitMs = computeSilenceLimitMs(members.length)
  const stuckMembers = members.filter(
    (member) => !isReady(member, status) && member.silenceMs >= limitMs,
  )
  if (stuckMembers.length === 0) return null
  const problem = weightsSenderName
    ? `${weightsSenderName} has the weights that this run begins with, and has sent none for ${limitMs / 1000} s`
    : `Not ready, and no progress for ${limitMs / 1000} s: ${formatNames(stuckMembers)}`
  return { phase: 'failed', message: `${problem}. Reload or close such a tab, then start again.` }
}

/** Starts training once all workers are ready, and have the same partition and initial weights. */
export const startWhenReady: Rule = (status, { members }) => {
  const firstFacts = members[0].report?.facts
  if (!firstFacts || !members.every((member) => isReady(member, status))) return null
  const shards = mergeClassCounts(status, members)
  const missingClasses =
    hidesClassCounts(status.config) || status.continued
      ? null
      : describeMissingClasses(status.config, shards)
  const problem = explainMismatchAmong(members) ?? missingClasses
  if (problem !== null) return { phase: 'failed', message: problem }

  const stepTimesMs = members.map(({ report }) => report?.stepMs)
  const batchSizeChange = shrinkSlowBatches(status, stepTimesMs)
  if (batchSizeChange) return batchSizeChange
  // Clearing `computers` ends the request to measure speeds (stragglers.ts).
  return {
    phase: 'running',
    facts: { ...firstFacts, shards },
    computers: undefined,
    ...chooseContinuation(status, members),
  }
}

/**
 * Adds these workers' examples per class to those of the run. With the user's own data, each worker
 * knows only its own counts.
 */
export function mergeClassCounts(
  status: RunStatus,
  workers: Pick<Member, 'id' | 'report'>[],
): number[][] {
  const reportedCounts = workers.map(({ id, report }) => ({
    worker: findWorkerNumber(status, id),
    counts: report?.facts?.shards ?? [],
  }))
  return mergeShardClassCounts(reportedCounts, status.facts?.shards)
}
