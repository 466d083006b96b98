export {
  batchOf,
  type DeviceSpeed,
  type EngineSpeed,
  enginesHere,
  type ModelSpeed,
  measureDevice,
  rateText,
  type SpeedOptions,
  type StepLimits,
  type StoredBatch,
  speedLine,
} from './device-speed.ts'
export { LEARNING_RATE, labLoop, MOMENTUM, SEED, type TrainingLoop } from './training-loop.ts'
export { inTurns, ROUNDS } from './turns.ts'
