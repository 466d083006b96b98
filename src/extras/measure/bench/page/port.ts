/*
 * What `lab bench` can ask of a page or of its own process: open an engine, train for a while, and
 * measure the kernels of a step.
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
import { batchOf, type StoredBatch } from '../../device/device-speed.ts'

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

/** The lab's backend that runs on the same device as this engine. */
export function deviceOf(engine: EngineName): BackendName {
  return engine.replace(/^(tfjs|jax-js)-/, '') as BackendName
}

/**
 * Prepares an engine for training. The lab's own normalize images themselves; the others get
 * normalized ones.
 */
export async function openLoop(
  engine: EngineName,
  model: Model,
  batch: StoredBatch,
): Promise<TrainingLoop> {
  const normalized = { ...batch, images: normalizeImages(batch.images, model.imageShape) }
  switch (engine) {
    case 'jax-js-webgpu':
      return (await import('./jax-loop.ts')).jaxLoop('webgpu', model, normalized)
    case 'jax-js-wasm':
      return (await import('./jax-loop.ts')).jaxLoop('wasm', model, normalized)
    default: {
      const backend = await openBackend(await chooseBackend(deviceOf(engine)))
      return createTrainingLoop(backend, model, engine === deviceOf(engine) ? batch : normalized)
    }
  }
}

/** Measurements of an engine's first step. */
export interface Started {
  /** the WebGPU adapter; null if there is none */
  adapter: string | null
  /** loss of the first step */
  loss: number
  /** from the page's start (in Node: from this call) to the end of the first step */
  bootMs: number
}

/** Measurements of training for a while. */
export interface TimedTraining {
  steps: number
  /** time of all steps together, including reading each loss */
  ms: number
  /** time in JavaScript per step, without waiting for the device: median */
  jsMs: number
  /** number of submissions to the device's queue */
  submits: number
  /** number of GPU buffers created */
  buffers: number
  /** size of all GPU buffers at the end */
  gpuBytes: number
  /** loss of the first step */
  loss: number
}

/** Measures engines in one page or process. */
export interface BenchPort {
  /** Prepares an engine and takes the first step. @throws LabError `backend` */
  open(engine: EngineName, model: ModelName, batch: number): Promise<Started>
  /** Takes steps for this long, and at least one. */
  train(seconds: number): Promise<TimedTraining>
  /**
   * Measures the kernels in a training step, each for about `seconds`. @throws LabError `backend`
   */
  profile(
    engine: CompiledBackendName,
    model: ModelName,
    batch: number,
    seconds: number,
  ): Promise<StepProfile & { adapter: string | null }>
}

export function createBenchPort(): BenchPort {
  let loop: TrainingLoop | null = null
  let bytesBefore = 0

  return {
    async open(engine, model, batch) {
      const startedAt = typeof location === 'undefined' ? performance.now() : 0
      const { adapter } = await chooseBackend(deviceOf(engine))
      bytesBefore = gpuMeter().bytes
      loop = await openLoop(engine, modelOf(model), await batchOf(batch, modelOf(model)))
      const loss = await loop.step()
      return { adapter, loss, bootMs: performance.now() - startedAt }
    },

    async train(seconds) {
      if (!loop) throw new Error('open an engine first')
      const before = gpuMeter()
      const jsMs: number[] = []
      let loss: number | null = null
      const start = performance.now()
      do {
        const [startedAt, { waitingMs }] = [performance.now(), gpuMeter()]
        const lossOfStep = await loop.step()
        jsMs.push(performance.now() - startedAt - (gpuMeter().waitingMs - waitingMs))
        loss ??= lossOfStep
      } while (performance.now() - start < seconds * 1000)
      const ms = performance.now() - start
      const { submits, buffers, bytes } = gpuMeter()
      return {
        steps: jsMs.length,
        ms,
        jsMs: computeMedian(jsMs),
        submits: submits - before.submits,
        buffers: buffers - before.buffers,
        gpuBytes: bytes - bytesBefore,
        loss,
      }
    },

    async profile(engine, model, batch, seconds) {
      const choice = await chooseBackend(engine)
      return {
        adapter: choice.adapter,
        ...(await profileStep(
          choice,
          modelOf(model),
          await batchOf(batch, modelOf(model)),
          seconds,
        )),
      }
    },
  }
}

const modelOf = (name: ModelName) => buildModel(name, shapes10.manifest)

/** Counts all WebGPU calls of this page or process, whichever library makes them. */
interface GpuMeter {
  submits: number
  /** number of buffers created */
  buffers: number
  /** size of all buffers that have not been destroyed */
  bytes: number
  /** time spent waiting for a buffer to be mapped, which is when JavaScript waits for the device */
  waitingMs: number
}

const meter: GpuMeter = { submits: 0, buffers: 0, bytes: 0, waitingMs: 0 }
let counting = false

/**
 * Starts counting at the first call after WebGPU's classes exist, by wrapping their methods. In
 * Node they appear with the first adapter.
 */
function gpuMeter(): Readonly<GpuMeter> {
  if (!counting && typeof GPUQueue !== 'undefined') {
    counting = true
    wrap()
  }
  return { ...meter }
}

function wrap(): void {
  const { submit } = GPUQueue.prototype
  GPUQueue.prototype.submit = function (commands) {
    meter.submits++
    return submit.call(this, commands)
  }

  const live = new WeakSet<GPUBuffer>()
  const { createBuffer } = GPUDevice.prototype
  GPUDevice.prototype.createBuffer = function (descriptor) {
    const buffer = createBuffer.call(this, descriptor)
    live.add(buffer)
    meter.buffers++
    meter.bytes += buffer.size
    return buffer
  }
  const { destroy, mapAsync } = GPUBuffer.prototype
  GPUBuffer.prototype.destroy = function () {
    if (live.delete(this)) meter.bytes -= this.size
    return destroy.call(this)
  }

  let waiting = 0
  let since = 0
  GPUBuffer.prototype.mapAsync = async function (...range) {
    if (waiting++ === 0) since = performance.now()
    try {
      return await mapAsync.apply(this, range)
    } finally {
      if (--waiting === 0) meter.waitingMs += performance.now() - since
    }
  }
}
