/*
 * Turns images into embeddings for a run that trains on top of the frozen pretrained backbone. That
 * takes far longer than the training, so embeddings are cached and no image is embedded twice.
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
import { describeEmbeddingTime, MAX_EMBEDDING_THREADS } from './duration.ts'
import { EMBEDDING_BATCH_SIZE, type Embed, type Embedders, openBackbone } from './embed.ts'
import { embedInThreads } from './embed-in-threads.ts'

/** Resolves with the embeddings of any number of concatenated images. */
export type EmbedAll = (
  images: Uint8Array,
  shape: ImageShape,
  onProgress?: (fraction: number) => void,
) => Promise<Uint8Array>

/** Starting a thread takes as long as embedding about this many images. */
const MIN_IMAGES_PER_THREAD = 10

const createCache = () => ({
  /**
   * Embeddings by the hash of their image, for the next run of this thread. An hour on a CPU fills
   * about 20 MB.
   */
  embeddingByHash: new Map<string, Uint8Array>(),
  /** Simulated workers share their test images, and so their embeddings. */
  embeddingsByArray: new WeakMap<Uint8Array, Uint8Array>(),
})
/**
 * The caches are separate, because a GPU rounds differently, which must not affect a later CPU run.
 */
const caches = { cpu: createCache(), gpu: createCache() }

/**
 * The parts of a run that the embedder needs. It uses the GPU if the run's settings ask for one, or
 * if `auto` has found one.
 */
interface EmbeddingRun {
  config?: Pick<RunConfig, 'backend'>
  backend?: Pick<Backend, 'choice'>
  signal?: AbortSignal
}

/**
 * Returns a caching embedder. The backbone is opened when the first new image comes, and stays open
 * until `close`. `embed` rejects with the reason of the run's abort signal.
 * @param totalImages an estimate, from which the number of threads follows
 */
export function openEmbedder(
  run: EmbeddingRun,
  dataAccess: DataAccess,
  totalImages: number,
): { embed: EmbedAll; close(): Promise<void> } {
  const { embeddingByHash, embeddingsByArray } = caches[shouldUseGpu(run) ? 'gpu' : 'cpu']
  let embeddersPromise: Promise<Embedders> | undefined
  const embed: EmbedAll = async (images, shape, onProgress) => {
    const cachedEmbeddings = embeddingsByArray.get(images)
    if (cachedEmbeddings) return cachedEmbeddings
    const imageBytes = countImageBytes(shape)
    const imageList = Array.from({ length: images.length / imageBytes }, (_, i) =>
      images.subarray(i * imageBytes, (i + 1) * imageBytes),
    )
    const hashes = imageList.map((image) => bytesToHex(sha256(image)))
    // Pairs of hash and image, without cached images and without duplicates.
    const newImageEntries = [
      ...new Map(
        hashes.flatMap((hash, i) =>
          embeddingByHash.has(hash) ? [] : [[hash, imageList[i]] as const],
        ),
      ),
    ]
    let startedCount = 0
    let doneCount = 0
    const embedRemainingBatches = async (embedBatch: Embed) => {
      while (startedCount < newImageEntries.length) {
        const batch = newImageEntries.slice(startedCount, startedCount + EMBEDDING_BATCH_SIZE)
        startedCount += batch.length
        await yieldToMessages()
        run.signal?.throwIfAborted()
        const embeddings = await embedBatch(concatBytes(...batch.map(([, image]) => image)), shape)
        for (const [i, [hash]] of batch.entries())
          embeddingByHash.set(
            hash,
            embeddings.subarray(i * backbone.width, (i + 1) * backbone.width),
          )
        doneCount += batch.length
        onProgress?.(doneCount / newImageEntries.length)
      }
    }
    if (newImageEntries.length > 0) {
      onProgress?.(0)
      embeddersPromise ??= openEmbedders(run, dataAccess, totalImages)
      await Promise.all((await embeddersPromise).instances.map(embedRemainingBatches))
    }
    const embeddings = new Uint8Array(hashes.length * backbone.width)
    for (const [i, hash] of hashes.entries())
      embeddings.set(embeddingByHash.get(hash) as Uint8Array, i * backbone.width)
    embeddingsByArray.set(images, embeddings)
    return embeddings
  }
  // A failure to open the backbone is ignored here, because `embed` has already reported it.
  return { embed, close: async () => (await embeddersPromise?.catch(() => null))?.end() }
}

const shouldUseGpu = ({ config, backend }: EmbeddingRun) =>
  Boolean(
    backend &&
      (config?.backend === 'auto' ? backend.choice.hardware : config?.backend.startsWith('wgsl')),
  )

/**
 * Opens the backbone on the GPU or on CPU threads. With the backend `auto`, it falls back to the
 * CPU if the GPU fails its self-test.
 */
async function openEmbedders(
  run: EmbeddingRun,
  { loadBackbone, threads, showMessage }: DataAccess,
  totalImages: number,
): Promise<Embedders> {
  if (!loadBackbone)
    throw new LabError(
      'model',
      'startFrom: got backbone, but there is no pretrained backbone here; allowed: scratch',
    )
  const packedBackbone = await loadBackbone()
  if (run.backend && shouldUseGpu(run)) {
    let gpu: Awaited<ReturnType<typeof openSeparateGpu>> | undefined
    try {
      gpu = await openSeparateGpu(run.backend.choice)
      return { instances: [await openBackbone(packedBackbone, gpu.backend)], end: gpu.close }
    } catch (error) {
      gpu?.close()
      if (run.config?.backend !== 'auto') throw error
    }
  }
  const cores = await threads?.take(
    Math.min(MAX_EMBEDDING_THREADS, Math.ceil(totalImages / MIN_IMAGES_PER_THREAD)),
  )
  showMessage?.(describeEmbeddingTime(totalImages, Math.max(1, cores?.count ?? 1)))
  if (threads && cores && cores.count > 1)
    return embedInThreads(packedBackbone, cores, threads.start)
  const releaseCores = () => cores?.release()
  const embedInThisThread = await openBackbone(packedBackbone).catch((error) => {
    releaseCores()
    throw error
  })
  return { instances: [embedInThisThread], end: releaseCores }
}

/**
 * Wraps `embed` so that it reports the progress of all calls together. An array of images that is
 * passed twice counts once.
 */
export function addEmbeddingProgress(
  embed: EmbedAll,
  totalImages: number,
  onProgress: (fraction: number) => void,
): EmbedAll {
  const countedArrays = new WeakSet<Uint8Array>()
  let doneCount = 0
  return (images, shape) => {
    const countBefore = doneCount
    if (!countedArrays.has(images)) doneCount += images.length / countImageBytes(shape)
    countedArrays.add(images)
    const count = doneCount - countBefore
    return embed(images, shape, (fraction) =>
      onProgress(Math.min(1, (countBefore + fraction * count) / totalImages)),
    )
  }
}
