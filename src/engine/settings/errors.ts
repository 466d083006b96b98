import type { z } from 'zod'
import { quoteValue } from '../base/errors.ts'
import { allowedNames } from '../text/near-names.ts'
import { standardValue } from './versions/aliases.ts'

/** One mistake in a configuration. */
export interface ConfigIssue {
  /** dotted path of the field, as in flags and the URL: `alpha`, `algorithm.beta` */
  field: string
  /** says which value came and which are allowed */
  message: string
}

/** Thrown for a configuration that cannot be run. Its message has one line for each issue. */
export class ConfigError extends Error {
  readonly kind = 'config'
  constructor(readonly issues: ConfigIssue[]) {
    super(issues.map((issue) => `${issue.field}: ${issue.message}`).join('\n'))
  }
}

/** An issue that begins with the wrong value. */
export const issueAt = (field: string, value: unknown, why: string): ConfigIssue => ({
  field,
  message: `got ${quoteValue(standardValue(field, value))}; ${why}`,
})

export function schemaIssue(field: string, issue: z.core.$ZodIssue): ConfigIssue {
  if (issue.code !== 'invalid_value') return issueAt(field, issue.input, issue.message)
  const names = issue.values.map((name) => standardValue(field, String(name)))
  return issueAt(field, issue.input, allowedNames(issue.input, names))
}
