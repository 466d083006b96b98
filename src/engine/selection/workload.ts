/* What a device has to compute in a run, and how long a step of it takes. */

import { trialBatch } from '../backends/trial-data.ts'
import type { Backend } from '../backends/types.ts'
import { withGroups } from '../models/groups.ts'
import type { Model } from '../models/types.ts'
import { dpSgdOf } from '../protection/privacy.ts'
import { hasClients } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { plainModelOf } from '../settings/fields/model.ts'
import { type LabLoop, labLoop, stepMsOf } from './training-loop.ts'

export interface Workload {
  model: Model
  /** examples in one gradient */
  batch: number
  /** number of workers whose gradients a GPU computes at once */
  workers: number
  /** number of gradients of each worker; Infinity if it is not known */
  gradients: number
  /** number of test examples; 0 if nothing is evaluated */
  evaluated: number
  /** whether `auto` takes int16 on a CPU */
  preferInt16?: boolean
}

export function workloadOf(config: RunConfig, workers = 1): Workload {
  const model = withGroups(plainModelOf(config), config)
  // DP-SGD needs the gradient of each example.
  const batch = dpSgdOf(config) ? 1 : config.batchSize
  const gradients = hasClients(config)
    ? Number.POSITIVE_INFINITY
    : (config.steps * config.batchSize) / batch
  return {
    model,
    batch,
    workers,
    gradients,
    evaluated: config.testImages,
    preferInt16: config.preferInt16,
  }
}

/** Larger batches are hardly faster on a CPU, and would only make the measurement long. */
const MAX_CPU_BATCH = 16
const MEASURE_MS = 120

/** The time of a step of all workers on a GPU. */
export const gpuStepMs = (backend: Backend, workload: Workload): Promise<number> =>
  fastestStepMs(backend, workload, 1)

/**
 * The time of a step of all workers on one core. WebAssembly is optimized while it runs, so this
 * takes several samples.
 */
export async function cpuStepMs(backend: Backend, workload: Workload): Promise<number> {
  const batch = Math.min(workload.batch, MAX_CPU_BATCH)
  return (
    ((await fastestStepMs(backend, { ...workload, batch, workers: 1 }, 3)) / batch) *
    workload.batch *
    workload.workers
  )
}

/** Other programs can only slow a sample down, so the fastest counts. */
async function fastestStepMs(
  backend: Backend,
  { model, batch, workers }: Workload,
  samples: number,
): Promise<number> {
  const examples = trialBatch(model, batch)
  const loops: LabLoop[] = []
  try {
    while (loops.length < workers) loops.push(await labLoop(backend, model, examples, workers))
    // The first step also clears new memory.
    await stepMsOf(loops, 0)
    const times: number[] = []
    while (times.length < samples) times.push(await stepMsOf(loops, MEASURE_MS / samples))
    return Math.min(...times)
  } finally {
    for (const loop of loops) loop.dispose()
  }
}
