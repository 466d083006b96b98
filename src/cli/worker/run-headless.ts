import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { type MetricEvent, usesBackbone } from '../../engine/index.ts'
import type { HeadlessWorker } from '../../library/index.ts'
import type { RunToTrain } from '../runs/planned-run.ts'
import type { RecordedRun } from '../runs/results.ts'
import { type OwnRoom, runInRoom } from '../runs/room-run.ts'
import type { RunProgress } from '../runs/run-progress.ts'
import { startServer } from '../server/server.ts'
import { readInvitation } from './invitation.ts'
import { leave, startWorkers } from './start-workers.ts'

const POLL_MS = 100
const MEETING_LIMIT_MS = 120_000

/** The run of the workers failed. */
class HeadlessRunError extends Error {
  readonly kind = 'headless'
}

/**
 * Trains `config.workers` workers without a browser, in a new room, over WebRTC.
 * @throws HeadlessRunError; the signal's reason if it fires before training
 */
export async function runHeadless({
  extras,
  config,
  shards,
  saved,
  progress,
  recorder,
}: RunToTrain): Promise<RecordedRun> {
  const server = await startServer({ photos: usesBackbone(config) })
  const broken = new AbortController()
  const invitation = await readInvitation(server.url, () => {}, recorder.signal)
  const workers = startWorkers({
    invitation,
    extras: extras.room,
    count: config.workers,
    nameOf: () => 'Worker',
    cores: availableParallelism(),
    backend: 'auto',
    keepsModel: true,
    onBroken: (error) => broken.abort(error),
  })
  try {
    const host = await meet(workers, progress, AbortSignal.any([recorder.signal, broken.signal]))
    if (shards) {
      const ids = host.tab.room.getState().tabs.map(({ id }) => id)
      for (const { tab } of workers) tab.takeShard(shards[ids.indexOf(tab.room.selfId)])
      while (!host.tab.haveShards) await sleep(POLL_MS, undefined, { signal: recorder.signal })
    }
    const { coordinator } = host.tab
    const unread: MetricEvent[] = []
    coordinator.onMetrics((events) => unread.push(...events))
    const room: OwnRoom = {
      start: (isRestored) =>
        isRestored
          ? coordinator.startFromCheckpoint(config, config.workers)
          : coordinator.start(config),
      async look() {
        broken.signal.throwIfAborted()
        const { run, tabs } = coordinator.getState()
        if (run?.phase === 'failed') throw new HeadlessRunError(run.message)
        for (const { clients } of workers) if (clients) progress.learning(clients)
        return (
          run && {
            ...run,
            backends: run.workers.map(({ id }) => tabs.get(id)?.backend ?? null),
            events: unread.splice(0),
          }
        )
      },
      steer: (order) => coordinator[order](),
      members: () => workers.map(({ tab }) => tab.coordinator),
    }
    const summary = await runInRoom(room, config, recorder, saved)
    for (const { models } of workers) if (models) recorder.onInsight(models)
    return { summary }
  } finally {
    await leave(workers)
    await server.close()
  }
}

/**
 * Waits until all workers are in the room and each is named after its rank. Resolves with the host.
 */
async function meet(
  workers: HeadlessWorker[],
  progress: RunProgress,
  signal: AbortSignal,
): Promise<HeadlessWorker> {
  const deadlineMs = performance.now() + MEETING_LIMIT_MS
  for (;;) {
    signal.throwIfAborted()
    const host = workers.find(({ tab }) => tab.room.isHost)
    const here = host?.tab.room.getState().tabs.filter(({ link }) => link === 'open') ?? []
    progress.prepare('workers', here.length / workers.length)
    if (host && here.length === workers.length) {
      const nameOf = (id: string) => `Worker ${here.findIndex((member) => member.id === id)}`
      if (here.every(({ id, name }) => name === nameOf(id))) return host
      for (const { tab } of workers) tab.room.updateOwnTab({ name: nameOf(tab.room.selfId) })
    }
    if (performance.now() > deadlineMs)
      throw new HeadlessRunError(
        `only ${here.length} of ${workers.length} workers found each other within ${MEETING_LIMIT_MS / 1000} s; take fewer`,
      )
    await sleep(POLL_MS)
  }
}
