/*
 * The tests that all workers do together: each takes a part of the examples, and one all-reduce
 * adds up the results. The *strip* is a few test images whose single predictions the dashboard
 * shows. A model's *state* is BatchNorm's statistics.
 */

import type { Vector } from '../base/vector.ts'
import type { ClientSample } from '../data/clients.ts'
import type { Examples } from '../data/shard.ts'
import type { Communicator } from './communicator.ts'
import {
  borrowVector,
  type EvaluatedVectors,
  listConsensusTerms,
  measureConsensus,
  type VectorParts,
} from './evaluated-vectors.ts'
import { asEvaluationArray } from './evaluation-average.ts'
import type { LossTotal } from './losses.ts'
import { type Score, type ScoringParts, scoreModel, selectPredictions } from './scoring.ts'

export interface JointTestParts extends ScoringParts, VectorParts {
  /** positions of the test images whose predictions are reported one by one */
  strip: number[]
  /** whether each worker has test images of its own, and so tests on all of them */
  hasOwnTestSet?: boolean
  /** With `hasOwnTestSet`: the test examples of all workers, if this worker can read them. */
  commonTest?: Examples
  /**
   * This worker's number, if its test results must not be sent. The averaged model's score is then
   * that on this worker's test examples alone.
   */
  soleTester?: number
  /**
   * Whether the first worker tests the averaged model alone. With personal tensors, which are never
   * averaged, the model differs between workers, and the run's file has the first worker's.
   */
  firstWorkerTestsAlone?: boolean
  /** With simulated clients: the images of a sample of them. */
  clients?: ClientSample
}

/**
 * Tests the averaged model with the averaged statistics. Afterwards the worker has its own
 * statistics back.
 * @param knownScore its score on all test images, if that is known already
 * @param trainingLoss this worker's part of `meanTrainingLoss`, which shares the round
 */
export async function testAveraged(
  parts: JointTestParts,
  vectors: EvaluatedVectors,
  communicator: Communicator,
  { knownScore, trainingLoss }: { knownScore?: Score; trainingLoss?: LossTotal },
) {
  const { test, hasOwnTestSet, commonTest, runner } = parts
  const { own, mean } = vectors
  const { rank, size: workerCount } = communicator
  const testImageCount = test.labels.length
  const [first, end] = hasOwnTestSet
    ? [0, testImageCount]
    : findTestRange(testImageCount, rank, parts.firstWorkerTestsAlone ? 1 : workerCount)
  const scoreAveraged = (examples: Examples, [from, to]: number[]) =>
    borrowVector(parts, async (averaged) => {
      // Some algorithms want to be tested at other parameters than their model. `point` has those.
      averaged.write((mean.point ?? mean.model).values)
      if (mean.state) runner.state?.write(mean.state.values)
      const score = await scoreModel(parts, averaged, from, to, examples)
      if (own.state) runner.state?.write(own.state)
      return score
    })
  const ownScore = knownScore ?? (await scoreAveraged(test, [first, end]))
  // With its personal tensors, a worker would score on its own examples as a personalized model.
  const sharedScore =
    commonTest && parts.firstWorkerTestsAlone
      ? await scoreAveraged(commonTest, findTestRange(commonTest.labels.length, rank, 1))
      : ownScore
  // Each image of the strip is in the part of one worker only. The others add zeros for it, so the
  // sum is that worker's prediction.
  const stripPredictions = selectPredictions(
    ownScore,
    parts.strip.map((position) => position - first),
  )
  const consensusTerms = listConsensusTerms(vectors)
  const poolsScores = parts.soleTester === undefined
  const means = await averageLists(communicator, {
    lossSum: poolsScores ? [sharedScore.lossSum] : [],
    tested: poolsScores ? [sharedScore.tested] : [],
    ...consensusTerms,
    errors: poolsScores ? sharedScore.errors : [],
    confusion: poolsScores ? sharedScore.confusion : [],
    trainingLoss: trainingLoss ? [trainingLoss.sum, trainingLoss.count] : [],
    classes: hasOwnTestSet ? [] : stripPredictions.classes,
    probabilities: hasOwnTestSet ? [] : stripPredictions.probabilities,
  })
  const toSum = (mean: number) => mean * workerCount
  const toCount = recoverIntegerSum(workerCount)
  const [meanLossSum, meanLossCount = 0] = means.trainingLoss
  return {
    meanTrainingLoss: meanLossCount > 0 ? meanLossSum / meanLossCount : null,
    /** The predicted classes of this worker's part of the examples. */
    ownPredictions: ownScore.classes,
    score: poolsScores
      ? {
          confusion: Uint32Array.from(means.confusion, toCount),
          lossSum: toSum(means.lossSum[0]),
          errors: Array.from(means.errors, toSum),
          tested: toCount(means.tested[0]),
        }
      : ownScore,
    strip: hasOwnTestSet
      ? stripPredictions
      : {
          classes: Uint8Array.from(means.classes, toCount),
          probabilities: means.probabilities.map(toSum),
        },
    agreement: {
      ...measureConsensus(vectors, means),
      // A single worker's correction is only rounding error, so there is nothing to compare it with.
      ...(communicator.size === 1 && { trackerError: null }),
      distanceToMean: Math.sqrt(consensusTerms.squaredDistance[0]),
    },
  }
}

export const clientsNotTested = { clientsLow: null, clientsMedian: null, clientsHigh: null }

/**
 * Tests the global model on the images of some simulated clients, and returns percentiles of their
 * accuracies. Text models are skipped, because a client has too little text.
 */
export async function testClients(
  parts: JointTestParts,
  model: Vector,
  communicator: Communicator,
) {
  const { clients, runner } = parts
  // Only a text model predicts at more than one position of an example.
  if (!clients || runner.model.positions > 1) return clientsNotTested
  const { labels, owners: clientByExample } = clients
  const [first, end] = findTestRange(labels.length, communicator.rank, communicator.size)
  const { classes } = await scoreModel(parts, model, first, end, clients)
  const correctByClient = new Float32Array(clientByExample[clientByExample.length - 1] + 1)
  for (let i = first; i < end; i++)
    if (classes[i - first] === labels[i]) correctByClient[clientByExample[i]]++
  await communicator.average([asEvaluationArray(correctByClient)])
  const examplesByClient = new Uint32Array(correctByClient.length)
  for (const client of clientByExample) examplesByClient[client]++
  const accuracies = correctByClient
    .map((mean, client) => recoverIntegerSum(communicator.size)(mean) / examplesByClient[client])
    .sort()
  const findQuantile = (share: number) => accuracies[Math.floor(share * (accuracies.length - 1))]
  return {
    clientsLow: findQuantile(0.1),
    clientsMedian: findQuantile(0.5),
    clientsHigh: findQuantile(0.9),
  }
}

/**
 * Returns the start and end of a worker's part of `count` examples. Only the first `testerCount`
 * ranks get any.
 */
export const findTestRange = (count: number, rank: number, testerCount: number) =>
  [rank, rank + 1].map((boundary) => Math.min(count, Math.floor((boundary * count) / testerCount)))

/**
 * Returns a function that turns a float32 mean over the workers back into the sum. That is exact
 * for whole numbers below 2^24.
 */
const recoverIntegerSum = (workers: number) => (mean: number) => Math.round(mean * workers)

/** Averages named lists of numbers over all workers, by joining them into one array. */
async function averageLists<Name extends string>(
  communicator: Communicator,
  lists: Record<Name, ArrayLike<number>>,
) {
  const entries = Object.entries<ArrayLike<number>>(lists)
  const joinedValues = Float32Array.from(entries.flatMap(([, list]) => Array.from(list)))
  await communicator.average([asEvaluationArray(joinedValues)])
  const means = {} as Record<Name, Float32Array>
  let offset = 0
  for (const [name, { length }] of entries) {
    means[name as Name] = joinedValues.subarray(offset, offset + length)
    offset += length
  }
  return means
}
