import { isText } from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { differenceText } from './difference.ts'
import type { EarlierRun } from './earlier-runs.ts'
import { runTitle } from './kept-run.ts'
import { byLetter } from './looks.ts'

/** A compared run with the name that the charts show. */
export interface NamedRun extends Omit<EarlierRun, 'config' | 'figures' | 'chosen'> {
  name: string
}

/**
 * The compared runs by letter, without the run on screen. Each is named by its difference from that run, or by its own settings if there is none.
 * Charts of text and of images have different units, so only runs of one kind are shown at a time.
 */
export const namedRuns = (earlier: readonly EarlierRun[], run: Pick<ShownRun, 'id' | 'config'> | null, hasText: boolean): NamedRun[] =>
  earlier
    .filter(({ id, config }) => id !== run?.id && isText(config.dataset) === hasText)
    .sort(byLetter)
    .map(({ config, figures: _, chosen: __, ...other }) => ({
      ...other,
      name: run ? differenceText(config, run.config) : runTitle(config),
    }))
