/*
 * Resumes an interrupted run from its *common checkpoint*, which holds the worker states that the
 * tabs of one browser stored at the same step. Only the *host*, the tab that coordinates the room
 * of tabs, can start a run from saved states. The other tabs therefore pass the request to the host
 * over a BroadcastChannel, and the host waits until there is a tab for each worker.
 */

import { estimateBytes, RunRefused, streamCheckpoint } from '../../../cluster/index.ts'
import { getErrorMessage } from '../../../engine/index.ts'
import { takeRunLock } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun, LabActions } from '../action-types.ts'
import { openDashboardTab } from '../room/open-tab.ts'
import { addToLog, type LabState, useLab, waitForState } from '../store.ts'
import { wasStorageRefused } from './full-storage.ts'
import { truncateMetrics, useInterruptedRun } from './interrupted.ts'
import { loadDatabase } from './open-archive.ts'
import { loadRecord, loadRecording, storeRun } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

const CHANNEL_NAME = 'tabswarm-continue'
/**
 * How long the host waits for the missing tabs. A tab that opens later may be meant for something
 * else.
 */
const WAIT_FOR_TABS_MS = 120_000

type Message =
  | { type: 'request'; hostId: string; interrupted: InterruptedRun }
  | { type: 'refused'; reason: string }
  | { type: 'continued'; notice: string }

/**
 * Sends a message to all tabs of this browser. That includes this one, whose listener uses a
 * separate channel object.
 */
function broadcast(message: Message): void {
  const channel = new BroadcastChannel(CHANNEL_NAME)
  channel.postMessage(message)
  channel.close()
}

/** @throws RunRefused if the host is in another browser */
export function requestContinuation(interrupted: InterruptedRun): void {
  const host = useLab.getState().room.tabs.find((tab) => tab.host)
  if (host?.browser !== 'this') throw new RunRefused(pastRunTexts.interrupted.hostIsElsewhere)
  broadcast({ type: 'request', hostId: host.id, interrupted })
}

/**
 * Requests the continuation, and tries to open the missing tabs. Most browsers open only one tab
 * for each click unless pop-ups are allowed, and a page cannot tell which were blocked. The tab
 * that does open then offers to open the remaining ones.
 */
export function openTabsAndContinue(interrupted: InterruptedRun, missingTabCount: number): void {
  requestContinuation(interrupted)
  for (let i = 0; i < missingTabCount; i++) openDashboardTab()
}

export function listenForContinuations(actions: LabActions): void {
  let latestWaitController = new AbortController()
  const continueWhenTabsAreReady = async (interrupted: InterruptedRun) => {
    latestWaitController.abort()
    const waitController = new AbortController()
    latestWaitController = waitController
    const timer = setTimeout(() => waitController.abort(), WAIT_FOR_TABS_MS)
    const hasAllTabs = (state: LabState) => hasReadyTabs(state, interrupted.run.config.workers)
    await waitForState((state) => hasAllTabs(state) || isActive(state.run), waitController.signal)
    clearTimeout(timer)
    if (waitController.signal.aborted || isActive(useLab.getState().run)) return
    await continueAsHost(interrupted, actions)
  }
  new BroadcastChannel(CHANNEL_NAME).onmessage = ({ data: message }: MessageEvent<Message>) => {
    if (message.type === 'refused') addToLog('warning', message.reason)
    if (message.type === 'continued') {
      useInterruptedRun.setState({ interrupted: null })
      addToLog('info', message.notice)
    }
    if (message.type === 'request' && message.hostId === actions.tab.room.selfId)
      continueWhenTabsAreReady(message.interrupted).catch((error) =>
        broadcast({ type: 'refused', reason: getErrorMessage(error) }),
      )
  }
}

function hasReadyTabs({ room }: LabState, count: number): boolean {
  const tabs = listFreeTabs(room)
  return tabs.length === count && tabs.every(({ link, backend }) => link === 'open' && backend)
}

export async function continueAsHost(
  interrupted: InterruptedRun,
  { launch, tab }: LabActions,
): Promise<void> {
  const { step } = interrupted
  const releaseLock = await takeRunLock(interrupted.run.id)
  if (!releaseLock) throw new RunRefused(pastRunTexts.interrupted.alreadyContinued)
  try {
    const savedWorkers = await loadWorkers(interrupted)
    // The user may have renamed or deleted the run while the host waited for tabs.
    const run = await loadRecord(interrupted.run.id)
    if (!run || run.deletedAtMs !== undefined)
      throw new RunRefused(pastRunTexts.storedRuns.gone(interrupted.run.name))
    const recording = await loadRecording(run)
    const metrics = truncateMetrics(recording.metrics, step)
    const earlierEvents = metrics.events()
    await launch({
      config: run.config,
      simulated: false,
      kind: 'continued',
      savedWorkers,
      earlierEvents,
    })
    const runId = tab.coordinator.getState().run?.id
    if (!runId) return
    const notice = pastRunTexts.checkpoint.opened(run.name, formatStep(run.config, step))
    broadcast({ type: 'continued', notice })
    // The continued run has a new id. Its record is stored first, so that a crash at any moment
    // leaves the checkpoint with a stored run.
    const record: StoredRun = {
      ...run,
      id: runId,
      end: 'stopped',
      message: '',
      wasUnderWay: true,
      wasStopped: false,
    }
    await storeRun(record, recording.metrics, recording.insight)
    const { replaceContinuedRun } = await loadDatabase()
    if (!wasStorageRefused(runId)) await replaceContinuedRun(run.id, step, runId)
  } finally {
    releaseLock()
  }
}

/** Turns a common checkpoint into that of a simulation, which a single tab can continue. */
export async function convertToSimulation(interrupted: InterruptedRun): Promise<void> {
  const { id: runId, config } = interrupted.run
  const workers = await loadWorkers(interrupted)
  // The checkpoint holds no metrics, because they are stored with the run's record.
  const pieces = streamCheckpoint({
    run: runId,
    simulated: true,
    config,
    workers,
    events: [],
    metrics: 0,
  })
  const file = { run: runId, step: interrupted.step, bytes: estimateBytes(workers) }
  const { simulationCheckpoints, commonCheckpoints } = await loadDatabase()
  await simulationCheckpoints.write(file, pieces)
  await commonCheckpoints.delete(runId)
}

async function loadWorkers({ run, step }: InterruptedRun) {
  const { commonCheckpoints } = await loadDatabase()
  const workers = await commonCheckpoints.load(run.id, step)
  if (workers?.length !== run.config.workers)
    throw new RunRefused(pastRunTexts.interrupted.alreadyContinued)
  return workers
}
