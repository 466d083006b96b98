// The floor's own index leaves this folder out, so that a page loads it only when somebody makes or opens a record.
export {
  type Finished,
  type Outcome,
  outcomeOf,
  settingsOf,
  TOLERANCE,
  type Verdict,
  verdictOf,
  verdictOfSettings,
  whyUnrepeatable,
} from './outcome.ts'
export { dataSha256Of, MAX_NAME_LENGTH, type RunRecord, readRecord, recordOf, recordText } from './record.ts'
export { GOAL, TASK, tables, whyNoEntry } from './tables.ts'
