/*
 * Derives the fields of the settings form from a run's zod schema, and the command-line flag of
 * each field.
 */

import { z } from 'zod'
import {
  type NumberRange,
  namedRecipes,
  recipeNames,
  runConfigSchema,
  toSettingName,
} from '../../engine/index.ts'

/**
 * Describes how a setting is edited. `initial` is its default. With `isNumeric`, the options of a
 * choice are numbers in the configuration.
 */
export type FieldSpec = {
  /** The dotted path, as in links and in `ConfigIssue`: `alpha`, `algorithm.beta`. */
  path: string
  /** The schema's description of the field. */
  help: string
} & (
  | { kind: 'choice'; options: string[]; initial: string; isNumeric?: true }
  | { kind: 'switch'; initial: boolean }
  | { kind: 'text'; initial: string }
  /** Text of several lines. Its flag takes a file. */
  | { kind: 'lines'; initial: string }
  /** A list of names in one text, separated by commas. */
  | { kind: 'names'; initial: string }
  | ({ kind: 'number'; integer: boolean; initial: number } & Omit<NumberRange, 'integer'>)
  /** A discriminated union: one choice, and the fields that belong to each option. */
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
export function listSchemaFields(schema: z.ZodType): FieldSpec[] {
  const json = z.toJSONSchema(schema, { io: 'input' }) as JsonSchema
  return Object.entries(json.properties ?? {}).map(([name, field]) => toFieldSpec(name, field))
}

function toFieldSpec(path: string, schema: JsonSchema): FieldSpec {
  const help = schema.description ?? ''
  if (schema.oneOf) return toVariantField(path, help, schema, schema.oneOf)
  if (schema.enum) {
    const options = schema.enum.map(String)
    const numericFlag = schema.type === 'number' && { isNumeric: true as const }
    return {
      path,
      help,
      kind: 'choice',
      options,
      initial: String(schema.default ?? options[0]),
      ...numericFlag,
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
        ...toNumberRange(schema),
      }
    default:
      throw new Error(
        `the form cannot edit the field ${path} of type ${schema.type}; expected a choice, a switch, a number, text, names or a union`,
      )
  }
}

function toVariantField(
  path: string,
  help: string,
  schema: JsonSchema,
  members: JsonSchema[],
): FieldSpec {
  const variants = Object.fromEntries(
    members.map(({ properties: { id, ...hyperparameters } = {} }) => [
      String(id?.const),
      Object.entries(hyperparameters).map(([name, field]) => toFieldSpec(`${path}.${name}`, field)),
    ]),
  )
  const options = Object.keys(variants)
  const initial = (schema.default as { id?: string } | undefined)?.id ?? options[0]
  return { path: `${path}.id`, help, kind: 'variant', options, initial, variants }
}

function toNumberRange({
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
export const runFields: FieldSpec[] = listSchemaFields(runConfigSchema)

/** Returns the fields together with the hyperparameters of all their variants. */
export const flattenVariantFields = (fields: readonly FieldSpec[]): FieldSpec[] =>
  fields.flatMap((field) =>
    field.kind === 'variant' ? [field, ...Object.values(field.variants).flat()] : [field],
  )

/** The recipe is a preset. It is chosen like a setting, but is not part of a configuration. */
export const recipeField = {
  path: 'recipe',
  kind: 'choice',
  options: recipeNames,
  initial: 'usual',
  help: `Settings that belong together; whatever you choose beside them wins. ${recipeNames.map((name) => `${name}: ${namedRecipes[name].help}`).join('; ')}`,
} satisfies FieldSpec

/** If several algorithms share a hyperparameter, this holds the field of the last one. */
export const fieldByPath: ReadonlyMap<string, FieldSpec> = new Map(
  [recipeField, ...flattenVariantFields(runFields)].map((field) => [field.path, field]),
)

type FieldWithPath = Pick<FieldSpec, 'path'>

/** `localSteps` -> --local-steps */
export const toFlag = (name: string): string =>
  `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

/** Returns a field's flag: `algorithm.localSteps` -> --local-steps */
export const getFieldFlag = (field: FieldWithPath): string => toFlag(toSettingName(field.path))

/** Returns the flag with its placeholder: `--local-steps <number>`. */
export function formatFlagUsage(field: FieldSpec): string {
  const placeholders = {
    switch: '[boolean]',
    number: '<number>',
    text: '<text>',
    lines: '<file>',
    names: '<names>',
    choice: '<name>',
    variant: '<name>',
  }
  return `${getFieldFlag(field)} ${placeholders[field.kind]}`
}

export const isAlgorithmHyperparameter = ({ path }: FieldWithPath) =>
  path.startsWith('algorithm.') && path !== 'algorithm.id'

/** Returns the hyperparameters of each algorithm, by its id. */
export function getFieldsByAlgorithm(): Record<string, FieldSpec[]> {
  const field = runFields.find(({ path }) => path === 'algorithm.id')
  return field?.kind === 'variant' ? field.variants : {}
}
