/*
 * Checks a run's settings against all constraints (constraint.ts). The outcome is errors, notes for
 * the user, and settings that are dropped, which means reset to their defaults because they have no
 * effect. The settings come merged from layers, such as recipes and the user's choices
 * (../layers.ts).
 */

import { findAlgorithm } from '../../algorithms/index.ts'
import type { AlgorithmDefinition } from '../../algorithms/types.ts'
import { truncateText } from '../../base/errors.ts'
import { getModality } from '../../modalities/index.ts'
import { didYouMean } from '../../text/near-names.ts'
import {
  type ConfigIssue,
  createConfigIssue,
  createUnknownValueIssue,
  type SettingNote,
} from '../errors.ts'
import { settingNameByPath } from '../fields/index.ts'
import type { MergedSettings } from '../layers.ts'
import { explainOldName } from '../old-names.ts'
import {
  choosableSettingNames,
  isChoosablePath,
  isCompleteConfig,
  type SettingValues,
  toSettingName,
  toSettingPath,
} from '../paths.ts'
import { recipeNames } from '../recipes/named.ts'
import { countRunSteps } from '../run-length.ts'
import type { ResolveContext } from '../types.ts'
import { communicationConstraints } from './communication.ts'
import type { CheckedRun, Constraint, ConstraintAction } from './constraint.ts'
import { dataConstraints } from './data.ts'
import {
  findDefaultValue,
  findOffValue,
  listHyperparameters,
  pathsBySettingName,
} from './field-lookup.ts'
import { lengthConstraints } from './length.ts'
import { protectionConstraints } from './protection.ts'
import { trainingConstraints } from './training.ts'

/**
 * The order matters: a constraint sees the run without the settings that earlier ones have dropped.
 * Those with the action `refuse` are checked last, after all dropping.
 */
const constraints: readonly Constraint[] = [
  ...dataConstraints,
  ...trainingConstraints,
  ...lengthConstraints,
  ...communicationConstraints,
  ...protectionConstraints,
]

/** A setting that has no effect, or less effect than its name promises. */
interface Finding {
  path: string
  action: ConstraintAction
  reason: string
  /** The run when the constraint was checked, before this setting was dropped. */
  run: CheckedRun
  /** The values of the layers at that time. */
  layerValues: SettingValues
}

/** What the user is told about a finding: an error or a note. */
interface FindingReport {
  error?: ConfigIssue
  note?: SettingNote
  /** Accompanies the note if the user's choice has no effect at all. */
  conflict?: ConfigIssue
}

function toCheckedRun(
  { config, values }: Pick<MergedSettings, 'config' | 'values'>,
  {
    formatName = toSettingName,
    isSimulated,
    detectedValues = {},
    directChoices,
    frontEnd,
  }: ResolveContext,
): CheckedRun {
  return {
    ...config,
    algorithmDefinition: findAlgorithm(config.algorithm) as AlgorithmDefinition,
    modality: getModality(config),
    isSimulated,
    isTyped: (path) =>
      path in directChoices &&
      values[path] !== findDefaultValue(config, path) &&
      frontEnd !== 'form' &&
      frontEnd !== 'internal' &&
      !isCompleteConfig(directChoices),
    hasParent: 'parent' in detectedValues,
    formatName,
    formatWithValue: (path) => `${formatName(path)} ${values[path]}`,
  }
}

/**
 * Returns the merged settings with their errors (`issues`), notes and unused settings. `conflicts`
 * holds the errors and the user's choices that have no effect.
 * @param mergeWithout merges the run's layers as if none of them had set these paths
 */
export function applyConstraints<Merged extends MergedSettings>(
  mergeWithout: (droppedPaths: ReadonlySet<string>) => Merged,
  options: ResolveContext,
) {
  const beforeDropping = mergeWithout(new Set())
  const {
    merged,
    run,
    findings,
    unused: actionByUnusedPath,
  } = dropUnusedSettings(beforeDropping, mergeWithout, options)
  const reports = findings.flatMap((finding) => reportFinding(finding, options) ?? [])

  // One invalid value makes other settings look unused or refused, so only the first kind of error
  // that occurs is reported.
  const schemaIssues = isLenientFrontEnd(options) ? merged.issues : beforeDropping.issues
  let issues = [...findUnknownNames(options), ...schemaIssues]
  if (issues.length === 0) issues = reports.flatMap(({ error }) => error ?? [])
  if (issues.length === 0) issues = findRefusals(run, merged)

  const notes = reports.flatMap(({ note }) => note ?? [])
  const conflicts = [...issues, ...reports.flatMap(({ conflict }) => conflict ?? [])]
  return { ...merged, issues, notes, unused: actionByUnusedPath, conflicts }
}

/**
 * Checks all constraints but the refusals. After one drops a setting, the layers are merged again,
 * because recipes may have depended on that setting.
 */
function dropUnusedSettings<Merged extends MergedSettings>(
  beforeDropping: Merged,
  mergeWithout: (droppedPaths: ReadonlySet<string>) => Merged,
  options: ResolveContext,
) {
  const { choices } = options
  const droppedPaths = new Set<string>()
  const actionByUnusedPath = new Map<string, ConstraintAction>()
  const findings: Finding[] = []
  let merged = beforeDropping
  let run = toCheckedRun(merged, options)
  const addFinding = (path: string, action: ConstraintAction, reason: string) => {
    findings.push({ path, action, reason, run, layerValues: merged.layerValues })
    if (action !== 'warn') actionByUnusedPath.set(path, action)
  }

  for (const constraint of constraints) {
    if (constraint.action === 'refuse') continue
    const reason = constraint.findReason(run)
    if (!reason) continue
    const paths = listAffectedPaths(constraint, merged).filter(
      (path) => !actionByUnusedPath.has(path),
    )
    for (const path of paths) addFinding(path, constraint.action, reason)
    const pathsToDrop = paths.filter((path) => shouldDrop(constraint, path, merged, options))
    if (pathsToDrop.length === 0) continue
    for (const path of pathsToDrop) droppedPaths.add(path)
    merged = mergeWithout(droppedPaths)
    run = toCheckedRun(merged, options)
  }

  for (const path of Object.keys(choices)) {
    const isMissingHyperparameter = settingNameByPath.has(path) && !(path in merged.values)
    if (isMissingHyperparameter && !actionByUnusedPath.has(path))
      addFinding(path, 'dropStrictly', explainMissingHyperparameter(run, path))
  }
  return { merged, run, findings, unused: actionByUnusedPath }
}

/** Expands a name such as `optimizer` to all its paths, and skips hyperparameters that the run lacks. */
const listAffectedPaths = ({ settings }: Constraint, { values }: MergedSettings): string[] =>
  settings.flatMap(
    (nameOrPath) => pathsBySettingName.get(nameOrPath) ?? (nameOrPath in values ? nameOrPath : []),
  )

/** Whether a setting to which a constraint applies must be reset to its default. */
function shouldDrop(
  constraint: Constraint,
  path: string,
  { config, layerValues, origins }: MergedSettings,
  { frontEnd }: ResolveContext,
): boolean {
  if (constraint.action === 'noteNoEffect' || constraint.action === 'warn') return false
  const isFromRecipe = ['dataset', 'recipe'].includes(origins[path])
  if (frontEnd === 'internal' && !isFromRecipe) return false
  return path in layerValues && layerValues[path] !== findDefaultValue(config, path)
}

const isLenientFrontEnd = ({ frontEnd }: ResolveContext) =>
  frontEnd === 'form' || frontEnd === 'sweep'

/**
 * Returns whether a setting without effect is an error rather than a note, as the table at
 * `ConstraintAction` says. Programs and files may name a setting that does not apply, as long as it
 * has its default.
 */
function isError(action: ConstraintAction, options: ResolveContext, isDefault: boolean): boolean {
  if (options.frontEnd === 'flags') return action === 'dropStrictly' || action === 'drop'
  return action === 'dropStrictly' && !isLenientFrontEnd(options) && !isDefault
}

/** Returns what to tell the user about a finding, or null if the user has not asked for its value. */
function reportFinding(
  { path, action, reason, run, layerValues }: Finding,
  options: ResolveContext,
): FindingReport | null {
  const { choices, directChoices, fileValues = {} } = options
  const value = choices[path] ?? (path in fileValues ? layerValues[path] : undefined)
  // The off value is the one that turns a setting's feature off. Choosing it is never worth a note.
  const offValue = findOffValue(path)
  if (value === undefined || value === offValue) return null

  const defaultValue = path === 'steps' ? countRunSteps(run) : findDefaultValue(run, path)
  const isDefault = String(value) === String(defaultValue)
  // A stored configuration names every setting, so naming one there shows no intent.
  const isDeliberate = path in choices && !isCompleteConfig(choices)
  if (!isDeliberate && (isDefault || action === 'warn')) return null

  const valueText = truncateText(String(value))
  if (path in directChoices && isError(action, options, isDefault)) {
    const remedy = offValue === undefined ? '' : `; allowed: ${offValue}`
    return { error: { field: path, message: `got ${valueText}, but ${reason}${remedy}` } }
  }
  const settingText = `${run.formatName(path)} ${valueText}`
  if (action === 'warn') return { note: { field: path, text: `${settingText}: ${reason}.` } }
  return {
    note: { field: path, text: `${settingText} has no effect: ${reason}.` },
    conflict: { field: path, message: reason },
  }
}

/** Explains a hyperparameter that belongs to another algorithm, compressor, optimizer or protection. */
function explainMissingHyperparameter(run: CheckedRun, path: string): string {
  const name = settingNameByPath.get(path) ?? path
  if (name === 'privacy')
    return `differential privacy is off; add ${run.formatName('differentialPrivacy')}`
  const availableNames = listHyperparameters(run, name).map((field) => run.formatName(field.path))
  const updateRuleHint =
    name === 'algorithm' && 'rule' in run.algorithm ? ', whose lines set its numbers' : ''
  return `${run.formatWithValue(`${name}.id`)} has no such hyperparameter; it has ${availableNames.join(', ') || 'none'}${updateRuleHint}`
}

/**
 * Only this many unknown names are reported, because suggesting a similar name for each takes time.
 */
const MAX_REPORTED_UNKNOWN_NAMES = 10

/** Returns issues for an unknown recipe and for unknown settings. `usual` is the default recipe. */
function findUnknownNames(options: ResolveContext): ConfigIssue[] {
  const { choices, fileValues, formatName = toSettingName } = options
  const { recipe = 'usual', ...values } = { ...fileValues, ...choices }
  const unknownPaths = Object.keys(values).filter((path) => !isChoosablePath(path))
  const issues = unknownPaths.slice(0, MAX_REPORTED_UNKNOWN_NAMES).map((path) => ({
    field: truncateText(path),
    message:
      explainOldName(path, formatName) ?? `unknown field${didYouMean(path, choosableSettingNames)}`,
  }))
  if (recipeNames.some((name) => name === recipe)) return issues
  return [createUnknownValueIssue('recipe', recipe, recipeNames), ...issues]
}

/** Returns the issues of the algorithm's own checks and of `refuse` constraints, one per setting. */
function findRefusals(run: CheckedRun, { values, origins }: MergedSettings): ConfigIssue[] {
  const algorithmIssues = run.algorithmDefinition.findProblems?.(run.algorithm) ?? []
  const reasonByPath = new Map(algorithmIssues.map(({ field, message }) => [field, message]))
  for (const constraint of constraints) {
    if (constraint.action !== 'refuse') continue
    const path = toSettingPath(constraint.settings[0])
    if (reasonByPath.has(path)) continue
    const reason = constraint.findReason(run)
    if (!reason) continue
    // If `valueBits` has turned compression on, the error names that setting, which the user gave.
    if (path === 'compressUpdates' && origins[path] === 'implied')
      reasonByPath.set('valueBits', reason.replace('false', '32'))
    else reasonByPath.set(path, reason)
  }
  return [...reasonByPath].map(([path, reason]) => createConfigIssue(path, values[path], reason))
}
