/*
 * Explains the settings of the run form: where a value comes from, such as a recipe or the data
 * set, and which of the user's choices have no effect. The "draft" holds only the values that the
 * user has set; all others are resolved from defaults.
 */

import { type MouseEvent, useMemo } from 'react'
import { truncateText, tryResolveConfig } from '../../../engine/index.ts'
import {
  type FieldSpec,
  getFieldValue,
  parseDraftChoices,
  removeDraftFields,
  resolveDraft,
} from '../../../library/index.ts'
import { getFieldLabel, getOptionLabel, getShortOptionLabel } from '../../base/texts/labels.ts'
import { listTrialDrafts } from '../../lab/lessons/position.ts'
import { resetField } from '../../lab/page-actions.ts'
import { countTabWorkers, getNextRunDraft } from '../../lab/run/check-run.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { getAlgorithmTitle } from '../../record/past-runs/stored-run.ts'

const shortLabelFormatters: Record<string, typeof getOptionLabel> = {
  'algorithm.id': getAlgorithmTitle,
  dataset: getShortOptionLabel,
}

/**
 * Names the origin of a field's value, unless that is the plain default. If the user has changed
 * the value, this is a button that restores the one that the field would otherwise have.
 */
export function FieldOrigin({ field }: { field: FieldSpec }) {
  const { path } = field
  const draft = useLab(getNextRunDraft)
  const draftWithoutField = useMemo(
    () => (path in draft ? removeDraftFields(draft, path) : draft),
    [draft, path],
  )
  const origin = resolveDraft(draftWithoutField).origins[path]
  const fallbackValue = getFieldValue(draftWithoutField, field)
  const isChanged = fallbackValue !== getFieldValue(draft, field)
  // The origin 'schema' is the plain default.
  if (!origin || (!isChanged && origin === 'schema')) return null
  if (!isChanged) return <p className="origin dim">{runTexts.origins[origin]}</p>
  const formatLabel = shortLabelFormatters[path] ?? getOptionLabel
  const onOffText = fallbackValue ? 'on' : 'off'
  const fallbackText =
    typeof fallbackValue === 'boolean' ? onOffText : truncateText(formatLabel(fallbackValue, path))
  const hint = `${getFieldLabel(path)}: ${fallbackText}, ${runTexts.origins[origin]}`
  const restoreFallback = ({ currentTarget }: MouseEvent) => {
    // This button is about to disappear, so move the focus to the field's input.
    currentTarget.closest('.field')?.querySelector<HTMLElement>('input, textarea')?.focus()
    resetField(path)
  }
  return (
    <button type="button" className="origin plain" title={hint} onClick={restoreFallback}>
      {runTexts.backTo(fallbackText)}
    </button>
  )
}

/** Lists notes about the chosen settings, each with a button that resets its field. */
export function SettingsNotes() {
  // A tab that is alone is usually waiting for others, so it gets no notes about settings that need
  // several workers.
  const draft = useLab((state) =>
    countTabWorkers(state) === 1 ? state.draft : getNextRunDraft(state),
  )
  const isSimulated = useLab((state) => state.simulated)
  // These notes are about the link, file or script from which the form has its settings.
  const sourceNotes = useLab((state) => state.settingsNotes)
  const lesson = useLab((state) => state.lesson)
  const notes = useMemo(() => {
    const { notes } = tryResolveConfig(parseDraftChoices(draft), {
      frontEnd: 'form',
      isSimulated,
      formatName: (path) => `“${getFieldLabel(path)}”`,
    })
    // Settings that a lesson has made are not the user's choice, and get no notes.
    return notes.filter(
      ({ field }) =>
        !lesson ||
        listTrialDrafts(lesson).every((lessonDraft) => lessonDraft[field] !== draft[field]),
    )
  }, [draft, isSimulated, lesson])
  return (
    <div className="settings-notes" aria-live="polite">
      {[...sourceNotes.map((text) => ({ field: '', text })), ...notes].map(({ field, text }) => (
        <p key={text} className="note">
          {text}{' '}
          {field in draft && (
            <button
              type="button"
              className="plain"
              title={getFieldLabel(field)}
              onClick={() => resetField(field)}
            >
              {runTexts.forget}
            </button>
          )}
        </p>
      ))}
    </div>
  )
}
