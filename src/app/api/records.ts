/*
 * The app's API for extras (the optional features in src/extras): metrics and stored runs.
 */

export {
  findAwaitedNeighbor,
  findOwnRank,
  isShowingTextRun,
  listFreeTabs,
  listParticipants,
  type Participant,
} from '../record/cluster-view.ts'
export type { ItemRecord } from '../record/database/schema.ts'
export { findLatestClassAccuracies, findLatestResult } from '../record/metrics/latest.ts'
export { MetricsStore, WorkerMetrics } from '../record/metrics/metrics-store.ts'
export type { ArchivedRun } from '../record/past-runs/archive.ts'
export {
  type ComparedField,
  describeCommonSettings,
  describeDifferences,
  formatSettingValue,
  listComparedFields,
  listDifferingFields,
  listFormattedSettings,
  nameByDifferences,
  nameRuns,
} from '../record/past-runs/difference.ts'
export type { EarlierExamples } from '../record/past-runs/earlier-examples.ts'
export { formatModelName } from '../record/past-runs/json-settings.ts'
export { runLineStyles } from '../record/past-runs/line-styles.ts'
export { packMetrics, readMetrics } from '../record/past-runs/metrics-file.ts'
export {
  formatRunEpsilon,
  formatRunScore,
  formatRunTitle,
  getAlgorithmTitle,
  hasDiverged,
  listAveragedEvaluations,
  listSecondaryMetrics,
  type StoredRun,
  toImportedRun,
  toMetricHeader,
  toStoredRun,
} from '../record/past-runs/stored-run.ts'
export { saveTensorBoard } from '../record/past-runs/tensorboard.ts'
export type { TextSample } from '../record/predictions/recorded-insight.ts'
export { getShardTexts, shardTexts } from '../record/shard-texts.ts'
