import type { ConfigIssue } from '../../../../engine/index.ts'
import {
  checkExperiment,
  defaultTexts,
  type ExperimentText,
  experimentFields,
} from '../experiment.ts'
import { quadraticPresets } from '../problem.ts'

/** The experiment in an address. */
export interface QuadraticAddress {
  texts: ExperimentText
  /** what was wrong with the address; those fields keep their defaults */
  problems: ConfigIssue[]
}

const MAX_LENGTH = 200

/** Reads an address, which anybody may have written. Never throws. */
export function parseAddress(query: URLSearchParams): QuadraticAddress {
  const texts: ExperimentText = {}
  const problems: ConfigIssue[] = []
  for (const [name, text] of query) {
    const field = experimentFields.find((known) => known === name)
    if (field) texts[field] = text.slice(0, MAX_LENGTH)
    else
      problems.push({
        field: name.slice(0, 60),
        message: 'not a field of this experiment; left out',
      })
  }
  // Removing an invalid field may make another one invalid: the range of k, for example, depends on
  // the preset.
  for (
    let { issues } = checkExperiment(texts);
    issues.length > 0;
    { issues } = checkExperiment(texts)
  ) {
    const { field, message } = issues[0]
    problems.push({ field, message })
    delete texts[field as keyof ExperimentText]
  }
  return { texts, problems }
}

/** Returns a query that restores these texts. It contains only what differs from the defaults. */
export function writeAddress(texts: ExperimentText): string {
  const preset = quadraticPresets.find((name) => name === texts.preset) ?? 'plane'
  const initial = { ...defaultTexts(preset), preset: 'plane' }
  const query = new URLSearchParams()
  for (const field of experimentFields) {
    const text = texts[field]
    if (text !== undefined && text !== initial[field]) query.set(field, text)
  }
  const written = query.toString().replaceAll('%2C', ',')
  return written === '' ? '' : `?${written}`
}
