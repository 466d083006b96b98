export { ArtifactTransfer } from './artifact-transfer.ts'
export { openServer } from './database.ts'
export { planIn } from './defaults.ts'
export { dryRunText, durationText, estimateSeconds } from './estimate.ts'
export { withUserData } from './of-user-data.ts'
export { countRuns, keysIn, planOfSweep, type Settings, type SweepPlan } from './plan.ts'
export { type Job, SweepQueue } from './queue.ts'
export { addMachineFlags, type MachineFlags, runSweep } from './run-sweep.ts'
export { readSweep, readSweepFile } from './sweep-file.ts'
export {
  type Estimate,
  estimateOf,
  estimateText,
  markdownTable,
  type RunRecord,
  settingNames,
  settingsText,
  settingText,
  type TableRow,
  tableOf,
  tableText,
} from './table.ts'
export { work } from './work.ts'
