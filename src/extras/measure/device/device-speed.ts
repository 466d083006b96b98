/*
 * Measures how fast this device trains on each engine (a backend of the lab, or TensorFlow.js), and
 * how close the first engine comes to the device's peak compute and memory bandwidth.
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
import { BENCH_ROUNDS, measureInTurns } from './turns.ts'

export interface SpeedOptions {
  models: readonly ModelName[]
  /** The lab's own engines come first. Those that this device lacks are reported as failed. */
  engines: readonly BackendName[]
  /** The number of images or text sequences per step. */
  batch: number
  /** The training time for each model on each engine. */
  seconds: number
}

/** How fast an engine trains a model. */
export interface EngineSpeed {
  engine: BackendName
  /** Null until it is measured, and if the engine fails. */
  imagesPerSecond: number | null
  /** The reason why the engine has failed. */
  problem: string | null
  /**
   * Whether the engine has compared its results with the CPU's in a self-test, as it does on GPUs.
   */
  tested: boolean
  /**
   * The time from choosing the engine to its first loss. On WebGPU it includes compiling, the
   * self-test and autotuning.
   */
  firstStepSeconds?: number
  selfTest?: SelfTest | null
  /** The `reason` of the `BackendChoice`, which names the kernels that were ruled out. */
  reason?: string
}

/** The bottlenecks of a model's training step on the first engine. */
interface StepBottlenecks {
  /** The speed of convolutions and matrix products, as a share of `peakGflops`. */
  shareOfPeak: number
  /**
   * The memory traffic per second, as a share of `memoryGBs`. Null on the CPU, where most of it
   * goes through caches.
   */
  shareOfMemory: number | null
  /** The kernels that take the most time, and their share of it. */
  slowest: (Pick<KernelTime, 'kernel' | 'size'> & { share: number })[]
}

interface ModelSpeed {
  model: ModelName
  engines: EngineSpeed[]
  /** The bottlenecks; null until the step has been profiled. */
  limits: StepBottlenecks | null
}

export interface DeviceSpeed {
  adapter: string | null
  batch: number
  models: ModelSpeed[]
  /** The first engine's speed with multiply-adds in registers alone. Null until it is measured. */
  peakGflops: number | null
  /** The first engine's memory bandwidth in GB/s, measured by adding long vectors. */
  memoryGBs: number | null
}

const MAX_LISTED_KERNELS = 3
/** How long each kernel is timed. */
const KERNEL_SECONDS = 0.03

/**
 * Returns the engines to compare: the lab's own ('simd' and 'wgsl') and TensorFlow.js ('wasm' and
 * 'webgpu'), on the GPU if there is one.
 */
export async function listAvailableEngines(): Promise<BackendName[]> {
  const { hardware } = await chooseBackend('auto', true)
  if (!hardware) return ['simd', 'wasm']
  const gpuEngines: BackendName[] = (await hasFloat16Shaders()) ? ['wgsl', 'wgsl-f16'] : ['wgsl']
  return inBrowser() ? [...gpuEngines, 'webgpu', 'simd'] : [...gpuEngines, 'simd']
}

/** Runs all measurements, and yields the partial result after each of them. */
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
  // These selectors have no cache, so all kernels are autotuned anew, as on a first visit.
  const selectors = engines.map(() => new BackendSelector())
  /** For each model, the first engine's backend with its autotuned kernels. */
  const firstBackends = new Map<ModelSpeed, SelectedBackend>()
  yield result
  for (const modelSpeed of result.models) {
    const model = buildModel(modelSpeed.model, shapes10.manifest)
    // What the backend is autotuned for: an endless run of one worker, which evaluates one batch.
    const workload = {
      model,
      batch,
      workers: 1,
      gradients: Number.POSITIVE_INFINITY,
      evaluated: batch,
    }
    const openEngine = async (engine: BackendName) => {
      const backend = await selectors[engines.indexOf(engine)].open(engine, workload)
      if (engine === engines[0]) firstBackends.set(modelSpeed, backend)
      return backend
    }
    yield* compareEngines(result, model, modelSpeed.engines, openEngine, seconds)
  }
  const workingEntries = [...firstBackends].filter(
    ([modelSpeed]) => modelSpeed.engines[0].problem === null,
  )
  const usableBackend = workingEntries
    .map(([, backend]) => backend)
    .find((backend) => backend.usable())
  if (usableBackend) result.memoryGBs = await measureMemoryBandwidth(usableBackend)
  for (const selector of selectors) selector.close()
  yield result
  if (!(compiledBackendNames as readonly BackendName[]).includes(engines[0])) return
  for (const [modelSpeed, backend] of workingEntries) {
    modelSpeed.limits = await measureStepBottlenecks(result, modelSpeed.model, backend)
    yield result
  }
}

/** Times the engines on one model in turns, and writes the results into `speeds`. */
async function* compareEngines(
  result: DeviceSpeed,
  model: ReturnType<typeof buildModel>,
  speeds: EngineSpeed[],
  openEngine: (engine: BackendName) => Promise<Backend>,
  seconds: number,
): AsyncGenerator<DeviceSpeed> {
  const batch = await createBenchBatch(result.batch, model)
  const roundSpeedsByEngine = new Map<EngineSpeed, number[]>()
  let startMs = 0
  const measurements = measureInTurns<EngineSpeed, BackendLoop>(speeds, {
    async open(speed) {
      startMs = performance.now()
      const backend = await openEngine(speed.engine)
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
      const stepMs = await timeLoops([loop], (1000 * seconds) / BENCH_ROUNDS)
      const roundSpeeds = [
        ...(roundSpeedsByEngine.get(speed) ?? []),
        (1000 * result.batch) / stepMs,
      ]
      roundSpeedsByEngine.set(speed, roundSpeeds)
      speed.imagesPerSecond = computeMedian(roundSpeeds)
    },
    close: (loop) => loop.dispose(),
    onFailure: (speed, problem) => Object.assign(speed, { imagesPerSecond: null, problem }),
  })
  for await (const _ of measurements) yield result
}

async function measureStepBottlenecks(
  result: DeviceSpeed,
  modelName: ModelName,
  { choice, kernels: variants }: SelectedBackend,
): Promise<StepBottlenecks> {
  const builtModel = buildModel(modelName, shapes10.manifest)
  const batch = await createBenchBatch(result.batch, builtModel)
  const { peakGflops, stepMs, stepGflops, kernels } = await profileStep(
    choice,
    builtModel,
    batch,
    KERNEL_SECONDS,
    variants,
  )
  result.peakGflops = Math.max(result.peakGflops ?? 0, peakGflops)
  const totalMs = kernels.reduce((sum, { msPerStep }) => sum + msPerStep, 0)
  const dispatches = isWgsl(choice.name)
    ? (await loadGpuEstimator()).listDispatchWork({
        backend: choice.name,
        model: builtModel,
        batch: result.batch,
        workers: 1,
        kernels: variants,
      })
    : null
  const gigabytes = dispatches && dispatches.reduce((sum, { bytes }) => sum + bytes, 0) / 1e9
  const achievedGBs = gigabytes && gigabytes / (stepMs / 1000)
  return {
    shareOfPeak: stepGflops / result.peakGflops,
    shareOfMemory: achievedGBs && result.memoryGBs && achievedGBs / result.memoryGBs,
    slowest: kernels
      .slice(0, MAX_LISTED_KERNELS)
      .map(({ kernel, size, msPerStep }) => ({ kernel, size, share: msPerStep / totalMs })),
  }
}

/** A batch whose images are still to be normalized. */
export interface StoredBatch extends Batch {
  images: StoredImages
}

/** The vectors take 64 MiB each, so that they do not fit into caches. */
const BANDWIDTH_VECTOR_SIZE = 2 ** 24
const BANDWIDTH_TEST_MS = 100

/** Measures the bandwidth in GB/s with v = v + a w, which reads two values and writes one. */
async function measureMemoryBandwidth(backend: Backend): Promise<number> {
  const space = backend.vectors(BANDWIDTH_VECTOR_SIZE)
  const [v, w] = [space.zeros(), space.zeros()]
  const timeAdditions = async (repetitions: number) => {
    const start = performance.now()
    for (let i = 0; i < repetitions; i++) v.add(0.5, w)
    // Reading one value waits until the device has finished.
    await v.part(0, 1).read()
    return performance.now() - start
  }
  try {
    await timeAdditions(1)
    const singleMs = await timeAdditions(1)
    const repetitions = Math.min(1_000, Math.ceil(BANDWIDTH_TEST_MS / Math.max(0.1, singleMs)))
    // The difference cancels the fixed cost of starting and of reading the result.
    const msPerAddition =
      ((await timeAdditions(1 + repetitions)) - (await timeAdditions(1))) / repetitions
    const movedBytes = 3 * Float32Array.BYTES_PER_ELEMENT * BANDWIDTH_VECTOR_SIZE
    return movedBytes / Math.max(msPerAddition, 1e-3) / 1e6
  } finally {
    v.dispose()
    w.dispose()
  }
}

/**
 * Returns the batch on which all engines train: unnormalized images of the synthetic data set
 * Shapes-10, or random bytes for a text model, whose `positions` is its context length.
 */
export async function createBenchBatch(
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
    /** A crop has three numbers for each image. Zeros leave the image as it is. */
    crops: new Int8Array(count * 3),
    table: buildNormalizationTable(manifest),
  }
  return {
    images,
    labels: (await shapes10.testLabels()).subarray(0, count),
    seeds: Uint32Array.from({ length: count }, (_, i) => i),
  }
}
