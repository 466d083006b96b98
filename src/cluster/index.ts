export {
  type Checkpoint,
  CheckpointError,
  type OpenedCheckpoint,
  openCheckpoint,
  packWorker,
  readCheckpoint,
  streamCheckpoint,
  unpackWorker,
  writeCheckpoint,
} from './checkpoint/checkpoint.ts'
export { type CheckpointSink, yieldWithHookBeforeLast } from './checkpoint/checkpointing.ts'
export {
  type CheckpointPart,
  type FindOwnState,
  hasAllLocalParts,
  isStepSuperseded,
  type StoreCheckpointPart,
  type WorkerCheckpoint,
} from './checkpoint/common-checkpoints.ts'
export { MAX_NPY_HEADER_BYTES, type NpyHeader, readNpyHeader } from './checkpoint/npy.ts'
export { ZipWriter } from './checkpoint/zip.ts'
export { RunCoordinator } from './coordinator/coordinator.ts'
export type { CoordinatorState } from './coordinator/coordinator-state.ts'
export { PartTransfer } from './coordinator/part-transfer.ts'
export {
  type About,
  type Assignment,
  declinesRun,
  defaultAssignment,
  type ExtraAbout,
  type ExtraPlan,
  isActive,
  type RunStatus,
  readRoomPlan,
  type ShownLesson,
  shownLessonSchema,
} from './coordinator/plan.ts'
export type { HostRequest } from './coordinator/room-extras.ts'
export {
  collectStates,
  type Run,
  type RunPhase,
  RunRefused,
  type RunState,
  type SimulationState,
  type WorkerOfRun,
} from './coordinator/run.ts'
export {
  listTrainingTabs,
  sortByAssignment,
} from './coordinator/workers.ts'
export { type RetryHints, readRetryHints, TransientError, withBackoff } from './datasets/backoff.ts'
export {
  computeJsonChecksum,
  createDatasetLoader,
  identifyDatasetCopy,
  withFeatureSkew,
} from './datasets/dataset-loader.ts'
export {
  BACKBONE_PENDING_STATUS,
  BACKBONE_PROGRESS_HEADER,
  createServerDataAccess,
  fetchBackbone,
  measureCachedBackbone,
  removeCachedBackbone,
} from './datasets/fetch-backbone.ts'
export { createBrowserDatasetOpener } from './datasets/fetch-dataset.ts'
export {
  listOpfsDatasets,
  measureOpfsDatasets,
  type OpfsProgress,
  prepareInOpfs,
  removeOpfsDatasets,
} from './datasets/opfs-dataset.ts'
export { describeBottleneck, findBottleneck, type RunPace } from './limits/bottleneck.ts'
export {
  type DevicePace,
  describeTrafficCost,
  estimateComputeSeconds,
  estimateStartUpSeconds,
  estimateTrainingSeconds,
  estimateWebRtcSecondsPerStep,
  isBriefRun,
  isPacedByWebRtc,
  wouldBenefitFromCompression,
} from './limits/duration.ts'
export { checkMemory, type MachineMemory, NotEnoughMemoryError } from './limits/memory.ts'
export { PaceMeter } from './limits/pace-meter.ts'
export { countTrainedExamples } from './limits/run-work.ts'
export { estimateLastEvaluation, estimateSecondsLeft } from './limits/time-left.ts'
export {
  averageStates,
  buildImportedModel,
  countImportedWeights,
  createWorkersFromModel,
  formatParentSetting,
  hashWeights,
  toModelWithProvenance,
  toTrainedModel,
} from './model-files/models-of-runs.ts'
export {
  encodeBase64,
  encodeSafetensors,
  readSafetensors,
  writeSafetensors,
} from './model-files/safetensors.ts'
export { computeMeanEvaluationPoint, runQuadratic } from './reference/quadratic-run.ts'
export {
  buildAveragedCurve,
  type Evaluation,
  evaluationSchema,
  findTargetResult,
  groupEvaluationsByStep,
  MAX_CURVE_POINTS,
  type WorkerEvaluation,
  withClientBytes,
} from './results/curve.ts'
export {
  computeMeanPairAngle,
  computeMeanVector,
  computeOffsetsFromMean,
  type Disagreement,
  dot,
  listDisagreements,
  listSketchedSteps,
  measureDisagreement,
  type SketchEvent,
  type SketchedStep,
  toUnitVector,
  type WorkerSketches,
} from './results/disagreement.ts'
export {
  createMetricHeader,
  formatMetricLines,
  type MetricHeader,
  MetricsFileError,
  NotMetricsError,
  readMetricHeader,
  readMetricLine,
} from './results/metric-lines.ts'
export {
  computeRunResult,
  computeWilsonInterval,
  describeSoleTester,
  describeTestSets,
  listClassNotes,
  type RunResult,
  type Scores,
  scoresSchema,
} from './results/result.ts'
export { findStepsToLoss, scoreStepsToLoss, smoothLosses } from './results/steps-to-loss.ts'
export { RunningSummary, type RunSummary, summarizeRun } from './results/summary.ts'
export { computeUploadPerWorker, countServerBytes, countUpload } from './results/traffic.ts'
export { listRosterChanges, watchForWarnings } from './results/warnings.ts'
export { countUsefulThreads, placeSimulation } from './simulation/placement.ts'
export { countWorkers, readSavedWorker, simulate } from './simulation/simulation.ts'
export type { SavedWorkers, SimulatedWorkerState } from './simulation/types.ts'
export type { SimulationResult } from './simulation/whole-run.ts'
export type { AutomationState, LabAutomation } from './tab/automation.ts'
export { type Faults, noFaults } from './tab/fault-injection.ts'
export type { Platform } from './tab/platform.ts'
export type { WorkerAlive, WorkerCommand, WorkerEvent } from './tab/protocol.ts'
export { createOncePerTab, type RoomExtra } from './tab/room-extra.ts'
export { readSettingsResponse } from './tab/settings-file.ts'
export { type CheckpointFileStore, estimateBytes } from './tab/stored-simulation.ts'
export { Tab, type TabLink } from './tab/tab.ts'
export { TrainingWorker } from './tab/training-worker.ts'
export type { StateStore, StoredState } from './tab/worker-states.ts'
export { UNKNOWN_DEVICE } from './terms/devices.ts'
export { type ChargeStore, openBrowserChargeStore } from './terms/ledger.ts'
export type { StoredTerms } from './terms/own-terms.ts'
export {
  addDifferentialPrivacy,
  addProtection,
  asksForSecureAggregation,
  canHideDevices,
  countDevices,
  findStrictestTerms,
  listDevices,
  type Proposal,
  readTerms,
} from './terms/proposal.ts'
export {
  allowsUnmasked,
  type ChosenTerms,
  type DataKind,
  dataKinds,
  defaultTerms,
  epsilonRange,
  findBreach,
  type Release,
  roundUpEpsilon,
  type Terms,
} from './terms/terms.ts'
export {
  countCpuThreads,
  type LocalWorkers,
  measureContendedStepMs,
  openBackendFor,
} from './threads/open-backend.ts'
export { serveThread } from './threads/serve-thread.ts'
export { ThreadLink } from './threads/thread-link.ts'
export type { Cores, SimulationThread, StartThread } from './threads/types.ts'
export type {
  DataAccess,
  DataLoader,
  DataRequest,
  DataRun,
  DataSource,
  RunData,
} from './worker/data-loader.ts'
export { computeSpectralGap, createMixingSchedule } from './worker/partners.ts'
