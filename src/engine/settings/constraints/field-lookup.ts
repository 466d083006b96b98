/* Looks up the paths, hyperparameters and defaults of settings (../fields/index.ts). */

import { usesClientSampling } from '../fields/clients.ts'
import {
  type Field,
  fieldsByName,
  type RunConfig,
  settingDefinitions,
  settingNameByPath,
} from '../fields/index.ts'

/** `alpha` has only the path `alpha`; `algorithm` has `algorithm.id`, `algorithm.beta` and more. */
export const pathsBySettingName: ReadonlyMap<string, string[]> = new Map(
  [...fieldsByName.keys()].map((name) => [
    name,
    [...settingNameByPath.keys()].filter((path) => settingNameByPath.get(path) === name),
  ]),
)

/** Returns the hyperparameters of the run's algorithm, optimizer or other setting with variants. */
export function listHyperparameters(run: RunConfig, settingName: string): Field[] {
  const variants = fieldsByName.get(settingName)?.variants
  // Every setting with variants has an `id`, as `algorithm` does.
  return variants?.get(run[settingName as 'algorithm'].id) ?? []
}

/**
 * Returns a setting's default in the schema. The default of a hyperparameter depends on the variant
 * that the run has chosen, such as its algorithm.
 */
export function findDefaultValue(run: RunConfig, path: string): unknown {
  if (path === 'algorithm.localSteps' && usesClientSampling(run)) return 1
  const settingName = settingNameByPath.get(path) ?? path
  const fields = [fieldsByName.get(settingName), ...listHyperparameters(run, settingName)]
  return fields.find((field) => field?.path === path)?.defaultValue
}

/** Returns the value that turns a setting off; undefined if it has none, or is a hyperparameter. */
export function findOffValue(path: string): unknown {
  const field = fieldsByName.get(settingNameByPath.get(path) ?? '')
  if (field?.path !== path) return undefined
  const { offValue } = settingDefinitions[field.key]
  return offValue ?? [0, false, 'none'].find((value) => value === field.defaultValue)
}
