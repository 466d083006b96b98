/* The table of constraints, and what it makes of a run's settings: errors, notes, and values that are dropped. */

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
import { type Edition, isComplete } from '../versions/versions.ts'
import { ofCommunication } from './communication.ts'
import { ofData } from './data.ts'
import { ofProtection } from './protection.ts'
import type { Constraint, Judged, Verdict } from './row.ts'
import { ofTraining } from './training.ts'

/** A row sees the run without what the rows before it have dropped. Refusals see it without all of that. */
const constraints: readonly Constraint[] = [...ofData, ...ofTraining, ...ofCommunication, ...ofProtection]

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

/** @returns also `conflicts`: the issues, and the user's choices that have no effect */
export function judge(mergeWithout: (dropped: ReadonlySet<string>) => Merged, options: Choices) {
  const { chosen, typed, edition, frontEnd } = options
  const isLenient = frontEnd === 'form' || frontEnd === 'sweep'
  const isWhole = isComplete(chosen)
  const [dropped, unused] = [new Set<string>(), new Map<string, Verdict>()]
  const [notes, idle, refusals]: [Note[], ConfigIssue[], ConfigIssue[]] = [[], [], []]
  let merged = mergeWithout(dropped)
  let run = judgedOf(merged, options)
  const malformed = merged.issues

  function tell(path: string, verdict: Verdict, reason: string): void {
    const value = chosen[path] ?? (options.file?.origins[path] === 'user' ? merged.given[path] : undefined)
    if (value === undefined || value === offValueOf(path) || (verdict === 'doubtful' && (isWhole || !(path in chosen)))) return
    const isDefault = String(value) === String(path === 'steps' ? stepsOf(run) : defaultIn(run, path))
    // A stored configuration names every setting.
    if (isDefault && (isWhole || !(path in chosen))) return
    const text = shortened(String(standardValue(path, value)))
    const allowed = offValueOf(path) === undefined ? '' : `; allowed: ${offValueOf(path)}`
    const isError =
      frontEnd === 'flags' ? verdict === 'inapplicable' || verdict === 'ignored' : verdict === 'inapplicable' && !isLenient && !isDefault
    if (isError && path in typed) refusals.push({ field: path, message: `got ${text}, but ${reason}${allowed}` })
    else {
      notes.push({ field: path, text: `${run.name(path)} ${text}${verdict === 'doubtful' ? '' : ' has no effect'}: ${reason}.` })
      if (verdict !== 'doubtful') idle.push({ field: path, message: reason })
    }
  }

  for (const row of [...edition.constraints, ...constraints]) {
    const { verdict, subjects, why } = row
    const reason = verdict !== 'refused' && why(run)
    if (!reason) continue
    const paths = subjects
      .flatMap((subject) => pathsOf.get(subject) ?? (subject in merged.values ? subject : []))
      .filter((path) => !unused.has(path))
    for (const path of paths) {
      tell(path, verdict, reason)
      if (verdict !== 'doubtful') unused.set(path, verdict)
    }
    if (verdict === 'inert' || verdict === 'doubtful') continue
    const isKept = (path: string) => edition.keepsUnused(row) && !['dataset', 'recipe'].includes(merged.origins[path])
    const set = paths.filter((path) => path in merged.given && !isKept(path) && merged.given[path] !== defaultIn(run, path))
    if (set.length === 0) continue
    for (const path of set) dropped.add(path)
    merged = mergeWithout(dropped)
    run = judgedOf(merged, options)
  }
  for (const path of Object.keys(chosen).filter((path) => settingAt.has(path) && !(path in merged.values) && !unused.has(path))) {
    tell(path, 'inapplicable', whyForeign(run, path))
    unused.set(path, 'inapplicable')
  }

  // A wrong value makes others look unused, so each kind of mistake is only told if there is none of the kinds before it.
  const wrong = [...unknownIn(chosen), ...(isLenient ? merged.issues : malformed)]
  const issues = wrong.length > 0 ? wrong : refusals.length > 0 ? refusals : refusedIn(run, merged.values)
  return { ...merged, issues, notes, unused, conflicts: [...issues, ...idle] }
}

const pathsOf = new Map(
  [...fieldsByName.keys()].map((name) => [name, [...settingAt.keys()].filter((path) => settingAt.get(path) === name)]),
)

/** The hyperparameters of a run's choice for a setting. */
const partsIn = (run: RunConfig, name: string) => fieldsByName.get(name)?.variants?.get(run[name as 'algorithm'].id) ?? []

function defaultIn(run: RunConfig, path: string): unknown {
  const name = settingAt.get(path) ?? path
  if (path === 'algorithm.localSteps' && hasClients(run)) return 1
  return [fieldsByName.get(name), ...partsIn(run, name)].find((field) => field?.path === path)?.initial
}

function offValueOf(path: string): unknown {
  const field = fieldsByName.get(settingAt.get(path) ?? '')
  return field?.path === path ? (settings[field.key].off ?? [0, false, 'none'].find((off) => off === field.initial)) : undefined
}

/** For a hyperparameter of another algorithm, compressor or optimizer. */
function whyForeign(run: Judged, path: string): string {
  const name = settingAt.get(path) ?? path
  if (name === 'privacy') return `differential privacy is off; add ${run.name('differentialPrivacy')}`
  const own = partsIn(run, name).map((part) => run.name(part.path))
  const inRule = name === 'algorithm' && 'rule' in run.algorithm ? ', whose lines set its numbers' : ''
  return `${run.named(`${name}.id`)} has no such hyperparameter; it has ${own.join(', ') || 'none'}${inRule}`
}

/** Finding a similar name takes time, and there may be very many. */
const MAX_UNKNOWN = 10

function unknownIn({ recipe = 'usual', ...chosen }: Values): ConfigIssue[] {
  const unknown = Object.keys(chosen).filter((path) => !isChoosable(path))
  const issues = unknown
    .slice(0, MAX_UNKNOWN)
    .map((path) => ({ field: shortened(path), message: `unknown field${didYouMean(path, choosableNames)}` }))
  const names = recipeNames.map((name) => standardValue('recipe', name))
  return recipeNames.some((name) => name === recipe) ? issues : [issueAt('recipe', recipe, allowedNames(recipe, names)), ...issues]
}

/** Each setting is refused for its first reason. */
function refusedIn(run: Judged, values: Values): ConfigIssue[] {
  const reasons = new Map((run.definition.wrong?.(run.algorithm) ?? []).map(({ field, message }) => [field, message]))
  for (const { subjects, why } of constraints.filter(({ verdict }) => verdict === 'refused')) {
    const path = pathOfName(subjects[0])
    const reason = !reasons.has(path) && why(run)
    if (reason) reasons.set(path, reason)
  }
  return [...reasons].map(([path, reason]) => issueAt(path, values[path], reason))
}
