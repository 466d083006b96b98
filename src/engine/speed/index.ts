export { LEARNING_RATE, labLoop, MOMENTUM, SEED, type TrainingLoop } from '../selection/training-loop.ts'
export {
  batchOf,
  type DeviceSpeed,
  type EngineSpeed,
  enginesHere,
  measureDevice,
  type StoredBatch,
} from './device-speed.ts'
export { rateText, speedLine, speedReport } from './report.ts'
export { measureRunSpeed, type RunSpeed, speedKeyOf } from './run-speed.ts'
export { inTurns, ROUNDS } from './turns.ts'
