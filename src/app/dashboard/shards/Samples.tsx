/*
 * Loads and shows a few sample images of each worker's shard, by class.
 */

import { useEffect, useMemo, useState } from 'react'
import { findUserData, type ImageShape, resolveRawDataFormat } from '../../../engine/index.ts'
import { useInsight } from '../../lab/predictions/insight-store.ts'
import {
  countSamples,
  MAX_SAMPLES_PER_CLASS,
  type PlannedPartitionSettings,
  sampleShards,
} from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import type { ExampleImages } from '../../record/predictions/recorded-insight.ts'
import { toBitmapUrl } from './bitmap.ts'
import type { ShardView } from './use-shard-view.ts'

/** The URLs of sample images, as `[rank][class][i]`. */
type SampleUrls = string[][][]

interface Props {
  urls: SampleUrls
  rank: number
  label: number
  /** number of the worker's images of this class, as a share of the largest number in the table */
  share: number
}

/**
 * Shows sample images of one class of a worker's shard. The more images of that class the worker
 * has, the more are shown.
 */
export function Samples({ urls, rank, label, share }: Props) {
  const shownUrls = urls[rank]?.[label]?.slice(0, countSamples(share)) ?? []
  return (
    <span className="samples">
      {shownUrls.map((url, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a worker can have the same image twice
        <img key={i} src={url} alt="" />
      ))}
    </span>
  )
}

const NO_SAMPLES: SampleUrls = []
const NO_IMAGES: ReadonlyMap<number, ExampleImages> = new Map()

/** Images are fetched only once the settings have stayed the same for this long. */
const DEBOUNCE_MS = 200

/**
 * Returns sample images of each worker's shard. Shards of a public data set follow from the
 * settings, so every page can fetch them. Users' own images exist only on the pages that train on
 * them.
 * @param imagesPerWorker limits the number of images of each worker
 */
export function useSamples(
  { config, run }: Pick<ShardView, 'config' | 'run'>,
  isEnabled: boolean,
  imagesPerWorker?: number,
): SampleUrls {
  const [samples, setSamples] = useState(NO_SAMPLES)
  const isUserData = findUserData(config ?? {}) !== undefined
  // The partition is serialized so that the effect compares it by value.
  const partitionJson = JSON.stringify(isEnabled && !isUserData ? config : null)
  useEffect(() => {
    const partition: PlannedPartitionSettings | null = JSON.parse(partitionJson)
    if (!partition) return setSamples(NO_SAMPLES)
    let isCurrent = true
    const show = (urls: SampleUrls) => {
      if (isCurrent) setSamples(urls)
    }
    const fetchSamples = () =>
      sampleShards(partition, imagesPerWorker).then(
        (images) => show(toSampleUrls(images, resolveRawDataFormat(partition).imageShape)),
        // A failure is reported elsewhere in the card, so only the images are left out here.
        () => show(NO_SAMPLES),
      )
    // Generating the built-in Shapes-10 data set, or fetching a few images for each worker, is fast
    // enough to follow a slider.
    const isQuick = partition.dataset === 'shapes10' || imagesPerWorker !== undefined
    const timer = setTimeout(fetchSamples, isQuick ? 0 : DEBOUNCE_MS)
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [partitionJson, imagesPerWorker])
  const userDataSamples = useOwnSamples(run?.id, isUserData && isEnabled ? config : null)
  return isUserData ? userDataSamples : samples
}

/**
 * Returns sample images of the workers that train on this page. Their training thread has already
 * sent these, so nothing is fetched.
 */
export function useOwnSamples(
  runId: string | undefined,
  config: PlannedPartitionSettings | null,
): SampleUrls {
  const replayImages = useLab(({ replay }) => replay?.insight?.pictures)
  const liveImages = useInsight(({ runId: insightRunId, insight }) =>
    insightRunId === runId ? insight.pictures : NO_IMAGES,
  )
  const examplesByRank = replayImages ?? liveImages
  const formatJson = JSON.stringify(config && resolveRawDataFormat(config))
  return useMemo(() => {
    const format: ReturnType<typeof resolveRawDataFormat> | null = JSON.parse(formatJson)
    if (!format) return NO_SAMPLES
    const imagesByRank: Uint8Array[][][] = []
    for (const { rank, own: shardExamples } of examplesByRank.values())
      imagesByRank[rank] = groupByClass(shardExamples, format.classNames.length)
    return toSampleUrls(imagesByRank, format.imageShape)
  }, [examplesByRank, formatJson])
}

const toSampleUrls = (images: Uint8Array[][][], shape: ImageShape): SampleUrls =>
  images.map((shard) =>
    shard.map((classImages) =>
      classImages.slice(0, MAX_SAMPLES_PER_CLASS).map((image) => toBitmapUrl(image, shape)),
    ),
  )

function groupByClass(
  { images, labels }: ExampleImages['own'],
  classCount: number,
): Uint8Array[][] {
  const bytesPerImage = images.length / labels.length
  const imagesByClass: Uint8Array[][] = Array.from({ length: classCount }, () => [])
  for (const [i, label] of labels.entries())
    imagesByClass[label]?.push(images.subarray(i * bytesPerImage, (i + 1) * bytesPerImage))
  return imagesByClass
}
