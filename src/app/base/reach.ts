/*
 * Diagnoses why this tab can or cannot connect to other tabs over WebRTC, from its ICE candidates,
 * its connection to the signaling server, and the reason with which a connection failed.
 */

import { type IceRoute, UNREACHABLE_REASONS } from '../../p2p/index.ts'

/** The kinds of ICE candidates that this device has: the addresses at which others may reach it. */
export interface IceCandidateKinds {
  /** an address in the local network (a host candidate) */
  hasLocal: boolean
  /** the router's address, as a STUN server sees it */
  hasPublic: boolean
  /** the address of a TURN relay that forwards data to this device */
  hasRelayed: boolean
  /** whether a TURN relay has rejected the password */
  isRelayLoginRefused: boolean
}

/** What this tab knows about its own connection. */
export interface DeviceFacts {
  /** the state of the connection to the signaling server */
  server: 'connecting' | 'connected' | 'lost' | 'no WebRTC'
  /** why it cannot enter the room; null if it is in the room or still trying */
  reason: string | null
  /** number of other tabs that are in the room or want to enter */
  otherTabCount: number
  /** whether a TURN relay is configured */
  hasRelay: boolean
  /** whether the device is in a network, though perhaps not on the internet */
  online: boolean
  /** whether the browser forbids this page to use the local network, where the server may be */
  localNetworkDenied: boolean
  /** whether the page's URL works on this device only */
  isLocalhostUrl: boolean
  /** null until they are known */
  addresses: IceCandidateKinds | null
}

/** What this tab knows about its connection to another one. */
export interface PeerFacts {
  /** why there is no channel; null if there is one, or none was tried yet */
  reason: string | null
  /** the types of the ICE candidates that the channel uses; null without a channel */
  route: IceRoute | null
}

/**
 * A diagnosis of this device, or of its connection to one peer. Each has a message for the user.
 * 'keeps-apart' means that the browser has no WebRTC; 'older-here' and 'older-there' say which side
 * runs an outdated version; 'only-here' means that the page's URL is useless to other devices.
 */
export type ConnectionDiagnosis =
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
 * Returns the first problem to solve between this device and `peer`, or all other devices if no
 * peer is given. If there is no problem, returns the state of the connection.
 */
export function diagnoseConnection(device: DeviceFacts, peer?: PeerFacts): ConnectionDiagnosis {
  if (peer?.route) return isRelayed(peer.route) ? 'relayed' : 'direct'
  const { server, addresses, hasRelay, otherTabCount, online, localNetworkDenied, isLocalhostUrl } =
    device
  if (server === 'no WebRTC') return 'keeps-apart'
  const reason = peer ? peer.reason : device.reason
  const hasNoCandidates =
    addresses !== null && !addresses.hasLocal && !addresses.hasPublic && !addresses.hasRelayed
  if (reason === UNREACHABLE_REASONS.selfIsOutdated) return 'older-here'
  if (reason === UNREACHABLE_REASONS.peerIsOutdated) return 'older-there'
  if (reason === UNREACHABLE_REASONS.wrongSecret) return 'other-secret'
  if (hasNoCandidates && (server !== 'connected' || !online)) return 'offline'
  if (!online && reason === UNREACHABLE_REASONS.noRoute) return 'offline'
  if (localNetworkDenied && server !== 'connected') return 'local-network-denied'
  if (server === 'lost' || reason === UNREACHABLE_REASONS.noServer) return 'no-server'
  if (peer && reason === null) return 'trying'
  // A missing relay candidate is a problem for the device as a whole, but for a single peer only if
  // no direct route was found.
  if (
    hasRelay &&
    addresses &&
    !addresses.hasRelayed &&
    (reason === UNREACHABLE_REASONS.noRoute || !peer)
  )
    return addresses.isRelayLoginRefused ? 'relay-refused' : 'relay-out-of-reach'
  if (reason === UNREACHABLE_REASONS.noRoute && hasRelay) return 'blocked'
  // A browser in a network always has a local address. If there is no such candidate, an extension
  // or a policy is hiding it.
  if (reason === UNREACHABLE_REASONS.noRoute)
    return addresses && !addresses.hasLocal ? 'hides-addresses' : 'needs-relay'
  if (reason !== null) return 'no-answer'
  if (server === 'connecting' || !addresses) return 'checking'
  if (hasNoCandidates) return 'hides-addresses'
  if (isLocalhostUrl) return 'only-here'
  if (otherTabCount === 0) return 'alone'
  return addresses.hasPublic || addresses.hasRelayed ? 'reachable' : 'own-network-only'
}

/**
 * Whether this tab cannot enter its room because the device is offline. Being offline is not
 * enough, because the tabs of one browser may connect without a network.
 */
export const isExcludedByBeingOffline = (device: DeviceFacts): boolean =>
  device.reason !== null && diagnoseConnection(device) === 'offline'

export const isRelayed = ({ local, remote }: IceRoute): boolean =>
  local === 'relay' || remote === 'relay'
