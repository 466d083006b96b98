/*
 * Measures how fast this device trains the model of a run, so that its duration can be told before
 * it starts.
 */

import { getEffectiveOptimizer } from '../algorithms/index.ts'
import { isOnGpu } from '../backends/choose.ts'
import type { Backend } from '../backends/types.ts'
import { Memory } from '../base/memory.ts'
import { squaredNorm } from '../base/sums.ts'
import { resolveInputFormat } from '../data/input-format.ts'
import { pickLoraSettings } from '../models/dinov2.ts'
import { listInnerMatrices } from '../models/index.ts'
import { getSharedInitialParameters } from '../models/initialize.ts'
import type { Model } from '../models/types.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { BackendSelector, type SelectorOptions } from './selector.ts'
import { loopSettings } from './training-loop.ts'
import { getWorkload, measureCpuStepMs, measureGpuStepMs } from './workload.ts'

export interface RunSpeed {
  /** forward and backward pass, on one core or on the GPU */
  secondsPerImage: number
  /** what the optimizer adds to each step of a worker */
  secondsPerUpdate: number
  isOnGpu: boolean
  /** how many times as long plain JavaScript takes here as on the reference CPU, an AMD EPYC */
  cpuSlowdown: number
}

const MIN_MEASUREMENT_MS = 200
/** The reference CPU sums the squares of this many values in this time. */
const REFERENCE_SUM = { values: 2 ** 22, seconds: 0.005 }

/** The settings on which the speed depends, so that one measurement can serve several runs. */
export function getSpeedKey(config: RunConfig): string {
  const { model, layers, whitening, batchSize, backend } = config
  return JSON.stringify([
    model,
    layers,
    whitening,
    batchSize,
    backend,
    getEffectiveOptimizer(config).id,
    resolveInputFormat(config).imageShape,
    pickLoraSettings(config),
    config.frozen,
  ])
}

/**
 * Trains on made-up examples, with the backend that a single worker would get.
 * @throws LabError `backend` if the run's backend does not work here
 */
export async function measureRunSpeed(
  config: RunConfig,
  selectorOptions?: SelectorOptions,
): Promise<RunSpeed> {
  const backends = new BackendSelector(selectorOptions)
  try {
    return await measureSpeedOn(await backends.open(config.backend, getWorkload(config)), config)
  } finally {
    backends.close()
  }
}

export async function measureSpeedOn(backend: Backend, config: RunConfig): Promise<RunSpeed> {
  const workload = { ...getWorkload(config), batch: config.batchSize }
  const usesGpu = isOnGpu(backend.choice.name)
  const timeStep = () => (usesGpu ? measureGpuStepMs : measureCpuStepMs)(backend, workload)
  // WebAssembly is still being optimized during the first measurement.
  const stepMs = Math.min(await timeStep(), await timeStep())
  return {
    secondsPerImage: stepMs / 1_000 / workload.batch,
    secondsPerUpdate: await measureUpdateSeconds(config, backend, workload.model),
    isOnGpu: usesGpu,
    cpuSlowdown: await measureCpuSlowdown(),
  }
}

async function measureCpuSlowdown(): Promise<number> {
  const values = new Float32Array(REFERENCE_SUM.values).fill(1)
  return (await measureFastestSeconds(async () => squaredNorm(values))) / REFERENCE_SUM.seconds
}

/**
 * Returns the time of an optimizer step. Only Muon's steps take time worth counting: they
 * orthogonalize every matrix.
 */
async function measureUpdateSeconds(
  config: RunConfig,
  backend: Backend,
  model: Model,
): Promise<number> {
  const optimizer = getEffectiveOptimizer(config)
  const isMuon = 'matrixBeta' in optimizer
  if (!isMuon) return 0
  const memory = new Memory(backend.vectors(model.size))
  const [x, gradient] = [memory.scratch(), memory.scratch()]
  const takeStep = createLocalStep({
    memory,
    optimizer,
    matrices: listInnerMatrices(model),
  })
  return measureFastestSeconds(async () => {
    gradient.write(getSharedInitialParameters(model, loopSettings.seed))
    takeStep(x, gradient, config)
    // Reading a value waits until the GPU has finished.
    await x.part(0, 1).read()
  }).finally(() => memory.dispose())
}

/**
 * The shortest of a few repetitions, since other programs can only slow one down. The first one
 * also compiles.
 */
async function measureFastestSeconds(work: () => Promise<unknown>): Promise<number> {
  await work()
  let [fastestMs, repetitions] = [Number.POSITIVE_INFINITY, 0]
  for (
    const measurementStartMs = performance.now();
    repetitions < 2 || performance.now() - measurementStartMs < MIN_MEASUREMENT_MS;
    repetitions++
  ) {
    const repetitionStartMs = performance.now()
    await work()
    fastestMs = Math.min(fastestMs, performance.now() - repetitionStartMs)
  }
  return fastestMs / 1_000
}
