// @module-tag long

import * as tf from '@tensorflow/tfjs'
import { describe, expect, it, vi } from 'vitest'
import { algorithms } from '../../algorithms/index.ts'
import { Memory } from '../../base/memory.ts'
import { exactTopK } from '../../compression/top-k.ts'
import { ModelBuilder } from '../../models/builder.ts'
import { initialParameters } from '../../models/initialize.ts'
import { chooseBackend } from '../choose.ts'
import { openBackend } from '../index.ts'
import type { BackendName } from '../types.ts'

/** Builds a model with the layers of `cnn`, but fewer channels. */
function smallCnn() {
  const g = new ModelBuilder([32, 32, 3])
  let x = g.input
  for (const [i, channels] of [8, 12].entries()) {
    x = g.groupNorm(`norm${i}`, g.conv(`conv${i}`, x, { out: channels, kernel: 3, pad: 1 }), 4)
    x = g.maxPool(`pool${i}`, g.relu(`relu${i}`, x), 2)
  }
  const [weight, bias] = [
    { kind: 'uniform', bound: 1 / 28 } as const,
    { kind: 'constant', value: 0 } as const,
  ]
  g.dense('head', g.flatten('flatten', x), 10, { weight, bias })
  return g.build('small cnn')
}

const model = smallCnn()
const batch = {
  images: Float32Array.from({ length: 2 * 3072 }, (_, i) => Math.sin(i)),
  labels: Uint8Array.of(3, 8),
}

/**
 * Returns loss and gradient at the seeded start, and the losses of five momentum steps of a real
 * algorithm.
 */
async function trainOn(name: BackendName) {
  const backend = await openBackend(await chooseBackend(name))
  const runner = backend.runner(model)
  const [x, g] = [runner.space.zeros(), runner.space.zeros()]
  x.write(initialParameters(model, 1))
  await runner.gradient(x, batch, g)
  const loss = await runner.loss()
  const gradient = await g.read()
  const unused = exactTopK(1)
  const algorithm = algorithms[0].create(
    { beta: 0.9, s: 0.5, localSteps: 10, mixMomentum: false },
    { model: x, memory: new Memory(runner.space), compressor: unused, resetCompressor: unused },
  )
  const before = backend.allocations()
  const losses: number[] = []
  for (let step = 0; step < 5; step++)
    await algorithm.step({
      rank: 0,
      size: 1,
      step,
      learningRate: 0.005,
      async gradient(at) {
        await runner.gradient(at, batch, g)
        losses.push(await runner.loss())
        return g
      },
      mix: async () => {},
      beginMix: async () => async () => {},
      average: async () => {},
      averageMessage: async (message) => message,
      mixMessages: async (messages) => [...messages],
      neighbors: () => [],
      trade: async () => new Map(),
      weights: () => new Map(),
      tradeMessages: async () => new Map(),
    })
  expect(backend.allocations()).toBe(before)
  return { choice: backend.choice, loss, gradient, losses }
}

const norm = (values: Float32Array) => Math.hypot(...values)

describe('in the browser', () => {
  it('auto takes the compiled engine, on the GPU only where it is hardware, and says why', async () => {
    const choice = await chooseBackend('auto')
    expect(choice.name).toBe(choice.hardware ? 'wgsl' : 'simd')
    expect(choice.reason).not.toBe('')
  })

  it('webgpu computes small tensors on the device too', async () => {
    await openBackend(await chooseBackend('webgpu'))
    const dispatches = vi.spyOn(GPUComputePassEncoder.prototype, 'dispatchWorkgroups')
    const sum = tf.tidy(() => tf.add([1, 2, 3, 4], [2, 2, 2, 2]))
    expect([...(await sum.data())]).toEqual([3, 4, 5, 6])
    expect(dispatches).toHaveBeenCalled()
    dispatches.mockRestore()
    sum.dispose()
  })

  it('wasm, webgl and webgpu train as the plain cpu backend does', async () => {
    const reference = await trainOn('cpu')
    expect(reference.losses[4]).toBeLessThan(reference.losses[0])
    for (const name of ['wasm', 'webgl', 'webgpu'] as const) {
      const { choice, loss, gradient, losses } = await trainOn(name)
      expect(choice.name).toBe(name)
      if (name === 'webgpu') expect(choice.adapter).toBeTruthy()
      expect(Math.abs(loss - reference.loss), `loss on ${name}`).toBeLessThan(1e-4)
      const difference =
        norm(gradient.map((value, i) => value - reference.gradient[i])) / norm(reference.gradient)
      expect(difference, `gradient on ${name}`).toBeLessThan(1e-3)
      expect(
        Math.abs(losses[4] - reference.losses[4]),
        `loss after 5 steps on ${name}`,
      ).toBeLessThan(1e-2)
    }
  })
})
