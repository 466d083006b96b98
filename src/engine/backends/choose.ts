/* Finds out what this device can compute with, and chooses a backend. */

import { LabError } from '../base/errors.ts'
import { inBrowser } from '../base/runtime.ts'
import {
  explainMissingAdapter,
  FLOAT16_FEATURE,
  findGpu,
  mayHaveAdapter,
  requestAdapter,
} from './gpu.ts'
import type { BackendChoice, BackendName, backendNames, WgslName } from './types.ts'

const NVIDIA_FLOAT16_ADVICE =
  ' (on Linux, they need NVIDIA’s driver 615.71 or newer, or TABSWARM_NVIDIA_F16=1 for the commands)'

export const isWgsl = (name: string): name is WgslName => name === 'wgsl' || name === 'wgsl-f16'

/** Whether a backend computes on a WebGPU or WebGL adapter. */
export const isOnGpu = (name: string): boolean =>
  isWgsl(name) || name === 'webgpu' || name === 'webgl'

/**
 * Chooses the backend that was requested, with a sentence that gives the reason. `auto` takes the
 * compiled engine: on WebGPU if there is a hardware adapter, and otherwise on SIMD WebAssembly,
 * because a software adapter uses the same CPU and is slower.
 * @param autoLooksForGpu whether `auto` looks for a WebGPU adapter
 * @throws LabError `backend` if the requested backend does not work here
 */
export async function chooseBackend(
  requested: (typeof backendNames)[number],
  autoLooksForGpu = mayHaveAdapter(),
): Promise<BackendChoice> {
  const { adapter, hardware, missingReason, hasFloat16 } = await findAdapter(
    requested,
    autoLooksForGpu,
  )
  const createChoice = (name: BackendName, reason: string): BackendChoice => ({
    name,
    reason,
    adapter,
    hardware,
    selfTest: null,
  })
  if (requested === 'auto') {
    if (hardware) return createChoice('wgsl', `the compiled engine on WebGPU: ${adapter}`)
    const whyNoGpu = adapter ? `the only WebGPU adapter is software: ${adapter}` : missingReason
    return hasSimd()
      ? createChoice(
          'simd',
          `the compiled engine on the CPU (SIMD WebAssembly), because ${whyNoGpu}`,
        )
      : createChoice('wasm', `WebAssembly, because ${whyNoGpu}, and there is no SIMD here`)
  }
  const needsWebGpu = requested === 'webgpu' || isWgsl(requested)
  const createRefusal = (reason: string) =>
    new LabError(
      'backend',
      `backend: got ${requested}, ${reason}; allowed here: auto, ${adapter ? 'wgsl, ' : ''}simd, ${hasFusedMultiplyAdd() ? 'fma, ' : ''}int16, wasm, ${inBrowser() ? 'webgl, ' : ''}cpu`,
    )
  if (needsWebGpu && !adapter) throw createRefusal(`but ${missingReason}`)
  if (requested === 'wgsl-f16' && !hasFloat16)
    throw createRefusal(
      `but there are no 16-bit floats in the shaders of ${adapter}${adapter?.includes('nvidia') ? NVIDIA_FLOAT16_ADVICE : ''}`,
    )
  if (requested === 'webgpu' && !inBrowser())
    throw createRefusal('which is tfjs on WebGPU and needs a browser (wgsl does not)')
  if (requested === 'webgl' && !inBrowser()) throw createRefusal('which needs a browser')
  if ((requested === 'simd' || requested === 'int16') && !hasSimd())
    throw createRefusal('but there is no SIMD in the WebAssembly of this browser')
  if (requested === 'fma' && !hasFusedMultiplyAdd())
    throw createRefusal('but this browser or its CPU has no fused multiply-add')
  return createChoice(
    requested,
    needsWebGpu ? `${requested} on ${adapter}, as asked` : `${requested}, as asked`,
  )
}

/**
 * Whether WebAssembly has 128-bit SIMD here. To find out, it validates a module with one function
 * that creates a vector.
 */
export function hasSimd(): boolean {
  // These are the sections of a minimal WebAssembly module, in its binary format.
  const header = [0, 97, 115, 109, 1, 0, 0, 0]
  const types = [1, 4, 1, 96, 0, 0]
  const functions = [3, 2, 1, 0]
  // i32.const 0, i8x16.splat, drop
  const code = [10, 9, 1, 7, 0, 65, 0, 253, 15, 26, 11]
  return WebAssembly.validate(Uint8Array.from([...header, ...types, ...functions, ...code]))
}

interface FoundAdapter {
  adapter: string | null
  hardware: boolean
  /** why there is none */
  missingReason: string
  /** whether shaders can use 16-bit floats */
  hasFloat16: boolean
}

async function findAdapter(requested: string, autoLooksForGpu: boolean): Promise<FoundAdapter> {
  const noAdapter = (missingReason: string) => ({
    adapter: null,
    hardware: false,
    missingReason,
    hasFloat16: false,
  })
  if (!inBrowser() && !isWgsl(requested) && !(requested === 'auto' && autoLooksForGpu))
    return noAdapter('this computer has no GPU')
  const gpu = await findGpu()
  if (!gpu && !inBrowser())
    return noAdapter(
      'the package webgpu cannot be loaded here (install it with npm, where the lab is installed)',
    )
  if (!gpu)
    return noAdapter(
      isSecureContext
        ? 'this browser offers no WebGPU'
        : 'WebGPU needs a secure address (https or localhost)',
    )
  const adapter = await requestAdapter()
  if (!adapter) return noAdapter(explainMissingAdapter())
  const { vendor, architecture, description, isFallbackAdapter } =
    adapter.info as GPUAdapterInfo & { isFallbackAdapter?: boolean }
  const name =
    [...new Set([vendor, architecture, description])].filter(Boolean).join(' ') ||
    'an unnamed adapter'
  return {
    adapter: isFallbackAdapter ? `${name} (software)` : name,
    hardware: !isFallbackAdapter,
    missingReason: '',
    hasFloat16: adapter.features.has(FLOAT16_FEATURE),
  }
}

/**
 * A WebAssembly module with f(a, b, c) = a b + c. It uses the vector instruction that rounds once
 * or twice, depending on the CPU.
 */
// biome-ignore format: one line for each section
const fmaProbeModule = Uint8Array.of(
  0, 97, 115, 109, 1, 0, 0, 0,
  1, 8, 1, 96, 3, 125, 125, 125, 1, 125,
  3, 2, 1, 0,
  7, 5, 1, 1, 102, 0, 0,
  // This is local.get and f32x4.splat, three times, then f32x4.relaxed_madd and f32x4.extract_lane
  // 0.
  10, 22, 1, 20, 0, 32, 0, 253, 19, 32, 1, 253, 19, 32, 2, 253, 19, 253, 133, 2, 253, 31, 0, 11,
)

/**
 * Whether WebAssembly multiplies and adds with a single rounding here. This takes relaxed SIMD and
 * a CPU with fused multiply-add, and gives bitwise equal results on all of them.
 */
export function hasFusedMultiplyAdd(): boolean {
  if (!WebAssembly.validate(fmaProbeModule)) return false
  const { f } = new WebAssembly.Instance(new WebAssembly.Module(fmaProbeModule)).exports as {
    f(a: number, b: number, c: number): number
  }
  // The last bit of the square is 2^-24. An additional rounding would lose it.
  const a = 1 + 2 ** -12
  return f(a, a, -(1 + 2 ** -11)) === 2 ** -24
}
