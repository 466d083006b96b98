import type { RunConfig } from '../../../engine/index.ts'
import { type Draft, findMinimalDraft } from '../../../library/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { leaveReplay } from '../past-runs/replay.ts'
import { canReachOthers } from '../room/room-on-screen.ts'
import { useLab } from '../store.ts'

/*
 * What Start uses until somebody chooses something else: simulated workers, or the last run, while
 * a tab is alone.
 */

/** Enough workers to see gossip. */
const WORKERS = '6'

/** The form's settings while nobody has chosen any. */
let initialDraft: Draft = { workers: WORKERS }
let hasSimulatedByDefault = false

export const isInitialDraft = (draft: Draft): boolean => draft === initialDraft

/** Begins with the settings of an earlier run. */
export function setInitialSettings(config: RunConfig): void {
  initialDraft = {
    ...findMinimalDraft(config),
    workers: config.workers > 1 ? String(config.workers) : WORKERS,
  }
}

/**
 * Makes Start train simulated workers. When another tab of this browser comes, Start uses the tabs
 * again, unless somebody has chosen how many to simulate. A stranger's tab has that effect only
 * while the form is untouched.
 */
export function simulateWhileAlone(): void {
  hasSimulatedByDefault = true
  useLab.setState({ simulated: true, draft: initialDraft })
  stopWaiting()
  stopWaiting = useLab.subscribe(({ simulated, draft, lesson, room, run }) => {
    if (!simulated || lesson || draft.workers !== initialDraft.workers) return stopWaiting()
    const hasCompany = room.tabs.some(
      ({ self, browser }) =>
        !self && (browser === 'this' || (isInitialDraft(draft) && !isOwnRun(run))),
    )
    if (!hasCompany || isActive(run)) return
    stopWaiting()
    const { workers: _, ...others } = draft
    useLab.setState({ simulated: false, draft: others })
  })
}

let stopWaiting = () => {}

const isOwnRun = (run: ShownRun | null) => run !== null && run.phase !== 'replay'

/**
 * Puts the settings into the form with which this page began, if its address asked for nothing
 * else.
 */
export function restoreDefaults(): void {
  if (hasSimulatedByDefault && useLab.getState().room.tabs.length <= 1) simulateWhileAlone()
  else useLab.setState({ draft: {}, simulated: !canReachOthers })
}

/** Prepares a run that learns from text, with simulated workers if this tab is alone. */
export function prepareWriting(from: 'speeches' | 'own-texts'): void {
  leaveReplay()
  // Four workers learn words within two minutes on two cores. With more than two, one person would
  // have to bring a lot of text.
  const draft = { dataset: from, workers: from === 'speeches' ? '4' : '2' }
  useLab.setState(({ simulated, room }) => ({
    draft,
    simulated: simulated || room.tabs.length <= 1,
    view: 'predictions',
  }))
}
