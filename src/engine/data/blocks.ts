import { z } from 'zod'
import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import { decompress } from './decompress.ts'

/*
 * Text takes a third of the bytes when it is compressed, but of a file that a server compresses, a
 * tab could not fetch a part. So such a file consists of blocks that are compressed on their own,
 * and a tab fetches those in which its part lies. This works on any host.
 */

/** A file of compressed blocks. */
export interface Blocks {
  /** length of each block when it is unpacked; the last one may be shorter */
  blockBytes: number
  /** length of each block as it is stored */
  stored: number[]
}

export const blocksSchema = z.object({
  blockBytes: z.int().min(1_024),
  stored: z.array(z.int().min(1)).min(1),
}) satisfies z.ZodType<Blocks>

/** Length of the file. */
export const storedBytes = ({ stored }: Blocks): number => sum(stored)

/**
 * Reads bytes [start, start + count) of what is in the blocks.
 * @param place name of the file for messages to the user
 * @param readStored reads so many bytes of the file from a position on
 * @throws LabError `dataset` if a block is damaged
 */
export async function readBlocks(
  { blockBytes, stored }: Blocks,
  place: string,
  start: number,
  count: number,
  readStored: (start: number, count: number) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  if (count === 0) return new Uint8Array()
  const first = Math.floor(start / blockBytes)
  const wanted = stored.slice(first, Math.ceil((start + count) / blockBytes))
  const packed = await readStored(sum(stored.slice(0, first)), sum(wanted))
  const unpacked = new Uint8Array(wanted.length * blockBytes)
  let from = 0
  let filled = 0
  for (const bytes of wanted) {
    const block = packed.slice(from, from + bytes)
    from += bytes
    const text = await decompress(place, new Blob([block]).stream(), { length: blockBytes })
    if (text.length > blockBytes)
      throw new LabError(
        'dataset',
        `${place}: a block of ${text.length} bytes, expected at most ${blockBytes}.`,
      )
    unpacked.set(text, filled)
    filled += text.length
  }
  const before = start - first * blockBytes
  if (filled < before + count)
    throw new LabError(
      'dataset',
      `${place}: ends at byte ${first * blockBytes + filled}, expected at least ${start + count}.`,
    )
  return unpacked.subarray(before, before + count)
}
