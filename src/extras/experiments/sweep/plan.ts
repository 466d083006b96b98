/*
 * Turns a sweep file into the rows of its table, each with the runs that it needs (plan-types.ts).
 * An entry is the settings at one place in the file, and a draft is a set of settings as text. A
 * trial is a run on held-out images that tries one candidate of a tuned setting. A control is an
 * extra row without label skew, workers or communication.
 */

import {
  ConfigError,
  type ConfigIssue,
  countRunSteps,
  countStepsOfLongestPeriod,
  filterValues,
  findAlgorithm,
  findPartnerKind,
  isImported,
  isLengthSetting,
  isPersonalized,
  isPrivacySwitch,
  isSettingKept,
  lengthSettings,
  listNoteTexts,
  MAX_BATCH_SIZE,
  migrateSweepSettings,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  refuseTwoLengths,
  resolveConfig,
  toSettingName,
} from '../../../engine/index.ts'
import {
  type Draft,
  formatFieldIssue,
  implyOwnRule,
  parseDraftChoices,
  removeDraftFields,
  toDraft,
} from '../../../library/index.ts'
import { type ControlId, countGlobalBatch, deriveControl, getRole } from './controls.ts'
import { extendGrid } from './growing-grid.ts'
import { isOfVersion11, keepFormerShards, keepFormerTuning } from './migrate.ts'
import type { PlannedRow, PlannedRun, Settings, SweepPlan, TuningCandidate } from './plan-types.ts'
import { applyRuleNumbers, listRuleSettings } from './rule-numbers.ts'
import { computeRunKey } from './run-key.ts'
import type { Axis, SweepEntry, SweepFile } from './sweep-file.ts'
import { chooseCommonTestSets, describeUnequalTestSets } from './test-sets.ts'

const MAX_RUNS = 20_000
const MAX_ISSUES = 10
/** Share of the training images that is held out for tuning, unless the file gives a number. */
const HELD_OUT_SHARE = 0.1

/**
 * Plans all runs of a sweep.
 * @throws ConfigError naming the places in the file, their values and what is allowed
 */
export function planSweep(file: SweepFile, maxRuns = MAX_RUNS): SweepPlan {
  const { name, axes, tune } = file
  const isSeedAxis = ({ options }: Axis) =>
    options.every(({ draft }) => Object.keys(draft).join() === 'seed')
  const seeds = axes.filter(isSeedAxis).flatMap(({ options }) => options)
  const otherAxes = axes.filter((axis) => !isSeedAxis(axis))
  const countCombinations = (someAxes: Axis[]) =>
    someAxes.reduce((product, { options }) => product * options.length, 1)
  const runCount =
    (countCombinations(otherAxes) + file.controls.length) *
    countCombinations(tune) *
    Math.max(1, seeds.length)
  if (runCount > maxRuns)
    throw new ConfigError([
      { field: name, message: `these are ${runCount} runs; at most ${maxRuns} are allowed` },
    ])

  const planRows = (testSets?: ReadonlyMap<string, Draft>) =>
    planAllRows(file, new Planner(file, seeds, testSets), otherAxes)
  const firstPlan = planRows()
  const testSets = chooseCommonTestSets(isOfVersion11(file) ? [] : listResultConfigs(firstPlan))
  const plan = testSets.size > 0 ? planRows(testSets) : firstPlan
  const notes = [...plan.notes, ...describeUnequalTestSets(listResultConfigs(plan))]
  return keepFormerTuning({ ...plan, notes }, file)
}

const listResultConfigs = ({ rows }: SweepPlan): RunConfig[] =>
  rows.flatMap(({ candidates }) => candidates.map(({ runs }) => runs[0].config))

function planAllRows(file: SweepFile, planner: Planner, otherAxes: readonly Axis[]) {
  const { name, base, axes, tune } = file
  const rows = new Map<string, PlannedRow>()
  const runKeys = new Set<string>()
  for (const combination of [...listCombinations(otherAxes), ...planner.planControls(otherAxes)]) {
    const entries = [...base, ...combination]
    const rowRun = planner.planRun(entries)
    // Combinations that only differ in settings that the algorithm does not use are the same run.
    if (!rowRun || rows.has(JSON.stringify(rowRun.settings))) continue
    if (rowRun.settings.control && runKeys.has(rowRun.key)) continue
    if (rowRun.settings.name && runKeys.has(rowRun.key))
      throw new ConfigError([
        {
          field: combination[0].place,
          message: `${rowRun.settings.name} is the same run as an earlier row; give it other settings, or leave it out`,
        },
      ])
    runKeys.add(rowRun.key)
    rows.set(JSON.stringify(rowRun.settings), {
      settings: rowRun.settings,
      candidates: planner.planGrid(rowRun, entries),
    })
  }
  planner.issues.throwIfAny()
  refuseUnusedSettings([...axes, ...tune], base, planner.usedPaths)
  return { name, rows: [...rows.values()], notes: [...planner.notes] }
}

/** Turns combinations of entries into runs, and collects the errors and notes of all of them. */
class Planner {
  readonly issues: IssueCollector
  readonly notes = new Set<string>()
  /** The settings that apply to at least one run. */
  readonly usedPaths = new Set<string>()
  private readonly options: ResolveOptions
  private readonly denseBaselineSettings: Draft

  /** @param testSets by data set, the test set of all runs that name none */
  constructor(
    private readonly file: SweepFile,
    private readonly seeds: readonly SweepEntry[],
    private readonly testSets?: ReadonlyMap<string, Draft>,
  ) {
    const { base, axes, data, imported } = file
    const detectedValues = imported
      ? { ...data?.options.detectedValues, ...imported.detectedValues }
      : data?.options.detectedValues
    this.issues = new IssueCollector(file)
    this.options = {
      ...data?.options,
      detectedValues,
      frontEnd: 'sweep',
      isSimulated: true,
    }
    this.denseBaselineSettings = keepBaselinesDense([
      ...base,
      ...axes.flatMap(({ options }) => options),
    ])
  }

  /**
   * Combines entries to a run; null if its configuration is invalid. The settings are first
   * resolved as the file has them, so that its errors and notes say nothing of what the planner
   * then changes.
   * @param tuning settings that the planner adds for `tune`, such as the length of a trial
   */
  planRun(entries: SweepEntry[], tuning: Draft = {}): PlannedRun | null {
    const { base, data, imported, tune } = this.file
    const { control, place = tune[0]?.place ?? this.file.name } =
      entries.find((entry) => entry.control) ?? {}
    // A control follows a row whose algorithm and communication are not tuned.
    const isTuningOfRow = (entry: SweepEntry) =>
      tune.some(({ options }) => options.includes(entry)) &&
      Object.keys(entry.draft).some((path) => getRole(path) !== 'training' || isOfAlgorithm(path))
    const rowEntries =
      control && control !== 'iid' ? entries.filter((entry) => !isTuningOfRow(entry)) : entries
    const row = this.resolve(rowEntries, this.mergeEntries(rowEntries))
    if (!row) return null
    const importNotes = (isImported(row.config) && imported?.listNotes(row.config)) || []
    for (const text of [...listNoteTexts(row.notes), ...importNotes]) this.notes.add(text)

    const rowDraft = { ...this.testSets?.get(row.config.dataset), ...this.mergeEntries(entries) }
    const draft = control ? this.planControlDraft(control, rowDraft, row.config) : rowDraft
    const purpose = control ? `the control ${control}` : 'tune'
    const isChanged = control || Object.keys(tuning).length > 0
    const resolved =
      isChanged || this.testSets
        ? this.resolve(entries, overrideDraft(draft, tuning), {
            place,
            purpose: isChanged ? purpose : 'the test set that all rows share',
          })
        : row
    if (!resolved) return null
    const { config } = resolved
    const name = entries.find(({ rowName }) => rowName)?.rowName
    for (const path of this.listActivePaths(resolved, entries)) this.usedPaths.add(path)
    const variedPaths = this.listActivePaths(
      resolved,
      entries.slice(base.length).filter((entry) => !entry.control && !entry.rowName),
    )
    const settings = withFileNames(pickSettings(resolved, variedPaths), entries)
    return {
      key: (data?.computeKey ?? computeRunKey)(config),
      config,
      settings: { ...(control && { control }), ...(name && { name }), ...settings },
    }
  }

  private mergeEntries(entries: readonly SweepEntry[]): Draft {
    return { ...this.denseBaselineSettings, ...implyOwnRule(mergeDrafts(entries)) }
  }

  private resolve(entries: SweepEntry[], draft: Draft, cause?: PlannedChange) {
    const resolved = this.issues.resolve(entries, draft, this.options, cause)
    const privateOptions = resolved && this.file.data?.addNoisyLayout(resolved.config, this.options)
    return privateOptions ? this.issues.resolve(entries, draft, privateOptions, cause) : resolved
  }

  private planControlDraft(id: ControlId, rowDraft: Draft, row: RunConfig): Draft {
    const draft = deriveControl(id, rowDraft, row)
    const globalBatch = countGlobalBatch(row)
    if (id === 'centralized' && globalBatch > MAX_BATCH_SIZE)
      this.notes.add(
        `The global batch size is ${globalBatch}, so the control centralized takes more steps with ${MAX_BATCH_SIZE}, the largest batch.`,
      )
    return isOfVersion11(this.file) ? keepFormerShards(id, draft, row) : draft
  }

  /**
   * Returns the entries of each control. A control changes the run of `base`, with the first value
   * of each axis that `base` does not set.
   */
  planControls(axes: readonly Axis[]): SweepEntry[][] {
    const { base } = this.file
    const firstOptions = axes
      .map(({ options }) => options[0])
      .filter(
        (entry) =>
          isRow(entry) || Object.keys(entry.draft).every((path) => !(path in mergeDrafts(base))),
      )
    const draft = mergeDrafts(firstOptions)
    const inner = firstOptions.flatMap((entry) => [entry, ...(entry.inner ?? [])])
    return this.file.controls.map(({ id, place }) => [{ place, control: id, draft, inner }])
  }

  /**
   * Returns the grid of a row: one candidate for each combination of tuned values that gives a
   * different trial.
   */
  planGrid(rowRun: PlannedRun, rowEntries: SweepEntry[]): TuningCandidate[] {
    const grid = new Map<string, { candidate: TuningCandidate; entries: SweepEntry[] }>()
    for (const tunedEntries of listCombinations(this.file.tune)) {
      const entries = [...rowEntries, ...tunedEntries]
      const candidate = this.planCandidate(rowRun, entries)
      if (!candidate || grid.has(candidate.trial.key)) continue
      grid.set(candidate.trial.key, { candidate, entries })
    }
    const learningRates = [
      ...new Set([...grid.values()].map(({ candidate }) => Number(candidate.tuned.learningRate))),
    ].sort((a, b) => a - b)
    return [...grid.values()].map(({ candidate, entries }) => {
      const planWithLearningRate = (rate: number) =>
        this.planCandidate(rowRun, [
          ...entries,
          { place: this.file.name, draft: { learningRate: String(rate) } },
        ])
      return extendGrid(candidate, learningRates, planWithLearningRate)
    })
  }

  private planCandidate(rowRun: PlannedRun, entries: SweepEntry[]): TuningCandidate | null {
    const { seeds } = this
    const { tune, trialLength } = this.file
    // A run that stops at a target needs its validation set, and so do the rows beside it.
    const commonTestSet = this.testSets?.get(rowRun.config.dataset)
    const needsWholeData =
      tune.length > 0 && !rowRun.config.stopAtTarget && !Number(commonTestSet?.heldOutImages)
    const runs = (seeds.length > 0 ? seeds.map((seed) => [seed]) : [[]]).map((seed) =>
      this.planRun([...entries, ...seed], needsWholeData ? { heldOutImages: '0' } : {}),
    )
    if (!runs.every((run) => run !== null)) return null
    const trialDraft = tune.length > 0 && toTrial(runs[0].config, rowRun.config, trialLength)
    const trial = trialDraft
      ? this.planRun([...entries, ...seeds.slice(0, 1)], trialDraft)
      : runs[0]
    if (!trial) return null
    // A trial takes the settings of the full run, so that it still matches a row that varies the
    // number of steps.
    const { settings } = runs[0]
    const tuned = Object.fromEntries(
      Object.entries(settings).filter(([path]) => path !== 'seed' && !(path in rowRun.settings)),
    )
    return { tuned, trial: { ...trial, settings }, runs, ...this.chooseScore(trial.config) }
  }

  private chooseScore(run: RunConfig): Pick<TuningCandidate, 'score'> {
    if (isPersonalized(run) && !isOfVersion11(this.file)) return { score: 'personalized' }
    return run.workers > 1 && findPartnerKind(run) === 'nobody' ? { score: 'mean' } : {}
  }

  /** Lists the settings of these entries that apply to the run. */
  private listActivePaths(resolved: ResolvedSettings, entries: readonly SweepEntry[]): string[] {
    const ruleDraft = listRuleSettings(resolved.config)
    const isDense =
      resolved.choices.valueBits === 32 && !('compressUpdates' in this.denseBaselineSettings)
    return Object.keys(mergeDrafts(entries)).filter(
      (path) =>
        isSettingKept(resolved, path) ||
        (isDense && path === 'valueBits') ||
        path in ruleDraft ||
        path === 'recipe' ||
        isPrivacySwitch(path),
    )
  }
}

/**
 * If a sweep names a compressor for algorithms such as GMC, the dense baselines beside them must
 * not get it. Returns the setting that prevents this.
 */
function keepBaselinesDense(entries: readonly SweepEntry[]): Draft {
  const hasCompressingAlgorithm = entries.some(
    ({ draft }) => findAlgorithm(String(draft['algorithm.id']))?.compressorCount,
  )
  // The compressor of a row is that row's alone.
  const sharedEntries = entries.filter((entry) => !isRow(entry))
  const namedSettings = Object.keys(mergeDrafts(sharedEntries)).map((path) => path.split('.')[0])
  return hasCompressingAlgorithm &&
    namedSettings.includes('compressor') &&
    !namedSettings.includes('recipe')
    ? { compressUpdates: false }
    : {}
}

const isOfAlgorithm = (path: string) => path.startsWith('algorithm.')

const isRow = ({ rowName }: SweepEntry) => rowName !== undefined

/** A row or a control may have its length in another unit than `base`. */
function mergeDrafts(entries: readonly SweepEntry[]): Draft {
  let merged: Draft = {}
  for (const entry of entries)
    merged =
      isRow(entry) || entry.control
        ? overrideDraft(merged, entry.draft)
        : { ...merged, ...entry.draft }
  return merged
}

const overrideDraft = (draft: Draft, overrides: Draft): Draft => ({
  ...(Object.keys(overrides).some(isLengthSetting)
    ? removeDraftFields(draft, ...lengthSettings)
    : draft),
  ...overrides,
})

/** The keys of all runs in the plan's grids. */
export const listPlanKeys = ({ rows }: SweepPlan): string[] =>
  rows.flatMap(({ candidates }) =>
    candidates.flatMap(({ trial, runs }) => [trial.key, ...runs.map(({ key }) => key)]),
  )

/**
 * Returns the settings that make a trial of a run: a validation set, and a share of its length that
 * still holds each of its periods, such as a round of local steps.
 */
function toTrial(run: RunConfig, row: RunConfig, share?: number): Draft {
  const heldOutImages = row.heldOutImages || Math.round(HELD_OUT_SHARE * row.trainImages)
  const trial = { ...run, heldOutImages }
  const steps = share ? Math.ceil(share * run.steps) : countRunSteps(trial)
  const minSteps = Math.min(run.steps, countStepsOfLongestPeriod(trial))
  const length = { [run.rounds > 0 ? 'rounds' : 'steps']: Math.max(steps, minSteps) }
  return toDraft({ heldOutImages, ...((share || steps < minSteps) && length) })
}

/** The values of these fields, with numbers as numbers. `algorithm.id` becomes `algorithm`. */
function pickSettings(
  { config, values, choices: userChoices }: ResolvedSettings,
  variedPaths: string[],
): Settings {
  const paths = variedPaths.map((path) => (isPrivacySwitch(path) ? 'privacy.id' : path))
  const draft = {
    ...toDraft(filterValues({ ...userChoices, ...values }, (path) => paths.includes(path))),
    ...listRuleSettings(config, paths),
  }
  return Object.fromEntries(
    paths.map((path) => {
      const value = draft[path]
      const number = typeof value === 'string' && value !== '' ? Number(value) : Number.NaN
      return [path.replace(/\.id$/, ''), Number.isNaN(number) ? value : number]
    }),
  )
}

/**
 * Replaces a setting that holds a file's content by the file's name, so that the row is named after
 * the file. An entry's `written` has the setting as the sweep file spells it.
 */
function withFileNames(settings: Settings, entries: readonly SweepEntry[]): Settings {
  const renamed = { ...settings }
  for (const { draft, written } of entries) {
    if (!written || !Object.keys(draft).every((path) => settings[path] === draft[path])) continue
    for (const path of Object.keys(draft)) delete renamed[path]
    Object.assign(renamed, written)
  }
  return renamed
}

function listCombinations(axes: readonly Axis[]): SweepEntry[][] {
  return axes.reduce<SweepEntry[][]>(
    (combinations, { options }) =>
      combinations.flatMap((combination) => options.map((option) => [...combination, option])),
    [[]],
  )
}

/** Why the planner has changed a run's settings, and the place in the file that asks for that. */
interface PlannedChange {
  place: string
  purpose: string
}

/** Collects errors in the configurations, once for each place in the file. */
class IssueCollector {
  private readonly issues = new Map<string, ConfigIssue>()

  constructor(private readonly file: SweepFile) {}

  /** Null if the settings are invalid. */
  resolve(
    entries: SweepEntry[],
    draft: Draft,
    options: ResolveOptions,
    cause?: PlannedChange,
  ): ResolvedSettings | null {
    const locateField = (field: string) =>
      entries
        .flatMap((entry) => [entry, ...(entry.inner ?? [])])
        .findLast(
          (entry) =>
            field in entry.draft ||
            (field === 'privacy.id' && Object.keys(entry.draft).some(isPrivacySwitch)),
        )?.place ?? `${this.file.name}: ${field}`
    try {
      refuseTwoLengths(draft)
      const choices = parseDraftChoices(applyRuleNumbers(draft))
      const { values, notes } = migrateSweepSettings(choices, this.file.version)
      const resolved = resolveConfig(values, options)
      return { ...resolved, notes: [...notes, ...resolved.notes] }
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      for (const { field, message } of error.issues) {
        const text = formatFieldIssue(field, message)
        const issue = cause
          ? {
              field: cause.place,
              message: `${cause.purpose} needs a run that is not possible. Its ${toSettingName(field)}: ${text}`,
            }
          : { field: locateField(field), message: text }
        this.issues.set(JSON.stringify(issue), issue)
      }
      return null
    }
  }

  throwIfAny(): void {
    if (this.issues.size > 0) throw new ConfigError([...this.issues.values()].slice(0, MAX_ISSUES))
  }
}

/**
 * Refuses settings that no run uses, because they must be a mistake. In `base`, only
 * hyperparameters are checked.
 */
function refuseUnusedSettings(
  axes: Axis[],
  base: SweepEntry[],
  usedPaths: ReadonlySet<string>,
): void {
  const isHyperparameter = (path: string) => path.includes('.') && !path.endsWith('.id')
  const entries = [
    ...axes.flatMap(({ options }) => options),
    ...base.filter(({ draft }) => Object.keys(draft).every(isHyperparameter)),
  ]
  const issues = entries.flatMap(({ place, draft }) =>
    Object.keys(draft)
      .filter((path) => !usedPaths.has(path))
      .map((path) => ({
        field: place,
        message: `got ${draft[path]}, but no algorithm of the sweep has a use for ${path}`,
      })),
  )
  if (issues.length > 0) throw new ConfigError(issues.slice(0, MAX_ISSUES))
}
