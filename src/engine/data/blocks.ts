/*
 * Reads byte ranges of a file that consists of separately gzipped blocks. Compression shrinks text
 * to a third, but a tab could not fetch a range of a file that the server compresses as a whole.
 * With blocks, it fetches only those that cover its range, which works on any static host.
 */

import { z } from 'zod'
import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import type { BlockLayout } from './dataset.ts'
import { decompress } from './decompress.ts'

/**
 * `blockBytes` is the size of a block before compression, and `stored` has the compressed size of
 * each block.
 */
export const blocksSchema = z.object({
  blockBytes: z.int().min(1_024),
  stored: z.array(z.int().min(1)).min(1),
}) satisfies z.ZodType<BlockLayout>

/** Returns the length of the compressed file. */
export const countCompressedBytes = ({ stored: compressedSizes }: BlockLayout): number =>
  sum(compressedSizes)

/**
 * Reads bytes [start, start + count) of the uncompressed content.
 * @param fileName for messages to the user
 * @param readCompressed reads a byte range of the compressed file
 * @throws LabError `dataset` if a block is damaged
 */
export async function readBlocks(
  { blockBytes, stored: compressedSizes }: BlockLayout,
  fileName: string,
  start: number,
  count: number,
  readCompressed: (start: number, count: number) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  if (count === 0) return new Uint8Array()
  const firstBlock = Math.floor(start / blockBytes)
  const neededSizes = compressedSizes.slice(firstBlock, Math.ceil((start + count) / blockBytes))
  const compressed = await readCompressed(
    sum(compressedSizes.slice(0, firstBlock)),
    sum(neededSizes),
  )
  const content = new Uint8Array(neededSizes.length * blockBytes)
  let readOffset = 0
  let contentBytes = 0
  for (const compressedBytes of neededSizes) {
    const block = compressed.slice(readOffset, readOffset + compressedBytes)
    readOffset += compressedBytes
    const blockContent = await decompress(fileName, new Blob([block]).stream(), {
      length: blockBytes,
    })
    if (blockContent.length > blockBytes)
      throw new LabError(
        'dataset',
        `${fileName}: a block of ${blockContent.length} bytes, expected at most ${blockBytes}.`,
      )
    content.set(blockContent, contentBytes)
    contentBytes += blockContent.length
  }
  const skippedBytes = start - firstBlock * blockBytes
  if (contentBytes < skippedBytes + count)
    throw new LabError(
      'dataset',
      `${fileName}: ends at byte ${firstBlock * blockBytes + contentBytes}, expected at least ${start + count}.`,
    )
  return content.subarray(skippedBytes, skippedBytes + count)
}
