/*
 * The id of a page in a room, and the secret with which a reloaded tab proves its former id.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import type { PeerId } from '../wire/types.ts'
import { randomHex } from './room-key.ts'

/**
 * Where a tab keeps its secrets. Like `sessionStorage`, it must survive a reload and a crash, and
 * no other tab may read it.
 */
export type TabStorage = Pick<Storage, 'getItem' | 'setItem'>

const SECRET_STORAGE_KEY = 'tabswarm-self'

export interface Identity {
  id: PeerId
  /** The secret behind the id that this tab had before its reload. */
  formerSecret: string | null
}

/**
 * Creates a page's id, which is the hash of a new secret. With the stored secret, the tab's next
 * page can prove its former id, even if this page crashes without saying goodbye.
 */
export function createIdentity(storage?: TabStorage): Identity {
  const storedSecret = storage?.getItem(SECRET_STORAGE_KEY) ?? ''
  const secret = randomHex(16)
  storage?.setItem(SECRET_STORAGE_KEY, secret)
  return {
    id: derivePeerId(secret),
    formerSecret: /^[0-9a-f]{32}$/.test(storedSecret) ? storedSecret : null,
  }
}

export const derivePeerId = (secret: string): PeerId => `tab-${hashSecret(secret).slice(0, 20)}`

/** Returns the SHA-256 hash in hex. */
export const hashSecret = (secret: string): string => bytesToHex(sha256(utf8ToBytes(secret)))
