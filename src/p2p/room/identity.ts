import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import type { PeerId } from '../wire/types.ts'
import { randomHex } from './session.ts'

/**
 * Where a tab keeps its secrets. Like `sessionStorage`, it must survive a reload and a crash, and
 * no other tab may read it.
 */
export type TabStorage = Pick<Storage, 'getItem' | 'setItem'>

const KEY = 'tabswarm-self'

export interface Identity {
  id: PeerId
  /** The secret behind the id that this tab had before its reload. */
  former: string | null
}

/**
 * Creates a page's id, which is the hash of a secret. With the secret, the tab can prove who it was
 * if its page is lost without a goodbye.
 */
export function newIdentity(storage?: TabStorage): Identity {
  const kept = storage?.getItem(KEY) ?? ''
  const secret = randomHex(16)
  storage?.setItem(KEY, secret)
  return { id: idOf(secret), former: /^[0-9a-f]{32}$/.test(kept) ? kept : null }
}

export const idOf = (secret: string): PeerId => `tab-${hashOf(secret).slice(0, 20)}`

/** Returns the SHA-256 hash in hex. */
export const hashOf = (secret: string): string => bytesToHex(sha256(utf8ToBytes(secret)))
