/*
 * For extras: the page's store, its actions, and the types through which an extra joins the page.
 */

export type { LabActions, Launch, SimulationControls } from '../lab/action-types.ts'
export { useActions } from '../lab/actions-context.ts'
export type { Exportable, PageExtra, Session, SlotProps } from '../lab/extras.ts'
export { logAndRethrow, logErrors } from '../lab/log-errors.ts'
export {
  changeWithUndo,
  copySettingsToForm,
  leaveStartPage,
  offerUndo,
  removeWithUndo,
  revealViews,
  setDraft,
  setField,
  setSimulated,
  showScreen,
  showView,
} from '../lab/page-actions.ts'
export type { PageState } from '../lab/page-state.ts'
export { selectRuns } from '../lab/past-runs/compare.ts'
export { findInterrupted, useInterrupted } from '../lab/past-runs/interrupted.ts'
export { waitUntilRunsStored } from '../lab/past-runs/keep-runs.ts'
export {
  loadMetrics,
  loadResults,
  loadStoredRuns,
  storeRun,
  useKeptRuns,
} from '../lab/past-runs/kept-runs.ts'
export { getShownOutcome, leaveReplay } from '../lab/past-runs/replay.ts'
export { openSettings } from '../lab/past-runs/run-files.ts'
export { pastRunTexts } from '../lab/past-runs/texts.ts'
export {
  addInsight,
  addText,
  buildShownModel,
  findDistinctLocalModel,
  type ShownModels,
  useInsight,
  useTrained,
} from '../lab/predictions/insight-store.ts'
export {
  enterLink,
  enterRoom,
  findProtectedActivity,
  generateRoomCode,
  omitHomeRoom,
} from '../lab/room/home.ts'
export { createInvitation, type Invitation } from '../lab/room/invitation.ts'
export { CLASS_KEY } from '../lab/room/lock.ts'
export { canReachOthers } from '../lab/room/room-on-screen.ts'
export { swarmTexts } from '../lab/room/texts.ts'
export { algorithmChoices } from '../lab/run/algorithm-choices.ts'
export { checkRun, countSimulatedWorkers, countTabWorkers } from '../lab/run/check-run.ts'
export { requestDataset } from '../lab/run/data-sets.ts'
export { isBasicField } from '../lab/run/find-fields.ts'
export { prepareWriting } from '../lab/run/first-settings.ts'
export { useLiveMetrics, useRateText } from '../lab/run/live-metrics.ts'
export { roughly, runTexts } from '../lab/run/texts.ts'
export { useEstimate } from '../lab/run/use-estimate.ts'
export { lazyExport, Slot } from '../lab/Slot.tsx'
export { describeParticipant, type Status } from '../lab/status.ts'
export { addToLog, hasOwnData, type LabState, useLab, waitForState } from '../lab/store.ts'
export { writeUrl } from '../lab/url-state.ts'
