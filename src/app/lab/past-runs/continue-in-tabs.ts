/*
 * Resumes a run from its *common checkpoint*, which holds the states that the tabs of one browser
 * stored at the same step. Only the room's host can start saved workers, so the other tabs pass the
 * request to it over a BroadcastChannel. The host waits for tabs that are still opening.
 */

import { estimateBytes, RunRefused, streamCheckpoint } from '../../../cluster/index.ts'
import { getErrorMessage } from '../../../engine/index.ts'
import { takeRunLock } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import { computeRunFigures } from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun, LabActions } from '../action-types.ts'
import { openDashboardTab } from '../room/open-tab.ts'
import { addToLog, type LabState, useLab, waitForState } from '../store.ts'
import { simulationCheckpoints } from '../threads/checkpoint-store.ts'
import { commonCheckpoints, moveCommonCheckpoint } from '../threads/common-checkpoint-store.ts'
import { truncateMetrics, useInterruptedRun } from './interrupted.ts'
import {
  loadRecording,
  purgeRun,
  refreshStoredRuns,
  storeRun,
  wasStorageRefused,
} from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

const CHANNEL_NAME = 'tabswarm-continue'
/** A tab that opens later than this after a request may be meant for something else. */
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
 * Most browsers open only one tab for each click, unless the user allows pop-ups, and a page cannot
 * tell which ones they have blocked. The tab that does open offers the rest.
 */
export function openTabsAndContinue(interrupted: InterruptedRun, missingTabs: number): void {
  requestContinuation(interrupted)
  for (let i = 0; i < missingTabs; i++) openDashboardTab()
}

export function listenForContinuations(actions: LabActions): void {
  let latestRequest = new AbortController()
  const continueWhenComplete = async (interrupted: InterruptedRun) => {
    latestRequest.abort()
    const request = new AbortController()
    latestRequest = request
    const timer = setTimeout(() => request.abort(), WAIT_FOR_TABS_MS)
    const isComplete = (state: LabState) => hasReadyTabs(state, interrupted.run.config.workers)
    await waitForState((state) => isComplete(state) || isActive(state.run), request.signal)
    clearTimeout(timer)
    if (request.signal.aborted || isActive(useLab.getState().run)) return
    await continueAsHost(interrupted, actions)
  }
  new BroadcastChannel(CHANNEL_NAME).onmessage = ({ data: message }: MessageEvent<Message>) => {
    if (message.type === 'refused') addToLog('warning', message.reason)
    if (message.type === 'continued') {
      useInterruptedRun.setState({ interrupted: null })
      addToLog('info', message.notice)
    }
    if (message.type === 'request' && message.hostId === actions.tab.room.selfId)
      continueWhenComplete(message.interrupted).catch((error) =>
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
  const { run, step } = interrupted
  const releaseLock = await takeRunLock(run.id)
  if (!releaseLock) throw new RunRefused(pastRunTexts.interrupted.elsewhere)
  try {
    const savedWorkers = await loadWorkers(interrupted)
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
    // In this order, a crash at any moment leaves a checkpoint together with its run.
    const record = { ...run, id: runId, wasUnderWay: true, figures: computeRunFigures(metrics) }
    await storeRun(record, metrics, recording.insight)
    if (wasStorageRefused(runId)) return
    await moveCommonCheckpoint(run.id, step, runId)
    await purgeRun(run.id)
    await refreshStoredRuns()
  } finally {
    releaseLock()
  }
}

/** Turns a common checkpoint into that of a simulation, which a single tab can continue. */
export async function convertToSimulation(interrupted: InterruptedRun): Promise<void> {
  const { id: run, config } = interrupted.run
  const workers = await loadWorkers(interrupted)
  const pieces = streamCheckpoint({ run, simulated: true, config, workers, events: [], metrics: 0 })
  const file = { run, step: interrupted.step, bytes: estimateBytes(workers) }
  await simulationCheckpoints.write(file, pieces)
  await commonCheckpoints.delete(run)
}

async function loadWorkers({ run, step }: InterruptedRun) {
  const workers = await commonCheckpoints.load(run.id, step)
  if (workers?.length !== run.config.workers)
    throw new RunRefused(pastRunTexts.interrupted.elsewhere)
  return workers
}
