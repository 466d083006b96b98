/*
 * The form's settings until the user chooses others. While a tab is alone in its room, Start
 * simulates several workers, with the default settings or those of the last run. The *draft* holds
 * the form's values.
 */

import type { RunConfig } from '../../../engine/index.ts'
import { type Draft, findMinimalDraft } from '../../../library/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { fillForm, showView } from '../page-actions.ts'
import { leaveReplay } from '../past-runs/replay.ts'
import { hasWebRtc } from '../room/room-on-screen.ts'
import { useLab } from '../store.ts'

/** Enough workers to see gossip. Like all values of the form, it is a string. */
const DEFAULT_SIMULATED_WORKERS = '6'

/** The form's settings while nobody has chosen any. */
let initialDraft: Draft = { workers: DEFAULT_SIMULATED_WORKERS }
/** Whether `simulateWhileAlone` has been called on this page. */
let hasSimulatedByDefault = false

export const isInitialDraft = (draft: Draft): boolean => draft === initialDraft

/** Makes the settings of an earlier run the initial ones. */
export function setInitialSettings(config: RunConfig): void {
  initialDraft = {
    ...findMinimalDraft(config),
    workers: config.workers > 1 ? String(config.workers) : DEFAULT_SIMULATED_WORKERS,
  }
}

/**
 * Makes the Start button train simulated workers until another tab joins, and real tabs from then
 * on. The switch to real tabs does not happen if the user has chosen how many workers to simulate.
 * If the joining tab is in another browser, it happens only if the user has neither changed the
 * form nor trained.
 */
export function simulateWhileAlone(): void {
  hasSimulatedByDefault = true
  fillForm({ simulated: true, draft: initialDraft })
  stopWaitingForTabs()
  stopWaitingForTabs = useLab.subscribe(({ simulated, draft, lesson, room, run }) => {
    if (!simulated || lesson || draft.workers !== initialDraft.workers) return stopWaitingForTabs()
    const isUntouched = isInitialDraft(draft) && !isLiveRun(run)
    const otherTabs = room.tabs.filter((tab) => !tab.self)
    const hasTabToTrainWith = otherTabs.some(({ browser }) => browser === 'this' || isUntouched)
    if (!hasTabToTrainWith || isActive(run)) return
    stopWaitingForTabs()
    const { workers: _, ...draftWithoutWorkers } = draft
    fillForm({ simulated: false, draft: draftWithoutWorkers })
  })
}

let stopWaitingForTabs = () => {}

const isLiveRun = (run: ShownRun | null) => run !== null && run.phase !== 'replay'

/** Resets the form to the settings that the page starts with if its URL has none. */
export function restoreDefaults(): void {
  if (hasSimulatedByDefault && useLab.getState().room.tabs.length <= 1) simulateWhileAlone()
  else fillForm({ draft: {}, simulated: !hasWebRtc })
}

/** Prepares a run that learns from text, with simulated workers if this tab is alone. */
export function prepareLanguageModelRun(dataset: 'speeches' | 'own-texts'): void {
  leaveReplay()
  // On the built-in speeches, four workers learn words within two minutes on two cores. With the
  // user's own texts, more than two workers would need a lot of text.
  const draft = { dataset, workers: dataset === 'speeches' ? '4' : '2' }
  const { simulated, room } = useLab.getState()
  fillForm({ draft, simulated: simulated || room.tabs.length <= 1 })
  showView('predictions')
}
