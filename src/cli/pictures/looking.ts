/* The backbone for commands: gets it with its progress on the terminal, and uses all cores. */

import { availableParallelism } from 'node:os'
import { embeddingLine, embedInThreads, MAX_EMBEDDING_THREADS, type OpenEmbedders, withRows } from '../../cluster/index.ts'
import { backbone } from '../../engine/index.ts'
import { ensureBackbone, hasBackbone } from '../datasets/index.ts'
import { progressLine } from '../system/progress.ts'
import { startThread } from '../threads/index.ts'
import { type Picture, readPictures } from './read-pictures.ts'

/** Starting a thread takes as long as looking at about this many pictures. */
const MIN_FOR_THREAD = 10

/** Resolves with the packed backbone, which is downloaded if it is missing. @throws LabError `model` */
export async function loadBackbone(signal?: AbortSignal): Promise<Uint8Array> {
  if (await hasBackbone()) return ensureBackbone({ signal })
  const line = progressLine(backbone.title)
  const packed = await ensureBackbone({ signal, onProgress: ({ stage, fraction, detail }) => line.update(stage, fraction, detail) })
  line.done(`ready (${backbone.credit})`)
  return packed
}

export interface Looking {
  /** most threads; default: one for each core */
  threads?: number
  signal?: AbortSignal
  /** Shows a sentence to the user. */
  tell?(line: string): void
}

/** Opens the backbone for so many pictures, and says how long they will take. */
export function looksFor(pictures: number, { threads = availableParallelism(), signal, tell }: Looking): OpenEmbedders {
  const count = Math.min(threads, MAX_EMBEDDING_THREADS, Math.ceil(pictures / MIN_FOR_THREAD))
  const load = async () => {
    const packed = await loadBackbone(signal)
    tell?.(embeddingLine(pictures, count))
    return packed
  }
  return embedInThreads(load, count, startThread)
}

/** Pictures that are in memory at once, with 29 KB each. */
const AT_ONCE = 500

/** Reads pictures at the size that the network takes, and resolves with their rows. Those of unreadable files mean nothing. */
export function rowsOfFiles(
  files: readonly Picture[],
  looking: Looking = {},
  onProgress?: (done: number) => void,
  isLegacy = false,
): Promise<Uint8Array> {
  const { input, width } = backbone
  return withRows({ ...looking, openEmbedders: looksFor(files.length, looking) }, async (rowsOf) => {
    const rows = new Uint8Array(files.length * width)
    for (let first = 0; first < files.length; first += AT_ONCE) {
      const some = files.slice(first, first + AT_ONCE)
      const { images } = await readPictures(some, input.imageShape, undefined, isLegacy)
      rows.set(await rowsOf(images, input.imageShape, (part) => onProgress?.(first + Math.round(part * some.length))), first * width)
    }
    return rows
  })
}
