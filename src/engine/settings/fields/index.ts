/*
 * Collects all settings of a run, and derives the schema and lookup tables from them. Every value
 * has a path. That is the setting's name, such as `alpha`, unless the setting has variants with
 * their own hyperparameters. Those have paths such as `algorithm.id` and `algorithm.beta`.
 */

import { z } from 'zod'
import { clientSettings } from './clients.ts'
import { communicationSettings } from './communication.ts'
import { dataSettings } from './data.ts'
import { fineTuningSettings } from './fine-tuning.ts'
import { modelSettings } from './model.ts'
import { protectionSettings } from './protection.ts'
import type { Setting } from './setting.ts'
import { settingGroupNames } from './setting.ts'
import { trainingSettings } from './training.ts'

const allSettings = {
  ...dataSettings,
  ...modelSettings,
  ...fineTuningSettings,
  ...communicationSettings,
  ...clientSettings,
  ...protectionSettings,
  ...trainingSettings,
}

/**
 * A setting is in the first of these groups of the form that contains it, unless it names its own.
 */
const settingsByGroup = {
  Workers: clientSettings,
  Data: dataSettings,
  Communication: { ...communicationSettings, ...protectionSettings },
  Training: allSettings,
}

export const settingDefinitions: Readonly<Record<string, Setting>> = Object.fromEntries(
  Object.entries(allSettings).map(([name, setting]) => [
    name,
    { group: settingGroupNames.find((group) => name in settingsByGroup[group]), ...setting },
  ]),
)

type Schemas = { [Name in keyof typeof allSettings]: (typeof allSettings)[Name]['schema'] }

export const runConfigSchema = z.strictObject(
  Object.fromEntries(
    Object.entries(allSettings).map(([name, { schema, help }]) => [name, schema.describe(help)]),
  ) as Schemas,
)

export type RunConfig = Required<z.output<typeof runConfigSchema>> & {
  /**
   * Set on a stored run that the trainer of an earlier release began, if today's may compute other
   * bits. It is no setting: a run that is continued keeps it, and a new one never has it. With
   * `rounding`, that trainer only rounded differently, and prepared the same data. With
   * `fixed-batches`, its DP-SGD drew batches of a fixed size. With that and with `split`, it split
   * own data by position.
   */
  earlierTrainer?: true | 'rounding' | 'fixed-batches' | 'split'
}
export type RunConfigInput = z.input<typeof runConfigSchema>

/** A single value of the configuration: a setting, or a hyperparameter of one. */
export interface Field {
  path: string
  /** The name of the setting, or the last part of a hyperparameter's path. */
  key: string
  schema: z.ZodType
  defaultValue: unknown
  /** For a setting such as `algorithm`: the hyperparameters of each variant, by its id. */
  variants?: ReadonlyMap<unknown, Field[]>
}

function createField(key: string, schema: z.ZodType, path = key): Field {
  const defaultValue = schema.parse(undefined)
  // Only settings with variants use `prefault`, around a union of objects that each have an `id`.
  if (!(schema instanceof z.ZodPrefault)) return { path, key, schema, defaultValue }
  const { options: variantSchemas } = schema.unwrap() as z.ZodUnion<z.ZodObject[]>
  const createHyperparameterFields = ({ id, ...hyperparameters }: z.ZodObject['shape']) =>
    Object.entries(hyperparameters).map(([name, hyperparameterSchema]) =>
      createField(name, hyperparameterSchema, `${key}.${name}`),
    )
  const variants = new Map(
    variantSchemas.map(({ shape }) => [
      shape.id.value as string,
      createHyperparameterFields(shape),
    ]),
  )
  return {
    path: `${key}.id`,
    key,
    schema: z.enum([...variants.keys()]),
    defaultValue: (defaultValue as { id: string }).id,
    variants,
  }
}

/** The field of each setting, in the order of the schema. */
export const fieldsByName: ReadonlyMap<string, Field> = new Map(
  Object.entries(allSettings).map(([name, { schema }]) => [name, createField(name, schema)]),
)

/** The name of the setting to which each path belongs. */
export const settingNameByPath: ReadonlyMap<string, string> = new Map(
  [...fieldsByName].flatMap(([name, field]) =>
    [field, ...(field.variants?.values() ?? [])].flat().map(({ path }) => [path, name] as const),
  ),
)
