/*
 * Follows a run in a room that this process has opened, and takes its checkpoints. A room is a
 * group of browser tabs, or of workers without a browser, that train together.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import {
  countWorkers,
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
  type RunConfig,
} from '../../engine/index.ts'
import type { EvaluationReporter } from '../../library/index.ts'
import type { RunRecorder } from './results.ts'
import {
  collectWorkerStates,
  findMemberWithWorker,
  type RoomWorkers,
  readRemainingStates,
} from './room-states.ts'

const POLL_MS = 250
/**
 * A checkpoint pauses all workers. The next one comes after 100 times as long as the last one took,
 * within these limits.
 */
const CHECKPOINT_INTERVAL = { minMs: 30_000, maxMs: 900_000, costFactor: 100 }
/** How long workers may take to finish their round after an interrupt. */
const PAUSE_TIMEOUT_MS = 60_000

type RunCommand = 'pause' | 'resume' | 'stop'

interface RunSnapshot {
  id: string
  phase: string
  backends: (BackendChoice | null)[]
  /** The number of workers that train now, including those that have joined. */
  workers: number
  /** The steps of the slowest of these. */
  step?: number
  events: MetricEvent[]
}

/** How a run goes on after a crash, and from which step. */
export type RecoveryOutcome =
  /** The room has continued it from a checkpoint of its own. */
  | { type: 'continued'; step: number }
  /** It must be started again, from these workers or else from its seed. */
  | { type: 'restart'; step: number; saved?: SavedWorkers }

/** The controls of a room that this process has opened. */
export interface RoomController extends RoomWorkers {
  /** With saved workers, each worker then waits to be given its state. */
  start(savedWorkers?: SavedWorkers): unknown
  /**
   * Returns the run once it exists, with the metrics since the last call. Throws if it has failed.
   */
  poll(): Promise<RunSnapshot | null>
  sendCommand(command: RunCommand): Promise<unknown>
  /** Trains on, and pauses before this step. Only tabs have it. */
  runUntil?(step: number): Promise<unknown>
  /** After a crash, opens the room again. Null if nothing has crashed. */
  recoverIfCrashed?(): Promise<RecoveryOutcome | null>
}

export type RoomListener = Pick<RunRecorder, 'onEvent' | 'signal'> &
  Partial<RunRecorder> & { onRecovery?(note: string): void; evaluations?: EvaluationReporter }

/** The state of this process's checkpointing. */
type CheckpointState =
  | { name: 'training'; saveAtMs: number }
  /** The process has asked the room for a pause, in which it takes a checkpoint. */
  | { name: 'pausing'; sinceMs: number }
  | { name: 'stopping' }

/**
 * Resolves when the run has ended. The signal stops it, after a last checkpoint if the listener
 * takes any.
 */
export async function runInRoom(
  room: RoomController,
  config: RunConfig,
  listener: RoomListener,
  savedWorkers?: SavedWorkers,
): Promise<RunSummary> {
  const recoveryNotes: string[] = []
  let restoreReadyWorkers = createWorkerRestorer(room, config, savedWorkers)
  const forwardEvents = createEventForwarder(config, listener)
  let checkpointState: CheckpointState = {
    name: 'training',
    saveAtMs: performance.now() + CHECKPOINT_INTERVAL.minMs,
  }
  const hook = listener.evaluations?.hasHook ? listener.evaluations : null
  const runToNextEvaluation = () => {
    const step = hook?.nextPause
    return step ? room.runUntil?.(step) : undefined
  }
  await room.start(savedWorkers)
  await runToNextEvaluation()
  for (; ; await sleep(POLL_MS)) {
    const recovery = await room.recoverIfCrashed?.()
    if (recovery) {
      const restartPoint =
        recovery.step === 0 ? 'its start' : `its checkpoint at step ${recovery.step}`
      const note = `A tab crashed. All tabs were opened again, and the run went on from ${restartPoint}.`
      recoveryNotes.push(note)
      listener.onRecovery?.(note)
      checkpointState = {
        name: 'training',
        saveAtMs: performance.now() + CHECKPOINT_INTERVAL.minMs,
      }
    }
    if (recovery?.type === 'restart') {
      restoreReadyWorkers = createWorkerRestorer(room, config, recovery.saved)
      await room.start(recovery.saved)
    }
    if (recovery) await runToNextEvaluation()
    const run = await room.poll()
    if (!run) continue
    await restoreReadyWorkers()
    const summary = forwardEvents(run)
    const isPausedForHook =
      run.phase === 'paused' && (run.step ?? 0) >= (hook?.nextPause ?? Number.POSITIVE_INFINITY)
    if (hook && (isPausedForHook || run.phase === 'finished'))
      await hook.inspect(await readRemainingStates(room, run.backends.length))
    if (run.phase === 'finished' || run.phase === 'stopped') listener.evaluations?.end()
    const saveCheckpoint =
      listener.onSave &&
      (async () => listener.onSave?.(collectWorkerStates(room, config, run.workers)))
    if (run.phase === 'finished' && listener.savesEnd) await saveCheckpoint?.()
    if (summary && (run.phase === 'finished' || run.phase === 'stopped')) {
      const result = summary.build(run.phase)
      return { ...result, warnings: [...(result.warnings ?? []), ...recoveryNotes] }
    }
    const [nextState, command] = await advanceCheckpointState(
      checkpointState,
      run.phase,
      listener.signal.aborted,
      saveCheckpoint,
    )
    checkpointState = nextState
    // The run may have ended since the last poll.
    const isResuming = command === 'resume' || (isPausedForHook && !command)
    const steering = isResuming
      ? (runToNextEvaluation() ?? room.sendCommand('resume'))
      : command && room.sendCommand(command)
    await steering?.catch(logIgnored('run', 'steering the run'))
  }
}

/** Takes a checkpoint if one is due. Returns the next state, and a command for the room, if any. */
export async function advanceCheckpointState(
  state: CheckpointState,
  phase: string,
  isInterrupted: boolean,
  saveCheckpoint?: () => Promise<unknown>,
): Promise<[CheckpointState, RunCommand?]> {
  const stopTransition: [CheckpointState, RunCommand] = [{ name: 'stopping' }, 'stop']
  const nowMs = performance.now()
  if (state.name === 'stopping') return [state]
  if (!saveCheckpoint || phase === 'preparing') return isInterrupted ? stopTransition : [state]
  // A pause that somebody else has asked for leads to a checkpoint only if this process is
  // interrupted.
  if (phase === 'paused' && (state.name === 'pausing' || isInterrupted)) {
    await saveCheckpoint()
    const { minMs, maxMs, costFactor } = CHECKPOINT_INTERVAL
    const costMs = performance.now() - nowMs + POLL_MS
    const intervalMs = Math.min(maxMs, Math.max(minMs, costFactor * costMs))
    return isInterrupted
      ? stopTransition
      : [{ name: 'training', saveAtMs: performance.now() + intervalMs }, 'resume']
  }
  if (state.name === 'pausing')
    return isInterrupted && nowMs - state.sinceMs > PAUSE_TIMEOUT_MS ? stopTransition : [state]
  return phase === 'running' && (isInterrupted || nowMs > state.saveAtMs)
    ? [{ name: 'pausing', sinceMs: nowMs }, 'pause']
    : [state]
}

/**
 * Returns a function that sends the saved states, in order, to the workers that are ready for them
 * so far.
 */
function createWorkerRestorer(
  room: RoomController,
  config: RunConfig,
  savedWorkers?: SavedWorkers,
): () => Promise<void> {
  const workerCount = savedWorkers ? countWorkers(config, savedWorkers) : 0
  let nextRank = 0
  return async () => {
    for (; nextRank < workerCount; nextRank++) {
      const member = await findMemberWithWorker(room, nextRank)
      if (!member) return
      await member.restoreOwn(
        (await readSavedWorker(savedWorkers, nextRank)) as SimulatedWorkerState,
      )
    }
  }
}

/**
 * Returns a function that passes on the events of each poll. It buffers them until the run has
 * begun and has a summary.
 */
function createEventForwarder(
  config: RunConfig,
  listener: RoomListener,
): (run: RunSnapshot) => RunningSummary | null {
  let summary: RunningSummary | null = null
  const bufferedEvents: MetricEvent[][] = []
  return ({ id, phase, backends, events }) => {
    if (phase !== 'preparing' && !summary) {
      summary = new RunningSummary({ run: id, config, backends, simulated: false })
      listener.onBegin?.(summary)
    }
    bufferedEvents.push(events)
    if (!summary) return null
    // Workers may join during the run.
    summary.facts.backends = backends
    for (const event of bufferedEvents.splice(0).flat()) {
      summary.add(event)
      listener.onEvent(event)
    }
    return summary
  }
}
