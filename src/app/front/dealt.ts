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
import { createRaceConfig, type Moment } from '../lab/run/race.ts'

/** Pictures that are shown of each worker. */
const SHOWN = 4

/** Who has which pictures in a race with this α. */
export interface Dealt {
  /** links to a few pictures of each worker, and what is on them */
  own: { url: string; label: number }[][]
  /** `counts[worker][class]` */
  counts: readonly (readonly number[])[]
}

/**
 * A test picture for which the models are asked. Its place is that of the digits in `Moment.takes`.
 */
export interface Asked {
  url: string
  label: number
}

const { imageShape } = shapes10.manifest
export const { classNames } = shapes10.manifest

/**
 * Deals the pictures as the run itself does. They are drawn by the lab, which takes milliseconds.
 */
export function useDealt(alpha: number): Dealt | null {
  const [dealt, setDealt] = useState<Dealt | null>(null)
  useEffect(() => {
    let isCurrent = true
    void deal(alpha).then((next) => isCurrent && setDealt(next))
    return () => {
      isCurrent = false
    }
  }, [alpha])
  return dealt
}

async function deal(alpha: number): Promise<Dealt> {
  const partition = await getRunPartition(shapes10, createRaceConfig(alpha, true))
  const own = await Promise.all(
    partition.counts.map(async (counts, worker) => {
      const shown = apportionSamples(counts, SHOWN)
      const images = await loadShardSample(shapes10, partition, worker, (label) => shown[label])
      return images.flatMap((some, label) =>
        some.map((image) => ({ url: toBitmapUrl(image, imageShape), label })),
      )
    }),
  )
  return { own, counts: partition.counts }
}

/** The test pictures that all workers of a race show each other's models, whatever α is. */
export async function askedPictures(): Promise<Asked[]> {
  const config = createRaceConfig(1, true)
  const test = await loadEvaluationSet(shapes10, config)
  const { images, labels }: Examples = selectExamples(
    test,
    sampleBalanced(test.labels, STRIP_IMAGES, config.seed),
  )
  const size = images.length / labels.length
  return Array.from(labels, (label, i) => ({
    url: toBitmapUrl(images.subarray(i * size, (i + 1) * size), imageShape),
    label,
  }))
}

/** What a worker says about a test picture whose class it has never seen among its own. */
export interface Voice {
  worker: number
  picture: Asked
  knows: boolean
}

const isRight = (moment: Moment | undefined, worker: number, at: number, { label }: Asked) =>
  moment?.takes?.[worker]?.[at] === String(label)

/**
 * The worker whose surprise tells the most: it lacks a class, fails at first, and later learns the
 * name from the others for good. Of several, the one that takes longest, so that people have time
 * to read.
 * @param recorded a whole race with the same pictures, which says how it will go
 * @param now the latest moment on screen
 */
export function voiceOf(
  recorded: readonly Moment[],
  now: Moment | undefined,
  { counts }: Pick<Dealt, 'counts'>,
  asked: readonly Asked[],
): Voice | null {
  let best: { worker: number; at: number; since: number } | null = null
  for (const [worker, own] of counts.entries())
    for (const [at, picture] of asked.entries()) {
      if (own[picture.label] > 0) continue
      const since = recorded.findLastIndex((moment) => !isRight(moment, worker, at, picture)) + 1
      if (since < recorded.length && since > (best?.since ?? 0)) best = { worker, at, since }
    }
  if (!best) return null
  const picture = asked[best.at]
  // A lucky guess before that would have to be taken back.
  const isForGood = now !== undefined && now.step >= recorded[best.since].step
  return {
    worker: best.worker,
    picture,
    knows: isForGood && isRight(now, best.worker, best.at, picture),
  }
}
