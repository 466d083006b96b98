/*
 * Saving a run that trains in many tabs brings the state of every worker to the host, which writes
 * them into one file. Opening such a file brings each state to the tab that continues it. On its
 * way, a state is a checkpoint with one worker.
 */

import { logIgnored, type MetricEvent, type RunConfigInput, sum } from '../../engine/index.ts'
import { MAX_MESSAGE_BYTES, type PeerId, type Room } from '../../p2p/index.ts'
import { concatenateBytes, packWorker, readCheckpoint } from '../checkpoint/checkpoint.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import type { CoordinatorState } from './coordinator-state.ts'
import { readRoomPlan } from './plan.ts'
import { type Run, RunRefused } from './run.ts'

/** Time without any progress. It is long enough for the slowest round. */
const TIMEOUT_MS = 180_000

/** @throws RunRefused if a packed worker does not fit into a message */
function checkPackedSize(pieces: Uint8Array[]): number {
  const bytes = sum(pieces.map(({ length }) => length))
  if (bytes <= MAX_MESSAGE_BYTES) return bytes
  throw new RunRefused(
    `A worker takes ${bytes} bytes here; at most ${MAX_MESSAGE_BYTES} can go from tab to tab. Simulated runs and lab run have no such limit.`,
  )
}

/** What the relay needs of this tab's `RunCoordinator`. */
interface RunControls {
  getState(): CoordinatorState
  subscribe(listener: () => void): () => void
  pause(): Promise<void>
  resume(): Promise<void>
  setSaving(order: { isSaving: boolean }): void
  startFromCheckpoint(config: RunConfigInput, workerCount: number, events?: MetricEvent[]): void
  restoreOwn(worker: SimulatedWorkerState): void
  onTransferProgress(from: PeerId, stage: string, fraction: number): void
}

export class CheckpointRelay {
  /** On the host: workers that have arrived for the current save. */
  private readonly arrived = new Map<PeerId, SimulatedWorkerState>()
  /** Null while the host waits for nothing. */
  private waiting: { check(): void; onProgress(): void; refuse(why: string): void } | null = null
  private readonly ownStateWaiters: ((worker: SimulatedWorkerState | null) => void)[] = []

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunControls,
  ) {
    room.setReceiver('worker', {
      allowedBytes: (from) => (this.isAwaited(from) ? MAX_MESSAGE_BYTES : 0),
      onArrival: (from, message) => void this.receiveState(from, message),
      onProgress: (from, fraction) =>
        room.isHost
          ? this.waiting?.onProgress()
          : coordinator.onTransferProgress(from, 'checkpoint', fraction),
      onRefused: (_, reason) =>
        this.waiting?.refuse(
          `The run was not saved: ${reason}. Simulated runs and lab run have no such limit.`,
        ),
    })
  }

  /**
   * On the host: pauses the run, collects the states of all workers, and passes them to `write`.
   */
  async save(write: Parameters<Run['save']>[0]): Promise<void> {
    const { run, until, roster } = this.coordinator.getState()
    if (!this.room.isHost) throw new RunRefused('Only the host of the room can save its run.')
    if (!run || !roster || (run.phase !== 'running' && run.phase !== 'paused'))
      throw new RunRefused('There is no run under way that could be saved.')
    if (run.config.privacy.id !== 'none' && run.workers.length > 1)
      throw new RunRefused(
        'In a run with secure aggregation or differential privacy, each worker’s state stays on its device. Every tab stores its own, and comes back with it after a reload.',
      )
    if (roster.members.length !== run.config.workers || run.workers.some(({ lost }) => lost))
      throw new RunRefused(
        'A run can be saved only with the workers that it began with: some have come or gone since.',
      )
    if (until === null) await this.coordinator.pause()
    try {
      await this.waitFor((phase) => phase === 'paused')
      this.arrived.clear()
      this.coordinator.setSaving({ isSaving: true })
      // Other tabs cannot report that their states are too large to send, so the host checks its
      // own.
      const { selfId } = this.room
      if (roster.members.length > 1 && roster.members.includes(selfId)) {
        await this.waitFor(() => this.arrived.has(selfId))
        checkPackedSize(await packWorker(this.arrived.get(selfId) as SimulatedWorkerState))
      }
      await this.waitFor(() => roster.members.every((id) => this.arrived.has(id)))
      await write(roster.members.flatMap((id) => this.arrived.get(id) ?? []))
    } finally {
      this.arrived.clear()
      this.coordinator.setSaving({ isSaving: false })
      if (until === null)
        await this.coordinator.resume().catch(logIgnored('run', 'resuming after a checkpoint'))
    }
  }

  /**
   * On the host: starts a run in which every tab continues one of the workers. @throws RunRefused
   */
  async startFromStates(
    config: RunConfigInput,
    workers: readonly SimulatedWorkerState[],
    earlierEvents?: MetricEvent[],
  ): Promise<void> {
    this.coordinator.startFromCheckpoint(config, workers.length, earlierEvents)
    const { roster } = this.coordinator.getState()
    for (const [rank, id] of roster?.members.entries() ?? [])
      if (id === this.room.selfId) this.coordinator.restoreOwn(workers[rank])
      else await this.sendState(id, workers[rank])
  }

  /**
   * The host takes one state from each worker of a run that it saves. A worker takes one from the
   * host, to continue from.
   */
  private isAwaited(from: PeerId): boolean {
    const state = this.room.getState()
    const { run } = readRoomPlan(state)
    if (!run) return false
    const { members } = run.roster
    if (this.room.isHost) return run.saving && members.includes(from) && !this.arrived.has(from)
    return (
      from === state.hostId &&
      run.phase === 'preparing' &&
      run.restored &&
      members.includes(state.selfId)
    )
  }

  private async receiveState(from: PeerId, message: ArrayBuffer): Promise<void> {
    try {
      const { run, workers } = await readCheckpoint(new Blob([message]))
      if (run !== this.coordinator.getState().run?.id) return
      if (this.room.isHost) this.addArrivedState(from, workers[0])
      else this.coordinator.restoreOwn(workers[0])
    } catch {
      this.room.banPeer(from, 'it sent a worker that makes no sense')
    }
  }

  /**
   * Resolves with the next state that this page's own worker reports, for a program on this device;
   * null if it has none.
   */
  waitForOwnState(): Promise<SimulatedWorkerState | null> {
    return new Promise((resolve) => this.ownStateWaiters.push(resolve))
  }

  /** Called with the state of this page's own worker. */
  async onOwnState(worker: SimulatedWorkerState | null): Promise<void> {
    const { hostId, selfId } = this.room.getState()
    const localWaiter = this.ownStateWaiters.shift()
    if (localWaiter) return localWaiter(worker)
    if (!worker || !hostId) return
    if (hostId === selfId) return this.addArrivedState(selfId, worker)
    // With secure aggregation or differential privacy, the state stays here even if the host asks.
    const isUnprotected = this.coordinator.getState().run?.config.privacy.id === 'none'
    if (isUnprotected) await this.sendState(hostId, worker)
  }

  private addArrivedState(from: PeerId, worker: SimulatedWorkerState): void {
    this.arrived.set(from, worker)
    this.waiting?.check()
  }

  private async sendState(to: PeerId, worker: SimulatedWorkerState): Promise<void> {
    const { run } = this.coordinator.getState()
    const pieces = await packWorker(worker, run?.id)
    this.room.sendData(to, 'worker', concatenateBytes(pieces, checkPackedSize(pieces)).buffer)
  }

  /**
   * Resolves when the condition holds. Rejects when another run or roster makes that impossible, or
   * after a timeout.
   */
  private waitFor(condition: (phase: 'running' | 'paused') => boolean): Promise<void> {
    const { run, roster } = this.coordinator.getState()
    return new Promise((resolve, reject) => {
      const end = (settle: () => void) => {
        clearTimeout(timer)
        unsubscribe()
        this.waiting = null
        settle()
      }
      const refuse = (why: string) => end(() => reject(new RunRefused(why)))
      const check = () => {
        const { run: now, roster: rosterNow } = this.coordinator.getState()
        const isSame = now?.id === run?.id && rosterNow?.number === roster?.number
        if (!isSame || (now?.phase !== 'running' && now?.phase !== 'paused'))
          refuse('The run has changed while it was being saved. Save it again.')
        else if (condition(now.phase)) end(resolve)
      }
      let timer: ReturnType<typeof setTimeout> | undefined
      const onProgress = () => {
        clearTimeout(timer)
        timer = setTimeout(
          () => refuse('Not all tabs have sent their worker in time: the run was not saved.'),
          TIMEOUT_MS,
        )
      }
      const unsubscribe = this.coordinator.subscribe(check)
      this.waiting = { check, onProgress, refuse }
      onProgress()
      check()
    })
  }
}
