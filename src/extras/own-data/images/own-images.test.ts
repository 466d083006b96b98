import { expect, it } from 'vitest'
import { parseRunConfig, shapes10 } from '../../../engine/index.ts'
import { getStoredImageShape, resizeStoredImage } from './own-images.ts'

it('resizes an image to each size, and restores a small one exactly after enlarging it', async () => {
  const small = await shapes10.testImages(1)
  const large = resizeStoredImage(small, 64)
  expect(getStoredImageShape(large)).toEqual([64, 64, 3])
  expect([...large.subarray(0, 9)]).toEqual([
    ...small.subarray(0, 3),
    ...small.subarray(0, 3),
    ...small.subarray(3, 6),
  ])
  expect(resizeStoredImage(large, 32)).toEqual(small)

  const checkered = Uint8Array.from(
    { length: 64 * 64 * 3 },
    (_, i) => 200 * ((Math.floor(i / 3) + Math.floor(i / 192)) % 2),
  )
  expect(new Set(resizeStoredImage(checkered, 32))).toEqual(new Set([100]))
})

it('scales only own images, and allows the pretrained weights only for 32 x 32 pixels', () => {
  const own = { dataset: 'own', classNames: ['cat', 'dog'], model: 'cnn' }
  expect(parseRunConfig(own)).toMatchObject({ imageSize: 32, startFrom: 'cifar10' })
  expect(parseRunConfig({ ...own, imageSize: 64 })).toMatchObject({
    imageSize: 64,
    startFrom: 'scratch',
  })
  expect(() => parseRunConfig({ ...own, imageSize: 64, startFrom: 'cifar10' })).toThrow(
    /^startFrom: got cifar10, but .*; allowed: scratch/,
  )
  expect(() => parseRunConfig({ dataset: 'cifar10', imageSize: 64 })).toThrow(
    /^imageSize: got 64, but .*; allowed: 32/,
  )
  expect(() => parseRunConfig({ ...own, imageSize: 225 })).toThrow(/imageSize: got 225; .*224/)
})
