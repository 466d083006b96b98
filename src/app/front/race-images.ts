/*
 * The images of the start page's demo, the *race* between workers that train alone and together:
 * samples of each worker's shard, the test images, and the speech bubble in which one worker
 * recognizes a class that it has never seen. `alpha` is the Dirichlet parameter of the label skew.
 */

import { useEffect, useState } from 'react'
import {
  type Examples,
  getRunPartition,
  loadEvaluationSet,
  loadShardSample,
  STRIP_IMAGES,
  sampleBalanced,
  selectExamples,
  shapes10,
} from '../../engine/index.ts'
import { toBitmapUrl } from '../dashboard/shards/bitmap.ts'
import { apportionSamples } from '../lab/run/planned-shards.ts'
import { createRaceConfig, type RaceEvaluation } from '../lab/run/race.ts'

const IMAGES_PER_WORKER = 4

/** The workers' shards in a race. */
export interface RaceShards {
  /** for each worker, the URLs and labels of a few of its images */
  samples: { url: string; label: number }[][]
  /** `counts[worker][class]` */
  counts: readonly (readonly number[])[]
}

/**
 * A test image that all workers classify. `RaceEvaluation.takes` holds each worker's predictions as
 * a string with one digit per test image, in the order of these images.
 */
export interface RaceTestImage {
  url: string
  label: number
}

const { imageShape } = shapes10.manifest
export const { classNames: raceClassNames } = shapes10.manifest

/**
 * Partitions the data as the run itself does. The images are generated, which takes only
 * milliseconds.
 */
export function useRaceShards(alpha: number): RaceShards | null {
  const [shards, setShards] = useState<RaceShards | null>(null)
  useEffect(() => {
    let isCurrent = true
    void loadRaceShards(alpha).then((loadedShards) => isCurrent && setShards(loadedShards))
    return () => {
      isCurrent = false
    }
  }, [alpha])
  return shards
}

async function loadRaceShards(alpha: number): Promise<RaceShards> {
  const partition = await getRunPartition(shapes10, createRaceConfig(alpha, 'together'))
  const samples = await Promise.all(
    partition.counts.map(async (counts, worker) => {
      const sampleCounts = apportionSamples(counts, IMAGES_PER_WORKER)
      const images = await loadShardSample(
        shapes10,
        partition,
        worker,
        (label) => sampleCounts[label],
      )
      return images.flatMap((classImages, label) =>
        classImages.map((image) => ({ url: toBitmapUrl(image, imageShape), label })),
      )
    }),
  )
  return { samples, counts: partition.counts }
}

/** Loads the test images whose predictions a race records. They do not depend on α. */
export async function loadRaceTestImages(): Promise<RaceTestImage[]> {
  const config = createRaceConfig(1, 'together')
  const testSet = await loadEvaluationSet(shapes10, config)
  const { images, labels }: Examples = selectExamples(
    testSet,
    sampleBalanced(testSet.labels, STRIP_IMAGES, config.seed),
  )
  const bytesPerImage = images.length / labels.length
  return Array.from(labels, (label, i) => ({
    url: toBitmapUrl(images.subarray(i * bytesPerImage, (i + 1) * bytesPerImage), imageShape),
    label,
  }))
}

/** What a worker says about a test image of a class that its shard lacks. */
export interface SpeechBubble {
  worker: number
  testImage: RaceTestImage
  isRecognized: boolean
}

const isPredictedCorrectly = (
  evaluation: RaceEvaluation | undefined,
  worker: number,
  imageIndex: number,
  { label }: RaceTestImage,
) => evaluation?.takes?.[worker]?.[imageIndex] === String(label)

/**
 * Chooses a worker that lacks a class, misclassifies an image of it at first, and later learns it
 * from the others for good. Of several such workers, it takes the one that learns last, so that
 * users have time to read the bubble.
 * @param recordedEvaluations a whole race with the same shards, which predicts how this one will go
 * @param currentEvaluation the latest evaluation on screen
 */
export function chooseSpeechBubble(
  recordedEvaluations: readonly RaceEvaluation[],
  currentEvaluation: RaceEvaluation | undefined,
  { counts }: Pick<RaceShards, 'counts'>,
  testImages: readonly RaceTestImage[],
): SpeechBubble | null {
  let latestLearner: { worker: number; imageIndex: number; learnedAt: number } | null = null
  for (const [worker, classCounts] of counts.entries())
    for (const [imageIndex, testImage] of testImages.entries()) {
      if (classCounts[testImage.label] > 0) continue
      // The index of the first evaluation from which on the prediction is always right.
      const learnedAt =
        recordedEvaluations.findLastIndex(
          (evaluation) => !isPredictedCorrectly(evaluation, worker, imageIndex, testImage),
        ) + 1
      if (learnedAt < recordedEvaluations.length && learnedAt > (latestLearner?.learnedAt ?? 0))
        latestLearner = { worker, imageIndex, learnedAt }
    }
  if (!latestLearner) return null
  const testImage = testImages[latestLearner.imageIndex]
  // A lucky guess at an earlier step does not count, because the bubble would have to take it back.
  const hasLearned =
    currentEvaluation !== undefined &&
    currentEvaluation.step >= recordedEvaluations[latestLearner.learnedAt].step
  return {
    worker: latestLearner.worker,
    testImage,
    isRecognized:
      hasLearned &&
      isPredictedCorrectly(
        currentEvaluation,
        latestLearner.worker,
        latestLearner.imageIndex,
        testImage,
      ),
  }
}
