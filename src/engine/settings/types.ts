/* The options and the result of `resolveConfig`. */

import type { TableLayout } from '../data/layout.ts'
import type { ConstraintAction } from './constraints/constraint.ts'
import type { SettingNote } from './errors.ts'
import type { MergedSettings } from './layers.ts'
import type { SettingValues } from './paths.ts'

export interface ResolveOptions {
  /** What is known about the user's own data. */
  data?: UserDataFacts
  /** Settings that were detected in the user's data or model files. They override `file` and recipes. */
  detectedValues?: SettingValues
  /** A file of settings, which the choices override. */
  file?: SettingsFile
  /**
   * Where the choices (the settings that the user gives explicitly) come from. It decides how
   * strict constraints are (constraints/constraint.ts). Links count as `form`. With `internal`, no
   * given value is changed. The default is `program`.
   */
  frontEnd?: 'flags' | 'sweep' | 'form' | 'program' | 'internal'
  /** Whether the workers are simulated instead of running in tabs; undefined if that is unknown. */
  isSimulated?: boolean
  /** The epsilon for which recipes choose the noise on own data. The default is `DEFAULT_EPSILON`. */
  targetEpsilon?: number
  /** Spells a setting's name for notes and errors. The default is the name that programs use. */
  formatName?(path: string): string
}

/** What a file, a link or a lesson has stored, in today's terms (migrate.ts). */
export interface SettingsFile {
  values: SettingValues
  /** For a complete configuration: the choices from which it was resolved, if they are known. */
  choices?: SettingValues
  notes: SettingNote[]
}

/** What recipes and constraints get. */
export interface ResolveContext extends Omit<ResolveOptions, 'file'> {
  /** The settings that the user has given explicitly. */
  choices: SettingValues
  /** The part of `choices` that does not come from a file. */
  directChoices: SettingValues
  /** The values of a complete configuration, which stay unless the choices override them. */
  fileValues?: SettingValues
}

export interface ResolvedSettings extends Omit<MergedSettings, 'layerValues'> {
  /** The settings that the user has given explicitly, directly or in a file. */
  choices: SettingValues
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
      /** Whether secure aggregation is possible. It is not if a browser lacks Web Crypto. */
      canMask: boolean
    }
)
