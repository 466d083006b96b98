/*
 * The interface through which `lab bench` drives a page or its own process: open an engine, train
 * for a while, and time the kernels of a step. An engine is a backend of the lab or another
 * library.
 */

import {
  type BackendName,
  buildModel,
  type CompiledBackendName,
  chooseBackend,
  compiledBackendNames,
  computeMedian,
  createTrainingLoop,
  type Model,
  type ModelName,
  normalizeImages,
  openBackend,
  profileStep,
  type StepProfile,
  shapes10,
  type TrainingLoop,
} from '../../../../engine/index.ts'
import { createBenchBatch, type StoredBatch } from '../../device/device-speed.ts'

/** The lab's own engines, and those of other libraries. */
export const engineNames = [
  ...compiledBackendNames,
  'tfjs-webgpu',
  'jax-js-webgpu',
  'tfjs-wasm',
  'tfjs-webgl',
  'jax-js-wasm',
] as const
export type EngineName = (typeof engineNames)[number]

/** Returns the lab's backend that runs on the same device as this engine. */
export function getEngineBackend(engine: EngineName): BackendName {
  return engine.replace(/^(tfjs|jax-js)-/, '') as BackendName
}

/**
 * Prepares an engine for training. The lab's own engines normalize images themselves, and the
 * others get normalized images.
 */
export async function openEngineLoop(
  engine: EngineName,
  model: Model,
  batch: StoredBatch,
): Promise<TrainingLoop> {
  const normalizedBatch = { ...batch, images: normalizeImages(batch.images, model.imageShape) }
  switch (engine) {
    case 'jax-js-webgpu':
      return (await import('./jax-loop.ts')).createJaxLoop('webgpu', model, normalizedBatch)
    case 'jax-js-wasm':
      return (await import('./jax-loop.ts')).createJaxLoop('wasm', model, normalizedBatch)
    default: {
      const backend = await openBackend(await chooseBackend(getEngineBackend(engine)))
      const isOwnEngine = engine === getEngineBackend(engine)
      return createTrainingLoop(backend, model, isOwnEngine ? batch : normalizedBatch)
    }
  }
}

/** Measurements of an engine's first step. */
export interface FirstStepResult {
  /** The name of the WebGPU adapter, or null if there is none. */
  adapter: string | null
  loss: number
  /** The time from the page's start (in Node: from opening the engine) to the step's end. */
  bootMs: number
}

/** Measurements of training for a while. */
export interface TimedTraining {
  steps: number
  /** The time of all steps together, including reading each loss. */
  ms: number
  /** The median time in JavaScript per step, without waiting for the device. */
  jsMs: number
  /** The number of submissions to the device's queue. */
  submits: number
  /** The number of GPU buffers created. */
  buffers: number
  /** The size of all GPU buffers at the end. */
  gpuBytes: number
  /** The loss of the first of these steps. */
  loss: number
}

/** Measures engines in one page or process. */
export interface BenchPort {
  /** Prepares an engine and takes the first step. @throws LabError `backend` */
  open(engine: EngineName, model: ModelName, batchSize: number): Promise<FirstStepResult>
  /** Takes steps for this long, and at least one. */
  train(seconds: number): Promise<TimedTraining>
  /**
   * Measures the kernels in a training step, each for about `seconds`. @throws LabError `backend`
   */
  profile(
    engine: CompiledBackendName,
    model: ModelName,
    batchSize: number,
    seconds: number,
  ): Promise<StepProfile & { adapter: string | null }>
}

export function createBenchPort(): BenchPort {
  let loop: TrainingLoop | null = null
  let gpuBytesBeforeOpen = 0

  return {
    async open(engine, model, batchSize) {
      // In a page, the time counts from the page's start, at which `performance.now()` is 0.
      const startedAtMs = typeof location === 'undefined' ? performance.now() : 0
      const { adapter } = await chooseBackend(getEngineBackend(engine))
      gpuBytesBeforeOpen = readGpuMeter().bytes
      loop = await openEngineLoop(
        engine,
        buildBenchModel(model),
        await createBenchBatch(batchSize, buildBenchModel(model)),
      )
      const loss = await loop.step()
      return { adapter, loss, bootMs: performance.now() - startedAtMs }
    },

    async train(seconds) {
      if (!loop) throw new Error('open an engine first')
      const meterBefore = readGpuMeter()
      const jsMs: number[] = []
      let loss: number | null = null
      const trainingStartMs = performance.now()
      do {
        const startedAtMs = performance.now()
        const { waitingMs } = readGpuMeter()
        const stepLoss = await loop.step()
        jsMs.push(performance.now() - startedAtMs - (readGpuMeter().waitingMs - waitingMs))
        loss ??= stepLoss
      } while (performance.now() - trainingStartMs < seconds * 1000)
      const ms = performance.now() - trainingStartMs
      const { submits, buffers, bytes } = readGpuMeter()
      return {
        steps: jsMs.length,
        ms,
        jsMs: computeMedian(jsMs),
        submits: submits - meterBefore.submits,
        buffers: buffers - meterBefore.buffers,
        gpuBytes: bytes - gpuBytesBeforeOpen,
        loss,
      }
    },

    async profile(engine, model, batchSize, seconds) {
      const choice = await chooseBackend(engine)
      return {
        adapter: choice.adapter,
        ...(await profileStep(
          choice,
          buildBenchModel(model),
          await createBenchBatch(batchSize, buildBenchModel(model)),
          seconds,
        )),
      }
    },
  }
}

const buildBenchModel = (name: ModelName) => buildModel(name, shapes10.manifest)

/** Counts all WebGPU calls of this page or process, whichever library makes them. */
interface GpuMeter {
  submits: number
  /** The number of buffers created. */
  buffers: number
  /** The size of all buffers that have not been destroyed. */
  bytes: number
  /**
   * The time spent waiting for buffers to be mapped, which is when JavaScript waits for the device.
   */
  waitingMs: number
}

const meter: GpuMeter = { submits: 0, buffers: 0, bytes: 0, waitingMs: 0 }
let isCounting = false

/**
 * Returns a snapshot of the counters. The first call after WebGPU's classes exist starts the
 * counting; in Node they appear with the first adapter.
 */
function readGpuMeter(): Readonly<GpuMeter> {
  if (!isCounting && typeof GPUQueue !== 'undefined') {
    isCounting = true
    instrumentWebGpu()
  }
  return { ...meter }
}

function instrumentWebGpu(): void {
  const { submit } = GPUQueue.prototype
  GPUQueue.prototype.submit = function (commands) {
    meter.submits++
    return submit.call(this, commands)
  }

  const liveBuffers = new WeakSet<GPUBuffer>()
  const { createBuffer } = GPUDevice.prototype
  GPUDevice.prototype.createBuffer = function (descriptor) {
    const buffer = createBuffer.call(this, descriptor)
    liveBuffers.add(buffer)
    meter.buffers++
    meter.bytes += buffer.size
    return buffer
  }
  const { destroy, mapAsync } = GPUBuffer.prototype
  GPUBuffer.prototype.destroy = function () {
    if (liveBuffers.delete(this)) meter.bytes -= this.size
    return destroy.call(this)
  }

  let pendingMapCount = 0
  let waitingSinceMs = 0
  GPUBuffer.prototype.mapAsync = async function (...range) {
    if (pendingMapCount++ === 0) waitingSinceMs = performance.now()
    try {
      return await mapAsync.apply(this, range)
    } finally {
      if (--pendingMapCount === 0) meter.waitingMs += performance.now() - waitingSinceMs
    }
  }
}
