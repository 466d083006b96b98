/* Embeds image files for a command, on all cores. */

import {
  createLocalDataAccess,
  type LocalDataOptions,
} from '../../../../cli/threads/local-data-access.ts'
import { backbone } from '../../../../engine/index.ts'
import { openEmbedder } from '../../embeddings/embeddings.ts'
import { type Picture, readPictures } from './read-images.ts'

/** Images that are in memory at once, with 29 KB each. */
const AT_ONCE = 500

/**
 * Reads images at the size that the backbone takes, and resolves with their embeddings. Those of
 * unreadable files mean nothing.
 */
export async function embedFiles(
  files: readonly Picture[],
  preparing: LocalDataOptions = {},
  onProgress?: (done: number) => void,
  isLegacy = false,
): Promise<Uint8Array> {
  const { input, width } = backbone
  const { embed, close } = openEmbedder(preparing, createLocalDataAccess(preparing), files.length)
  try {
    const rows = new Uint8Array(files.length * width)
    for (let first = 0; first < files.length; first += AT_ONCE) {
      const some = files.slice(first, first + AT_ONCE)
      const { images } = await readPictures(some, input.imageShape, undefined, isLegacy)
      rows.set(
        await embed(images, input.imageShape, (part) =>
          onProgress?.(first + Math.round(part * some.length)),
        ),
        first * width,
      )
    }
    return rows
  } finally {
    await close()
  }
}
