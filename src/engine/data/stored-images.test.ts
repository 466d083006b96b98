import { describe, expect, it } from 'vitest'
import { IMAGE_BYTES } from './sets/cifar.fixture.ts'
import { buildNormalizationTable, normalizeImages, REFLECT_FLAG } from './stored-images.ts'

const table = buildNormalizationTable({ mean: [0.5, 0.25, 0], std: [0.5, 0.25, 1] })

describe('stored images', () => {
  it('are scaled per channel: (byte / 255 - mean) / std', () => {
    const values = normalizeImages(
      { bytes: new Uint8Array(IMAGE_BYTES).fill(255), crops: new Int8Array(3), table },
      [32, 32, 3],
    )
    expect([...values.subarray(0, 6)]).toEqual([1, 3, 1, 1, 3, 1])
  })

  it('are shifted with black padding and flipped, each by its own crop', () => {
    const bytes = new Uint8Array(2 * IMAGE_BYTES)
    bytes[0] = 255
    bytes[IMAGE_BYTES] = 255
    const values = normalizeImages(
      { bytes, crops: Int8Array.of(-2, -3, 0, 0, 0, 1), table },
      [32, 32, 3],
    )
    const redAt = (image: number, row: number, column: number) =>
      values[image * IMAGE_BYTES + (row * 32 + column) * 3]
    expect([redAt(0, 2, 3), redAt(0, 0, 0)]).toEqual([1, -1])
    expect([redAt(1, 0, 31), redAt(1, 0, 0)]).toEqual([1, -1])
  })

  it('are reflected beyond their edge when asked', () => {
    const bytes = Uint8Array.from({ length: IMAGE_BYTES }, (_, i) => Math.floor(i / 3) % 32)
    const crops = Int8Array.of(0, -2, REFLECT_FLAG, 0, 2, REFLECT_FLAG, 0, 2, REFLECT_FLAG + 1)
    const values = normalizeImages(
      { bytes: Uint8Array.from([...bytes, ...bytes, ...bytes]), crops, table },
      [32, 32, 3],
    )
    const columns = (image: number, from: number) =>
      Array.from({ length: 4 }, (_, i) =>
        Math.round(values[image * IMAGE_BYTES + (from + i) * 3 + 2] * 255),
      )
    expect([columns(0, 0), columns(1, 28), columns(2, 0)]).toEqual([
      [2, 1, 0, 1],
      [30, 31, 30, 29],
      [29, 30, 31, 30],
    ])
  })
})
