import { create } from 'zustand'
import { toModelWithProvenance } from '../../../cluster/index.ts'
import {
  computePrivacyBudget,
  type Insight,
  isPersonalized,
  type LearningClients,
  type TrainedModel,
} from '../../../engine/index.ts'
import { fileNameOf } from '../../base/download.ts'
import type { ShownRun } from '../../base/state.ts'
import { formatRunTitle } from '../../record/past-runs/stored-run.ts'
import {
  addInsightMessage,
  addTextSample,
  EMPTY_INSIGHT,
  type RecordedInsight,
  type TextSample,
} from '../../record/predictions/recorded-insight.ts'
import { useLab } from '../store.ts'

/**
 * What this tab's training worker has shown of its last run: its own worker's insight, or that of
 * all workers that it simulates.
 */
interface InsightState {
  run: string | null
  insight: RecordedInsight
  /** the models of the last evaluation, by rank; they are not recorded */
  models: ReadonlyMap<number, ShownModels>
  /**
   * how far the clients of a long round have come, by the rank of the worker that simulates them
   */
  clients: ReadonlyMap<number, LearningClients>
  /** the averaged model's final accuracy, which is known before the last evaluation ends */
  finalAccuracy: number | null
}

/** A worker's local model and the averaged one. */
export type ShownModels = Extract<Insight, { type: 'models' }>

const createInsightState = (run: string | null): InsightState => ({
  run,
  insight: EMPTY_INSIGHT,
  models: new Map(),
  clients: new Map(),
  finalAccuracy: null,
})

export const useInsight = create<InsightState>()(() => createInsightState(null))

/** Adds insight into a run. Insight into another run replaces everything from before. */
export function addInsight(run: string, insight: Insight): void {
  // Otherwise the page would say during a long round that there is no news.
  if (insight.type === 'clients') useLab.setState({ lastNewsMs: Date.now() })
  useInsight.setState((last) => {
    const before = last.run === run ? last : createInsightState(run)
    if (insight.type === 'result') return { ...before, finalAccuracy: insight.averagedAccuracy }
    if (insight.type === 'models')
      return { ...before, models: new Map(before.models).set(insight.rank, insight) }
    if (insight.type === 'clients')
      return { ...before, clients: new Map(before.clients).set(insight.rank, insight) }
    return { ...before, insight: addInsightMessage(before.insight, insight) }
  })
}

/** Adds what the models of a run have written, unless another run has begun. */
export function addText(run: string, sample: TextSample): void {
  useInsight.setState((last) =>
    last.run === run ? { insight: addTextSample(last.insight, sample) } : {},
  )
}

/** Weights that differ by less than this count as equal. */
const ROUNDING = 1e-5

/** The weights of a worker's local model; null if they equal those of the averaged one. */
export const findDistinctLocalModel = ({ own, averaged }: ShownModels): Float32Array | null =>
  own.every((value, i) => Math.abs(value - averaged[i]) < ROUNDING) ? null : own

/** The insight into a run; null if there is none. */
export function findInsight(run: string): RecordedInsight | null {
  const shown = useInsight.getState()
  return shown.run === run && shown.insight.pictures.size > 0 ? shown.insight : null
}

/** The models of this tab's first worker in a run. All workers have the same averaged one. */
export function findModels(run: string): ShownModels | undefined {
  const shown = useInsight.getState()
  return shown.run === run ? shown.models.values().next().value : undefined
}

/** A recording's model is that of its end, wherever its replay is. */
function listFinalEvents() {
  const { replay, metrics } = useLab.getState()
  return (replay?.cursor.recording.allMetrics ?? metrics).lastEvents()
}

interface OnePicture {
  key: string
  bytes: Uint8Array
  label: number
}

/** Splits images and labels into single pictures. The key is the picture's position. */
export function splitImages({
  images,
  labels,
}: {
  images: Uint8Array
  labels: Uint8Array
}): OnePicture[] {
  const size = images.length / labels.length
  return Array.from(labels, (label, i) => ({
    key: `picture ${i}`,
    bytes: images.subarray(i * size, (i + 1) * size),
    label,
  }))
}

/** A model of the run on screen, with the privacy budget that its metrics show. */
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
 * Returns everyone's model of a run's last evaluation, or with personalization a worker's own, and
 * a name for its files. Null if this page does not have it.
 */
export function useTrained(
  run: ShownRun | null,
): { trained: TrainedModel; name: string; rank: number } | null {
  const liveModels = useInsight(() => run && findModels(run.id))
  const storedModels = useLab(({ replay }) =>
    replay?.storedRun.id === run?.id ? replay?.models : undefined,
  )
  const model = liveModels ?? storedModels
  return run && model
    ? {
        trained: buildShownModel(run, isPersonalized(run.config) ? model.own : model.averaged),
        rank: model.rank,
        name: fileNameOf(formatRunTitle(run.config), Date.now()),
      }
    : null
}
