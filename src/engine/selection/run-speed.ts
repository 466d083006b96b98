/*
 * Measures how fast this device trains the model of a run, so that its duration can be told before
 * it starts.
 */

import { optimizerOf } from '../algorithms/index.ts'
import { isOnGpu } from '../backends/choose.ts'
import { trialBatch } from '../backends/trial-data.ts'
import type { Backend } from '../backends/types.ts'
import { Memory } from '../base/memory.ts'
import { imagesOf } from '../data/images-of-run.ts'
import { loraOf } from '../models/dinov2.ts'
import { innerMatrices } from '../models/index.ts'
import { commonParameters } from '../models/initialize.ts'
import type { Model } from '../models/types.ts'
import { localStep } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { behaviorOf } from '../settings/versions/behavior.ts'
import { BackendSelector, type SelectorOptions } from './selector.ts'
import { labLoop, loopSettings, stepMsOf } from './training-loop.ts'
import { cpuStepMs, gpuStepMs, type Workload, workloadOf } from './workload.ts'

export interface RunSpeed {
  /** forward and backward pass, on one core or on the GPU */
  secondsPerImage: number
  /** what the optimizer adds to each step of a worker */
  secondsPerUpdate: number
  isOnGpu: boolean
}

const MEASURE_MS = 200
const SUSTAINED = { ms: 2_000, batch: 64 }

/** The settings on which the speed depends, so that one measurement can serve several runs. */
export function speedKeyOf(config: RunConfig): string {
  const { model, layers, whitening, batchSize, backend } = config
  return JSON.stringify([
    model,
    layers,
    whitening,
    batchSize,
    backend,
    optimizerOf(config).id,
    imagesOf(config).imageShape,
    loraOf(config),
    config.frozen,
  ])
}

/**
 * Trains on made-up examples, with the backend that a tab would get.
 * @param options.isSustained whether a CPU's pace is its mean over some seconds, with the run's own
 * batches, and not that of its best moment
 * @throws LabError `backend` if the run's backend does not work here
 */
export async function measureRunSpeed(
  config: RunConfig,
  selecting?: SelectorOptions,
  { isSustained = false } = {},
): Promise<RunSpeed> {
  const workload = { ...workloadOf(config), batch: config.batchSize }
  const backends = new BackendSelector(selecting)
  try {
    const backend = await backends.open(config.backend, workload)
    const onGpu = isOnGpu(backend.choice.name)
    const stepMs = () => (onGpu ? gpuStepMs : cpuStepMs)(backend, workload)
    // WebAssembly is still being optimized during the first measurement.
    const ms =
      isSustained && !onGpu
        ? await sustainedStepMs(backend, workload)
        : Math.min(await stepMs(), await stepMs())
    const secondsPerImage = ms / 1_000 / workload.batch
    return {
      secondsPerImage,
      secondsPerUpdate: await updateSeconds(config, backend, workload.model),
      isOnGpu: onGpu,
    }
  } finally {
    backends.close()
  }
}

/** The mean time of a gradient step over some seconds. */
export async function sustainedStepMs(
  backend: Backend,
  { model, batch }: Workload,
): Promise<number> {
  const examples = Math.min(batch, SUSTAINED.batch)
  const loop = await labLoop(backend, model, trialBatch(model, examples))
  try {
    await stepMsOf([loop], 0)
    return ((await stepMsOf([loop], SUSTAINED.ms)) / examples) * batch
  } finally {
    loop.dispose()
  }
}

/** Only Muon's steps take time worth counting: they orthogonalize every matrix. */
async function updateSeconds(config: RunConfig, backend: Backend, model: Model): Promise<number> {
  const optimizer = optimizerOf(config)
  if (!('matrixBeta' in optimizer)) return 0
  const memory = new Memory(backend.vectors(model.size))
  const [x, gradient] = [memory.scratch(), memory.scratch()]
  const takeStep = localStep({
    memory,
    optimizer,
    matrices: innerMatrices(model),
    inFloat32: behaviorOf(config).orthogonalizesInFloat32,
  })
  return fastestSeconds(async () => {
    gradient.write(commonParameters(model, loopSettings.seed))
    await takeStep(x, gradient, config)
    await x.gpu?.readPart(0, 1)
  }).finally(() => memory.dispose())
}

/**
 * The shortest of a few repetitions, since other programs can only slow one down. The first one
 * also compiles.
 */
async function fastestSeconds(work: () => Promise<unknown>): Promise<number> {
  await work()
  let [fastestMs, times] = [Number.POSITIVE_INFINITY, 0]
  for (
    const start = performance.now();
    times < 2 || performance.now() - start < MEASURE_MS;
    times++
  ) {
    const before = performance.now()
    await work()
    fastestMs = Math.min(fastestMs, performance.now() - before)
  }
  return fastestMs / 1_000
}
