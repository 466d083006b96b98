/*
 * The form's choice of a short or a full run. A named recipe that counts epochs is a full run by
 * itself, and everything else a short one.
 */

import { chosenIn, type Draft, resolveDraft, toDraft, without } from './draft.ts'

export type RunLength = 'short' | 'full'

const FULL_EPOCHS = 10

/**
 * The epochs of each length; undefined for the one that the draft has if nobody says how long it
 * is.
 */
export function lengthsOf(
  draft: Draft,
): Partial<Record<RunLength, number>> & { fullEpochs: number } {
  const { origins, config } = resolveDraft(without(draft, 'steps', 'epochs'))
  return origins.epochs === 'recipe'
    ? { short: config.epochs / 10, fullEpochs: config.epochs }
    : { full: FULL_EPOCHS, fullEpochs: FULL_EPOCHS }
}

export const withLength = (draft: Draft, length: RunLength): Draft => ({
  ...without(draft, 'steps', 'epochs'),
  ...toDraft({ epochs: lengthsOf(draft)[length] }),
})

/** Null for a length that somebody has typed. */
export function lengthIn(draft: Draft): RunLength | null {
  const [lengths, { steps, epochs }] = [lengthsOf(draft), chosenIn(draft)]
  return (
    (['short', 'full'] as const).find(
      (length) => steps === undefined && lengths[length] === epochs,
    ) ?? null
  )
}
