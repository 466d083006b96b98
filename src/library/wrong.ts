import { ConfigError, shown } from '../engine/index.ts'

export const wrong = (field: string, value: unknown, allowed: string): ConfigError =>
  new ConfigError([{ field, message: `got ${typeof value === 'number' ? value : shown(value)}; allowed: ${allowed}` }])
