/*
 * Finds WebGPU, its adapter and a device, in a browser or in Node.
 */

import { logIgnored } from '../base/debug-log.ts'
import { getErrorMessage, LabError } from '../base/errors.ts'
import { inBrowser } from '../base/runtime.ts'
import { sleep } from '../base/yield.ts'
import { Deadline } from './deadline.ts'

/** the WebGPU feature for 16-bit floats in shaders */
export const FLOAT16_FEATURE = 'shader-f16'
/** the WebGPU feature for operations among the threads that run in lockstep */
export const SUBGROUPS_FEATURE = 'subgroups'

/** A driver that does not even name its adapter within this time counts as none. */
const ADAPTER_TIMEOUT_MS = 60_000
/** While Chromium restarts its GPU process, it gives no adapter. A page asks again after this time. */
const ADAPTER_RETRY_MS = 250

/** What the engine needs to know about WebGPU in Node. */
interface NodeGpu {
  /** False if the machine certainly has no GPU, so that `auto` does not load the package. */
  mayHaveGpu: boolean
  /** Installs the package `webgpu`, which a checkout of the repository does on first use. */
  install(): Promise<void>
  dawnOptions: string[]
}

let nodeGpu: NodeGpu = { mayHaveGpu: false, install: async () => {}, dawnOptions: [] }
let gpuFromPackage: Promise<GPU | null> | null = null
let adapterHistory: 'not asked' | 'never found' | 'found' = 'not asked'

let isClosedForGood = false
const openDevices = new Set<GPUDevice>()

/** Each thread of Node that chooses or opens a backend calls this first. */
export function configureNodeGpu(configuration: NodeGpu): void {
  nodeGpu = configuration
}

/** Whether looking for an adapter is worth its time. */
export const mayHaveAdapter = (): boolean => inBrowser() || nodeGpu.mayHaveGpu

/**
 * Returns the WebGPU entry point, from the browser or, in Node, from the `webgpu` package. Null if
 * there is none.
 */
export async function findGpu(): Promise<GPU | null> {
  if (inBrowser()) return navigator.gpu ?? null
  if (isClosedForGood) return new Promise(() => {})
  // The package is loaded only once, even if several callers ask at the same time: with two
  // instances, it frees one that is still in use.
  gpuFromPackage ??= loadPackage()
  return gpuFromPackage
}

/**
 * Returns the adapter that the engine uses: the faster of two GPUs, where the browser lets a page
 * choose, and one in compatibility mode if there is no other. Code that shows the GPU's name must
 * also call this, or it might show the other one.
 */
export async function requestAdapter(): Promise<GPUAdapter | null> {
  const gpu = await findGpu()
  if (!gpu) return null
  const adapterOptions = { powerPreference: 'high-performance' } as const
  const requestAnyAdapter = async () =>
    (await gpu.requestAdapter(adapterOptions)) ??
    (await gpu.requestAdapter({ ...adapterOptions, featureLevel: 'compatibility' }))
  const requestWithRetry = async () => {
    const adapter = await requestAnyAdapter()
    // A machine without a GPU waits only the first time.
    if (adapter || !inBrowser() || adapterHistory === 'never found') return adapter
    await sleep(ADAPTER_RETRY_MS)
    return requestAnyAdapter()
  }
  const adapter = await new Deadline(ADAPTER_TIMEOUT_MS)
    .watch('looking for an adapter', requestWithRetry())
    .catch(logIgnored('backend', 'looking for a GPU adapter', null))
  if (adapterHistory !== 'found') adapterHistory = adapter ? 'found' : 'never found'
  return adapter
}

/** Says why `requestAdapter` has given null, although there is WebGPU. */
export function explainMissingAdapter(): string {
  if (!inBrowser())
    return 'no WebGPU adapter was found (it takes a Vulkan, Metal or Direct3D 12 driver)'
  return adapterHistory === 'found'
    ? 'this browser no longer gives its WebGPU adapter (after repeated GPU crashes, Chrome withholds it for two minutes; the next run asks again)'
    : 'this browser found no WebGPU adapter'
}

/** Whether shaders can use 16-bit floats here. */
export const hasFloat16Shaders = async (): Promise<boolean> =>
  (await requestAdapter())?.features.has(FLOAT16_FEATURE) ?? false

/**
 * Opens a device whose buffers and workgroups may be as large as the adapter allows, with subgroups
 * and timestamps if it has them.
 * @param needsFloat16 whether shaders need 16-bit floats
 * @throws LabError `backend` if there is no adapter, or it gives no device
 */
export async function openDevice(needsFloat16 = false): Promise<GPUDevice> {
  const adapter = await requestAdapter()
  if (!adapter)
    throw new LabError(
      'backend',
      `backend: got wgsl, but ${explainMissingAdapter()}; simd, wasm and cpu need none`,
    )
  const {
    maxBufferSize,
    maxStorageBufferBindingSize,
    maxComputeInvocationsPerWorkgroup,
    maxComputeWorkgroupSizeX,
  } = adapter.limits
  const requiredLimits = {
    maxBufferSize,
    maxStorageBufferBindingSize,
    maxComputeInvocationsPerWorkgroup,
    maxComputeWorkgroupSizeX,
  }
  const requiredFeatures: GPUFeatureName[] = needsFloat16 ? [FLOAT16_FEATURE] : []
  for (const feature of [SUBGROUPS_FEATURE, 'timestamp-query'] as const)
    if (adapter.features.has(feature)) requiredFeatures.push(feature)
  try {
    const device = await adapter.requestDevice({ requiredFeatures, requiredLimits })
    openDevices.add(device)
    void device.lost.then(() => openDevices.delete(device))
    return device
  } catch (cause) {
    throw new LabError(
      'backend',
      `backend: the WebGPU adapter gives no device (${getErrorMessage(cause)})`,
      {
        cause,
      },
    )
  }
}

/** How long Dawn may still call back after its last device is lost. */
const LAST_CALLBACK_MS = 50

/** Resolves when Dawn is idle, so that its thread can end. Whoever asks for a GPU then waits forever. */
export async function closeGpuForGood(): Promise<void> {
  isClosedForGood = true
  await gpuFromPackage
  for (const device of [...openDevices]) {
    device.destroy()
    await device.lost
  }
  await sleep(LAST_CALLBACK_MS)
}

async function loadPackage(): Promise<GPU | null> {
  // The name is a variable, so that the package is not bundled for the browser.
  const name = 'webgpu'
  await nodeGpu.install()
  try {
    const { create, globals } = (await import(/* @vite-ignore */ name)) as typeof import('webgpu')
    Object.assign(globalThis, globals)
    return create(nodeGpu.dawnOptions)
  } catch {
    return null
  }
}

/** A device that is lost again within this time counts as unable to do its work. */
export const REPEATED_LOSS_MS = 60_000
