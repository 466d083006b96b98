import { afterEach, expect, it, vi } from 'vitest'
import { chooseBackend } from './choose.ts'
import { openDevice } from './gpu.ts'

afterEach(() => vi.unstubAllGlobals())

it('names the GPU that it computes on, where a laptop has two', async () => {
  const cardOf = (name: string) => ({
    info: { vendor: name },
    features: new Set(),
    limits: {},
    requestDevice: async () => name,
  })
  const requestAdapter = async (options?: GPURequestAdapterOptions) =>
    cardOf(options?.powerPreference === 'high-performance' ? 'the fast card' : 'the thrifty card')
  vi.stubGlobal('location', {})
  vi.stubGlobal('navigator', { gpu: { requestAdapter } })
  expect(await openDevice()).toBe('the fast card')
  expect((await chooseBackend('wgsl')).adapter).toBe('the fast card')
})

it('uses 16-bit floats only when asked for them, and only on a card that has them', async () => {
  const features = new Set<string>()
  const card = { info: { vendor: 'a card' }, features, limits: {} }
  vi.stubGlobal('location', {})
  vi.stubGlobal('navigator', { gpu: { requestAdapter: async () => card } })
  await expect(chooseBackend('wgsl-f16')).rejects.toThrow(
    /^backend: got wgsl-f16, but there are no 16-bit floats in the shaders of a card; allowed here: auto, wgsl, simd/,
  )
  features.add('shader-f16')
  expect(await chooseBackend('wgsl-f16')).toMatchObject({
    name: 'wgsl-f16',
    adapter: 'a card',
    hardware: true,
  })
  expect((await chooseBackend('auto', true)).name).toBe('wgsl')
})
