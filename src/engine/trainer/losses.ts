/* A GPU reports the loss of a step late, so training goes on meanwhile. */

import { logIgnored } from '../base/debug-log.ts'

/** A gradient step whose loss is not reported yet, because a GPU may still be computing it. */
interface UnreportedStep {
  /** null for a step in which the worker was idle */
  loss: Promise<number> | null
  /** counted from 0 */
  step: number
  startedMs: number
  report(loss: number, stepMs: number): void
  /** takes what else was read back with the loss */
  afterwards?(): Promise<void>
}

interface Source {
  /** the loss of the last gradient */
  readLoss(): Promise<number>
  /**
   * the error to throw for a loss that is not finite, or without `loss` for a model with such
   * values
   */
  createDivergenceError(step: number, loss?: number): Error
}

/**
 * A model is checked at least this often. Where none is sent, it must be read for that, which takes
 * a GPU about as long as a step.
 */
const STEPS_BETWEEN_CHECKS = 100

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
  private reportedMs = Number.NEGATIVE_INFINITY
  /** loss of the last gradient; null: nobody has asked for it */
  private last: Promise<number> | null = null
  private isLastKnown = true
  private checkedStep = 0

  constructor(private readonly source: Source) {}

  get isUpToDate(): boolean {
    return this.isLastKnown
  }

  /** To be called after each new gradient, whose loss is not known yet. */
  onNewGradient(): void {
    this.last = null
    this.isLastKnown = false
  }

  /**
   * Returns the loss of the last gradient. Ask as late as possible: it makes a GPU start with
   * everything recorded so far.
   */
  readLastLoss(): Promise<number> {
    this.last ??= this.source.readLoss()
    // If the device is lost, nobody may be waiting for this promise, and its rejection must not
    // count as unhandled.
    this.last.catch(logIgnored('backend', 'reading a loss'))
    return this.last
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
      const [{ loss, step, startedMs, report, afterwards }] = this.unreported
      const value = loss ? await this.requireFinite(loss, step) : Number.NaN
      // A GPU computes steps one after the other, so each takes from the previous loss to its own.
      report(value, performance.now() - Math.max(startedMs, this.reportedMs))
      this.unreported.shift()
      this.reportedMs = performance.now()
      await afterwards?.()
    }
  }

  /** Reports all losses, and also waits for the loss of the current step. */
  async waitForAll(step: number): Promise<void> {
    await this.report()
    if (!this.isLastKnown) await this.requireFinite(this.readLastLoss(), step)
    this.isLastKnown = true
  }

  /** Returns true once whenever the model has not been checked for a while. */
  isCheckDue(step: number): boolean {
    if (step - this.checkedStep < STEPS_BETWEEN_CHECKS) return false
    this.checkedStep = step
    return true
  }

  /** Throws if the model, or its state, has a value that is not finite. */
  checkModel(step: number, parameters: Float32Array, state: Float32Array | null = null): void {
    if (!areFinite(parameters) || (state && !areFinite(state)))
      throw this.source.createDivergenceError(step)
    this.checkedStep = step
  }

  /** Leaves the last gradient's loss unchecked, so that it cannot end the run. */
  skipLastCheck(): void {
    this.isLastKnown = true
  }

  /** Forgets all steps without a loss, because their device is lost. */
  discardPending(): void {
    this.unreported.length = 0
    this.isLastKnown = true
  }

  private async requireFinite(loss: Promise<number>, step: number): Promise<number> {
    const value = await loss
    if (!Number.isFinite(value)) throw this.source.createDivergenceError(step, value)
    return value
  }
}

/** Adds up v - v, which is 0 or NaN. Four sums side by side do not wait for each other. */
function areFinite(values: Float32Array): boolean {
  let a = 0
  let b = 0
  let c = 0
  let d = 0
  const whole = values.length - (values.length % 4)
  for (let k = 0; k < whole; k += 4) {
    a += values[k] - values[k]
    b += values[k + 1] - values[k + 1]
    c += values[k + 2] - values[k + 2]
    d += values[k + 3] - values[k + 3]
  }
  for (let k = whole; k < values.length; k++) a += values[k] - values[k]
  return a + b + c + d === 0
}
