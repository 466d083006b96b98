/*
 * The host's rules for a pause. All workers must stop at the end of the same round, or some would
 * wait for messages that never come. The host announces that step in `status.until`. A worker that
 * has already passed it reports its own step in `report.beyond`, and the host then moves the pause.
 * No single worker can put off a pause by reporting a false step.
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
 * If a worker has really passed the pause, the pause is moved within seconds. A worker that still
 * claims to be ahead after this time reports a false step.
 */
const FALSE_STEP_LIMIT_MS = 20_000

/**
 * Returns the first end of a round that lies after the current pause, the host's own step and the
 * median step.
 */
export function choosePauseStep(
  { config, until: pauseAtStep }: RunStatus,
  { members, hostStep }: Observation,
): number {
  const steps = members.map(({ step }) => step).sort((a, b) => a - b)
  const medianStep = steps[Math.floor((steps.length - 1) / 2)]
  return findRoundEnd(config, Math.max(hostStep, medianStep, pauseAtStep ?? 0) + 1)
}

/** Returns the step that a worker had reached when it missed the pause, or 0. */
const getStepPastPause = ({ report }: Member): number => report?.beyond ?? 0

/** Moves the pause to the end of the round of the furthest worker that has missed it. */
export const movePause: Rule = ({ config, until: pauseAtStep }, { members }) => {
  const maxPlausibleStep = findMaxPlausibleStep(config, members)
  const reportedSteps = members.map(getStepPastPause)
  const furthestStep = Math.max(0, ...reportedSteps.filter((step) => step <= maxPlausibleStep))
  if (pauseAtStep === null || furthestStep < pauseAtStep) return null
  return { until: findRoundEnd(config, furthestStep + 1) }
}

export const confirmPause: Rule = ({ until: pauseAtStep }, { members }) => {
  const haveAllPaused =
    pauseAtStep !== null && members.every(({ report }) => hasPaused(report, pauseAtStep))
  return haveAllPaused ? { phase: 'paused' } : null
}

/**
 * Removes workers that never confirm a pause. The others have paused and do not wait for them, so
 * nobody would report them as silent.
 */
export const removeUnpaused: Rule = (status, { members, hostId }) => {
  const { until: pauseAtStep } = status
  if (pauseAtStep === null) return null
  const unpausedMembers = members.filter(({ report }) => !hasPaused(report, pauseAtStep))

  // A step or an evaluation may be slow for all workers. So nobody is late until the host has
  // paused, or half of the workers if the host does not train.
  const host = members.find(({ id }) => id === hostId)
  const isPauseDue = host
    ? !unpausedMembers.includes(host)
    : 2 * unpausedMembers.length <= members.length
  if (!isPauseDue) return null

  const doAllClaimToBeAhead = unpausedMembers.every(
    (member) => Math.max(member.step, getStepPastPause(member)) > pauseAtStep,
  )
  const limitMs = doAllClaimToBeAhead ? FALSE_STEP_LIMIT_MS : computeSilenceLimitMs(members.length)
  if (members.some(({ silenceMs }) => silenceMs < limitMs)) return null
  return removeMembers(
    status,
    unpausedMembers,
    `${formatNames(unpausedMembers)} did not pause within ${limitMs / 1000} s.`,
  )
}

/** In synchronous training, no worker can be many rounds ahead of the second furthest. */
function findMaxPlausibleStep(config: RunConfig, members: Member[]): number {
  const isSynchronous =
    findPartnerKind(config) !== 'nobody' &&
    config.maxStaleness === 0 &&
    config.dropRate === 0 &&
    config.participation === 1
  if (!isSynchronous || members.length < 2) return Number.POSITIVE_INFINITY
  const steps = members.map((member) =>
    Math.max(member.step, getStepPastPause(member), member.report?.pausedAt ?? 0),
  )
  const [, secondFurthest] = steps.sort((a, b) => b - a)
  return secondFurthest + (config.workers + 2) * stepsPerRound(config)
}
