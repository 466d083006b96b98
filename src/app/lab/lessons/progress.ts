/*
 * Tracks which runs of a lesson the user has done. A lesson has steps, and each step has *trials*:
 * sets of settings to run, which the user chooses with buttons. A step that lists no trials counts
 * as one trial.
 */

import { parseChoices, type RunConfig } from '../../../engine/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import { checkRunDraft } from '../run/check-run.ts'
import { getLessonStep, listTrialDrafts } from './position.ts'
import type { LessonPosition } from './schema.ts'

/** Identifies one of the runs that a lesson compares. */
export interface LessonTrial {
  /** index of the step */
  step: number
  /** index of the trial in its step; 0 if the step lists no trials */
  trial: number
  /** label of the trial, or the step's title if it lists no trials */
  label: string
}

/** A trial with its configuration. */
export interface TrialRun {
  trial: LessonTrial
  /** the configuration that Start would use; null if it is not valid in the form */
  config: RunConfig | null
  /** the settings are a starting point for editing, not a run that the lesson compares */
  isDraft: boolean
}

export function findStepRuns(position: LessonPosition): TrialRun[] {
  const { title, trials } = getLessonStep(position)
  // No number of tabs is imposed, so each trial keeps its own number of workers.
  const tabWorkerCount = null
  return listTrialDrafts(position).map((formValues, index) => ({
    trial: { step: position.step, trial: index, label: trials[index]?.label ?? title },
    config: checkRunDraft(formValues, tabWorkerCount).config,
    isDraft: trials[index]?.isDraft ?? false,
  }))
}

/** How far somebody has got through the runs of a lesson. */
export interface LessonProgress {
  /** for each trial of the current step, whether its run has finished */
  isTriedByTrial: boolean[]
  /** the first trial of the current step that has no results */
  nextTrial: LessonTrial | null
  /** the first trial of an earlier step that has no results */
  skippedTrial: LessonTrial | null
}

/** @param storedRuns the runs in the browser's storage, through which progress survives a reload */
export function computeLessonProgress(
  position: LessonPosition,
  isSimulated: boolean,
  run: ShownRun | null,
  storedRuns: readonly Pick<StoredRun, 'config' | 'end' | 'figures'>[],
): LessonProgress {
  /**
   * Returns a key that is equal for runs of the same trial. It ignores the seed. For a run in real
   * tabs, it also ignores the number of workers, which depends on how many tabs are open.
   */
  const toComparisonKey = (config: RunConfig) =>
    JSON.stringify({ ...parseChoices(config), seed: 0, workers: isSimulated ? config.workers : 0 })
  const finishedKeys = new Set(
    storedRuns.filter(({ end }) => end === 'finished').map(({ config }) => toComparisonKey(config)),
  )
  if (run?.phase === 'finished') finishedKeys.add(toComparisonKey(run.config))
  // A run that was stopped after an evaluation counts as begun, so that the user is not sent back
  // to it.
  const begunKeys = new Set([
    ...finishedKeys,
    ...storedRuns
      .filter(({ figures: latestMetrics }) => latestMetrics.accuracy)
      .map(({ config }) => toComparisonKey(config)),
  ])
  if (isActive(run)) begunKeys.add(toComparisonKey(run.config))
  const listTrialStates = (step: number) =>
    findStepRuns({ ...position, step }).map(({ trial, config, isDraft }) => {
      const key = config && toComparisonKey(config)
      return {
        trial,
        isTried: key !== null && finishedKeys.has(key),
        /** A trial that is only a starting point for editing is never reported as missing. */
        isBegun: isDraft || (key !== null && begunKeys.has(key)),
      }
    })
  const currentTrials = listTrialStates(position.step)
  const earlierTrials = Array.from({ length: position.step }, (_, step) =>
    listTrialStates(step),
  ).flat()
  return {
    isTriedByTrial: currentTrials.map(({ isTried }) => isTried),
    nextTrial: currentTrials.find(({ isBegun }) => !isBegun)?.trial ?? null,
    skippedTrial: earlierTrials.find(({ isBegun }) => !isBegun)?.trial ?? null,
  }
}
