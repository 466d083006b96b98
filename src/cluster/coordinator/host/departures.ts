/*
 * The host's rules for workers that are gone, have failed or hold up the others. Each makes a new
 * roster, which interrupts the current round on all workers (engine/trainer/membership.ts). A
 * removed worker may come back (newcomers.ts).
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

/** A worker is overdue after 10 s at the earliest, so one with progress within this time is not. */
const RECENT_PROGRESS_MS = 8_000
const MAX_NAMED_CLASSES = 10

export const removeAbsent: Rule = (status, { members, presentTabs, lossReasons }) => {
  const absent = members.filter(({ id }) => !presentTabs.has(id))
  const last = absent.at(-1)
  if (!last) return null
  return removeMembers(status, absent, lossReasons.get(last.id) ?? `${last.name} is gone.`)
}

export const removeFailed: Rule = (status, { members }) => {
  const failed = members.find(({ report }) => report?.failure)
  if (!failed) return null
  const reason = endSentence(`${failed.name}: ${failed.report?.failure}`)
  if (members.length === 1) return { phase: 'failed', message: reason }
  return removeMembers(status, [failed], reason)
}

/** Removes the workers for whose frames the others have waited too long. */
export const removeSilent: Rule = (status, { members, reports }) => {
  const silentIds = findSilentMembers(status.roster, (id) => reports.get(id) ?? null)
  if (!silentIds) return null
  const silent = members.filter(({ id }) => silentIds.includes(id))

  // A single worker's complaint does not count against progress that the host sees itself.
  const stalls = members.map(({ report }) => report?.stalled)
  const complaints = stalls.filter(
    (stall) => stall?.roster === status.roster.number && stall.overdue,
  )
  const seemsAlive = ({ silenceMs }: Member) =>
    silenceMs < RECENT_PROGRESS_MS || status.phase === 'paused'
  if (complaints.length === 1 && silent.some(seemsAlive)) return null

  const isNobodyToBlame = silent.length === 0 || silent.length === members.length
  if (isNobodyToBlame)
    return renewRoster(status, 'Messages were lost: all begin their round again.')
  return removeMembers(
    status,
    silent,
    `The others have waited too long for ${formatNames(silent)}.`,
  )
}

/** A worker asks for a new roster of the same members after it has lost its GPU or a link. */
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
  removed: readonly Member[],
  reason: string,
): StatusChange {
  const members = status.roster.members.filter((id) => !removed.some((member) => member.id === id))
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
    workers: recordSentBytes(status, removed),
    message: `${reason} The run goes on with ${formatWorkerCount(members.length)}.${describeLostClasses(status, removed)}`,
  }
}

/** The plan keeps these counts, because the host may be another tab when the workers return. */
function recordSentBytes({ workers }: RunStatus, removed: readonly Member[]): RunStatus['workers'] {
  return workers.map((worker) => {
    const reported = removed.find(({ id }) => id === worker.id)?.sent
    const sent = chooseLaterCount(reported, worker.sent)
    return sent ? { ...worker, sent } : worker
  })
}

/** Under label skew, a worker may take whole classes along, which explains a lower accuracy. */
function describeLostClasses(status: RunStatus, removed: readonly Member[]): string {
  const shards = status.facts?.shards ?? []
  if (shards.length < 2) return ''
  const lostShards = removed.map(({ id }) => shards[findWorkerNumber(status, id)] ?? [])
  const countExamples = (rows: number[][], label: number) =>
    sum(rows.map((counts) => counts[label] ?? 0))
  const { classNames } = resolveInputFormat(status.config)
  const lostClasses = classNames.filter(
    (_, label) => 2 * countExamples(lostShards, label) > countExamples(shards, label),
  )
  if (lostClasses.length === 0) return ''
  const rest =
    lostClasses.length > MAX_NAMED_CLASSES
      ? `, and ${lostClasses.length - MAX_NAMED_CLASSES} more`
      : ''
  return ` It has lost most examples of these classes: ${lostClasses.slice(0, MAX_NAMED_CLASSES).join(', ')}${rest}.`
}

function renewRoster({ roster }: RunStatus, message: string): StatusChange {
  return { roster: { ...roster, number: roster.number + 1 }, message }
}

const endSentence = (text: string) => (/[.!?]$/.test(text) ? text : `${text}.`)
