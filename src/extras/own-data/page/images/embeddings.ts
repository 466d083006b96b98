/*
 * The pretrained backbone in this page: downloads it when it is first needed, and embeds images in
 * a thread. The embeddings stay in this tab, like the images.
 */

import { proxy } from 'comlink'
import { create } from 'zustand'
import { getErrorMessage } from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { startThread } from '../threads.ts'

type BackboneState =
  /** `unasked` means that nothing has needed the backbone yet */
  | { phase: 'unasked' | 'ready' }
  /** `totalBytes` is 0 until a download begins */
  | { phase: 'loading'; loadedBytes: number; totalBytes: number }
  | { phase: 'missing'; reason: string }

interface BackboneStore {
  backboneState: BackboneState
  /** the number of training images that have no embedding yet */
  pendingCount: number
}

export const useBackbone = create<BackboneStore>()(() => ({
  backboneState: { phase: 'unasked' },
  pendingCount: 0,
}))

export const getDatasetsUrl = (): string => new URL('datasets/', location.href).href

/** The embedding of each image, for as long as the image exists. */
export const embeddingByImage = new WeakMap<Uint8Array, Uint8Array>()

/** Copies of images at the backbone's resolution, which are kept only until they are embedded. */
export const highResolutionByImage = new WeakMap<Uint8Array, Uint8Array>()

let backboneThreadPromise: Promise<ReturnType<typeof startThread>> | null = null

/**
 * Resolves with the backbone's thread when it is ready. After a failure, the next call tries again.
 */
export function openBackboneThread(): Promise<ReturnType<typeof startThread>> {
  backboneThreadPromise ??= loadInThread()
  return backboneThreadPromise
}

async function loadInThread() {
  const thread = startThread()
  const showProgress = (loadedBytes: number, totalBytes: number) =>
    useBackbone.setState({ backboneState: { phase: 'loading', loadedBytes, totalBytes } })
  showProgress(0, 0)
  await thread
    .run((jobs) => jobs.openBackbone(getDatasetsUrl(), proxy(showProgress)))
    .catch((error) => failBackbone(thread, error))
  useBackbone.setState({ backboneState: { phase: 'ready' } })
  return thread
}

function failBackbone(thread: ReturnType<typeof startThread>, error: unknown): never {
  thread.end()
  backboneThreadPromise = null
  useBackbone.setState({ backboneState: { phase: 'missing', reason: getErrorMessage(error) } })
  throw error
}

/** Resolves with the embedding of a square color image. Rejects with a message for the user. */
export async function embedImage(image: Uint8Array): Promise<Uint8Array> {
  const cachedEmbedding = embeddingByImage.get(image)
  if (cachedEmbedding) return cachedEmbedding
  const thread = await openBackboneThread()
  const inputImage = highResolutionByImage.get(image) ?? image
  const embedding = await thread
    .run((jobs) => jobs.embed(inputImage, getStoredImageShape(inputImage)))
    .catch((error) => failBackbone(thread, error))
  embeddingByImage.set(image, embedding)
  highResolutionByImage.delete(image)
  return embedding
}

/**
 * Returns the concatenated embeddings of these images as a field of `Examples`. If one is
 * missing, it returns no field, and the training worker embeds the images itself.
 */
export function collectEmbeddings(images: readonly Uint8Array[]): { embeddings?: Uint8Array } {
  const embeddings = images.flatMap((image) => embeddingByImage.get(image) ?? [])
  if (embeddings.length === 0 || embeddings.length < images.length) return {}
  const concatenated = new Uint8Array(embeddings.length * embeddings[0].length)
  for (const [i, embedding] of embeddings.entries())
    concatenated.set(embedding, i * embedding.length)
  return { embeddings: concatenated }
}
