/*
 * Translates the validation issues of a lesson, whose fields are paths such as `steps.0.text`, into
 * the labels of the form in which a teacher composes it.
 */

import { getFieldLabel } from '../../../app/api/base.ts'
import type { ConfigIssue } from '../../../engine/index.ts'
import { formatFieldAdvice } from '../../../library/index.ts'
import { composerTexts } from './texts.ts'

const texts = composerTexts

const lessonLabels: Record<string, string> = {
  title: texts.lessonTitle,
  summary: texts.summary,
  controls: texts.controls,
  steps: texts.steps,
  conclusion: texts.conclusion,
}
const stepLabels: Record<string, string> = {
  title: texts.stepTitle,
  text: texts.text,
  watch: texts.whatToWatch,
  questions: texts.questions,
}

/**
 * For each required field, the words that complete "… needs". An empty summary asks for a title,
 * because the title stands in for a missing summary.
 */
const requiredFieldNames: Record<string, string> = {
  title: texts.aTitle,
  summary: texts.aTitle,
  text: texts.aText,
}
const EMPTY_VALUE_PATTERN = /^got (""|\[\]|nothing);/

/** Says what to do about a mistake in the lesson that is being written: "Step 1 needs a text." */
export function describeComposerIssue({ field, message }: ConfigIssue): string {
  // The longest path is like `steps.0.trials.1.label`. A trial is one of a step's runs, with its
  // button.
  const [key, stepIndex, stepKey, trialIndex, trialKey] = field.split('.')
  if (EMPTY_VALUE_PATTERN.test(message)) {
    if (stepIndex === undefined && requiredFieldNames[key])
      return texts.needs(texts.wholeLesson, requiredFieldNames[key])
    if (key === 'steps' && stepKey === 'trials' && trialKey === 'label')
      return texts.needs(texts.buttonOf(Number(stepIndex) + 1, Number(trialIndex) + 1), texts.aText)
    if (key === 'steps' && requiredFieldNames[stepKey])
      return texts.needs(texts.step(Number(stepIndex) + 1), requiredFieldNames[stepKey])
  }
  return `${getComposerFieldLabel(field)}: ${formatFieldAdvice(field.replace(/^.*\.config\./, ''), message)}`
}

/**
 * Returns the form's label for a field of a lesson: `steps.0.trials.1.label` is "Step 1: Text on
 * button 2".
 */
export function getComposerFieldLabel(field: string): string {
  const [key, stepIndex, ...subpath] = field.split('.')
  if (stepIndex === undefined || key !== 'steps') return lessonLabels[key] ?? field
  const label = getStepFieldLabel(subpath)
  return label === null ? field : `${texts.step(Number(stepIndex) + 1)}: ${label}`
}

function getStepFieldLabel([key, ...subpath]: string[]): string | null {
  if (key === 'config') return subpath.length > 0 ? getFieldLabel(subpath.join('.')) : null
  if (key !== 'trials') return stepLabels[key] ?? null
  const [trialIndex, ...rest] = subpath
  if (rest[0] === 'label') return texts.runLabel(Number(trialIndex) + 1)
  return getStepFieldLabel(rest)
}
