import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { browserStorage } from '../base/storage.ts'

const STORAGE_KEY = 'tabswarm-device'

/** Returns the secret by which the tabs of this browser know each other. It is never sent. */
export function getDeviceSecret(): string {
  const secret = browserStorage.getItem(STORAGE_KEY) ?? bytesToHex(randomBytes(16))
  browserStorage.setItem(STORAGE_KEY, secret)
  return secret
}
