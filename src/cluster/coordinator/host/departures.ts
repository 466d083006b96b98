/*
 * The host's rules for workers that are gone, have failed or hold up the others. Each rule makes a
 * new *roster*, the numbered list of the workers that train now. That interrupts the current round
 * on all workers (engine/trainer/membership.ts). A removed worker may come back (newcomers.ts).
 */

import { resolveInputFormat, sum } from '../../../engine/index.ts'
import type { RunStatus } from '../plan.ts'
import { chooseLaterCount } from '../sent-so-far.ts'
import { findWorkerNumber } from '../workers.ts'
import {
  formatNames,
  formatWorkerCount,
  type Member,
  type Rule,
  type StatusChange,
} from './observation.ts'
import { findSilentMembers } from './silent.ts'

/**
 * A worker reports another one as overdue after 10 s at the earliest. So a worker that has made
 * progress within this shorter time is probably alive.
 */
const RECENT_PROGRESS_MS = 8_000
const MAX_NAMED_CLASSES = 10

export const removeAbsent: Rule = (status, { members, presentTabs, lossReasons }) => {
  const absentMembers = members.filter(({ id }) => !presentTabs.has(id))
  const lastAbsentMember = absentMembers.at(-1)
  if (!lastAbsentMember) return null
  return removeMembers(
    status,
    absentMembers,
    lossReasons.get(lastAbsentMember.id) ?? `${lastAbsentMember.name} is gone.`,
  )
}

export const removeFailed: Rule = (status, { members }) => {
  const failedMember = members.find(({ report }) => report?.failure)
  if (!failedMember) return null
  const reason = endSentence(`${failedMember.name}: ${failedMember.report?.failure}`)
  if (members.length === 1) return { phase: 'failed', message: reason }
  return removeMembers(status, [failedMember], reason)
}

/** Removes the workers for whose messages the others have waited too long. */
export const removeSilent: Rule = (status, { members, reports }) => {
  const silentIds = findSilentMembers(status.roster, (id) => reports.get(id) ?? null)
  if (!silentIds) return null
  const silentMembers = members.filter(({ id }) => silentIds.includes(id))

  // If only one worker reports an overdue message, the host trusts the progress that it sees
  // itself.
  const stalls = members.map(({ report }) => report?.stalled)
  const overdueReports = stalls.filter(
    (stall) => stall?.roster === status.roster.number && stall.overdue,
  )
  const seemsAlive = ({ silenceMs }: Member) =>
    silenceMs < RECENT_PROGRESS_MS || status.phase === 'paused'
  if (overdueReports.length === 1 && silentMembers.some(seemsAlive)) return null

  const isNobodyToBlame = silentMembers.length === 0 || silentMembers.length === members.length
  if (isNobodyToBlame)
    return renewRoster(status, 'Messages were lost: all begin their round again.')
  return removeMembers(
    status,
    silentMembers,
    `The others have waited too long for ${formatNames(silentMembers)}.`,
  )
}

/**
 * Renews the roster if a worker asks for that in `report.renew`. A worker asks after it has lost
 * its GPU or a link.
 */
export const grantNewRoster: Rule = (status, { members }) => {
  const requester = members.find(({ report }) => report?.renew?.roster === status.roster.number)
  if (!requester) return null
  return renewRoster(status, `${requester.name}: ${requester.report?.renew?.message}`)
}

/**
 * Continues the run without these members if it has begun and a worker is left. Otherwise ends it.
 */
export function removeMembers(
  status: RunStatus,
  removedMembers: readonly Member[],
  reason: string,
): StatusChange {
  const members = status.roster.members.filter(
    (id) => !removedMembers.some((member) => member.id === id),
  )
  if (members.length === 0)
    return { phase: 'stopped', message: `${reason} No worker of the run is left.` }
  const roster = { number: status.roster.number + 1, members }
  if (status.phase === 'preparing')
    return {
      roster,
      phase: 'failed',
      message: `${reason} The run was still being prepared: start it again.`,
    }
  return {
    roster,
    workers: recordSentBytes(status, removedMembers),
    message: `${reason} The run goes on with ${formatWorkerCount(members.length)}.${describeLostClasses(status, removedMembers)}`,
  }
}

/**
 * Records the bytes that the removed workers have sent. They are stored in the run's status,
 * because another tab may be the host when the workers return.
 */
function recordSentBytes(
  { workers }: RunStatus,
  removedMembers: readonly Member[],
): RunStatus['workers'] {
  return workers.map((worker) => {
    const reportedBytes = removedMembers.find(({ id }) => id === worker.id)?.sentBytes
    const sentBytes = chooseLaterCount(reportedBytes, worker.sent)
    return sentBytes ? { ...worker, sent: sentBytes } : worker
  })
}

/**
 * Names the classes of which the removed workers had most examples. Under label skew, that explains
 * a lower accuracy.
 */
function describeLostClasses(status: RunStatus, removedMembers: readonly Member[]): string {
  const classCountsByWorker = status.facts?.shards ?? []
  if (classCountsByWorker.length < 2) return ''
  const lostClassCounts = removedMembers.map(
    ({ id }) => classCountsByWorker[findWorkerNumber(status, id)] ?? [],
  )
  const countExamples = (countsByWorker: number[][], label: number) =>
    sum(countsByWorker.map((counts) => counts[label] ?? 0))
  const { classNames } = resolveInputFormat(status.config)
  const lostClasses = classNames.filter(
    (_, label) =>
      2 * countExamples(lostClassCounts, label) > countExamples(classCountsByWorker, label),
  )
  if (lostClasses.length === 0) return ''
  const overflowNote =
    lostClasses.length > MAX_NAMED_CLASSES
      ? `, and ${lostClasses.length - MAX_NAMED_CLASSES} more`
      : ''
  return ` It has lost most examples of these classes: ${lostClasses.slice(0, MAX_NAMED_CLASSES).join(', ')}${overflowNote}.`
}

/** Gives the roster a new number and keeps its members, so that all begin their round again. */
function renewRoster({ roster }: RunStatus, message: string): StatusChange {
  return { roster: { ...roster, number: roster.number + 1 }, message }
}

const endSentence = (text: string) => (/[.!?]$/.test(text) ? text : `${text}.`)
