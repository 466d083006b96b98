import { expect, it } from 'vitest'
import { shapes10 } from './shapes10.ts'
import { applyFeatureShift, shiftNames } from './shift.ts'

const { imageShape } = shapes10.manifest
const mean = (values: ArrayLike<number>) =>
  Array.from(values).reduce((a, b) => a + b, 0) / values.length

it('shifts the same images differently for each worker, from one extreme to the other', async () => {
  const images = await shapes10.trainImages(0, 4)
  const seen = (shift: (typeof shiftNames)[number], rank: number) =>
    applyFeatureShift(images, imageShape, shift, { rank, workers: 5 })
  for (const shift of shiftNames) {
    expect(seen(shift, 1)).toHaveLength(images.length)
    if (shift !== 'none') expect(seen(shift, 0)).not.toEqual(seen(shift, 4))
  }
  expect(mean(seen('brightness', 0))).toBeLessThan(mean(images) - 40)
  expect(mean(seen('brightness', 4))).toBeGreaterThan(mean(images) + 40)
  // The worker in the middle sees what is there, and so does the first with blur.
  for (const [shift, rank] of [
    ['brightness', 2],
    ['rotation', 2],
    ['blur', 0],
    ['none', 4],
  ] as const)
    expect(seen(shift, rank)).toEqual(images)
  const contrast = (pixels: Uint8Array) =>
    mean(pixels.subarray(3).map((value, i) => Math.abs(value - pixels[i])))
  expect(contrast(seen('blur', 4))).toBeLessThan(contrast(images) / 2)
  expect(images).toEqual(await shapes10.trainImages(0, 4))
})

it('keeps pixels in range', async () => {
  const white = new Uint8Array(32 * 32 * 3).fill(250)
  expect(
    Math.max(...applyFeatureShift(white, imageShape, 'brightness', { rank: 4, workers: 5 })),
  ).toBe(255)
  expect(
    Math.min(
      ...applyFeatureShift(white.fill(3), imageShape, 'brightness', { rank: 0, workers: 5 }),
    ),
  ).toBe(0)
})
