/*
 * Implements `window.lab`, the interface through which scripts control the page. The names of its
 * methods are public. A *room* is the group of tabs that train together, and the *draft* holds the
 * form's values.
 */

import {
  type AutomationState,
  collectStates,
  encodeBase64,
  type LabAutomation,
  packWorker,
  RunningSummary,
  type RunSummary,
  unpackWorker,
  writeSafetensors,
} from '../../cluster/index.ts'
import { type BackendChoice, listNoteTexts, sleep } from '../../engine/index.ts'
import { isActive, type ShownRun } from '../base/state.ts'
import type { Session } from '../lab/extras.ts'
import { fillForm, leaveStartPage } from '../lab/page-actions.ts'
import { continueInTabs } from '../lab/past-runs/continue-in-tabs.ts'
import { canSimulate } from '../lab/past-runs/interrupted.ts'
import { loadDatabase } from '../lab/past-runs/open-archive.ts'
import { loadRecord } from '../lab/past-runs/stored-runs.ts'
import { buildShownModel, findModels, useInsight } from '../lab/predictions/insight-store.ts'
import { checkRunDraft, countTabWorkers } from '../lab/run/check-run.ts'
import { explainTabMismatch } from '../lab/run/run-tabs.ts'
import { waitUntilStopped } from '../lab/run/stop-run.ts'
import { useLab } from '../lab/store.ts'
import { toRunEnd } from '../record/past-runs/stored-run.ts'
import { shouldScriptSimulate } from './first-visit.ts'
import { resolveScriptSettings } from './script-settings.ts'

declare global {
  interface Window {
    lab: LabAutomation
  }
}

const SHARD_POLL_INTERVAL_MS = 50

function decodeBase64Pieces(pieces: string[]): Uint8Array {
  const text = pieces.map((piece) => atob(piece)).join('')
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

export function createAutomation({ actions, tab }: Session): LabAutomation {
  const backendsByTab = trackBackends()
  return {
    state: () => getAutomationState(backendsByTab),
    async start(config, { simulated = shouldScriptSimulate(useLab.getState()) } = {}) {
      const { draft, room } = useLab.getState()
      const tabMismatch = !config && explainTabMismatch({ ...useLab.getState(), simulated })
      if (tabMismatch) throw new Error(tabMismatch)
      const workerCount = countTabWorkers({ room, simulated })
      const formResult = checkRunDraft(draft, workerCount)
      const scriptResult = config && resolveScriptSettings(config, workerCount)
      const runConfig = scriptResult ? scriptResult.config : formResult.config
      if (!runConfig)
        throw new Error(`the form of this tab is not valid: ${JSON.stringify(formResult.issues)}`)
      if (scriptResult) fillForm({ settingsNotes: listNoteTexts(scriptResult.notes) })
      await actions.start(runConfig, simulated, (scriptResult || formResult).choices)
      // Scripts expect the dashboard.
      leaveStartPage()
    },
    /** Receives this tab's training data from the script, as arrays in pieces of base64. */
    async takeShard(shard) {
      const { images, labels, targets, ...otherArrays } = Object.fromEntries(
        Object.entries(shard).map(([name, pieces]) => [name, decodeBase64Pieces(pieces)]),
      )
      tab.takeShard({
        ...otherArrays,
        images,
        labels,
        targets: targets && new Float32Array(targets.buffer),
      })
      while (!tab.doAllTabsHaveShards) await sleep(SHARD_POLL_INTERVAL_MS)
    },
    checkpoints: {
      restore(config, workerCount = config.workers) {
        tab.coordinator.startFromCheckpoint(config, workerCount)
        leaveStartPage()
      },
      async continueRun(runId) {
        const run = await loadRecord(runId)
        const checkpoints = run && (await (await loadDatabase()).checkpoints.listCheckpoints(run))
        // The tabs that outlived a crash may have stored a later checkpoint, without its worker.
        const checkpoint = checkpoints?.findLast(canSimulate)
        if (!checkpoint) return null
        await continueInTabs(checkpoint.run, actions, checkpoint)
        leaveStartPage()
        return checkpoint.step
      },
      runUntil: (until) => tab.coordinator.askHost({ type: 'runUntil', until }),
      hasWorker: (worker) => tab.coordinator.hasWorker(worker),
      /** Returns the packed state of this tab's own worker. */
      async saveOwn(part) {
        const worker = await tab.coordinator.saveOwn(part)
        return worker ? packWorker(worker) : []
      },
      async saveAll() {
        const workers = await collectStates(tab.coordinator)
        return Promise.all(workers.map((worker) => packWorker(worker)))
      },
      /**
       * Restores this tab's own worker from a packed state, which is fetched from `url` in ranges.
       */
      async restoreOwn(url, size) {
        const slice = (start: number, end: number) => ({
          arrayBuffer: async () => (await fetch(`${url}?start=${start}&end=${end}`)).arrayBuffer(),
        })
        /**
         * With `isMoved`, the state's buffers are transferred to the training thread instead of
         * copied.
         */
        tab.coordinator.restoreOwn(await unpackWorker({ size, slice }), { isMoved: true })
      },
    },
    pause: actions.pause,
    resume: actions.resume,
    stepRound: actions.stepRound,
    async stop() {
      actions.stop()
      await waitUntilStopped()
    },
    /** Imports results of GPU autotuning, and returns all that this browser has. */
    tunings: async (tunings = {}) =>
      (await import('../lab/threads/tuning-store.ts')).mergeTunings(tunings),
    /** Injects faults: slow steps and lost messages. */
    misbehave: actions.injectFaults,
    metrics: (from = 0) => useLab.getState().metrics.eventsAfter(from),
    summary(): RunSummary | null {
      const { run, metrics, replay } = useLab.getState()
      if (!run) return null
      // The summary of a replayed run covers the whole run, whatever the playback position.
      const allMetrics = replay?.cursor.recording.allMetrics ?? metrics
      const summary = new RunningSummary({
        run: run.id,
        simulated: run.simulation !== null,
        config: run.config,
        backends: listWorkerBackends(run, backendsByTab),
        notes: (replay?.storedRun ?? run).notes,
      })
      const events = [
        ...allMetrics.evaluationEvents(),
        ...allMetrics.lastEvents(),
        ...allMetrics.notes,
      ]
      for (const event of events) summary.add(event)
      const isRunning: boolean = isActive(run)
      return summary.build(
        replay?.storedRun.end ?? (isRunning ? 'unfinished' : toRunEnd(run.phase)),
      )
    },
    model(modelKind) {
      const { run, replay } = useLab.getState()
      const models = run && (findModels(run.id) ?? replay?.models)
      if (!run || !models) return null
      return encodeBase64(
        writeSafetensors(buildShownModel(run, modelKind === 'own' ? models.own : models.averaged)),
      )
    },
    async links() {
      const links = await tab.room.measureLinks()
      const directCounts = new Map(tab.directLinks.map(({ peer, counts }) => [peer, counts]))
      return links.map(({ peer, counts, measured }) => ({
        peer,
        ...counts,
        measured,
        direct: directCounts.get(peer) ?? null,
      }))
    },
  }
}

/** Returns the backend of each worker, by rank. */
function listWorkerBackends(
  { workers, simulation }: ShownRun,
  backendsByTab: ReadonlyMap<string, BackendChoice>,
): (BackendChoice | null)[] {
  const { replay } = useLab.getState()
  return workers.map(
    ({ id }, rank) =>
      replay?.storedRun.backends[rank] ??
      (simulation ? simulation.backend : (backendsByTab.get(id) ?? null)),
  )
}

function getAutomationState(backendsByTab: ReadonlyMap<string, BackendChoice>): AutomationState {
  const { room, run, metrics } = useLab.getState()
  const insight = useInsight.getState()
  const stepsByWorker =
    run?.workers.flatMap(({ lost }, rank) =>
      lost ? [] : [metrics.workers.get(rank)?.step ?? 0],
    ) ?? []
  return {
    room: {
      phase: room.phase,
      message: room.message,
      members: room.tabs.map(({ id, name, rank, self, host, link, backend }) => ({
        id,
        name,
        rank,
        self,
        host,
        link,
        backend,
      })),
    },
    run: run && {
      id: run.id,
      simulated: run.simulation !== null,
      phase: run.phase,
      message: run.message,
      backends: listWorkerBackends(run, backendsByTab),
      workers: stepsByWorker.length,
      step: stepsByWorker.length > 0 ? Math.min(...stepsByWorker) : 0,
      clients: insight.runId === run.id ? [...insight.clients.values()] : [],
    },
  }
}

/** Collects the backends of all tabs, because a summary also needs those of tabs that have left. */
function trackBackends(): ReadonlyMap<string, BackendChoice> {
  const backendsByTab = new Map<string, BackendChoice>()
  useLab.subscribe(({ room }) => {
    for (const { id, backend } of room.tabs) if (backend) backendsByTab.set(id, backend)
  })
  return backendsByTab
}
