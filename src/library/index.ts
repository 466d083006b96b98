/*
 * The code that the page and the command line share. The folder `api` builds the public library on
 * top of it.
 */

export { createArgumentError } from './argument-error.ts'
export { chooseForestScale, type ForestRow } from './charts/forest-plot.ts'
export {
  type ChartAxis,
  type ChartLine,
  type ChartMark,
  type ChartPoint,
  hasValue,
  type LineChart,
  type LineStyle,
  listBandOutline,
  type ReferencePoint,
} from './charts/line-chart.ts'
export { chooseScale, createScale, type Scale } from './charts/scale.ts'
export { checkEvaluationOptions, EvaluationReporter } from './evaluations.ts'
export {
  buildEventTable,
  buildWorkerTable,
  formatCsv,
  formatEventsCsv,
  formatSpreadsheetCsv,
  formatTableForPasting,
  guessSpreadsheetFormat,
  type SpreadsheetFormat,
  spreadsheetFormats,
} from './export/csv.ts'
export { formatMarkdownTable } from './export/markdown.ts'
export {
  generateTensorboardRecords,
  nameTensorboardFolders,
  TENSORBOARD_EVENT_FILE,
} from './export/tensorboard.ts'
export { generatePerfettoTrace } from './export/trace.ts'
export type { FolderRecorder } from './folder-recorder.ts'
export {
  buildRepeatCommand,
  CHECKOUT_COMMAND,
  formatDatasetFlagValue,
  formatRepeatCommand,
  formatRepeatSweep,
  formatSweepFile,
  type PastRun,
  replaceGraphWithOnnxFile,
} from './form/command.ts'
export type { DatasetStatus, DatasetStatuses } from './form/dataset-status.ts'
export {
  type CheckedDraft,
  checkDraft,
  type Draft,
  findMinimalDraft,
  getFieldValue,
  isFieldShown,
  listActiveFields,
  listShownFields,
  parseDraftChoices,
  removeDraftFields,
  resolveDraft,
  resolveDraftConfig,
  setDraftField,
  toDraft,
} from './form/draft.ts'
export {
  type FieldSpec,
  fieldByPath,
  flattenVariantFields,
  formatFlagUsage,
  getFieldFlag,
  getFieldsByAlgorithm,
  isAlgorithmHyperparameter,
  listSchemaFields,
  recipeField,
  runFields,
  toFlag,
} from './form/fields.ts'
export { fileSettings, isFileContentSetting, isTooLongToInline } from './form/file-settings.ts'
export {
  explainAmbiguousNumber,
  formatFieldAdvice,
  formatFieldIssue,
  formatFieldNote,
  parseFieldNumber,
  parseNumbersInSettings,
} from './form/issue-text.ts'
export { findRunLength, getEpochsByRunLength, type RunLength, setRunLength } from './form/length.ts'
export { HeadlessWorker } from './headless-worker.ts'
export { EXPECTED_ROOM_LINK, parseLabUrl, parseRoomLink, type RoomAddress } from './room-link.ts'
export {
  describeRuleDifferences,
  formatRuleInOneLine,
  implyOwnRule,
  labelRule,
  listRuleNumbers,
  readRuleName,
  setRuleName,
  setRuleNumber,
} from './rules/rule-text.ts'
export { createRunHandle, raceWithAbort } from './run.ts'
