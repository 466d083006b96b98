/* The options and the result of `resolveConfig`. */

import type { TableLayout } from '../data/layout.ts'
import type { ConstraintAction } from './constraints/constraint.ts'
import type { SettingNote } from './errors.ts'
import type { MergedSettings } from './layers.ts'
import type { SettingValues } from './paths.ts'

export interface ResolveOptions {
  /** The version of the settings whose defaults apply. The default is the current version. */
  version?: number
  /**
   * The version whose recipes (sets of defaults that belong together) apply, if it differs from
   * `version`.
   */
  versionOfRecipes?: number
  /** What is known about the user's own data. */
  data?: UserDataFacts
  /** Settings that were detected in the user's data or model files. They override `file` and recipes. */
  detectedValues?: SettingValues
  /** The resolved settings of a configuration file, which the choices override. */
  file?: ResolvedSettings
  /**
   * Where the choices (the settings that the user gives explicitly) come from. It decides how
   * strict constraints are (constraints/constraint.ts). Links count as `form`. With `internal`, no
   * given value is changed. The default is `program`.
   */
  frontEnd?: 'flags' | 'sweep' | 'form' | 'file' | 'program' | 'internal'
  /** Whether the workers are simulated instead of running in tabs; undefined if that is unknown. */
  isSimulated?: boolean
  /** Spells a setting's name for notes and errors. The default is the name that programs use. */
  formatName?(path: string): string
}

export interface ResolvedSettings extends Omit<MergedSettings, 'layerValues'> {
  /** The settings that the user has given explicitly. */
  choices: SettingValues
  version: number
  notes: SettingNote[]
  /** The paths of the settings that have no effect in this run, each with its constraint's action. */
  unused: ReadonlyMap<string, ConstraintAction>
}

/**
 * The properties of the user's own data on which settings depend. The tabs of a room share this
 * much with each other.
 */
export type UserDataFacts = {
  /** The number of data owners; 0 if the examples have none, and a partition divides them. */
  ownerCount: number
  /**
   * Whether the files include a test set that the run keeps. If so, `count` is the number of
   * training examples only.
   */
  hasTestSet?: boolean
  /** The measured mean and standard deviation, in the format of the setting `imageStatistics`. */
  imageStatistics?: string
} & (
  | { modality: 'images' | 'text'; classNames: string[]; count: number }
  | {
      modality: 'tabular'
      layout: TableLayout
      /** The number of rows in the smallest table. */
      minRows: number
      /** Whether secure aggregation is possible. It is not if a browser lacks Web Crypto. */
      canMask: boolean
    }
)
