/*
 * Saves and opens a run that trains in many tabs. To save it, the host (the tab that coordinates
 * the room) collects the state of every worker, and writes them into one file. To open such a file,
 * the tab that continues a worker gets its state from the host. A state travels as a checkpoint
 * file with a single worker. The *roster* lists the tabs that train now.
 */

import { logIgnored, type MetricEvent, type RunConfigInput, sum } from '../../engine/index.ts'
import { MAX_MESSAGE_BYTES, type PeerId, type Room } from '../../p2p/index.ts'
import { concatenateBytes, packWorker, readCheckpoint } from '../checkpoint/checkpoint.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import type { CoordinatorState } from './coordinator-state.ts'
import { type Offer, PartTransfer } from './part-transfer.ts'
import { type RunStatus, readRoomPlan } from './plan.ts'
import { type Run, RunRefused } from './run.ts'

/** A save fails after this time without any progress. It is long enough for the slowest round. */
const SILENCE_TIMEOUT_MS = 180_000

/** @throws RunRefused if the state is too large for a transfer */
async function packState(workerState: SimulatedWorkerState, runId?: string): Promise<Uint8Array> {
  const pieces = await packWorker(workerState, runId)
  const bytes = sum(pieces.map(({ length }) => length))
  if (bytes <= MAX_MESSAGE_BYTES) return concatenateBytes(pieces, bytes)
  throw new RunRefused(
    `A worker takes ${bytes} bytes here; at most ${MAX_MESSAGE_BYTES} can go from tab to tab. Simulated runs and lab run have no such limit.`,
  )
}

/**
 * Returns the name under which states travel now: during a save, and while a run from a checkpoint
 * is prepared. It has the step of the pause, so that no later save gets an earlier state.
 */
function nameStates(run: RunStatus | null): string | null {
  if (run?.saving) return `${run.run} at ${run.until}`
  const awaitsStates = run?.phase === 'preparing' && run.restored
  return awaitsStates && !run.weightsFrom && !run.continued ? run.run : null
}

/** What the relay needs of this tab's `RunCoordinator`. */
interface RunControls {
  getState(): CoordinatorState
  subscribe(listener: () => void): () => void
  pause(): Promise<void>
  resume(): Promise<void>
  setSaving(options: { isSaving: boolean }): void
  startFromCheckpoint(config: RunConfigInput, workerCount: number, events?: MetricEvent[]): void
  restoreOwn(workerState: SimulatedWorkerState): void
  restoreFrom(sender: PeerId, workerState: SimulatedWorkerState): void
  maySendState(): boolean
  onTransferProgress(from: PeerId, stage: string, fraction: number): void
}

export class CheckpointRelay {
  /** On the host: the states that have arrived for the current save. */
  private readonly receivedStates = new Map<PeerId, SimulatedWorkerState>()
  /** Null while the host waits for nothing. */
  private pendingWait: { check(): void; onProgress(): void } | null = null
  private readonly ownStateWaiters: ((workerState: SimulatedWorkerState | null) => void)[] = []
  /** The packed states that other tabs may get from this one, and their name (`nameStates`). */
  private offers: { item: string; statesByTab: Map<PeerId, Uint8Array> } | null = null
  private readonly transfer: PartTransfer

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunControls,
  ) {
    this.transfer = new PartTransfer(room, 'worker', {
      listWanted: () => this.listWantedStates(),
      findOffer: (to, item) => this.findOffer(to, item),
      onProgress: (from, fraction) =>
        room.isHost
          ? this.pendingWait?.onProgress()
          : coordinator.onTransferProgress(from, 'checkpoint', fraction),
      onArrival: (from, bytes) => void this.receiveState(from, bytes),
    })
  }

  /** Called when the room has changed. */
  update(): void {
    if (this.offers?.item !== this.nameCurrentStates()) this.offers = null
    this.transfer.update()
  }

  tick(): void {
    this.transfer.requestIfDue()
  }

  /**
   * On the host: pauses the run, collects the states of all workers, and passes them to
   * `writeFile`.
   */
  async save(writeFile: Parameters<Run['save']>[0]): Promise<void> {
    const { run, pauseAtStep, roster } = this.coordinator.getState()
    const wasRunning = pauseAtStep === null
    if (!this.room.isHost) throw new RunRefused('Only the host of the room can save its run.')
    if (!run || !roster || (run.phase !== 'running' && run.phase !== 'paused'))
      throw new RunRefused('There is no run under way that could be saved.')
    if (run.config.privacy.id !== 'none' && run.workers.length > 1)
      throw new RunRefused(
        'In a run with secure aggregation or differential privacy, each worker’s state stays on its device. Stop the run, and continue it under “Runs”.',
      )
    // A worker's number decides its shard, so a checkpoint cannot skip one.
    const neededCount = Math.max(run.config.workers, roster.members.length)
    if (run.workers.slice(0, neededCount).some(({ lost }) => lost))
      throw new RunRefused('A run cannot be saved while one of its workers is away.')
    if (wasRunning) await this.coordinator.pause()
    try {
      await this.waitFor((phase) => phase === 'paused')
      this.receivedStates.clear()
      this.coordinator.setSaving({ isSaving: true })
      // Other tabs cannot report that their states are too large to send. All states have about the
      // same size, so the host checks its own.
      const { selfId } = this.room
      if (roster.members.length > 1 && roster.members.includes(selfId)) {
        await this.waitFor(() => this.receivedStates.has(selfId))
        await packState(this.receivedStates.get(selfId) as SimulatedWorkerState)
      }
      await this.waitFor(() => roster.members.every((id) => this.receivedStates.has(id)))
      const states = roster.members.flatMap((id) => this.receivedStates.get(id) ?? [])
      if (states.some(({ steps }) => steps !== states[0].steps))
        throw new RunRefused('A worker has just joined. Let the run go on, and save it again.')
      await writeFile(states)
    } finally {
      this.receivedStates.clear()
      this.coordinator.setSaving({ isSaving: false })
      if (wasRunning)
        await this.coordinator.resume().catch(logIgnored('run', 'resuming after a checkpoint'))
    }
  }

  /**
   * On the host: starts a run in which every tab continues one of the workers. @throws RunRefused
   */
  async startFromStates(
    config: RunConfigInput,
    workerStates: readonly SimulatedWorkerState[],
    earlierEvents?: MetricEvent[],
  ): Promise<void> {
    this.coordinator.startFromCheckpoint(config, workerStates.length, earlierEvents)
    const { roster } = this.coordinator.getState()
    for (const [rank, id] of roster?.members.entries() ?? [])
      if (id === this.room.selfId) this.coordinator.restoreOwn(workerStates[rank])
      else await this.offerState(id, workerStates[rank])
  }

  private nameCurrentStates(): string | null {
    return nameStates(readRoomPlan(this.room.getState()).run)
  }

  /** During a save, the host wants every worker's state. Otherwise, a worker wants the host's. */
  private listWantedStates() {
    const state = this.room.getState()
    const { hostId, selfId } = state
    const { run } = readRoomPlan(state)
    const item = nameStates(run)
    if (!run || !item || !hostId) return []
    const { members } = run.roster
    if (this.room.isHost)
      return run.saving ? members.flatMap((from) => (from === selfId ? [] : { from, item })) : []
    return !run.saving && members.includes(selfId) ? [{ from: hostId, item }] : []
  }

  private findOffer(to: PeerId, item: string): Offer | null {
    const bytes = this.offers?.item === item && this.offers.statesByTab.get(to)
    return bytes ? { bytes } : null
  }

  private async receiveState(from: PeerId, message: Uint8Array<ArrayBuffer>): Promise<void> {
    try {
      const { run, workers: workerStates } = await readCheckpoint(new Blob([message]))
      if (run !== this.coordinator.getState().run?.id) return
      if (this.room.isHost) this.addArrivedState(from, workerStates[0])
      else this.coordinator.restoreFrom(from, workerStates[0])
    } catch {
      this.room.banPeer(from, 'it sent a worker that makes no sense')
    }
  }

  /**
   * Resolves with the next state that this tab's own worker reports, or null if it has none. That
   * state goes to the caller, such as the command line, and is not sent to the host.
   */
  waitForOwnState(): Promise<SimulatedWorkerState | null> {
    return new Promise((resolve) => this.ownStateWaiters.push(resolve))
  }

  /** Called with the state of this page's own worker. */
  async onOwnState(workerState: SimulatedWorkerState | null): Promise<void> {
    const { hostId, selfId } = this.room.getState()
    const localWaiter = this.ownStateWaiters.shift()
    if (localWaiter) return localWaiter(workerState)
    if (!workerState || !hostId) return
    if (hostId === selfId) return this.addArrivedState(selfId, workerState)
    if (this.coordinator.maySendState()) await this.offerState(hostId, workerState)
  }

  private addArrivedState(from: PeerId, workerState: SimulatedWorkerState): void {
    this.receivedStates.set(from, workerState)
    this.pendingWait?.check()
  }

  private async offerState(to: PeerId, workerState: SimulatedWorkerState): Promise<void> {
    const item = this.nameCurrentStates()
    if (!item) return
    if (this.offers?.item !== item) this.offers = { item, statesByTab: new Map() }
    const { statesByTab } = this.offers
    statesByTab.set(to, await packState(workerState, this.coordinator.getState().run?.id))
    this.update()
  }

  /**
   * Resolves when the condition holds. Rejects when another run or roster makes that impossible, or
   * after a timeout.
   */
  private waitFor(condition: (phase: 'running' | 'paused') => boolean): Promise<void> {
    const { run, roster } = this.coordinator.getState()
    return new Promise((resolve, reject) => {
      const endWait = (resolveOrReject: () => void) => {
        clearTimeout(timer)
        unsubscribe()
        this.pendingWait = null
        resolveOrReject()
      }
      const refuse = (reason: string) => endWait(() => reject(new RunRefused(reason)))
      const check = () => {
        const { run: currentRun, roster: currentRoster } = this.coordinator.getState()
        const isSameRunAndRoster =
          currentRun?.id === run?.id && currentRoster?.number === roster?.number
        if (
          !isSameRunAndRoster ||
          (currentRun?.phase !== 'running' && currentRun?.phase !== 'paused')
        )
          refuse('The run has changed while it was being saved. Save it again.')
        else if (condition(currentRun.phase)) endWait(resolve)
      }
      let timer: ReturnType<typeof setTimeout> | undefined
      const onProgress = () => {
        clearTimeout(timer)
        timer = setTimeout(
          () => refuse('Not all tabs have sent their worker in time: the run was not saved.'),
          SILENCE_TIMEOUT_MS,
        )
      }
      const unsubscribe = this.coordinator.subscribe(check)
      this.pendingWait = { check, onProgress }
      onProgress()
      check()
    })
  }
}
