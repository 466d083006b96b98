/*
 * The table of constraints, and what it makes of a run's settings: errors, notes, and values that
 * are dropped.
 */

import { findAlgorithm } from '../../algorithms/index.ts'
import type { AlgorithmDefinition } from '../../algorithms/types.ts'
import { shortened } from '../../base/errors.ts'
import { modalityOf } from '../../modalities/index.ts'
import { allowedNames, didYouMean } from '../../text/near-names.ts'
import { choosableNames, isChoosable, pathOfName, type Values, writtenName } from '../chosen.ts'
import { type ConfigIssue, issueAt } from '../errors.ts'
import { hasClients } from '../fields/clients.ts'
import { fieldsByName, type RunConfig, settingAt, settings } from '../fields/index.ts'
import { stepsOf } from '../fields/training.ts'
import type { Merged } from '../layers.ts'
import { recipeNames } from '../recipes/named.ts'
import type { Note, ResolveOptions } from '../resolve.ts'
import { standardValue } from '../versions/aliases.ts'
import { type Edition, isComplete, ofVersionFields } from '../versions/versions.ts'
import { ofCommunication } from './communication.ts'
import { ofData } from './data.ts'
import { ofProtection } from './protection.ts'
import type { Constraint, Judged, Verdict } from './row.ts'
import { ofTraining } from './training.ts'

/**
 * A row sees the run without what the rows before it have dropped. Refusals see it without all of
 * that.
 */
const constraints: readonly Constraint[] = [
  ...ofData,
  ...ofTraining,
  ...ofCommunication,
  ...ofProtection,
  ...ofVersionFields,
]

export function judgedOf(
  { config, values }: Pick<Merged, 'config' | 'values'>,
  { nameOf: name = writtenName, isSimulated, found = {} }: ResolveOptions = {},
): Judged {
  const named = (path: string) => `${name(path)} ${standardValue(path, values[path])}`
  return {
    ...config,
    definition: findAlgorithm(config.algorithm) as AlgorithmDefinition,
    modality: modalityOf(config),
    isSimulated,
    hasParent: 'parent' in found,
    name,
    named,
  }
}

/** `typed` is the part of `chosen` that is not from a file. */
type Choices = ResolveOptions & { chosen: Values; typed: Values; edition: Edition }

/** A setting that a row has found to be without effect, or with less than its name promises. */
interface Finding {
  path: string
  verdict: Verdict
  reason: string
  /** the run and what its layers said when the row looked at them */
  run: Judged
  given: Values
}

/**
 * @param mergeWithout resolves the run as if nobody had given these settings
 * @returns also `conflicts`: the issues, and the user's choices that have no effect
 */
export function judge<Layered extends Merged>(
  mergeWithout: (dropped: ReadonlySet<string>) => Layered,
  options: Choices,
) {
  const first = mergeWithout(new Set())
  const { merged, run, findings, unused } = withoutUnused(first, mergeWithout, options)
  const told = findings.flatMap((finding) => toldOf(finding, options) ?? [])
  const refusals = told.flatMap(({ refusal }) => refusal ?? [])
  // A wrong value makes others look unused, so each kind of mistake is only told if there is none
  // of the kinds before it.
  const wrong = [...unknownIn(options.chosen), ...(isLenient(options) ? merged : first).issues]
  const issues =
    wrong.length > 0
      ? wrong
      : refusals.length > 0
        ? refusals
        : refusedIn(run, merged, options.edition)
  const notes = told.flatMap(({ note }) => note ?? [])
  return {
    ...merged,
    issues,
    notes,
    unused,
    conflicts: [...issues, ...told.flatMap(({ idle }) => idle ?? [])],
  }
}

/**
 * Goes through the table. After a row that drops a setting, the run is resolved again, because
 * recipes may have followed that setting.
 */
function withoutUnused<Layered extends Merged>(
  first: Layered,
  mergeWithout: (dropped: ReadonlySet<string>) => Layered,
  options: Choices,
) {
  const [dropped, unused] = [new Set<string>(), new Map<string, Verdict>()]
  const findings: Finding[] = []
  let [merged, run] = [first, judgedOf(first, options)]
  const found = (path: string, verdict: Verdict, reason: string) => {
    findings.push({ path, verdict, reason, run, given: merged.given })
    if (verdict !== 'doubtful') unused.set(path, verdict)
  }
  for (const row of [...options.edition.constraints, ...constraints]) {
    const reason = row.verdict !== 'refused' && row.why(run)
    if (!reason) continue
    const paths = row.subjects
      .flatMap((subject) => pathsOf.get(subject) ?? (subject in merged.values ? subject : []))
      .filter((path) => !unused.has(path))
    for (const path of paths) found(path, row.verdict, reason)
    const toDrop = paths.filter((path) => isDropped(row, path, merged, options.edition))
    if (toDrop.length === 0) continue
    for (const path of toDrop) dropped.add(path)
    merged = mergeWithout(dropped)
    run = judgedOf(merged, options)
  }
  for (const path of Object.keys(options.chosen))
    if (settingAt.has(path) && !(path in merged.values) && !unused.has(path))
      found(path, 'inapplicable', whyForeign(run, path))
  return { merged, run, findings, unused }
}

/** Whether a setting that a row has found goes back to its default. */
function isDropped(
  row: Constraint,
  path: string,
  { config, given, origins }: Merged,
  edition: Edition,
): boolean {
  if (row.verdict === 'inert' || row.verdict === 'doubtful') return false
  const isKept = edition.keepsUnused(row) && !['dataset', 'recipe'].includes(origins[path])
  return path in given && !isKept && given[path] !== defaultIn(config, path)
}

const isLenient = ({ frontEnd }: Choices) => frontEnd === 'form' || frontEnd === 'sweep'

/**
 * The table in row.ts. Programs and files may name a setting that does not apply as long as it has
 * its default.
 */
function isError(verdict: Verdict, options: Choices, isDefault: boolean): boolean {
  if (options.frontEnd === 'flags') return verdict === 'inapplicable' || verdict === 'ignored'
  return verdict === 'inapplicable' && !isLenient(options) && !isDefault
}

/** What the user hears of a finding; null for a value that nobody has chosen. */
function toldOf(
  { path, verdict, reason, run, given }: Finding,
  options: Choices,
): { refusal?: ConfigIssue; note?: Note; idle?: ConfigIssue } | null {
  const { chosen, typed, file } = options
  const value = chosen[path] ?? (file?.origins[path] === 'user' ? given[path] : undefined)
  const off = offValueOf(path)
  if (value === undefined || value === off) return null
  const isDefault = String(value) === String(path === 'steps' ? stepsOf(run) : defaultIn(run, path))
  // A stored configuration names every setting.
  const isDeliberate = path in chosen && !isComplete(chosen)
  if (!isDeliberate && (isDefault || verdict === 'doubtful')) return null
  const text = shortened(String(standardValue(path, value)))
  if (path in typed && isError(verdict, options, isDefault))
    return {
      refusal: {
        field: path,
        message: `got ${text}, but ${reason}${off === undefined ? '' : `; allowed: ${off}`}`,
      },
    }
  if (verdict === 'doubtful')
    return { note: { field: path, text: `${run.name(path)} ${text}: ${reason}.` } }
  return {
    note: { field: path, text: `${run.name(path)} ${text} has no effect: ${reason}.` },
    idle: { field: path, message: reason },
  }
}

const pathsOf = new Map(
  [...fieldsByName.keys()].map((name) => [
    name,
    [...settingAt.keys()].filter((path) => settingAt.get(path) === name),
  ]),
)

/** The hyperparameters of a run's choice for a setting. */
const partsIn = (run: RunConfig, name: string) =>
  fieldsByName.get(name)?.variants?.get(run[name as 'algorithm'].id) ?? []

function defaultIn(run: RunConfig, path: string): unknown {
  const name = settingAt.get(path) ?? path
  if (path === 'algorithm.localSteps' && hasClients(run)) return 1
  return [fieldsByName.get(name), ...partsIn(run, name)].find((field) => field?.path === path)
    ?.initial
}

function offValueOf(path: string): unknown {
  const field = fieldsByName.get(settingAt.get(path) ?? '')
  return field?.path === path
    ? (settings[field.key].off ?? [0, false, 'none'].find((off) => off === field.initial))
    : undefined
}

/** For a hyperparameter of another algorithm, compressor or optimizer. */
function whyForeign(run: Judged, path: string): string {
  const name = settingAt.get(path) ?? path
  if (name === 'privacy')
    return `differential privacy is off; add ${run.name('differentialPrivacy')}`
  const own = partsIn(run, name).map((part) => run.name(part.path))
  const inRule =
    name === 'algorithm' && 'rule' in run.algorithm ? ', whose lines set its numbers' : ''
  return `${run.named(`${name}.id`)} has no such hyperparameter; it has ${own.join(', ') || 'none'}${inRule}`
}

/** Finding a similar name takes time, and there may be very many. */
const MAX_UNKNOWN = 10

function unknownIn({ recipe = 'usual', ...chosen }: Values): ConfigIssue[] {
  const unknown = Object.keys(chosen).filter((path) => !isChoosable(path))
  const issues = unknown.slice(0, MAX_UNKNOWN).map((path) => ({
    field: shortened(path),
    message: `unknown field${didYouMean(path, choosableNames)}`,
  }))
  const names = recipeNames.map((name) => standardValue('recipe', name))
  return recipeNames.some((name) => name === recipe)
    ? issues
    : [issueAt('recipe', recipe, allowedNames(recipe, names)), ...issues]
}

/** Each setting is refused for its first reason. */
function refusedIn(run: Judged, { values, origins }: Merged, edition: Edition): ConfigIssue[] {
  const reasons = new Map(
    (run.definition.wrong?.(run.algorithm) ?? []).map(({ field, message }) => [field, message]),
  )
  for (const { subjects, why } of [...edition.constraints, ...constraints].filter(
    ({ verdict }) => verdict === 'refused',
  )) {
    const path = pathOfName(subjects[0])
    const reason = !reasons.has(path) && why(run)
    // Nobody has given a setting that fewer bits have implied.
    if (reason && path === 'compressUpdates' && origins[path] === 'implied')
      reasons.set('valueBits', reason.replace('false', '32'))
    else if (reason) reasons.set(path, reason)
  }
  return [...reasons].map(([path, reason]) => issueAt(path, values[path], reason))
}
