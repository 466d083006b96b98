// @module-tag long

import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createBenchBatch } from '../../../extras/measure/device/device-speed.ts'
import { randomStream } from '../../base/random.ts'
import { relativeError, sum } from '../../base/sums.ts'
import { countImageBytes, type ImageShape } from '../../data/dataset.ts'
import { idxFormats } from '../../data/sets/index.ts'
import { shapes10 } from '../../data/shapes10.ts'
import { normalizeImages, type StoredImages } from '../../data/stored-images.ts'
import { ModelBuilder } from '../../models/builder.ts'
import { modelsWithEveryLayer } from '../../models/every-layer.fixture.ts'
import { buildModel, type ModelName } from '../../models/index.ts'
import { initialParameters } from '../../models/initialize.ts'
import type { DataShape } from '../../models/types.ts'
import { chooseBackend } from '../choose.ts'
import { hasFloat16Shaders } from '../gpu.ts'
import { openBackend } from '../index.ts'
import { createTrialBatch } from '../trial-data.ts'
import type { Backend } from '../types.ts'
import { Commands } from './commands.ts'

const batch = {
  images: Float32Array.from({ length: 3072 }, (_, i) => Math.sin(i)),
  labels: Uint8Array.of(3),
}

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('wgsl'))
})

const hardwareBackends: Record<string, Backend> = {}

/**
 * A backend with the kernels that GPUs get. Tests share it, so that each shader is compiled once.
 */
async function openAsHardware(name: 'wgsl' | 'wgsl-f16'): Promise<Backend> {
  hardwareBackends[name] ??= await openBackend({ ...(await chooseBackend(name)), hardware: true })
  return hardwareBackends[name]
}

/** Builds a model with a dense layer over the mean colors. */
function smallModel() {
  const g = new ModelBuilder([32, 32, 3])
  g.dense('head', g.meanPool('pool', g.input), 10, {
    weight: { kind: 'uniform', bound: 1 },
    bias: null,
  })
  return g.build('small')
}

describe('training on wgsl', () => {
  it('submits before it has recorded more passes than Firefox on a Mac can take', async () => {
    const [x, y] = [backend.vectors(4).zeros(), backend.vectors(4).zeros()]
    await y.read()
    const [begun, submitted] = [
      vi.spyOn(GPUCommandEncoder.prototype, 'beginComputePass'),
      vi.spyOn(GPUQueue.prototype, 'submit'),
    ]
    for (let i = 0; i < 1_500; i++) {
      y.write(Float32Array.of(1, 2, 3, 4))
      x.add(1, y)
    }
    expect([...(await x.read())]).toEqual([1_500, 3_000, 4_500, 6_000])
    expect([begun.mock.calls.length, submitted.mock.calls.length >= 3]).toEqual([1_500, true])
    vi.restoreAllMocks()
  })

  it('allocates no buffer after the second step, and lowers the loss', async () => {
    const model = buildModel('cnn-tiny', shapes10.manifest)
    const runner = backend.runner(model)
    const [x, g, m] = [runner.space.zeros(), runner.space.zeros(), runner.space.zeros()]
    x.write(initialParameters(model, 1))
    const losses: number[] = []
    const buffers: number[] = []
    for (let step = 0; step < 50; step++) {
      await runner.gradient(x, batch, g)
      // Some losses are never read.
      if (step % 3 !== 2) losses.push(await runner.loss())
      x.add(-0.005, m.scale(0.9).add(1, g))
      buffers.push(backend.allocations())
    }
    expect(new Set(buffers.slice(1)).size).toBe(1)
    expect(losses[losses.length - 1]).toBeLessThan(losses[0] / 2)
  })

  const digits: DataShape = { imageShape: idxFormats.mnist.imageShape, classes: 10 }
  it.each<[ModelName, number, DataShape]>([
    ['cnn-tiny', 5, shapes10.manifest],
    ['cnn', 18, shapes10.manifest],
    ['resnet20-bn', 8, shapes10.manifest],
    ['cnn-tiny', 5, digits],
    ['cnn', 18, digits],
    ['resnet20-gn', 4, digits],
    ['vit', 4, digits],
    ['cnn-dropout', 12, digits],
    ['gpt-tiny', 2, digits],
  ])('passes its own test with %s on batches of %i', async (name, batch, data) => {
    const runner = backend.runner(buildModel(name, data))
    const stages: number[] = []
    const found = await runner.prepare(batch, { onProgress: (fraction) => stages.push(fraction) })
    expect(found?.loss).toBeLessThan(1e-4)
    expect(found?.gradient).toBeLessThan(1e-3)
    expect(stages.at(-1)).toBe(1)
    runner.dispose()
  })

  it.each<ModelName>(['resnet20-gn', 'resnet20-bn'])(
    'passes the self-test with the hardware kernels for %s',
    async (name) => {
      const runner = (await openAsHardware('wgsl')).runner(buildModel(name, shapes10.manifest))
      const found = await runner.prepare(2)
      expect(found?.loss).toBeLessThan(1e-4)
      expect(found?.gradient).toBeLessThan(1e-3)
      runner.dispose()
    },
  )

  it.each(modelsWithEveryLayer)(
    'passes the self-test with the hardware kernels for $name, also in float16',
    async (model) => {
      for (const name of (await hasFloat16Shaders())
        ? (['wgsl', 'wgsl-f16'] as const)
        : (['wgsl'] as const)) {
        const runner = (await openAsHardware(name)).runner(model)
        expect((await runner.prepare(8))?.loss).toBeLessThan(name === 'wgsl' ? 1e-4 : 4e-3)
        runner.dispose()
      }
    },
  )

  it('adds up the gradients of layers with tied weights, with plain and hardware kernels', async () => {
    const g = new ModelBuilder([32, 32, 3])
    const init = { weight: { kind: 'uniform', bound: 0.4 }, bias: null } as const
    let x = g.dense('first', g.meanPool('pool', g.input), 10, init)
    for (const name of ['a', 'b', 'c']) {
      g.nameOverrides = ['shared']
      x = g.dense(name, x, 10, init)
    }
    const model = g.build('tied')
    expect(model.parameters.filter(({ isTied }) => isTied)).toHaveLength(1)
    for (const device of [backend, await openAsHardware('wgsl')]) {
      const runner = device.runner(model)
      expect((await runner.prepare(3, { evaluated: 0 }))?.gradient).toBeLessThan(1e-4)
      runner.dispose()
    }
  })

  it('resumes interleaved passes at each BatchNorm, with one computation of every layer', async () => {
    const block = [{ op: 'conv', out: 16 }, { op: 'batch-norm' }]
    const layers = JSON.stringify([
      { op: 'max-pool', size: 4 },
      ...block,
      { op: 'relu', name: 'x' },
      ...block,
      { op: 'add', with: 'x' },
      { op: 'relu' },
      ...block,
    ])
    const model = buildModel('own-layers', shapes10.manifest, { layers })
    const batches = [1, 2].map((seed) => createTrialBatch(model, 3, seed))
    const measure = async (device: Backend) => {
      const runner = device.runner(model)
      const parameters = runner.space.zeros()
      parameters.write(initialParameters(model, 1))
      const passes = batches.map((part) => runner.beginPass(parameters, part))
      const meanSquares: number[] = []
      const stops = model.nodes.flatMap(({ layer }) =>
        layer.op === 'batch-norm' ? layer.mean.offset : [],
      )
      for (const meanOffset of stops)
        for (const pass of passes) {
          const input = await pass.continueTo(meanOffset)
          const squares =
            'values' in input ? input.values.map((x) => x * x) : input.moments.slice(16)
          meanSquares.push(sum(squares) / squares.length)
        }
      for (const owner of [...passes, parameters, runner]) owner.dispose()
      return Float32Array.from(meanSquares)
    }
    const expected = await measure(await openBackend(await chooseBackend('simd')))
    const countFlops = vi.spyOn(Commands.prototype, 'countFlops')
    onTestFinished(() => countFlops.mockRestore())
    expect(relativeError(await measure(await openAsHardware('wgsl')), expected)).toBeLessThan(1e-4)
    const convolutions = countFlops.mock.calls.filter(([flops]) => flops > 0)
    expect(convolutions).toHaveLength(3 * batches.length)
    if (await hasFloat16Shaders())
      expect(relativeError(await measure(await openAsHardware('wgsl-f16')), expected)).toBeLessThan(
        4e-3,
      )
  })

  it('keeps working after tens of thousands of commands', async () => {
    const model = smallModel()
    const runner = backend.runner(model)
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    x.write(initialParameters(model, 1))
    const losses: number[] = []
    for (let round = 0; round < 8; round++) {
      for (let i = 0; i < 5_000; i++) x.scale(i % 2 === 0 ? 2 : 0.5)
      await runner.gradient(x, batch, g)
      losses.push(await runner.loss())
    }
    expect(new Set(losses).size).toBe(1)
  })

  it.each<[ModelName, number]>([
    ['cnn', 2],
    ['resnet20-bn', 2],
    ['gpt-tiny', 1],
  ])('computes %s for several workers at once as for each alone', async (name, size) => {
    const model = buildModel(name, shapes10.manifest)
    const { images, labels } = await createBenchBatch(size, model)
    const batches = [0, 1, 2].map((i) => ({
      images: { ...images, bytes: images.bytes.map((byte) => (byte + 40 * i) % 256) },
      labels: labels.map((label) => (label + i) % model.classes),
    }))
    /** Trains two steps, in the second of which a worker is missing. */
    const train = async (together: number) => {
      const workers = batches.map((batch, i) => {
        const runner = backend.runner(model, together)
        const [x, g] = [runner.space.zeros(), runner.space.zeros()]
        x.write(initialParameters(model, i))
        const step = async () => {
          await runner.gradient(x, batch, g)
          x.add(-0.01, g)
          return [await runner.loss(), ...(await g.read()), ...((await runner.state?.read()) ?? [])]
        }
        return { runner, step }
      })
      const found = [
        await Promise.all(workers.map(({ step }) => step())),
        await Promise.all(workers.slice(1).map(({ step }) => step())),
      ]
      for (const { runner } of workers) runner.dispose()
      return found
    }
    const [alone, together] = [await train(1), await train(3)]
    expect(together).toEqual(alone)
  })

  it('keeps working when a worker leaves before its step is computed', async () => {
    const model = smallModel()
    const [first, second] = [1, 2].map((seed) => {
      const runner = backend.runner(model, 2)
      const [x, g] = [runner.space.zeros(), runner.space.zeros()]
      x.write(initialParameters(model, seed))
      return { runner, x, g, step: () => runner.gradient(x, batch, g) }
    })
    await Promise.all([first.step(), second.step()])
    const loss = await second.runner.loss()

    const unfinished = expect(first.step()).rejects.toThrow('the worker has left')
    const rest = second.step()
    first.x.dispose()
    first.g.dispose()
    first.runner.dispose()
    await Promise.all([unfinished, rest])
    expect(await second.runner.loss()).toBe(loss)
    expect(backend.usable()).toBe(true)
  })

  it('returns the loss of the last gradient, whenever and however often it is read', async () => {
    const runner = backend.runner(smallModel())
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    const lossAt = async (values: Float32Array) => {
      x.write(values)
      await runner.gradient(x, batch, g)
      return runner.loss()
    }
    const [zero, one] = [new Float32Array(30), initialParameters(smallModel(), 1)]
    const expected = [await lossAt(zero), await lossAt(one)]
    expect(expected[0]).toBeCloseTo(Math.log(10), 5)
    expect(expected[1]).not.toBe(expected[0])
    x.write(one)
    await runner.gradient(x, batch, g)
    x.write(zero)
    await runner.gradient(x, batch, g)
    x.write(one)
    expect([await runner.loss(), await runner.loss()]).toEqual([expected[0], expected[0]])
  })

  it('distinguishes models that have the same name', async () => {
    const g = new ModelBuilder([32, 32, 3])
    g.dense('head', g.flatten('flatten', g.input), 10, {
      weight: { kind: 'uniform', bound: 1 },
      bias: null,
    })
    for (const model of [smallModel(), g.build('small')]) {
      const runner = backend.runner(model)
      const [x, into] = [runner.space.zeros(), runner.space.zeros()]
      await runner.gradient(x, batch, into)
      expect(await runner.loss()).toBeCloseTo(Math.log(10), 5)
      expect((await into.read()).at(-1)).not.toBe(0)
    }
  })

  it.each<ImageShape>([
    [32, 32, 3],
    // The bytes of these images do not fill a whole number of words.
    [5, 9, 1],
  ])(
    'crops, mirrors and normalizes stored images of %i x %i x %i to the bit as the CPU does',
    async (...imageShape) => {
      const random = randomStream(1, 'images')
      const runner = backend.runner(new ModelBuilder(imageShape).build('images themselves'))
      const x = runner.space.zeros()
      for (const count of [1, 6]) {
        const images: StoredImages = {
          bytes: Uint8Array.from({ length: count * countImageBytes(imageShape) }, () =>
            random.integer(256),
          ),
          crops: Int8Array.from({ length: count * 3 }, (_, i) =>
            i % 3 === 2 ? random.integer(2) : random.integer(9) - 4,
          ),
          table: Float32Array.from({ length: imageShape[2] * 256 }, () => random.uniform()),
        }
        const made = await runner.logits(x, { images, labels: new Uint8Array(count) }, 'evaluation')
        const different = normalizeImages(images, imageShape).findIndex(
          (value, i) => made[i] !== value,
        )
        expect(different).toBe(-1)
      }
    },
  )
})

// Chromium's software adapter has no 16-bit floats, but lavapipe has (npm run test:gpu-drivers).
describe.runIf(await hasFloat16Shaders())('training on wgsl-f16', () => {
  let halves: Backend
  beforeAll(async () => {
    halves = await openBackend(await chooseBackend('wgsl-f16'))
  })

  it.each<[ModelName, number]>([
    ['cnn', 18],
    ['resnet20-bn', 8],
    ['vit', 4],
    ['gpt-tiny', 2],
  ])('passes its own test with %s on batches of %i', async (name, batch) => {
    const runner = halves.runner(buildModel(name, shapes10.manifest))
    const found = await runner.prepare(batch)
    expect(found?.loss).toBeLessThan(1e-3)
    // If it were zero, everything would be float32.
    expect(found?.gradient).toBeGreaterThan(1e-5)
    runner.dispose()
  })

  it('gives logits in float32, which test-time augmentation reads', async () => {
    const logitsOn = (on: Backend) => {
      const runner = on.runner(smallModel())
      const x = runner.space.zeros()
      x.write(initialParameters(runner.model, 1))
      return runner.logits(x, { ...batch, images: batch.images.map(Math.abs) }, 'evaluation')
    }
    expect([...(await logitsOn(halves))]).toEqual(
      [...(await logitsOn(backend))].map((logit) => expect.closeTo(logit, 2)),
    )
  })

  /** Trains on a few images, and returns the loss of each step. */
  async function learn(on: Backend, name: ModelName): Promise<number[]> {
    const runner = on.runner(buildModel(name, shapes10.manifest))
    const [x, m, g] = [runner.space.zeros(), runner.space.zeros(), runner.space.zeros()]
    x.write(initialParameters(runner.model, 1))
    const few = await createBenchBatch(4)
    const losses: number[] = []
    for (let step = 0; step < 24; step++) {
      await runner.gradient(x, few, g)
      losses.push(await runner.loss())
      x.add(-0.005, m.scale(0.9).add(1, g))
    }
    runner.dispose()
    return losses
  }

  it.each<ModelName>(['cnn-tiny', 'cnn', 'resnet20-gn'])(
    '%s learns as fast as with float32 on the CPU',
    async (name) => {
      const [expected, found] = [
        await learn(await openBackend(await chooseBackend('simd')), name),
        await learn(halves, name),
      ]
      expect(expected[23]).toBeLessThan(expected[0] / 2)
      const different = found.map((loss, step) => Math.abs(loss - expected[step]))
      expect(Math.max(...different)).toBeLessThan(0.02 * expected[0])
    },
  )
})
