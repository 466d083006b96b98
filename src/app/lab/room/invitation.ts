import { LOOPBACK_HOST_PATTERN } from '../../../p2p/index.ts'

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
export function createInvitation(page: URL, address: string | undefined): Invitation | null {
  const url = address === undefined ? new URL(page) : new URL(address)
  if (LOOPBACK_HOST_PATTERN.test(url.hostname)) return null
  url.search = page.search
  url.hash = page.hash
  return { url, secure: url.protocol === 'https:' }
}
