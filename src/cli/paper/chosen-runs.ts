import { InvalidArgumentError } from 'commander'
import { allowedNames } from '../../engine/index.ts'
import { type Settings, settingNames } from '../sweep/index.ts'

/**
 * The settings that rows must have to be run, as `--only algorithm=fedavg,partition=iid` names them. A name that stands there twice allows either
 * value.
 */
export type Only = readonly (readonly [name: string, value: string])[]

export const isWanted = (settings: Settings, only: Only): boolean =>
  only.every(([name]) => only.some(([other, value]) => other === name && settings[name] !== undefined && String(settings[name]) === value))

export function parseOnly(text: string): Only {
  return text.split(',').map((part) => {
    const [name, ...rest] = part.split('=')
    const value = rest.join('=').trim()
    if (!name.trim() || !value) throw new InvalidArgumentError(`got "${text}"; expected settings such as algorithm=fedavg,partition=iid`)
    return [name.trim(), value] as const
  })
}

/** What is wrong with these settings for a sweep with these rows; null if they choose at least one. */
export function issueOfOnly(only: Only, rows: readonly { settings: Settings }[]): string | null {
  const names = settingNames(rows)
  for (const [name, value] of only) {
    if (!names.includes(name)) return `got "${name}"; ${allowedNames(name, names)}`
    const values = [...new Set(rows.flatMap(({ settings }) => settings[name] ?? []))].map(String)
    if (!values.includes(value)) return `got "${name}=${value}"; ${allowedNames(value, values)}`
  }
  return rows.some(({ settings }) => isWanted(settings, only)) ? null : 'no row has all of these settings'
}
