/* Measures how good the models are. Every worker tests its own, and all of them together test the mean of their models. */

import type { Algorithm } from '../algorithms/types.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import { sum } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import type { ClientSample } from '../data/clients.ts'
import { type Examples, examplesAt } from '../data/shard.ts'
import type { Communicator, RoundArray, SentBytes } from './communicator.ts'
import { Drift, type EvaluatedModels } from './drift.ts'
import type { EvaluationEvent } from './events.ts'
import type { FineTuning } from './fine-tuning.ts'
import type { JointPredictions, Predictions } from './insight.ts'
import { balancedAccuracyOf, explainedIn, regressionMetrics, reweightedAccuracy } from './metrics.ts'
import type { OwnTensors } from './own-tensors.ts'
import { RIGHT, type Score, type ScoringParts, scoreOf } from './scoring.ts'
import { averageWhatDiffers, toAverage } from './sparing-average.ts'
import { joinedWeights } from './trained-model.ts'
import type { Snapshot } from './worker-state.ts'

/** The result of an evaluation that all workers do together. */
export interface JointEvaluation {
  scores: Omit<EvaluationEvent, 'type' | 'rank' | 'step' | 'epoch' | 'payloadBytes' | 'framingBytes' | 'seconds'>
  /** null for regression, and for text, where a token says nothing about an author */
  predictions: JointPredictions | null
  /** null when the averaged model was not evaluated */
  averaged: {
    /** its parameters, or the evaluation point if the algorithm has one; the same on every worker */
    parameters: Float32Array
    /** as in `Insight` */
    models: { own: Float32Array; averaged: Float32Array }
  } | null
}

export interface EvaluatorParts extends ScoringParts {
  /** whether each worker has test images of its own */
  testIsOwn?: boolean
  /** whether all workers always have the same model */
  isCommon?: boolean
  /** whether a calibration is only for the averaged model */
  keepsOwnState?: boolean
  /** With personal tensors, each worker completes the averaged model differently. The run's file has that of the first, which then tests it alone. */
  firstTestsAll?: boolean
  /** on how many of the first test images a worker tests its own model; absent: on all */
  mostAlone?: number
  /** with clients: images of some of them */
  clients?: ClientSample
  /** for regression: by what the targets were divided */
  targetDeviation?: number
  /** positions of the test images whose predictions are reported one by one */
  strip: number[]
  /** the model with which the run began, from which distances are measured; absent: they are not */
  start?: Float32Array
  /** from a saved worker: the models of its last evaluation */
  evaluated?: EvaluatedModels | null
  /** this worker's distribution: its examples of each class, and with feature skew the test images as it would see them */
  local?: { counts: readonly number[]; test?: Examples }
  /** with parameter groups: what this worker has beside the shared tensors */
  own?: Pick<OwnTensors, 'completed'>
  /** Returns weights as in `TrainedModel`. By default, they are the parameters followed by the state. */
  weightsOf?(whole: Snapshot): Float32Array
}

/** What an evaluation compares: this worker's vectors on the host, and copies of them that are averaged over all workers. */
interface EvaluatedVectors {
  own: { model: Float32Array; state: Float32Array | null; correction: Float32Array | null; pull: number[] }
  /** `point` is the evaluation point, null if that is the model itself */
  mean: { model: RoundArray; point: RoundArray | null; state: RoundArray | null; correction: RoundArray | null }
}

/**
 * Tests this worker's model. The averaged model is tested jointly: each worker takes its part of the images, or all of
 * them if every worker has test images of its own, and the results are summed. The averaged model is tested with the averaged running
 * statistics; afterwards each worker gets its own statistics back.
 *
 * With text, every token after the first of a passage is a prediction, and belongs to the passage's author. The loss is that of a character, so that it
 * does not depend on how text is cut into tokens.
 */
export class Evaluator {
  private readonly drift: Drift
  private readonly classifies: boolean
  /** for text: how many tokens the model reads at a time; null for images */
  private readonly context: number | null
  /** positions of the test images whose predictions are reported one by one */
  private readonly strip: number[]

  constructor(private readonly parts: EvaluatorParts) {
    const { positions, extras } = parts.runner.model
    this.classifies = positions === 1 && !extras.number && !extras.regression
    this.context = positions > 1 ? positions : null
    this.strip = this.context ? [] : parts.strip
    this.drift = new Drift(parts.evaluated)
  }

  /** The models at the last evaluation of the averaged model. */
  get evaluated(): EvaluatedModels | null {
    return this.drift.last
  }

  /**
   * All workers in the roster must call this after the same step. Rejects with RosterChanged.
   * @param sent what this worker has sent since the run began: the averaged model is left out if evaluations would send too much in comparison.
   * null: never left out
   * @param calibrate as in `OnDevice`. All models are then tested with the new statistics of the averaged one, and keep them
   * @param fineTune what becomes of this worker's own model before it is tested
   */
  async evaluate(
    algorithm: Algorithm,
    communicator: Communicator,
    sent: SentBytes | null,
    calibrate?: (at: Vector) => Promise<void>,
    fineTune?: FineTuning,
  ): Promise<JointEvaluation> {
    // Workers with the same model test a part of the images each.
    const testsAlone = !this.parts.isCommon || communicator.size === 1
    const vectors = await this.vectorsOf(algorithm)
    const { own, mean } = vectors
    const distanceFromStart = this.parts.start ? Math.sqrt(squaredDistance(own.model, this.parts.start)) : null
    const arrays = [mean.model, mean.point, calibrate ? null : mean.state, mean.correction].filter((array) => array !== null)
    const testOwn = async () =>
      fineTune ? fineTune((runner, at) => this.testAlone(at, runner)) : { ...(await this.testAlone(algorithm.model)), tuned: null }
    let alone = testsAlone && !calibrate ? await testOwn() : null
    const isAveraged = await averageWhatDiffers(arrays, communicator, testsAlone ? sent : null)
    const parameters = (mean.point ?? mean.model).values
    if (calibrate && isAveraged) {
      const common = await this.calibrated(parameters, calibrate)
      mean.state = common && toAverage(common)
      if (this.parts.keepsOwnState && own.state) this.parts.runner.state?.write(own.state)
      else own.state = common
    }
    if (testsAlone) alone ??= await testOwn()
    if (!isAveraged && alone)
      return {
        scores: { ...alone.scores, ...notAveraged, distanceFromStart },
        predictions: this.classifies ? { ...alone.predictions, averagedConfusion: null, averagedStrip: null } : null,
        averaged: null,
      }
    const together = await this.testTogether(parameters, vectors, communicator, fineTune ? undefined : alone?.score)
    const { confusion, strip, consensusDistance, distanceToMean, correctionSize } = together
    const scores = this.scoresOf(together)
    const { accuracy, loss, classAccuracy } = scores
    return {
      scores: {
        ...(alone?.scores ?? { ...scores, personalizedAccuracy: null }),
        averagedAccuracy: accuracy,
        averagedExamples: scores.examples,
        copiesError: together.copiesError,
        stateError:
          own.state && mean.state && Math.sqrt(relativeTo(squaredDistance(own.state, mean.state.values), squaredNorm(mean.state.values))),
        averagedClassAccuracy: classAccuracy,
        averagedLoss: loss,
        averagedBalancedAccuracy: scores.balancedAccuracy,
        classSupport: this.classifies ? this.rowsOf(confusion).map((row) => sum(row)) : null,
        averagedR2: scores.r2,
        averagedRmse: scores.rmse,
        averagedMae: scores.mae,
        consensusDistance,
        drift: this.drift.next(own.model, mean.model.values, communicator.size),
        trackerError: mean.correction && relativeTo(Math.sqrt(squaredNorm(mean.correction.values)), correctionSize),
        distanceToMean,
        distanceFromStart,
        ...(await this.testClients(algorithm.model, communicator)),
      },
      predictions: this.classifies
        ? { ...(alone?.predictions ?? { confusion, strip }), averagedConfusion: confusion, averagedStrip: strip }
        : null,
      averaged: {
        parameters,
        models: {
          own: this.weightsOf(alone?.tuned ?? (await this.completed(own.model, own.state))),
          averaged: this.weightsOf(await this.completed(parameters, mean.state?.values ?? null)),
        },
      },
    }
  }

  private async completed(parameters: Float32Array, state: Float32Array | null): Promise<Snapshot> {
    return this.parts.own?.completed({ parameters, state }) ?? { parameters, state }
  }

  private weightsOf(whole: Snapshot): Float32Array {
    return this.parts.weightsOf?.(whole) ?? joinedWeights(whole.parameters, whole.state)
  }

  /** Returns the state after a calibration for these parameters. */
  private async calibrated(parameters: Float32Array, calibrate: (at: Vector) => Promise<void>): Promise<Float32Array | null> {
    const { space, state } = this.parts.runner
    const at = space.zeros()
    try {
      at.write(parameters)
      await calibrate(at)
    } finally {
      at.dispose()
    }
    return state?.read() ?? null
  }

  /** Tests this worker's own model. */
  private async testAlone(model: Vector, runner = this.parts.runner) {
    const parts = { ...this.parts, runner }
    const { test, local, mostAlone = test.labels.length } = parts
    const count = Math.min(mostAlone, test.labels.length)
    const score = await scoreOf(parts, model, 0, count)
    const own = local?.test ? await scoreOf(parts, model, 0, count, local.test) : score
    const support = this.rowsOf(own.confusion).map((row) => sum(row))
    const personalizedAccuracy =
      local && this.classifies ? reweightedAccuracy(this.scoresOf(own).classAccuracy, support, local.counts) : null
    // The images of the strip may not be among those.
    const { classes, probabilities } =
      mostAlone < test.labels.length
        ? await scoreOf(parts, model, 0, this.strip.length, examplesAt(test, this.strip))
        : predictionsAt(score, this.strip)
    return {
      score,
      scores: { ...this.scoresOf(score), personalizedAccuracy },
      predictions: { confusion: score.confusion, strip: { classes, probabilities } },
    }
  }

  /** Returns the share of correct predictions, that of each class (0 for a class without images), and the mean cross-entropy. */
  private scoresOf({ confusion, errors, lossSum, tested }: Omit<Score, keyof Predictions>) {
    const loss = lossSum / tested
    if (errors.length > 0) {
      const metrics = regressionMetrics(errors, tested, this.parts.targetDeviation)
      return { accuracy: Math.max(0, metrics.r2), examples: tested, loss, classAccuracy: [], balancedAccuracy: null, ...metrics }
    }
    const rows = this.rowsOf(confusion)
    const support = rows.map((row) => sum(row))
    const correct = rows.map((row, label) => row[this.context ? RIGHT : label])
    const classAccuracy = correct.map((count, label) => relativeTo(count, support[label]))
    const accuracy = this.parts.runner.model.extras.number ? explainedIn(rows) : sum(correct) / sum(confusion)
    const balancedAccuracy = this.classifies ? balancedAccuracyOf(classAccuracy, support) : null
    return {
      accuracy,
      examples: Math.round(sum(confusion) / (this.context ?? 1)),
      loss,
      classAccuracy,
      balancedAccuracy,
      r2: null,
      rmse: null,
      mae: null,
    }
  }

  private rowsOf(confusion: Uint32Array): Uint32Array[] {
    const columns = confusion.length / this.parts.classes
    return Array.from({ length: this.parts.classes }, (_, label) => confusion.subarray(label * columns, (label + 1) * columns))
  }

  private async vectorsOf(algorithm: Algorithm): Promise<EvaluatedVectors> {
    const { state } = this.parts.runner
    const own = { model: await algorithm.model.read(), state: state && (await state.read()) }
    const point = algorithm.evaluationPoint ? await this.written((into) => algorithm.evaluationPoint?.(into)) : null
    // Invariants hold for each entry, so a large model checks only some. All corrections would double what an evaluation sends.
    const stride = own.model.length > LARGE_MODEL_SIZE ? 101 : 1
    const some = (vector: Vector) => (stride > 1 ? vector.sample(0, stride, Math.floor(vector.size / stride)) : vector.read())
    const correction = algorithm.correction ? await this.written((into) => algorithm.correction?.(into), some) : null
    const pull = algorithm.pullOfCopies && (await this.written(algorithm.pullOfCopies, some))
    return {
      own: { ...own, correction, pull: pull ? sketchOf(pull, stride > 1 ? await some(algorithm.model) : own.model) : [] },
      mean: {
        model: toAverage(own.model.slice()),
        point: point && toAverage(point),
        state: own.state && toAverage(own.state.slice()),
        correction: correction && toAverage(correction.slice()),
      },
    }
  }

  /**
   * Tests the averaged model on this worker's part of the test images, and adds up the results of all workers.
   * @param alone the score of this worker's own model, if that was tested
   */
  private async testTogether(parameters: Float32Array, vectors: EvaluatedVectors, communicator: Communicator, alone?: Score) {
    const { strip } = this
    const { own, mean } = vectors
    const { test, testIsOwn } = this.parts
    const { rank, size } = communicator
    const count = test.labels.length
    const testers = this.parts.firstTestsAll ? 1 : size
    const [first, end] = testIsOwn ? [0, count] : [rank, rank + 1].map((place) => Math.min(count, Math.floor((place * count) / testers)))
    // The average over a single worker is its own model, which has just been tested.
    const isTested = size === 1 && !mean.point && (this.parts.mostAlone ?? count) >= count
    const part = alone && isTested ? alone : await this.scoreAveraged(parameters, vectors, first, end)

    // Each image of the strip is in the part of one worker only. The others add zeros for it, so the sum is that worker's prediction.
    const ofStrip = predictionsAt(
      part,
      strip.map((position) => position - first),
    )
    const squaredToMean = squaredDistance(own.model, mean.model.values)
    const shared = Float32Array.from([
      part.lossSum,
      part.tested,
      squaredToMean,
      own.correction ? squaredNorm(own.correction) : 0,
      ...own.pull,
      ...part.errors,
      ...part.confusion,
      ...(testIsOwn ? [] : [...ofStrip.classes, ...ofStrip.probabilities]),
    ])
    await communicator.average([toAverage(shared)])
    const [meanLossSum, meanTested, meanSquaredDistance, meanSquaredCorrection, ...sums] = shared
    const [pullSize, ...pull] = sums.splice(0, own.pull.length)
    const errors = sums.splice(0, part.errors.length).map((mean) => mean * size)
    // These are means of whole numbers below 2^24, so multiplying by the number of workers gives whole numbers again.
    const whole = (mean: number) => Math.round(mean * size)
    const cells = part.confusion.length
    const jointStrip = {
      classes: Uint8Array.from(sums.slice(cells, cells + strip.length), whole),
      probabilities: Float32Array.from(sums.slice(cells + strip.length), (mean) => mean * size),
    }
    return {
      confusion: Uint32Array.from(sums.slice(0, cells), whole),
      strip: testIsOwn ? ofStrip : jointStrip,
      lossSum: meanLossSum * size,
      errors,
      tested: whole(meanTested),
      consensusDistance: Math.sqrt(meanSquaredDistance),
      distanceToMean: Math.sqrt(squaredToMean),
      copiesError: pull.length > 0 ? relativeTo(Math.sqrt(squaredNorm(Float32Array.from(pull))), pullSize) : null,
      correctionSize: Math.sqrt(meanSquaredCorrection),
    }
  }

  /** Tests the averaged model, with the averaged state, on the test images from `start` up to `end`. */
  private scoreAveraged(parameters: Float32Array, { own, mean }: EvaluatedVectors, start: number, end: number): Promise<Score> {
    const { test, runner } = this.parts
    return inTurn(test, async () => {
      const averaged = runner.space.zeros()
      try {
        averaged.write(parameters)
        if (mean.state) runner.state?.write(mean.state.values)
        const score = await scoreOf(this.parts, averaged, start, end)
        if (own.state) runner.state?.write(own.state)
        return score
      } finally {
        averaged.dispose()
      }
    })
  }

  /** Tests the common model on images of some clients, of which each worker takes a part. Texts of a client are too few to say much. */
  private async testClients(model: Vector, communicator: Communicator): Promise<typeof notTested | Record<keyof typeof notTested, number>> {
    const { clients } = this.parts
    if (!clients || this.context) return notTested
    const { labels, owners } = clients
    const { rank, size } = communicator
    const [first, end] = [rank, rank + 1].map((place) => Math.floor((place * labels.length) / size))
    const { classes } = await scoreOf(this.parts, model, first, end, clients)
    const right = new Float32Array(owners[owners.length - 1] + 1)
    for (let i = first; i < end; i++) if (classes[i - first] === labels[i]) right[owners[i]]++
    await communicator.average([toAverage(right)])
    const own = new Uint32Array(right.length)
    for (const owner of owners) own[owner]++
    // These are means of whole numbers, as in testTogether.
    const accuracies = right.map((mean, client) => Math.round(mean * size) / own[client]).sort()
    const below = (share: number) => accuracies[Math.floor(share * (accuracies.length - 1))]
    return { clientsLow: below(0.1), clientsMedian: below(0.5), clientsHigh: below(0.9) }
  }

  private written(write: (into: Vector) => void, read = (vector: Vector) => vector.read()): Promise<Float32Array> {
    return inTurn(this.parts.test, async () => {
      const vector = this.parts.runner.space.zeros()
      try {
        write(vector)
        return await read(vector)
      } finally {
        vector.dispose()
      }
    })
  }
}

/** What is done last with these test images. */
const turns = new WeakMap<Examples, Promise<unknown>>()

/**
 * Does the work after everything else with the same test images. Simulated workers share those and evaluate at the same time, so all would need
 * another vector at once.
 */
function inTurn<T>(test: Examples, work: () => Promise<T>): Promise<T> {
  const done = (turns.get(test) ?? Promise.resolve()).then(work)
  turns.set(
    test,
    done.catch(() => {}),
  )
  return done
}

const notTested = { clientsLow: null, clientsMedian: null, clientsHigh: null }

const notAveraged = {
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
  distanceToMean: null,
  ...notTested,
}

/** Returns the predictions at these positions; 0 where there is none. */
function predictionsAt({ classes, probabilities }: Predictions, positions: number[]): Predictions {
  return {
    classes: Uint8Array.from(positions, (position) => classes[position] ?? 0),
    probabilities: Float32Array.from(positions, (position) => probabilities[position] ?? 0),
  }
}

/** The length of a pull, but no less than float32 can tell beside the model, followed by a few sums of its values: they cancel if the vectors do. */
function sketchOf(pull: Float32Array, model: Float32Array): number[] {
  const sums = new Array<number>(7).fill(0)
  for (let k = 0; k < pull.length; k++) sums[k % sums.length] += pull[k]
  return [Math.sqrt(squaredNorm(pull) + 1e-4 * squaredNorm(model)), ...sums]
}

const relativeTo = (value: number, whole: number) => (whole === 0 ? 0 : value / whole)

function squaredNorm(a: Float32Array): number {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += a[i] * a[i]
  return sum
}

function squaredDistance(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += (a[i] - b[i]) * (a[i] - b[i])
  return sum
}
