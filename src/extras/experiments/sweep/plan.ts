/* Turns the file of a sweep into the rows of its table, each with the runs that it needs. */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import {
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  type CorrectedDefault,
  correctedDefaults,
  findAlgorithm,
  identityOf,
  isImported,
  isKept,
  isPrivacySwitch,
  partnersOf,
  type Resolved,
  type ResolveOptions,
  type RunConfig,
  resolve,
  textsOf,
  tryResolve,
  valuesWhere,
} from '../../../engine/index.ts'
import { chosenIn, type Draft, draftOf, issueText, without } from '../../../library/index.ts'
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
}

export interface Choice {
  tuned: Settings
  trial: PlannedRun
  /** a run for each seed */
  runs: PlannedRun[]
  /** Workers that never exchange are judged by their own models, because the average of these says little. */
  score?: 'mean'
  /** At an edge of the grid: the same choice with the next learning rate, which is planned only when it is needed. */
  beyond?(): Choice | null
}

export interface SweepPlan {
  /** warnings about some of its runs */
  notes?: string[]
  name: string
  rows: PlannedRow[]
  /** the version whose defaults apply to everything that the file leaves out */
  defaults: number
  /** what the file leaves out although the default has changed since that version, or since the first one if it is today's */
  corrected: CorrectedDefault[]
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
  { name, base, axes, tune, data, ...file }: SweepFile,
  defaults = file.defaults ?? CONFIG_VERSION,
  maxRuns = MAX_RUNS,
): SweepPlan {
  const isSeed = ({ options }: Axis) => options.every(({ draft }) => Object.keys(draft).join() === 'seed')
  const seeds = axes.filter(isSeed).flatMap(({ options }) => options)
  const others = axes.filter((axis) => !isSeed(axis))
  const sizeOf = (some: Axis[]) => some.reduce((product, { options }) => product * options.length, 1)
  const count = (sizeOf(others) + file.controls.length) * sizeOf(tune) * Math.max(1, seeds.length)
  if (count > maxRuns) throw new ConfigError([{ field: name, message: `these are ${count} runs; at most ${maxRuns} are allowed` }])

  const complaints = new Complaints(name)
  const corrected = new Map<string, CorrectedDefault>()
  const since = defaults === CONFIG_VERSION ? 1 : defaults
  const used = new Set<string>()
  const notes = new Set<string>()
  const found = file.imported ? { ...data?.options.found, ...file.imported.found } : data?.options.found
  const options: ResolveOptions = { ...data?.options, found, version: defaults, frontEnd: 'sweep', isSimulated: true }
  const baseline = denseBaseline([...base, ...axes.flatMap(({ options }) => options)])
  const rows = new Map<string, PlannedRow>()
  /** Combines entries to a run; null if its configuration is invalid. */
  const planned = (entries: SweepEntry[], extra: Draft = {}): PlannedRun | null => {
    const given = 'steps' in extra ? without(draftIn(entries), 'epochs') : draftIn(entries)
    const resolved = complaints.check(entries, { ...baseline, ...given, ...extra }, options)
    if (!resolved) return null
    const { config } = resolved
    // Trials and controls differ from the runs only in what the lab itself has chosen.
    if (!Number(extra.heldOutImages) && !entries.some(({ control }) => control))
      for (const text of [...textsOf(resolved.notes), ...((isImported(config) && file.imported?.notesFor(config)) || [])]) notes.add(text)
    const ofRule = ruleSettings(config)
    // Among rows with fewer bits, that of an uncompressed run is named by its 32.
    const isDense = (path: string) =>
      path === 'valueBits' && defaults > 6 && resolved.chosen.valueBits === 32 && !('compressUpdates' in baseline)
    const isActive = (path: string) =>
      isKept(resolved, path) || isDense(path) || path in ofRule || path === 'recipe' || isPrivacySwitch(path)
    for (const path of Object.keys(draftIn(entries)).filter(isActive)) used.add(path)
    const control = entries.find((entry) => entry.control)?.control
    const varied = Object.keys(draftIn(entries.slice(base.length).filter((entry) => !entry.control))).filter(isActive)
    const settings = withFileNames(settingsAt(resolved, varied), entries)
    return { key: (data?.keyOf ?? keyOf)(config), config, settings: { ...(control && { control }), ...settings } }
  }

  // A sweep that an earlier release may have begun tunes as that did.
  const isNew = defaults > 6 || file.trialLength !== undefined
  const choiceOf = (row: PlannedRun, entries: SweepEntry[]): Choice | null => {
    const evaluated: Draft = tune.length > 0 ? { heldOutImages: '0' } : {}
    const runs = (seeds.length > 0 ? seeds.map((seed) => [seed]) : [[]]).map((seed) => planned([...entries, ...seed], evaluated))
    const length = runs[0] && file.trialLength && shortened(runs[0].config, file.trialLength)
    const trial = planned([...entries, ...seeds.slice(0, 1)], tune.length > 0 ? { heldOutImages: heldOutOf(row.config), ...length } : {})
    if (!trial || !runs.every((run) => run !== null)) return null
    // A trial belongs to its row even if that is named by its length.
    const { settings } = length ? runs[0] : trial
    const tuned = Object.fromEntries(Object.entries(settings).filter(([path]) => path !== 'seed' && !(path in row.settings)))
    const areApart = trial.config.workers > 1 && partnersOf(trial.config) === 'nobody'
    return { tuned, trial: { ...trial, settings }, runs, ...(isNew && areApart && { score: 'mean' }) }
  }

  /** A control changes the run of `base`, with the first value of each axis that this leaves open. */
  const controlled = file.controls.flatMap(({ id, place }) => {
    const open = others.map(({ options }) => options[0]).filter(({ draft }) => Object.keys(draft).every((path) => !(path in draftIn(base))))
    const plain = planned([...base, ...open])
    return plain ? [[{ place, control: id, draft: { ...draftIn(open), ...controls[id](plain.config) } }]] : []
  })
  const rowKeys = new Set<string>()
  for (const combination of [...product(others), ...controlled]) {
    const own = [...base, ...combination]
    const row = planned(own)
    // Combinations that only differ in settings that the algorithm does not use are the same run.
    if (!row || rows.has(JSON.stringify(row.settings)) || (row.settings.control && rowKeys.has(row.key))) continue
    rowKeys.add(row.key)
    const choices = new Map<string, { choice: Choice; entries: SweepEntry[] }>()
    for (const values of product(tune)) {
      const entries = [...own, ...values]
      const choice = choiceOf(row, entries)
      if (!choice || choices.has(choice.trial.key)) continue
      const inVersion = (version: number) =>
        tryResolve(chosenIn(withRuleNumbers({ ...baseline, ...draftIn(entries) })), { ...options, version })
      if (choices.size === 0 && !data && !('recipe' in draftIn(entries)))
        for (const one of correctedDefaults(inVersion(since), inVersion(CONFIG_VERSION))) corrected.set(one.path, one)
      choices.set(choice.trial.key, { choice, entries })
    }
    const grid = [...choices.values()].map(({ choice }) => choice)
    const rates = [...new Set(grid.map(({ tuned }) => Number(tuned.learningRate)))].sort((a, b) => a - b)
    const growing = [...choices.values()].map(({ choice, entries }) =>
      growingBeyond(choice, rates, (rate) => choiceOf(row, [...entries, { place: name, draft: { learningRate: String(rate) } }])),
    )
    rows.set(JSON.stringify(row.settings), { settings: row.settings, choices: isNew ? growing : grid })
  }
  complaints.end()
  refuseIdle([...axes, ...tune], base, used)
  return { name, rows: [...rows.values()], defaults, corrected: [...corrected.values()], notes: [...notes] }
}

/** A compressor that a sweep names for algorithms such as GMC is not meant for their dense baselines, and neither are its bits. */
function denseBaseline(entries: readonly SweepEntry[]): Draft {
  const hasOwn = entries.some(({ draft }) => findAlgorithm(String(draft['algorithm.id']))?.compressors)
  const named = Object.keys(draftIn(entries)).map((path) => path.split('.')[0])
  return hasOwn && named.includes('compressor') && !named.includes('recipe') ? { compressUpdates: false } : {}
}

const draftIn = (entries: readonly SweepEntry[]): Draft => Object.assign({}, ...entries.map((entry) => entry.draft))

/** The keys of all runs in the plan's grids. */
export const keysIn = ({ rows }: SweepPlan): string[] =>
  rows.flatMap(({ choices }) => choices.flatMap(({ trial, runs }) => [trial.key, ...runs.map(({ key }) => key)]))

/** The length of a trial, in place of that of its run. */
function shortened({ steps, rounds }: RunConfig, share: number): Draft {
  return { [rounds > 0 ? 'rounds' : 'steps']: String(Math.ceil(share * steps)) }
}

/**
 * A run's key, which does not depend on how the run was written.
 * @param ofRows a hash of the rows of people's own tables
 */
export function keyOf(config: RunConfig, ofRows?: string): string {
  return bytesToHex(sha256(utf8ToBytes(sortedJson(identityOf(config, ofRows))))).slice(0, 32)
}

function sortedJson(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([name, part]) => `${JSON.stringify(name)}:${sortedJson(part)}`).join()}}`
}

const heldOutOf = ({ trainImages, heldOutImages }: RunConfig) => String(heldOutImages || Math.round(HELD_OUT_SHARE * trainImages))

/** The values of these fields, with numbers as numbers. `algorithm.id` becomes `algorithm`. */
function settingsAt({ config, values, chosen }: Resolved, varied: string[]): Settings {
  const paths = varied.map((path) => (isPrivacySwitch(path) ? 'privacy.id' : path))
  const draft = { ...draftOf(valuesWhere({ ...chosen, ...values }, (path) => paths.includes(path))), ...ruleSettings(config, paths) }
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
  return axes.reduce<SweepEntry[][]>((all, { options }) => all.flatMap((some) => options.map((option) => [...some, option])), [[]])
}

/** Collects errors in the configurations, once for each place in the file. */
class Complaints {
  private readonly issues = new Map<string, ConfigIssue>()

  constructor(private readonly sweep: string) {}

  /** Null if the settings are invalid. */
  check(entries: SweepEntry[], draft: Draft, options: ResolveOptions): Resolved | null {
    const placeOf = (field: string) =>
      entries
        .flatMap((entry) => [entry, ...(entry.inner ?? [])])
        .findLast((entry) => field in entry.draft || (field === 'privacy.id' && Object.keys(entry.draft).some(isPrivacySwitch)))?.place ??
      `${this.sweep}: ${field}`
    try {
      if ('steps' in draft && 'epochs' in draft)
        throw new ConfigError([{ field: 'epochs', message: `got ${draft.epochs}, but steps say already how long runs are` }])
      return resolve(chosenIn(withRuleNumbers(draft)), options)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      for (const { field, message } of error.issues) {
        const issue = { field: placeOf(field), message: issueText(field, message) }
        this.issues.set(JSON.stringify(issue), issue)
      }
      return null
    }
  }

  end(): void {
    if (this.issues.size > 0) throw new ConfigError([...this.issues.values()].slice(0, MAX_ISSUES))
  }
}

/** Refuses settings that no run uses, because they must be a mistake. In `base`, only hyperparameters are checked. */
function refuseIdle(axes: Axis[], base: SweepEntry[], used: ReadonlySet<string>): void {
  const isHyperparameter = (path: string) => path.includes('.') && !path.endsWith('.id')
  const entries = [...axes.flatMap(({ options }) => options), ...base.filter(({ draft }) => Object.keys(draft).every(isHyperparameter))]
  const issues = entries.flatMap(({ place, draft }) =>
    Object.keys(draft)
      .filter((path) => !used.has(path))
      .map((path) => ({ field: place, message: `got ${draft[path]}, but no algorithm of the sweep has a use for ${path}` })),
  )
  if (issues.length > 0) throw new ConfigError(issues.slice(0, MAX_ISSUES))
}
