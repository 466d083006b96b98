/*
 * Measures how fast this device trains, with the lab's own engines and with TensorFlow.js, and what
 * limits it.
 */

import {
  type Backend,
  type BackendLoop,
  type BackendName,
  BackendSelector,
  type Batch,
  buildModel,
  buildNextTokenBatch,
  buildNormalizationTable,
  chooseBackend,
  compiledBackendNames,
  computeMedian,
  createTrainingLoop,
  hasFloat16Shaders,
  inBrowser,
  isWgsl,
  type KernelTime,
  loadGpuEstimator,
  type Model,
  type ModelName,
  PASSAGE_BYTES,
  profileStep,
  randomStream,
  type SelectedBackend,
  type SelfTest,
  type StoredImages,
  shapes10,
  timeLoops,
} from '../../../engine/index.ts'
import { inTurns, ROUNDS } from './turns.ts'

export interface SpeedOptions {
  models: readonly ModelName[]
  /** the lab's own first; those that this device lacks are reported as such */
  engines: readonly BackendName[]
  /** images per step, or for a model of text as many stretches of text */
  batch: number
  /** time of training for each model on each engine */
  seconds: number
}

/** How fast an engine trains a model. */
export interface EngineSpeed {
  engine: BackendName
  /** null until it is measured, and if that is impossible */
  imagesPerSecond: number | null
  /** why it cannot be measured */
  problem: string | null
  /** whether the engine has compared itself with the CPU, as it does on GPUs */
  tested: boolean
  /**
   * from choosing the engine to the loss of its first step; on WebGPU with compiling, the self-test
   * and autotuning
   */
  firstStepSeconds?: number
  selfTest?: SelfTest | null
  /** as in `BackendChoice`; it names kernels that were ruled out */
  reason?: string
}

/** What limits a training step of a model on the first engine. */
export interface StepLimits {
  /** speed of convolutions and matrix products, as a share of `peakGflops` */
  shareOfPeak: number
  /**
   * speed of reading and writing, as a share of `memoryGBs`; null on the CPU, where most of it goes
   * through caches
   */
  shareOfMemory: number | null
  /** the kernels that take the most time, and their share of it */
  slowest: (Pick<KernelTime, 'kernel' | 'size'> & { share: number })[]
}

export interface ModelSpeed {
  model: ModelName
  engines: EngineSpeed[]
  /** null until they are measured */
  limits: StepLimits | null
}

export interface DeviceSpeed {
  adapter: string | null
  batch: number
  models: ModelSpeed[]
  /**
   * what the first engine reaches with multiply-adds in registers alone; null until it is measured
   */
  peakGflops: number | null
  /** what it reaches when it adds long vectors, in GB/s */
  memoryGBs: number | null
}

const MAX_KERNELS = 3
/** for each kernel */
const KERNEL_SECONDS = 0.03

/**
 * The engines to compare on this device: the lab's own and TensorFlow.js, on its GPU if it has one.
 */
export async function enginesHere(): Promise<BackendName[]> {
  const { hardware } = await chooseBackend('auto', true)
  if (!hardware) return ['simd', 'wasm']
  const onGpu: BackendName[] = (await hasFloat16Shaders()) ? ['wgsl', 'wgsl-f16'] : ['wgsl']
  return inBrowser() ? [...onGpu, 'webgpu', 'simd'] : [...onGpu, 'simd']
}

/** Measures how fast this device trains. Yields everything known so far after each measurement. */
export async function* measureDevice({
  models,
  engines,
  batch,
  seconds,
}: SpeedOptions): AsyncGenerator<DeviceSpeed> {
  const result: DeviceSpeed = {
    adapter: (await chooseBackend('auto', true)).adapter,
    batch,
    models: models.map((model) => ({
      model,
      engines: engines.map((engine) => ({
        engine,
        imagesPerSecond: null,
        problem: null,
        tested: false,
      })),
      limits: null,
    })),
    peakGflops: null,
    memoryGBs: null,
  }
  // They have no store, so everything is tuned anew, as on a first visit.
  const selectors = engines.map(() => new BackendSelector())
  /** the first engine, for each model with its kernels */
  const firsts = new Map<ModelSpeed, SelectedBackend>()
  yield result
  for (const one of result.models) {
    const model = buildModel(one.model, shapes10.manifest)
    const workload = {
      model,
      batch,
      workers: 1,
      gradients: Number.POSITIVE_INFINITY,
      evaluated: batch,
    }
    const open = async (engine: BackendName) => {
      const backend = await selectors[engines.indexOf(engine)].open(engine, workload)
      if (engine === engines[0]) firsts.set(one, backend)
      return backend
    }
    yield* compare(result, model, one.engines, open, seconds)
  }
  const working = [...firsts].filter(([one]) => one.engines[0].problem === null)
  const usable = working.find(([, backend]) => backend.usable())
  if (usable) result.memoryGBs = await memorySpeed(usable[1])
  for (const selector of selectors) selector.close()
  yield result
  if (!(compiledBackendNames as readonly BackendName[]).includes(engines[0])) return
  for (const [one, backend] of working) {
    one.limits = await limitsOf(result, one.model, backend)
    yield result
  }
}

async function* compare(
  result: DeviceSpeed,
  model: ReturnType<typeof buildModel>,
  speeds: EngineSpeed[],
  open: (engine: BackendName) => Promise<Backend>,
  seconds: number,
): AsyncGenerator<DeviceSpeed> {
  const batch = await batchOf(result.batch, model)
  const rates = new Map<EngineSpeed, number[]>()
  let startMs = 0
  const steps = inTurns<EngineSpeed, BackendLoop>(speeds, {
    async open(speed) {
      startMs = performance.now()
      const backend = await open(speed.engine)
      speed.reason = backend.choice.reason
      return createTrainingLoop(backend, model, batch)
    },
    async prepare(loop, speed) {
      await loop.step()
      Object.assign(speed, {
        firstStepSeconds: (performance.now() - startMs) / 1000,
        selfTest: loop.selfTest,
        tested: loop.selfTest !== null,
      })
      // Engines that compile while they run are not done after one step.
      await loop.step()
    },
    async measure(loop, speed) {
      const own = [
        ...(rates.get(speed) ?? []),
        (1000 * result.batch) / (await timeLoops([loop], (1000 * seconds) / ROUNDS)),
      ]
      rates.set(speed, own)
      speed.imagesPerSecond = computeMedian(own)
    },
    close: (loop) => loop.dispose(),
    failed: (speed, problem) => Object.assign(speed, { imagesPerSecond: null, problem }),
  })
  for await (const _ of steps) yield result
}

async function limitsOf(
  result: DeviceSpeed,
  model: ModelName,
  { choice, kernels: variants }: SelectedBackend,
): Promise<StepLimits> {
  const network = buildModel(model, shapes10.manifest)
  const batch = await batchOf(result.batch, network)
  const { peakGflops, stepMs, stepGflops, kernels } = await profileStep(
    choice,
    network,
    batch,
    KERNEL_SECONDS,
    variants,
  )
  result.peakGflops = Math.max(result.peakGflops ?? 0, peakGflops)
  const total = kernels.reduce((sum, { msPerStep }) => sum + msPerStep, 0)
  const moved = isWgsl(choice.name)
    ? (await loadGpuEstimator()).listDispatchWork({
        backend: choice.name,
        model: network,
        batch: result.batch,
        workers: 1,
        kernels: variants,
      })
    : null
  const gigabytes = moved && moved.reduce((sum, { bytes }) => sum + bytes, 0) / 1e9
  return {
    shareOfPeak: stepGflops / result.peakGflops,
    shareOfMemory: gigabytes && result.memoryGBs && gigabytes / (stepMs / 1000) / result.memoryGBs,
    slowest: kernels
      .slice(0, MAX_KERNELS)
      .map(({ kernel, size, msPerStep }) => ({ kernel, size, share: msPerStep / total })),
  }
}

/** A batch whose images are still to be normalized. */
export interface StoredBatch extends Batch {
  images: StoredImages
}

/** Long enough not to fit into caches: 64 MiB. */
const LONG_VECTOR = 2 ** 24
const MEMORY_MS = 100

/** The speed of v = v + a w on long vectors, which reads two values and writes one, in GB/s. */
async function memorySpeed(backend: Backend): Promise<number> {
  const space = backend.vectors(LONG_VECTOR)
  const [v, w] = [space.zeros(), space.zeros()]
  const msOf = async (times: number) => {
    const start = performance.now()
    for (let i = 0; i < times; i++) v.add(0.5, w)
    await v.sample(0, 1, 1)
    return performance.now() - start
  }
  try {
    await msOf(1)
    const once = await msOf(1)
    const times = Math.min(1_000, Math.ceil(MEMORY_MS / Math.max(0.1, once)))
    // The difference leaves out what it takes to start, and to read the result.
    const ms = ((await msOf(1 + times)) - (await msOf(1))) / times
    return (3 * 4 * LONG_VECTOR) / Math.max(ms, 1e-3) / 1e6
  } finally {
    v.dispose()
    w.dispose()
  }
}

/**
 * Images of Shapes-10, as they are stored, for every engine to train on; for a model of text,
 * random bytes.
 */
export async function batchOf(
  count: number,
  { positions }: Pick<Model, 'positions'> = { positions: 1 },
): Promise<StoredBatch> {
  if (positions > 1) {
    const random = randomStream(0, 'text')
    const passages = Uint8Array.from({ length: count * PASSAGE_BYTES }, () => random.integer(256))
    return buildNextTokenBatch(passages, new Uint8Array(count), positions) as StoredBatch
  }
  const { manifest } = shapes10
  const images = {
    bytes: await shapes10.testImages(count),
    crops: new Int8Array(count * 3),
    table: buildNormalizationTable(manifest),
  }
  return {
    images,
    labels: (await shapes10.testLabels()).subarray(0, count),
    seeds: Uint32Array.from({ length: count }, (_, i) => i),
  }
}
