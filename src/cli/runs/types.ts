/* What the run commands share with the plug-ins that prepare a run's data (../extras.ts). */

import type { OpenedCheckpoint } from '../../cluster/index.ts'
import type {
  Examples,
  Provenance,
  RunConfig,
  SettingOrigin,
  SettingValues,
  TrainedModel,
} from '../../engine/index.ts'

/** The run that `--resume` names. */
export interface InterruptedRun {
  /** Null for a file saved by the dashboard, which contains the metrics too. */
  folder: string | null
  /** Its last checkpoint. */
  checkpoint: OpenedCheckpoint
  /** Whether the run continues beyond its original length, in a new folder. */
  isLonger?: boolean
  /** Lets other processes write to its folder again. */
  releaseLock?(): void
}

/** A run that `--resume` names, and that was interrupted before its first checkpoint. */
export interface UnsavedRun {
  folder: string
  /** Its id, if it has a summary. */
  run?: string
  releaseLock(): void
}

export interface RunSettings {
  config: RunConfig
  /** For each setting, where its value comes from, such as the user or a recipe. */
  origins: Record<string, SettingOrigin>
  /** What the user has chosen, which config.json remembers. A resumed run has none. */
  choices?: SettingValues
  /** Remarks for the user. */
  notes: string[]
  /** The user's data, if --dataset names a file or folder. */
  userData?: PartitionedUserData
}

export interface PartitionedUserData {
  /** Each worker's examples. */
  shards: Examples[]
  /** Where the data came from, for the model's file. */
  provenance: Provenance
  /** Further files for the run's folder, by name. */
  files?: Record<string, string>
  /** Returns sentences about the model that the run has trained. */
  describeTrainedModel?(trained: TrainedModel): Promise<string[]> | undefined
}
