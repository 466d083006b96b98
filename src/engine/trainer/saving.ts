/* Copies a worker's state from its device into plain data. */

import { stepsPerRound } from '../algorithms/index.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import { flushStepReports } from './step-reports.ts'
import type { TrainerParts } from './trainer-parts.ts'
import type { WorkerState } from './worker-state.ts'

/**
 * @param part A large worker can be saved in parts, which each have some of the algorithm's
 * vectors. Part 0 has the model and all other long arrays, and a part after the last one has no
 * vectors.
 */
export async function saveWorker(parts: TrainerParts, part?: number): Promise<WorkerState> {
  const { options, device, progress, counters } = parts
  await flushStepReports(parts)
  const { memory, runner, evaluator, personal } = device.current
  const isWithinRound = progress.step % stepsPerRound(options.config) !== 0
  const isFirstPart = part === undefined || part === 0
  const [algorithm, modelState] = await Promise.all([
    memory.save(isWithinRound, part),
    runner.state?.read() ?? null,
  ])
  return {
    steps: progress.step,
    algorithm,
    modelState,
    ...(personal && isFirstPart && { personal: await personal.save() }),
    evaluated: isFirstPart ? evaluator.evaluated : null,
    batches: options.batches.save(),
    totals: counters.totals(),
  }
}

/**
 * The state with which a worker returns after a reload. A copy of all vectors of a large model
 * would double the memory of a tab, so such a worker returns with its model alone.
 */
export async function saveForReturn(parts: TrainerParts): Promise<WorkerState> {
  if (parts.device.gradient.size <= LARGE_MODEL_SIZE) return saveWorker(parts)
  const firstPart = await saveWorker(parts, 0)
  return { ...firstPart, algorithm: { ...firstPart.algorithm, values: {} }, evaluated: null }
}
