import { expect, it } from 'vitest'
import { chooseBackend } from '../backends/choose.ts'
import { openBackend } from '../backends/index.ts'
import type { ModelRunner } from '../backends/types.ts'
import { randomStream } from '../base/random.ts'
import { buildModel } from '../models/index.ts'
import { initialParameters, initialState } from '../models/initialize.ts'
import type { Model } from '../models/types.ts'
import { type CalibrationParts, calibrate } from './calibration.ts'

it.each([
  ['resnet20-bn', 'simd', 2],
  ['fast-bn', 'simd', 18],
  ['fast-bn', 'wasm', 2],
] as const)(
  '%s on %s: a dark and a bright shard of %i images give the statistics of one batch with both',
  async (name, on, each) => {
    const backend = await openBackend(await chooseBackend(on))
    const model = buildModel(name, { imageShape: [32, 32, 3], classes: 10 })
    const random = randomStream(1, 'rehearsal')
    const half = each * 3_072
    const bytes = Uint8Array.from(
      { length: 2 * half },
      (_, k) => random.integer(128) + (k < half ? 0 : 128),
    )
    const table = Float32Array.from({ length: 3 * 256 }, (_, k) => (k % 256) / 64 - 2)
    const runners = [backend.runner(model), backend.runner(model)]
    const at = runners[0].space.zeros()
    at.write(initialParameters(model, 1))

    const waiting: { values: Float32Array; resolve(): void }[] = []
    const average = (values: Float32Array) =>
      new Promise<void>((resolve) => {
        if (waiting.push({ values, resolve }) < 2) return
        const mean = values.map((value, k) => (value + waiting[0].values[k]) / 2)
        for (const worker of waiting.splice(0)) {
          worker.values.set(mean)
          worker.resolve()
        }
      })
    const shardOf = (i: number) => ({
      images: bytes.subarray(i * half, (i + 1) * half),
      labels: new Uint8Array(each),
    })
    await Promise.all(
      runners.map((runner, i) =>
        calibrate({ backend, runner, table, average, examples: shardOf(i) }, at),
      ),
    )

    const batch = {
      images: { bytes, table, crops: new Int8Array(6 * each) },
      labels: new Uint8Array(2 * each),
    }
    const [together, calibrated] = [
      await runners[0].logits(at, batch, 'training'),
      await runners[1].logits(at, batch, 'evaluation'),
    ]
    expect(
      Math.hypot(...together.map((value, k) => value - calibrated[k])) / Math.hypot(...together),
    ).toBeLessThan(1e-4)
  },
)

it.each([
  ['resnet20-bn', 'int16'],
  ['fast-bn', 'simd'],
] as const)(
  '%s on %s: paused passes give bitwise the statistics of passes that start from the pixels',
  async (name, on) => {
    const backend = await openBackend(await chooseBackend(on))
    const model = buildModel(name, { imageShape: [32, 32, 3], classes: 10 })
    const random = randomStream(1, 'rehearsal')
    const examples = {
      images: Uint8Array.from({ length: 18 * 3_072 }, () => random.integer(256)),
      labels: new Uint8Array(18),
    }
    const table = Float32Array.from({ length: 3 * 256 }, (_, k) => (k % 256) / 64 - 2)
    const measure = async (backend: CalibrationParts['backend']) => {
      const runner = backend.runner(model)
      const at = runner.space.zeros()
      at.write(initialParameters(model, 1))
      await calibrate({ backend, runner, table, examples, average: async () => {} }, at)
      return runner.state?.read()
    }
    const withoutPausing = {
      runner(model: Model): ModelRunner {
        const runner = backend.runner(model)
        return {
          ...runner,
          beginPass: (...input) => ({
            continueTo: (meanOffset) => runner.beginPass(...input).continueTo(meanOffset),
            dispose() {},
          }),
        }
      },
    }
    const statistics = await measure(backend)
    expect(statistics).not.toEqual(initialState(model))
    expect(statistics).toEqual(await measure(withoutPausing))
  },
)
