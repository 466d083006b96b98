/*
 * The seam through which extras join the command line. main.ts hands the lists to `labProgram`, and
 * nothing else here imports an extra.
 */

import type { Command } from 'commander'
import type { DataSource, RoomExtra, Tab } from '../cluster/index.ts'
import type {
  Examples,
  Provenance,
  ResolveOptions,
  RunConfig,
  SettingValues,
  TrainedModel,
} from '../engine/index.ts'
import type { Example } from './help/examples.ts'
import type { InterruptedRun } from './runs/interrupted-run.ts'
import type { RunSettings } from './runs/run-settings.ts'

type Flags = Record<string, unknown>

export interface Extras {
  commands: readonly CommandExtra[]
  data: readonly DataSource[]
  room: readonly RoomExtra[]
}

export interface CommandExtra {
  commands?(extras: Extras): Command[]
  /** for the help of its commands */
  examples?: readonly Example[]
  /** Adds its flags to `lab run` and `lab simulate`. */
  addRunFlags?(command: Command): void
  /**
   * Finds the user's data that these flags name; null if they name none of its kind.
   * @throws ConfigError, LabError
   */
  findData?(flags: Flags, earlier: Earlier): Promise<FoundData | null>
  /**
   * Reads the model that these flags name; undefined if they name none of its kind.
   * @throws ConfigError, LabError
   */
  findModel?(flags: Flags): Promise<FoundModel | undefined>
  /** More files for a model that a run leaves under this name. */
  filesBeside?(name: string, trained: TrainedModel): Record<string, Uint8Array>
  /** Sentences about the averaged model of a run that has ended. */
  notesOn?(config: RunConfig, averaged: Float32Array): string[]
  /** What `lab worker` can bring to its room. */
  worker?: {
    addFlags(command: Command): void
    /**
     * Reads what the flags name, and returns the function that is called every second with the
     * worker's tab. Null if they name nothing.
     */
    open(
      flags: Flags,
      say: (sentence: string) => void,
    ): Promise<((tab: Tab, log: (sentence: string) => void) => Promise<void>) | null>
  }
}

/** What a run continues. */
export interface Earlier {
  run?: InterruptedRun
  trained?: TrainedModel | null
}

export interface FoundData {
  /** the value of the setting `dataset` */
  dataset: string
  /** what was guessed, left out or found doubtful so far */
  notes: readonly string[]
  /** Resolves the flags for a new run, and deals the data. */
  begin(flags: Flags, options: ResolveOptions): Promise<RunSettings>
  /** Deals it for a run that continues with these settings. */
  resume(config: RunConfig): Promise<{ user: DealtData; notes: string[] }>
}

export interface DealtData {
  /** by rank */
  shards: Examples[]
  provenance: Provenance
  /** more files for the run's folder, by name */
  files?: Record<string, string>
  /** Returns sentences about the model that the run has left. */
  findings?(trained: TrainedModel): Promise<string[]> | undefined
}

export interface FoundModel {
  settings: SettingValues
  /** for the resolver: that the run begins from a file, and from which */
  found: SettingValues
  startOf(config: RunConfig): TrainedModel
  notesFor(config: RunConfig): string[]
}

/** Resolves with what the first extra finds. */
export async function firstOf<Found>(
  { commands }: Extras,
  find: (extra: CommandExtra) => Promise<Found | null | undefined> | undefined,
) {
  for (const extra of commands) {
    const found = await find(extra)
    if (found) return found
  }
  return undefined
}
