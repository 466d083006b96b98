/*
 * Recovers a run that a script drives in browser tabs, after one of the tabs has crashed. The other
 * tabs would train on without the crashed tab's data. Instead, all tabs are opened again. They
 * continue from their common checkpoint in the browser's storage, or else from the checkpoint in
 * the run's folder on disk.
 */

import type { Page } from 'playwright'
import { countWorkers, readSavedWorker, type SavedWorkers } from '../../cluster/index.ts'
import { getDataTraits, type RunConfig } from '../../engine/index.ts'
import type { RecoveryOutcome, RoomListener } from '../runs/room-run.ts'
import { TabsError } from './pages.ts'
import type { RunFollower } from './run-follower.ts'

const MAX_RECOVERIES = 2
/** Without a checkpoint, a run restarts only if that repeats no more than this much training. */
const MAX_REPEATED_TRAINING_MS = 5 * 60_000
const OUT_OF_MEMORY_ADVICE = 'Memory may have run out: take fewer workers or a smaller model.'

interface ReopenableTabs {
  readonly hasCrashedTab: boolean
  /** Returns the new tabs. The first is the host, which coordinates the others. */
  reopen(signal: AbortSignal, count: number): Promise<Page[]>
}

export class CrashRecovery {
  private recoveryCount = 0
  private readonly startedAtMs = performance.now()

  /**
   * @param initialWorkers the workers' states at the start, if the run was resumed or began from a
   * trained model
   */
  constructor(
    private readonly tabs: ReopenableTabs,
    private readonly follower: RunFollower,
    private readonly config: RunConfig,
    private readonly initialWorkers?: SavedWorkers,
  ) {}

  /**
   * Whether a tab has crashed, and the run can recover. Runs with differential privacy or secure
   * aggregation cannot, because they must not send a round twice. Runs on the user's own data
   * cannot, because new tabs would lack that data.
   */
  get shouldRecover(): boolean {
    return (
      this.tabs.hasCrashedTab &&
      this.config.privacy.id === 'none' &&
      !getDataTraits(this.config).isPrivate
    )
  }

  /** @throws TabsError */
  async recover({ signal, loadCheckpoint }: RoomListener): Promise<RecoveryOutcome> {
    this.recoveryCount++
    if (this.recoveryCount > MAX_RECOVERIES)
      throw new TabsError(`a tab crashed ${this.recoveryCount} times. ${OUT_OF_MEMORY_ADVICE}`)
    const elapsedMs = performance.now() - this.startedAtMs
    const workersOnDisk = await loadCheckpoint?.()
    const savedWorkers = workersOnDisk ?? this.initialWorkers
    const workerCount = countWorkers(this.config, savedWorkers)
    const [host] = await this.tabs.reopen(signal, workerCount)
    this.follower.followContinuation(host)
    // The browser's checkpoint is from before any further worker joined.
    const step = await host.evaluate(
      (runId) => (runId ? window.lab.checkpoints.continueRun(runId) : null),
      workerCount > this.config.workers ? null : this.follower.runId,
    )
    if (step !== null) return { type: 'continued', step }
    this.follower.ignoreCurrentRun()
    if (!workersOnDisk && elapsedMs > MAX_REPEATED_TRAINING_MS)
      throw new TabsError(`a tab crashed, and the run has no checkpoint. ${OUT_OF_MEMORY_ADVICE}`)
    const firstWorker = await readSavedWorker(savedWorkers, 0)
    return {
      type: 'restart',
      step: firstWorker?.steps ?? 0,
      saved: savedWorkers,
    }
  }
}
