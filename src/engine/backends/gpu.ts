import { logIgnored } from '../base/debug-log.ts'
import { LabError, messageOf } from '../base/errors.ts'
import { inBrowser } from '../base/runtime.ts'
import { Deadline } from './deadline.ts'

/** the WebGPU feature for 16-bit floats in shaders */
export const HALVES = 'shader-f16'
/** the WebGPU feature for operations among the threads that run in lockstep */
export const SUBGROUPS = 'subgroups'

/** A driver that does not even name its adapter within this time counts as none. */
const ADAPTER_PATIENCE_MS = 60_000

let fromPackage: Promise<GPU | null> | null = null
let installPackage = async () => {}

/**
 * A checkout gets the package `webgpu` on first use. Programs in Node say here how to install it.
 */
export function setWebGpuInstaller(install: () => Promise<void>): void {
  installPackage = install
}

/**
 * Returns the WebGPU entry point, from the browser or, in Node, from the `webgpu` package. Null if
 * there is none.
 */
export async function findGpu(): Promise<GPU | null> {
  if (inBrowser()) return navigator.gpu ?? null
  // The package is loaded only once, even if several callers ask at the same time: with two
  // instances, it frees one that is still in use.
  fromPackage ??= loadPackage()
  return fromPackage
}

/**
 * Returns the adapter that the engine uses: the faster of two GPUs, where the browser lets a page
 * choose, and one in compatibility mode if there is no other. Code that shows the GPU's name must
 * also call this, or it might show the other one.
 */
export async function requestAdapter(): Promise<GPUAdapter | null> {
  const gpu = await findGpu()
  const wish = { powerPreference: 'high-performance' } as const
  const ask = async () =>
    (await gpu?.requestAdapter(wish)) ??
    (await gpu?.requestAdapter({ ...wish, featureLevel: 'compatibility' })) ??
    null
  return new Deadline(ADAPTER_PATIENCE_MS)
    .watch('looking for an adapter', ask())
    .catch(logIgnored('backend', 'looking for a GPU adapter', null))
}

/** Whether shaders can use 16-bit floats here. */
export const hasHalves = async (): Promise<boolean> =>
  (await requestAdapter())?.features.has(HALVES) ?? false

/**
 * Opens a device whose buffers and workgroups may be as large as the adapter allows, with subgroups
 * if it has them.
 * @param halves whether shaders need 16-bit floats
 * @throws LabError `backend` if there is no adapter, or it gives no device
 */
export async function openDevice(halves = false): Promise<GPUDevice> {
  const adapter = await requestAdapter()
  if (!adapter)
    throw new LabError(
      'backend',
      'backend: got wgsl, but there is no WebGPU adapter here; simd, wasm and cpu need none',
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
  const requiredFeatures: GPUFeatureName[] = halves ? [HALVES] : []
  if (adapter.features.has(SUBGROUPS)) requiredFeatures.push(SUBGROUPS)
  try {
    return await adapter.requestDevice({ requiredFeatures, requiredLimits })
  } catch (cause) {
    throw new LabError(
      'backend',
      `backend: the WebGPU adapter gives no device (${messageOf(cause)})`,
      {
        cause,
      },
    )
  }
}

async function loadPackage(): Promise<GPU | null> {
  // The name is a variable, so that the package is not bundled for the browser.
  const name = 'webgpu'
  await installPackage()
  try {
    const { create, globals } = (await import(/* @vite-ignore */ name)) as typeof import('webgpu')
    Object.assign(globalThis, globals)
    return create([])
  } catch {
    return null
  }
}

/** If a device is lost again within this time, another one is not asked to do the same. */
export const RELAPSE_MS = 60_000
