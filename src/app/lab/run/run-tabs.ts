/*
 * A run's results depend on its number of workers, which in a room is the number of tabs. So a link
 * names that number, and the page that opens it does not start with another one unless asked to.
 */

import { getDataTraits, type RunConfig } from '../../../engine/index.ts'
import { isActive, isLockedByOtherTab } from '../../base/state.ts'
import type { PageState, RunTabs } from '../page-state.ts'
import { countTabWorkers } from './check-run.ts'
import { runTexts } from './texts.ts'

type TabState = Pick<PageState, 'room' | 'run' | 'simulated' | 'lesson' | 'runTabs'>

/**
 * Returns the tabs that links name after a run of this page. A link cannot repeat a run on the
 * user's own data, and only invites others to it.
 */
export const getRunTabs = (config: RunConfig, simulated: boolean): RunTabs | null =>
  simulated || !getDataTraits(config).isLoadable
    ? null
    : { count: config.workers, isRequired: false }

/**
 * Returns the number of tabs for which Start waits, or null if any number will do. In a lesson or a
 * locked room, it is not the link that decides on the next run.
 */
export function findRequiredTabCount({
  room,
  run,
  simulated,
  lesson,
  runTabs,
}: TabState): number | null {
  if (simulated || lesson || isActive(run) || isLockedByOtherTab(room)) return null
  return runTabs?.isRequired ? runTabs.count : null
}

/** Says that the room has too few or too many tabs for the link's run. Returns null otherwise. */
export function explainTabMismatch(state: TabState): string | null {
  const required = findRequiredTabCount(state)
  const present = countTabWorkers(state)
  if (required === null || present === null || required === present) return null
  return runTexts.requiredTabs.status(required, present)
}
