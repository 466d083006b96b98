/*
 * What is worth training after a run: the same at full length, and two controls that each differ
 * from it in one thing.
 */

import {
  beforeMeasuring,
  hasClients,
  optimizerOf,
  type RunConfig,
  userDataOf,
} from '../../../engine/index.ts'
import { checkDraft, type Draft, draftFor, plannedIn, withLength } from '../../../library/index.ts'

export interface NextRun {
  kind: 'full' | 'iid' | 'withoutTracking'
  draft: Draft
}

/**
 * @param recipe that of the form, if it has one. A run's settings do not say from which recipe they
 * came.
 */
export function suggestNextRuns(finished: RunConfig, recipe?: Draft[string]): NextRun[] {
  if (userDataOf(finished) || hasClients(finished) || finished.parent) return []
  const config = beforeMeasuring(finished)
  const draftWith = (changes: object) =>
    draftFor({ ...config, ...changes }, undefined, recipe ? { recipe } : {})
  const same = draftWith({})
  const runs: NextRun[] = []

  const full = withLength(same, 'full')
  if (same.recipe && plannedIn(full).steps > config.steps) runs.push({ kind: 'full', draft: full })
  if (config.workers > 1 && config.partition !== 'iid')
    runs.push({ kind: 'iid', draft: { ...same, partition: 'iid' } })
  const untracked = removeTracking(config)
  if (config.workers > 1 && untracked)
    runs.push({ kind: 'withoutTracking', draft: draftWith(untracked) })
  return runs.filter(({ draft }) => checkDraft(draft).config !== null)
}

/**
 * The settings that turn gradient tracking off and keep the optimizer. Null if there is none to
 * turn off.
 */
function removeTracking(config: RunConfig): object | null {
  const { algorithm } = config
  if (algorithm.id === 'gt-muon' || algorithm.id === 'gt-dsgd')
    return { algorithm: { id: 'd-psgd' }, optimizer: optimizerOf(config) }
  if (algorithm.id === 'gt-dsum' && algorithm.trackingStrength !== 0)
    return { algorithm: { ...algorithm, trackingStrength: 0 } }
  return null
}
