import { describe, expect, it } from 'vitest'
import { openBackend } from '../backends/index.ts'
import { randomStream, shuffle } from '../base/random.ts'
import { ModelBuilder } from '../models/builder.ts'
import { IMAGE_BYTES } from './sets/cifar.fixture.ts'
import { shapes10 } from './shapes10.ts'
import { type Batch, buildNormalizationTable } from './stored-images.ts'

describe('Shapes-10', () => {
  it('is deterministic: any range is the same however it is read', async () => {
    const whole = await shapes10.trainImages(990, 30)
    expect(await shapes10.trainImages(1000, 5)).toEqual(
      whole.subarray(10 * IMAGE_BYTES, 15 * IMAGE_BYTES),
    )
    expect(await shapes10.testImages(3)).toEqual(
      (await shapes10.testImages(10)).subarray(0, 3 * IMAGE_BYTES),
    )
  })

  it('has ten classes of equal size, and record numbers that ascend within each and cover all', async () => {
    const { trainClassCounts, testRecords } = shapes10.manifest
    expect(trainClassCounts).toEqual(new Array(10).fill(1000))
    const records = await shapes10.trainRecords()
    for (let label = 0; label < 10; label++) {
      const ofClass = [...records.subarray(label * 1000, label * 1000 + 1000)]
      expect(ofClass).toEqual(ofClass.toSorted((a, b) => a - b))
    }
    expect(new Set(records).size).toBe(10_000)
    expect((await shapes10.testLabels()).length).toBe(testRecords)
  })

  it('leaves a linear model below 60 %', { tags: 'long' }, async () => {
    const test = batchOf(
      await shapes10.testImages(1_000),
      (await shapes10.testLabels()).slice(0, 1_000),
    )
    const accuracies: number[] = []
    for await (const predictions of linearModel(await shapes10.trainImages(0, 10_000), test, 5))
      accuracies.push(
        test.labels.filter((label, i) => predictions[i] === label).length / test.labels.length,
      )
    expect(accuracies).toHaveLength(5)
    expect(Math.max(...accuracies)).toBeLessThan(0.6)
    // The model does learn something, so the upper bound is meaningful.
    expect(Math.max(...accuracies)).toBeGreaterThan(0.2)
  })
})

const BATCH = 100
const table = buildNormalizationTable(shapes10.manifest)

function batchOf(bytes: Uint8Array, labels: Uint8Array): Batch {
  return { images: { bytes, crops: new Int8Array(labels.length * 3), table }, labels }
}

/**
 * Trains a softmax regression with Adam, and yields its predictions for the test images after each
 * epoch.
 */
async function* linearModel(
  images: Uint8Array,
  test: Batch,
  epochs: number,
): AsyncGenerator<Uint8Array> {
  const g = new ModelBuilder([32, 32, 3])
  g.dense('head', g.flatten('flatten', g.input), 10, {
    weight: { kind: 'constant', value: 0 },
    bias: null,
  })
  const backend = await openBackend({
    name: 'simd',
    reason: 'a test',
    adapter: null,
    hardware: false,
    selfTest: null,
  })
  const runner = backend.runner(g.build('linear'))
  const [x, gradientAtX] = [runner.space.zeros(), runner.space.zeros()]
  const [weights, mean, square] = [0, 1, 2].map(() => new Float32Array(10 * IMAGE_BYTES))
  const uniform = randomStream(1, 'linear model')
  const order = Uint32Array.from({ length: images.length / IMAGE_BYTES }, (_, i) => i)
  const bytes = new Uint8Array(BATCH * IMAGE_BYTES)
  let steps = 0
  for (let epoch = 0; epoch < epochs; epoch++) {
    shuffle(order, uniform)
    for (let first = 0; first < order.length; first += BATCH) {
      const chosen = order.subarray(first, first + BATCH)
      chosen.forEach((image, i) =>
        bytes.set(images.subarray(image * IMAGE_BYTES, (image + 1) * IMAGE_BYTES), i * IMAGE_BYTES),
      )
      const labels = Uint8Array.from(chosen, (image) => Math.floor(image / 1_000))
      await runner.gradient(x, batchOf(bytes, labels), gradientAtX)
      const gradient = await gradientAtX.read()
      steps++
      const rate = (5e-4 * Math.sqrt(1 - 0.999 ** steps)) / (1 - 0.9 ** steps)
      for (let k = 0; k < gradient.length; k++) {
        mean[k] += 0.1 * (gradient[k] - mean[k])
        square[k] += 0.001 * (gradient[k] * gradient[k] - square[k])
        weights[k] -= (rate * mean[k]) / (Math.sqrt(square[k]) + 1e-7)
      }
      x.write(weights)
    }
    yield (await runner.evaluate(x, test)).predictions
  }
}
