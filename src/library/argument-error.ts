import { ConfigError, quoteValue } from '../engine/index.ts'

/** Returns the error for a bad argument, which names the field, its value and what is allowed. */
export const createArgumentError = (field: string, value: unknown, allowed: string): ConfigError =>
  new ConfigError([
    {
      field,
      message: `got ${typeof value === 'number' ? value : quoteValue(value)}; allowed: ${allowed}`,
    },
  ])
