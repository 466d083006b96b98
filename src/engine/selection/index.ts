export { BackendSelector, type SelectorOptions } from './selector.ts'
export type { TuningStore } from './tuning-store.ts'
export { workloadOf } from './workload.ts'
