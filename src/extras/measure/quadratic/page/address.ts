/*
 * Reads and writes the settings of the quadratic experiment as a URL query.
 */

import type { ConfigIssue } from '../../../../engine/index.ts'
import {
  checkExperiment,
  type ExperimentText,
  experimentFields,
  getDefaultExperimentTexts,
} from '../experiment.ts'
import { quadraticPresets } from '../problem.ts'

export interface ExperimentQuery {
  /** The settings as the user types them, by field. */
  texts: ExperimentText
  /** The errors in the query. Those fields keep their defaults. */
  problems: ConfigIssue[]
}

const MAX_FIELD_LENGTH = 200
const MAX_SHOWN_NAME_LENGTH = 60

/** Parses an untrusted query. Never throws. */
export function parseExperimentQuery(query: URLSearchParams): ExperimentQuery {
  const texts: ExperimentText = {}
  const problems: ConfigIssue[] = []
  for (const [name, text] of query) {
    const field = experimentFields.find((candidate) => candidate === name)
    if (field) texts[field] = text.slice(0, MAX_FIELD_LENGTH)
    else
      problems.push({
        field: name.slice(0, MAX_SHOWN_NAME_LENGTH),
        message: 'not a field of this experiment; left out',
      })
  }
  // Removing an invalid field may make another one invalid: the range of k, for example, depends on
  // the preset.
  while (true) {
    const { issues } = checkExperiment(texts)
    if (issues.length === 0) break
    const { field, message } = issues[0]
    problems.push({ field, message })
    delete texts[field as keyof ExperimentText]
  }
  return { texts, problems }
}

/** Returns a query that restores these texts. It contains only what differs from the defaults. */
export function toExperimentQuery(texts: ExperimentText): string {
  const preset = quadraticPresets.find((name) => name === texts.preset) ?? 'plane'
  const defaults = { ...getDefaultExperimentTexts(preset), preset: 'plane' }
  const query = new URLSearchParams()
  for (const field of experimentFields) {
    const text = texts[field]
    if (text !== undefined && text !== defaults[field]) query.set(field, text)
  }
  const queryString = query.toString().replaceAll('%2C', ',')
  return queryString === '' ? '' : `?${queryString}`
}
