/*
 * The training loop of one worker. A *step* is one gradient step. A *round* is one exchange with
 * other workers, which an algorithm asks for after every step, or after several local steps.
 *
 * What can interrupt the loop has its own file: pausing.ts, membership.ts for workers that come or
 * go, and interruptions.ts with recoverable-device.ts for a lost GPU.
 */

import { findNextEvaluation, hasQuickEvaluations } from '../settings/rounds.ts'
import { RosterChanged } from './communicator.ts'
import { evaluateWorker } from './evaluate-worker.ts'
import type { JointEvaluation } from './evaluation.ts'
import { runInterruptibly } from './interruptions.ts'
import { settleInRoster } from './membership.ts'
import { isFinalEvaluation } from './metrics.ts'
import { PauseGate } from './pausing.ts'
import { Removal } from './removal.ts'
import { saveWorker } from './saving.ts'
import { beginSnapshotIfDue, recordStep, reportSteps } from './step-reports.ts'
import type { TrainerOptions } from './trainer-options.ts'
import { createTrainerParts, type TrainerParts } from './trainer-parts.ts'
import type { WorkerState } from './worker-state.ts'

export class Trainer {
  private readonly parts: TrainerParts
  private readonly pauseGate: PauseGate
  private readonly removal: Removal

  constructor(private readonly options: TrainerOptions) {
    this.parts = createTrainerParts(options)
    this.pauseGate = new PauseGate(this.parts)
    this.removal = new Removal(this.parts)
  }

  /** Trains to the end of the run. Resolves with false if it was stopped before. */
  async run(): Promise<boolean> {
    const { config, communicator } = this.options
    const { progress, counters, losses } = this.parts
    counters.start()
    while (progress.step < config.steps && !progress.hasReachedTarget) {
      await this.pauseGate.waitForNextStep()
      await this.removal.waitIfDue()
      if (progress.isStopped) {
        await losses.report()
        return false
      }
      // After workers have come or gone, all *settle*: they agree on the step and repair their
      // state.
      const outcome = communicator.settled
        ? await runInterruptibly(this.parts, () => this.trainAndEvaluate())
        : 'interrupted'
      if (outcome === 'interrupted') await settleInRoster(this.parts)
      else if (outcome && progress.hasReachedTarget) return this.reportEnd(outcome)
    }
    await this.removal.waitIfDue()
    return this.finish()
  }

  private async trainAndEvaluate(): Promise<JointEvaluation | null> {
    const { config, evaluatesForFree } = this.options
    const { progress, modelState, contexts } = this.parts
    const { step } = progress
    // Fits the whitening layer before the first step, and calibrates BatchNorm before it freezes.
    await modelState.beforeStep(step, () => contexts.finishPendingMix())
    // The charts begin with the untrained model.
    if (step === 0 && (this.options.evaluatesAtStart || hasQuickEvaluations(config)))
      await evaluateWorker(this.parts)
    await this.trainStep(step)
    if (findNextEvaluation(config, step) !== progress.step) return null
    // To test the averaged model, all must send theirs. `limitsTraffic` skips that if it costs too
    // much.
    const needsAveraged = config.evaluateAveraged === 'always' || config.stopAtTarget
    const evaluation = await evaluateWorker(this.parts, {
      limitsTraffic: !needsAveraged && !evaluatesForFree,
    })
    progress.hasReachedTarget = isFinalEvaluation(
      config,
      progress.step,
      evaluation.scores.averagedAccuracy,
    )
    return evaluation
  }

  /**
   * Takes one step: batch, gradient, update and exchange. Papers order these differently, so the
   * algorithm calls them: `context.gradient` takes the next batch, and `context.mix` or
   * `context.average` is a round.
   */
  private async trainStep(step: number): Promise<void> {
    const { progress, device, modelState, contexts, rounds, clients } = this.parts
    const { algorithm, memory, sketcher } = device.current
    const startedMs = performance.now()
    rounds.resetTimes()
    const context = contexts.create(step)
    const finishSnapshot = beginSnapshotIfDue(this.parts, step)
    let clientResult: { loss: Promise<number> | null } | undefined
    try {
      // In cross-device federated learning, a step is a whole round of simulated clients.
      if (clients) clientResult = await clients.trainRound(step)
      // The sketcher calls `algorithm.step`, and records small random projections for the
      // dashboard.
      else if (sketcher) await sketcher.step(context)
      else await algorithm.step(context)
      await modelState.afterStep(context)
    } catch (error) {
      // The local update is done and only the exchange is missing, so the step counts. A round of
      // simulated clients has changed nothing yet, and is repeated.
      if (error instanceof RosterChanged && !clients) progress.step++
      throw error
    } finally {
      memory.space.endStep()
      this.options.communicator.endStep()
    }
    recordStep(this.parts, { context, startedMs, finishSnapshot, clientResult })
    progress.step++
    await reportSteps(this.parts)
  }

  /** Evaluates the final models together with the other workers, and reports the end. */
  private async finish(): Promise<boolean> {
    const { progress } = this.parts
    while (!progress.isStopped) {
      const evaluation = await runInterruptibly(this.parts, () => evaluateWorker(this.parts))
      if (evaluation !== 'interrupted' && this.reportEnd(evaluation)) return true
      await settleInRoster(this.parts)
    }
    return false
  }

  /** Returns false, and reports nothing, if the evaluation lacks the averaged model. */
  private reportEnd({ averaged }: JointEvaluation): boolean {
    if (averaged) this.parts.reporter.reportFinished(this.steps, averaged.parameters)
    return averaged !== null
  }

  /**
   * Repeats the final evaluation if the roster (the list of workers that train) changes after this
   * worker has finished, because the others may still need its part.
   */
  async repeatFinalEvaluation(): Promise<boolean> {
    await settleInRoster(this.parts)
    return this.finish()
  }

  /** The number of gradient steps so far. */
  get steps(): number {
    return this.parts.progress.step
  }

  /** Pauses at the first end of a round after so many steps. Null lets training run. */
  runUntil(step: number | null): void {
    this.pauseGate.setPauseStep(step)
  }

  /** Wakes a paused worker, because all must settle in a new roster. */
  onRosterChange(): void {
    this.pauseGate.wake()
    this.removal.wake()
  }

  /**
   * Returns the state of this worker. Call it only before or after the run, or during a pause.
   * @param part only one part of the state, which needs less memory (saving.ts)
   */
  save(part?: number): Promise<WorkerState> {
    return saveWorker(this.parts, part)
  }

  /** Ends the run before its next step. */
  stop(): void {
    this.parts.progress.isStopped = true
    this.pauseGate.wake()
    this.removal.wake()
  }

  dispose(): void {
    this.stop()
    this.parts.device.dispose()
  }
}
