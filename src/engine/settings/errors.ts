import type { z } from 'zod'
import { quoteValue } from '../base/errors.ts'
import { describeAllowedNames } from '../text/near-names.ts'
import { findRenamedValue } from './old-names.ts'

/** One mistake in a configuration. */
export interface ConfigIssue {
  /** The dotted path of the field, as in flags and the URL: `alpha`, `algorithm.beta`. */
  field: string
  /** Says which value was given, and which values are allowed. */
  message: string
}

/** A remark about a setting that does not prevent the run. */
export interface SettingNote {
  field: string
  /** A complete sentence that names the setting. */
  text: string
}

/** Thrown for a configuration that cannot be run. Its message has one line for each issue. */
export class ConfigError extends Error {
  readonly kind = 'config'
  constructor(readonly issues: ConfigIssue[]) {
    super(issues.map((issue) => `${issue.field}: ${issue.message}`).join('\n'))
  }
}

/** Creates an issue whose message begins with the wrong value. */
export const createConfigIssue = (field: string, value: unknown, reason: string): ConfigIssue => ({
  field,
  message: `got ${quoteValue(value)}; ${reason}`,
})

/** Creates the issue of a value that is none of the allowed names. */
export function createUnknownValueIssue(field: string, value: unknown, names: readonly string[]) {
  const standardName = findRenamedValue(field, value)
  const reason = standardName
    ? `it has been renamed; write ${standardName}`
    : describeAllowedNames(value, names)
  return createConfigIssue(field, value, reason)
}

/** Converts a zod issue. */
export const toConfigIssue = (field: string, issue: z.core.$ZodIssue): ConfigIssue =>
  issue.code === 'invalid_value'
    ? createUnknownValueIssue(field, issue.input, issue.values.map(String))
    : createConfigIssue(field, issue.input, issue.message)
