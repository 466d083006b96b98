/*
 * Follows a run in a room that this process has opened, of tabs or of workers without a browser,
 * and takes its checkpoints.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import {
  RunningSummary,
  type RunSummary,
  readSavedWorker,
  type SavedWorkers,
  type SimulatedWorkerState,
} from '../../cluster/index.ts'
import {
  type BackendChoice,
  logIgnored,
  type MetricEvent,
  messageOf,
  type RunConfig,
} from '../../engine/index.ts'
import { CheckpointSkipped, type RunRecorder } from './results.ts'

const POLL_MS = 250
/**
 * A checkpoint stops all workers. The next one comes after 100 times as long as the last one took,
 * within these limits.
 */
const SAVE_AFTER = { leastMs: 30_000, mostMs: 900_000, timesCost: 100 }
/**
 * After a signal, workers get this long to finish their round. Each gets as long to report its
 * state.
 */
const PAUSING_MS = 60_000

/**
 * One tab or headless worker. Its state goes straight to this process, and never through the room.
 */
export interface OwnMember {
  hasWorker(worker: number): boolean | Promise<boolean>
  saveOwn(): Promise<SimulatedWorkerState | null>
  restoreOwn(worker: SimulatedWorkerState): unknown
}

type Order = 'pause' | 'resume' | 'stop'

interface SeenRun {
  id: string
  phase: string
  backends: (BackendChoice | null)[]
  events: MetricEvent[]
}

/** How a run goes on after a crash, and from which step. */
export type Recovery =
  /** The room has continued it from a checkpoint of its own. */
  | { type: 'continued'; step: number }
  /** It must be started again, from these workers or else from its seed. */
  | { type: 'restart'; step: number; saved?: SavedWorkers }

export interface OwnRoom {
  /** @param isRestored whether each worker waits for its state */
  start(isRestored: boolean): unknown
  /** The run once it exists, and the metrics since the last look. Throws if it has failed. */
  look(): Promise<SeenRun | null>
  steer(order: Order): Promise<unknown>
  members(): OwnMember[]
  /** After a crash, opens the room again. Null if nothing has crashed. */
  recoverIfCrashed?(): Promise<Recovery | null>
}

export type RoomListener = Pick<RunRecorder, 'onEvent' | 'signal'> &
  Partial<RunRecorder> & { onRecovery?(note: string): void }

/** What this process is doing about the run. */
type Steering =
  | { is: 'training'; saveAtMs: number }
  /** It has asked for a pause, in which it takes a checkpoint. */
  | { is: 'pausing'; sinceMs: number }
  | { is: 'stopping' }

/**
 * Resolves when the run has ended. The signal stops it, after a last checkpoint if the listener
 * takes any.
 */
export async function runInRoom(
  room: OwnRoom,
  config: RunConfig,
  listener: RoomListener,
  saved?: SavedWorkers,
): Promise<RunSummary> {
  const save = listener.onSave && (async () => listener.onSave?.(workersOf(room, config)))
  const recoveryNotes: string[] = []
  let restoreMore = restorerOf(room, config, saved)
  const follow = followerOf(config, listener)
  let steering: Steering = { is: 'training', saveAtMs: performance.now() + SAVE_AFTER.leastMs }
  await room.start(saved !== undefined)
  for (; ; await sleep(POLL_MS)) {
    const recovery = await room.recoverIfCrashed?.()
    if (recovery) {
      const origin = recovery.step === 0 ? 'its start' : `its checkpoint at step ${recovery.step}`
      const note = `A tab crashed. All tabs were opened again, and the run went on from ${origin}.`
      recoveryNotes.push(note)
      listener.onRecovery?.(note)
      steering = { is: 'training', saveAtMs: performance.now() + SAVE_AFTER.leastMs }
    }
    if (recovery?.type === 'restart') {
      restoreMore = restorerOf(room, config, recovery.saved)
      await room.start(recovery.saved !== undefined)
    }
    const run = await room.look()
    if (!run) continue
    await restoreMore()
    const summary = follow(run)
    if (run.phase === 'finished' && listener.savesEnd) await save?.()
    if (summary && (run.phase === 'finished' || run.phase === 'stopped')) {
      const result = summary.build(run.phase)
      return { ...result, warnings: [...(result.warnings ?? []), ...recoveryNotes] }
    }
    const [next, order] = await steer(steering, run.phase, listener.signal.aborted, save)
    steering = next
    // The run may have ended since the last look.
    if (order) await room.steer(order).catch(logIgnored('run', 'steering the run'))
  }
}

/** Takes a checkpoint if one is due. Returns what follows, and the order for the room. */
export async function steer(
  now: Steering,
  phase: string,
  isInterrupted: boolean,
  save?: () => Promise<unknown>,
): Promise<[Steering, Order?]> {
  const stop: [Steering, Order] = [{ is: 'stopping' }, 'stop']
  const nowMs = performance.now()
  if (now.is === 'stopping') return [now]
  if (!save || phase === 'preparing') return isInterrupted ? stop : [now]
  // Somebody else may have paused the run, which is saved then only if it is interrupted.
  if (phase === 'paused' && (now.is === 'pausing' || isInterrupted)) {
    await save()
    const { leastMs, mostMs, timesCost } = SAVE_AFTER
    const afterMs = Math.min(
      mostMs,
      Math.max(leastMs, timesCost * (performance.now() - nowMs + POLL_MS)),
    )
    return isInterrupted
      ? stop
      : [{ is: 'training', saveAtMs: performance.now() + afterMs }, 'resume']
  }
  if (now.is === 'pausing') return isInterrupted && nowMs - now.sinceMs > PAUSING_MS ? stop : [now]
  return phase === 'running' && (isInterrupted || nowMs > now.saveAtMs)
    ? [{ is: 'pausing', sinceMs: nowMs }, 'pause']
    : [now]
}

/** Returns a function that gives their saved states to the workers that wait for them by now. */
function restorerOf(
  room: OwnRoom,
  { workers }: RunConfig,
  saved?: SavedWorkers,
): () => Promise<void> {
  let next = saved ? 0 : workers
  return async () => {
    for (; next < workers; next++) {
      const member = await memberWith(room, next)
      if (!member) return
      await member.restoreOwn((await readSavedWorker(saved, next)) as SimulatedWorkerState)
    }
  }
}

/**
 * Returns a function that passes on the events of each look. They wait until the run has begun, and
 * has a summary.
 */
function followerOf(
  config: RunConfig,
  listener: RoomListener,
): (run: SeenRun) => RunningSummary | null {
  let summary: RunningSummary | null = null
  const unread: MetricEvent[][] = []
  return ({ id, phase, backends, events }) => {
    if (phase !== 'preparing' && !summary) {
      summary = new RunningSummary({ run: id, config, backends, simulated: false })
      listener.onBegin?.(summary)
    }
    // Workers may join during the run.
    if (summary) summary.facts.backends = backends
    unread.push(events)
    for (const event of summary ? unread.splice(0).flat() : []) {
      summary?.add(event)
      listener.onEvent(event)
    }
    return summary
  }
}

async function memberWith(room: OwnRoom, worker: number): Promise<OwnMember | null> {
  for (const member of room.members()) if (await member.hasWorker(worker)) return member
  return null
}

/** Throws while a worker is away, so that the checkpoint before stays. */
async function* workersOf(
  room: OwnRoom,
  { workers }: RunConfig,
): AsyncGenerator<SimulatedWorkerState> {
  let steps: number | undefined
  for (let rank = 0; rank < workers; rank++) {
    const member = await memberWith(room, rank)
    const worker = await Promise.race([
      member?.saveOwn(),
      sleep(PAUSING_MS, null, { ref: false }),
    ]).catch((error) => {
      throw new CheckpointSkipped(
        `no checkpoint was written, because worker ${rank} could not be read (${messageOf(error).split('\n')[0]}); an earlier one stays`,
      )
    })
    steps ??= worker?.steps
    if (!worker || worker.steps !== steps)
      throw new CheckpointSkipped(
        `no checkpoint was written, because worker ${rank} is away; an earlier one stays`,
      )
    yield worker
  }
}
