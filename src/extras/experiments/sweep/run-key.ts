import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { getRunIdentity, type RunConfig, type SettingValues } from '../../../engine/index.ts'

/**
 * Returns a run's key: a hash of its settings, which does not depend on how they were written.
 * @param dataHash a hash of the user's own data, if the run has any
 */
export const computeRunKey = (config: RunConfig, dataHash?: string): string =>
  hashSettings(getRunIdentity(config, dataHash))

/** Returns 32 hexadecimal digits, because the queue stores a key as a UUID. */
export const hashSettings = (settings: SettingValues): string =>
  bytesToHex(sha256(utf8ToBytes(toSortedJson(settings)))).slice(0, 32)

function toSortedJson(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([name, part]) => `${JSON.stringify(name)}:${toSortedJson(part)}`).join()}}`
}
