/*
 * Turns images into embeddings for a run that starts from the backbone. That takes far longer than
 * the training, so no image is embedded twice.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes } from '@noble/hashes/utils.js'
import type { DataAccess } from '../../../cluster/index.ts'
import {
  type Backend,
  backbone,
  countImageBytes,
  type ImageShape,
  LabError,
  openSeparateGpu,
  type RunConfig,
  yieldToMessages,
} from '../../../engine/index.ts'
import { embeddingLine, MAX_EMBEDDING_THREADS } from './duration.ts'
import { EMBEDDED_TOGETHER, type Embed, openBackbone } from './embed.ts'
import { embedInThreads } from './embed-in-threads.ts'

/** Resolves with the embeddings of images that lie one after the other. */
export type EmbedAll = (
  images: Uint8Array,
  shape: ImageShape,
  onProgress?: (fraction: number) => void,
) => Promise<Uint8Array>

/** The backbone, opened once or several times to embed as many batches at once. */
export interface Embedders {
  all: Embed[]
  end(): void
}

/** Starting a thread takes as long as embedding about this many images. */
const MIN_FOR_THREAD = 10

const emptyCache = () => ({
  /**
   * Embeddings by the hash of their image, for the next run of this thread. An hour on a CPU fills
   * about 20 MB.
   */
  known: new Map<string, Uint8Array>(),
  /** Simulated workers share their test images, and so their embeddings. */
  shared: new WeakMap<Uint8Array, Uint8Array>(),
})
/** A GPU rounds differently, and a later run on the CPU must not depend on it. */
const caches = { cpu: emptyCache(), gpu: emptyCache() }

/**
 * With a run's settings and backend, the GPU embeds if the run asks for it, or if `auto` has found
 * one.
 */
interface Embedding {
  config?: Pick<RunConfig, 'backend'>
  backend?: Pick<Backend, 'choice'>
  signal?: AbortSignal
}

/**
 * The network is opened only when an image is new, and stays open until `close`. `embed` rejects
 * with the signal's reason.
 * @param total about how many images will come
 */
export function openEmbedder(
  run: Embedding,
  place: DataAccess,
  total: number,
): { embed: EmbedAll; close(): Promise<void> } {
  const { known, shared } = caches[wantsGpu(run) ? 'gpu' : 'cpu']
  let opening: Promise<Embedders> | undefined
  const embed: EmbedAll = async (images, shape, onProgress) => {
    const before = shared.get(images)
    if (before) return before
    const size = countImageBytes(shape)
    const all = Array.from({ length: images.length / size }, (_, i) =>
      images.subarray(i * size, (i + 1) * size),
    )
    const keys = all.map((image) => bytesToHex(sha256(image)))
    const fresh = [
      ...new Map(keys.flatMap((key, i) => (known.has(key) ? [] : [[key, all[i]] as const]))),
    ]
    let [taken, done] = [0, 0]
    const embedNext = async (embedBatch: Embed) => {
      while (taken < fresh.length) {
        const some = fresh.slice(taken, taken + EMBEDDED_TOGETHER)
        taken += some.length
        await yieldToMessages()
        run.signal?.throwIfAborted()
        const rows = await embedBatch(concatBytes(...some.map(([, image]) => image)), shape)
        for (const [i, [key]] of some.entries())
          known.set(key, rows.subarray(i * backbone.width, (i + 1) * backbone.width))
        done += some.length
        onProgress?.(done / fresh.length)
      }
    }
    if (fresh.length > 0) {
      onProgress?.(0)
      opening ??= openEmbedders(run, place, total)
      await Promise.all((await opening).all.map(embedNext))
    }
    const rows = new Uint8Array(keys.length * backbone.width)
    for (const [i, key] of keys.entries())
      rows.set(known.get(key) as Uint8Array, i * backbone.width)
    shared.set(images, rows)
    return rows
  }
  // A network that could not be opened has already failed the work.
  return { embed, close: async () => (await opening?.catch(() => null))?.end() }
}

const wantsGpu = ({ config, backend }: Embedding) =>
  Boolean(
    backend &&
      (config?.backend === 'auto' ? backend.choice.hardware : config?.backend.startsWith('wgsl')),
  )

/** With `auto`, the CPU also embeds if the GPU fails its self-test. */
async function openEmbedders(
  run: Embedding,
  { loadBackbone, threads, tell }: DataAccess,
  total: number,
): Promise<Embedders> {
  if (!loadBackbone)
    throw new LabError(
      'model',
      'startFrom: got backbone, but there is no pretrained backbone here; allowed: scratch',
    )
  const packed = await loadBackbone()
  if (run.backend && wantsGpu(run)) {
    let gpu: Awaited<ReturnType<typeof openSeparateGpu>> | undefined
    try {
      gpu = await openSeparateGpu(run.backend.choice)
      return { all: [await openBackbone(packed, gpu.backend)], end: gpu.close }
    } catch (error) {
      gpu?.close()
      if (run.config?.backend !== 'auto') throw error
    }
  }
  const cores = await threads?.take(
    Math.min(MAX_EMBEDDING_THREADS, Math.ceil(total / MIN_FOR_THREAD)),
  )
  tell?.(embeddingLine(total, Math.max(1, cores?.count ?? 1)))
  if (threads && cores && cores.count > 1) return embedInThreads(packed, cores, threads.start)
  const end = () => cores?.release()
  const here = await openBackbone(packed).catch((error) => {
    end()
    throw error
  })
  return { all: [here], end }
}

/**
 * Reports the progress of all calls together, which have `total` images. Those that come a second
 * time count once.
 */
export function withProgress(
  embed: EmbedAll,
  total: number,
  onProgress: (fraction: number) => void,
): EmbedAll {
  const counted = new WeakSet<Uint8Array>()
  let done = 0
  return (images, shape) => {
    const before = done
    if (!counted.has(images)) done += images.length / countImageBytes(shape)
    counted.add(images)
    const count = done - before
    return embed(images, shape, (part) => onProgress(Math.min(1, (before + part * count) / total)))
  }
}
