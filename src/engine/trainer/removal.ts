/*
 * The setting `removeWorkerAt`: the last worker leaves at a step that all know. It fails, as a real
 * one would, and the others settle in the next roster (membership.ts). But first all meet, so that
 * no round is under way, and the result does not depend on timing.
 */

import type { RunConfig } from '../settings/fields/index.ts'
import { findRoundEnd } from '../settings/rounds.ts'
import { runInterruptibly } from './interruptions.ts'
import { gatherIntegers, settleInRoster } from './membership.ts'
import type { TrainerParts } from './trainer-parts.ts'

/** Ends the training of the worker that the settings remove. */
export class WorkerRemoved extends Error {}

/** Returns the step after which a worker is removed; infinite if none is. */
export const findRemovalStep = (config: RunConfig): number =>
  config.removeWorkerAt > 0
    ? Math.min(findRoundEnd(config, config.removeWorkerAt), config.steps)
    : Number.POSITIVE_INFINITY

/** Returns how many workers of a simulation finish it, if it ends after so many steps. */
export const countFinishingWorkers = (config: RunConfig, steps: number): number =>
  config.workers - Number(steps >= findRemovalStep(config))

export class Removal {
  /** Whether this worker knows that the current roster lacks the removed one. */
  private isDone = false
  private endWait = () => {}

  constructor(private readonly parts: TrainerParts) {}

  /** Call it for each new roster, since a tab that is reloaded comes back, and for a stop. */
  wake(): void {
    this.isDone = false
    this.endWait()
  }

  /**
   * Resolves when the removed worker is gone, and the others have settled.
   * @throws WorkerRemoved in that worker
   */
  async waitIfDue(): Promise<void> {
    const { options, progress } = this.parts
    const { communicator, config } = options
    while (!this.isDone && !progress.isStopped && progress.step >= findRemovalStep(config)) {
      if (communicator.settled) await runInterruptibly(this.parts, () => this.meet())
      else await settleInRoster(this.parts)
    }
  }

  private async meet(): Promise<void> {
    const { options, progress, contexts, losses } = this.parts
    const { communicator, config, worker } = options
    const mustLeave = worker === config.workers - 1
    await contexts.finishPendingMix()
    await losses.report()
    const [leavingFlags] = await gatherIntegers(communicator, [Number(mustLeave)])
    if (mustLeave) throw new WorkerRemoved(`it leaves after step ${progress.step}, as planned.`)
    if (!communicator.settled || progress.isStopped) return
    if (!leavingFlags.includes(1)) this.isDone = true
    else
      await new Promise<void>((resolve) => {
        this.endWait = resolve
      })
  }
}
