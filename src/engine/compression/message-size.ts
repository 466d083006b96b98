/* Predicts the size of a compressor's messages on the wire, before there are any. */

import { countValueBytes } from '../base/codes.ts'
import { countLowRankBytes } from '../base/low-rank.ts'
import { sum } from '../base/sums.ts'
import { listChunks } from './chunk-top-k.ts'
import type { CompressorConfig } from './index.ts'
import { listFactoredShapes } from './low-rank.ts'
import type { ValueBits } from './quantizer.ts'
import { countKeptEntries } from './select.ts'
import type { VectorShape } from './types.ts'

/**
 * Returns the bytes of a message's values and positions.
 * @param senderCount for the mean of several messages, as a server sends it back. Sparse messages
 * are taken to have no position in common.
 */
export function predictMessageBytes(
  compressor: CompressorConfig,
  shape: VectorShape,
  bits: ValueBits,
  senderCount = 1,
): number {
  const { size } = shape
  const quantizedBits = bits === 32 ? undefined : bits
  const countSparseBytes = (keptCount: number) => {
    const count = Math.min(size, senderCount * keptCount)
    return countValueBytes(count, quantizedBits) + countPositionBytes(count, size)
  }
  switch (compressor.id) {
    case 'identity':
      return countValueBytes(size, quantizedBits)
    case 'byte':
      return senderCount > 1 ? 4 * size : 4 + size
    case 'sign':
      return senderCount > 1 ? 4 * size : 4 + size / 8
    case 'low-rank':
      return countLowRankBytes(listFactoredShapes(compressor, shape))
    case 'block': {
      const sizes = (compressor.perTensor && shape.tensors) || [size]
      const count = sum(sizes.map((length) => countKeptEntries(compressor.ratio, length)))
      return countValueBytes(count, quantizedBits) + BLOCK_EDGE_BYTES * sizes.length
    }
    case 'chunk-top-k':
      return countSparseBytes(sum(listChunks(compressor, shape).map(({ k }) => k)))
    case 'top-k':
    case 'sampled-top-k':
      return countSparseBytes(countKeptEntries(compressor.ratio, size))
  }
}

const BLOCK_EDGE_BYTES = 4

/** The most that positions take in the shorter of a bitmap and the Rice code of their gaps. */
function countPositionBytes(count: number, size: number): number {
  const riceBits = Array.from(
    { length: 24 },
    (_, shift) => count * (shift + 1) + (size - count) / (1 << shift),
  )
  return Math.min(size, ...riceBits) / 8
}
