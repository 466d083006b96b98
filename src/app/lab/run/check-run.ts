import { hasClients, imagesPerWorker, nounsOf } from '../../../engine/index.ts'
import { type CheckedDraft, checkDraft, type Draft, plannedIn } from '../../../library/index.ts'
import { freeTabs } from '../../record/cluster-view.ts'
import type { LabState } from '../store.ts'
import { runTexts } from './texts.ts'

/** The results of `checkRun`, because many parts of the screen ask for the same one at every change. */
const results = new WeakMap<Draft, Map<number | null, CheckedDraft>>()

/**
 * Checks a draft for a run with this many workers. Only here is their number certain, so only here can a batch be too large for their shards.
 * @param workers null for simulated workers, whose number is in the draft
 */
export function checkRun(draft: Draft, workers: number | null): CheckedDraft {
  const known = results.get(draft) ?? new Map<number | null, CheckedDraft>()
  const result = known.get(workers) ?? withFittingBatch(checkDraft(workers === null ? draft : { ...draft, workers: String(workers) }))
  results.set(draft, known.set(workers, result))
  return result
}

function withFittingBatch(checked: CheckedDraft): CheckedDraft {
  const { config } = checked
  const most = config ? imagesPerWorker(config) : 0
  if (!config || hasClients(config) || config.batchSize <= most) return checked
  return { config: null, issues: { batchSize: runTexts.batchTooLarge(most, nounsOf(config.dataset)) } }
}

/** Number of workers of the next run in the room: all free tabs, but at least this one. Null for a simulated run. */
export const tabWorkers = ({ room, simulated }: Pick<LabState, 'room' | 'simulated'>): number | null =>
  simulated ? null : Math.max(1, freeTabs(room).length)

/** Number of workers of the next simulated run, or the default while the field is invalid. Null for a run in the room. */
export const simulatedWorkers = ({ draft, simulated }: Pick<LabState, 'draft' | 'simulated'>): number | null =>
  simulated ? plannedIn(draft).workers : null
