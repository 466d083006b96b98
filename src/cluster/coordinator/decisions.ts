/*
 * Everything that the host of a room decides about a run: who takes part, when all are ready, who is left behind, when to pause. These are pure
 * functions of what the host knows, so each decision can be tested alone.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { ConfigError, missingClass, parseRunConfig, partnersOf, type RunConfig, roundUp, stepsPerRound } from '../../engine/index.ts'
import { MAX_TABS, type PeerId } from '../../p2p/index.ts'
import { mergedCounts } from '../datasets/dataset-loader.ts'
import type { RunStatus, WorkerReport } from './plan.ts'
import { silentMembers } from './silent.ts'
import { withSmallerBatches } from './stragglers.ts'
import { type Assignment, type Candidate, inOrder, lineUp, withWorker, workerOf } from './workers.ts'

/** A worker that shows no progress in preparing or pausing for this long is given up. More than eight workers may share a CPU, so they get more time. */
const silenceLimitMs = (workers: number) => 60_000 + 5_000 * Math.max(0, workers - 8)

/** If a worker is truly beyond a pause, the pause is moved within a second or two. Otherwise its step is false. */
const FALSE_STEP_LIMIT_MS = 20_000

/** A worker is overdue after 10 s at the earliest. If it has shown progress within this time, it cannot be. */
const LIVELY_MS = 8_000

/** What the host knows about a run under way. */
export interface HostKnowledge {
  status: RunStatus
  /** The host's own tab. */
  self: PeerId
  /** Ids of the tabs in the room. */
  present: ReadonlySet<PeerId>
  /** Returns the reason why a tab is gone, as a sentence. */
  lossOf(id: PeerId): string
  /** Returns a worker's latest report on this run; null before the first. */
  reportOf(id: PeerId): WorkerReport | null
  /** Returns the number of gradient steps that a worker has reported. */
  stepOf(id: PeerId): number
  /** Tabs that could join the run. */
  candidates: readonly Candidate[]
  /** The name of the tab from which the host is still receiving what the workers begin with; null if there is none. */
  awaited: string | null
  /** Returns the milliseconds since a worker last showed progress. */
  silenceOf(id: PeerId): number
}

/** A decision of the host about its run, as changes of the status. The functions here are pure: they use no room and no worker. */
export type Decision = Partial<RunStatus>

/**
 * How far the run is: the host's own step or the median of all, which no other worker can raise alone. Those that are further say so when they are
 * told to pause.
 */
function progressOf({ status, self, stepOf }: HostKnowledge): number {
  const steps = status.roster.members.map(stepOf).sort((a, b) => a - b)
  return Math.max(stepOf(self), steps[Math.floor((steps.length - 1) / 2)])
}

/** Returns the decision that a user asks for. Null if nothing would change; a sentence if it is not possible. */
export function steer(known: HostKnowledge, ask: 'pause' | 'resume' | 'stepRound' | 'stop', askedBy: string): Decision | string | null {
  const { phase, until, config } = known.status
  if (ask === 'stop') return { phase: 'stopped', message: `Stopped by ${askedBy}.` }
  if (phase === 'preparing') return 'The run is still being prepared. Wait until it runs.'
  switch (ask) {
    case 'pause':
      return until === null ? { until: roundUp(config, progressOf(known) + 1), message: '' } : null
    case 'resume':
      return { phase: 'running', until: null, saving: false, message: '' }
    case 'stepRound':
      return { phase: 'running', until: roundUp(config, Math.max(progressOf(known), until ?? 0) + 1), saving: false, message: '' }
    default:
      return ask satisfies never
  }
}

/** Returns the next decision that follows from what the host knows; null if there is none. */
export function nextDecision(known: HostKnowledge): Decision | null {
  const { status, present, reportOf } = known
  const { roster } = status
  const gone = roster.members.filter((id) => !present.has(id))
  if (gone.length > 0) return without(known, gone, known.lossOf(gone[gone.length - 1]))
  const reports = roster.members.map((id) => ({ id, report: reportOf(id) }))
  if (status.phase === 'preparing') return whilePreparing(known, reports)
  return (
    withoutTheFailed(known, reports) ??
    withoutTheSilent(known) ??
    inAnotherRoster(known, reports) ??
    withNewcomers(known) ??
    atTheEnd(known, reports) ??
    withoutTheUnpaused(known, reports)
  )
}

type WorkerReports = { id: PeerId; report: WorkerReport | null }[]

const nameOf = ({ workers }: RunStatus, id: PeerId) => workers[workerOf({ workers }, id)]?.name ?? 'A tab'

/** Continues the run without these members if it has begun and a worker is left. Otherwise ends it. */
function without(known: HostKnowledge, gone: readonly PeerId[], reason: string, lastPhase: RunStatus['phase'] = 'stopped'): Decision {
  const { status } = known
  const members = status.roster.members.filter((id) => !gone.includes(id))
  const { length } = members
  if (length === 0) return { phase: lastPhase, message: lastPhase === 'failed' ? reason : `${reason} No worker of the run is left.` }
  const roster = { number: status.roster.number + 1, members }
  if (status.phase === 'preparing')
    return { roster, phase: 'failed', message: `${reason} The run was still being prepared: start it again.` }
  return { roster, message: `${reason} The run goes on with ${countOf(length)}.` }
}

const countOf = (count: number) => (count === 1 ? 'one worker' : `${count} workers`)

/** Removes a worker that has failed, so that the others can continue. It may return after its tab has been reloaded. */
function withoutTheFailed(known: HostKnowledge, reports: WorkerReports): Decision | null {
  const failed = reports.find(({ report }) => report?.failure)
  return failed
    ? without(known, [failed.id], `${nameOf(known.status, failed.id)}: ${asSentence(failed.report?.failure ?? '')}`, 'failed')
    : null
}

const asSentence = (text: string) => (/[.!?]$/.test(text) ? text : `${text}.`)

/** Removes the workers that hold up the run, so that the others do not wait forever. They may return. */
function withoutTheSilent(known: HostKnowledge): Decision | null {
  const { status, reportOf, silenceOf } = known
  const { number, members } = status.roster
  const lively = members.filter((id) => silenceOf(id) < LIVELY_MS || status.phase === 'paused')
  const silent = silentMembers(status.roster, reportOf)
  if (!silent) return null
  // The word of a single worker does not count against what the host sees itself.
  const accusers = members.map((id) => reportOf(id)?.stalled).filter((stall) => stall?.roster === number && stall.overdue)
  if (accusers.length === 1 && silent.some((id) => lively.includes(id))) return null
  if (silent.length === 0 || silent.length === members.length)
    return { roster: { number: number + 1, members }, message: 'Messages were lost: all begin their round again.' }
  const names = silent.map((id) => nameOf(status, id)).join(', ')
  return without(known, silent, `The others have waited too long for ${names}.`)
}

function inAnotherRoster({ status }: HostKnowledge, reports: WorkerReports): Decision | null {
  const { number, members } = status.roster
  const renewing = reports.find(({ report }) => report?.renew?.roster === number)
  if (!renewing) return null
  return { roster: { number: number + 1, members }, message: `${nameOf(status, renewing.id)}: ${renewing.report?.renew?.message}` }
}

/** Makes workers of tabs that may join the run, and adds those that are ready to the roster. */
function withNewcomers(known: HostKnowledge): Decision | null {
  const { status, present, candidates, reportOf } = known
  const { roster, coming, facts, saving } = status
  if (saving || roster.members.some((id) => reportOf(id)?.finished)) return null
  const reportSince = (id: PeerId, since: number) => {
    const report = reportOf(id)
    return report?.since === since ? report : null
  }
  const stillComing = coming.filter(({ id, since }) => present.has(id) && !reportSince(id, since)?.failure)
  if (stillComing.length < coming.length) return { coming: stillComing }

  const ready = coming.filter(({ id, since }) => reportSince(id, since)?.facts)
  for (const { id } of ready) {
    const reason = explainMismatch(reportOf(id)?.facts?.checksums, facts?.checksums)
    if (reason === null) continue
    const message = `${nameOf(status, id)} (${reportOf(id)?.browser}) cannot take part: ${reason}`
    return { coming: coming.filter((other) => other.id !== id), refused: [...status.refused, id], message }
  }
  if (ready.length > 0) {
    const members = inOrder(status, [...roster.members, ...ready.map(({ id }) => id)])
    const [verb, names] = [ready.length === 1 ? 'trains' : 'train', ready.map(({ id }) => nameOf(status, id)).join(', ')]
    return {
      roster: { number: roster.number + 1, members },
      coming: coming.filter((other) => !ready.includes(other)),
      facts: facts && {
        ...facts,
        shards: mergedCounts(
          ready.map(({ id }) => countsOf(known, id)),
          facts.shards,
        ),
      },
      message: `${names} ${verb} from now on. The run goes on with ${countOf(members.length)}.`,
    }
  }

  const isHere = (id: PeerId) => roster.members.includes(id) || coming.some((other) => other.id === id)
  for (const tab of candidates) {
    if (isHere(tab.id) || status.refused.includes(tab.id) || reportOf(tab.id)?.failure) continue
    const workers = withWorker(status, tab, present, MAX_TABS)
    if (workers) return { workers, coming: [...coming, { id: tab.id, since: roster.number }] }
  }
  return null
}

function atTheEnd(known: HostKnowledge, reports: WorkerReports): Decision | null {
  const { phase, until, config } = known.status
  if (reports.every(({ report }) => report?.finished)) return { phase: 'finished', until: null, coming: [] }
  if (until === null) return null
  const furthest = furthestStep(known, reports)
  const beyond = Math.max(...reports.map(({ report }) => report?.beyond ?? 0).map((step) => (step <= furthest ? step : 0)))
  if (beyond >= until) return { until: roundUp(config, beyond + 1) }
  const paused = reports.every(({ report }) => hasPaused(report, until))
  return phase === 'running' && paused ? { phase: 'paused' } : null
}

/** Where every round waits for messages, no worker can be far ahead of the second furthest. One that says so must not put off a pause. */
function furthestStep({ status: { config }, stepOf }: HostKnowledge, reports: WorkerReports): number {
  const waits = partnersOf(config) !== 'nobody' && config.maxStaleRounds === 0 && config.dropRate === 0 && config.participation === 1
  const steps = reports.map(({ id, report }) => Math.max(stepOf(id), report?.beyond ?? 0, report?.pausedAt ?? 0)).sort((a, b) => b - a)
  return waits && steps.length > 1 ? steps[1] + (config.workers + 2) * stepsPerRound(config) : Number.POSITIVE_INFINITY
}

export const hasPaused = (report: WorkerReport | null, until: number): boolean => report?.finished || (report?.pausedAt ?? -1) >= until

/** Removes workers that never confirm a pause. Nobody waits for their messages, so nobody else reports them. They may return. */
function withoutTheUnpaused(known: HostKnowledge, reports: WorkerReports): Decision | null {
  const { status, self, silenceOf, stepOf } = known
  const { phase, until, roster } = status
  if (phase !== 'running' || until === null) return null
  const late = reports.filter(({ report }) => !hasPaused(report, until)).map(({ id }) => id)
  // A step or an evaluation may take long for everybody. The host's own worker shows that it is over, or else most of the others.
  const isDue = roster.members.includes(self) ? !late.includes(self) : 2 * late.length <= reports.length
  const isBeyond = ({ id, report }: WorkerReports[number]) => !late.includes(id) || Math.max(stepOf(id), report?.beyond ?? 0) > until
  const limitMs = reports.every(isBeyond) ? FALSE_STEP_LIMIT_MS : silenceLimitMs(reports.length)
  if (!isDue || roster.members.some((id) => silenceOf(id) < limitMs)) return null
  return without(known, late, `${late.map((id) => nameOf(status, id)).join(', ')} did not pause within ${limitMs / 1000} s.`)
}

/** Returns the numbers of images that a worker reports. */
const countsOf = ({ status, reportOf }: HostKnowledge, id: PeerId) => ({
  worker: workerOf(status, id),
  counts: reportOf(id)?.facts?.shards ?? [],
})

function whilePreparing(known: HostKnowledge, reports: WorkerReports): Decision | null {
  const { status, silenceOf, awaited } = known
  const failed = reports.find(({ report }) => report?.failure)
  if (failed) return { phase: 'failed', message: `${nameOf(status, failed.id)}: ${failed.report?.failure}` }
  const unready = reports.filter(({ report }) => !report?.facts || report.since !== status.roster.number)
  if (unready.length === 0) {
    const [first] = reports.map(({ report }) => report?.facts ?? null)
    const facts = first && { ...first, shards: mergedCounts(reports.map(({ id }) => countsOf(known, id))) }
    const message = disagreement(status, reports) ?? missingClass(status.config, facts?.shards ?? [])
    if (message !== null) return { phase: 'failed', message }
    const stepMs = reports.map(({ report }) => report?.stepMs)
    return withSmallerBatches(status, stepMs) ?? { phase: 'running', facts, computers: undefined }
  }
  const limitMs = silenceLimitMs(reports.length)
  const silent = unready.filter(({ id }) => silenceOf(id) >= limitMs).map(({ id }) => nameOf(status, id))
  if (silent.length === 0) return null
  const what = awaited
    ? `${awaited} has the weights that this run begins with, and has sent none for ${limitMs / 1000} s`
    : `Not ready, and no progress for ${limitMs / 1000} s: ${silent.join(', ')}`
  return { phase: 'failed', message: `${what}. Reload or close such a tab, then start again.` }
}

type Checksums = NonNullable<RunStatus['facts']>['checksums']

const SAME_COPY_ADVICE = 'Give all workers the same files, or let them load the data set from the lab’s server.'

/** Workers of releases before 0.4 do not report the order of their copy. */
const areOtherCopies = (a?: Checksums, b?: Checksums) =>
  a?.datasetOrder !== undefined && b?.datasetOrder !== undefined && a.datasetOrder !== b.datasetOrder

/** Why a worker with these checksums cannot join a run; null if it can. */
function explainMismatch(ofWorker?: Checksums, ofRun?: Checksums): string | null {
  if (areOtherCopies(ofWorker, ofRun)) return `it has another copy of the data set. ${SAME_COPY_ADVICE}`
  const agrees = workedOut.every(([key]) => ofWorker?.[key] === ofRun?.[key])
  return agrees ? null : 'it works out other shards or starting weights. Update its browser.'
}

/** Names of what the workers' checksums cover. */
const workedOut = [
  ['shards', 'shards'],
  ['weights', 'starting weights'],
] as const

/** Names the workers whose shards or weights differ from those of most others: together they would train nonsense. Null if all agree. */
function disagreement(status: RunStatus, reports: WorkerReports): string | null {
  const first = reports.find(({ report }) => report?.facts?.checksums.datasetOrder !== undefined)
  const other = reports.find(({ report }) => areOtherCopies(report?.facts?.checksums, first?.report?.facts?.checksums))
  if (first && other)
    return `${nameOf(status, other.id)} has another copy of the data set than ${nameOf(status, first.id)}. ${SAME_COPY_ADVICE}`
  for (const [key, what] of workedOut) {
    const groups = new Map<number | undefined, string[]>()
    for (const { id, report } of reports) {
      const checksum = report?.facts?.checksums[key]
      groups.set(checksum, [...(groups.get(checksum) ?? []), `${nameOf(status, id)} (${report?.browser})`])
    }
    const [most, ...rest] = [...groups.values()].sort((a, b) => b.length - a.length)
    const few = rest.flat()
    if (few.length === 0) continue
    const verb = few.length === 1 ? 'works' : 'work'
    const [others, browser] = most.length === 1 ? [most[0], 'the older browser'] : ['the others', 'that browser']
    return `${few.join(', ')} ${verb} out different ${what} than ${others}. Update ${browser}, reload its tab, then start again.`
  }
  return null
}

/**
 * Returns the status of a new run, in which all free tabs train with the ranks assigned to them. `workers` in the configuration is replaced by their
 * number. Returns a sentence if the run is not possible.
 * @param saved number of saved workers that will be continued; null for a run from the beginning
 */
export function firstStatus(
  input: unknown,
  free: { id: PeerId; name: string }[],
  assignment: Assignment,
  saved: number | null,
): RunStatus | string {
  const workers = lineUp(free, assignment).map(({ id, name }) => ({ id, name }))
  if (workers.length === 0) return 'Nobody would train: every tab sits out the next run, or is busy. Let one of them take part.'
  if (saved !== null && saved !== workers.length)
    return `The checkpoint has ${countOf(saved)}, and ${workers.length} of the tabs here would train. Let as many take part, or choose “Simulated here” to go on in this tab alone.`
  let config: RunConfig
  try {
    config = parseRunConfig({ ...(typeof input === 'object' ? input : {}), workers: workers.length })
  } catch (error) {
    if (error instanceof ConfigError) return error.message
    throw error
  }
  return {
    run: bytesToHex(randomBytes(16)),
    config,
    workers,
    roster: { number: 1, members: workers.map(({ id }) => id) },
    coming: [],
    refused: [],
    phase: 'preparing',
    restored: saved !== null,
    until: null,
    saving: false,
    message: '',
    facts: null,
  }
}
