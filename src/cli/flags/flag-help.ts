import { describeRange, settingDefinitions } from '../../engine/index.ts'
import {
  type FieldSpec,
  formatFlagUsage,
  getFieldsByAlgorithm,
  getScriptDefault,
  isAlgorithmHyperparameter,
  recipeField,
  runFields,
} from '../../library/index.ts'

/** If more algorithms than this share a hyperparameter, its help does not list them. */
const MAX_NAMED = 8

/** The heading under which the help lists a field's flag. */
export function groupOf(field: FieldSpec): string {
  if (field === recipeField) return 'Options:'
  const name = field.path.split('.')[0] as keyof typeof settingDefinitions
  return isAlgorithmHyperparameter(field)
    ? 'Hyperparameters of algorithms:'
    : `${settingDefinitions[name].group}:`
}

/**
 * A flag's description: the schema's sentence, the range, and which algorithms use it.
 * `help-style.ts` adds choices and default.
 */
export function helpOf(field: FieldSpec): string {
  const users = usersOf(field).map(([id, own]) =>
    isOff(own, field) ? `${id} (0 unless given)` : id,
  )
  const whose =
    users.length > MAX_NAMED
      ? 'in most algorithms (lab algorithms ID says which)'
      : users.length > 0
        ? `in ${users.join(', ')}`
        : ''
  return [field.help, rangeOf(field), whose, ...ownDefaults(field)].filter(Boolean).join('; ')
}

/** What optimizers with a default of their own take for a field. */
function ownDefaults({ path, initial }: FieldSpec): string[] {
  const optimizer = runFields.find((field) => field.path === 'optimizer.id')
  const users = optimizer?.kind === 'variant' ? having(path, optimizer.variants) : []
  return users
    .filter(([, own]) => own.initial !== initial)
    .map(([id, own]) => `${id} takes ${own.initial} unless given`)
}

/** A flag's default, and those of algorithms that have another one: `0.5; in def-a 0.3` */
export function defaultOf(field: FieldSpec): string {
  const others = usersOf(field).filter(
    ([, own]) => own.initial !== field.initial && !isOff(own, field),
  )
  return [getScriptDefault(field), ...others.map(([id, own]) => `in ${id} ${own.initial}`)].join(
    '; ',
  )
}

/** Whether an algorithm goes without what others have, unless somebody asks for it. */
const isOff = (own: FieldSpec, field: FieldSpec) => own.initial === 0 && field.initial !== 0

/** The flags of an algorithm's hyperparameters, each with its help. */
export function hyperparameterHelp(id: string): [usage: string, help: string][] {
  return (getFieldsByAlgorithm()[id] ?? []).map((field) => {
    const choices = field.kind === 'choice' ? field.options.join(', ') : rangeOf(field)
    return [
      formatFlagUsage(field),
      `${[field.help, choices].filter(Boolean).join('; ')} (default ${getScriptDefault(field)})`,
    ]
  })
}

const rangeOf = (field: FieldSpec) => (field.kind === 'number' ? describeRange(field) : '')

/**
 * The algorithms that have this hyperparameter, each with its own range and default. Empty for
 * other fields.
 */
const usersOf = (field: FieldSpec) =>
  isAlgorithmHyperparameter(field) ? having(field.path, getFieldsByAlgorithm()) : []

function having(
  path: string,
  variants: Record<string, readonly FieldSpec[]>,
): [id: string, own: FieldSpec][] {
  return Object.entries(variants).flatMap(([id, fields]) => {
    const own = fields.find((field) => field.path === path)
    return own ? [[id, own] as [string, FieldSpec]] : []
  })
}
