export { withRows } from './backbone/embeddings.ts'
export * from './backbone/index.ts'
export { packWorker, unpackWorker } from './checkpoint/checkpoint.ts'
export { type OnSave, withLast } from './checkpoint/checkpointing.ts'
export * from './checkpoint/index.ts'
export * from './coordinator/index.ts'
export { type Run, type RunPhase, RunRefused, type RunState, type SimulationState, type WorkerOfRun } from './coordinator/run.ts'
export * from './limits/index.ts'
export * from './model-files/index.ts'
export { modelOfRun, parentOf } from './model-files/models-of-runs.ts'
export * from './quadratic/index.ts'
export * from './reference/index.ts'
export {
  type MetricHeader,
  MetricsFileError,
  metricHeader,
  metricLines,
  NotMetricsError,
  readMetricHeader,
  readMetricLine,
} from './results/metric-lines.ts'
export * from './results/result.ts'
export { testedOn } from './results/result.ts'
export { RunningSummary, type RunSummary, summarize } from './results/summary.ts'
export { FOLLOWED_SWEEP, readSweepSummary, type SweepSummary, SweepSummaryError } from './results/sweep-summary.ts'
export { watchForWarnings } from './results/warnings.ts'
export * from './simulation/alone-and-together.ts'
export { type Cores, placeSimulation } from './simulation/placement.ts'
export { createSimulation, type SavedWorkers, type SimulatedWorkerState, savedWorker, simulate } from './simulation/simulation.ts'
export type { SimulationResult } from './simulation/whole-run.ts'
export type { AutomationLink, AutomationState, LabAutomation } from './tab/automation.ts'
export * from './tab/fault-injection.ts'
export * from './tab/index.ts'
export { settingsIn } from './tab/settings-file.ts'
export * from './threads/index.ts'
export { mixingOf, spectralGapOf } from './worker/partners.ts'
export { runModelOf } from './worker/run-model.ts'
