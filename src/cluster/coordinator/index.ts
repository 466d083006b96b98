export { type CoordinatorState, RunCoordinator } from './coordinator.ts'
export { type About, isActive, keepsOut, planOf, type RunStatus, type ShownLesson } from './plan.ts'
export { keyFor, nameProblem, type PictureCounts, type TaughtClass } from './taught-classes.ts'
export { type Assignment, asTheyCame, byPlace, lineUp } from './workers.ts'
