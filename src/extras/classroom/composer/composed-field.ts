import { fieldLabel } from '../../../app/api/base.ts'
import type { ConfigIssue } from '../../../engine/index.ts'
import { formatFieldAdvice } from '../../../library/index.ts'
import { composerTexts } from './texts.ts'

const t = composerTexts

const lessonLabels: Record<string, string> = {
  title: t.lessonTitle,
  summary: t.summary,
  controls: t.controls,
  steps: t.steps,
  conclusion: t.conclusion,
}
const stepLabels: Record<string, string> = {
  title: t.stepTitle,
  text: t.text,
  watch: t.watch,
  questions: t.questions,
}

/**
 * What a lesson or step lacks if the field is empty. Without a summary, the title takes its place.
 */
const needed: Record<string, string> = { title: t.aTitle, summary: t.aTitle, text: t.aText }
const IS_EMPTY = /^got (""|\[\]|nothing);/

/** Says what to do about a mistake in the lesson that is being written: "Step 1 needs a text." */
export function composedIssue({ field, message }: ConfigIssue): string {
  const [part, index, inner, trial, last] = field.split('.')
  if (IS_EMPTY.test(message)) {
    if (index === undefined && needed[part]) return t.needs(t.wholeLesson, needed[part])
    if (part === 'steps' && inner === 'trials' && last === 'label')
      return t.needs(t.buttonOf(Number(index) + 1, Number(trial) + 1), t.aText)
    if (part === 'steps' && needed[inner]) return t.needs(t.step(Number(index) + 1), needed[inner])
  }
  return `${composedField(field)}: ${formatFieldAdvice(field.replace(/^.*\.config\./, ''), message)}`
}

/**
 * The composer's name for a field of a lesson: `steps.0.trials.1.label` is "Step 1: Text of button
 * 2".
 */
export function composedField(field: string): string {
  const [part, index, ...within] = field.split('.')
  if (index === undefined || part !== 'steps') return lessonLabels[part] ?? field
  const label = stepField(within)
  return label === null ? field : `${t.step(Number(index) + 1)}: ${label}`
}

function stepField([part, ...within]: string[]): string | null {
  if (part === 'config') return within.length > 0 ? fieldLabel(within.join('.')) : null
  if (part !== 'trials') return stepLabels[part] ?? null
  const [trial, ...rest] = within
  if (rest[0] === 'label') return t.button(Number(trial) + 1)
  return stepField(rest)
}
