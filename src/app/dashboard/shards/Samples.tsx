import { useEffect, useMemo, useState } from 'react'
import { type ImageShape, resolveRawDataFormat, userDataOf } from '../../../engine/index.ts'
import { useInsight } from '../../lab/predictions/insight-store.ts'
import {
  countSamples,
  MAX_SAMPLES,
  type PlannedPartition,
  sampleShards,
} from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import type { ExampleImages } from '../../record/predictions/recorded-insight.ts'
import { bitmapUrl } from './bitmap.ts'
import type { Deal } from './use-deal.ts'

/** `images[rank][class]` are links to some of the worker's images. */
type SamplesOfDeal = string[][][]

interface Props {
  of: SamplesOfDeal
  rank: number
  label: number
  /** number of the worker's images of this class, as a share of the largest number in the table */
  share: number
}

/** Some of the images that a worker has of a class: the more of them, the more it has. */
export function Samples({ of: images, rank, label, share }: Props) {
  const shown = images[rank]?.[label]?.slice(0, countSamples(share)) ?? []
  return (
    <span className="samples">
      {shown.map((url, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a worker can have the same image twice
        <img key={i} src={url} alt="" />
      ))}
    </span>
  )
}

const none: SamplesOfDeal = []
const nobody: ReadonlyMap<number, ExampleImages> = new Map()

/**
 * After a change of the settings, images are fetched only once these have stayed the same for this
 * long.
 */
const SETTLED_MS = 200

/**
 * Some images of each worker's shard. Those of a common data set follow from the settings, so every
 * page can fetch them. People's own pictures are only on the pages that train with them.
 */
export function useSamples(
  { config, run }: Pick<Deal, 'config' | 'run'>,
  wanted: boolean,
  total?: number,
): SamplesOfDeal {
  const [samples, setSamples] = useState(none)
  const isOwn = userDataOf(config ?? {}) !== undefined
  const key = JSON.stringify(wanted && !isOwn ? config : null)
  useEffect(() => {
    const partition: PlannedPartition | null = JSON.parse(key)
    if (!partition) return setSamples(none)
    let isCurrent = true
    const fetchSamples = () =>
      sampleShards(partition, total).then(
        (images) =>
          isCurrent && setSamples(linksTo(images, resolveRawDataFormat(partition).imageShape)),
        // The table says what is missing, and does without images.
        () => isCurrent && setSamples(none),
      )
    // Built-in images are drawn, and a few for each worker are fetched, while a slider still moves.
    const isQuick = partition.dataset === 'shapes10' || total !== undefined
    const timer = setTimeout(fetchSamples, isQuick ? 0 : SETTLED_MS)
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [key, total])
  const own = useOwnSamples(run?.id, isOwn && wanted ? config : null)
  return isOwn ? own : samples
}

/**
 * Some images of the workers that train on this page. Their thread has shown them, so nothing is
 * fetched.
 */
export function useOwnSamples(
  run: string | undefined,
  config: PlannedPartition | null,
): SamplesOfDeal {
  const recorded = useLab(({ replay }) => replay?.insight?.pictures)
  const live = useInsight(({ run: of, insight }) => (of === run ? insight.pictures : nobody))
  const pictures = recorded ?? live
  const key = JSON.stringify(config && resolveRawDataFormat(config))
  return useMemo(() => {
    const format: ReturnType<typeof resolveRawDataFormat> | null = JSON.parse(key)
    if (!format) return none
    const byRank: Uint8Array[][][] = []
    for (const { rank, own } of pictures.values())
      byRank[rank] = byClass(own, format.classNames.length)
    return linksTo(byRank, format.imageShape)
  }, [pictures, key])
}

const linksTo = (images: Uint8Array[][][], shape: ImageShape): SamplesOfDeal =>
  images.map((shard) =>
    shard.map((some) => some.slice(0, MAX_SAMPLES).map((image) => bitmapUrl(image, shape))),
  )

function byClass({ images, labels }: ExampleImages['own'], classes: number): Uint8Array[][] {
  const size = images.length / labels.length
  const sorted: Uint8Array[][] = Array.from({ length: classes }, () => [])
  for (const [i, label] of labels.entries())
    sorted[label]?.push(images.subarray(i * size, (i + 1) * size))
  return sorted
}
