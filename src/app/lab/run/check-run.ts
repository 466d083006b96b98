/*
 * Validates the *draft*, which holds the form's values for the next run. In a room, each free tab
 * becomes a worker; in a simulation, the draft has the number of workers.
 */

import { countImagesPerWorker, getDataNouns, usesClientSampling } from '../../../engine/index.ts'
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
 * Results are cached, because many components ask for them at every change and compare them by
 * identity.
 */
const draftCache = new WeakMap<Draft, Map<number, Draft>>()
const resultCache = new WeakMap<Draft, CheckedDraft>()

/** Returns a copy of the draft with this number of workers, or the draft itself for null. */
export function setDraftWorkers(draft: Draft, workerCount: number | null): Draft {
  if (workerCount === null) return draft
  const draftsByWorkers = draftCache.get(draft) ?? new Map<number, Draft>()
  const completeDraft = draftsByWorkers.get(workerCount) ?? {
    ...draft,
    workers: String(workerCount),
  }
  draftCache.set(draft, draftsByWorkers.set(workerCount, completeDraft))
  return completeDraft
}

/** Returns the draft with the number of workers that would train, on which some defaults depend. */
export const getNextRunDraft = (state: Pick<LabState, 'draft' | 'room' | 'simulated'>): Draft =>
  setDraftWorkers(state.draft, countTabWorkers(state))

/**
 * Validates a draft for a run with a known number of workers. That includes checking that a batch
 * fits into a worker's shard, whose size depends on this number.
 * @param tabWorkerCount the number of tabs that will train; null for simulated workers, whose
 * number is in the draft
 */
export function checkRunDraft(draft: Draft, tabWorkerCount: number | null): CheckedDraft {
  const completeDraft = setDraftWorkers(draft, tabWorkerCount)
  const result = resultCache.get(completeDraft) ?? checkBatchFitsShard(checkDraft(completeDraft))
  resultCache.set(completeDraft, result)
  return result
}

function checkBatchFitsShard(checkedDraft: CheckedDraft): CheckedDraft {
  const { config } = checkedDraft
  const shardSize = config ? countImagesPerWorker(config) : 0
  // In cross-device runs, the data is divided among the clients instead of the workers.
  if (!config || usesClientSampling(config) || config.batchSize <= shardSize) return checkedDraft
  return {
    config: null,
    issues: { batchSize: runTexts.batchTooLarge(shardSize, getDataNouns(config.dataset)) },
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
