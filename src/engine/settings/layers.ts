/*
 * Merges layers of settings. A layer is a set of values from one origin, such as the model's recipe
 * or the user. Each setting gets its value and its origin from the layer with the highest priority
 * that has a value for it. Values are keyed by path, such as `alpha` or `algorithm.beta`.
 */

import { applyPrivacySwitch, isPrivacySwitch } from '../protection/privacy.ts'
import { type ConfigIssue, createConfigIssue, type SettingNote, toConfigIssue } from './errors.ts'
import { usesClientSampling } from './fields/clients.ts'
import { type Field, fieldsByName, type RunConfig } from './fields/index.ts'
import { canStartFromCifarWeights } from './fields/model.ts'
import { isChoosablePath, type SettingValues } from './paths.ts'

/** From the lowest priority to the highest. */
const originsByPriority = [
  'schema', // the plain default
  'dataset',
  'model',
  'algorithm',
  'file', // a stored configuration, which flags override
  'recipe', // a named recipe, which is a preset
  'workers', // follows from the number of workers
  'user',
  'implied', // follows from another setting, as steps do from epochs
] as const
export type SettingOrigin = (typeof originsByPriority)[number]

export interface SettingsLayer {
  origin: SettingOrigin
  values: SettingValues
  /** Gives the layer a priority just above this origin, instead of the priority of its own. */
  above?: SettingOrigin
  /**
   * Makes the layer optional: if it conflicts with the user's choices, it is left out, and the user
   * gets this note. The note also identifies the layer.
   */
  omissionNote?: string
  /** Returns warnings about the final run, such as the cost of overriding this layer's values. */
  findWarnings?(run: RunConfig): SettingNote[]
}

export interface MergedSettings {
  /** Invalid values are replaced by their defaults, so that recipes and constraints can read it. */
  config: RunConfig
  /** The values of `config`, by path. */
  values: Record<string, unknown>
  origins: Record<string, SettingOrigin>
  /** The values that the layers have set, unvalidated and without the schema's defaults. */
  layerValues: SettingValues
  issues: ConfigIssue[]
}

/**
 * An object with the key of every setting. Each merge copies it, which is far quicker than adding a
 * hundred keys to a new object.
 */
const emptyConfig = Object.fromEntries([...fieldsByName.keys()].map((name) => [name, undefined]))

const getPriority = ({ origin, above }: SettingsLayer) =>
  above ? originsByPriority.indexOf(above) + 0.5 : originsByPriority.indexOf(origin)

/**
 * Merges the layers, validates each value against its schema, and fills in the defaults.
 * @param droppedPaths settings that keep their defaults, whatever the layers say
 */
export function mergeLayers(
  layers: readonly SettingsLayer[],
  droppedPaths?: ReadonlySet<string>,
): MergedSettings {
  const { layerValues, layerOrigins } = flattenLayers(layers, droppedPaths)
  const values: MergedSettings['values'] = {}
  const origins: MergedSettings['origins'] = {}
  const issues: ConfigIssue[] = []

  /** Records and returns the field's value, or its default if the value is absent or invalid. */
  const resolveField = ({ path, schema, defaultValue }: Field, rawValue = layerValues[path]) => {
    let value = defaultValue
    if (rawValue !== undefined && rawValue !== defaultValue) {
      const result = schema.safeParse(rawValue, { reportInput: true })
      if (result.success) value = result.data
      else issues.push(...result.error.issues.map((issue) => toConfigIssue(path, issue)))
    }
    origins[path] = layerOrigins.get(path) ?? 'schema'
    values[path] = value
    return value
  }

  // The booleans `secureAggregation` and `differentialPrivacy` each change a half of `privacy.id`.
  let privacyId = layerValues['privacy.id']
  for (const name of Object.keys(layerValues).filter(isPrivacySwitch)) {
    const isOn = layerValues[name]
    if (typeof isOn === 'boolean') privacyId = applyPrivacySwitch(privacyId, name, isOn)
    else issues.push(createConfigIssue(name, isOn, 'allowed: true, false'))
  }

  const config: Record<string, unknown> = { ...emptyConfig }
  for (const [name, field] of fieldsByName) {
    const value = name === 'privacy' ? resolveField(field, privacyId) : resolveField(field)
    // A setting such as `algorithm` becomes an object with its `id` and its hyperparameters.
    const hyperparameters = field.variants
      ?.get(value)
      ?.map((hyperparameter) => [hyperparameter.key, resolveField(hyperparameter)])
    config[name] = hyperparameters ? Object.fromEntries([['id', value], ...hyperparameters]) : value
  }
  return { values, origins, layerValues, issues, config: config as RunConfig }
}

/** Returns, for each path that a layer sets, the value and the origin with the highest priority. */
function flattenLayers(layers: readonly SettingsLayer[], droppedPaths?: ReadonlySet<string>) {
  const layerValues: Record<string, unknown> = {}
  const layerOrigins = new Map<string, SettingOrigin>()
  for (const { origin, values } of layers.toSorted((a, b) => getPriority(a) - getPriority(b)))
    for (const [path, value] of Object.entries(values)) {
      if (value === undefined || !isChoosablePath(path) || droppedPaths?.has(path)) continue
      layerValues[path] = value
      layerOrigins.set(isPrivacySwitch(path) ? 'privacy.id' : path, origin)
    }
  return { layerValues, layerOrigins }
}

/**
 * Returns the values that follow from the other settings. With client sampling, `localSteps` is 1:
 * a client does its local epochs in a round, however many batches they have, and the run counts
 * that round as one step.
 */
export const deriveSettings = (run: RunConfig): SettingValues => ({
  startFrom: run.startFrom ?? (canStartFromCifarWeights(run) ? 'cifar10' : 'scratch'),
  ...(usesClientSampling(run) && 'localSteps' in run.algorithm && { 'algorithm.localSteps': 1 }),
})

export function addDerivedSettings(run: RunConfig, derivedValues = deriveSettings(run)): RunConfig {
  const { 'algorithm.localSteps': localSteps, ...topLevelValues } = derivedValues
  return {
    ...run,
    ...topLevelValues,
    ...(typeof localSteps === 'number' && { algorithm: { ...run.algorithm, localSteps } }),
  }
}
