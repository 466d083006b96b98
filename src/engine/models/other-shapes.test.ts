// @module-tag long

import { expect, it } from 'vitest'
import { chooseBackend } from '../backends/choose.ts'
import { expectClose } from '../backends/contract/float64.fixture.ts'
import { openBackend } from '../backends/index.ts'
import { randomStream } from '../base/random.ts'
import { BatchStream } from '../data/batches.ts'
import { countImageBytes } from '../data/dataset.ts'
import { parseManifest } from '../data/manifest.ts'
import { openPreparedDataset } from '../data/prepared-dataset.ts'
import { idxFormats } from '../data/sets/index.ts'
import { shapes10 } from '../data/shapes10.ts'
import { loadShard } from '../data/shard.ts'
import { buildNormalizationTable } from '../data/stored-images.ts'
import { getRunPartition } from '../settings/run-partition.ts'
import { buildModel, type ModelName } from './index.ts'
import { initialParameters } from './initialize.ts'

const PER_CLASS = 20
const [HEIGHT, WIDTH] = [16, 24]

/** Creates images of gray noise: plain, with horizontal stripes, and with vertical stripes. */
function grayImages() {
  const manifest = parseManifest(
    JSON.stringify({
      schema: 'tabswarm/dataset/1',
      name: 'gray',
      title: 'Gray',
      source: 'this test',
      testRecords: 1,
      classes: 3,
      classNames: ['noise', 'across', 'down'],
      trainClassCounts: [PER_CLASS, PER_CLASS, PER_CLASS],
      imageShape: [HEIGHT, WIDTH, 1],
      mean: [0.5],
      std: [0.25],
    }),
    'manifest.json',
    'gray',
  )
  const random = randomStream(1, 'gray')
  const pixels = Uint8Array.from({ length: 3 * PER_CLASS * HEIGHT * WIDTH }, (_, i) => {
    const [row, column] = [Math.floor(i / WIDTH) % HEIGHT, i % WIDTH]
    const label = Math.floor(i / (PER_CLASS * HEIGHT * WIDTH))
    return random.integer(128) + 60 * ([0, row, column][label] & 2)
  })
  const records = new Uint8Array(Uint32Array.from({ length: 3 * PER_CLASS }, (_, i) => i).buffer)
  return openPreparedDataset(manifest, async ({ name }, start, count) =>
    (name === 'train.bin' ? pixels : records).subarray(start, start + count),
  )
}

const learningRates: [ModelName, number][] = [
  ['cnn-tiny', 0.05],
  ['vit-sl', 0.01],
]

it.each(learningRates)(
  '%s learns images of another shape, with the gradients of tfjs',
  async (name, learningRate) => {
    const dataset = grayImages()
    const choice = {
      trainImages: 3 * PER_CLASS,
      workers: 1,
      partition: 'iid' as const,
      alpha: 1,
      seed: 1,
    }
    const shard = await loadShard(dataset, await getRunPartition(dataset, choice), 0)
    const batches = new BatchStream(shard, buildNormalizationTable(dataset.manifest), {
      batchSize: 12,
      augment: true,
      seed: 1,
      worker: 0,
    })
    const model = buildModel(name, dataset.manifest)
    const [own, oracle] = await Promise.all(
      (['simd', 'wasm'] as const).map(async (engine) =>
        (await openBackend(await chooseBackend(engine))).runner(model),
      ),
    )
    const [x, g, at, expected] = [
      own.space.zeros(),
      own.space.zeros(),
      oracle.space.zeros(),
      oracle.space.zeros(),
    ]
    x.write(initialParameters(model, 1))
    const losses: number[] = []
    for (let step = 0; step < 20; step++) {
      const batch = batches.take()
      await own.gradient(x, batch, g)
      losses.push(await own.loss())
      if (step < 2) {
        at.write(await x.read())
        await oracle.gradient(at, batch, expected)
        expect(losses[step]).toBeCloseTo(await oracle.loss(), 4)
        expectClose(await g.read(), await expected.read(), 'gradient', { tolerance: 1e-4 })
      }
      x.add(-learningRate, g)
    }
    expect(losses[19]).toBeLessThan(0.7 * losses[0])
  },
)

it.each<ModelName>([
  'cnn-tiny',
  'cnn',
  'resnet20-gn',
  'resnet20-bn',
  'vit',
  'vit-sl',
  'cnn-niid',
  'cnn-dropout',
])('%s has the gradients of tfjs for MNIST', async (name) => {
  const { imageShape, classNames } = idxFormats.mnist
  const model = buildModel(name, { imageShape, classes: classNames.length })
  // With some images, an input of a ReLU is zero within rounding errors. Its gradient then differs,
  // and none of these has one.
  const random = randomStream(2, 'digits')
  const labels = Uint8Array.of(7, 2, 1, 0)
  const images = Float32Array.from(
    { length: labels.length * countImageBytes(imageShape) },
    () => 2 * random.uniform() - 1,
  )
  const gradients: Float32Array[] = []
  for (const engine of ['simd', 'wasm'] as const) {
    const runner = (await openBackend(await chooseBackend(engine))).runner(model)
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    x.write(initialParameters(model, 1))
    await runner.gradient(x, { images, labels, seeds: Uint32Array.from(labels) }, g)
    gradients.push(await g.read())
  }
  expectClose(gradients[0], gradients[1], 'gradient', { tolerance: 1e-3 })
})

it('a stored data set that names no shape has images of 32 x 32 x 3', () => {
  const { imageShape: _, ...stored } = shapes10.manifest
  expect(parseManifest(JSON.stringify(stored), 'manifest.json', 'shapes10')).toEqual(
    shapes10.manifest,
  )
})
