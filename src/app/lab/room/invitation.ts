import { LOOPBACK_HOST_PATTERN } from '../../../p2p/index.ts'

/** The address at which other devices can open this page. */
export interface Invitation {
  url: URL
  /** whether the URL uses https; browsers offer WebGPU only to secure pages */
  secure: boolean
}

/**
 * Returns the link for other devices, or null if they cannot reach this page.
 * @param serverAddress the address at which other devices reach the server, if the server has named
 * one
 */
export function createInvitation(
  pageUrl: URL,
  serverAddress: string | undefined,
): Invitation | null {
  const url = serverAddress === undefined ? new URL(pageUrl) : new URL(serverAddress)
  if (LOOPBACK_HOST_PATTERN.test(url.hostname)) return null
  url.search = pageUrl.search
  url.hash = pageUrl.hash
  return { url, secure: url.protocol === 'https:' }
}
