export {
  type Checkpoint,
  CheckpointError,
  checkpointPieces,
  type OpenedRun,
  openCheckpoint,
  readCheckpoint,
  writeCheckpoint,
} from './checkpoint.ts'
