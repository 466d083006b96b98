export { BackendSelector, type SelectorOptions } from './selector.ts'
export { TURN_PATIENCE_MS, type TuningStore } from './tuning-store.ts'
export { workloadOf } from './workload.ts'
