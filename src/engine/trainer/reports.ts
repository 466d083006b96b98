/*
 * Turns a worker's steps, evaluations and final result into metric events (events.ts). Predictions
 * and models are too large for events, and go to the worker's own page through `onInsight`.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { computeEffectiveClasses, findMainClasses } from '../data/partition.ts'
import { getDataTraits } from '../modalities/data-traits.ts'
import { findDifferentialPrivacy, findDpSgd } from '../protection/privacy.ts'
import { usesClientSampling } from '../settings/fields/clients.ts'
import type { Counters } from './counters.ts'
import type { JointEvaluation } from './evaluation.ts'
import { computeActiveShare } from './participation.ts'
import type { RoundRunner } from './round-runner.ts'
import { computeLearningRate } from './schedule.ts'
import type { TrainerOptions } from './trainer-options.ts'

/** Creates and sends a worker's metric events. */
export class MetricReporter {
  constructor(
    private readonly options: Pick<
      TrainerOptions,
      | 'worker'
      | 'config'
      | 'batches'
      | 'classCounts'
      | 'datasetCopy'
      | 'communicator'
      | 'evaluatesForFree'
      | 'onEvent'
      | 'onInsight'
    >,
    private readonly counters: Counters,
  ) {}

  /**
   * Prepares the event of a step (0-based) whose loss is not known yet. Call the returned function
   * when it is.
   */
  prepareStepReport(
    step: number,
    { exchangeMs, writeMs, decodeMs, sendMs, waitMs }: RoundRunner['times'],
  ): (loss: number, stepMs: number) => void {
    const { worker, config, batches, datasetCopy, communicator, onEvent } = this.options
    // With DP-SGD, the privacy budget is computed from `epoch`, so it must count every batch. A
    // worker that was cut off and trained on alone has used more batches than the run has steps.
    const batchesUsed = Math.max(step + 1, findDpSgd(config) ? (batches.takenCount ?? 0) : 0)
    // `waitedFor` is the rank of the worker whose message ended the last wait, or null.
    const { waitedFor } = communicator.roundTimes()
    return (loss, stepMs) =>
      onEvent({
        type: 'step',
        rank: worker,
        step: step + 1,
        epoch: batchesUsed / batches.batchesPerEpoch,
        // Differential privacy hides the loss, which depends on the protected examples. For text,
        // the loss is per character.
        loss: findDifferentialPrivacy(config) ? Number.NaN : loss / batches.charactersPerLabel,
        learningRate: computeLearningRate(config, step, batches.batchesPerEpoch),
        computeMs: stepMs - exchangeMs,
        exchangeMs,
        encodeMs: exchangeMs - sendMs - waitMs,
        decodeMs,
        mixMs: Math.max(0, exchangeMs - writeMs - sendMs - waitMs - decodeMs),
        sendMs,
        waitMs,
        waitedFor,
        waitedForMs: waitedFor === null ? null : (this.counters.waitedForMs().get(waitedFor) ?? 0),
        ...this.readSentBytes(),
        payloadByKind: this.counters.sent().byKind,
        ...(step === 0 && datasetCopy && { datasetCopy }),
        seconds: this.counters.seconds(),
      })
  }

  reportEvaluation(step: number, { scores, predictions, averaged }: JointEvaluation): void {
    const { worker, batches, onEvent, onInsight } = this.options
    onEvent({
      type: 'evaluation',
      rank: worker,
      step,
      epoch: step / batches.batchesPerEpoch,
      ...scores,
      ...this.readSentBytes(),
      seconds: this.counters.seconds(),
    })
    if (predictions) onInsight?.({ type: 'predictions', rank: worker, step, ...predictions })
    if (averaged) onInsight?.({ type: 'models', rank: worker, step, ...averaged.models })
  }

  reportFinished(steps: number, averagedParameters: Float32Array): void {
    const { worker, config, batches, classCounts, datasetCopy, communicator, onEvent } =
      this.options
    const seconds = this.counters.seconds()
    // The share of a step's images that this worker has processed. Simulated clients are divided
    // evenly among the workers.
    const activeShare = usesClientSampling(config)
      ? 1 / communicator.size
      : computeActiveShare(config, communicator.size, worker)
    onEvent({
      type: 'finished',
      rank: worker,
      steps,
      parameters: averagedParameters.length,
      parametersSha256: bytesToHex(
        sha256(
          new Uint8Array(
            averagedParameters.buffer,
            averagedParameters.byteOffset,
            averagedParameters.byteLength,
          ),
        ),
      ),
      sentBytes: { ...this.counters.sent(), ...(this.options.evaluatesForFree && { control: 0 }) },
      serverScalars: this.counters.totals().serverScalars,
      waitedFor: [...this.counters.waitedForMs()]
        .map(([rank, ms]) => ({ rank, ms }))
        .sort((a, b) => b.ms - a.ms),
      ...(classCounts && { effectiveClasses: computeEffectiveClasses(classCounts) }),
      ...(classCounts &&
        !getDataTraits(config).isPrivate && { mainClasses: findMainClasses(classCounts) }),
      ...(datasetCopy && { datasetCopy }),
      /** `otherMs` is the time spent in pauses and evaluations. */
      imagesPerSecond:
        (steps * activeShare * batches.imagesPerStep) / (seconds - this.counters.otherMs / 1000),
      seconds,
    })
  }

  private readSentBytes(): { payloadBytes: number; framingBytes: number } {
    const { payload, framing } = this.counters.sent()
    return { payloadBytes: payload, framingBytes: framing }
  }
}
