/*
 * What the page and the command line share. `api` builds `import { simulate, join } from
 * 'tabswarm'` on it.
 */

export { createArgumentError } from './argument-error.ts'
export {
  csvOf,
  eventTable,
  forPasting,
  forSpreadsheets,
  type SheetForm,
  sheetForms,
  toCsv,
  usualSheetForm,
  workerTable,
} from './export/csv.ts'
export { markdownTable } from './export/markdown.ts'
export { EVENT_FILE, eventFolders, eventRecords } from './export/tensorboard.ts'
export { type AxisTicks, niceTicks, placeOn } from './export/ticks.ts'
export { traceOf } from './export/trace.ts'
export {
  commandOf,
  datasetFlagOf,
  IN_CHECKOUT,
  type PastRun,
  repetitionOf,
  sweepOf,
  sweepText,
  withOnnxFile,
} from './form/command.ts'
export type { DatasetStatus, DatasetStatuses } from './form/dataset-status.ts'
export {
  activeFields,
  askedFields,
  type CheckedDraft,
  changed,
  checkDraft,
  chosenIn,
  type Draft,
  fieldValue,
  findMinimalDraft,
  isAsked,
  readDraftVersion,
  resolveDraft,
  resolveDraftConfig,
  toDraft,
  without,
} from './form/draft.ts'
export {
  algorithmFields,
  allFields,
  asFlag,
  type FieldSpec,
  fieldAt,
  fieldsOf,
  flagOf,
  isHyperparameter,
  nameOf,
  recipeField,
  runFields,
  scriptDefault,
  usageOf,
} from './form/fields.ts'
export { fileSettings, isFileContent, isTooLongToQuote } from './form/file-settings.ts'
export {
  fieldAdvice,
  fieldNote,
  issueText,
  numberIn,
  numberNote,
  withNumbers,
} from './form/issue-text.ts'
export { lengthIn, lengthsOf, type RunLength, withLength } from './form/length.ts'
export { HeadlessWorker } from './headless-worker.ts'
export { type JoinedRoom, LINK_EXPECTED, labAddress, roomAt } from './room-link.ts'
export {
  apart as ruleApart,
  inOneLine as ruleInOneLine,
  labelAmong as ruleLabel,
  nameIn as nameOfRule,
  numbersIn as numbersInRule,
  withName as withRuleName,
  withNumber,
} from './rules/lines.ts'
export { runOf, unlessAborted } from './run.ts'
