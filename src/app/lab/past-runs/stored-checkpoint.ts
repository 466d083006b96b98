/*
 * Finds and reads the checkpoint from which a stored run goes on, whether it was simulated or trained
 * in tabs. `loadDatabase` imports this file.
 */

import {
  averageStates,
  type CheckpointPart,
  estimateBytes,
  type FindOwnState,
  hasAllLocalParts,
  type RunStatus,
  type SavedWorkers,
  streamCheckpoint,
} from '../../../cluster/index.ts'
import { isSameConfig, LARGE_MODEL_SIZE } from '../../../engine/index.ts'
import type { RunModels } from '../../record/database/schema.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import type { InterruptedRun } from '../action-types.ts'
import { listCompleteSteps, simulationCheckpoints } from '../threads/checkpoint-store.ts'
import { listParts, loadParts } from '../threads/common-checkpoint-store.ts'
import { pastRunTexts } from './texts.ts'

const listNumbers = (count: number) => Array.from({ length: count }, (_, number) => number)

/** Of a large model, a tab stores only the weights. */
const hasWholeStates = ({ parameters }: ArchivedRun) => (parameters ?? 0) <= LARGE_MODEL_SIZE

/** Lists the checkpoints of a run, from the earliest to the latest. */
export async function listCheckpoints(run: ArchivedRun): Promise<InterruptedRun[]> {
  const initialWorkers = listNumbers(run.config.workers)
  const parts = await listParts(run.id, initialWorkers)
  const inTabs = [...Map.groupBy(parts, ({ step }) => step).values()]
    .filter(([{ step }]) => hasAllLocalParts(parts, step))
    .map((partsOfStep) => describeParts(run, partsOfStep))
  const simulated = (await listCompleteSteps(run.id)).map((step) => ({
    run,
    step,
    wasInTabs: false,
    members: initialWorkers,
    stored: initialWorkers,
    isWhole: true,
  }))
  return [...inTabs, ...simulated].sort((a, b) => a.step - b.step)
}

function describeParts(run: ArchivedRun, parts: CheckpointPart[]): InterruptedRun {
  const members = [...new Set(parts.flatMap((part) => part.members))].sort((a, b) => a - b)
  const stored = parts.map(({ worker }) => worker)
  const allWorkers = `${listNumbers(Math.max(run.config.workers, members.length))}`
  const isWhole =
    hasWholeStates(run) &&
    `${stored}` === allWorkers &&
    parts.every((part) => `${part.members}` === allWorkers)
  return { run, step: parts[0].step, wasInTabs: true, members, stored, isWhole }
}

/**
 * Returns the latest checkpoint that the stored metrics have reached, which avoids a gap in the
 * curves: they are stored a moment later. If they have reached none, returns the latest.
 */
export function chooseCheckpoint(checkpoints: InterruptedRun[]): InterruptedRun | undefined {
  const hasMetrics = ({ run: { coverage, figures }, step, members }: InterruptedRun) =>
    members.every((worker) => (coverage?.lastSteps[worker] ?? figures.steps) >= step)
  return checkpoints.findLast(hasMetrics) ?? checkpoints.at(-1)
}

export const findCheckpoint = async (run: ArchivedRun): Promise<InterruptedRun | undefined> =>
  chooseCheckpoint(await listCheckpoints(run))

/** Loads the states that this browser has of a checkpoint. */
export async function loadWorkers({ run, step, wasInTabs }: InterruptedRun): Promise<SavedWorkers> {
  const workers = wasInTabs
    ? await loadParts(run.id, step)
    : await simulationCheckpoints.load(run.id, step)
  if (!workers || (Array.isArray(workers) && workers.length === 0))
    throw new Error(pastRunTexts.interrupted.alreadyContinued)
  return workers
}

/** Returns the models of a run's checkpoint, if that is later than this step. */
export async function loadModelsAfter(run: ArchivedRun, step: number): Promise<RunModels | null> {
  const checkpoint = await findCheckpoint(run)
  if (!checkpoint || checkpoint.step <= step) return null
  const models = await averageStates(run.config, await loadWorkers(checkpoint))
  return { type: 'models', rank: checkpoint.stored[0], step: checkpoint.step, ...models }
}

/** Copies a whole checkpoint of tabs into that of a simulation, which a single tab can continue. */
export async function copyForSimulation({
  run: { id, config },
  step,
}: InterruptedRun): Promise<void> {
  const workers = await loadParts(id, step)
  // The checkpoint holds no metrics, because they are stored with the run's record.
  const pieces = streamCheckpoint({
    run: id,
    simulated: true,
    config,
    workers,
    events: [],
    metrics: 0,
  })
  await simulationCheckpoints.write({ run: id, step, bytes: estimateBytes(workers) }, pieces)
}

/**
 * Finds the state of this tab's worker in a run that goes on.
 * @param exampleCount with the user's own data, how many examples this tab has. Its state is then
 * the one that was trained on those, whichever worker that was.
 */
export async function findOwnState(
  run: ArchivedRun,
  { config, continued }: RunStatus,
  worker: number,
  exampleCount: number | undefined,
): ReturnType<FindOwnState> {
  // With other settings, a host could make the worker send a model that it has had to protect.
  if (!continued || !isSameConfig(run.config, config)) return null
  const parts = await listParts(run.id, listNumbers(config.workers))
  const partsOfStep = parts.filter(({ step }) => step === continued.step)
  const ownParts = partsOfStep.filter((part) => part.worker === worker)
  for (const part of exampleCount === undefined ? ownParts : [...ownParts, ...partsOfStep]) {
    const [state] = await loadParts(run.id, part.step, part.worker)
    if (state.examples?.count !== exampleCount) continue
    const isExact = part.worker === worker && hasWholeStates(run)
    return { state, exactAmong: isExact ? part.members : null }
  }
  return null
}
