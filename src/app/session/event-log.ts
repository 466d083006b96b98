/*
 * Writes the page's log: events of the room and its runs, warnings about hidden tabs, and uncaught
 * errors.
 */

import { formatDuration } from '../base/format.ts'
import { isActive, type ShownRun } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import type { ScreenName } from '../lab/page-state.ts'
import { addToLog, type LabState, useLab } from '../lab/store.ts'
import { findHiddenSlowdown } from '../record/hidden-tabs.ts'

/** Logs what happens in the room and in its runs. Returns a function that stops it. */
export function logPageEvents(): () => void {
  let lastHeartbeat: Heartbeat | null = null
  let runIdWarnedOfSlowTabs: string | undefined
  return useLab.subscribe((current, previous) => {
    if (current.nowMs !== previous.nowMs) {
      lastHeartbeat = warnIfSuspended(current, lastHeartbeat)
      if (current.run?.id !== runIdWarnedOfSlowTabs && warnOfSlowHiddenTabs(current))
        runIdWarnedOfSlowTabs = current.run?.id
    }
    if (current.room !== previous.room) logRoomChanges(current.room, previous.room, current.screen)
    if (current.run !== previous.run) logRunChanges(current.run, previous.run)
  })
}

/** The last tick that this page has received from its training thread. */
interface Heartbeat {
  runId: string
  atMs: number
  hidden: boolean
}

/**
 * A longer gap between ticks means that the browser has suspended the page. Otherwise the training
 * thread ticks every second, even in a hidden page.
 */
const SUSPENDED_AFTER_MS = 60_000

/**
 * Warns if the browser had suspended this tab, and returns the new heartbeat. Phones, and laptops
 * that save energy, suspend a hidden tab that trains alone. The user then returns to a run that has
 * hardly moved.
 */
function warnIfSuspended(
  { run, nowMs }: Pick<LabState, 'run' | 'nowMs'>,
  lastHeartbeat: Heartbeat | null,
): Heartbeat | null {
  if (run?.phase !== 'running') return null
  const silentMs =
    lastHeartbeat?.runId === run.id && lastHeartbeat.hidden ? nowMs - lastHeartbeat.atMs : 0
  if (silentMs > SUSPENDED_AFTER_MS) {
    const isAlone = run.simulation !== null || run.workers.length === 1
    addToLog(
      'warning',
      pageTexts.tabWasSuspended(
        formatDuration(silentMs / 1_000),
        isAlone ? pageTexts.nothingLost : pageTexts.othersContinued,
      ),
    )
  }
  return { runId: run.id, atMs: nowMs, hidden: document.hidden }
}

/** Warns if hidden tabs slow the run down. Returns whether it has logged a warning. */
function warnOfSlowHiddenTabs({ run, room, metrics }: LabState): boolean {
  if (run?.phase !== 'running' || run.simulation !== null || document.hidden) return false
  const slowdown = findHiddenSlowdown(run, room.tabs, metrics)
  if (slowdown !== null) addToLog('warning', pageTexts.slowHiddenTabs(slowdown))
  return slowdown !== null
}

function logRoomChanges(
  current: LabState['room'],
  previous: LabState['room'],
  screen: ScreenName,
): void {
  // Signaling problems do not deserve a warning while the user is alone on the start page
  // (`front`), in the browser's default room (`isHome`).
  const problemLevel =
    screen === 'front' && current.isHome && current.tabs.length <= 1 ? 'info' : 'warning'
  if (current.phase !== previous.phase)
    addToLog(
      current.phase === 'offline' ? problemLevel : 'info',
      `Room ${current.name}: ${headerTexts.roomPhase[current.phase]}.`,
    )
  if (current.message && current.message !== previous.message)
    addToLog(problemLevel, current.message)
  if (current.locked !== previous.locked)
    addToLog('info', current.locked ? 'The host has locked the room.' : 'The room is unlocked.')
  if (previous.phase !== 'open' || current.phase === 'removed') return
  const host = current.tabs.find((tab) => tab.host)
  if (host && host.id !== previous.tabs.find((tab) => tab.host)?.id)
    addToLog('info', host.self ? 'You are the host now.' : `${host.name} is the host now.`)
  for (const tab of current.tabs)
    if (previous.tabs.every(({ id }) => id !== tab.id)) addToLog('info', `${tab.name} has come in.`)
  for (const tab of previous.tabs)
    if (current.tabs.every(({ id }) => id !== tab.id)) addToLog('info', `${tab.name} is gone.`)
}

function logRunChanges(current: ShownRun | null, previous: ShownRun | null): void {
  // Nothing is logged when a recording is opened, or when closing it brings back a run that has
  // ended.
  if (
    !current ||
    current.phase === 'replay' ||
    (previous?.phase === 'replay' && !isActive(current))
  )
    return
  if (current.id !== previous?.id)
    addToLog('info', `A run with ${describeWorkers(current)} is being prepared.`)
  if (current.phase !== previous?.phase && current.phase !== 'preparing')
    addToLog('info', `${headerTexts.runPhase[current.phase]}.`)
  if (!current.message || current.message === previous?.message) return
  // A tab that joins a run also receives the run's last message. That message is old, so it is not
  // logged as a warning.
  const isStaleMessage = current.id !== previous?.id && isActive(current)
  const hasGainedWorkers =
    previous !== null && countActiveWorkers(current) > countActiveWorkers(previous)
  addToLog(
    isStaleMessage || hasGainedWorkers ? 'info' : logLevelByPhase[current.phase],
    current.message,
  )
}

const countActiveWorkers = ({ workers }: ShownRun) => workers.filter(({ lost }) => !lost).length

function describeWorkers({ workers, simulation }: ShownRun): string {
  const noun = workers.length === 1 ? 'worker' : 'workers'
  return simulation
    ? `${workers.length} simulated ${noun} in this tab`
    : `${workers.length} ${noun}`
}

const logLevelByPhase = {
  preparing: 'info',
  running: 'warning',
  paused: 'warning',
  finished: 'info',
  stopped: 'info',
  failed: 'error',
  replay: 'info',
} as const satisfies Record<ShownRun['phase'], LabState['log'][number]['level']>

/**
 * Logs errors outside of rendering, which no part of the page can catch: in event handlers,
 * listeners of the store, and promises that nobody awaits. Each message is logged once.
 */
export function logUncaughtErrors(): void {
  const loggedMessages = new Set<string>()
  const logOnce = (error: unknown) => {
    // Browsers also report things that are not errors of the page, such as late ResizeObserver
    // notifications, and errors of their extensions.
    if (
      !(error instanceof Error) ||
      error.name === 'AbortError' ||
      /extension:\/\//.test(error.stack ?? '')
    )
      return
    if (loggedMessages.has(error.message)) return
    loggedMessages.add(error.message)
    addToLog('error', pageTexts.uncaughtError(error.message))
  }
  window.addEventListener('error', ({ error }) => logOnce(error))
  window.addEventListener('unhandledrejection', ({ reason }) => logOnce(reason))
}
