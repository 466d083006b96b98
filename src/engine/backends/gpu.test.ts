import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { chooseBackend } from './choose.ts'
import { openDevice } from './gpu.ts'

afterEach(() => {
  vi.unstubAllGlobals()
  // Test files share their modules, so those that a test has changed must not stay.
  vi.resetModules()
})

it('names the GPU that it computes on, where a laptop has two', async () => {
  const cardOf = (name: string) => ({
    info: { vendor: name },
    features: new Set(),
    limits: {},
    requestDevice: async () => ({ label: name, lost: Promise.resolve() }),
  })
  const requestAdapter = async (options?: GPURequestAdapterOptions) =>
    cardOf(options?.powerPreference === 'high-performance' ? 'the fast card' : 'the thrifty card')
  vi.stubGlobal('location', {})
  vi.stubGlobal('navigator', { gpu: { requestAdapter } })
  expect((await openDevice()).label).toBe('the fast card')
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

it('names the driver that an NVIDIA GPU needs for 16-bit floats', async () => {
  const card = { info: { vendor: 'nvidia' }, features: new Set() }
  vi.stubGlobal('location', {})
  vi.stubGlobal('navigator', { gpu: { requestAdapter: async () => card } })
  await expect(chooseBackend('wgsl-f16')).rejects.toThrow(/615\.71 .* TABSWARM_NVIDIA_F16=1/)
})

/** Returns the modules without their memory of earlier requests. */
async function importAfresh() {
  vi.resetModules()
  return { ...(await import('./gpu.ts')), ...(await import('./choose.ts')) }
}

describe('a page that gets no adapter', () => {
  const card = { info: { vendor: 'a card' }, features: new Set() }
  async function openPage() {
    const requestAdapter = vi.fn(async (): Promise<object | null> => null)
    const modules = await importAfresh()
    vi.stubGlobal('location', {})
    vi.stubGlobal('navigator', { gpu: { requestAdapter } })
    return { ...modules, requestAdapter }
  }

  it('asks again a moment later', async () => {
    const { chooseBackend, requestAdapter } = await openPage()
    setTimeout(() => requestAdapter.mockResolvedValue(card), 20)
    expect((await chooseBackend('auto')).name).toBe('wgsl')
  })

  it('waits only once, but still finds a GPU that comes later', async () => {
    const { chooseBackend, requestAdapter } = await openPage()
    expect((await chooseBackend('auto')).reason).toMatch(/found no WebGPU adapter$/)
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    expect((await chooseBackend('auto')).name).toBe('simd')
    requestAdapter.mockResolvedValue(card)
    expect((await chooseBackend('auto')).name).toBe('wgsl')
  })

  it('explains Chrome’s pause if it has had one', async () => {
    const { chooseBackend, openDevice, requestAdapter } = await openPage()
    requestAdapter.mockResolvedValueOnce(card)
    await chooseBackend('auto')
    await expect(openDevice()).rejects.toThrow('withholds it for two minutes')
  })
})

it.each([true, false])('in Node, auto installs Dawn only beside a GPU: %s', async (mayHaveGpu) => {
  const { chooseBackend, configureNodeGpu } = await importAfresh()
  const install = vi.fn(() => Promise.reject(new Error('no network')))
  configureNodeGpu({ mayHaveGpu, install, dawnOptions: [] })
  await chooseBackend('simd')
  expect(install).not.toHaveBeenCalled()
  await Promise.allSettled([chooseBackend('auto')])
  expect(install).toHaveBeenCalledTimes(mayHaveGpu ? 1 : 0)
})
