export { commandOf, datasetFlagOf, IN_CHECKOUT, type PastRun, repetitionOf, sweepOf } from './command.ts'
export type { DatasetStatus, DatasetStatuses } from './dataset-status.ts'
export {
  activeFields,
  allFields,
  type CheckedDraft,
  type CorrectedDefault,
  changed,
  changedFields,
  checkDraft,
  chosenInput,
  correctedDefaults,
  type Draft,
  draftOf,
  draftUpToDate,
  fieldValue,
  isAsked,
  leftToDefaults,
  recipeOf,
  scriptDefault,
  scriptDraft,
  toInput,
  variantFields,
  whyIdle,
  withoutModelRecipe,
} from './draft.ts'
export { algorithmFields, asFlag, type FieldSpec, fieldsOf, flagOf, isHyperparameter, nameOf, runFields, usageOf } from './fields.ts'
export { fieldAdvice, fieldNote, issueText, numberIn, numberNote, withNumbers } from './issue-text.ts'
export * from './recipes.ts'
