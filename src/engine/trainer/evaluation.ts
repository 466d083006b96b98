/*
 * Every worker tests its local model, and all together test the averaged model (joint-test.ts). The
 * *strip* is a few test images whose single predictions the dashboard shows.
 */

import type { Algorithm } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import { squaredDistance } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { type Examples, selectExamples } from '../data/shard.ts'
import type { Communicator, SentBytes } from './communicator.ts'
import { Drift, type EvaluatedModels } from './drift.ts'
import { type EvaluatedVectors, readEvaluatedVectors } from './evaluated-vectors.ts'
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
import { reweightAccuracy } from './metrics.ts'
import type { PersonalTensors } from './personal-tensors.ts'
import {
  computeMetrics,
  countSupport,
  isClassifier,
  scoreModel,
  selectPredictions,
} from './scoring.ts'
import { joinWeights } from './trained-model.ts'
import type { Snapshot } from './worker-state.ts'

/** The result of an evaluation that all workers do together. */
export interface JointEvaluation {
  scores: Omit<
    EvaluationEvent,
    'type' | 'rank' | 'step' | 'epoch' | 'payloadBytes' | 'framingBytes' | 'seconds'
  >
  /** null for regression, and for text, where a token says nothing about an author */
  predictions: JointPredictions | null
  /** null when the averaged model was not evaluated */
  averaged: {
    /**
     * its parameters, or the evaluation point if the algorithm has one; the same on every worker
     */
    parameters: Float32Array
    /** the weights of the local and the averaged model, as files have them */
    models: { own: Float32Array; averaged: Float32Array }
  } | null
}

/** Fine-tunes, tests the result, and leaves the worker as it was. */
export type FineTuning = <T extends object>(
  test: (runner: ModelRunner, at: Vector) => Promise<T>,
) => Promise<T & { tuned: Snapshot }>

export interface EvaluatorParts extends JointTestParts {
  /** whether all workers always have the same model, so that none tests it alone */
  isCommon?: boolean
  /** whether a calibration is only for the averaged model */
  keepsOwnState?: boolean
  /** on how many of the first test images a worker tests its local model; absent: on all */
  maxLocalExamples?: number
  /** whether it takes its part of the test images instead, extended to at least that many */
  splitsLocalTests?: boolean
  /** the most examples of all these parts together. Each worker takes the first ones of its part */
  maxSplitExamples?: number
  /**
   * this worker's distribution: its examples of each class, and with feature skew the test images
   * as it would see them; or a test split of its own
   */
  local?: { counts: readonly number[]; test?: Examples; split?: Examples }
  /** the model with which the run began, from which distances are measured; absent: they are not */
  start?: Float32Array
  /** from a saved worker: the models of its last evaluation */
  evaluated?: EvaluatedModels | null
  /** with parameter groups: what this worker has beside the shared tensors */
  personal?: Pick<PersonalTensors, 'completeModel'>
  /**
   * Returns weights as in `TrainedModel`. By default, they are the parameters followed by the
   * state.
   */
  toFileWeights?(whole: Snapshot): Float32Array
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
  /** Applied to the local model before it is tested. */
  fineTune?: FineTuning
  /** Whether the models are sent as float16. */
  isApproximate?: boolean
  /** Gets a classifier's main result as soon as it is known, before the local model is tested. */
  onAveragedAccuracy?(accuracy: number): void
}

type AveragedResult = Awaited<ReturnType<typeof testAveraged>>
type LocalResult = Awaited<ReturnType<Evaluator['testLocalModel']>>

export class Evaluator {
  private readonly parts: EvaluatorParts
  private readonly classifies: boolean

  constructor(
    parts: EvaluatorParts,
    private readonly drift = new Drift(parts.evaluated),
  ) {
    const { model } = parts.runner
    // Of text, no single predictions are reported.
    this.parts = model.positions > 1 ? { ...parts, strip: [] } : parts
    this.classifies = isClassifier(model)
  }

  /** Returns an evaluator for a part of the test examples, which begins with those of the strip. */
  limitExamples(sizes: { averagedModelTests: number; localModelTests: number }): Evaluator {
    const { averagedModelTests, localModelTests } = sizes
    const { test, strip, local, maxLocalExamples = localModelTests } = this.parts
    const firstPositions = test.labels.subarray(0, averagedModelTests).keys()
    const positions = [...new Set([...strip, ...firstPositions])].slice(0, averagedModelTests)
    const limitedParts = {
      test: selectExamples(test, positions),
      local: local?.test ? { ...local, test: selectExamples(local.test, positions) } : local,
      strip: [...strip.keys()],
      maxLocalExamples: Math.min(localModelTests, maxLocalExamples),
    }
    return new Evaluator({ ...this.parts, ...limitedParts }, this.drift)
  }

  /** The models at the last evaluation of the averaged model. */
  get evaluated(): EvaluatedModels | null {
    return this.drift.last
  }

  /** All workers in the roster must call this after the same step. Rejects with RosterChanged. */
  async evaluate(
    algorithm: Algorithm,
    communicator: Communicator,
    options: EvaluationOptions = {},
  ): Promise<JointEvaluation> {
    const { sentBytes = null, calibrate, fineTune, isApproximate } = options
    const { isCommon, start } = this.parts
    const testsLocalModel = !isCommon || communicator.size === 1
    const testLocalModel = () => this.testLocalModel(algorithm.model, communicator, fineTune)
    const vectors = await readEvaluatedVectors(this.parts, algorithm)
    const { own, mean } = vectors
    const distanceFromStart = start ? Math.sqrt(squaredDistance(own.model, start)) : null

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
        scores: { ...scores, ...nullAveragedScores, distanceFromStart },
        predictions: this.classifies
          ? { ...predictions, averagedConfusion: null, averagedStrip: null }
          : null,
        averaged: null,
      }
    }
    // This changes the statistics with which the local model is tested too.
    if (calibrate) await this.calibrate(vectors, calibrate)

    // The average over a single worker is its local model, so one test serves for both.
    const soleResult = communicator.size === 1 ? await testLocalModel() : null
    const knownScore = mean.point || soleResult?.tuned ? undefined : soleResult?.fullTestScore
    const averagedResult = await testAveraged(this.parts, vectors, communicator, knownScore)
    if (this.classifies)
      options.onAveragedAccuracy?.(computeMetrics(this.parts, averagedResult.score).accuracy)
    const localResult = soleResult ?? (testsLocalModel ? await testLocalModel() : null)

    const { scores, ...others } = await this.combineResults(
      vectors,
      communicator,
      averagedResult,
      localResult,
    )
    return {
      scores: {
        ...scores,
        averagedAccuracyOnSample: this.scoreAveragedOnSample(communicator, averagedResult),
        distanceFromStart,
        ...(await testClients(this.parts, algorithm.model, communicator)),
      },
      ...others,
    }
  }

  /** Tests this worker's local model, or what fine-tuning makes of it. */
  private async testLocalModel(model: Vector, communicator: Communicator, fineTune?: FineTuning) {
    const examples = this.selectLocalTest(communicator)
    if (fineTune)
      return fineTune((runner, parameters) => this.testModel(parameters, runner, examples))
    return { ...(await this.testModel(model, this.parts.runner, examples)), tuned: null }
  }

  private selectLocalTest(communicator: Communicator): Examples {
    const { test } = this.parts
    const total = test.labels.length
    const { first, count } = this.findLocalRange(communicator)
    if (count >= total) return test
    const positions = Array.from({ length: count }, (_, offset) => (first + offset) % total)
    return selectExamples(test, positions)
  }

  /** The examples for the local model. `partSize` is 0 unless the workers split the test set. */
  private findLocalRange({ rank, size }: Communicator) {
    const { test, splitsLocalTests, testIsOwn, maxLocalExamples, maxSplitExamples } = this.parts
    const total = test.labels.length
    const isSplit = splitsLocalTests && !testIsOwn
    const [first, end] = isSplit ? findTestRange(total, rank, size) : [0, 0]
    const partSize = end - first
    const sampleSize = Math.min(partSize, Math.ceil((maxSplitExamples ?? total) / size))
    return { first, partSize, count: Math.max(sampleSize, maxLocalExamples ?? total) }
  }

  /** Lets the local model be compared with the averaged one if it has seen only a sample of its part. */
  private scoreAveragedOnSample(communicator: Communicator, { ownPredictions }: AveragedResult) {
    const { first, count, partSize } = this.findLocalRange(communicator)
    if (!this.classifies || this.parts.firstTestsAll || count >= partSize) return null
    const labels = this.parts.test.labels.subarray(first, first + count)
    const correctCount = labels.filter((label, index) => label === ownPredictions[index]).length
    return correctCount / count
  }

  private async testModel(model: Vector, runner: ModelRunner, examples: Examples) {
    const parts = { ...this.parts, runner }
    const { test, local, strip, classes, maxLocalExamples = test.labels.length } = parts
    const isWhole = examples === test
    const score = await scoreModel(parts, model, 0, examples.labels.length, examples)
    const skewedCount = Math.min(maxLocalExamples, test.labels.length)
    const skewedScore = local?.test
      ? await scoreModel(parts, model, 0, skewedCount, local.test)
      : score
    const splitScore =
      local?.split && (await scoreModel(parts, model, 0, local.split.labels.length, local.split))
    let personalizedAccuracy: number | null = null
    if (local && this.classifies) {
      personalizedAccuracy = splitScore
        ? computeMetrics(parts, splitScore).accuracy
        : reweightAccuracy(
            computeMetrics(parts, skewedScore).classAccuracy,
            countSupport(skewedScore.confusion, classes),
            local.counts,
          )
    }
    // The images of the strip may not be among these.
    const stripScore = isWhole
      ? selectPredictions(score, strip)
      : await scoreModel(parts, model, 0, strip.length, selectExamples(test, strip))
    return {
      fullTestScore: isWhole ? score : undefined,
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
    // A calibration waits for all workers, so it cannot take turns with them for this vector.
    const parameters = space.zeros()
    try {
      parameters.write((mean.point ?? mean.model).values)
      await calibrate(parameters)
    } finally {
      parameters.dispose()
    }
    const common = (await state?.read()) ?? null
    mean.state = common && asEvaluationArray(common)
    if (this.parts.keepsOwnState && own.state) state?.write(own.state)
    else own.state = common
  }

  /** The averaged model's results stand for the local model's too, if that was not tested. */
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
        classSupport: this.classifies ? countSupport(confusion, this.parts.classes) : null,
        averagedR2: metrics.r2,
        averagedRmse: metrics.rmse,
        averagedMae: metrics.mae,
        ...agreement,
        drift: this.drift.measure(own.model, mean.model.values, communicator.size),
      },
      predictions: this.classifies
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

  private toFileWeights(whole: Snapshot): Float32Array {
    return this.parts.toFileWeights?.(whole) ?? joinWeights(whole.parameters, whole.state)
  }
}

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
  ...clientsNotTested,
}
