/*
 * Pauses a worker, but only between two rounds. A round is one exchange with the local steps before
 * it; if a worker paused within one, its neighbors would wait for it.
 */

import { stepsPerRound } from '../algorithms/index.ts'
import { yieldToMessages } from '../base/yield.ts'
import { runInterruptibly } from './interruptions.ts'
import { saveForReturn } from './saving.ts'
import { flushStepReports } from './step-reports.ts'
import type { TrainerParts } from './trainer-parts.ts'

export class PauseGate {
  private pauseStep: number | null = null
  private endSleep: (() => void) | null = null

  constructor(private readonly parts: TrainerParts) {}

  setPauseStep(step: number | null): void {
    this.pauseStep = step
    this.wake()
  }

  /** Makes a paused worker check again whether it has to wait. */
  wake(): void {
    this.endSleep?.()
  }

  /**
   * Yields so that incoming messages are handled. Between two rounds, it also waits until a pause
   * ends, and lets `onRoundEnd` save the worker's state.
   */
  async waitForNextStep(): Promise<void> {
    const { options, progress, counters } = this.parts
    await yieldToMessages()
    const isBetweenRounds = progress.step % stepsPerRound(options.config) === 0
    if (!isBetweenRounds) return

    const startedMs = performance.now()
    while (this.mustPause()) {
      const outcome = await runInterruptibly(this.parts, () => this.reportLastSteps())
      // The pause may have ended while the last losses were being read from the GPU.
      if (outcome !== 'interrupted' && this.mustPause()) await this.sleep()
    }
    if (!progress.isStopped) await options.onRoundEnd?.(() => saveForReturn(this.parts))
    counters.otherMs += performance.now() - startedMs
  }

  private mustPause(): boolean {
    const { options, progress } = this.parts
    const hasReachedPause = this.pauseStep !== null && progress.step >= this.pauseStep
    // After workers have come or gone, `settled` is false until all have agreed on the step. That
    // agreement cannot wait for the pause to end, so the worker does not pause before it.
    return hasReachedPause && !progress.isStopped && options.communicator.settled
  }

  /**
   * Reports the pending losses and sketches (small random projections). Where results arrive late,
   * the sketches would cost another read-back, so they are read with the next loss.
   */
  private reportLastSteps(): Promise<void> {
    const { device, losses } = this.parts
    return device.current.runner.stepsAhead > 0 ? losses.report() : flushStepReports(this.parts)
  }

  private sleep(): Promise<void> {
    return new Promise((resolve) => {
      this.endSleep = resolve
      this.parts.options.onPaused?.(this.parts.progress.step)
    })
  }
}
