/* What a device has to compute in a run, and how long a step of it takes. */

import { createTrialBatch } from '../backends/trial-data.ts'
import type { Backend } from '../backends/types.ts'
import type { FrozenMode } from '../data/stored-images.ts'
import { withGroups } from '../models/groups.ts'
import type { Model } from '../models/types.ts'
import { findDpSgd } from '../protection/privacy.ts'
import { freezesBatchNorm } from '../settings/constraints/training.ts'
import { countRoundsPerEpoch, usesClientSampling } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { buildBaseModel } from '../settings/fields/model.ts'
import { type BackendLoop, createTrainingLoop, timeLoops } from './training-loop.ts'

export interface Workload {
  model: Model
  /** examples in one gradient */
  batch: number
  /** number of workers whose gradients a GPU computes at once */
  workers: number
  /** number of gradients of each worker; Infinity for a benchmark */
  gradients: number
  /** number of test examples; 0 if nothing is evaluated */
  evaluated: number
  /**
   * How BatchNorm is computed once its statistics are frozen, and the share of the steps in which
   * they are.
   */
  frozen?: { mode: FrozenMode; share: number }
  /** Whether the automatic choice of a backend takes `int16` on a CPU. */
  preferInt16?: boolean
}

export function getWorkload(config: RunConfig, workers = 1): Workload {
  const model = withGroups(buildBaseModel(config), config)
  // DP-SGD needs the gradient of each example.
  const batch = findDpSgd(config) ? 1 : config.batchSize
  const gradients = usesClientSampling(config)
    ? ((config.steps / countRoundsPerEpoch(config)) * config.trainImages) / batch / config.workers
    : (config.steps * config.batchSize) / batch
  return {
    model,
    batch,
    workers,
    gradients,
    evaluated: config.testImages,
    frozen: freezesBatchNorm(config)
      ? { mode: 'folded', share: config.freezeBatchNorm }
      : undefined,
    preferInt16: config.preferInt16,
  }
}

/** Larger batches are hardly faster on a CPU, and would only make the measurement long. */
const MAX_CPU_BATCH = 16
const MEASUREMENT_MS = 120
const SUSTAINED_MEASUREMENT = { ms: 2_000, batch: 64 }

/** The time of a step of all workers on a GPU. */
export const measureGpuStepMs = (backend: Backend, workload: Workload): Promise<number> =>
  averageOverRun(workload, (mode) => measureFastestStepMs(backend, workload, { mode, samples: 1 }))

/** The time of one worker's step on a GPU if each result is awaited, as a round does. */
export async function timeAwaitedStep(backend: Backend, workload: Workload): Promise<number> {
  const loop = await createTrainingLoop(
    backend,
    workload.model,
    createTrialBatch(workload.model, workload.batch),
  )
  try {
    // The first step also clears new memory.
    await loop.step()
    const startMs = performance.now()
    let steps = 0
    for (; performance.now() - startMs < MEASUREMENT_MS / 2; steps++) await loop.step()
    return (performance.now() - startMs) / steps
  } finally {
    loop.dispose()
  }
}

/**
 * The time of a step of all workers on one core. WebAssembly is optimized while it runs, so this
 * takes several samples.
 */
export async function measureCpuStepMs(backend: Backend, workload: Workload): Promise<number> {
  const batch = Math.min(workload.batch, MAX_CPU_BATCH)
  const smallWorkload = { ...workload, batch, workers: 1 }
  const stepMs = await averageOverRun(workload, (mode) =>
    measureFastestStepMs(backend, smallWorkload, { mode, samples: 3 }),
  )
  return (stepMs / batch) * workload.batch * workload.workers
}

/** The mean time of one worker's step over some seconds, in which other threads may compute too. */
export function measureSustainedStepMs(backend: Backend, workload: Workload): Promise<number> {
  const { model, batch } = workload
  const examples = Math.min(batch, SUSTAINED_MEASUREMENT.batch)
  return averageOverRun(workload, async (mode, share) => {
    const loop = await createTrainingLoop(backend, model, {
      ...createTrialBatch(model, examples),
      mode,
    })
    try {
      // One step warms the loop up.
      await timeLoops([loop], 0)
      return ((await timeLoops([loop], share * SUSTAINED_MEASUREMENT.ms)) / examples) * batch
    } finally {
      loop.dispose()
    }
  })
}

/**
 * Returns the mean time of a step over a whole run. Steps with frozen BatchNorm are compiled
 * separately, so both kinds are timed.
 */
async function averageOverRun(
  { frozen }: Workload,
  timeStep: (mode: FrozenMode | undefined, share: number) => Promise<number>,
): Promise<number> {
  if (!frozen) return timeStep(undefined, 1)
  const frozenMs = await timeStep(frozen.mode, frozen.share)
  if (frozen.share === 1) return frozenMs
  const unfrozenMs = await timeStep(undefined, 1 - frozen.share)
  return frozen.share * frozenMs + (1 - frozen.share) * unfrozenMs
}

/** Other programs can only slow a sample down, so the fastest counts. */
async function measureFastestStepMs(
  backend: Backend,
  { model, batch, workers }: Workload,
  { mode, samples }: { mode?: FrozenMode; samples: number },
): Promise<number> {
  const examples = { ...createTrialBatch(model, batch), mode }
  const loops: BackendLoop[] = []
  try {
    while (loops.length < workers)
      loops.push(await createTrainingLoop(backend, model, examples, workers))
    // The first step also clears new memory.
    await timeLoops(loops, 0)
    const times: number[] = []
    while (times.length < samples) times.push(await timeLoops(loops, MEASUREMENT_MS / samples))
    return Math.min(...times)
  } finally {
    for (const loop of loops) loop.dispose()
  }
}
