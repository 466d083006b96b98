import * as tf from '@tensorflow/tfjs'
import { setWasmPaths } from '@tensorflow/tfjs-backend-wasm'
import { LabError } from '../../base/errors.ts'
import { inBrowser } from '../../base/runtime.ts'
import { createPlainVectorSpace } from '../plain/device.ts'
import type { Backend, BackendChoice } from '../types.ts'
import { createTfjsRunner } from './runner.ts'
import { registerConvGradients } from './wasm-conv-gradients.ts'

/** Starts tfjs on the chosen device. @throws LabError `backend` if the device is not available */
export async function openTfjsBackend(choice: BackendChoice): Promise<Backend> {
  if (choice.name === 'webgpu') await import('@tensorflow/tfjs-backend-webgpu')
  if (choice.name === 'wasm') {
    if (inBrowser()) setWasmPaths((await import('./wasm-urls.ts')).wasmUrls)
    registerConvGradients()
  }
  let hasStarted = false
  let cause: unknown
  try {
    if (choice.name === 'webgpu' || choice.name === 'webgl') keepOnDevice(choice.name)
    hasStarted = await tf.setBackend(choice.name)
    await tf.ready()
  } catch (error) {
    cause = error
  }
  if (!hasStarted || tf.getBackend() !== choice.name)
    throw new LabError(
      'backend',
      `backend: got ${choice.name}, which does not start here${cause instanceof Error ? ` (${cause.message})` : ''}; wasm and cpu run everywhere`,
      { cause },
    )
  return {
    choice,
    vectors: createPlainVectorSpace,
    runner: createTfjsRunner,
    usable: () => true,
    allocations: () => tf.memory().numTensors,
  }
}

/**
 * Stops tfjs from computing small tensors on the CPU. Otherwise a test of WebGPU with a small model
 * would test nothing.
 */
function keepOnDevice(name: 'webgpu' | 'webgl'): void {
  tf.env().set(`${name.toUpperCase()}_CPU_FORWARD`, false)
}
