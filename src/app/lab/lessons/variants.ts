/*
 * Tracks which runs of a lesson the user has done. A lesson has steps, and each step has *trials*:
 * buttons that put settings into the form. A step without buttons counts as one trial.
 */

import type { RunConfig } from '../../../engine/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import { checkRunDraft } from '../run/check-run.ts'
import { getLessonStep, listTrialDrafts } from './position.ts'
import type { LessonPosition } from './schema.ts'

/** One of the runs that a lesson compares: that of a button, or of a step without buttons. */
export interface LessonTrial {
  /** index of the step */
  step: number
  /** index of the button; 0 in a step without buttons */
  trial: number
  /** text of the button, or title of the step */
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
  return listTrialDrafts(position).map((draft, index) => ({
    trial: { step: position.step, trial: index, label: trials[index]?.label ?? title },
    config: checkRunDraft(draft, null).config,
    isDraft: trials[index]?.isDraft ?? false,
  }))
}

/** How far somebody has got through the runs of a lesson. */
export interface LessonProgress {
  /** for each button of this step, whether its run has finished */
  tried: boolean[]
  /** the first run of this step that has no results */
  next: LessonTrial | null
  /** the first run of the steps before that has no results */
  missing: LessonTrial | null
}

/** @param storedRuns the runs in the browser's storage, through which progress survives a reload */
export function computeLessonProgress(
  position: LessonPosition,
  simulated: boolean,
  run: ShownRun | null,
  storedRuns: readonly Pick<StoredRun, 'config' | 'end' | 'figures'>[],
): LessonProgress {
  /** The seed is ignored. So is the number of workers in a room, where it is the number of tabs. */
  const toComparisonKey = (config: RunConfig) =>
    JSON.stringify({ ...config, seed: 0, workers: simulated ? config.workers : 0 })
  const finishedKeys = new Set(
    storedRuns.filter(({ end }) => end === 'finished').map(({ config }) => toComparisonKey(config)),
  )
  if (run?.phase === 'finished') finishedKeys.add(toComparisonKey(run.config))
  // A run that was stopped after an evaluation counts as begun, so that the user is not sent back
  // to it.
  const begunKeys = new Set([
    ...finishedKeys,
    ...storedRuns
      .filter(({ figures }) => figures.accuracy)
      .map(({ config }) => toComparisonKey(config)),
  ])
  if (isActive(run)) begunKeys.add(toComparisonKey(run.config))
  const listTrialStates = (step: number) =>
    findStepRuns({ ...position, step }).map(({ trial, config, isDraft }) => {
      const key = config && toComparisonKey(config)
      return {
        trial,
        isTried: key !== null && finishedKeys.has(key),
        isBegun: isDraft || (key !== null && begunKeys.has(key)),
      }
    })
  const currentTrials = listTrialStates(position.step)
  const earlierTrials = Array.from({ length: position.step }, (_, step) =>
    listTrialStates(step),
  ).flat()
  return {
    tried: currentTrials.map(({ isTried }) => isTried),
    next: currentTrials.find(({ isBegun }) => !isBegun)?.trial ?? null,
    missing: earlierTrials.find(({ isBegun }) => !isBegun)?.trial ?? null,
  }
}
