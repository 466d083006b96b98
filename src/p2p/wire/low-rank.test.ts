import { expect, it } from 'vitest'
import { countLowRankBytes } from '../../engine/base/low-rank.ts'
import { readLowRank } from './low-rank.ts'

function read(rows: number, columns: number, rank: number, size = rows * columns, extraBytes = 0) {
  const bytes = new Uint8Array(countLowRankBytes([{ rows, columns, rank }]) + extraBytes)
  new Uint32Array(bytes.buffer, 0, 3).set([rows, columns, rank])
  return readLowRank(bytes, 1, size)
}

it('reads factors only if their shapes fit the vector, the bytes and the largest rank', () => {
  expect(read(40, 50, 32)?.shapes).toEqual([{ rows: 40, columns: 50, rank: 32 }])
  expect(read(40, 50, 33)).toBeNull()
  expect(read(4, 50, 5)).toBeNull()
  expect(read(40, 50, 0)).toBeNull()
  expect(read(40, 50, 8, 2_001)).toBeNull()
  expect(read(40, 50, 8, 2_000, -1)).toBeNull()
  expect(readLowRank(new Uint8Array(20), 2 ** 30, 2_000)).toBeNull()
})
