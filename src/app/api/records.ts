/* For extras: metrics and stored runs. */

export {
  freeTabs,
  ownRank,
  type Participant,
  participants,
  showsText,
  waitingFor,
} from '../record/cluster-view.ts'
export { findLatestClassAccuracies, findLatestResult } from '../record/metrics/latest.ts'
export { MetricsStore, WorkerMetrics } from '../record/metrics/metrics-store.ts'
export type { ArchivedRun } from '../record/past-runs/archive.ts'
export {
  type ComparedField,
  commonSettings,
  comparedFields,
  differenceText,
  differingFields,
  fieldText,
  namesAmong,
  runNames,
  settingsOf,
} from '../record/past-runs/difference.ts'
export {
  averagedCurveOf,
  epsilonText,
  hasDiverged,
  headerOf,
  importedRun,
  type KeptRun,
  keptRunOf,
  methodOf,
  moreMetrics,
  resultText,
  runTitle,
} from '../record/past-runs/kept-run.ts'
export { runLooks } from '../record/past-runs/looks.ts'
export { packMetrics, readMetrics } from '../record/past-runs/metrics-file.ts'
export { saveTensorBoard } from '../record/past-runs/tensorboard.ts'
export type { TextSample } from '../record/predictions/recorded-insight.ts'
export { shardTexts, shardTextsOf } from '../record/shard-texts.ts'
