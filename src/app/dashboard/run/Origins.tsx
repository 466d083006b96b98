/*
 * What the resolver says about the form: where a value comes from, and which choices have no
 * effect.
 */

import { type MouseEvent, useMemo } from 'react'
import { shortened, tryResolve } from '../../../engine/index.ts'
import {
  chosenIn,
  type FieldSpec,
  fieldValue,
  readDraftVersion,
  resolveDraft,
  without,
} from '../../../library/index.ts'
import { fieldLabel, optionLabel, shortLabel } from '../../base/texts/labels.ts'
import { listTrialDrafts } from '../../lab/lessons/position.ts'
import { resetField } from '../../lab/page-actions.ts'
import { countTabWorkers, nextDraft } from '../../lab/run/check-run.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { methodOf } from '../../record/past-runs/kept-run.ts'

const shorterLabels: Record<string, typeof optionLabel> = {
  'algorithm.id': methodOf,
  dataset: shortLabel,
}

/**
 * Stands below a field, unless that has its plain default. For a choice, it is the way back to the
 * value beneath.
 */
export function FieldOrigin({ field }: { field: FieldSpec }) {
  const { path } = field
  const draft = useLab(nextDraft)
  const beneath = useMemo(() => (path in draft ? without(draft, path) : draft), [draft, path])
  const origin = resolveDraft(beneath).origins[path]
  const value = fieldValue(beneath, field)
  const isChanged = value !== fieldValue(draft, field)
  if (!origin || (!isChanged && origin === 'schema')) return null
  if (!isChanged) return <p className="origin dim">{runTexts.origins[origin]}</p>
  const labelOf = shorterLabels[path] ?? optionLabel
  const text = typeof value === 'boolean' ? (value ? 'on' : 'off') : shortened(labelOf(value, path))
  const source = `${fieldLabel(path)}: ${text}, ${runTexts.origins[origin]}`
  const goBack = ({ currentTarget }: MouseEvent) => {
    // The button vanishes, and must not take the focus with it.
    currentTarget.closest('.field')?.querySelector<HTMLElement>('input, textarea')?.focus()
    resetField(path)
  }
  return (
    <button type="button" className="origin plain" title={source} onClick={goBack}>
      {runTexts.backTo(text)}
    </button>
  )
}

export function SettingsNotes() {
  // A tab that is alone is usually waiting for others, so it is not told what takes several
  // workers.
  const draft = useLab((state) => (countTabWorkers(state) === 1 ? state.draft : nextDraft(state)))
  const isSimulated = useLab((state) => state.simulated)
  const earlier = useLab((state) => state.settingsNotes)
  const lesson = useLab((state) => state.lesson)
  const notes = useMemo(() => {
    const { notes } = tryResolve(chosenIn(draft), {
      frontEnd: 'form',
      version: readDraftVersion(draft),
      isSimulated,
      nameOf: (path) => `“${fieldLabel(path)}”`,
    })
    // What a lesson has set is not the pupil's choice.
    return notes.filter(
      ({ field }) =>
        !lesson || listTrialDrafts(lesson).every((given) => given[field] !== draft[field]),
    )
  }, [draft, isSimulated, lesson])
  return (
    <div className="settings-notes" aria-live="polite">
      {[...earlier.map((text) => ({ field: '', text })), ...notes].map(({ field, text }) => (
        <p key={text} className="note">
          {text}{' '}
          {field in draft && (
            <button
              type="button"
              className="plain"
              title={fieldLabel(field)}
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
