/*
 * Writes the help texts of the flags that set a run's settings. A field describes one setting;
 * `initial` is its default. Algorithms and optimizers may share a hyperparameter, each with its own
 * default.
 */

import { describeRange, settingDefinitions } from '../../engine/index.ts'
import {
  type FieldSpec,
  formatFlagUsage,
  getFieldsByAlgorithm,
  isAlgorithmHyperparameter,
  recipeField,
  runFields,
} from '../../library/index.ts'

/** If more algorithms than this share a hyperparameter, its help does not list them. */
const MAX_LISTED_ALGORITHMS = 8

/** The heading of the flags that only a run on the user's own data needs. */
export const OWN_DATA_GROUP = 'Own data:'
const ownDataSettings = ['classNames', 'table', 'imageSize', 'imageStatistics']

/** Returns the heading under which the help lists a field's flag. */
export function getHelpGroup(field: FieldSpec): string {
  if (field === recipeField) return 'Options:'
  if (ownDataSettings.includes(field.path)) return OWN_DATA_GROUP
  const name = field.path.split('.')[0] as keyof typeof settingDefinitions
  return isAlgorithmHyperparameter(field)
    ? 'Hyperparameters of algorithms:'
    : `${settingDefinitions[name].group}:`
}

/**
 * Returns a flag's description: the schema's sentence, the range, and which algorithms use it.
 * `help-style.ts` adds the choices and the default.
 */
export function formatFlagHelp(field: FieldSpec): string {
  const algorithmNames = listAlgorithmsWithField(field).map(([id, variantField]) =>
    isOffByDefault(variantField, field) ? `${id} (0 unless given)` : id,
  )
  let algorithmsText = ''
  if (algorithmNames.length > MAX_LISTED_ALGORITHMS)
    algorithmsText = 'in most algorithms (lab algorithms ID says which)'
  else if (algorithmNames.length > 0) algorithmsText = `in ${algorithmNames.join(', ')}`
  return [field.help, formatRange(field), algorithmsText, ...describeOptimizerDefaults(field)]
    .filter(Boolean)
    .join('; ')
}

/** Returns a remark for each optimizer that has another default for this field. */
function describeOptimizerDefaults({ path, initial }: FieldSpec): string[] {
  const optimizer = runFields.find((field) => field.path === 'optimizer.id')
  const optimizersWithField =
    optimizer?.kind === 'variant' ? listVariantsWithField(path, optimizer.variants) : []
  return optimizersWithField
    .filter(([, variantField]) => variantField.initial !== initial)
    .map(([id, variantField]) => `${id} takes ${variantField.initial} unless given`)
}

/** Returns a flag's default, and those of algorithms that have another one: `0.5; in def-a 0.3`. */
export function formatFlagDefault(field: FieldSpec): string {
  const deviatingAlgorithms = listAlgorithmsWithField(field).filter(
    ([, variantField]) =>
      variantField.initial !== field.initial && !isOffByDefault(variantField, field),
  )
  return [
    field.initial,
    ...deviatingAlgorithms.map(([id, variantField]) => `in ${id} ${variantField.initial}`),
  ].join('; ')
}

/** Whether an algorithm has a hyperparameter at 0 by default, although others use it. */
const isOffByDefault = (variantField: FieldSpec, field: FieldSpec) =>
  variantField.initial === 0 && field.initial !== 0

/** Returns the flags of an algorithm's hyperparameters, each with its help. */
export function listHyperparameterHelp(id: string): [usage: string, help: string][] {
  return (getFieldsByAlgorithm()[id] ?? []).map((field) => {
    const choices = field.kind === 'choice' ? field.options.join(', ') : formatRange(field)
    return [
      formatFlagUsage(field),
      `${[field.help, choices].filter(Boolean).join('; ')} (default ${field.initial})`,
    ]
  })
}

const formatRange = (field: FieldSpec) => (field.kind === 'number' ? describeRange(field) : '')

/**
 * Returns the algorithms that have this hyperparameter, each with its own version of the field. The
 * result is empty for other settings.
 */
const listAlgorithmsWithField = (field: FieldSpec) =>
  isAlgorithmHyperparameter(field) ? listVariantsWithField(field.path, getFieldsByAlgorithm()) : []

function listVariantsWithField(
  path: string,
  variants: Record<string, readonly FieldSpec[]>,
): [id: string, field: FieldSpec][] {
  return Object.entries(variants).flatMap(([id, fields]) => {
    const variantField = fields.find((field) => field.path === path)
    return variantField ? [[id, variantField] as [string, FieldSpec]] : []
  })
}
