/*
 * The one way from what somebody has chosen to the configuration of a run. Front ends only parse
 * their syntax, and show the notes.
 *
 *     const { config, origins, notes } = resolve({ recipe: 'cifar10-resnet20', algorithm: 'd-sum' })
 *     origins.learningRate   // 'model'
 */

import { findAlgorithm } from '../algorithms/index.ts'
import { GROUP_SIZE } from '../data/partition.ts'
import { chosenOf, type Values, valuesWhere, writtenName } from './chosen.ts'
import { judge } from './constraints/index.ts'
import type { Verdict } from './constraints/row.ts'
import { ConfigError } from './errors.ts'
import { needsBalancedGroups } from './fields/data.ts'
import { type RunConfig, settingAt } from './fields/index.ts'
import { stepsOf } from './fields/training.ts'
import {
  type DataFacts,
  derivedFrom,
  type Layer,
  type Merged,
  merge,
  type Stage,
  type StageInput,
  scriptDefaults,
  withDerived,
} from './layers.ts'
import { dataRecipe, ownImages, textOptimizer } from './recipes/data.ts'
import { modelRecipe } from './recipes/model.ts'
import { namedChoices, namedEvaluations, namedTuning } from './recipes/named.ts'
import { ownTrainImages, ownWorkers } from './recipes/own-files.ts'
import { forStragglers, forWorkers } from './recipes/workers.ts'
import { isPrivacySwitch } from './versions/aliases.ts'
import { behaviorOf } from './versions/behavior.ts'
import {
  CONFIG_VERSION,
  editionOf,
  fixedBy,
  freezesBatchNorm,
  isComplete,
} from './versions/versions.ts'

export interface ResolveOptions {
  /** the version of the settings whose defaults apply; default: today's */
  version?: number
  /** the same for recipes, if it is another one */
  versionOfRecipes?: number
  /** what is known of the user's own data */
  data?: DataFacts
  /** settings that follow from the user's files, and hold even beside `file` or a recipe */
  found?: Values
  /** the settings of a file, which the choices change */
  file?: Resolved
  /**
   * Decides how strict constraints are (constraints/row.ts). `form` is also for links, and
   * `internal` changes no value that it gets. Default: `program`.
   */
  frontEnd?: 'flags' | 'sweep' | 'form' | 'file' | 'program' | 'internal'
  isSimulated?: boolean
  /** how notes and errors spell a setting; default: as programs write it */
  nameOf?(path: string): string
}

export interface Note {
  field: string
  /** a sentence that names the setting */
  text: string
}

export interface Resolved extends Omit<Merged, 'given'> {
  chosen: Values
  version: number
  notes: Note[]
  /** the paths of settings that this run has no use for */
  unused: ReadonlyMap<string, Verdict>
}

/** @throws ConfigError, which names each wrong field, its value and what is allowed */
export function resolve(written: unknown, options?: ResolveOptions): Resolved {
  const resolved = tryResolve(chosenOf(written), options)
  if (resolved.issues.length > 0) throw new ConfigError(resolved.issues)
  return resolved
}

/**
 * Checks and completes a configuration that the lab has made itself, or another tab.
 * @throws ConfigError
 */
export const parseRunConfig = (input: unknown): RunConfig =>
  resolve(input, { frontEnd: 'internal' }).config

export const textsOf = (notes: readonly Note[]): string[] => notes.map(({ text }) => text)

/**
 * Like `resolve`, but it returns the issues. With any, the configuration is only good for display.
 */
export function tryResolve(chosen: Values, options: ResolveOptions = {}): Resolved {
  const { nameOf = writtenName, file } = options
  let best = attempt(chosen, options, [])
  const withdrawn: string[] = []
  const notes: Note[] = []
  // Protection is in the lowest layer, so it is the last to give way.
  for (const { optional, values } of best.layers.toReversed()) {
    if (!optional || best.conflicts.length === 0) continue
    const other = attempt(chosen, options, [...withdrawn, optional])
    const solved =
      best.conflicts.find(
        ({ field }) => !other.conflicts.some((conflict) => conflict.field === field),
      ) ?? best.conflicts[0]
    if (
      (other.issues.length - best.issues.length ||
        other.conflicts.length - best.conflicts.length) >= 0
    )
      continue
    withdrawn.push(optional)
    notes.push({
      field: Object.keys(values)[0],
      text: `${optional} (${nameOf(solved.field)}: ${solved.message}).`,
    })
    best = other
  }
  notes.push(...best.notes)
  if (best.issues.length === 0)
    notes.push(...best.layers.flatMap(({ warnings }) => warnings?.(best.config) ?? []))
  const { layers, conflicts, given, ...resolved } = best
  if (!file) return { ...resolved, notes }
  const stillHolds = ({ field }: Note) =>
    field === 'version' ||
    best.unused.has(field) ||
    (!(field in chosen) && best.values[field] !== file.chosen[field])
  const ofFile = file.notes.filter(
    (note) => stillHolds(note) && !notes.some(({ field }) => field === note.field),
  )
  const origins = Object.entries(best.origins).map(([path, origin]) => [
    path,
    origin === 'file' ? file.origins[path] : origin,
  ])
  return { ...resolved, origins: Object.fromEntries(origins), notes: [...ofFile, ...notes] }
}

/** Resolves without some optional layers. */
function attempt(typed: Values, options: ResolveOptions, withdrawn: readonly string[]) {
  const { file } = options
  // A file that leaves settings open is a part of the choices, so that the rest follows both.
  const isOpen = file && editionOf(file).followsChoices && !isComplete(file.chosen)
  const { version = isOpen ? file.version : CONFIG_VERSION } = options
  const edition = editionOf({ ...options, version })
  const isReplaced = (path: string) =>
    (isPrivacySwitch(path) && 'privacy.id' in typed) || (path === 'epochs' && 'steps' in typed)
  const chosen = isOpen
    ? { ...valuesWhere(file.chosen, (path) => !isReplaced(path)), ...typed }
    : typed
  const given: Layer[] = [
    { origin: 'file', values: file && !isOpen ? fixedBy(file) : {} },
    { origin: 'dataset', above: 'recipe', values: options.found ?? {} },
    { origin: 'user', values: chosen },
  ]
  const input = {
    ...options,
    ...(isOpen && { file: undefined, frontEnd: 'file' as const }),
    chosen,
    edition,
  }
  const judged = judge((dropped) => withRecipes(given, input, { dropped, withdrawn }), {
    ...options,
    chosen,
    typed,
    edition,
  })
  const { config, values, origins } = judged
  const derived = { ...derivedFrom(config), steps: stepsOf(config) }
  for (const [path, value] of Object.entries(derived))
    if (value !== (values[path] ?? 'scratch')) origins[path] = 'implied'
  if (config.epochs > 0 || config.rounds > 0) origins.steps = 'implied'
  return {
    ...judged,
    config: withDerived(config, derived),
    values: { ...values, ...derived } as Merged['values'],
    chosen,
    version,
  }
}

/**
 * Adds the layers of all recipes to those given, and merges them. `dropped` are settings, and
 * `withdrawn` optional layers, that are left out.
 */
function withRecipes(
  given: readonly Layer[],
  input: Omit<StageInput, 'run' | 'given' | 'suggested'>,
  { dropped, withdrawn }: { dropped: ReadonlySet<string>; withdrawn: readonly string[] },
): Merged & { layers: Layer[] } {
  const layers = [...given]
  let merged = merge(layers, dropped)
  const suggested = () => merge(layers.slice(given.length)).config
  for (const stage of stages) {
    const added = stage({ ...input, run: merged.config, given: merged.given, suggested })
    const kept = added.filter(
      (layer): layer is Layer =>
        Boolean(layer) && !withdrawn.includes((layer as Layer).optional ?? ''),
    )
    layers.push(...kept)
    if (kept.length > 0) merged = merge(layers, dropped)
  }
  return { ...merged, layers }
}

/**
 * Each sees what those before it have decided. That is not the order of their layers: the model's
 * recipe depends on a named one, which wins over it.
 */
const stages: readonly Stage[] = [
  namedChoices,
  ownWorkers,
  dataRecipe,
  textOptimizer,
  namedTuning,
  implied,
  modelRecipe,
  ownImages,
  forWorkers,
  forStragglers,
  ownTrainImages,
  namedEvaluations,
  localTests,
  defaultsOfVersion,
  newerSwitches,
  warnOfUnequalGroups,
]

/** Where a recipe saves time on the tests of local models, they still cover the whole test set. */
function localTests({ edition, run, chosen }: StageInput): ReturnType<Stage> {
  const isLimitedByRecipe =
    !('ownModelTests' in chosen) && (run.ownModelTests > 0 || run.quickEvaluations)
  return [
    edition.splitsLocalTests &&
      isLimitedByRecipe && { origin: 'dataset', values: { splitLocalTests: true } },
  ]
}

function defaultsOfVersion({ edition, run, chosen, frontEnd, file }: StageInput): Layer[] {
  const isScript = !file && (frontEnd === 'flags' || frontEnd === 'sweep')
  const values = { ...(isScript && scriptDefaults), ...edition.defaults(run, chosen) }
  return [{ origin: 'version', values }]
}

/**
 * A version switch is raised only where it makes a difference, so that other runs keep their
 * identity, and open in earlier releases.
 */
function newerSwitches({ edition, run, chosen }: StageInput): ReturnType<Stage> {
  if (isComplete(chosen)) return []
  return [
    edition.foldsBatchNorm &&
      freezesBatchNorm(run) && { origin: 'model', values: { trainerVersion: 8 } },
    edition.balancesGroups &&
      needsBalancedGroups(run) && { origin: 'dataset', values: { drawVersion: 6 } },
  ]
}

/** A complete configuration keeps its draw, also if somebody has raised its number of workers. */
function warnOfUnequalGroups({
  chosen,
  file,
  nameOf = writtenName,
}: StageInput): ReturnType<Stage> {
  const warnings = (run: RunConfig): Note[] => {
    if (behaviorOf(run).balancesGroups || !needsBalancedGroups(run) || run.clients > 0) return []
    const name = nameOf('drawVersion')
    const text = `${name} ${run.drawVersion}: the last Dirichlet group has only ${run.workers % GROUP_SIZE} of ${run.workers} workers, whose shards are closer to IID than the others. ${name} 6 balances the groups.`
    return [{ field: 'drawVersion', text }]
  }
  return [(isComplete(chosen) || file !== undefined) && { origin: 'version', values: {}, warnings }]
}

/** Steps replace the epochs of a recipe or file, and fewer bits ask for compression. */
function implied({ run, chosen, edition }: StageInput): ReturnType<Stage> {
  const asksForBits =
    edition.followsChoices &&
    Number(chosen.valueBits) < 32 &&
    !('compressUpdates' in chosen) &&
    !run.compressUpdates
  const hasSelector = Object.keys(chosen).some((path) => settingAt.get(path) === 'compressor')
  const values = { compressUpdates: true, ...(!hasSelector && { 'compressor.id': 'identity' }) }
  return [
    'steps' in chosen &&
      !('epochs' in chosen) &&
      run.epochs > 0 && { origin: 'implied', values: { epochs: 0 } },
    asksForBits &&
      findAlgorithm(run.algorithm)?.compressible && {
        origin: 'implied',
        values,
        optional: 'Updates are not compressed',
      },
  ]
}

/** Whether a run has a setting, and keeps its value. */
export const isKept = ({ values, unused }: Resolved, path: string): boolean =>
  path in values && (unused.get(path) ?? 'inert') === 'inert'
