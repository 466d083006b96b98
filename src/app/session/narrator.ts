import { formatDuration } from '../base/format.ts'
import { isActive, type ShownRun } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import type { ScreenName } from '../lab/page-state.ts'
import { addToLog, type LabState, useLab } from '../lab/store.ts'
import { findHiddenSlowdown } from '../record/hidden-tabs.ts'

/** Logs what happens in the room and in its runs. Returns a function that stops it. */
export function narrate(): () => void {
  let heard: Heard | null = null
  let runWithSlowTabs: string | undefined
  return useLab.subscribe((now, before) => {
    if (now.nowMs !== before.nowMs) {
      heard = tellStandstill(now, heard)
      if (now.run?.id !== runWithSlowTabs && tellSlowHiddenTabs(now)) runWithSlowTabs = now.run?.id
    }
    if (now.room !== before.room) tellRoom(now.room, before.room, now.screen)
    if (now.run !== before.run) tellRun(now.run, before.run)
  })
}

/** When this page has last heard from the worker that trains its run. */
interface Heard {
  run: string
  atMs: number
  hidden: boolean
}

/**
 * Pages hear from their worker every second, even while they are hidden, unless the browser has
 * stopped both.
 */
const STOPPED_MS = 60_000

/**
 * Laptops that save energy, and phones, stop a hidden tab that trains alone. Whoever returns to it
 * sees a run that has hardly moved.
 */
function tellStandstill(
  { run, nowMs }: Pick<LabState, 'run' | 'nowMs'>,
  heard: Heard | null,
): Heard | null {
  if (run?.phase !== 'running') return null
  const stoodMs = heard?.run === run.id && heard.hidden ? nowMs - heard.atMs : 0
  if (stoodMs > STOPPED_MS) {
    const isAlone = run.simulation !== null || run.workers.length === 1
    addToLog(
      'warning',
      pageTexts.stoodStill(
        formatDuration(stoodMs / 1_000),
        isAlone ? pageTexts.nothingLost : pageTexts.goneOn,
      ),
    )
  }
  return { run: run.id, atMs: nowMs, hidden: document.hidden }
}

/** Returns whether there was something to tell. */
function tellSlowHiddenTabs({ run, room, metrics }: LabState): boolean {
  if (run?.phase !== 'running' || run.simulation !== null || document.hidden) return false
  const slowdown = findHiddenSlowdown(run, room.tabs, metrics)
  if (slowdown !== null) addToLog('warning', pageTexts.slowHiddenTabs(slowdown))
  return slowdown !== null
}

function tellRoom(now: LabState['room'], before: LabState['room'], screen: ScreenName): void {
  // Trouble with signaling is no concern of somebody on the first screen, who has not asked anybody
  // to come.
  const level = screen === 'front' && now.isHome && now.tabs.length <= 1 ? 'info' : 'warning'
  if (now.phase !== before.phase)
    addToLog(
      now.phase === 'offline' ? level : 'info',
      `Room ${now.name}: ${headerTexts.roomPhase[now.phase]}.`,
    )
  if (now.message && now.message !== before.message) addToLog(level, now.message)
  if (now.locked !== before.locked)
    addToLog('info', now.locked ? 'The host has locked the room.' : 'The room is unlocked.')
  if (before.phase !== 'open' || now.phase === 'removed') return
  const host = now.tabs.find((tab) => tab.host)
  if (host && host.id !== before.tabs.find((tab) => tab.host)?.id)
    addToLog('info', host.self ? 'You are the host now.' : `${host.name} is the host now.`)
  for (const tab of now.tabs)
    if (before.tabs.every(({ id }) => id !== tab.id)) addToLog('info', `${tab.name} has come in.`)
  for (const tab of before.tabs)
    if (now.tabs.every(({ id }) => id !== tab.id)) addToLog('info', `${tab.name} is gone.`)
}

function tellRun(now: ShownRun | null, before: ShownRun | null): void {
  // Opening a recording is no news, and neither is returning from it to an earlier run.
  if (!now || now.phase === 'replay' || (before?.phase === 'replay' && !isActive(now))) return
  if (now.id !== before?.id) addToLog('info', `A run with ${workersText(now)} is being prepared.`)
  if (now.phase !== before?.phase && now.phase !== 'preparing')
    addToLog('info', `${headerTexts.runPhase[now.phase]}.`)
  if (!now.message || now.message === before?.message) return
  // A tab that joins a run also receives its last message, which is no reason for a warning
  // anymore.
  const isOld = now.id !== before?.id && isActive(now)
  const grows = before !== null && workersIn(now) > workersIn(before)
  addToLog(isOld || grows ? 'info' : messageLevels[now.phase], now.message)
}

const workersIn = ({ workers }: ShownRun) => workers.filter(({ lost }) => !lost).length

function workersText({ workers, simulation }: ShownRun): string {
  const noun = workers.length === 1 ? 'worker' : 'workers'
  return simulation
    ? `${workers.length} simulated ${noun} in this tab`
    : `${workers.length} ${noun}`
}

const messageLevels = {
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
export function tellStrayErrors(): void {
  const logged = new Set<string>()
  const logOnce = (error: unknown) => {
    // Browsers also report things that are not errors of the page, such as late ResizeObserver
    // notifications, and errors of their extensions.
    if (
      !(error instanceof Error) ||
      error.name === 'AbortError' ||
      /extension:\/\//.test(error.stack ?? '')
    )
      return
    if (logged.has(error.message)) return
    logged.add(error.message)
    addToLog('error', pageTexts.strayError(error.message))
  }
  window.addEventListener('error', ({ error }) => logOnce(error))
  window.addEventListener('unhandledrejection', ({ reason }) => logOnce(reason))
}
