/*
 * The host's rules for a pause. All workers must stop at the end of the same round, or some would
 * wait for frames that never come. The host names that step in `until`, and moves it if a worker
 * has already passed it. No single worker can put off a pause by reporting a false step.
 */

import {
  findPartnerKind,
  findRoundEnd,
  type RunConfig,
  stepsPerRound,
} from '../../../engine/index.ts'
import { hasPaused, type RunStatus } from '../plan.ts'
import { removeMembers } from './departures.ts'
import {
  computeSilenceLimitMs,
  formatNames,
  type Member,
  type Observation,
  type Rule,
} from './observation.ts'

/**
 * If a worker has truly passed a pause, that is moved within seconds. Otherwise its step is false.
 */
const FALSE_STEP_LIMIT_MS = 20_000

/** The end of the round after the current pause, the host's own step and the median step. */
export function choosePauseStep(
  { config, until }: RunStatus,
  { members, hostStep }: Observation,
): number {
  const steps = members.map(({ step }) => step).sort((a, b) => a - b)
  const medianStep = steps[Math.floor((steps.length - 1) / 2)]
  return findRoundEnd(config, Math.max(hostStep, medianStep, until ?? 0) + 1)
}

export const movePause: Rule = ({ config, until }, { members }) => {
  const maxPlausibleStep = findMaxPlausibleStep(config, members)
  const claimedSteps = members.map(({ report }) => report?.beyond ?? 0)
  const furthestStep = Math.max(0, ...claimedSteps.filter((step) => step <= maxPlausibleStep))
  if (until === null || furthestStep < until) return null
  return { until: findRoundEnd(config, furthestStep + 1) }
}

export const confirmPause: Rule = ({ until }, { members }) => {
  const haveAllPaused = until !== null && members.every(({ report }) => hasPaused(report, until))
  return haveAllPaused ? { phase: 'paused' } : null
}

/**
 * Removes workers that never confirm a pause. Nobody waits for their frames, so nobody reports
 * them.
 */
export const removeUnpaused: Rule = (status, { members, hostId }) => {
  const { until } = status
  if (until === null) return null
  const unpaused = members.filter(({ report }) => !hasPaused(report, until))

  // A step or an evaluation may be slow for all. It is over once the host, or else half, have
  // paused.
  const host = members.find(({ id }) => id === hostId)
  const isPauseDue = host ? !unpaused.includes(host) : 2 * unpaused.length <= members.length
  if (!isPauseDue) return null

  const claimToBeAhead = unpaused.every(
    ({ step, report }) => Math.max(step, report?.beyond ?? 0) > until,
  )
  const limitMs = claimToBeAhead ? FALSE_STEP_LIMIT_MS : computeSilenceLimitMs(members.length)
  if (members.some(({ silenceMs }) => silenceMs < limitMs)) return null
  return removeMembers(
    status,
    unpaused,
    `${formatNames(unpaused)} did not pause within ${limitMs / 1000} s.`,
  )
}

/** In synchronous training, no worker can be many rounds ahead of the second furthest. */
function findMaxPlausibleStep(config: RunConfig, members: Member[]): number {
  const isSynchronous =
    findPartnerKind(config) !== 'nobody' &&
    config.maxStaleRounds === 0 &&
    config.dropRate === 0 &&
    config.participation === 1
  if (!isSynchronous || members.length < 2) return Number.POSITIVE_INFINITY
  const steps = members.map(({ step, report }) =>
    Math.max(step, report?.beyond ?? 0, report?.pausedAt ?? 0),
  )
  const [, secondFurthest] = steps.sort((a, b) => b - a)
  return secondFurthest + (config.workers + 2) * stepsPerRound(config)
}
