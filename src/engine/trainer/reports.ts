import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { effectiveClasses, findMainClasses } from '../data/partition.ts'
import { userDataOf } from '../modalities/index.ts'
import { differentialPrivacyOf, dpSgdOf } from '../protection/privacy.ts'
import { hasClients } from '../settings/fields/clients.ts'
import type { JointEvaluation } from './evaluation.ts'
import { shareOfSteps } from './participation.ts'
import { learningRateAt } from './schedule.ts'
import type { StepContexts } from './step-contexts.ts'
import type { Tally } from './tally.ts'
import type { TrainerParts } from './trainer.ts'

/** Creates and sends a worker's metric events. */
export class Reports {
  constructor(
    private readonly parts: Pick<
      TrainerParts,
      'worker' | 'config' | 'batches' | 'classCounts' | 'datasetCopy' | 'communicator' | 'onEvent' | 'onInsight'
    >,
    private readonly tally: Tally,
  ) {}

  /** Prepares the event of a step (0-based) whose loss is not known yet. Call the returned function when it is. */
  step(step: number, { exchangeMs, writeMs, decodeMs, sendMs, waitMs }: StepContexts['times']): (loss: number, stepMs: number) => void {
    const { worker, config, batches, communicator, onEvent } = this.parts
    // A worker that has trained on alone has used more batches than the run has steps.
    const taken = Math.max(step + 1, dpSgdOf(config) ? (batches.taken ?? 0) : 0)
    const { waitedFor } = communicator.roundTimes()
    return (loss, stepMs) =>
      onEvent({
        type: 'step',
        rank: worker,
        step: step + 1,
        epoch: taken / ((dpSgdOf(config) && batches.batchesPerPass) || batches.batchesPerEpoch),
        // The loss is computed from the images that the noise is there to hide.
        loss: differentialPrivacyOf(config) ? Number.NaN : loss / batches.charactersPerLabel,
        learningRate: learningRateAt(config, step, batches.batchesPerEpoch),
        computeMs: stepMs - exchangeMs,
        exchangeMs,
        encodeMs: exchangeMs - sendMs - waitMs,
        decodeMs,
        mixMs: Math.max(0, exchangeMs - writeMs - sendMs - waitMs - decodeMs),
        sendMs,
        waitMs,
        waitedFor,
        waitedForMs: waitedFor === null ? null : (this.tally.waitedForMs().get(waitedFor) ?? 0),
        ...this.sentSoFar(),
        payloadByKind: this.tally.sent().byKind,
        seconds: this.tally.seconds(),
      })
  }

  evaluation(step: number, { scores, predictions, averaged }: JointEvaluation): void {
    const { worker, batches, onEvent, onInsight } = this.parts
    onEvent({
      type: 'evaluation',
      rank: worker,
      step,
      epoch: step / batches.batchesPerEpoch,
      ...scores,
      ...this.sentSoFar(),
      seconds: this.tally.seconds(),
    })
    if (predictions) onInsight?.({ type: 'predictions', rank: worker, step, ...predictions })
    if (averaged) onInsight?.({ type: 'models', rank: worker, step, ...averaged.models })
  }

  /** @param averaged parameters of the averaged model */
  finished(steps: number, averaged: Float32Array): void {
    const { worker, config, batches, classCounts, datasetCopy, communicator, onEvent } = this.parts
    const seconds = this.tally.seconds()
    // Workers divide the clients of a round.
    const share = hasClients(config) ? 1 / communicator.size : shareOfSteps(config, communicator.size, worker)
    onEvent({
      type: 'finished',
      rank: worker,
      steps,
      parameters: averaged.length,
      parametersSha256: bytesToHex(sha256(new Uint8Array(averaged.buffer, averaged.byteOffset, averaged.byteLength))),
      sentBytes: this.tally.sent(),
      serverScalars: this.tally.totals().serverScalars,
      waitedFor: [...this.tally.waitedForMs()].map(([rank, ms]) => ({ rank, ms })).sort((a, b) => b.ms - a.ms),
      ...(classCounts && { effectiveClasses: effectiveClasses(classCounts) }),
      ...(classCounts && !userDataOf(config) && { mainClasses: findMainClasses(classCounts) }),
      ...(datasetCopy && { datasetCopy }),
      imagesPerSecond: (steps * share * batches.imagesPerStep) / (seconds - this.tally.otherMs / 1000),
      seconds,
    })
  }

  private sentSoFar(): { payloadBytes: number; framingBytes: number } {
    const { payload, framing } = this.tally.sent()
    return { payloadBytes: payload, framingBytes: framing }
  }
}
