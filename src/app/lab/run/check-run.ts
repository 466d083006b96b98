import { countImagesPerWorker, hasClients, nounsOf } from '../../../engine/index.ts'
import {
  type CheckedDraft,
  checkDraft,
  type Draft,
  resolveDraftConfig,
} from '../../../library/index.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import type { LabState } from '../store.ts'
import { runTexts } from './texts.ts'

/**
 * Many parts of the screen ask for the same at every change, and compare what they get by its
 * identity.
 */
const drafts = new WeakMap<Draft, Map<number, Draft>>()
const results = new WeakMap<Draft, CheckedDraft>()

export function withWorkers(draft: Draft, workers: number | null): Draft {
  if (workers === null) return draft
  const draftsByWorkers = drafts.get(draft) ?? new Map<number, Draft>()
  const completeDraft = draftsByWorkers.get(workers) ?? { ...draft, workers: String(workers) }
  drafts.set(draft, draftsByWorkers.set(workers, completeDraft))
  return completeDraft
}

/** The form's draft with the number of workers that would train, which recipes follow. */
export const nextDraft = (state: Pick<LabState, 'draft' | 'room' | 'simulated'>): Draft =>
  withWorkers(state.draft, countTabWorkers(state))

/**
 * Checks a draft for a run with this many workers. Only here is their number certain, so only here
 * can a batch be too large for their shards.
 * @param workers null for simulated workers, whose number is in the draft
 */
export function checkRun(draft: Draft, workers: number | null): CheckedDraft {
  const completeDraft = withWorkers(draft, workers)
  const result = results.get(completeDraft) ?? checkBatchFitsShard(checkDraft(completeDraft))
  results.set(completeDraft, result)
  return result
}

function checkBatchFitsShard(checked: CheckedDraft): CheckedDraft {
  const { config } = checked
  const shardSize = config ? countImagesPerWorker(config) : 0
  if (!config || hasClients(config) || config.batchSize <= shardSize) return checked
  return {
    config: null,
    issues: { batchSize: runTexts.batchTooLarge(shardSize, nounsOf(config.dataset)) },
  }
}

/**
 * Number of workers of the next run in the room: all free tabs, but at least this one. Null for a
 * simulated run.
 */
export const countTabWorkers = ({
  room,
  simulated,
}: Pick<LabState, 'room' | 'simulated'>): number | null =>
  simulated ? null : Math.max(1, listFreeTabs(room).length)

/**
 * Number of workers of the next simulated run, or the default while the field is invalid. Null for
 * a run in the room.
 */
export const countSimulatedWorkers = ({
  draft,
  simulated,
}: Pick<LabState, 'draft' | 'simulated'>): number | null =>
  simulated ? resolveDraftConfig(draft).workers : null
