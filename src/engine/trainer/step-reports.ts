/*
 * Reports finished steps. Reading a value back from a GPU stalls it, so a step is first recorded,
 * and reported once its loss has arrived.
 */

import type { StepContext } from '../algorithms/types.ts'
import type { TrainerParts } from './trainer-parts.ts'

interface FinishedStep {
  context: StepContext
  startedMs: number
  /** What `beginSnapshotIfDue` has returned before the step. */
  finishSnapshot?: () => Promise<void>
  /** With simulated clients: their mean loss, or null if this worker had none. */
  clientResult?: { loss: Promise<number> | null }
}

export function recordStep(
  parts: TrainerParts,
  { context, startedMs, finishSnapshot, clientResult }: FinishedStep,
): void {
  const { losses, reporter, rounds } = parts
  const { step } = context
  const report = reporter.prepareStepReport(step, rounds.times)
  let loss = clientResult?.loss ?? null
  if (!clientResult && !context.isIdle) loss = losses.readLastLoss()
  losses.add({ step, startedMs, loss, report, afterReport: finishSnapshot })
}

/** Reports the recorded steps, except the few that a GPU may still be computing. */
export function reportSteps({ losses, device }: TrainerParts): Promise<void> {
  const maxPending = losses.isUpToDate ? 0 : device.current.runner.stepsAhead
  return losses.report(maxPending)
}

/**
 * Waits for the losses and sketches (random projections of the worker's vectors) of all recorded
 * steps, and reports them.
 */
export async function flushStepReports({ losses, device }: TrainerParts): Promise<void> {
  await losses.report()
  await device.current.sketcher?.flush()
}

/** Call this before a step, so that the copy travels with that step's loss. */
export const beginSnapshotIfDue = (parts: TrainerParts, step: number) =>
  parts.device.isSnapshotDue() || parts.losses.isModelCheckDue(step + 1)
    ? beginSnapshot(parts, step)
    : undefined

/**
 * Begins to read the model back from the device. The returned function waits for the copy, throws
 * if the model has diverged, and otherwise keeps the copy in case the device is lost.
 */
export function beginSnapshot({ device, losses }: TrainerParts, step: number): () => Promise<void> {
  const readSnapshot = device.readSnapshotLater()
  return async () => {
    const snapshot = await readSnapshot()
    losses.checkModel(step, snapshot.parameters, snapshot.state)
    device.keepSnapshot(snapshot)
  }
}
