import { REPEATED_LOSS_MS } from '../backends/gpu.ts'
import { LabError } from '../base/errors.ts'
import type { Vector } from '../base/vector.ts'
import type { DeviceObjects, Recovery } from './device-objects.ts'
import { SNAPSHOT_INTERVAL_MS, type Snapshot } from './worker-state.ts'

/**
 * The part of a worker that lives on a device. If the device is lost, the worker continues on
 * another one, from the last copy of its model on the host.
 */
export class RecoverableDevice {
  /** the vector that gradients are written to */
  gradient: Vector
  private lostMs = Number.NEGATIVE_INFINITY
  /** the last copy; null: the model is still the initial one */
  private snapshot: Snapshot | null = null
  private snapshotMs = Number.NEGATIVE_INFINITY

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

  /** Returns true once whenever SNAPSHOT_INTERVAL_MS have passed without a copy of the model. */
  isSnapshotDue(): boolean {
    if (!this.recovery || performance.now() - this.snapshotMs < SNAPSHOT_INTERVAL_MS) return false
    this.snapshotMs = performance.now()
    return true
  }

  /** Copies the model and its state to the host. */
  async readSnapshot(): Promise<Snapshot> {
    const { algorithm, runner } = this.device
    const [parameters, state] = await Promise.all([
      algorithm.model.read(),
      runner.state?.read() ?? null,
    ])
    return { parameters, state }
  }

  keepSnapshot(snapshot: Snapshot): void {
    if (!this.recovery) return
    this.snapshot = snapshot
    this.snapshotMs = performance.now()
  }

  /**
   * Continues on another device. Momentum, residuals and the like are lost with the old one, so the
   * worker starts again from its model, like one that has just joined.
   */
  async replace(cause: unknown): Promise<void> {
    const reason = cause instanceof Error ? cause.message : String(cause)
    const now = performance.now()
    if (!this.recovery) throw cause
    if (now - this.lostMs < REPEATED_LOSS_MS && !this.recovery.fallsBack)
      throw new LabError(
        'backend',
        `${reason}. Device lost twice within a minute: start again with another backend, such as simd, which uses the CPU`,
        { cause },
      )
    this.lostMs = now
    const { start, replace } = this.recovery
    this.moveTo(await replace(this.snapshot ?? start, reason))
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
