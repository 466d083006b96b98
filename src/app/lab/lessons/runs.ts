/*
 * The runs of a lesson. A lesson remembers the id of each run that began while it was open.
 * Everything else follows from those runs: which of its *trials* are done, and which curves it
 * draws with which letters. A trial is a set of settings that a step offers.
 */

import { parseChoices, type RunConfig, resetMeasuredBatchSizes } from '../../../engine/index.ts'
import type { Draft } from '../../../library/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { hasDiverged, type StoredRun } from '../../record/past-runs/stored-run.ts'
import { checkRunDraft } from '../run/check-run.ts'
import { listTrialDrafts } from './position.ts'
import { isAssignment, type Lesson, type LessonRunId } from './schema.ts'

export interface LessonTrial {
  /** index of the step */
  step: number
  /** index of the trial in its step; 0 if the step lists no trials */
  trial: number
  /** label of the trial, or the step's title if it lists no trials */
  label: string
  /** the settings are a starting point for editing, not a run that the lesson compares */
  isDraft: boolean
  draft: Draft
  /** the place of its letter in the alphabet. Trials that share a run share it */
  letterIndex: number
}

export interface LessonRun {
  id: string
  config: RunConfig
  /** the trial whose settings it has, apart from the seed; undefined if they were edited */
  trial: LessonTrial | undefined
  /** that of its trial, or else one after those of all trials */
  letterIndex: number
  /** A run that has diverged is complete too, because a lesson may be about that. */
  state: 'running' | 'stopped' | 'complete'
}

const serializeSettings = (config: RunConfig) =>
  JSON.stringify(parseChoices(resetMeasuredBatchSizes(config)))

const trialCache = new WeakMap<Lesson, readonly LessonTrial[]>()

/**
 * Returns the trials of all steps. Simulated runs are repeatable, so a trial that repeats an earlier
 * one shares its run. In tabs, the same settings may be another experiment, such as with a slow tab.
 */
export function listLessonTrials(lesson: Lesson): readonly LessonTrial[] {
  const cachedTrials = trialCache.get(lesson)
  if (cachedTrials) return cachedTrials
  const letterIndices = new Map<string, number>()
  const trials = lesson.steps.flatMap(({ title, trials }, step) =>
    listTrialDrafts({ lesson, step }).map((draft, trial) => {
      const key = JSON.stringify(lesson.simulated ? draft : [step, trial])
      const letterIndex = letterIndices.get(key) ?? letterIndices.size
      letterIndices.set(key, letterIndex)
      const { label = title, isDraft = false } = trials[trial] ?? {}
      return { step, trial, label, isDraft, draft, letterIndex }
    }),
  )
  trialCache.set(lesson, trials)
  return trials
}

/**
 * Finds the trial whose settings a run has, preferably in this step. The seed may differ, and a run
 * in tabs has as many workers as there were tabs.
 */
export function findTrialOfRun(
  lesson: Lesson,
  { config, simulated }: Pick<StoredRun, 'config' | 'simulated'>,
  step: number,
): LessonTrial | undefined {
  const settings = serializeSettings({ ...config, seed: 0 })
  const matches = listLessonTrials(lesson).filter(({ draft }) => {
    const { config: expected } = checkRunDraft(draft, simulated ? null : config.workers)
    return expected && serializeSettings({ ...expected, seed: 0 }) === settings
  })
  return matches.find((trial) => trial.step === step) ?? matches[0]
}

type KnownRun = Pick<LessonRun, 'id' | 'config' | 'state'> & { simulated: boolean }

const fromStoredRun = (run: StoredRun): KnownRun => ({
  ...run,
  state: run.end === 'finished' || hasDiverged(run) ? 'complete' : 'stopped',
})

function fromShownRun(run: ShownRun): KnownRun {
  const endState = run.phase === 'finished' ? 'complete' : 'stopped'
  return { ...run, simulated: run.simulation !== null, state: isActive(run) ? 'running' : endState }
}

/**
 * Returns the runs that a lesson shows, oldest first. Runs that have been deleted are left out, and
 * so is one that has been repeated.
 * @param shownRun the run on screen, which may not be stored yet
 */
export function listLessonRuns(
  lesson: Lesson,
  runIds: readonly LessonRunId[],
  shownRun: ShownRun | null,
  storedRuns: readonly StoredRun[],
): LessonRun[] {
  const findRun = (id: string) => {
    const storedRun = storedRuns.find((run) => run.id === id)
    if (shownRun?.id === id && (isActive(shownRun) || !storedRun)) return fromShownRun(shownRun)
    return storedRun && fromStoredRun(storedRun)
  }
  const runs = [...listRunsOfAssignment(lesson, storedRuns), ...runIds].flatMap(({ id, step }) => {
    const run = findRun(id)
    if (!run) return []
    const trial = findTrialOfRun(lesson, run, step)
    return { id, config: run.config, state: run.state, trial }
  })
  const repetitions = Map.groupBy(
    runs,
    ({ trial, config }) => `${trial?.letterIndex} ${serializeSettings(config)}`,
  )
  const distinctRuns = [...repetitions.values()].map(chooseBestRun)
  let nextLetterIndex = new Set(listLessonTrials(lesson).map((trial) => trial.letterIndex)).size
  return distinctRuns.map((run) => {
    const { trial } = run
    const seeds = distinctRuns.filter((other) => other.trial?.letterIndex === trial?.letterIndex)
    const hasLetterOfTrial = trial && chooseBestRun(seeds) === run
    return { ...run, letterIndex: hasLetterOfTrial ? trial.letterIndex : nextLetterIndex++ }
  })
}

/** The latest run counts, but one that was stopped does not displace a complete one. */
const chooseBestRun = <Run extends Pick<LessonRun, 'state'>>(runs: readonly Run[]): Run =>
  runs.findLast(({ state }) => state !== 'stopped') ?? runs[runs.length - 1]

/** An assignment's table takes any stored run with a row's settings, also one of another tab. */
function listRunsOfAssignment(lesson: Lesson, storedRuns: readonly StoredRun[]): LessonRunId[] {
  if (!isAssignment(lesson)) return []
  const rowSettings = new Set(
    listLessonTrials(lesson).flatMap(({ draft }) => {
      const { config } = checkRunDraft(draft, null)
      return config ? serializeSettings(config) : []
    }),
  )
  return storedRuns
    .filter(({ config }) => rowSettings.has(serializeSettings(config)))
    .map(({ id }) => ({ id, step: 0 }))
    .reverse()
}
