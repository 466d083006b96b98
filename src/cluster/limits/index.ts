export { computingSeconds, exchangeSecondsPerStep, imagesLearned, secondsLeft, wantsCompression, wireCost } from './duration.ts'
export { findLimit, type Limit, limitText, type RunPace } from './limits.ts'
export { type MachineMemory, memoryLine } from './memory.ts'
export { PaceMeter } from './pace-meter.ts'
