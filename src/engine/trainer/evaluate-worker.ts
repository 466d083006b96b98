/* Chooses what the evaluation after the current step includes, runs it, and reports its scores. */

import type { Vector } from '../base/vector.ts'
import { findDifferentialPrivacy, hasSecureAggregation } from '../protection/privacy.ts'
import { getQuickEvaluationSizes } from '../settings/rounds.ts'
import type { SentBytes } from './communicator.ts'
import type { JointEvaluation } from './evaluation.ts'
import { createFineTuning } from './fine-tuning.ts'
import { isFrozenAt } from './model-state.ts'
import { beginSnapshot, flushStepReports } from './step-reports.ts'
import type { TrainerParts } from './trainer-parts.ts'

/**
 * Evaluates the local and the averaged model. All workers must call this after the same step.
 * @param limitsTraffic skips the averaged model if sending the models would cost too many bytes,
 * compared with training
 */
export async function evaluateWorker(
  parts: TrainerParts,
  { limitsTraffic = false } = {},
): Promise<JointEvaluation> {
  const { options, progress, contexts, counters, modelState, reporter } = parts
  const { step } = progress
  const sentBytes = limitsTraffic ? counters.sent() : null
  await flushStepReports(parts)
  // A gossip exchange may still be under way.
  await contexts.finishPendingMix()

  const startedMs = performance.now()
  // Reads the model back, which throws if it has diverged.
  const finishSnapshot = beginSnapshot(parts, step)
  await finishSnapshot()
  const evaluation = await runEvaluator(parts, sentBytes)
  // BatchNorm's statistics may differ between workers until all have frozen the same ones.
  const mustStatisticsAgree =
    modelState.freezesCommonStatistics && isFrozenAt(options.config, step - 1)
  // `stateError` measures how far the workers' statistics differ.
  if (!mustStatisticsAgree) evaluation.scores.stateError = null
  reporter.reportEvaluation(step, evaluation)
  counters.otherMs += performance.now() - startedMs
  return evaluation
}

function runEvaluator(
  { options, progress, device, modelState, losses }: TrainerParts,
  sentBytes: SentBytes | null,
): Promise<JointEvaluation> {
  const { config, communicator } = options
  const { algorithm, evaluator } = device.current
  // A quick evaluation tests on fewer examples, so that the charts can begin early.
  const quickSizes = getQuickEvaluationSizes(config, progress.step)
  const calibrateBatchNorm = modelState.findCalibration(progress.step)
  const calibrate =
    calibrateBatchNorm &&
    ((model: Vector) => calibrateBatchNorm(model, { maxExamples: quickSizes?.calibrationImages }))
  const takeLossTotal = () => {
    const { sum, count } = losses.takeTotal()
    return { sum: sum / options.batches.charactersPerLabel, count }
  }
  const masksLoss = hasSecureAggregation(config) && !findDifferentialPrivacy(config)
  const takeTrainingLoss = masksLoss ? takeLossTotal : undefined
  if (quickSizes) {
    // In gradient tracking, an evaluation also averages the `correction` vectors to check that they
    // sum to zero. That would double the bytes of a quick evaluation, so it is left out.
    const withoutTrackerCheck = { ...algorithm, correction: undefined }
    // Models can be sent as float16, except with secure aggregation, which has its own number
    // format.
    const sendsFloat16 = !hasSecureAggregation(config)
    return evaluator.limitExamples(quickSizes).evaluate(withoutTrackerCheck, communicator, {
      calibrate,
      takeTrainingLoss,
      isApproximate: sendsFloat16,
    })
  }
  const isFinal = progress.step >= config.steps
  const batches = isFinal ? options.fineTuningBatches?.() : undefined
  const fineTune =
    batches && createFineTuning(device.current, config, batches, () => progress.isStopped)
  const onAveragedAccuracy = (averagedAccuracy: number) => {
    if (isFinal) options.onInsight?.({ type: 'result', rank: options.worker, averagedAccuracy })
  }
  const sampleSize = isFinal ? 0 : config.interimTestImages
  const sampleEvaluator =
    sampleSize > 0
      ? evaluator.limitExamples({ averagedModelTests: sampleSize, localModelTests: sampleSize })
      : evaluator
  return sampleEvaluator.evaluate(algorithm, communicator, {
    sentBytes,
    calibrate,
    fineTune,
    takeTrainingLoss,
    onAveragedAccuracy,
  })
}
