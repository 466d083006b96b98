/* Writes settings for storing, and resolves stored ones. migrate.ts reads them. */

import { parseBatchSizeList } from './batch-sizes.ts'
import { findDefaultValue } from './constraints/field-lookup.ts'
import { usesClientSampling } from './fields/clients.ts'
import type { RunConfig } from './fields/index.ts'
import { CONFIG_VERSION, migrateSettings, TRAINER_VERSION } from './migrate.ts'
import { filterValues, parseChoices, type SettingValues } from './paths.ts'
import { resolveConfig } from './resolve.ts'
import type { ResolvedSettings, ResolveOptions, SettingsFile } from './types.ts'

export type StoredConfig = RunConfig & { version: number; trainer: number }

export const toStoredConfig = (config: RunConfig): StoredConfig => ({
  version: CONFIG_VERSION,
  trainer: TRAINER_VERSION,
  ...config,
})

/**
 * Migrates and resolves settings that may have been stored: a config.json, a lesson's run, or what
 * a script passes to `window.lab`.
 * @throws ConfigError
 */
export const resolveStored = (
  input: unknown,
  { isFromProgram, ...options }: ResolveOptions & { isFromProgram?: boolean } = {},
): ResolvedSettings => resolveSettingsFile(migrateSettings(input, { isFromProgram }), options)

/** @throws ConfigError */
export function resolveSettingsFile(
  file: SettingsFile,
  options: ResolveOptions = {},
): ResolvedSettings {
  if (file.choices) return resolveConfig({}, { ...options, file })
  const resolved = resolveConfig(file.values, options)
  return { ...resolved, notes: [...file.notes, ...resolved.notes] }
}

/**
 * Returns the settings that distinguish a run from others. Those at their defaults are left out, so
 * that the identity stays the same when a later version adds settings.
 * @param dataHash a hash of the user's own data, if the run has any
 */
export function getRunIdentity(config: RunConfig, dataHash?: string): SettingValues {
  // Epochs, rounds and megabytes have been converted to `steps`.
  const { epochs, rounds, megabytes, batchSizes, batchSizesMeasured, workers, ...values } =
    parseChoices(config)
  const isChanged = (path: string, value: unknown) =>
    String(value) !== String(findDefaultValue(config, path))
  return {
    ...filterValues(values, isChanged),
    // Client sampling gives the same model however many workers simulate the clients.
    ...(!usesClientSampling(config) && { workers }),
    batchSizes: parseBatchSizeList(config).join(),
    ...(dataHash && { dataHash }),
  }
}
