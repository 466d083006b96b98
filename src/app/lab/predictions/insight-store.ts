/*
 * The store for *insight*: what the training thread reports for display besides metrics, such as
 * sample predictions, generated texts and the weights of models.
 */

import { create } from 'zustand'
import { toModelWithProvenance } from '../../../cluster/index.ts'
import {
  type ClientProgress,
  computePrivacyBudget,
  type Insight,
  isPersonalized,
  type TrainedModel,
} from '../../../engine/index.ts'
import { buildRunFileName } from '../../base/download.ts'
import type { ShownRun } from '../../base/state.ts'
import { formatRunTitle } from '../../record/past-runs/stored-run.ts'
import {
  addInsightMessage,
  addTextSample,
  EMPTY_INSIGHT,
  type RecordedInsight,
  type TextSample,
} from '../../record/predictions/recorded-insight.ts'
import { useStoredRuns } from '../past-runs/stored-runs.ts'
import { reportActivity } from '../status-actions.ts'
import { useLab } from '../store.ts'

/**
 * The insight into the last run of this tab: that of its own worker, or of all workers that it
 * simulates.
 */
interface InsightState {
  runId: string | null
  insight: RecordedInsight
  /** the models of the last evaluation, by rank; they are not recorded */
  models: ReadonlyMap<number, ShownModels>
  /**
   * in cross-device federated learning, the progress of the clients within the current round, by
   * the rank of the worker that simulates them
   */
  clients: ReadonlyMap<number, ClientProgress>
  /** the averaged model's final accuracy, which is known before the last evaluation ends */
  finalAccuracy: number | null
}

/** The weights of a worker's local model (`own`) and of the averaged model. */
export type ShownModels = Extract<Insight, { type: 'models' }>

const createInsightState = (runId: string | null): InsightState => ({
  runId,
  insight: EMPTY_INSIGHT,
  models: new Map(),
  clients: new Map(),
  finalAccuracy: null,
})

export const useInsight = create<InsightState>()(() => createInsightState(null))

/** Adds an insight message of a run. A message of another run discards everything from before. */
export function addInsight(runId: string, insight: Insight): void {
  // Progress of the clients counts as activity, or the page would report a long round as stalled.
  if (insight.type === 'clients') reportActivity()
  useInsight.setState((state) => {
    const runState = state.runId === runId ? state : createInsightState(runId)
    if (insight.type === 'result') return { ...runState, finalAccuracy: insight.averagedAccuracy }
    if (insight.type === 'models')
      return { ...runState, models: new Map(runState.models).set(insight.rank, insight) }
    if (insight.type === 'clients')
      return { ...runState, clients: new Map(runState.clients).set(insight.rank, insight) }
    return { ...runState, insight: addInsightMessage(runState.insight, insight) }
  })
}

/** Adds what the models of a run have written, unless another run has begun. */
export function addGeneratedText(runId: string, sample: TextSample): void {
  useInsight.setState((state) =>
    state.runId === runId ? { insight: addTextSample(state.insight, sample) } : {},
  )
}

/** Weights that differ by less than this count as equal. */
const WEIGHT_TOLERANCE = 1e-5

/**
 * Returns the weights of a worker's local model, or null if they equal those of the averaged model.
 */
export function findDistinctLocalModel(models: ShownModels): Float32Array | null {
  const { own: localWeights, averaged: averagedWeights } = models
  const areEqual = localWeights.every(
    (weight, i) => Math.abs(weight - averagedWeights[i]) < WEIGHT_TOLERANCE,
  )
  return areEqual ? null : localWeights
}

/** Returns the insight into a run, or null if there is none. */
export function findInsight(runId: string): RecordedInsight | null {
  const state = useInsight.getState()
  return state.runId === runId && state.insight.pictures.size > 0 ? state.insight : null
}

/**
 * Returns the models of this tab's first worker in a run. All workers have the same averaged model.
 */
export function findModels(runId: string): ShownModels | undefined {
  const state = useInsight.getState()
  return state.runId === runId ? state.models.values().next().value : undefined
}

/**
 * Returns the last metric events of the run on screen. During a replay, they come from the end of
 * the recording, whatever the playback position, because only the final model is stored.
 */
function listFinalEvents() {
  const { replay, metrics } = useLab.getState()
  return (replay?.cursor.recording.allMetrics ?? metrics).lastEvents()
}

interface LabeledImage {
  key: string
  bytes: Uint8Array
  label: number
}

/** Splits a batch into single images. The key contains the image's index. */
export function splitImages({
  images,
  labels,
}: {
  images: Uint8Array
  labels: Uint8Array
}): LabeledImage[] {
  const bytesPerImage = images.length / labels.length
  return Array.from(labels, (label, i) => ({
    key: `picture ${i}`,
    bytes: images.subarray(i * bytesPerImage, (i + 1) * bytesPerImage),
    label,
  }))
}

/**
 * Wraps weights as an exportable model of the run on screen, with the privacy budget that its
 * metrics show.
 */
export const buildShownModel = (
  { config, simulation }: ShownRun,
  weights: Float32Array,
): TrainedModel =>
  toModelWithProvenance(
    config,
    weights,
    computePrivacyBudget(config, simulation !== null, listFinalEvents()),
  )

/**
 * Returns the averaged model of a run's last evaluation, or a worker's local model if the run is
 * personalized, and a name for its files. Returns null if this page does not have the model.
 */
export function useTrainedModel(
  run: ShownRun | null,
): { trained: TrainedModel; name: string; rank: number } | null {
  const liveModels = useInsight(() => run && findModels(run.id))
  const storedModels = useLab(({ replay }) =>
    replay?.storedRun.id === run?.id ? replay?.models : undefined,
  )
  const storedRun = useStoredRuns(({ runs }) => runs?.find(({ id }) => id === run?.id))
  const models = liveModels ?? storedModels
  if (!run || !models) return null
  const { own: localWeights, averaged: averagedWeights, rank } = models
  return {
    trained: buildShownModel(run, isPersonalized(run.config) ? localWeights : averagedWeights),
    rank,
    name: buildRunFileName(
      storedRun?.name ?? formatRunTitle(run.config),
      storedRun?.endedAtMs ?? Date.now(),
    ),
  }
}
