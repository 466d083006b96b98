/* Embeds image files for a command, on all cores. */

import {
  createLocalDataAccess,
  type LocalDataOptions,
} from '../../../../cli/threads/local-data-access.ts'
import { backbone } from '../../../../engine/index.ts'
import { openEmbedder } from '../../embeddings/embeddings.ts'
import { decodeImageFiles, type ImageSource } from './read-images.ts'

/** The number of images that are in memory at once. Each takes 29 KB. */
const CHUNK_SIZE = 500

/**
 * Reads images at the input size of the pretrained backbone, and resolves with their embeddings.
 * The embeddings of unreadable files are meaningless.
 */
export async function embedImageFiles(
  files: readonly ImageSource[],
  options: LocalDataOptions = {},
  onProgress?: (doneCount: number) => void,
): Promise<Uint8Array> {
  const { input, width } = backbone
  const { embed, close } = openEmbedder(options, createLocalDataAccess(options), files.length)
  try {
    const embeddings = new Uint8Array(files.length * width)
    for (let chunkStart = 0; chunkStart < files.length; chunkStart += CHUNK_SIZE) {
      const chunk = files.slice(chunkStart, chunkStart + CHUNK_SIZE)
      const { images } = await decodeImageFiles(chunk, input.imageShape)
      embeddings.set(
        await embed(images, input.imageShape, (fraction) =>
          onProgress?.(chunkStart + Math.round(fraction * chunk.length)),
        ),
        chunkStart * width,
      )
    }
    return embeddings
  } finally {
    await close()
  }
}
