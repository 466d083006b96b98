export {
  type Checkpoint,
  CheckpointError,
  checkpointPieces,
  type OpenedRun,
  openCheckpoint,
  packWorker,
  readCheckpoint,
  unpackWorker,
  writeCheckpoint,
} from './checkpoint/checkpoint.ts'
export { type CheckpointStore, isReplaced } from './checkpoint/checkpoint-store.ts'
export { type OnSave, withLast } from './checkpoint/checkpointing.ts'
export {
  type CheckpointPart,
  explainNoCheckpoints,
  listWholeSteps,
  type StoreCheckpointPart,
  type WorkerCheckpoint,
} from './checkpoint/common-checkpoints.ts'
export { MAX_NPY_HEADER_BYTES, type NpyHeader, readNpyHeader } from './checkpoint/npy.ts'
export { ZipWriter } from './checkpoint/zip.ts'
export { RunCoordinator } from './coordinator/coordinator.ts'
export type { CoordinatorState } from './coordinator/coordinator-state.ts'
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
  shownLesson,
} from './coordinator/plan.ts'
export { createOncePerTab, type HostRequest, type RoomExtra } from './coordinator/room-extras.ts'
export {
  type Run,
  type RunPhase,
  RunRefused,
  type RunState,
  type SimulationState,
  type WorkerOfRun,
} from './coordinator/run.ts'
export {
  hasOriginalWorkers,
  listTrainingTabs,
  sortByAssignment,
} from './coordinator/workers.ts'
export { type RetryHints, readRetryHints, TransientError, withBackoff } from './datasets/backoff.ts'
export {
  checksumOf,
  datasetLoader,
  identifyCopy,
  withFeatureSkew,
} from './datasets/dataset-loader.ts'
export { fetchBackbone, filesAt, NOT_YET, PROGRESS_HEADER } from './datasets/fetch-backbone.ts'
export { browserDatasets } from './datasets/fetch-dataset.ts'
export { listOpfsDatasets, type OpfsProgress, prepareInOpfs } from './datasets/opfs-dataset.ts'
export {
  computingSeconds,
  estimateLastEvaluation,
  exchangeSecondsPerStep,
  imagesLearned,
  secondsLeft,
  wantsCompression,
  wireCost,
} from './limits/duration.ts'
export { findLimit, limitText, type RunPace } from './limits/limits.ts'
export { type MachineMemory, MemoryRefusal } from './limits/memory.ts'
export { PaceMeter } from './limits/pace-meter.ts'
export {
  countOfWeights,
  hashOfWeights,
  importedIn,
  modelOfRun,
  parentOf,
  trainedIn,
  workersFrom,
} from './model-files/models-of-runs.ts'
export {
  base64Of,
  readSafetensors,
  safetensorsOf,
  writeSafetensors,
} from './model-files/safetensors.ts'
export { meanEvaluationPoint, runQuadratic } from './reference/quadratic-run.ts'
export {
  angleAmong,
  type Disagreement,
  disagreementsIn,
  dot,
  meanVector,
  measureDisagreement,
  offsetsOf,
  type SketchEvent,
  type SketchedStep,
  sketchedStepsIn,
  unit,
  type WorkerPull,
} from './results/disagreement.ts'
export {
  type MetricHeader,
  MetricsFileError,
  metricHeader,
  metricLines,
  NotMetricsError,
  readMetricHeader,
  readMetricLine,
} from './results/metric-lines.ts'
export {
  averagedCurve,
  classNotes,
  type Evaluation,
  evaluationSchema,
  evaluationsByStep,
  MAX_POINTS,
  type RunResult,
  runResult,
  type Scores,
  scoresSchema,
  sentByClients,
  serverBytesOf,
  testedOn,
  type WorkerEvaluation,
  wilsonInterval,
} from './results/result.ts'
export { findStepsToLoss, scoreStepsToLoss, smoothLosses } from './results/steps-to-loss.ts'
export { RunningSummary, type RunSummary, summarize } from './results/summary.ts'
export { watchForWarnings } from './results/warnings.ts'
export { placeSimulation } from './simulation/placement.ts'
export { readSavedWorker, simulate } from './simulation/simulation.ts'
export type { SavedWorkers, SimulatedWorkerState } from './simulation/types.ts'
export type { SimulationResult } from './simulation/whole-run.ts'
export type { AutomationState, LabAutomation } from './tab/automation.ts'
export { type Faults, noFaults } from './tab/fault-injection.ts'
export type { Platform } from './tab/platform.ts'
export type { WorkerAlive, WorkerCommand, WorkerEvent } from './tab/protocol.ts'
export { readSettingsResponse } from './tab/settings-file.ts'
export { type CheckpointFileStore, estimateBytes } from './tab/stored-simulation.ts'
export { Tab, type TabLink } from './tab/tab.ts'
export { TrainingWorker } from './tab/training-worker.ts'
export type { StateStore, StoredState } from './tab/worker-states.ts'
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
