// @module-tag long

import { expect, test } from 'vitest'
import { IMAGE_BYTES } from '../../../engine/data/sets/cifar.fixture.ts'
import {
  buildModel,
  buildNormalizationTable,
  chooseBackend,
  computeNoisyGradient,
  initialParameters,
  normalizeImages,
  openBackend,
  randomStream,
  shapes10,
} from '../../../engine/index.ts'
import { invertGradient } from './inversion.ts'

test('reconstructs an image from its gradient, but not from a noisy one', async () => {
  const backend = await openBackend(await chooseBackend('simd'))
  const model = buildModel('cnn-tiny', shapes10.manifest)
  const runner = backend.runner(model)
  const [at, gradient] = [runner.space.zeros(), runner.space.zeros()]
  at.write(initialParameters(model, 42))
  const bytes = (await shapes10.testImages(2)).subarray(IMAGE_BYTES)
  const images = normalizeImages(
    { bytes, crops: new Int8Array(3), table: buildNormalizationTable(shapes10.manifest) },
    model.imageShape,
  )
  const batch = { images, labels: (await shapes10.testLabels()).subarray(1, 2) }

  const similarity = async () => {
    let last = images
    for await (const { image } of invertGradient(runner, model, at, await gradient.read()))
      last = image
    return Math.abs(correlation(last, images))
  }
  await runner.gradient(at, batch, gradient)
  expect(await similarity()).toBeGreaterThan(0.7)
  await computeNoisyGradient(runner, at, batch, gradient, {
    clip: 10,
    deviation: 10,
    expectedSize: 1,
    random: randomStream(1, 'noise'),
  })
  expect(await similarity()).toBeLessThan(0.2)
})

function correlation(a: Float32Array, b: Float32Array): number {
  const centered = (values: Float32Array) => {
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length
    return values.map((value) => value - mean)
  }
  const [x, y] = [centered(a), centered(b)]
  const product = (p: Float32Array, q: Float32Array) =>
    p.reduce((sum, value, i) => sum + value * q[i], 0)
  return product(x, y) / Math.sqrt(product(x, x) * product(y, y))
}
