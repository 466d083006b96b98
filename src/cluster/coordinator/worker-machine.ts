/*
 * The life of a tab's worker in the runs of its room, as a pure state machine. The room's host
 * publishes a *plan*, which has the run's *status* and its *roster*, the numbered list of the
 * workers that train now. This machine turns the status into *orders* (commands) for the training
 * thread, and that thread's events into a *report* for the host. own-worker.ts connects it to the
 * clock, the room and the thread.
 *
 * The states are: idle → preparing → linking → ready → training.
 *
 * Every state returns to `idle` when the run is stopped, is declined or goes on without this worker, and to
 * `preparing` when the training thread has crashed and was replaced.
 *
 * Some keys on the wire are terse: `status.run` is the run's id, `status.until` the step at which
 * to pause, and `status.coming` lists the invited tabs. `report.since` is the number of the roster
 * for which the worker has prepared.
 */

import { findNextEvaluation, type MetricEvent } from '../../engine/index.ts'
import type { PeerId } from '../../p2p/index.ts'
import type { WorkerCommand, WorkerEvent } from '../tab/protocol.ts'
import {
  hasPaused,
  isActive,
  MAX_TEXT_LENGTH,
  type RunFacts,
  type RunStatus,
  type WorkerReport,
} from './plan.ts'
import { findWorkerNumber } from './workers.ts'

/** A worker that should pause, and is silent for this long, must already be in its next step. */
const PAUSE_CONFIRMATION_MS = 1_000

/** A command for the training thread. The tab completes `prepare` with what only it knows. */
export type WorkerOrder =
  | Omit<
      Extract<WorkerCommand, { type: 'prepare' }>,
      'datasetsUrl' | 'switchboard' | 'userExamples' | 'localTabs'
    >
  | Extract<
      WorkerCommand,
      { type: 'go' | 'roster' | 'runUntil' | 'checkpoint' | 'save' | 'restore' | 'stop' }
    >

/** The events of the training thread that change the report. */
export type ThreadEvent = Extract<
  WorkerEvent,
  { type: 'ready' | 'metrics' | 'paused' | 'renewRoster' | 'stalled' | 'failed' }
>

export type WorkerMachineEvent =
  | ThreadEvent
  /** `isBusy`: the training thread runs a simulation, and cannot take part. */
  | { type: 'planChanged'; status: RunStatus | null; isBusy: boolean }
  /**
   * Comes regularly. `isLinked`: the channels to all partners of this worker are open.
   * `hasBrokenLink`: one that was open is not.
   */
  | { type: 'check'; isLinked: boolean; hasBrokenLink: boolean }
  /** In a continued run, this device has the worker's state. */
  | { type: 'restored'; restored: WorkerReport['restored'] }
  | { type: 'threadReplaced' }
  | { type: 'leave' }
  /** The run breaks the terms of this tab's data. */
  | { type: 'declined'; reason: string }

/** What all states have while the worker is in a run. */
interface InRun {
  status: RunStatus
  report: WorkerReport
  /** What the thread was last ordered, so that no order is sent twice. */
  lastOrders: { pauseAt: number | null; roster: number; isSaving: boolean; checkpointAt?: number }
  /** `changedAtMs` is the time of the last metric or order to pause. */
  progress: { step: number; evaluatedStep: number; changedAtMs: number }
}

export type WorkerMachineState =
  /** In no run. The report on the last one remains. */
  | { name: 'idle'; report: WorkerReport | null }
  /** The thread loads its shard and model. `restartReason` says why it does so once more. */
  | (InRun & { name: 'preparing'; restartReason: string | null })
  /** The thread is prepared, but channels to some partners are not open yet. */
  | (InRun & { name: 'linking'; restartReason: string | null; facts: RunFacts })
  /** The host has been told, and has not yet started the run or added this worker to it. */
  | (InRun & { name: 'ready'; hasLostLink: boolean })
  /**
   * The thread has been told to train. The report says whether it has paused, finished or failed.
   */
  | (InRun & { name: 'training'; hasLostLink: boolean })

type StateInRun = Exclude<WorkerMachineState, { name: 'idle' }>
type LinkedState = Extract<WorkerMachineState, { name: 'ready' | 'training' }>

export interface WorkerTransition {
  state: WorkerMachineState
  orders: WorkerOrder[]
}

interface Context {
  selfId: PeerId
  nowMs: number
}

export const initialWorkerState: WorkerMachineState = { name: 'idle', report: null }

/** Returns the state after an event, and the orders for the training thread. */
export function advanceWorker(
  state: WorkerMachineState,
  event: WorkerMachineEvent,
  context: Context,
): WorkerTransition {
  if (event.type === 'planChanged') return followPlan(state, event, context)
  if (state.name === 'idle') return { state, orders: [] }
  switch (event.type) {
    case 'leave':
      return leaveRun(state)
    case 'declined':
      return leaveRun(updateReport(state, { failure: `it has declined, because ${event.reason}.` }))
    case 'restored':
      return { state: updateReport(state, { restored: event.restored }), orders: [] }
    case 'threadReplaced':
      return prepare(
        state.status,
        context,
        'its training worker broke down, and another one goes on.',
      )
    case 'check':
      if (!isActive(state.status)) return { state, orders: [] }
      return { state: detectMissedPause(checkLinks(state, event, context), context), orders: [] }
    default:
      return { state: applyThreadEvent(state, event, context), orders: [] }
  }
}

// --- the host's plan ---

function followPlan(
  state: WorkerMachineState,
  plan: { status: RunStatus | null; isBusy: boolean },
  context: Context,
): WorkerTransition {
  const { status, isBusy } = plan
  if (!status || !includesTab(status, context)) return leaveRun(state)

  const exitTransition = isOutdated(state, status, context)
    ? leaveRun(state)
    : { state, orders: [] }
  const entryTransition = enterIfNeeded(exitTransition.state, status, context)
  if (entryTransition && isBusy) {
    const failure = 'it has just become busy with simulated workers; start again without it'
    return {
      state: { name: 'idle', report: { ...entryTransition.state.report, failure } },
      orders: leaveRun(state).orders,
    }
  }
  if (entryTransition)
    return {
      state: entryTransition.state,
      orders: [...exitTransition.orders, ...entryTransition.orders],
    }
  if (exitTransition.state.name === 'idle') return exitTransition
  return forwardChanges(exitTransition.state, status, context)
}

/**
 * The host invites a tab that is to join a run under way, and adds it to the roster once it is
 * ready.
 */
const findInvitation = (status: RunStatus, { selfId }: Context) =>
  status.coming.find(({ id }) => id === selfId)

const isMember = (status: RunStatus, { selfId }: Context) => status.roster.members.includes(selfId)

/** A finished run keeps its workers, whose states can then still be saved. */
function includesTab(status: RunStatus, context: Context): boolean {
  if (status.phase === 'stopped' || status.phase === 'failed') return false
  return isMember(status, context) || findInvitation(status, context) !== undefined
}

/** Whether the thread has another run, or was removed from this one and is already invited back. */
function isOutdated({ report }: WorkerMachineState, status: RunStatus, context: Context): boolean {
  const invitation = findInvitation(status, context)
  const hasNewInvitation = invitation !== undefined && invitation.since !== report?.since
  return status.run !== report?.run || hasNewInvitation
}

function leaveRun(state: WorkerMachineState): WorkerTransition {
  if (state.name === 'idle') return { state, orders: [] }
  return { state: { name: 'idle', report: state.report }, orders: [{ type: 'stop' }] }
}

/** Returns the transition to `preparing`, or null if there is nothing to prepare. */
function enterIfNeeded({ name, report }: WorkerMachineState, status: RunStatus, context: Context) {
  const isIdle = name === 'idle'
  if (findInvitation(status, context)) return isIdle ? prepare(status, context) : null

  // A new roster before the start means that the host has changed the batch sizes.
  const isKnownRun = report?.run === status.run
  const isPrepared = isKnownRun && report.since === status.roster.number
  if (status.phase === 'preparing' && !isPrepared) return prepare(status, context)

  // A tab that loses the room stops its thread. If it is back quickly, it is still in the roster.
  const isExpectedToTrain = isKnownRun && isActive(status) && !report.failure && !report.finished
  if (isIdle && isExpectedToTrain)
    return prepare(status, context, 'it lost the room for a moment, and is back.')
  return null
}

function prepare(
  status: RunStatus,
  context: Context,
  restartReason: string | null = null,
): WorkerTransition & { state: StateInRun } {
  const { run, config, restored } = status
  const { selfId, nowMs } = context
  const invitation = findInvitation(status, context)
  const joinsLate = status.phase !== 'preparing'
  // The report will name this roster, so that the host can tell it from a report on an earlier
  // preparation.
  const rosterNumber = invitation?.since ?? status.roster.number
  const order: WorkerOrder = {
    type: 'prepare',
    run,
    config,
    // A worker that joins a run under way is alone until the host announces the next roster.
    roster: joinsLate ? { number: rosterNumber, members: [selfId] } : status.roster,
    self: selfId,
    worker: findWorkerNumber(status, selfId),
    joins: joinsLate,
    restored,
  }
  // The host lists the workers' computers when it wants their speeds, to choose batch sizes.
  if (status.computers) order.measuresSpeed = true
  if (status.continued && !joinsLate) order.continues = true
  if (status.evaluatesAtStart) order.evaluatesAtStart = true
  const state: StateInRun = {
    name: 'preparing',
    status,
    restartReason,
    report: { ...emptyReport, run, since: rosterNumber },
    lastOrders: { pauseAt: null, roster: rosterNumber, isSaving: false },
    progress: { step: 0, evaluatedStep: 0, changedAtMs: nowMs },
  }
  return { state, orders: [order] }
}

const emptyReport = {
  facts: null,
  browser: '',
  pausedAt: null,
  beyond: 0,
  finished: false,
  failure: null,
  renew: null,
  stalled: null,
}

/**
 * Turns the changes in the plan into orders for the training thread. A worker gets no orders before
 * it is ready and in the roster.
 */
function forwardChanges(state: StateInRun, status: RunStatus, context: Context): WorkerTransition {
  if (state.name === 'preparing' || state.name === 'linking' || !isMember(status, context))
    return { state: { ...state, status }, orders: [] }

  const lastOrders = { ...state.lastOrders, pauseAt: status.until, isSaving: status.saving }
  let nextState: LinkedState = { ...state, status, lastOrders }
  const orders: WorkerOrder[] = []
  if (status.until !== state.lastOrders.pauseAt) {
    orders.push({ type: 'runUntil', step: status.until })
    nextState.progress = { ...state.progress, changedAtMs: context.nowMs }
  }
  if (status.saving && !state.lastOrders.isSaving) orders.push({ type: 'save' })
  if (status.checkpointAt !== undefined && status.checkpointAt !== state.lastOrders.checkpointAt) {
    orders.push({ type: 'checkpoint', step: status.checkpointAt })
    lastOrders.checkpointAt = status.checkpointAt
  }
  if (status.roster.number > state.lastOrders.roster) {
    orders.push({ type: 'roster', roster: status.roster, message: status.message })
    lastOrders.roster = status.roster.number
    // A new roster ends the round whose messages were lost with the link.
    nextState.hasLostLink = false
  }
  if (state.name === 'ready' && status.phase !== 'preparing') {
    orders.push({ type: 'go' })
    nextState = { ...nextState, name: 'training' }
  }
  return { state: nextState, orders }
}

// --- the training thread's events ---

function applyThreadEvent(state: StateInRun, event: ThreadEvent, context: Context): StateInRun {
  switch (event.type) {
    case 'ready': {
      const { browser, stepMs, parameters, shards, shardSize, checksums } = event
      const nextState = updateReport(state, { browser, stepMs })
      if (nextState.name === 'ready' || nextState.name === 'training') return nextState
      return { ...nextState, name: 'linking', facts: { parameters, shards, shardSize, checksums } }
    }
    case 'metrics':
      return recordProgress(state, event.events, context)
    case 'paused':
      return updateReport(state, { pausedAt: event.step })
    case 'failed':
      return updateReport(state, { failure: event.message.slice(0, MAX_TEXT_LENGTH) })
    case 'renewRoster':
      return requestNewRoster(state, event.message)
    case 'stalled':
      return updateReport(state, { stalled: event.stall })
    default:
      return event satisfies never
  }
}

function recordProgress(state: StateInRun, events: MetricEvent[], { nowMs }: Context): StateInRun {
  const progress = { ...state.progress, changedAtMs: nowMs }
  for (const event of events) {
    if (event.type === 'step') progress.step = event.step
    if (event.type === 'evaluation') progress.evaluatedStep = event.step
  }
  const nextState = { ...state, progress }
  const hasFinished = events.some(({ type }) => type === 'finished')
  return hasFinished ? updateReport(nextState, { finished: true }) : nextState
}

function updateReport(state: StateInRun, changes: Partial<WorkerReport>): StateInRun {
  return { ...state, report: { ...state.report, ...changes } }
}

/** Asks the host for a new roster of the same members, which makes all of them resynchronize. */
function requestNewRoster(state: StateInRun, message: string): StateInRun {
  return updateReport(state, {
    renew: { roster: state.status.roster.number, message: message.slice(0, MAX_TEXT_LENGTH) },
  })
}

// --- regular checks ---

function checkLinks(
  state: StateInRun,
  { isLinked, hasBrokenLink }: Extract<WorkerMachineEvent, { type: 'check' }>,
  context: Context,
): StateInRun {
  if (state.name === 'preparing') return state
  if (state.name === 'linking') {
    if (!isLinked) return state
    const { facts, restartReason, ...commonFields } = state
    const readyState = updateReport(
      { ...commonFields, name: 'ready', hasLostLink: false },
      { facts },
    )
    // After a restart, the host may already count on this worker, because the former thread had
    // reported that it was ready. A new roster brings the new thread into step with the others.
    const isExpectedToTrain = state.status.phase !== 'preparing' && isMember(state.status, context)
    return restartReason && isExpectedToTrain
      ? requestNewRoster(readyState, restartReason)
      : readyState
  }
  if (hasBrokenLink) return { ...state, hasLostLink: isMember(state.status, context) }
  if (!state.hasLostLink) return state
  // The frames (messages between workers) that were on their way are gone, so the current round
  // could never end.
  return requestNewRoster(
    { ...state, hasLostLink: false },
    'its connection to another worker was lost, and is back.',
  )
}

/**
 * The order to pause can reach a worker that has already begun the next round. The worker then
 * reports its step as `beyond`, so that the host moves the pause and all finish that round.
 */
function detectMissedPause(state: StateInRun, { nowMs }: Context): StateInRun {
  const { until: pauseAt, config } = state.status
  const { step, evaluatedStep, changedAtMs } = state.progress
  if (pauseAt === null || step < pauseAt || hasPaused(state.report, pauseAt)) return state
  const { beyond: reportedStepPastPause } = state.report
  const isAlreadyReported = reportedStepPastPause >= step
  if (isAlreadyReported) return state

  const isEvaluating = evaluatedStep < step && findNextEvaluation(config, step - 1) === step
  const isConfirmationOverdue = !isEvaluating && nowMs - changedAtMs >= PAUSE_CONFIRMATION_MS
  const hasMissedPause = step > pauseAt || isConfirmationOverdue
  return hasMissedPause ? updateReport(state, { beyond: step }) : state
}
