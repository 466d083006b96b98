import {
  declinesRun,
  type RunCoordinator,
  type RunState,
  watchForWarnings,
} from '../../../cluster/index.ts'
import {
  isSameConfig,
  listNoteTexts,
  type MetricEvent,
  modalityOf,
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
import { compareWithNext } from '../past-runs/compare.ts'
import { leaveReplay } from '../past-runs/replay.ts'
import { addInsight } from '../predictions/insight-store.ts'
import { findProtectedActivity } from '../room/home.ts'
import { reuseIfEqual } from '../room/room-view.ts'
import { swarmTexts } from '../room/texts.ts'
import { addToLog, listExtraScreens, useLab } from '../store.ts'
import { checkRun, withWorkers } from './check-run.ts'
import { drawNext } from './live-metrics.ts'
import { isRace } from './race.ts'
import type { SimulatedRun } from './simulated-run.ts'

/**
 * Keeps the run that began last and its metrics in the store. During a simulation in this tab, runs
 * of the room are not shown. A recording stays on screen until a run begins.
 * @param onPhase is called after another phase has been shown
 */
export function syncRunToStore(
  coordinator: RunCoordinator,
  simulated: SimulatedRun,
  onPhase: () => void,
): void {
  const show = (view: RunState | null) => {
    if (useLab.getState().replay) {
      if (!isActive(view)) return showAfterReplay(view)
      leaveReplay()
    }
    const before = useLab.getState().run
    const run = reuseIfEqual(
      before,
      view && { ...view, notes: view.id === before?.id ? before.notes : showInForm(view) },
    )
    if (run === before) return
    if (run?.id !== before?.id) {
      if (run && before) compareWithNext(before, useLab.getState().metrics)
      useLab.setState({ metrics: new MetricsStore(), metricsVersion: 0 })
      if (isActive(run)) showScreenOfRun(run)
    }
    useLab.setState({ run })
    if (run && run.phase !== before?.phase) {
      useLab.setState({ lastNewsMs: Date.now() })
      drawNext()
      onPhase()
    }
  }
  /**
   * the last run of the room, if a stranger has started it while this tab was doing something else
   */
  let ignored: string | null = null
  const showsRoom = () => !simulated.getState() && ignored === null
  simulated.listen({
    onState: (state) => show(state ?? (ignored === null ? findRoomRun(coordinator) : null)),
    onMetrics: addMetrics,
    onInsight: addInsight,
  })
  let lastOfRoom: string | null = null
  coordinator.subscribe(({ run, participates }) => {
    const isTraining: boolean = isActive(run)
    const begins = isTraining && run?.id !== lastOfRoom
    lastOfRoom = run?.id ?? null
    const state = useLab.getState()
    if (
      !run ||
      run.workers.some(({ id }) => state.room.tabs.some((tab) => tab.self && tab.id === id))
    )
      ignored = null
    else if (begins)
      ignored = declinesRun({ keepsTo: findProtectedActivity(state) }, run.config.dataset)
        ? run.id
        : null
    if (ignored !== null) return
    // In a locked room, the host's run takes this tab along, whatever it was doing.
    if (begins || (isTraining && participates)) simulated.forget(participates || undefined)
    if (showsRoom()) show(findRoomRun(coordinator))
  })
  coordinator.onMetrics((events) => {
    if (showsRoom()) addMetrics(events)
  })
  coordinator.onHistory((events) => {
    if (showsRoom()) addHistory(events)
  })
}

/** Takes this tab along when somebody starts another activity, wherever in the page it is. */
function showScreenOfRun({ config, simulation }: ShownRun): void {
  const own = findExtraScreen(config)
  if (simulation || own?.hasOwnSettings) return
  if (own)
    return useLab.setState(({ screen }) => (screen === 'dashboard' ? {} : { screen: own.name }))
  useLab.setState(({ view, screen }) => {
    const wasSimple = listExtraScreens().some(
      ({ name, hasOwnSettings }) => name === screen && hasOwnSettings,
    )
    return {
      screen: 'dashboard',
      view: wasSimple && modalityOf(config).showsEachModel ? 'predictions' : view,
    }
  })
}

/** The screen of an extra on which such a run is followed; undefined for the dashboard. */
const findExtraScreen = (config: RunConfig) =>
  listExtraScreens().find(({ follows }) => follows?.(config))

/** The room's run. Null if it ended before this tab came, because this tab has no metrics of it. */
function findRoomRun(coordinator: RunCoordinator): RunState | null {
  const view = coordinator.getState().run
  const { room, run } = useLab.getState()
  const active: boolean = isActive(view)
  if (!view || active || view.id === run?.id) return view
  const self = room.tabs.find((tab) => tab.self)
  return view.workers.some(({ id }) => id === self?.id) ? view : null
}

/** Replaces the run that returns to the screen after the recording. */
function showAfterReplay(view: RunState | null): void {
  useLab.setState(({ replay }) => {
    if (!replay) return {}
    const { run, metrics } = replay.previousView
    return {
      replay: {
        ...replay,
        previousView:
          view && run?.id === view.id
            ? { run: { ...run, ...view }, metrics }
            : { run: view, metrics: new MetricsStore() },
      },
    }
  })
}

/**
 * Puts the settings of the current run into the form, whoever started it. What was typed stays if
 * it means the same. Returns their notes.
 */
function showInForm({ config, simulation }: ShownRun): string[] {
  // The first screen and some of extras choose their own settings, which do not belong in the form.
  if (simulation && isRace(config)) return []
  const own = findExtraScreen(config)
  if (own?.hasOwnSettings && (!simulation || useLab.getState().screen === own.name)) return []
  const { draft, settingsNotes } = useLab.getState()
  const simulated = simulation !== null
  const typed = checkRun(draft, simulated ? null : config.workers).config
  const isTyped = typed !== null && isSameConfig(typed, config)
  const workers = toDraft({ workers: simulated ? config.workers : draft.workers })
  const asked = simulated ? config : resetMeasuredBatchSizes(config)
  useLab.setState({
    simulated,
    draft: isTyped
      ? draft
      : { ...removeDraftFields(findMinimalDraft(asked), 'workers'), ...workers },
  })
  return [
    ...new Set([
      ...settingsNotes,
      ...(isTyped
        ? listNoteTexts(
            resolveDraft(config.workers > 1 ? withWorkers(draft, config.workers) : draft).notes,
          )
        : []),
    ]),
  ]
}

const watches = new WeakMap<MetricsStore, ReturnType<typeof watchForWarnings>>()

function getWarningWatcher(metrics: MetricsStore, config: RunConfig) {
  const watch = watches.get(metrics) ?? watchForWarnings(config)
  watches.set(metrics, watch)
  return watch
}

/** Adds metrics to this page's run, even while a recording is on screen in its place. */
export function addMetrics(events: readonly MetricEvent[]): void {
  const { replay } = useLab.getState()
  const { metrics: own, run } = replay?.previousView ?? useLab.getState()
  for (const event of events) {
    if (event.type === 'refused' && own.findLastRefusal(event.sender)?.reason !== event.reason)
      logRefusal(event)
    own.add(event)
    for (const warning of run ? getWarningWatcher(own, run.config)(event) : [])
      addToLog('warning', warning)
  }
  useLab.setState(({ metricsVersion }) => ({
    metricsVersion: metricsVersion + 1,
    lastNewsMs: Date.now(),
  }))
}

/** Adds metrics from before this page joined the run. */
function addHistory(events: MetricEvent[]): void {
  useLab.setState(({ replay, metrics, metricsVersion }) =>
    replay
      ? {
          replay: {
            ...replay,
            previousView: {
              ...replay.previousView,
              metrics: replay.previousView.metrics.mergeEarlierEvents(events),
            },
          },
        }
      : { metrics: metrics.mergeEarlierEvents(events), metricsVersion: metricsVersion + 1 },
  )
}

function logRefusal({ rank, sender, reason }: RefusedEvent): void {
  const { run } = useLab.getState()
  const nameOf = (worker: number) => run?.workers[worker]?.name ?? `worker ${worker}`
  addToLog(
    'info',
    swarmTexts.refused.log(nameOf(rank), nameOf(sender), swarmTexts.refused.reasons[reason]),
  )
}
