export * from './alone-and-together.ts'
export type { AutomationLink, AutomationState, LabAutomation } from './automation.ts'
export * from './backbone/index.ts'
export * from './checkpoint/index.ts'
export { type OnSave, withLast } from './checkpointing.ts'
export * from './coordinator/index.ts'
export * from './fault-injection.ts'
export * from './limits/index.ts'
export {
  type MetricHeader,
  MetricsFileError,
  metricHeader,
  metricLines,
  NotMetricsError,
  readMetricHeader,
  readMetricLine,
} from './metric-lines.ts'
export * from './model-files/index.ts'
export { mixingOf, spectralGapOf } from './partners.ts'
export { type Cores, placeSimulation } from './placement.ts'
export * from './quadratic/index.ts'
export * from './reference/index.ts'
export * from './result.ts'
export { type Run, type RunPhase, RunRefused, type RunState, type SimulationState, type WorkerOfRun } from './run.ts'
export { runModelOf } from './run-model.ts'
export { settingsIn } from './settings-file.ts'
export { createSimulation, type SimulatedWorkerState, simulate } from './simulation.ts'
export { RunningSummary, type RunSummary, summarize } from './summary.ts'
export { FOLLOWED_SWEEP, readSweepSummary, type SweepSummary, SweepSummaryError } from './sweep-summary.ts'
export * from './tab/index.ts'
export * from './threads/index.ts'
export type { SimulationResult } from './whole-run.ts'
