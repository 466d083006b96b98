import type { RunConfig } from '../../../engine/index.ts'

/** Each thread needs about 250 MB while it opens the backbone. */
export const MAX_EMBEDDING_THREADS = 8

/** The time to embed one image on one core of an AMD EPYC. */
const SECONDS_PER_IMAGE = 0.08

/** Returns a line for the user that estimates how long the embedding will take. */
export function describeEmbeddingTime(imageCount: number, coreCount: number): string {
  const seconds = (imageCount * SECONDS_PER_IMAGE) / coreCount
  const time =
    seconds < 90
      ? `${Math.max(2, Math.round(seconds))} seconds`
      : `${Math.round(seconds / 60)} minutes`
  return `the pretrained backbone first embeds ${imageCount.toLocaleString('en-US')} images, which takes about ${time} on ${coreCount === 1 ? 'one core' : `${coreCount} cores`}`
}

/** Returns the number of images that all workers of a run on a shared data set embed together. */
export const countImagesToEmbed = ({ trainImages, testImages, heldOutImages }: RunConfig): number =>
  trainImages + (heldOutImages > 0 ? 0 : testImages)
