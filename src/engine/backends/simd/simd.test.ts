// @module-tag long

import { sha256 } from '@noble/hashes/sha2.js'
import { expose } from 'comlink'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createBenchBatch as storedBatchOf } from '../../../extras/measure/device/device-speed.ts'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel, type ModelName } from '../../models/index.ts'
import { initialParameters } from '../../models/initialize.ts'
import { hasFusedMultiplyAdd } from '../choose.ts'
import { describeBackendContract, describeOperationsContract } from '../contract/index.fixture.ts'
import { openHeapAndPlans, openSimdBackend } from './backend.ts'
import { createHelperFunctions } from './helpers.ts'
import { profileStep } from './profile.ts'
import { createSimdRunner } from './runner.ts'
import { createSimdTarget } from './target.fixture.ts'

describe('simd', () => describeBackendContract(createSimdTarget('simd'), 'all'))
// Calling this enables relaxed SIMD in versions of Node that have it behind a flag.
if (hasFusedMultiplyAdd())
  describe('fma', () => {
    describeOperationsContract(createSimdTarget('fma'))
    describeBackendContract(createSimdTarget('fma'), 'few')
  })

const batchOf = (count: number) => ({
  images: Float32Array.from({ length: count * 3_072 }, (_, i) => Math.sin(i)),
  labels: Uint8Array.from({ length: count }, (_, i) => i % 10),
})

it('trains resnet20-gn with batches of 16 in less than 64 MiB, including vectors and plans, and does not grow afterwards', async () => {
  const { heap, plans } = await openHeapAndPlans('simd')
  const runner = createSimdRunner(buildModel('resnet20-gn', shapes10.manifest), heap, plans)
  await runner.prepare(16)
  const [x, g, m] = [runner.space.zeros(), runner.space.zeros(), runner.space.zeros()]
  const [size, blocks] = [heap.size, heap.blocks]
  expect(size).toBeLessThan(64 * 2 ** 20)
  for (let step = 0; step < 3; step++) {
    await runner.gradient(x, batchOf(16), g)
    x.add(-0.1, m.scale(0.9).add(1, g))
  }
  await runner.evaluate(x, batchOf(7))
  expect([heap.size, heap.blocks]).toEqual([size, blocks])
  for (const vector of [x, g, m]) vector.dispose()
  runner.dispose()
  // The memory of plans is freed after their promises have settled.
  await expect.poll(() => heap.blocks).toBe(0)
})

it('reports the memory that it needs when an allocation fails', async () => {
  const { heap } = await openHeapAndPlans('simd')
  for (const mib of [900, 4096]) {
    const allocate = () => Array.from({ length: 5 }, () => heap.allocate((mib * 2 ** 20) / 4))
    expect(allocate).toThrow(`backend: simd wants ${mib} MiB beside`)
  }
})

it('times every operation of a training step, and counts the FLOPs of its matrix products', async () => {
  const choice = {
    name: 'simd',
    reason: 'a test',
    adapter: null,
    hardware: false,
    selfTest: null,
  } as const
  const { peakGflops, stepMs, stepGflops, kernels } = await profileStep(
    choice,
    buildModel('cnn', shapes10.manifest),
    batchOf(2),
    0.001,
  )
  expect(
    Math.min(peakGflops, stepMs, stepGflops, ...kernels.map(({ msPerStep }) => msPerStep)),
  ).toBeGreaterThan(0)
  const found = kernels.find(
    ({ kernel, size }) => kernel === 'conv input gradient' && size === '3x3, 16x16, 32 to 64',
  )
  expect((found?.gflops ?? 0) * (found?.msPerStep ?? 0) * 1e6).toBeCloseTo(
    2 * 2 * 256 * 9 * 32 * 64,
    0,
  )
})

/** A runner with a batch, and helpers in this thread for it. */
async function withHelpers(name: ModelName, count: number, helpers: number) {
  const backend = await openSimdBackend({
    name: 'simd',
    reason: 'a test',
    adapter: null,
    hardware: false,
    selfTest: null,
  })
  const model = buildModel(name, shapes10.manifest)
  const batch = await storedBatchOf(count, model)
  const ports = []
  for (let i = 0; i < helpers; i++) {
    const { port1, port2 } = new MessageChannel()
    onTestFinished(() => port1.close())
    expose(await createHelperFunctions('simd'), port2)
    ports.push(port1)
  }
  async function compute(seed = 1) {
    const runner = backend.runner(model)
    onTestFinished(() => runner.dispose())
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    x.write(initialParameters(model, seed))
    await runner.gradient(x, batch, g)
    const learned = {
      loss: await runner.loss(),
      gradient: sha256(new Uint8Array((await g.read()).buffer)),
      state: await runner.state?.read(),
    }
    return {
      ...learned,
      evaluation: await runner.evaluate(x, batch),
      logits: await runner.logits(x, batch, 'evaluation'),
    }
  }
  return { backend, ports, compute }
}

it.each([
  ['gpt-tiny', 20, 1, 'parts'],
  ['cnn-dropout', 40, 1, 'parts'],
  ['fast-bn', 33, 1, 'layer'],
  ['fast-bn', 33, 3, 'layer'],
  ['resnet20-bn', 17, 2, 'layer'],
  // One part with too many images to share its layers: only the tests are shared.
  ['fast-bn', 131, 1, 'parts'],
] as const)(
  '%s with %i images learns to the bit as alone when %i threads help',
  async (name, count, helpers, shared) => {
    const { backend, ports, compute } = await withHelpers(name, count, helpers)
    const alone = await compute()
    const spies = ports.map((port) => vi.spyOn(port, 'postMessage'))
    backend.shareBatches?.(ports)
    expect(await compute()).toEqual(alone)
    for (const spy of spies)
      expect(spy.mock.calls[0][0].path).toEqual([
        shared === 'layer' ? 'computeLayer' : 'computeParts',
      ])
    const purposes = spies[0].mock.calls.map(([{ argumentList }]) => argumentList[0].value.purpose)
    expect(purposes).toContain('evaluation')
    expect(purposes.includes('logits')).toBe(count > 32)
  },
)

it('keeps two workers separate while helper threads compute the layers of both', async () => {
  const { backend, ports, compute } = await withHelpers('fast-bn', 16, 1)
  const alone = [await compute(1), await compute(2)]
  backend.shareBatches?.(ports)
  expect(await Promise.all([compute(1), compute(2)])).toEqual(alone)
})

it.each(['conv', 'conv-filter-gradient'])(
  'gives the single-threaded result when a helper thread ends in the middle of a %s',
  async (op) => {
    const { backend, ports, compute } = await withHelpers('fast-bn', 16, 1)
    const alone = await compute()
    const post = ports[0].postMessage.bind(ports[0])
    const lost = vi.fn(() => queueMicrotask(() => backend.shareBatches?.([])))
    vi.spyOn(ports[0], 'postMessage').mockImplementation((request) =>
      request.argumentList[0].value.operation?.op === op ? lost() : post(request),
    )
    backend.shareBatches?.(ports)
    expect(await compute()).toEqual(alone)
    expect(lost).toHaveBeenCalled()
  },
)
