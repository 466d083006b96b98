import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { countCompressedBytes, readBlocks } from './blocks.ts'
import type { BlockLayout } from './dataset.ts'

const BLOCK = 1_024
const content = Uint8Array.from({ length: 3 * BLOCK + 100 }, (_, i) => (i * i) % 251)
const packed = Array.from({ length: 4 }, (_, i) =>
  gzipSync(content.subarray(i * BLOCK, (i + 1) * BLOCK)),
)
const blocks: BlockLayout = { blockBytes: BLOCK, stored: packed.map(({ length }) => length) }
const file = Buffer.concat(packed)

function read(start: number, count: number, of: Uint8Array = file) {
  const asked: [number, number][] = []
  const stored = async (from: number, bytes: number) => {
    asked.push([from, bytes])
    return of.subarray(from, from + bytes)
  }
  return readBlocks(blocks, 'speeches/train.bin', start, count, stored).then((bytes) => ({
    bytes,
    asked,
  }))
}

it.each([
  [0, 10],
  [BLOCK - 1, 2],
  [BLOCK, BLOCK],
  [700, 2 * BLOCK],
  [3 * BLOCK + 99, 1],
  [5, 0],
])('reads from byte %i a range of %i bytes', async (start, count) => {
  expect((await read(start, count)).bytes).toEqual(content.subarray(start, start + count))
})

it('fetches only the blocks that cover the range, in one request', async () => {
  const [first, second, third] = blocks.stored
  expect((await read(BLOCK + 5, BLOCK)).asked).toEqual([[first, second + third]])
  expect(countCompressedBytes(blocks)).toBe(file.length)
})

it('says which file is damaged or too short', async () => {
  await expect(
    read(
      0,
      10,
      file.map((byte) => byte ^ 1),
    ),
  ).rejects.toThrow(/^speeches\/train\.bin: damaged/)
  await expect(read(3 * BLOCK, 101)).rejects.toThrow(
    'speeches/train.bin: ends at byte 3172, expected at least 3173',
  )
})
