/*
 * Measures this tab's WebRTC connections, for the diagnosis in the dialog “Why can’t we connect?”.
 */

import { logIgnored } from '../../../engine/index.ts'
import { LOOPBACK_HOST_PATTERN, type PeerId, type Room } from '../../../p2p/index.ts'
import type { IceCandidateKinds } from '../../base/reach.ts'
import type { PeerView } from '../../base/state.ts'
import { setConnectivity } from '../status-actions.ts'
import { useLab } from '../store.ts'
import { createInvitation } from './invitation.ts'

const MEASURE_INTERVAL_MS = 1_000
/**
 * Used while “Why can’t we connect?” is closed, because each measurement makes the browser collect
 * statistics about every channel.
 */
const IDLE_MEASURE_INTERVAL_MS = 5_000
const ICE_GATHERING_INTERVAL_MS = 15_000

/**
 * Keeps the page's store (`useLab`) up to date on how this tab reaches the other tabs. While the
 * dialog is open, this tab also tries to connect to every other tab of the room.
 */
export function monitorConnections(room: Room, iceServers: RTCIceServer[]): void {
  const lastByteCounts = new Map<PeerId, { total: number; atMs: number }>()
  let candidateKinds: IceCandidateKinds | null = null
  let measuredAtMs = 0
  let gatheredAtMs = Number.NEGATIVE_INFINITY

  const updateByteRate = (peer: PeerId, totalBytes: number): number => {
    const nowMs = performance.now()
    const previousCount = lastByteCounts.get(peer)
    lastByteCounts.set(peer, { total: totalBytes, atMs: nowMs })
    return previousCount
      ? Math.max(0, ((totalBytes - previousCount.total) * 1_000) / (nowMs - previousCount.atMs))
      : 0
  }

  const measure = async () => {
    const links = await room.measureLinks()
    // A peer's `reason` says why it cannot be reached, and is null for a connected peer.
    const peers: PeerView[] = links.map(({ peer, measured }) => ({
      peer,
      reason: null,
      route: measured?.way ?? null,
      bytesPerSecond: measured ? updateByteRate(peer, measured.sent + measured.received) : 0,
    }))
    const unreachablePeers = room.listUnreachablePeers()
    for (const { peer, reason } of unreachablePeers)
      if (peer !== null) peers.push({ peer, reason, route: null, bytesPerSecond: 0 })
    const { signaling, phase, tabs } = room.getState()
    const deviceStatus = {
      server: signaling,
      reason: phase === 'joining' ? (unreachablePeers.at(-1)?.reason ?? null) : null,
      otherTabCount: new Set([
        ...tabs.filter(({ self }) => !self).map(({ id }) => id),
        ...peers.map(({ peer }) => peer),
      ]).size,
      online: navigator.onLine,
      // `serverHost` is null if the signaling server also serves this page. Then the tab has
      // reached it already, so a missing permission cannot be the problem.
      localNetworkDenied:
        useLab.getState().signaling.serverHost !== null &&
        (await isLocalNetworkDenied(navigator.permissions)),
      isLocalhostUrl:
        createInvitation(new URL(location.href), useLab.getState().signaling.address) === null,
      hasRelay: iceServers.some(({ urls }) => /^turns?:/.test(String(urls))),
      addresses: candidateKinds,
    }
    setConnectivity({ device: deviceStatus, peers })
  }

  setInterval(() => {
    if (document.hidden) return
    const { isConnectionHelpOpen } = useLab.getState()
    const nowMs = performance.now()
    if (isConnectionHelpOpen && nowMs - gatheredAtMs > ICE_GATHERING_INTERVAL_MS) {
      gatheredAtMs = nowMs
      const storeCandidateKinds = (gatheredKinds: IceCandidateKinds) => {
        candidateKinds = gatheredKinds
      }
      gatherIceCandidates(iceServers).then(
        storeCandidateKinds,
        logIgnored('room', 'finding this tab’s addresses'),
      )
    }
    if (!isConnectionHelpOpen && nowMs - measuredAtMs < IDLE_MEASURE_INTERVAL_MS) return
    measuredAtMs = nowMs
    void measure()
  }, MEASURE_INTERVAL_MS)
  useLab.subscribe(
    ({ isConnectionHelpOpen }, previousState) =>
      isConnectionHelpOpen !== previousState.isConnectionHelpOpen &&
      room.setDialingAllTabs(isConnectionHelpOpen),
  )
}

const ICE_GATHERING_TIMEOUT_MS = 10_000
/** Error code “Unauthorized” of a TURN server (RFC 8489, section 14.8). */
const TURN_UNAUTHORIZED_CODE = 401

/**
 * Gathers ICE candidates, as the browser does for every connection, and returns which kinds this
 * device has.
 */
async function gatherIceCandidates(iceServers: RTCIceServer[]): Promise<IceCandidateKinds> {
  const candidateKinds: IceCandidateKinds = {
    hasLocal: false,
    hasPublic: false,
    hasRelayed: false,
    isRelayLoginRefused: false,
  }
  const connection = new RTCPeerConnection({ iceServers })
  const gatheringDone = new Promise<void>((resolve) => {
    setTimeout(resolve, ICE_GATHERING_TIMEOUT_MS)
    connection.addEventListener('icecandidate', ({ candidate }) => {
      if (!candidate) return resolve()
      if (candidate.type === 'host') candidateKinds.hasLocal = true
      // `srflx` is the address that a STUN server sees. The lab's own STUN server may see a
      // loopback address, which only serves this computer.
      if (candidate.type === 'srflx' && !LOOPBACK_HOST_PATTERN.test(candidate.address ?? ''))
        candidateKinds.hasPublic = true
      if (candidate.type === 'relay') candidateKinds.hasRelayed = true
    })
  })
  connection.addEventListener('icecandidateerror', ({ errorCode }) => {
    if (errorCode === TURN_UNAUTHORIZED_CODE) candidateKinds.isRelayLoginRefused = true
  })
  try {
    connection.createDataChannel('')
    await connection.setLocalDescription()
    await gatheringDone
  } finally {
    connection.close()
  }
  return candidateKinds
}

/**
 * Names of Chrome's permission for pages from the internet to use servers in the local network or
 * on the same computer. Chrome 142 had one for both; newer versions have one for each. Since Chrome
 * 147 it also applies to the signaling server.
 */
const LOCAL_NETWORK_PERMISSIONS = ['local-network-access', 'local-network', 'loopback-network']

/**
 * Whether the user or an administrator has denied this page access to the local network. Browsers
 * other than Chrome do not know these permissions.
 */
export async function isLocalNetworkDenied(
  permissions: Pick<Permissions, 'query'> | undefined,
): Promise<boolean> {
  if (!permissions) return false
  const states = await Promise.all(
    LOCAL_NETWORK_PERMISSIONS.map(async (name) => {
      try {
        return (await permissions.query({ name: name as PermissionName })).state
      } catch {
        return null
      }
    }),
  )
  return states.includes('denied')
}
