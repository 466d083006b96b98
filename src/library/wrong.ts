import { ConfigError, quoteValue } from '../engine/index.ts'

export const wrong = (field: string, value: unknown, allowed: string): ConfigError =>
  new ConfigError([
    {
      field,
      message: `got ${typeof value === 'number' ? value : quoteValue(value)}; allowed: ${allowed}`,
    },
  ])
