import { type IceRoute, UNREACHABLE_REASONS } from '../../p2p/index.ts'

/** The kinds of addresses at which others may reach this device. */
export interface OwnAddresses {
  /** in its own network */
  own: boolean
  /** that of its router, as seen by a server outside */
  outside: boolean
  /** that of a relay that forwards data to it */
  relay: boolean
  /** a relay has rejected the password */
  refused: boolean
}

/** What this tab knows about its own connection. */
export interface DeviceFacts {
  /** its connection to the server through which tabs find each other */
  server: 'connecting' | 'connected' | 'lost' | 'no WebRTC'
  /** why it cannot enter the room; null if it is in the room or still trying */
  reason: string | null
  /** number of other tabs that are in the room or want to enter */
  others: number
  /** a relay is configured */
  hasRelay: boolean
  /** it is in a network, though perhaps not on the internet */
  online: boolean
  /** the browser forbids this page to use the local network, where the server may be */
  localNetworkDenied: boolean
  /** its address works on this device only */
  onlyHere: boolean
  /** null until they are known */
  addresses: OwnAddresses | null
}

/** What this tab knows about its connection to another one. */
export interface PeerFacts {
  /** why there is no channel; null if there is one, or none was tried yet */
  reason: string | null
  /** null without a channel */
  way: IceRoute | null
}

/**
 * A diagnosis of this device, or of its connection to another one. `texts.reach` has the words for
 * each.
 */
export type Finding =
  | 'checking'
  | 'trying'
  | 'keeps-apart'
  | 'offline'
  | 'no-server'
  | 'local-network-denied'
  | 'older-here'
  | 'older-there'
  | 'other-secret'
  | 'hides-addresses'
  | 'relay-refused'
  | 'relay-out-of-reach'
  | 'needs-relay'
  | 'blocked'
  | 'no-answer'
  | 'only-here'
  | 'alone'
  | 'own-network-only'
  | 'reachable'
  | 'direct'
  | 'relayed'

/**
 * Finds the first problem to solve between this device and all others, or one of them, if there is
 * any.
 */
export function findingOf(device: DeviceFacts, peer?: PeerFacts): Finding {
  if (peer?.way) return isRelayed(peer.way) ? 'relayed' : 'direct'
  const { server, addresses, hasRelay, others, online, localNetworkDenied, onlyHere } = device
  if (server === 'no WebRTC') return 'keeps-apart'
  const reason = peer ? peer.reason : device.reason
  const hasNone = addresses !== null && !addresses.own && !addresses.outside && !addresses.relay
  if (reason === UNREACHABLE_REASONS.selfIsOutdated) return 'older-here'
  if (reason === UNREACHABLE_REASONS.peerIsOutdated) return 'older-there'
  if (reason === UNREACHABLE_REASONS.wrongSecret) return 'other-secret'
  if (hasNone && (server !== 'connected' || !online)) return 'offline'
  if (!online && reason === UNREACHABLE_REASONS.noRoute) return 'offline'
  if (localNetworkDenied && server !== 'connected') return 'local-network-denied'
  if (server === 'lost' || reason === UNREACHABLE_REASONS.noServer) return 'no-server'
  if (peer && reason === null) return 'trying'
  // Connections that work without a relay do not need one.
  if (
    hasRelay &&
    addresses &&
    !addresses.relay &&
    (reason === UNREACHABLE_REASONS.noRoute || !peer)
  )
    return addresses.refused ? 'relay-refused' : 'relay-out-of-reach'
  if (reason === UNREACHABLE_REASONS.noRoute && hasRelay) return 'blocked'
  // In a network, a browser always has a local address, but extensions and policies can forbid it
  // to reveal that.
  if (reason === UNREACHABLE_REASONS.noRoute)
    return addresses && !addresses.own ? 'hides-addresses' : 'needs-relay'
  if (reason !== null) return 'no-answer'
  if (server === 'connecting' || !addresses) return 'checking'
  if (hasNone) return 'hides-addresses'
  if (onlyHere) return 'only-here'
  if (others === 0) return 'alone'
  return addresses.outside || addresses.relay ? 'reachable' : 'own-network-only'
}

/** Tabs of one browser may meet without a network, so its lack only matters if they do not. */
export const isKeptOutOffline = (device: DeviceFacts): boolean =>
  device.reason !== null && findingOf(device) === 'offline'

export const isRelayed = ({ local, remote }: IceRoute): boolean =>
  local === 'relay' || remote === 'relay'
