/*
 * Reports finished steps. Reading a value back from a GPU stalls it, so a step is first recorded,
 * and reported once its loss has arrived.
 */

import type { StepContext } from '../algorithms/types.ts'
import { logIgnored } from '../base/debug-log.ts'
import type { TrainerParts } from './trainer-parts.ts'

interface FinishedStep {
  context: StepContext
  startedMs: number
  /** With simulated clients: their mean loss, or null if this worker had none. */
  clientResult?: { loss: Promise<number> | null }
}

export function recordStep(
  parts: TrainerParts,
  { context, startedMs, clientResult }: FinishedStep,
): void {
  const { device, losses, reporter, rounds } = parts
  const { step } = context
  const needsSnapshot = device.isSnapshotDue() || losses.isModelCheckDue(step + 1)
  const report = reporter.prepareStepReport(step, rounds.times)
  const afterReport = needsSnapshot ? beginSnapshot(parts, step + 1) : undefined
  let loss = clientResult?.loss ?? null
  if (!clientResult && !context.isIdle) loss = losses.readLastLoss()
  losses.add({ step, startedMs, loss, report, afterReport })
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

/**
 * Begins to read the model back from the device. The returned function waits for the copy, throws
 * if the model has diverged, and otherwise keeps the copy in case the device is lost.
 */
export function beginSnapshot({ device, losses }: TrainerParts, step: number): () => Promise<void> {
  const pendingSnapshot = device.readSnapshot()
  // If the device is lost, the snapshot may fail while nobody awaits it, which must not be an
  // unhandled rejection.
  pendingSnapshot.catch(logIgnored('backend', 'reading a snapshot'))
  return async () => {
    const snapshot = await pendingSnapshot
    losses.checkModel(step, snapshot.parameters, snapshot.state)
    device.keepSnapshot(snapshot)
  }
}
