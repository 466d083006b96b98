/*
 * Collects the losses of a worker's steps, and detects divergence. A GPU reports the loss of a step
 * late, so training goes on meanwhile.
 */

import { logIgnored } from '../base/debug-log.ts'

/** A gradient step whose loss is not reported yet, because a GPU may still be computing it. */
interface UnreportedStep {
  /** null for a step in which the worker was idle */
  loss: Promise<number> | null
  /** counted from 0 */
  step: number
  startedMs: number
  report(loss: number, stepMs: number): void
  /** Handles other values that were read back together with the loss. */
  afterReport?(): Promise<void>
}

/** The training losses of several steps. */
export interface LossTotal {
  sum: number
  count: number
}

interface LossSource {
  /** the loss of the last gradient */
  readLoss(): Promise<number>
  /**
   * Creates the error for a loss that is not finite. Without `loss`, the error says that the
   * model's values are not finite.
   */
  createDivergenceError(step: number, loss?: number): Error
}

/**
 * The model is checked for NaN and infinity at least this often. A model that is not being sent
 * must be read back just for the check, which takes a GPU about as long as a step.
 */
const STEPS_BETWEEN_MODEL_CHECKS = 100

/**
 * The losses of a worker's steps. Between two rounds, a GPU gets several steps before anybody waits
 * for the first loss, so that it never runs out of work. Before vectors are sent, all losses are
 * known, so that a diverged model is never sent.
 *
 * A loss does not always show that a model has diverged: on a GPU and in WebAssembly, the larger of
 * 0 and NaN is 0, so what a ReLU passes on is finite again. That is why the model itself is checked
 * too: before it is sent, before it is evaluated, and now and then.
 */
export class PendingLosses {
  /** steps whose loss is not reported yet, oldest first */
  private readonly unreported: UnreportedStep[] = []
  private lastReportMs = Number.NEGATIVE_INFINITY
  /** loss of the last gradient; null: nobody has asked for it */
  private lastLoss: Promise<number> | null = null
  private isLastLossChecked = true
  private lastModelCheckStep = 0
  private total: LossTotal = { sum: 0, count: 0 }

  constructor(private readonly source: LossSource) {}

  /** Whether the last gradient's loss needs no further check. */
  get isUpToDate(): boolean {
    return this.isLastLossChecked
  }

  /** To be called after each new gradient, whose loss is not known yet. */
  onNewGradient(): void {
    this.lastLoss = null
    this.isLastLossChecked = false
  }

  /**
   * Returns the loss of the last gradient. Ask as late as possible: it makes a GPU start with
   * everything recorded so far.
   */
  readLastLoss(): Promise<number> {
    this.lastLoss ??= this.source.readLoss()
    // If the device is lost, nobody may be waiting for this promise, and its rejection must not
    // count as unhandled.
    this.lastLoss.catch(logIgnored('backend', 'reading a loss'))
    return this.lastLoss
  }

  /**
   * Adds a finished step; `report` is called when its loss is known, or with NaN if there is none
   * because the worker was idle.
   */
  add(step: UnreportedStep): void {
    this.unreported.push(step)
  }

  /**
   * Reports losses until at most `maxPending` steps are without one. Throws if training has
   * diverged.
   */
  async report(maxPending = 0): Promise<void> {
    while (this.unreported.length > maxPending) {
      const [{ loss, step, startedMs, report, afterReport }] = this.unreported
      const value = loss ? await this.requireFinite(loss, step) : Number.NaN
      // A GPU computes steps one after the other, so a step's time begins when the previous loss
      // has arrived.
      report(value, performance.now() - Math.max(startedMs, this.lastReportMs))
      if (loss) this.total = { sum: this.total.sum + value, count: this.total.count + 1 }
      this.unreported.shift()
      this.lastReportMs = performance.now()
      await afterReport?.()
    }
  }

  /** Returns the total of the losses that were reported since the last call. */
  takeTotal(): LossTotal {
    const { total } = this
    this.total = { sum: 0, count: 0 }
    return total
  }

  /** Reports all losses, and also waits for the loss of the current step. */
  async waitForAll(step: number): Promise<void> {
    await this.report()
    if (!this.isLastLossChecked) await this.requireFinite(this.readLastLoss(), step)
    this.isLastLossChecked = true
  }

  /** Returns true if the model has not been checked for a while, and then restarts the count. */
  isModelCheckDue(step: number): boolean {
    if (step - this.lastModelCheckStep < STEPS_BETWEEN_MODEL_CHECKS) return false
    this.lastModelCheckStep = step
    return true
  }

  /** Throws if the model, or its state, has a value that is not finite. */
  checkModel(step: number, parameters: Float32Array, state: Float32Array | null = null): void {
    if (!areFinite(parameters) || (state && !areFinite(state)))
      throw this.source.createDivergenceError(step)
    this.lastModelCheckStep = step
  }

  /** Leaves the last gradient's loss unchecked, so that it cannot end the run. */
  skipLastCheck(): void {
    this.isLastLossChecked = true
  }

  /** Forgets all steps without a loss, because their device is lost. */
  discardPending(): void {
    this.unreported.length = 0
    this.isLastLossChecked = true
  }

  private async requireFinite(loss: Promise<number>, step: number): Promise<number> {
    const value = await loss
    if (!Number.isFinite(value)) throw this.source.createDivergenceError(step, value)
    return value
  }
}

/**
 * Adds up v - v, which is 0 for a finite v and NaN otherwise. Four independent sums let the CPU
 * work on them in parallel.
 */
function areFinite(values: Float32Array): boolean {
  let a = 0
  let b = 0
  let c = 0
  let d = 0
  const unrolledLength = values.length - (values.length % 4)
  for (let k = 0; k < unrolledLength; k += 4) {
    a += values[k] - values[k]
    b += values[k + 1] - values[k + 1]
    c += values[k + 2] - values[k + 2]
    d += values[k + 3] - values[k + 3]
  }
  for (let k = unrolledLength; k < values.length; k++) a += values[k] - values[k]
  return a + b + c + d === 0
}
