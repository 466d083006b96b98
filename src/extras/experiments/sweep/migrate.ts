/*
 * Turns the sweep files of earlier releases into today's. It adds to the migration of
 * settings (engine/settings/migrate.ts) what only sweeps have. former-keys.ts does the same for the
 * keys of runs, and commands/sweep/migrate-folder.ts for the folder of a started sweep.
 */

import {
  findRenamedValue,
  type RunConfig,
  renamedSettings,
  toSettingPath,
} from '../../../engine/index.ts'
import { type Draft, toDraft } from '../../../library/index.ts'
import type { ControlId } from './controls.ts'
import { withFixedGrids } from './growing-grid.ts'
import type { SweepPlan } from './plan-types.ts'
import type { SweepFile } from './sweep-file.ts'

/** A file without a version may be from any release, so it may have old names too. */
const allowsOldNames = (version?: number) => version === undefined || version <= 10

/** Up to version 10, a file gave its version as `defaults`. */
export const renameSection = (name: string): string => (name === 'defaults' ? 'version' : name)

export const renameSetting = (name: string, version?: number): string =>
  (allowsOldNames(version) && renamedSettings.get(name)) || name

export const renameValue = <Value>(path: string, value: Value, version?: number): Value | string =>
  (allowsOldNames(version) && findRenamedValue(path, value)) || value

/** What such a switch means depends on the run, so it stays until `migrateSweepSettings` gets it. */
export const isVersionSwitch = (name: string, version?: number): boolean =>
  allowsOldNames(version) && ['trainerVersion', 'drawVersion', 'pipelineVersion'].includes(name)

export const hasTableLayout1 = ({ version }: SweepFile): boolean =>
  version !== undefined && version <= 5

/**
 * Up to version 6, a grid did not grow, and all trials were scored by the averaged model. A file
 * with `trialLength` is of a later release, whichever version it names.
 */
export function keepFormerTuning(plan: SweepPlan, { version, trialLength }: SweepFile): SweepPlan {
  const hadFixedGrids = version !== undefined && version <= 6 && trialLength === undefined
  return hadFixedGrids ? withFixedGrids(plan) : plan
}

/** Up to version 11, each row had its own test set, and personalization did not change the score. */
export const isOfVersion11 = ({ version }: SweepFile): boolean =>
  version !== undefined && version <= 11

/**
 * Up to version 11, a control kept the partition's settings. Where they did no harm, it still does,
 * so that its finished runs keep their keys.
 */
export function keepFormerShards(id: ControlId, draft: Draft, row: RunConfig): Draft {
  const { partition, alpha, classesPerWorker, sizeAlpha } = row
  const hadAllExamples = id === 'centralized' && /^(iid|dirichlet)/.test(partition)
  return {
    ...draft,
    ...toDraft({ alpha, ...(draft.partition !== 'classes' && { classesPerWorker }) }),
    ...(hadAllExamples && toDraft({ partition, sizeAlpha })),
  }
}

/** Gives some settings, such as those that name a row, their standard names and values. */
export function renameSettings<Values extends object>(settings: Values): Values {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => {
      const standardName = renamedSettings.get(name)
      return [
        standardName ? toSettingPath(standardName) : name,
        renameValue(toSettingPath(name), value),
      ]
    }),
  ) as Values
}
