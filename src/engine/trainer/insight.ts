/*
 * *Insights* are what a worker tells its own page beside its metrics: sample images, predictions,
 * models and progress. The *strip* is a few test images whose single predictions the dashboard
 * shows.
 */

import { randomStream, shuffle } from '../base/random.ts'
import type { Examples } from '../data/shard.ts'

/** Number of test images that are shown with the models' predictions. */
export const STRIP_IMAGES = 12
/** Number of images that are shown of a worker's shard. */
export const SHARD_PREVIEW_IMAGES = 24

/** A model's predictions for some images, in their order. */
export interface Predictions {
  classes: Uint8Array
  /** the softmax probabilities of these classes */
  probabilities: Float32Array
}

/**
 * An insight is large, and only of use while somebody looks at it. So it is sent to no other page,
 * written to no file and not counted in bytes. The page may keep it with the run. In a run on text,
 * the pictures are passages of text (data/passages.ts), and there are no predictions.
 */
export type Insight =
  /**
   * sent once, when training begins: the strip of test images, which is the same on all workers,
   * and a sample of this worker's shard
   */
  | { type: 'pictures'; rank: number; strip: Examples; own: Examples }
  | ({ type: 'predictions'; rank: number; step: number } & JointPredictions)
  | ({ type: 'clients' } & ClientProgress)
  /** sent in the last evaluation: the averaged model's accuracy, before the local models are tested */
  | { type: 'result'; rank: number; averagedAccuracy: number }
  /**
   * sent at an evaluation: this worker's model and the averaged one, with weights as in
   * TrainedModel
   */
  | { type: 'models'; rank: number; step: number; own: Float32Array; averaged: Float32Array }

/**
 * How far a worker is with the clients that it simulates in a round of cross-device federated
 * learning. Sent now and then in a round that takes long.
 */
export interface ClientProgress {
  rank: number
  /** 0-based */
  round: number
  /** The number of clients that have trained, with the current one as a fraction. */
  learned: number
  /** The number of this worker's clients in the round. */
  of: number
}

/**
 * Adds up the workers' progress in a round. `learned` counts finished clients only, and `of` all
 * clients. Returns null if no worker has reported on this round.
 */
export function countTrainedClients(
  round: number,
  reports: Iterable<ClientProgress>,
): { learned: number; includingUnfinished: number; of: number } | null {
  const sum = { learned: 0, includingUnfinished: 0, of: 0 }
  for (const report of reports) {
    if (report.round !== round) continue
    sum.learned += Math.floor(report.learned)
    sum.includingUnfinished += report.learned
    sum.of += report.of
  }
  return sum.of > 0 ? sum : null
}

/**
 * Predictions of this worker's model and of the averaged model at an evaluation; the latter are
 * null if it was not evaluated.
 */
export interface JointPredictions {
  /**
   * number of test images by actual and predicted class, [classes, classes] row-major: each row is
   * one actual class
   */
  confusion: Uint32Array
  averagedConfusion: Uint32Array | null
  /** for the strip of test images */
  strip: Predictions
  averagedStrip: Predictions | null
}

/**
 * Chooses at most `count` images by the seed, equally many of each class give or take one. Returns
 * their positions, sorted by class.
 */
export function sampleBalanced(labels: Uint8Array, count: number, seed: number): number[] {
  const random = randomStream(seed, 'strip')
  const positionsByClass = new Map<number, number[]>()
  for (const position of shuffle([...labels.keys()], random)) {
    const classPositions = positionsByClass.get(labels[position])
    if (classPositions) classPositions.push(position)
    else positionsByClass.set(labels[position], [position])
  }
  const maxPerClass = Math.max(0, ...[...positionsByClass.values()].map(({ length }) => length))
  // Classes come in the order in which they first appear among the shuffled images, so chance
  // decides which ones get one more.
  const roundRobin = Array.from({ length: maxPerClass }, (_, turn) =>
    [...positionsByClass.values()].flatMap((classPositions) =>
      classPositions.slice(turn, turn + 1),
    ),
  )
  return sortByClass(roundRobin.flat().slice(0, count), labels)
}

/**
 * Chooses at most `count` images, each with the same probability. Returns their positions, sorted
 * by class.
 */
export function sampleUniformly(
  labels: Uint8Array,
  count: number,
  seed: number,
  rank: number,
): number[] {
  return sortByClass(
    shuffle([...labels.keys()], randomStream(seed, 'sample', rank)).slice(0, count),
    labels,
  )
}

const sortByClass = (positions: number[], labels: Uint8Array) =>
  positions.sort((a, b) => labels[a] - labels[b] || a - b)
