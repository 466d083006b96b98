/*
 * The life of a run on the room's host, as a pure state machine. run-host.ts connects it to the
 * clock and the room, and the files in host/ have its rules.
 *
 *     idle → preparing → running → pausing → paused
 *                           ↑_________|_________|      resume
 *
 * Every state returns to `idle` when the run has finished, failed or been stopped. The state
 * follows from the `RunStatus` that all tabs have, so a new host continues where the last one was.
 */

import { planCheckpoint } from './host/checkpoints.ts'
import { grantNewRoster, removeAbsent, removeFailed, removeSilent } from './host/departures.ts'
import { admitNewcomers } from './host/newcomers.ts'
import type { Observation, Rule, StatusChange } from './host/observation.ts'
import { choosePauseStep, confirmPause, movePause, removeUnpaused } from './host/pausing.ts'
import { failIfUnprepared, failWithoutWeights, startWhenReady } from './host/preparing.ts'
import { createRun, type StartRequest } from './host/starting.ts'
import { isActive, MAX_TEXT_LENGTH, type RunStatus } from './plan.ts'

export type HostState =
  | { name: 'idle' }
  /** The workers load their shards and models, and open channels to each other. */
  | { name: 'preparing'; status: RunStatus }
  | { name: 'running'; status: RunStatus }
  /** The workers have been told at which step to pause, and not all have got there. */
  | { name: 'pausing'; status: RunStatus }
  | { name: 'paused'; status: RunStatus }

type ActiveState = Exclude<HostState, { name: 'idle' }>

export type HostEvent =
  | { type: 'start'; request: StartRequest }
  | { type: 'pause' | 'resume' | 'stepRound'; observation: Observation }
  | { type: 'runUntil'; until: number }
  | { type: 'stop'; requesterName: string }
  /** While `isSaving`, all tabs send their workers' states to the host, for a checkpoint. */
  | { type: 'setSaving'; isSaving: boolean }
  /** Comes regularly, and whenever a tab has reported, come or gone. */
  | { type: 'check'; observation: Observation }

type HostEffect =
  /** Write this status into the room's plan, which all tabs follow. */
  | { type: 'publish'; status: RunStatus }
  /** Tell whoever has asked why that is not possible. */
  | { type: 'refuse'; reason: string }
  | { type: 'none' }

export interface HostTransition {
  state: HostState
  effect: HostEffect
}

/** Ends the run, and with it any pause (`until`) and any invitations to join (`coming`). */
const finishWhenDone: Rule = (_status, { members }) => {
  const haveAllFinished = members.every(({ report }) => report?.finished)
  return haveAllFinished ? { phase: 'finished', until: null, coming: [] } : null
}

const trainingRules = [
  removeAbsent,
  removeFailed,
  removeSilent,
  grantNewRoster,
  admitNewcomers,
  finishWhenDone,
]

/** What a `check` tries in each state. The first rule that changes something ends the check. */
const rules: Record<ActiveState['name'], Rule[]> = {
  preparing: [removeAbsent, failWithoutWeights, failIfUnprepared, startWhenReady],
  running: [...trainingRules, planCheckpoint],
  pausing: [...trainingRules, movePause, confirmPause, removeUnpaused],
  paused: [...trainingRules, movePause],
}

/**
 * Derives the state from the published status. Its key `until` is the step at which the workers
 * pause, or null.
 */
export function readHostState(status: RunStatus | null): HostState {
  if (!status || !isActive(status)) return { name: 'idle' }
  if (status.phase === 'preparing' || status.phase === 'paused')
    return { name: status.phase, status }
  return { name: status.until === null ? 'running' : 'pausing', status }
}

/** Returns the state after an event, and what the host has to do. */
export function advanceHost(state: HostState, event: HostEvent): HostTransition {
  const effect = state.name === 'idle' ? decideWhileIdle(event) : decideDuringRun(state, event)
  return { state: effect.type === 'publish' ? readHostState(effect.status) : state, effect }
}

function decideWhileIdle(event: HostEvent): HostEffect {
  if (event.type === 'check' || event.type === 'setSaving') return { type: 'none' }
  if (event.type !== 'start') return refuse('There is no run to steer. Start one first.')
  const result = createRun(event.request)
  return 'refusal' in result ? refuse(result.refusal) : { type: 'publish', status: result.status }
}

function decideDuringRun({ name: stateName, status }: ActiveState, event: HostEvent): HostEffect {
  const publish = (change: StatusChange): HostEffect => {
    // Tabs would refuse a plan with a longer message.
    const message = (change.message ?? status.message).slice(0, MAX_TEXT_LENGTH)
    return { type: 'publish', status: { ...status, ...change, message } }
  }
  const trainUntil = (pauseAtStep: number) =>
    publish({ phase: 'running', until: pauseAtStep, saving: false, message: '' })
  const notReadyRefusal = refuse('The run is still being prepared. Wait until it runs.')
  switch (event.type) {
    case 'start':
      return refuse('A run is under way. Stop it first.')
    case 'stop':
      return publish({ phase: 'stopped', message: `Stopped by ${event.requesterName}.` })
    case 'pause':
      if (stateName === 'preparing') return notReadyRefusal
      if (stateName !== 'running') return { type: 'none' }
      return trainUntil(choosePauseStep(status, event.observation))
    // Trains on to the end of the next round, and pauses there.
    case 'stepRound':
      if (stateName === 'preparing') return notReadyRefusal
      return trainUntil(choosePauseStep(status, event.observation))
    case 'runUntil':
      return stateName === 'preparing' ? publish({ until: event.until }) : trainUntil(event.until)
    case 'resume':
      if (stateName === 'preparing') return notReadyRefusal
      return publish({ phase: 'running', until: null, saving: false, message: '' })
    case 'setSaving':
      if (stateName !== 'paused' || status.saving === event.isSaving) return { type: 'none' }
      return publish({ saving: event.isSaving })
    case 'check':
      for (const rule of rules[stateName]) {
        const change = rule(status, event.observation)
        if (change) return publish(change)
      }
      return { type: 'none' }
    default:
      return event satisfies never
  }
}

const refuse = (reason: string): HostEffect => ({ type: 'refuse', reason })
