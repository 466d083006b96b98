/*
 * The form's choice between a short and a full run. If the draft's recipe (a preset) sets the
 * epochs, that is the full run, and the short one is a tenth of it. Otherwise, the default length
 * is the short run. A draft holds the settings that the user has typed (draft.ts).
 */

import { lengthSettings } from '../../engine/index.ts'
import { type Draft, parseDraftChoices, removeDraftFields, resolveDraft, toDraft } from './draft.ts'

export type RunLength = 'short' | 'full'

const FULL_EPOCHS = 10

/**
 * Returns the epochs that each length sets. They are undefined for the length that the draft has by
 * default.
 */
export function getEpochsByRunLength(
  draft: Draft,
): Partial<Record<RunLength, number>> & { fullEpochs: number } {
  const { origins, config } = resolveDraft(removeDraftFields(draft, ...lengthSettings))
  return origins.epochs === 'recipe'
    ? { short: config.epochs / 10, fullEpochs: config.epochs }
    : { full: FULL_EPOCHS, fullEpochs: FULL_EPOCHS }
}

export const setRunLength = (draft: Draft, length: RunLength): Draft => ({
  ...removeDraftFields(draft, ...lengthSettings),
  ...toDraft({ epochs: getEpochsByRunLength(draft)[length] }),
})

/** Returns the length that a draft has, or null if the user has typed another one. */
export function findRunLength(draft: Draft): RunLength | null {
  const epochsByLength = getEpochsByRunLength(draft)
  const { steps, epochs, megabytes } = parseDraftChoices(draft)
  return (
    (['short', 'full'] as const).find(
      (length) => steps === undefined && !megabytes && epochsByLength[length] === epochs,
    ) ?? null
  )
}
