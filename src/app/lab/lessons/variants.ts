import type { RunConfig } from '../../../engine/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import { checkRun } from '../run/check-run.ts'
import { getLessonStep, listTrialDrafts } from './position.ts'
import type { LessonPosition } from './schema.ts'

/** One of the runs that a lesson compares: that of a button, or of a step without buttons. */
export interface Variant {
  /** index of the step */
  step: number
  /** index of the button; 0 in a step without buttons */
  trial: number
  /** text of the button, or title of the step */
  label: string
}

/** A variant with what it trains. */
export interface TrialRun {
  variant: Variant
  /** as Start would use it; null if the form cannot run it */
  config: RunConfig | null
  /** only something to change by hand, and not a run that the lesson compares */
  isDraft: boolean
}

/** The runs of a step. */
export function findStepRuns(position: LessonPosition): TrialRun[] {
  const { title, trials } = getLessonStep(position)
  return listTrialDrafts(position).map((draft, trial) => ({
    variant: { step: position.step, trial, label: trials[trial]?.label ?? title },
    config: checkRun(draft, null).config,
    isDraft: trials[trial]?.isDraft ?? false,
  }))
}

/** How far somebody has got through the runs of a lesson. */
export interface Progress {
  /** for each button of this step, whether its run has finished */
  tried: boolean[]
  /** the first run of this step that has no results */
  next: Variant | null
  /** the first run of the steps before that has no results */
  missing: Variant | null
}

/**
 * @param kept the runs that the browser has kept, so that progress survives when the page is
 * reloaded
 */
export function progressAt(
  position: LessonPosition,
  simulated: boolean,
  run: ShownRun | null,
  kept: readonly Pick<StoredRun, 'config' | 'end' | 'figures'>[],
): Progress {
  /** Another seed is as good. In a room, the number of workers is the number of tabs. */
  const keyOf = (config: RunConfig) =>
    JSON.stringify({ ...config, seed: 0, workers: simulated ? config.workers : 0 })
  const finished = new Set(
    kept.filter(({ end }) => end === 'finished').map(({ config }) => keyOf(config)),
  )
  if (run?.phase === 'finished') finished.add(keyOf(run.config))
  // Whoever has stopped a run early has seen something of it, and need not be sent back.
  const begun = new Set([
    ...finished,
    ...kept.filter(({ figures }) => figures.accuracy).map(({ config }) => keyOf(config)),
  ])
  if (isActive(run)) begun.add(keyOf(run.config))
  const variantsAt = (step: number) =>
    findStepRuns({ ...position, step }).map(({ variant, config, isDraft }) => {
      const key = config && keyOf(config)
      return {
        variant,
        isTried: key !== null && finished.has(key),
        isBegun: isDraft || (key !== null && begun.has(key)),
      }
    })
  const here = variantsAt(position.step)
  const before = Array.from({ length: position.step }, (_, step) => variantsAt(step)).flat()
  return {
    tried: here.map(({ isTried }) => isTried),
    next: here.find(({ isBegun }) => !isBegun)?.variant ?? null,
    missing: before.find(({ isBegun }) => !isBegun)?.variant ?? null,
  }
}
