/*
 * Implements `lab run --headless-workers`. It starts a server and a room (a group that trains
 * together), in which workers of this process train over WebRTC without a browser. Each worker has
 * a `tab` object, which plays the part of a browser tab. The host is the worker that coordinates
 * the room.
 */

import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { collectStates, countWorkers } from '../../cluster/index.ts'
import { type MetricEvent, usesBackbone } from '../../engine/index.ts'
import type { HeadlessWorker } from '../../library/index.ts'
import type { RunToTrain } from '../runs/planned-run.ts'
import type { RecordedRun } from '../runs/results.ts'
import { type RoomController, runInRoom } from '../runs/room-run.ts'
import type { RunProgress } from '../runs/run-progress.ts'
import { startServer } from '../server/server.ts'
import { readInvitation } from './invitation.ts'
import { leaveRoom, startHeadlessWorkers } from './start-workers.ts'

const POLL_MS = 100
const JOIN_TIMEOUT_MS = 120_000

/** The error for a run that has failed, or whose workers did not find each other. */
class HeadlessRunError extends Error {
  readonly kind = 'headless'
}

/**
 * Trains the run's workers without a browser, in a new room, over WebRTC.
 * @throws HeadlessRunError; the signal's reason if it fires before training
 */
export async function runHeadless({
  extras,
  config,
  shards,
  savedWorkers,
  progress,
  recorder,
}: RunToTrain): Promise<RecordedRun> {
  const server = await startServer({ offersBackbone: usesBackbone(config) })
  const threadFailure = new AbortController()
  const invitation = await readInvitation(server.url, () => {}, recorder.signal)
  const workers = startHeadlessWorkers({
    invitation,
    extras: extras.room,
    count: countWorkers(config, savedWorkers),
    getWorkerName: () => 'Worker',
    cores: availableParallelism(),
    backend: 'auto',
    keepsModel: true,
    onThreadError: (error) => threadFailure.abort(error),
  })
  try {
    const host = await waitForAllWorkers(
      workers,
      progress,
      AbortSignal.any([recorder.signal, threadFailure.signal]),
    )
    if (shards) {
      const tabIdsByRank = host.tab.room.getState().tabs.map(({ id }) => id)
      for (const { tab } of workers) tab.takeShard(shards[tabIdsByRank.indexOf(tab.room.selfId)])
      while (!host.tab.doAllTabsHaveShards)
        await sleep(POLL_MS, undefined, { signal: recorder.signal })
    }
    const { coordinator } = host.tab
    const unreadEvents: MetricEvent[] = []
    coordinator.onMetrics((events) => unreadEvents.push(...events))
    const roomController: RoomController = {
      start: (saved) =>
        saved
          ? coordinator.startFromCheckpoint(config, countWorkers(config, saved))
          : coordinator.start(config),
      async poll() {
        threadFailure.signal.throwIfAborted()
        const { run, tabs } = coordinator.getState()
        if (run?.phase === 'failed') throw new HeadlessRunError(run.message)
        for (const { clientProgress } of workers)
          if (clientProgress) progress.showClientProgress(clientProgress)
        return (
          run && {
            ...run,
            backends: run.workers.map(({ id }) => tabs.get(id)?.backend ?? null),
            workers: run.workers.filter(({ lost }) => !lost).length,
            events: unreadEvents.splice(0),
          }
        )
      },
      sendCommand: (command) => coordinator[command](),
      listMembers: () => workers.map(({ tab }) => tab.coordinator),
      saveThroughRoom: () => collectStates(coordinator),
    }
    const summary = await runInRoom(roomController, config, recorder, savedWorkers)
    for (const { models } of workers) if (models) recorder.onInsight(models)
    return { summary }
  } finally {
    await leaveRoom(workers)
    await server.close()
  }
}

/**
 * Waits until all workers are in the room and each is named after its rank. Resolves with the host.
 */
async function waitForAllWorkers(
  workers: HeadlessWorker[],
  progress: RunProgress,
  signal: AbortSignal,
): Promise<HeadlessWorker> {
  const deadlineMs = performance.now() + JOIN_TIMEOUT_MS
  for (;;) {
    signal.throwIfAborted()
    const host = workers.find(({ tab }) => tab.room.isHost)
    const connectedTabs = host?.tab.room.getState().tabs.filter(({ link }) => link === 'open') ?? []
    progress.showPreparation('workers', connectedTabs.length / workers.length)
    if (host && connectedTabs.length === workers.length) {
      const getRankName = (id: string) =>
        `Worker ${connectedTabs.findIndex((member) => member.id === id)}`
      if (connectedTabs.every(({ id, name }) => name === getRankName(id))) return host
      for (const { tab } of workers) tab.room.updateOwnTab({ name: getRankName(tab.room.selfId) })
    }
    if (performance.now() > deadlineMs)
      throw new HeadlessRunError(
        `only ${connectedTabs.length} of ${workers.length} workers found each other within ${JOIN_TIMEOUT_MS / 1000} s; take fewer`,
      )
    await sleep(POLL_MS)
  }
}
