/*
 * The plug-in interface of the command line. An extra is an optional feature under src/extras, such
 * as training on the user's own data. main.ts passes the lists of extras to `createLabProgram`, and
 * nothing else here imports one.
 */

import type { Command } from 'commander'
import type { DataSource, RoomExtra, Tab } from '../cluster/index.ts'
import type { ResolveOptions, RunConfig, SettingValues, TrainedModel } from '../engine/index.ts'
import type { InterruptedRun, PartitionedUserData, RunSettings } from './runs/types.ts'

type Flags = Record<string, unknown>

/** An example for the help: a command line without the program's name, and what it does. */
export type CommandExample = readonly [line: string, effect: string]

/**
 * The extras by what they extend: the commands, the sources of data, and the room (a group of tabs
 * that train together).
 */
export interface Extras {
  commands: readonly CommandExtra[]
  data: readonly DataSource[]
  room: readonly RoomExtra[]
}

export interface CommandExtra {
  commands?(extras: Extras): Command[]
  /** The heading of its commands in `lab --help`. */
  helpGroup: string
  /** Examples for the help of its commands. */
  examples?: readonly CommandExample[]
  /** Adds its flags to `lab run` and `lab simulate`. */
  addRunFlags?(command: Command): void
  /**
   * Finds the user's data that these flags name; null if they name none of its kind.
   * @throws ConfigError, LabError
   */
  findData?(flags: Flags, start: RunStart): Promise<UserDataFiles | null>
  /**
   * Reads the model that these flags name; undefined if they name none of its kind.
   * @throws ConfigError, LabError
   */
  findModel?(flags: Flags): Promise<ImportedModelFile | undefined>
  /** Returns further files, by name, to write beside the model file with this name. */
  createModelSideFiles?(name: string, trained: TrainedModel): Record<string, Uint8Array>
  /** Returns sentences about the averaged model of a run that has ended. */
  describeAveragedModel?(config: RunConfig, averaged: Float32Array): string[]
  /** Lets `lab worker` offer the user's data to its room. */
  worker?: {
    addFlags(command: Command): void
    /**
     * Reads the data that the flags name. Returns a function that is called every second with the
     * worker's tab, or null if the flags name no data.
     */
    open(
      flags: Flags,
      printLine: (sentence: string) => void,
    ): Promise<((tab: Tab, log: (sentence: string) => void) => Promise<void>) | null>
  }
}

/** What a run begins from: the run that --resume names, or the model that --from names. */
export interface RunStart {
  resumedRun?: InterruptedRun
  parentModel?: TrainedModel | null
}

export interface UserDataFiles {
  /** The value of the setting `dataset`. */
  dataset: string
  /** Notes on what was guessed, left out or found suspicious while the data was read. */
  notes: readonly string[]
  /** Resolves the flags for a new run, and partitions the data. */
  prepareNewRun(flags: Flags, options: ResolveOptions): Promise<RunSettings>
  /** Partitions the data for a run that is resumed with these settings. */
  prepareResumedRun(config: RunConfig): Promise<{ userData: PartitionedUserData; notes: string[] }>
}

/** A model that was imported from a file, such as ONNX, and from which a run begins. */
interface ImportedModelFile {
  settings: SettingValues
  /**
   * The settings that record from which file the run begins. They are passed to `resolveConfig` as
   * `detectedValues`.
   */
  detectedValues: SettingValues
  /** Returns the model, with its weights, from which a run with this configuration begins. */
  buildInitialModel(config: RunConfig): TrainedModel
  /** Returns notes for the user on training this model with this configuration. */
  listNotes(config: RunConfig): string[]
}

/** Asks each extra in turn, and returns the first result. */
export async function findInExtras<Result>(
  { commands }: Extras,
  find: (extra: CommandExtra) => Promise<Result | null | undefined> | undefined,
) {
  for (const extra of commands) {
    const result = await find(extra)
    if (result) return result
  }
  return undefined
}
