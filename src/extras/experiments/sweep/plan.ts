/* Turns the file of a sweep into the rows of its table, each with the runs that it needs. */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import {
  type ChangedDefault,
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  filterValues,
  findAlgorithm,
  findPartnerKind,
  getFrontEndBehavior,
  getRunIdentity,
  isImported,
  isPrivacySwitch,
  isSettingKept,
  listChangedDefaults,
  listNoteTexts,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  resolveConfig,
  tryResolveConfig,
} from '../../../engine/index.ts'
import {
  type Draft,
  formatFieldIssue,
  parseDraftChoices,
  removeDraftFields,
  toDraft,
} from '../../../library/index.ts'
import { controls } from './controls.ts'
import { growingBeyond } from './growing-grid.ts'
import { ruleSettings, withRuleNumbers } from './rule-numbers.ts'
import type { Axis, SweepEntry, SweepFile } from './sweep-file.ts'

/** The settings in which runs of a sweep differ: `{ algorithm: 'd-sum', alpha: 0.1 }` */
export type Settings = Record<string, string | number | boolean>

export interface PlannedRun {
  /** a hash of the configuration */
  key: string
  config: RunConfig
  settings: Settings
}

/** A row of the table: one combination of all axes except the seed. */
export interface PlannedRow {
  settings: Settings
  /** If there are several, the one whose trial is best on held-out images is used. */
  choices: Choice[]
  /** With it, the best trial is the one that first reaches this loss. */
  targetLoss?: number
}

export interface Choice {
  tuned: Settings
  trial: PlannedRun
  /** a run for each seed */
  runs: PlannedRun[]
  /**
   * Workers that never exchange are judged by their local models, because the average of these says
   * little.
   */
  score?: 'mean'
  /**
   * At an edge of the grid: the same choice with the next learning rate, which is planned only when
   * it is needed.
   */
  beyond?(): Choice | null
}

export interface SweepPlan {
  /** warnings about some of its runs */
  notes?: string[]
  name: string
  rows: PlannedRow[]
  /** the version whose defaults apply to everything that the file leaves out */
  defaults: number
  /**
   * what the file leaves out although the default has changed since that version, or since the
   * first one if it is today's
   */
  corrected: ChangedDefault[]
}

const MAX_RUNS = 20_000
const MAX_ISSUES = 10
/** Share of the training images that is held out for tuning, unless the file gives a number. */
const HELD_OUT_SHARE = 0.1

/**
 * Plans all runs of a sweep.
 * @param defaults the version whose defaults apply to everything that the file leaves out
 * @throws ConfigError naming the places in the file, their values and what is allowed
 */
export function planOfSweep(
  file: SweepFile,
  defaults = file.defaults ?? CONFIG_VERSION,
  maxRuns = MAX_RUNS,
): SweepPlan {
  const { name, base, axes, tune } = file
  const isSeed = ({ options }: Axis) =>
    options.every(({ draft }) => Object.keys(draft).join() === 'seed')
  const seeds = axes.filter(isSeed).flatMap(({ options }) => options)
  const others = axes.filter((axis) => !isSeed(axis))
  const sizeOf = (some: Axis[]) =>
    some.reduce((product, { options }) => product * options.length, 1)
  const count = (sizeOf(others) + file.controls.length) * sizeOf(tune) * Math.max(1, seeds.length)
  if (count > maxRuns)
    throw new ConfigError([
      { field: name, message: `these are ${count} runs; at most ${maxRuns} are allowed` },
    ])

  const planner = new Planner(file, defaults, seeds)
  const rows = new Map<string, PlannedRow>()
  const keys = new Set<string>()
  for (const combination of [...product(others), ...planner.controls(others)]) {
    const entries = [...base, ...combination]
    const row = planner.run(entries)
    // Combinations that only differ in settings that the algorithm does not use are the same run.
    if (
      !row ||
      rows.has(JSON.stringify(row.settings)) ||
      (row.settings.control && keys.has(row.key))
    )
      continue
    keys.add(row.key)
    rows.set(JSON.stringify(row.settings), {
      settings: row.settings,
      choices: planner.choices(row, entries),
    })
  }
  planner.complaints.end()
  refuseIdle([...axes, ...tune], base, planner.used)
  return {
    name,
    rows: [...rows.values()],
    defaults,
    corrected: [...planner.corrected.values()],
    notes: [...planner.notes],
  }
}

/** Makes runs of a file's entries, and collects what is to be said about all of them. */
class Planner {
  readonly complaints: Complaints
  readonly notes = new Set<string>()
  readonly corrected = new Map<string, ChangedDefault>()
  /** the settings that some run has a use for */
  readonly used = new Set<string>()
  private readonly options: ResolveOptions
  private readonly baseline: Draft
  /** A sweep that an earlier release may have begun tunes as that did. */
  private readonly growsGrids: boolean

  constructor(
    private readonly file: SweepFile,
    private readonly defaults: number,
    private readonly seeds: readonly SweepEntry[],
  ) {
    const { name, base, axes, data, imported } = file
    const found = imported ? { ...data?.options.found, ...imported.found } : data?.options.found
    this.complaints = new Complaints(name)
    this.options = {
      ...data?.options,
      found,
      version: defaults,
      frontEnd: 'sweep',
      isSimulated: true,
    }
    this.baseline = denseBaseline([...base, ...axes.flatMap(({ options }) => options)])
    this.growsGrids = getFrontEndBehavior(defaults).growsGrids || file.trialLength !== undefined
  }

  /**
   * Combines entries to a run; null if its configuration is invalid.
   * @param extra what the lab itself chooses
   */
  run(entries: SweepEntry[], extra: Draft = {}): PlannedRun | null {
    const { base, data, imported } = this.file
    const given =
      'steps' in extra ? removeDraftFields(draftIn(entries), 'epochs') : draftIn(entries)
    const resolved = this.complaints.check(
      entries,
      { ...this.baseline, ...given, ...extra },
      this.options,
    )
    if (!resolved) return null
    const { config } = resolved
    const control = entries.find((entry) => entry.control)?.control
    // Trials and controls differ from the runs only in what the lab itself has chosen.
    if (!Number(extra.heldOutImages) && !control)
      for (const text of [
        ...listNoteTexts(resolved.notes),
        ...((isImported(config) && imported?.notesFor(config)) || []),
      ])
        this.notes.add(text)
    for (const path of this.activeIn(resolved, entries)) this.used.add(path)
    const varied = this.activeIn(
      resolved,
      entries.slice(base.length).filter((entry) => !entry.control),
    )
    const settings = withFileNames(settingsAt(resolved, varied), entries)
    return {
      key: (data?.keyOf ?? keyOf)(config),
      config,
      settings: { ...(control && { control }), ...settings },
    }
  }

  /**
   * A control changes the run of `base`, with the first value of each axis that this leaves open.
   */
  controls(axes: readonly Axis[]): SweepEntry[][] {
    const { base } = this.file
    const open = axes
      .map(({ options }) => options[0])
      .filter(({ draft }) => Object.keys(draft).every((path) => !(path in draftIn(base))))
    return this.file.controls.flatMap(({ id, place }) => {
      const plain = this.run([...base, ...open])
      return plain
        ? [[{ place, control: id, draft: { ...draftIn(open), ...controls[id](plain.config) } }]]
        : []
    })
  }

  /**
   * The grid of a row: one choice for each combination of the tuned values that gives another
   * trial.
   */
  choices(row: PlannedRun, own: SweepEntry[]): Choice[] {
    const grid = new Map<string, { choice: Choice; entries: SweepEntry[] }>()
    for (const values of product(this.file.tune)) {
      const entries = [...own, ...values]
      const choice = this.choice(row, entries)
      if (!choice || grid.has(choice.trial.key)) continue
      if (grid.size === 0) this.findCorrected(entries)
      grid.set(choice.trial.key, { choice, entries })
    }
    const rates = [
      ...new Set([...grid.values()].map(({ choice }) => Number(choice.tuned.learningRate))),
    ].sort((a, b) => a - b)
    return [...grid.values()].map(({ choice, entries }) => {
      const withRate = (rate: number) =>
        this.choice(row, [
          ...entries,
          { place: this.file.name, draft: { learningRate: String(rate) } },
        ])
      return this.growsGrids ? growingBeyond(choice, rates, withRate) : choice
    })
  }

  private choice(row: PlannedRun, entries: SweepEntry[]): Choice | null {
    const { seeds } = this
    const { tune, trialLength } = this.file
    const evaluated: Draft = tune.length > 0 ? { heldOutImages: '0' } : {}
    const runs = (seeds.length > 0 ? seeds.map((seed) => [seed]) : [[]]).map((seed) =>
      this.run([...entries, ...seed], evaluated),
    )
    const length = runs[0] && trialLength && shortened(runs[0].config, trialLength)
    const trial = this.run(
      [...entries, ...seeds.slice(0, 1)],
      tune.length > 0 ? { heldOutImages: heldOutOf(row.config), ...length } : {},
    )
    if (!trial || !runs.every((run) => run !== null)) return null
    // A trial belongs to its row even if that is named by its length.
    const { settings } = length ? runs[0] : trial
    const tuned = Object.fromEntries(
      Object.entries(settings).filter(([path]) => path !== 'seed' && !(path in row.settings)),
    )
    const areApart = trial.config.workers > 1 && findPartnerKind(trial.config) === 'nobody'
    return {
      tuned,
      trial: { ...trial, settings },
      runs,
      ...(this.growsGrids && areApart && { score: 'mean' }),
    }
  }

  /** The settings of these entries that the run has a use for. */
  private activeIn(resolved: ResolvedSettings, entries: readonly SweepEntry[]): string[] {
    const ofRule = ruleSettings(resolved.config)
    const isDense =
      getFrontEndBehavior(this.defaults).namesDenseRows &&
      resolved.choices.valueBits === 32 &&
      !('compressUpdates' in this.baseline)
    return Object.keys(draftIn(entries)).filter(
      (path) =>
        isSettingKept(resolved, path) ||
        (isDense && path === 'valueBits') ||
        path in ofRule ||
        path === 'recipe' ||
        isPrivacySwitch(path),
    )
  }

  /** Notes what these entries leave out although its default has changed. */
  private findCorrected(entries: readonly SweepEntry[]): void {
    const draft = draftIn(entries)
    if (this.file.data || 'recipe' in draft) return
    const inVersion = (version: number) =>
      tryResolveConfig(parseDraftChoices(withRuleNumbers({ ...this.baseline, ...draft })), {
        ...this.options,
        version,
      })
    const since = this.defaults === CONFIG_VERSION ? 1 : this.defaults
    for (const one of listChangedDefaults(inVersion(since), inVersion(CONFIG_VERSION)))
      this.corrected.set(one.path, one)
  }
}

/**
 * A compressor that a sweep names for algorithms such as GMC is not meant for their dense
 * baselines, and neither are its bits.
 */
function denseBaseline(entries: readonly SweepEntry[]): Draft {
  const hasOwn = entries.some(
    ({ draft }) => findAlgorithm(String(draft['algorithm.id']))?.compressors,
  )
  const named = Object.keys(draftIn(entries)).map((path) => path.split('.')[0])
  return hasOwn && named.includes('compressor') && !named.includes('recipe')
    ? { compressUpdates: false }
    : {}
}

const draftIn = (entries: readonly SweepEntry[]): Draft =>
  Object.assign({}, ...entries.map((entry) => entry.draft))

/** The keys of all runs in the plan's grids. */
export const keysIn = ({ rows }: SweepPlan): string[] =>
  rows.flatMap(({ choices }) =>
    choices.flatMap(({ trial, runs }) => [trial.key, ...runs.map(({ key }) => key)]),
  )

/** The length of a trial, in place of that of its run. */
function shortened({ steps, rounds }: RunConfig, share: number): Draft {
  return { [rounds > 0 ? 'rounds' : 'steps']: String(Math.ceil(share * steps)) }
}

/**
 * A run's key, which does not depend on how the run was written.
 * @param ofRows a hash of the rows of people's own tables
 */
export function keyOf(config: RunConfig, ofRows?: string): string {
  return bytesToHex(sha256(utf8ToBytes(sortedJson(getRunIdentity(config, ofRows))))).slice(0, 32)
}

function sortedJson(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([name, part]) => `${JSON.stringify(name)}:${sortedJson(part)}`).join()}}`
}

const heldOutOf = ({ trainImages, heldOutImages }: RunConfig) =>
  String(heldOutImages || Math.round(HELD_OUT_SHARE * trainImages))

/** The values of these fields, with numbers as numbers. `algorithm.id` becomes `algorithm`. */
function settingsAt(
  { config, values, choices: chosen }: ResolvedSettings,
  varied: string[],
): Settings {
  const paths = varied.map((path) => (isPrivacySwitch(path) ? 'privacy.id' : path))
  const draft = {
    ...toDraft(filterValues({ ...chosen, ...values }, (path) => paths.includes(path))),
    ...ruleSettings(config, paths),
  }
  return Object.fromEntries(
    paths.map((path) => {
      const value = draft[path]
      const number = typeof value === 'string' && value !== '' ? Number(value) : Number.NaN
      return [path.replace(/\.id$/, ''), Number.isNaN(number) ? value : number]
    }),
  )
}

/** A row is called after the file that it has, and not after its content. */
function withFileNames(settings: Settings, entries: readonly SweepEntry[]): Settings {
  const named = { ...settings }
  for (const { draft, written } of entries) {
    if (!written || !Object.keys(draft).every((path) => settings[path] === draft[path])) continue
    for (const path of Object.keys(draft)) delete named[path]
    Object.assign(named, written)
  }
  return named
}

function product(axes: readonly Axis[]): SweepEntry[][] {
  return axes.reduce<SweepEntry[][]>(
    (all, { options }) => all.flatMap((some) => options.map((option) => [...some, option])),
    [[]],
  )
}

/** Collects errors in the configurations, once for each place in the file. */
class Complaints {
  private readonly issues = new Map<string, ConfigIssue>()

  constructor(private readonly sweep: string) {}

  /** Null if the settings are invalid. */
  check(entries: SweepEntry[], draft: Draft, options: ResolveOptions): ResolvedSettings | null {
    const placeOf = (field: string) =>
      entries
        .flatMap((entry) => [entry, ...(entry.inner ?? [])])
        .findLast(
          (entry) =>
            field in entry.draft ||
            (field === 'privacy.id' && Object.keys(entry.draft).some(isPrivacySwitch)),
        )?.place ?? `${this.sweep}: ${field}`
    try {
      if ('steps' in draft && 'epochs' in draft)
        throw new ConfigError([
          {
            field: 'epochs',
            message: `got ${draft.epochs}, but steps say already how long runs are`,
          },
        ])
      return resolveConfig(parseDraftChoices(withRuleNumbers(draft)), options)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      for (const { field, message } of error.issues) {
        const issue = { field: placeOf(field), message: formatFieldIssue(field, message) }
        this.issues.set(JSON.stringify(issue), issue)
      }
      return null
    }
  }

  end(): void {
    if (this.issues.size > 0) throw new ConfigError([...this.issues.values()].slice(0, MAX_ISSUES))
  }
}

/**
 * Refuses settings that no run uses, because they must be a mistake. In `base`, only
 * hyperparameters are checked.
 */
function refuseIdle(axes: Axis[], base: SweepEntry[], used: ReadonlySet<string>): void {
  const isHyperparameter = (path: string) => path.includes('.') && !path.endsWith('.id')
  const entries = [
    ...axes.flatMap(({ options }) => options),
    ...base.filter(({ draft }) => Object.keys(draft).every(isHyperparameter)),
  ]
  const issues = entries.flatMap(({ place, draft }) =>
    Object.keys(draft)
      .filter((path) => !used.has(path))
      .map((path) => ({
        field: place,
        message: `got ${draft[path]}, but no algorithm of the sweep has a use for ${path}`,
      })),
  )
  if (issues.length > 0) throw new ConfigError(issues.slice(0, MAX_ISSUES))
}
