import { DEFAULT_ROOM } from '../../../p2p/index.ts'
import { browserStorage, type SmallStorage } from '../../base/storage.ts'
import type { UrlState } from '../url-state.ts'

/** Host names by which a computer reaches only itself. */
const LOOPBACK = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/

/** The address at which other devices can open this page. */
export interface Invitation {
  url: URL
  /** by https; browsers offer WebGPU only to secure pages */
  secure: boolean
}

/**
 * @param page address of this page
 * @param address the server's address for other devices, if it has named one
 * @returns null if other devices cannot reach this page
 */
export function invitationTo(page: URL, address: string | undefined): Invitation | null {
  const url = address === undefined ? new URL(page) : new URL(address)
  if (LOOPBACK.test(url.hostname)) return null
  url.search = page.search
  url.hash = page.hash
  return { url, secure: url.protocol === 'https:' }
}

const STORAGE_KEY = 'tabswarm-room-secret'
const SECRET_BYTES = 8

type RoomPlace = Pick<UrlState, 'room' | 'secret'>

/**
 * On a PeerServer that others use too, everybody would meet in the same lobby. There, the lobby gets a secret, which this browser keeps: its own tabs
 * meet, and others join with a link. A room that is named in the address stays as it is.
 */
export function privateRoom(
  { room, secret }: RoomPlace,
  own: boolean,
  storage: Omit<SmallStorage, 'removeItem'> = browserStorage,
): RoomPlace {
  if (own || room !== DEFAULT_ROOM || secret !== '') return { room, secret }
  const kept = storage.getItem(STORAGE_KEY)
  if (kept) return { room, secret: kept }
  const made = Array.from(crypto.getRandomValues(new Uint8Array(SECRET_BYTES)), (byte) => byte.toString(16).padStart(2, '0')).join('')
  storage.setItem(STORAGE_KEY, made)
  return { room, secret: made }
}
