export { type ControlId, controlIds, controls } from './controls.ts'
export * from './plan.ts'
export * from './sweep-file.ts'
export * from './table.ts'
