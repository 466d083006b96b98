/* Copies a worker's state from its device into plain data. */

import { stepsPerRound } from '../algorithms/index.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import { flushStepReports } from './step-reports.ts'
import type { TrainerParts } from './trainer-parts.ts'
import type { WorkerState } from './worker-state.ts'

/**
 * Returns the worker's state.
 * @param pieceIndex To need less memory, a large state can be saved in pieces, each with some of
 * the algorithm's vectors. Piece 0 has the model and all other long arrays. A piece after the last
 * one has no vectors.
 */
export async function saveWorker(
  trainerParts: TrainerParts,
  pieceIndex?: number,
): Promise<WorkerState> {
  const { options, device, progress, counters } = trainerParts
  await flushStepReports(trainerParts)
  const { memory, runner, evaluator, personal } = device.current
  const isWithinRound = progress.step % stepsPerRound(options.config) !== 0
  const isFirstPiece = pieceIndex === undefined || pieceIndex === 0
  const [algorithm, modelState] = await Promise.all([
    memory.save(isWithinRound, pieceIndex),
    runner.state?.read() ?? null,
  ])
  return {
    steps: progress.step,
    algorithm,
    modelState,
    ...(personal && isFirstPiece && { personal: await personal.save() }),
    evaluated: isFirstPiece ? evaluator.lastEvaluatedModels : null,
    batches: options.batches.save(),
    totals: counters.totals(),
  }
}

/**
 * Returns the state with which a worker rejoins its run after its page was reloaded. A copy of all
 * vectors of a large model would double the memory of a tab, so such a worker keeps only its model.
 */
export async function saveForReturn(trainerParts: TrainerParts): Promise<WorkerState> {
  if (trainerParts.device.gradient.size <= LARGE_MODEL_SIZE) return saveWorker(trainerParts)
  return keepOnlyModel(await saveWorker(trainerParts, 0))
}

/** Turns the first piece of a state into a state of its own. */
export const keepOnlyModel = (firstPiece: WorkerState): WorkerState => ({
  ...firstPiece,
  algorithm: { ...firstPiece.algorithm, values: {} },
  evaluated: null,
})
