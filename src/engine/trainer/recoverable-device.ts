import { REPEATED_LOSS_MS } from '../backends/gpu.ts'
import { LabError } from '../base/errors.ts'
import type { Vector } from '../base/vector.ts'
import type { DeviceObjects, Recovery } from './device-objects.ts'
import { SNAPSHOT_INTERVAL_MS, type Snapshot } from './worker-state.ts'

/**
 * The part of a worker that lives on a device, such as a GPU. If the device is lost, the worker
 * continues on another one from the last *snapshot*, a copy of its model in main memory.
 */
export class RecoverableDevice {
  /** the vector that gradients are written to */
  gradient: Vector
  private lostAtMs = Number.NEGATIVE_INFINITY
  /** The last snapshot. Null while the model is still the initial one. */
  private snapshot: Snapshot | null = null
  private snapshotAtMs = Number.NEGATIVE_INFINITY

  /** @param recovery null if the device cannot be lost */
  constructor(
    private device: DeviceObjects,
    private readonly recovery: Recovery | null,
  ) {
    this.gradient = device.runner.space.zeros()
  }

  get current(): DeviceObjects {
    return this.device
  }

  get isLost(): boolean {
    return this.recovery !== null && !this.device.usable()
  }

  /**
   * Returns true if the last snapshot is older than SNAPSHOT_INTERVAL_MS, and then restarts that
   * interval.
   */
  isSnapshotDue(): boolean {
    if (!this.recovery || performance.now() - this.snapshotAtMs < SNAPSHOT_INTERVAL_MS) return false
    this.snapshotAtMs = performance.now()
    return true
  }

  /** Copies the model's parameters and its state, such as BatchNorm statistics, to main memory. */
  readSnapshot(): Promise<Snapshot> {
    return this.readSnapshotLater()()
  }

  /** Like `readSnapshot`, but a GPU sends the copy along with its next read-back. */
  readSnapshotLater(): () => Promise<Snapshot> {
    const { algorithm, runner } = this.device
    const [readModel, readState] = [algorithm.model.readLater(), runner.state?.readLater()]
    return async () => ({ parameters: await readModel(), state: (await readState?.()) ?? null })
  }

  keepSnapshot(snapshot: Snapshot): void {
    if (!this.recovery) return
    this.snapshot = snapshot
    this.snapshotAtMs = performance.now()
  }

  /**
   * Continues on another device. Momentum, residuals and the like are lost with the old one, so the
   * worker starts again from its model, like one that has just joined.
   */
  async replace(cause: unknown): Promise<void> {
    const reason = cause instanceof Error ? cause.message : String(cause)
    const now = performance.now()
    if (!this.recovery) throw cause
    if (now - this.lostAtMs < REPEATED_LOSS_MS && !this.recovery.fallsBackToCpu)
      throw new LabError(
        'backend',
        `${reason}. Device lost twice within a minute: start again with another backend, such as simd, which uses the CPU`,
        { cause },
      )
    this.lostAtMs = now
    const { start: initialModel, replace } = this.recovery
    this.moveTo(await replace(this.snapshot ?? initialModel, reason))
  }

  moveTo(device: DeviceObjects): void {
    this.dispose()
    this.device = device
    this.gradient = device.runner.space.zeros()
  }

  dispose(): void {
    const { memory, runner, sketcher } = this.device
    sketcher?.dispose()
    memory.dispose()
    this.gradient.dispose()
    runner.dispose()
  }
}
