/* Turns a worker's pictures into rows for a run that starts from the backbone. That takes far longer than the training, so no picture is looked at twice. */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes } from '@noble/hashes/utils.js'
import {
  type Backend,
  backbone,
  EMBEDDED_TOGETHER,
  type Embed,
  type ImageShape,
  imageBytes,
  LabError,
  openBackbone,
  openGpuBeside,
  type RunConfig,
  yieldToMessages,
} from '../../engine/index.ts'

/** Resolves with the packed backbone, from wherever this program has it. @throws LabError `model` */
export type LoadBackbone = () => Promise<Uint8Array>

/** Opens the backbone once or several times, to look at as many pictures at once. */
export type OpenEmbedders = () => Promise<{ embedders: Embed[]; end(): void }>

/** Opens the backbone in this thread. */
export const embedHere =
  (load: LoadBackbone): OpenEmbedders =>
  async () => ({ embedders: [await openBackbone(await load())], end() {} })

/** Resolves with the rows of pictures that lie one after the other. */
export type RowsOf = (pictures: Uint8Array, shape: ImageShape, onProgress?: (fraction: number) => void) => Promise<Uint8Array>

const emptyCache = () => ({
  /** Rows by the hash of their picture, for the next run of this thread. An hour on a CPU fills about 20 MB. */
  known: new Map<string, Uint8Array>(),
  /** Simulated workers share their test images, and so their rows. */
  shared: new WeakMap<Uint8Array, Uint8Array>(),
})
/** A GPU rounds differently, and a later run on the CPU must not depend on it. */
const caches = { cpu: emptyCache(), gpu: emptyCache() }

interface Embedding {
  openEmbedders?: OpenEmbedders
  signal?: AbortSignal
  /** With these, the GPU embeds if the run asks for it, or if `auto` has found one. */
  loadBackbone?: LoadBackbone
  backend?: Pick<Backend, 'choice'>
  config?: Pick<RunConfig, 'backend'>
}

/** Returns null if the CPU is to embed. With `auto`, it also does if the GPU fails its self-test. */
function embedOnGpu({ config, backend, loadBackbone, openEmbedders }: Embedding): OpenEmbedders | null {
  const isAuto = config?.backend === 'auto'
  if (!backend || !loadBackbone || !(isAuto ? backend.choice.hardware : config?.backend.startsWith('wgsl'))) return null
  return async () => {
    const packed = await loadBackbone()
    let gpu: Awaited<ReturnType<typeof openGpuBeside>> | undefined
    try {
      gpu = await openGpuBeside(backend.choice)
      return { embedders: [await openBackbone(packed, gpu.backend)], end: gpu.close }
    } catch (error) {
      gpu?.close()
      if (isAuto && openEmbedders) return openEmbedders()
      throw error
    }
  }
}

/**
 * Does work that may need rows. The network is opened only if a picture is new, and closed after the work.
 * @throws the signal's reason
 */
export async function withRows<Result>(options: Embedding, work: (rowsOf: RowsOf) => Promise<Result>): Promise<Result> {
  const onGpu = embedOnGpu(options)
  const openEmbedders = onGpu ?? options.openEmbedders
  const { known, shared } = caches[onGpu ? 'gpu' : 'cpu']
  let opening: ReturnType<OpenEmbedders> | undefined
  const rowsOf: RowsOf = async (pictures, shape, onProgress) => {
    const before = shared.get(pictures)
    if (before) return before
    const size = imageBytes(shape)
    const all = Array.from({ length: pictures.length / size }, (_, i) => pictures.subarray(i * size, (i + 1) * size))
    const keys = all.map((picture) => bytesToHex(sha256(picture)))
    const fresh = new Map(keys.flatMap((key, i) => (known.has(key) ? [] : [[key, all[i]] as const])))
    if (fresh.size > 0) {
      if (!openEmbedders) throw new LabError('model', 'startFrom: got backbone, but there is no pretrained backbone here; allowed: scratch')
      onProgress?.(0)
      opening ??= openEmbedders()
      const waiting = [...fresh]
      let [taken, done] = [0, 0]
      const lookAtNext = async (embed: Embed) => {
        while (taken < waiting.length) {
          const some = waiting.slice(taken, taken + EMBEDDED_TOGETHER)
          taken += some.length
          await yieldToMessages()
          options.signal?.throwIfAborted()
          const rows = await embed(concatBytes(...some.map(([, picture]) => picture)), shape)
          for (const [i, [key]] of some.entries()) known.set(key, rows.subarray(i * backbone.width, (i + 1) * backbone.width))
          done += some.length
          onProgress?.(done / fresh.size)
        }
      }
      await Promise.all((await opening).embedders.map(lookAtNext))
    }
    const rows = new Uint8Array(keys.length * backbone.width)
    for (const [i, key] of keys.entries()) rows.set(known.get(key) as Uint8Array, i * backbone.width)
    shared.set(pictures, rows)
    return rows
  }
  try {
    return await work(rowsOf)
  } finally {
    // A network that could not be opened has already failed the work.
    ;(await opening?.catch(() => null))?.end()
  }
}

/** Reports the progress of all calls together, which have `total` pictures. Those that come a second time count once. */
export function withProgress(rowsOf: RowsOf, total: number, onProgress: (fraction: number) => void): RowsOf {
  const counted = new WeakSet<Uint8Array>()
  let done = 0
  return (pictures, shape) => {
    const before = done
    if (!counted.has(pictures)) done += pictures.length / imageBytes(shape)
    counted.add(pictures)
    const count = done - before
    return rowsOf(pictures, shape, (part) => onProgress(Math.min(1, (before + part * count) / total)))
  }
}

/** Time for a picture on one core; see docs/guides/own-images.md. */
const SECONDS_EACH = 0.08

/** Says how long it takes to look at so many pictures, on so many cores. */
export function embeddingLine(pictures: number, cores: number): string {
  const seconds = (pictures * SECONDS_EACH) / cores
  const time = seconds < 90 ? `${Math.max(2, Math.round(seconds))} seconds` : `${Math.round(seconds / 60)} minutes`
  return `the pretrained backbone first embeds ${pictures.toLocaleString('en-US')} images, which takes about ${time} on ${cores === 1 ? 'one core' : `${cores} cores`}`
}

/** Number of pictures that all workers of a run on a shared data set look at together. */
export const imagesToEmbed = ({ trainImages, testImages, heldOutImages }: RunConfig): number =>
  trainImages + (heldOutImages > 0 ? 0 : testImages)
