import type { RunConfig } from '../../../engine/index.ts'

/** Each thread needs about 250 MB while it opens the network. */
export const MAX_EMBEDDING_THREADS = 8

/** Time for an image on one core of an AMD EPYC. */
const SECONDS_EACH = 0.08

/** Says how long it takes to embed so many images, on so many cores. */
export function embeddingLine(images: number, cores: number): string {
  const seconds = (images * SECONDS_EACH) / cores
  const time =
    seconds < 90
      ? `${Math.max(2, Math.round(seconds))} seconds`
      : `${Math.round(seconds / 60)} minutes`
  return `the pretrained backbone first embeds ${images.toLocaleString('en-US')} images, which takes about ${time} on ${cores === 1 ? 'one core' : `${cores} cores`}`
}

/** Number of images that all workers of a run on a shared data set embed together. */
export const imagesToEmbed = ({ trainImages, testImages, heldOutImages }: RunConfig): number =>
  trainImages + (heldOutImages > 0 ? 0 : testImages)
