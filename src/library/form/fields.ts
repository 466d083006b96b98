/* The settings of a run as fields of a form, and the flag that stands for each. */

import { z } from 'zod'
import {
  type NumberRange,
  namedRecipes,
  recipeNames,
  runConfigSchema,
  type SettingValues,
  scriptDefaults,
  toCamelCaseName,
  toDocumentedName,
  toStandardValue,
} from '../../engine/index.ts'

/** How a field of the schema is edited. */
export type FieldSpec = {
  /** dotted path, as in flags, the address and ConfigIssue: `alpha`, `algorithm.beta` */
  path: string
  /** the schema's description of the field */
  help: string
} /** a numeric choice has numbers in the configuration */ & (
  | { kind: 'choice'; options: string[]; initial: string; isNumeric?: true }
  | { kind: 'switch'; initial: boolean }
  | { kind: 'text'; initial: string }
  /** text of several lines; a flag takes it from a file */
  | { kind: 'lines'; initial: string }
  /** several names in one text, as joinNames writes it */
  | { kind: 'names'; initial: string }
  | ({ kind: 'number'; integer: boolean; initial: number } & Omit<NumberRange, 'integer'>)
  /** a discriminated union: one choice, and the fields that belong to each option */
  | { kind: 'variant'; options: string[]; initial: string; variants: Record<string, FieldSpec[]> }
)

/** The part of JSON Schema that run configurations use. */
interface JsonSchema {
  type?: string
  format?: string
  enum?: unknown[]
  const?: unknown
  default?: unknown
  description?: string
  minimum?: number
  maximum?: number
  exclusiveMinimum?: number
  exclusiveMaximum?: number
  properties?: Record<string, JsonSchema>
  oneOf?: JsonSchema[]
}

/**
 * Returns the fields of a zod object schema. Throws an error that names the field if the form
 * cannot edit it.
 */
export function fieldsOf(schema: z.ZodType): FieldSpec[] {
  const json = z.toJSONSchema(schema, { io: 'input' }) as JsonSchema
  return Object.entries(json.properties ?? {}).map(([name, field]) => fieldOf(name, field))
}

function fieldOf(path: string, schema: JsonSchema): FieldSpec {
  const help = schema.description ?? ''
  if (schema.oneOf) return variantOf(path, help, schema, schema.oneOf)
  if (schema.enum) {
    const options = schema.enum.map(String)
    const isNumeric = schema.type === 'number' && { isNumeric: true as const }
    return {
      path,
      help,
      kind: 'choice',
      options,
      initial: String(schema.default ?? options[0]),
      ...isNumeric,
    }
  }
  switch (schema.type) {
    case 'boolean':
      return { path, help, kind: 'switch', initial: schema.default === true }
    case 'string':
      return {
        path,
        help,
        kind: schema.format === 'lines' ? 'lines' : 'text',
        initial: String(schema.default ?? ''),
      }
    case 'array':
      return { path, help, kind: 'names', initial: '' }
    case 'integer':
    case 'number':
      return {
        path,
        help,
        kind: 'number',
        integer: schema.type === 'integer',
        initial: Number(schema.default ?? 0),
        ...rangeOf(schema),
      }
    default:
      throw new Error(
        `the form cannot edit the field ${path} of type ${schema.type}; expected a choice, a switch, a number, text, names or a union`,
      )
  }
}

function variantOf(
  path: string,
  help: string,
  schema: JsonSchema,
  members: JsonSchema[],
): FieldSpec {
  const variants = Object.fromEntries(
    members.map(({ properties: { id, ...others } = {} }) => [
      String(id?.const),
      Object.entries(others).map(([name, field]) => fieldOf(`${path}.${name}`, field)),
    ]),
  )
  const options = Object.keys(variants)
  const initial = (schema.default as { id?: string } | undefined)?.id ?? options[0]
  return { path: `${path}.id`, help, kind: 'variant', options, initial, variants }
}

function rangeOf({
  minimum,
  maximum,
  exclusiveMinimum,
  exclusiveMaximum,
}: JsonSchema): NumberRange {
  return {
    ...(minimum !== undefined && { min: minimum }),
    // zod limits every integer to the safe integers, which says nothing useful to the user.
    ...(maximum !== undefined && maximum < Number.MAX_SAFE_INTEGER && { max: maximum }),
    ...(exclusiveMinimum !== undefined && { above: exclusiveMinimum }),
    ...(exclusiveMaximum !== undefined && { below: exclusiveMaximum }),
  }
}

/** All fields of a run, in the order of the schema. */
export const runFields: FieldSpec[] = fieldsOf(runConfigSchema)

export const allFields = (fields: readonly FieldSpec[]): FieldSpec[] =>
  fields.flatMap((field) =>
    field.kind === 'variant' ? [field, ...Object.values(field.variants).flat()] : [field],
  )

/** It is chosen like a setting, but is no part of a configuration. */
export const recipeField = {
  path: 'recipe',
  kind: 'choice',
  options: recipeNames,
  initial: 'usual',
  help: `Settings that belong together; whatever you choose beside them wins. ${recipeNames.map((name) => `${toStandardValue('recipe', name)}: ${namedRecipes[name].help}`).join('; ')}`,
} satisfies FieldSpec

/** Of a hyperparameter that several algorithms share, this has the last. */
export const fieldAt: ReadonlyMap<string, FieldSpec> = new Map(
  [recipeField, ...allFields(runFields)].map((field) => [field.path, field]),
)

/** A field's default in flags and sweeps. */
export const scriptDefault = ({ path, initial }: FieldSpec) =>
  (scriptDefaults as SettingValues)[path] ?? initial

type PlacedFlag = Pick<FieldSpec, 'path'>

export const nameOf = ({ path }: PlacedFlag): string => toCamelCaseName(path)

/** `localSteps` -> --local-steps */
export const asFlag = (name: string): string =>
  `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

/**
 * The flag by its standard name: `algorithm.localSteps` -> --local-steps, `privacy.noise` ->
 * --noise-multiplier
 */
export const flagOf = (field: PlacedFlag): string => asFlag(toDocumentedName(field.path))

/** The flag and what it takes: `--local-steps <number>` */
export function usageOf(field: FieldSpec): string {
  const values = {
    switch: '[boolean]',
    number: '<number>',
    text: '<text>',
    lines: '<file>',
    names: '<names>',
    choice: '<name>',
    variant: '<name>',
  }
  return `${flagOf(field)} ${values[field.kind]}`
}

export const isHyperparameter = ({ path }: PlacedFlag) =>
  path.startsWith('algorithm.') && path !== 'algorithm.id'

/** The hyperparameters of each algorithm, by its id. */
export function algorithmFields(): Record<string, FieldSpec[]> {
  const field = runFields.find(({ path }) => path === 'algorithm.id')
  return field?.kind === 'variant' ? field.variants : {}
}
