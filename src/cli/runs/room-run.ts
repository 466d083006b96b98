/* Follows a run in a room that this process has opened, of tabs or of workers without a browser, and takes its checkpoints. */

import { setTimeout as sleep } from 'node:timers/promises'
import { RunningSummary, type RunSummary, type SavedWorkers, type SimulatedWorkerState, savedWorker } from '../../cluster/index.ts'
import { type BackendChoice, type MetricEvent, messageOf, type RunConfig } from '../../engine/index.ts'
import { CheckpointSkipped, type RunRecorder } from './results.ts'

const POLL_MS = 250
/** A checkpoint stops all workers. The next one comes after 100 times as long as the last one took, within these limits. */
const SAVE_AFTER = { leastMs: 30_000, mostMs: 900_000, timesCost: 100 }
/** After a signal, workers get this long to finish their round. Each gets as long to report its state. */
const PAUSING_MS = 60_000

/** One tab or headless worker. Its state goes straight to this process, and never through the room. */
export interface OwnMember {
  hasWorker(worker: number): boolean | Promise<boolean>
  saveOwn(): Promise<SimulatedWorkerState | null>
  restoreOwn(worker: SimulatedWorkerState): unknown
}

export interface OwnRoom {
  /** @param isRestored whether each worker waits for its state */
  start(isRestored: boolean): unknown
  /** The run once it exists, and the metrics since the last look. Throws if it has failed. */
  look(): Promise<{ id: string; phase: string; backends: (BackendChoice | null)[]; events: MetricEvent[] } | null>
  steer(order: 'pause' | 'resume' | 'stop'): Promise<unknown>
  members(): OwnMember[]
}

export type RoomListener = Pick<RunRecorder, 'onEvent' | 'signal'> & Partial<RunRecorder>

/** Resolves when the run has ended. The signal stops it, after a last checkpoint if the listener takes any. */
export async function runInRoom(room: OwnRoom, config: RunConfig, listener: RoomListener, saved?: SavedWorkers): Promise<RunSummary> {
  const { signal, onSave } = listener
  let summary: RunningSummary | null = null
  const unread: MetricEvent[][] = []
  let restored = saved ? 0 : config.workers
  let saveAtMs = performance.now() + SAVE_AFTER.leastMs
  let pausedAtMs: number | null = null
  let isStopping = false
  // The run may have ended since the last look.
  const steer = (order: Parameters<OwnRoom['steer']>[0]) => room.steer(order).catch(() => {})
  await room.start(saved !== undefined)
  for (; ; await sleep(POLL_MS)) {
    const run = await room.look()
    if (!run) continue
    for (; restored < config.workers; restored++) {
      const member = await memberWith(room, restored)
      if (!member) break
      await member.restoreOwn((await savedWorker(saved, restored)) as SimulatedWorkerState)
    }
    const { id, phase, backends, events } = run
    if (phase !== 'preparing' && !summary) {
      summary = new RunningSummary({ run: id, config, backends, simulated: false })
      listener.onBegin?.(summary)
    }
    unread.push(events)
    for (const event of summary ? unread.splice(0).flat() : []) {
      summary?.add(event)
      listener.onEvent(event)
    }
    if (phase === 'finished' && listener.savesEnd) await onSave?.(workersOf(room, config))
    if (summary && (phase === 'finished' || phase === 'stopped')) return summary.now(phase)
    if (isStopping) continue
    const nowMs = performance.now()
    const canSave = onSave && phase !== 'preparing'
    const isSaved = canSave && phase === 'paused' && (pausedAtMs !== null || signal.aborted)
    if (isSaved) await onSave(workersOf(room, config))
    if (signal.aborted && (!canSave || isSaved || nowMs - (pausedAtMs ?? nowMs) > PAUSING_MS)) {
      isStopping = true
      await steer('stop')
    } else if (isSaved) {
      const { leastMs, mostMs, timesCost } = SAVE_AFTER
      saveAtMs = performance.now() + Math.min(mostMs, Math.max(leastMs, timesCost * (performance.now() - nowMs + POLL_MS)))
      pausedAtMs = null
      await steer('resume')
    } else if (canSave && phase === 'running' && pausedAtMs === null && (signal.aborted || nowMs > saveAtMs)) {
      pausedAtMs = nowMs
      await steer('pause')
    }
  }
}

async function memberWith(room: OwnRoom, worker: number): Promise<OwnMember | null> {
  for (const member of room.members()) if (await member.hasWorker(worker)) return member
  return null
}

/** Throws while a worker is away, so that the checkpoint before stays. */
async function* workersOf(room: OwnRoom, { workers }: RunConfig): AsyncGenerator<SimulatedWorkerState> {
  let steps: number | undefined
  for (let rank = 0; rank < workers; rank++) {
    const member = await memberWith(room, rank)
    const worker = await Promise.race([member?.saveOwn(), sleep(PAUSING_MS, null, { ref: false })]).catch((error) => {
      throw new CheckpointSkipped(
        `no checkpoint was written, because worker ${rank} could not be read (${messageOf(error).split('\n')[0]}); an earlier one stays`,
      )
    })
    steps ??= worker?.steps
    if (!worker || worker.steps !== steps)
      throw new CheckpointSkipped(`no checkpoint was written, because worker ${rank} is away; an earlier one stays`)
    yield worker
  }
}
