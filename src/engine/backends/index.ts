/*
 * Opens the compute backends: wgsl (our WebGPU kernels), simd with its variants fma and int16 (our
 * WebAssembly kernels), and those of TensorFlow.js. Each one's code is loaded only when it is first
 * needed.
 */

import type { Batch } from '../data/stored-images.ts'
import type { Model } from '../models/types.ts'
import { isWgsl } from './choose.ts'
import type { StepProfile } from './step-profile.ts'
import type { Backend, BackendChoice, BackendName } from './types.ts'
import type { KernelVariants } from './wgsl/tiles.ts'

/** Starts the chosen backend, and loads its code only then. @throws LabError `backend` */
export async function openBackend(choice: BackendChoice): Promise<Backend> {
  if (isWgsl(choice.name)) return (await import('./wgsl/backend.ts')).openWgslBackend(choice)
  if (['simd', 'fma', 'int16'].includes(choice.name))
    return (await import('./simd/backend.ts')).openSimdBackend(choice)
  const { openTfjsBackend } = await import('./tfjs/backend.ts')
  return openTfjsBackend(choice)
}

/**
 * Opens the kernels of the CPU for other work than a run's training. A bundle that needs only this
 * leaves the other backends out.
 */
export const openCpu = async (reason: string) =>
  (await import('./simd/backend.ts')).openSimdBackend({
    name: 'simd',
    reason,
    adapter: null,
    hardware: false,
    selfTest: null,
  })

/** Opens a WebGPU device for other work than a run's training. @throws LabError `backend` */
export const openSeparateGpu = async (choice: BackendChoice) =>
  (await import('./wgsl/backend.ts')).openSeparateDevice(choice)

/**
 * Measures how long the parts of a training step take on wgsl or simd, whose code is loaded only
 * then.
 * @throws LabError `backend`
 */
export async function profileStep(
  choice: BackendChoice,
  model: Model,
  batch: Batch,
  seconds: number,
  kernels?: KernelVariants,
): Promise<StepProfile> {
  if (isWgsl(choice.name))
    return (await import('./wgsl/profile.ts')).profileStep(choice, model, batch, seconds, kernels)
  return (await import('./simd/profile.ts')).profileStep(choice, model, batch, seconds)
}

/** Loads the code that estimates the time of a training step on hardware that is not here. */
export const loadGpuEstimator = () => import('./wgsl/estimate.ts')

/** Loads the code that says how much memory the kernels of the CPU need. */
export const loadPlanBytes = () => import('./simd/plan-bytes.ts')

/**
 * Returns the functions that a helper thread must expose, so that its port can be passed to a
 * backend's `shareBatches`.
 */
export const openHelper = async (backend: BackendName) =>
  (await import('./simd/helpers.ts')).createHelperFunctions(backend)
