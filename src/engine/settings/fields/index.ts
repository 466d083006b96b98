/*
 * All settings of a run. A setting has a path: its name, or for a choice with settings of its own,
 * `algorithm.id` and `algorithm.beta`.
 */

import { z } from 'zod'
import { clients } from './clients.ts'
import { communication } from './communication.ts'
import { data } from './data.ts'
import { fineTuning } from './fine-tuning.ts'
import { model } from './model.ts'
import { protection } from './protection.ts'
import type { Setting } from './setting.ts'
import { groupNames } from './setting.ts'
import { training } from './training.ts'

const all = {
  ...data,
  ...model,
  ...fineTuning,
  ...communication,
  ...clients,
  ...protection,
  ...training,
}

const groups = {
  Workers: clients,
  Data: data,
  Communication: { ...communication, ...protection },
  Training: all,
}

export const settings: Readonly<Record<string, Setting>> = Object.fromEntries(
  Object.entries(all).map(([name, setting]) => [
    name,
    { group: groupNames.find((group) => name in groups[group]), ...setting },
  ]),
)

type Schemas = { [Name in keyof typeof all]: (typeof all)[Name]['schema'] }

export const configFields = z.strictObject(
  Object.fromEntries(
    Object.entries(all).map(([name, { schema, help }]) => [name, schema.describe(help)]),
  ) as Schemas,
)

export type RunConfig = Required<z.output<typeof configFields>>
export type RunConfigInput = z.input<typeof configFields>

export interface Field {
  path: string
  /** its key in the object that has it */
  key: string
  schema: z.ZodType
  initial: unknown
  /** for a choice with settings of its own: these, for each option */
  variants?: ReadonlyMap<unknown, Field[]>
}

function fieldOf(key: string, schema: z.ZodType, path = key): Field {
  const initial = schema.parse(undefined)
  if (!(schema instanceof z.ZodPrefault)) return { path, key, schema, initial }
  const { options } = schema.unwrap() as z.ZodUnion<z.ZodObject[]>
  const partsOf = ({ id, ...parts }: z.ZodObject['shape']) =>
    Object.entries(parts).map(([part, own]) => fieldOf(part, own, `${key}.${part}`))
  const variants = new Map(options.map(({ shape }) => [shape.id.value as string, partsOf(shape)]))
  return {
    path: `${key}.id`,
    key,
    schema: z.enum([...variants.keys()]),
    initial: (initial as { id: string }).id,
    variants,
  }
}

/** By the name of their setting, in the order of the schema. */
export const fieldsByName: ReadonlyMap<string, Field> = new Map(
  Object.entries(all).map(([name, { schema }]) => [name, fieldOf(name, schema)]),
)

/** The name of the setting to which each path belongs. */
export const settingAt: ReadonlyMap<string, string> = new Map(
  [...fieldsByName].flatMap(([name, field]) =>
    [field, ...(field.variants?.values() ?? [])].flat().map(({ path }) => [path, name] as const),
  ),
)
