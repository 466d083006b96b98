/*
 * The app's API for extras (the optional features in src/extras): the page's store, its actions,
 * and the types through which an extra plugs into the page.
 */

export type { LabActions, LaunchRequest, SimulationControls } from '../lab/action-types.ts'
export { useActions } from '../lab/actions-context.ts'
export type { Exportable, PageExtra, Session, SlotProps } from '../lab/extras.ts'
export { logAndRethrow, logErrors } from '../lab/log-errors.ts'
export {
  changeWithUndo,
  copySettingsToForm,
  fillForm,
  leaveStartPage,
  offerUndo,
  openView,
  removeWithUndo,
  restorePage,
  revealViews,
  setDraft,
  setField,
  setSimulated,
  showScreen,
  showView,
} from '../lab/page-actions.ts'
export type { PageState } from '../lab/page-state.ts'
export { waitUntilRunsStored } from '../lab/past-runs/auto-store.ts'
export { compareOnlyRuns } from '../lab/past-runs/compare.ts'
export { canSimulate, listInterruptedRuns } from '../lab/past-runs/interrupted.ts'
export { getShownOutcome, leaveReplay, openReplay } from '../lab/past-runs/replay.ts'
export { importSettings } from '../lab/past-runs/run-files.ts'
export { SavedItems } from '../lab/past-runs/saved-items.ts'
export { loadTrainedModel } from '../lab/past-runs/stored-model.ts'
export {
  loadLastShownRun,
  loadMetrics,
  loadRecording,
  loadResults,
  loadStoredRun,
  loadStoredRuns,
  storeRun,
  useStoredRuns,
} from '../lab/past-runs/stored-runs.ts'
export { pastRunTexts } from '../lab/past-runs/texts.ts'
export {
  addGeneratedText,
  addInsight,
  buildShownModel,
  findDistinctLocalModel,
  type ShownModels,
  splitImages,
  useInsight,
  useTrainedModel,
} from '../lab/predictions/insight-store.ts'
export {
  enterLink,
  enterRoom,
  findProtectedActivity,
  generateRoomCode,
} from '../lab/room/home.ts'
export { createInvitation, type Invitation } from '../lab/room/invitation.ts'
export { LOCKED_CLASS_KEY } from '../lab/room/lock.ts'
export { hasWebRtc } from '../lab/room/room-on-screen.ts'
export { swarmTexts } from '../lab/room/texts.ts'
export { algorithmChoices } from '../lab/run/algorithm-choices.ts'
export { checkRunDraft, countSimulatedWorkers, countTabWorkers } from '../lab/run/check-run.ts'
export { requestDataset } from '../lab/run/data-sets.ts'
export { isBasicField } from '../lab/run/find-fields.ts'
export { prepareLanguageModelRun } from '../lab/run/first-settings.ts'
export { useLiveMetrics, useThroughputFormatter } from '../lab/run/live-metrics.ts'
export { formatRoughDuration, runTexts } from '../lab/run/texts.ts'
export { useDurationEstimate } from '../lab/run/use-estimate.ts'
export { lazyExport, Slot } from '../lab/Slot.tsx'
export { describeParticipant, type ParticipantStatus } from '../lab/status.ts'
export { setBackgroundRun, setQueueRunning } from '../lab/status-actions.ts'
export { addToLog, isUserDataScreen, type LabState, useLab, waitForState } from '../lab/store.ts'
export { writeUrl } from '../lab/url-state.ts'
export { useItemList } from '../lab/use-item-list.ts'
