/*
 * The database for what people make in this browser, which all tabs and their threads share. It has
 * runs, and *items*, which are everything else. Each key of a run's tables begins with its id, so
 * that one transaction can write or delete the run as a whole.
 * To add a table or an index, add a `database.version(…)` below, and leave the earlier ones.
 *
 * No value is a Blob, because Safari cannot store those in private windows.
 */

import { Dexie, type Table } from 'dexie'
import type { Insight, WorkerState } from '../../../engine/index.ts'
import type { StoredRun } from '../past-runs/stored-run.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'

/** The small part of a run, which is read for the list of runs. */
export interface RunRecord extends StoredRun {
  /** set while the run is in the trash */
  deletedAtMs?: number
  /** set if the page is not to offer by itself to continue the run */
  isDismissed?: boolean
}

/** The large parts of a run, which are read only when they are needed. */
export interface RunFiles {
  /** metrics.jsonl, compressed by `packMetrics` */
  metrics: Uint8Array<ArrayBuffer>
  /**
   * the example images and predictions that were shown during the run; null if there were none, and
   * for imported runs. The user's own examples are never among them.
   */
  insight: RecordedInsight | null
}

/** The last evaluated weights of one worker's local model (`own`) and of the averaged model. */
export type RunModels = Extract<Insight, { type: 'models' }>

/** The checkpoint of a simulated run is a file that is written in pieces. */
export interface CheckpointFile {
  run: string
  step: number
  /** false while it is being written, and forever if the page was closed meanwhile */
  complete: boolean
}

/** Identifies a piece of a checkpoint file, or a worker's state in a common checkpoint. */
export type CheckpointKey = [run: string, step: number, index: number]
/** `members` are the workers that trained together. The states of release 0.6.0 lack them. */
type PartKey = CheckpointKey | [...CheckpointKey, members: number[]]

export type ItemKind =
  | 'images'
  | 'texts'
  | 'table'
  | 'network'
  | 'lesson'
  | 'answers'
  | 'hand-ins'
  | 'comparison'
  | 'run-examples'

/** The small part of an item, which is read for lists. */
export interface ItemRecord {
  kind: ItemKind
  /** unique within its kind */
  key: string
  name: string
  /** the estimated size of its value */
  bytes: number
  savedAtMs: number
  /** set while the item is in the trash */
  deletedAtMs?: number
}

export type ItemId = [kind: ItemKind, key: string]

interface Tables {
  runs: Table<RunRecord, string>
  metrics: Table<RunFiles, string>
  models: Table<RunModels, string>
  checkpointFiles: Table<CheckpointFile, [run: string, step: number]>
  checkpointPieces: Table<Uint8Array<ArrayBuffer>, CheckpointKey>
  /** the states of a run in tabs, each of which stores its own worker */
  checkpointParts: Table<WorkerState, PartKey>
  items: Table<ItemRecord, ItemId>
  itemValues: Table<unknown, ItemId>
}

/** It opens on first use, which an embedded page must avoid. */
export const database = new Dexie('tabswarm', {
  // A write often allows an older copy to be deleted, so it must have reached the disk.
  chromeTransactionDurability: 'strict',
  // The cache would show writes that the browser may still refuse.
  cache: 'disabled',
}) as Dexie & Tables

// An empty string declares a table whose keys are not part of its values.
database.version(1).stores({
  runs: 'id, endedAtMs, deletedAtMs',
  metrics: '',
  models: '',
  checkpointFiles: '[run+step]',
  checkpointPieces: '',
  checkpointParts: '',
  items: '[kind+key], deletedAtMs',
  itemValues: '',
})
