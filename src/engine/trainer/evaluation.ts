/*
 * Evaluates a run: every worker tests its *local* model, and all together test the *averaged* model
 * (joint-test.ts). A model's *state* is BatchNorm's statistics, and *calibration* measures them
 * again. The *strip* is a few test images whose single predictions the dashboard shows. Some
 * algorithms are tested at an *evaluation point* (`mean.point`) instead of at their parameters.
 */

import type { Algorithm } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import { squaredDistance } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { type Examples, selectExamples } from '../data/shard.ts'
import type { Communicator, SentBytes } from './communicator.ts'
import { Drift, type EvaluatedModels } from './drift.ts'
import {
  type EvaluatedVectors,
  readEvaluatedVectors,
  restoreCommonModel,
} from './evaluated-vectors.ts'
import { asEvaluationArray, averageWhatDiffers } from './evaluation-average.ts'
import type { EvaluationEvent } from './events.ts'
import type { JointPredictions } from './insight.ts'
import {
  clientsNotTested,
  findTestRange,
  type JointTestParts,
  testAveraged,
  testClients,
} from './joint-test.ts'
import type { LossTotal } from './losses.ts'
import { reweightAccuracy } from './metrics.ts'
import type { PersonalTensors } from './personal-tensors.ts'
import {
  computeMetrics,
  countSupport,
  isClassifier,
  scoreModel,
  selectPredictions,
} from './scoring.ts'
import { withheldLocalResults } from './shared-events.ts'
import { joinWeights } from './trained-model.ts'
import type { Snapshot } from './worker-state.ts'

/** The result of an evaluation that all workers do together. */
export interface JointEvaluation {
  scores: Omit<
    EvaluationEvent,
    'type' | 'rank' | 'step' | 'epoch' | 'payloadBytes' | 'framingBytes' | 'seconds'
  >
  /** null unless the model is a classifier */
  predictions: JointPredictions | null
  /** null when the averaged model was not evaluated */
  averaged: {
    /**
     * its parameters, or the evaluation point if the algorithm has one; the same on every worker
     */
    parameters: Float32Array
    /** the weights of the local (`own`) and the averaged model, in the layout of model files */
    models: { own: Float32Array; averaged: Float32Array }
  } | null
}

/** Fine-tunes, tests the result, and leaves the worker as it was. */
export type FineTuning = <T extends object>(
  test: (runner: ModelRunner, parameters: Vector) => Promise<T>,
) => Promise<T & { tuned: Snapshot }>

export interface EvaluatorParts extends JointTestParts {
  /**
   * Whether all workers always have the same model. The test of the averaged model then suffices.
   */
  hasCommonModel?: boolean
  /** Whether the algorithm keeps one model by taking the same step on every worker. */
  stepsInUnison?: boolean
  /**
   * Whether the local model keeps its own statistics when those of the averaged model are
   * calibrated.
   */
  keepsOwnState?: boolean
  /** on how many of the first test images a worker tests its local model; absent: on all */
  maxLocalExamples?: number
  /**
   * Whether each worker tests its local model on a different part of the test set. A part is
   * extended to at least `maxLocalExamples`.
   */
  splitsLocalTests?: boolean
  /**
   * With `splitsLocalTests`: the most examples of all parts together. Each worker takes the first
   * ones of its part.
   */
  maxSplitExamples?: number
  /**
   * This worker's data distribution, for the personalized accuracy. `counts`: its training examples
   * of each class. `test`: the test images with its feature skew. `split`: a test set of its own.
   */
  local?: { counts: readonly number[]; test?: Examples; split?: Examples }
  /** the model with which the run began, from which distances are measured; absent: they are not */
  initialModel?: Float32Array
  /** from a saved worker: the models of its last evaluation */
  lastEvaluatedModels?: EvaluatedModels | null
  /** The tensors that this worker never sends, if it has any. */
  personal?: Pick<PersonalTensors, 'completeModel'>
  /**
   * Returns weights as in `TrainedModel`. By default, they are the parameters followed by the
   * state.
   */
  toFileWeights?(fullModel: Snapshot): Float32Array
}

interface EvaluationOptions {
  /**
   * What this worker has sent so far. If given, the averaged model is left out when it would cost
   * too much in comparison.
   */
  sentBytes?: SentBytes | null
  /**
   * Measures BatchNorm's statistics for the averaged model. All models are then tested with them,
   * and keep them.
   */
  calibrate?(parameters: Vector): Promise<void>
  /** Fine-tunes the local model before it is tested. */
  fineTune?: FineTuning
  /** If given, the workers' training losses are added up along with the averaged model's results. */
  takeTrainingLoss?(): LossTotal
  /** Whether the models are sent as float16. */
  isApproximate?: boolean
  /** Gets a classifier's main result as soon as it is known, before the local model is tested. */
  onAveragedAccuracy?(accuracy: number): void
}

type AveragedResult = Awaited<ReturnType<typeof testAveraged>>
type LocalResult = Awaited<ReturnType<Evaluator['testLocalModel']>>

export class Evaluator {
  private readonly parts: EvaluatorParts
  private readonly isClassifier: boolean

  constructor(
    parts: EvaluatorParts,
    private readonly drift = new Drift(parts.lastEvaluatedModels),
  ) {
    const { model } = parts.runner
    // A text model (more than one prediction per example) has no strip.
    this.parts = model.positions > 1 ? { ...parts, strip: [] } : parts
    this.isClassifier = isClassifier(model)
  }

  /** Returns an evaluator for a part of the test examples, which begins with those of the strip. */
  limitExamples(sizes: { averagedModelTests: number; localModelTests: number }): Evaluator {
    const { averagedModelTests, localModelTests } = sizes
    const { test, commonTest, strip, local, maxLocalExamples = localModelTests } = this.parts
    const firstPositions = test.labels.subarray(0, averagedModelTests).keys()
    const positions = [...new Set([...strip, ...firstPositions])].slice(0, averagedModelTests)
    const limitedParts = {
      test: selectExamples(test, positions),
      local: local?.test ? { ...local, test: selectExamples(local.test, positions) } : local,
      commonTest: commonTest && takeFirst(commonTest, averagedModelTests),
      strip: [...strip.keys()],
      maxLocalExamples: Math.min(localModelTests, maxLocalExamples),
    }
    return new Evaluator({ ...this.parts, ...limitedParts }, this.drift)
  }

  /** The models at the last evaluation of the averaged model. */
  get lastEvaluatedModels(): EvaluatedModels | null {
    return this.drift.last
  }

  /** All workers in the roster must call this after the same step. Rejects with RosterChanged. */
  async evaluate(
    algorithm: Algorithm,
    communicator: Communicator,
    options: EvaluationOptions = {},
  ): Promise<JointEvaluation> {
    const { sentBytes = null, calibrate, fineTune } = options
    const isApproximate = options.isApproximate && !this.parts.stepsInUnison
    const { hasCommonModel, initialModel, soleTester: averagedTestedBy = null } = this.parts
    const testsLocalModel = !hasCommonModel || communicator.size === 1
    const testLocalModel = () => this.testLocalModel(algorithm.model, communicator, fineTune)
    const vectors = await readEvaluatedVectors(this.parts, algorithm)
    const { own, mean } = vectors
    const distanceFromStart = initialModel
      ? Math.sqrt(squaredDistance(own.model, initialModel))
      : null

    for (const model of [mean.model, mean.point]) if (model) model.isApproximate = isApproximate
    const arrays = [mean.model, mean.point, calibrate ? null : mean.state, mean.correction].filter(
      (array) => array !== null,
    )
    const isAveraged = await averageWhatDiffers(
      arrays,
      communicator,
      testsLocalModel ? sentBytes : null,
    )
    if (!isAveraged) {
      const { scores, predictions } = await testLocalModel()
      return {
        scores: { ...scores, ...nullAveragedScores, distanceFromStart, averagedTestedBy },
        predictions: this.isClassifier
          ? { ...predictions, averagedConfusion: null, averagedStrip: null }
          : null,
        averaged: null,
      }
    }
    if (this.parts.stepsInUnison) restoreCommonModel(algorithm.model, vectors)
    // Calibration comes first, because the local model is tested with the new statistics too.
    if (calibrate) await this.calibrate(vectors, calibrate)

    // The average over a single worker is its local model, so one test serves for both.
    const singleWorkerResult = communicator.size === 1 ? await testLocalModel() : null
    // That holds only if the very same parameters are tested: no evaluation point, and no
    // fine-tuning.
    const knownScore =
      mean.point || singleWorkerResult?.tuned ? undefined : singleWorkerResult?.fullTestScore
    const averagedResult = await testAveraged(this.parts, vectors, communicator, {
      knownScore,
      trainingLoss: options.takeTrainingLoss?.(),
    })
    if (this.isClassifier)
      options.onAveragedAccuracy?.(computeMetrics(this.parts, averagedResult.score).accuracy)
    const localResult = singleWorkerResult ?? (testsLocalModel ? await testLocalModel() : null)

    const { scores, ...predictionsAndModels } = await this.combineResults(
      vectors,
      communicator,
      averagedResult,
      localResult,
    )
    return {
      scores: {
        ...scores,
        meanTrainingLoss: averagedResult.meanTrainingLoss,
        averagedAccuracyOnSample: this.scoreAveragedOnSample(communicator, averagedResult),
        distanceFromStart,
        averagedTestedBy,
        ...(await testClients(this.parts, algorithm.model, communicator)),
      },
      ...predictionsAndModels,
    }
  }

  /** Tests this worker's local model, or what fine-tuning makes of it. */
  private async testLocalModel(model: Vector, communicator: Communicator, fineTune?: FineTuning) {
    const examples = this.selectLocalTest(communicator)
    const test = async (runner: ModelRunner, parameters: Vector) => {
      const result = await this.testModel(parameters, runner, examples)
      if (!this.parts.hasOwnTestSet || communicator.size === 1) return result
      // A worker's own test examples are as skewed as its shard. They give the personalized
      // accuracy, and no other score.
      const { personalizedAccuracy } = result.scores
      const scores = await this.testOnCommonExamples(parameters, runner)
      return { ...result, scores: { ...scores, personalizedAccuracy } }
    }
    return fineTune ? fineTune(test) : { ...(await test(this.parts.runner, model)), tuned: null }
  }

  /** A tab cannot read the test examples of the others, so its local model has no scores. */
  private async testOnCommonExamples(model: Vector, runner: ModelRunner) {
    const parts = { ...this.parts, runner }
    const { commonTest, maxLocalExamples = Number.POSITIVE_INFINITY } = parts
    if (!commonTest) return withheldLocalResults
    const count = Math.min(commonTest.labels.length, maxLocalExamples)
    return computeMetrics(parts, await scoreModel(parts, model, 0, count, commonTest))
  }

  private selectLocalTest(communicator: Communicator): Examples {
    const { test } = this.parts
    const total = test.labels.length
    const { first, count } = this.findLocalRange(communicator)
    if (count >= total) return test
    const positions = Array.from({ length: count }, (_, offset) => (first + offset) % total)
    return selectExamples(test, positions)
  }

  /**
   * Returns the range of test examples for the local model. `partSize` is 0 unless the workers
   * split the test set.
   */
  private findLocalRange({ rank, size }: Communicator) {
    const { test, splitsLocalTests, hasOwnTestSet, maxLocalExamples, maxSplitExamples } = this.parts
    const total = test.labels.length
    const isSplit = splitsLocalTests && !hasOwnTestSet
    const [first, end] = isSplit ? findTestRange(total, rank, size) : [0, 0]
    const partSize = end - first
    const sampleSize = Math.min(partSize, Math.ceil((maxSplitExamples ?? total) / size))
    return { first, partSize, count: Math.max(sampleSize, maxLocalExamples ?? total) }
  }

  /**
   * Returns the averaged model's accuracy on the sample on which the local model was tested, so
   * that the two can be compared. Null unless that was a sample of this worker's part of the test
   * set.
   */
  private scoreAveragedOnSample(communicator: Communicator, { ownPredictions }: AveragedResult) {
    const { first, count, partSize } = this.findLocalRange(communicator)
    if (!this.isClassifier || this.parts.firstWorkerTestsAlone || count >= partSize) return null
    const labels = this.parts.test.labels.subarray(first, first + count)
    const correctCount = labels.filter((label, index) => label === ownPredictions[index]).length
    return correctCount / count
  }

  private async testModel(model: Vector, runner: ModelRunner, examples: Examples) {
    const parts = { ...this.parts, runner }
    const { test, local, strip, classes, maxLocalExamples = test.labels.length } = parts
    const isWholeTestSet = examples === test
    const score = await scoreModel(parts, model, 0, examples.labels.length, examples)
    const skewedCount = Math.min(maxLocalExamples, test.labels.length)
    const skewedScore = local?.test
      ? await scoreModel(parts, model, 0, skewedCount, local.test)
      : score
    const splitScore =
      local?.split && (await scoreModel(parts, model, 0, local.split.labels.length, local.split))
    let personalizedAccuracy: number | null = null
    if (local && this.isClassifier) {
      personalizedAccuracy = splitScore
        ? computeMetrics(parts, splitScore).accuracy
        : reweightAccuracy(
            computeMetrics(parts, skewedScore).classAccuracy,
            countSupport(skewedScore.confusion, classes),
            local.counts,
          )
    }
    // A part of the test set may lack the strip's images, which are then tested separately.
    const stripScore = isWholeTestSet
      ? selectPredictions(score, strip)
      : await scoreModel(parts, model, 0, strip.length, selectExamples(test, strip))
    return {
      fullTestScore: isWholeTestSet ? score : undefined,
      scores: { ...computeMetrics(parts, score), personalizedAccuracy },
      predictions: {
        confusion: score.confusion,
        strip: { classes: stripScore.classes, probabilities: stripScore.probabilities },
      },
    }
  }

  /** Gives the averaged model new statistics, and this worker too unless it keeps its own. */
  private async calibrate(
    { own, mean }: EvaluatedVectors,
    calibrate: (parameters: Vector) => Promise<void>,
  ): Promise<void> {
    const { space, state } = this.parts.runner
    // `borrowVector` would deadlock here: simulated workers queue for it, but a calibration needs
    // all of them at once.
    const parameters = space.zeros()
    try {
      parameters.write((mean.point ?? mean.model).values)
      await calibrate(parameters)
    } finally {
      parameters.dispose()
    }
    const calibratedState = (await state?.read()) ?? null
    mean.state = calibratedState && asEvaluationArray(calibratedState)
    if (this.parts.keepsOwnState && own.state) state?.write(own.state)
    else own.state = calibratedState
  }

  /**
   * Combines the results of both models. If the local model was not tested, it gets those of the
   * averaged one.
   */
  private async combineResults(
    { own, mean }: EvaluatedVectors,
    communicator: Communicator,
    { score, strip, agreement }: AveragedResult,
    localResult: LocalResult | null,
  ) {
    const parameters = (mean.point ?? mean.model).values
    const { confusion } = score
    const metrics = computeMetrics(this.parts, score)
    return {
      scores: {
        ...(localResult?.scores ?? { ...metrics, personalizedAccuracy: null }),
        averagedAccuracy: metrics.accuracy,
        averagedExamples: metrics.examples,
        averagedClassAccuracy: metrics.classAccuracy,
        averagedLoss: metrics.loss,
        averagedBalancedAccuracy: metrics.balancedAccuracy,
        classSupport: this.isClassifier ? countSupport(confusion, this.parts.classes) : null,
        averagedR2: metrics.r2,
        averagedRmse: metrics.rmse,
        averagedMae: metrics.mae,
        // With differential privacy, a few examples may leave none to test on.
        ...(score.tested === 0 && nullAveragedScores),
        ...agreement,
        drift: this.drift.measure(own.model, mean.model.values, communicator.size),
      },
      predictions: this.isClassifier
        ? {
            ...(localResult?.predictions ?? { confusion, strip }),
            averagedConfusion: confusion,
            averagedStrip: strip,
          }
        : null,
      averaged: {
        parameters,
        models: {
          own: this.toFileWeights(
            localResult?.tuned ?? (await this.addPersonalTensors(own.model, own.state)),
          ),
          averaged: this.toFileWeights(
            await this.addPersonalTensors(parameters, mean.state?.values ?? null),
          ),
        },
      },
    }
  }

  private async addPersonalTensors(
    parameters: Float32Array,
    state: Float32Array | null,
  ): Promise<Snapshot> {
    return this.parts.personal?.completeModel({ parameters, state }) ?? { parameters, state }
  }

  private toFileWeights(fullModel: Snapshot): Float32Array {
    return (
      this.parts.toFileWeights?.(fullModel) ?? joinWeights(fullModel.parameters, fullModel.state)
    )
  }
}

const takeFirst = (examples: Examples, count: number) =>
  selectExamples(examples, [...examples.labels.subarray(0, count).keys()])

const nullAveragedScores = {
  averagedAccuracy: null,
  averagedLoss: null,
  averagedClassAccuracy: null,
  averagedBalancedAccuracy: null,
  classSupport: null,
  averagedR2: null,
  averagedRmse: null,
  averagedMae: null,
  consensusDistance: null,
  drift: null,
  trackerError: null,
  copiesError: null,
  stateError: null,
  averagedExamples: null,
  averagedAccuracyOnSample: null,
  distanceToMean: null,
  meanTrainingLoss: null,
  ...clientsNotTested,
}
