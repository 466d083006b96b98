/*
 * Decides which run the page shows, and copies its state and metrics into the store. It is either
 * the run of the *room* (the group of tabs that train together) or a simulation in this tab. While
 * a recording is replayed, the live run waits in `replay.previousView`. The *draft* holds the
 * form's values. *Extras* are optional features, which may have screens of their own.
 */

import {
  declinesRun,
  type RunCoordinator,
  type RunState,
  watchForWarnings,
} from '../../../cluster/index.ts'
import {
  getModality,
  isSameConfig,
  listNoteTexts,
  type MetricEvent,
  type RefusedEvent,
  type RunConfig,
  resetMeasuredBatchSizes,
} from '../../../engine/index.ts'
import {
  findMinimalDraft,
  removeDraftFields,
  resolveDraft,
  toDraft,
} from '../../../library/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { compareWithNext, endComparison } from '../past-runs/compare.ts'
import { leaveReplay } from '../past-runs/replay.ts'
import { useStoredRuns } from '../past-runs/stored-runs.ts'
import { addInsight } from '../predictions/insight-store.ts'
import { findProtectedActivity } from '../room/home.ts'
import { reuseIfEqual } from '../room/room-view.ts'
import { swarmTexts } from '../room/texts.ts'
import { addToLog, listExtraScreens, useLab } from '../store.ts'
import { checkRunDraft, setDraftWorkers } from './check-run.ts'
import { isRaceConfig } from './race.ts'
import { drawInNextFrame } from './redraws.ts'
import { getRunTabs } from './run-tabs.ts'
import type { SimulatedRun } from './simulated-run.ts'

/**
 * Keeps the run that began last and its metrics in the store. During a simulation in this tab, runs
 * of the room are not shown. A recording stays on screen until a run begins.
 * @param onPhaseShown is called after the run's phase has changed in the store
 */
export function syncRunToStore(
  coordinator: RunCoordinator,
  simulation: SimulatedRun,
  onPhaseShown: () => void,
): void {
  const showRun = (runState: RunState | null) => {
    if (useLab.getState().replay) {
      if (!isActive(runState)) return setRunBehindReplay(runState)
      leaveReplay()
    }
    const previousRun = useLab.getState().run
    let updatedRun: ShownRun | null = null
    if (runState) {
      const notes = runState.id === previousRun?.id ? previousRun.notes : copyRunToForm(runState)
      updatedRun = { ...runState, notes }
    }
    const run = reuseIfEqual(previousRun, updatedRun)
    if (run === previousRun) return
    const isAnotherRun = run?.id !== previousRun?.id
    // The previous run stays in the charts for comparison.
    if (isAnotherRun && run && previousRun) compareWithNext(previousRun, useLab.getState().metrics)
    // A run that goes on gets its metrics up to its checkpoint from the storage.
    if (isAnotherRun || (isActive(run) && !isActive(previousRun))) {
      useLab.setState({ metrics: new MetricsStore(), metricsVersion: 0 })
      if (isActive(run)) showScreenOfRun(run)
    }
    useLab.setState({ run })
    if (run && run.phase !== previousRun?.phase) {
      useLab.setState({ lastActivityAtMs: Date.now() })
      drawInNextFrame()
      onPhaseShown()
    }
  }
  /**
   * The id of the room's run if this tab does not show it, because somebody else started it while
   * this tab's user was busy with something else.
   */
  let declinedRunId: string | null = null
  const isShowingRoomRun = () => !simulation.getState() && declinedRunId === null
  simulation.listen({
    onState: (state) =>
      showRun(state ?? (declinedRunId === null ? findRoomRun(coordinator) : null)),
    onMetrics: addMetrics,
    onInsight: addInsight,
  })
  let lastRoomRunId: string | null = null
  coordinator.subscribe(({ run, participates }) => {
    const isTraining: boolean = isActive(run)
    const isNewRun = isTraining && run?.id !== lastRoomRunId
    lastRoomRunId = run && isTraining ? run.id : null
    const state = useLab.getState()
    const isOwnTab = (id: string) => state.room.tabs.some((tab) => tab.self && tab.id === id)
    if (!run || run.workers.some(({ id }) => isOwnTab(id))) declinedRunId = null
    else if (isNewRun) {
      // `keepsTo` names what the user is busy with, such as a kind of own data.
      const isDeclined = declinesRun({ keepsTo: findProtectedActivity(state) }, run.config.dataset)
      declinedRunId = isDeclined ? run.id : null
    }
    if (declinedRunId !== null) return
    // The room's run replaces this tab's last simulation. If this tab is one of its workers, which
    // the host of a locked room can decide, it even replaces a simulation that is still running.
    if (isNewRun || (isTraining && participates)) {
      const isPreempted = participates ? true : undefined
      simulation.forget(isPreempted)
    }
    if (isShowingRoomRun()) showRun(findRoomRun(coordinator))
  })
  coordinator.onMetrics((events) => {
    if (isShowingRoomRun()) addMetrics(events)
  })
  coordinator.onHistory((events) => {
    // Without its run on screen, the charts would label a history by the form's settings.
    if (isShowingRoomRun() && findRoomRun(coordinator)) addHistory(events)
  })
  // A run that any tab renames or deletes changes on this screen too.
  useStoredRuns.subscribe(({ runs, trash }, previous) => {
    for (const { id } of trash) {
      if (previous.trash.some((run) => run.id === id)) continue
      endComparison(id)
      if (useLab.getState().replay?.storedRun.id === id) leaveReplay()
      if (coordinator.getState().run?.id === id) coordinator.forgetEndedRun()
      if (simulation.getState()?.id === id) simulation.forget()
    }
    const { replay } = useLab.getState()
    const name = runs?.find(({ id }) => id === replay?.storedRun.id)?.name
    if (replay && name && name !== replay.storedRun.name)
      useLab.setState({ replay: { ...replay, storedRun: { ...replay.storedRun, name } } })
  })
}

/** Switches to the screen that shows a run that has just begun, whichever tab has started it. */
function showScreenOfRun({ config, simulation }: ShownRun): void {
  const extraScreen = findExtraScreen(config)
  if (simulation || extraScreen?.hasOwnSettings) return
  if (extraScreen)
    return useLab.setState(({ screen }) =>
      screen === 'dashboard' ? {} : { screen: extraScreen.name },
    )
  useLab.setState(({ view, screen }) => {
    const leavesScreenWithOwnSettings = listExtraScreens().some(
      ({ name, hasOwnSettings }) => name === screen && hasOwnSettings,
    )
    return {
      screen: 'dashboard',
      view:
        leavesScreenWithOwnSettings && getModality(config).showsEachModel ? 'predictions' : view,
    }
  })
}

/** Returns the screen of an extra that shows such a run; undefined means the dashboard. */
const findExtraScreen = (config: RunConfig) =>
  listExtraScreens().find(({ showsRun }) => showsRun?.(config))

/**
 * Returns the room's run, or null if it ended before this tab joined, because this tab has no
 * metrics of it.
 */
function findRoomRun(coordinator: RunCoordinator): RunState | null {
  const roomRun = coordinator.getState().run
  const { room, run } = useLab.getState()
  const isUnderWay: boolean = isActive(roomRun)
  if (!roomRun || isUnderWay || roomRun.id === run?.id) return roomRun
  const ownTab = room.tabs.find((tab) => tab.self)
  return roomRun.workers.some(({ id }) => id === ownTab?.id) ? roomRun : null
}

/** Replaces the run that returns to the screen after the recording. */
function setRunBehindReplay(runState: RunState | null): void {
  useLab.setState(({ replay }) => {
    if (!replay) return {}
    const { run, metrics } = replay.previousView
    return {
      replay: {
        ...replay,
        previousView:
          runState && run?.id === runState.id
            ? { run: { ...run, ...runState }, metrics }
            : { run: runState, metrics: new MetricsStore() },
      },
    }
  })
}

/**
 * Puts the settings of the current run into the form, whoever started it. What the user has typed
 * stays if it resolves to the same settings. Returns the remarks on those settings.
 */
function copyRunToForm({ config, simulation }: ShownRun): string[] {
  // The start page's demo and some extras choose their own settings, which do not belong in the
  // form.
  if (simulation && isRaceConfig(config)) return []
  const extraScreen = findExtraScreen(config)
  if (extraScreen?.hasOwnSettings && (!simulation || useLab.getState().screen === extraScreen.name))
    return []
  const { draft, settingsNotes } = useLab.getState()
  const simulated = simulation !== null
  const formConfig = checkRunDraft(draft, simulated ? null : config.workers).config
  const matchesForm = formConfig !== null && isSameConfig(formConfig, config)
  // In a room, the tabs decide the number of workers, so the form keeps the user's value for later
  // simulations.
  const workersField = toDraft({ workers: simulated ? config.workers : draft.workers })
  const requestedConfig = simulated ? config : resetMeasuredBatchSizes(config)
  useLab.setState({
    simulated,
    runTabs: getRunTabs(config, simulated),
    draft: matchesForm
      ? draft
      : { ...removeDraftFields(findMinimalDraft(requestedConfig), 'workers'), ...workersField },
  })
  const notes = [...settingsNotes]
  if (matchesForm) {
    const runDraft = config.workers > 1 ? setDraftWorkers(draft, config.workers) : draft
    notes.push(...listNoteTexts(resolveDraft(runDraft).notes))
  }
  return [...new Set(notes)]
}

const warningWatchers = new WeakMap<MetricsStore, ReturnType<typeof watchForWarnings>>()

function getWarningWatcher(metrics: MetricsStore, config: RunConfig) {
  const watcher = warningWatchers.get(metrics) ?? watchForWarnings(config)
  warningWatchers.set(metrics, watcher)
  return watcher
}

/** Adds metrics to this page's run, even while a recording is on screen in its place. */
function addMetrics(events: readonly MetricEvent[]): void {
  const { replay } = useLab.getState()
  const { metrics: liveMetrics, run } = replay?.previousView ?? useLab.getState()
  for (const event of events) {
    if (
      event.type === 'refused' &&
      liveMetrics.findLastRefusal(event.sender)?.reason !== event.reason
    )
      logRefusal(event)
    liveMetrics.add(event)
    for (const warning of run ? getWarningWatcher(liveMetrics, run.config)(event) : [])
      addToLog('warning', warning)
  }
  useLab.setState(({ metricsVersion }) => ({
    metricsVersion: metricsVersion + 1,
    lastActivityAtMs: Date.now(),
  }))
}

/** Replaces the metrics on screen, and shows their charts. */
export function showMetrics(metrics: MetricsStore): void {
  useLab.setState(({ metricsVersion }) => ({
    metrics,
    metricsVersion: metricsVersion + 1,
    view: 'charts',
  }))
}

/** Adds metrics from before this page joined the run. */
function addHistory(events: MetricEvent[]): void {
  useLab.setState(({ replay, metrics, metricsVersion }) => {
    if (!replay)
      return { metrics: metrics.mergeEarlierEvents(events), metricsVersion: metricsVersion + 1 }
    const liveMetrics = replay.previousView.metrics.mergeEarlierEvents(events)
    return { replay: { ...replay, previousView: { ...replay.previousView, metrics: liveMetrics } } }
  })
}

/** Logs that a worker has rejected the message of another, for example because it held NaN. */
function logRefusal({ rank, sender, reason }: RefusedEvent): void {
  const { run } = useLab.getState()
  const getWorkerName = (worker: number) => run?.workers[worker]?.name ?? `worker ${worker}`
  addToLog(
    'info',
    swarmTexts.refused.log(
      getWorkerName(rank),
      getWorkerName(sender),
      swarmTexts.refused.reasons[reason],
    ),
  )
}
