import { logIgnored } from '../../../engine/index.ts'
import { LOOPBACK_HOST_PATTERN, type PeerId, type Room } from '../../../p2p/index.ts'
import type { IceCandidateKinds } from '../../base/reach.ts'
import type { PeerView } from '../../base/state.ts'
import { useLab } from '../store.ts'
import { createInvitation } from './invitation.ts'
import { reuseIfEqual } from './room-view.ts'

const MEASURE_EVERY_MS = 1_000
/**
 * Used while “Why can’t we connect?” is closed, because each measurement makes the browser collect
 * statistics about every channel.
 */
const MEASURE_RARELY_MS = 5_000
const FIND_EVERY_MS = 15_000

/**
 * Keeps the store up to date on how this tab reaches the others. While “Why can’t we connect?” is
 * open, it also tries to reach all of them.
 */
export function keepConnections(room: Room, iceServers: RTCIceServer[]): void {
  const bytes = new Map<PeerId, { total: number; atMs: number }>()
  let addresses: IceCandidateKinds | null = null
  let measuredAtMs = 0
  let foundAtMs = Number.NEGATIVE_INFINITY

  const rateOf = (peer: PeerId, total: number): number => {
    const nowMs = performance.now()
    const before = bytes.get(peer)
    bytes.set(peer, { total, atMs: nowMs })
    return before ? Math.max(0, ((total - before.total) * 1_000) / (nowMs - before.atMs)) : 0
  }

  const measure = async () => {
    const linked = await room.measureLinks()
    const peers: PeerView[] = linked.map(({ peer, measured }) => ({
      peer,
      reason: null,
      way: measured?.way ?? null,
      bytesPerSecond: measured ? rateOf(peer, measured.sent + measured.received) : 0,
    }))
    const failed = room.listUnreachablePeers()
    for (const { peer, reason } of failed)
      if (peer !== null) peers.push({ peer, reason, route: null, bytesPerSecond: 0 })
    const { signaling, phase, tabs } = room.getState()
    const device = {
      server: signaling,
      reason: phase === 'joining' ? (failed.at(-1)?.reason ?? null) : null,
      others: new Set([
        ...tabs.filter(({ self }) => !self).map(({ id }) => id),
        ...peers.map(({ peer }) => peer),
      ]).size,
      online: navigator.onLine,
      // If the signaling server also serves the pages, this tab has reached it already.
      localNetworkDenied:
        useLab.getState().meeting.through !== null &&
        (await isLocalNetworkDenied(navigator.permissions)),
      onlyHere:
        createInvitation(new URL(location.href), useLab.getState().meeting.address) === null,
      hasRelay: iceServers.some(({ urls }) => /^turns?:/.test(String(urls))),
      addresses,
    }
    useLab.setState(({ reach }) => ({ reach: reuseIfEqual(reach, { device, peers }) }))
  }

  setInterval(() => {
    if (document.hidden) return
    const { asksWhy } = useLab.getState()
    const nowMs = performance.now()
    if (asksWhy && nowMs - foundAtMs > FIND_EVERY_MS) {
      foundAtMs = nowMs
      const keep = (current: IceCandidateKinds) => {
        addresses = current
      }
      findOwnAddresses(iceServers).then(keep, logIgnored('room', 'finding this tab’s addresses'))
    }
    if (!asksWhy && nowMs - measuredAtMs < MEASURE_RARELY_MS) return
    measuredAtMs = nowMs
    void measure()
  }, MEASURE_EVERY_MS)
  useLab.subscribe(
    ({ asksWhy }, before) => asksWhy !== before.asksWhy && room.setDialingAllTabs(asksWhy),
  )
}

const LIMIT_MS = 10_000
/** Error code “Unauthorized” of a TURN server (RFC 8489, section 14.8). */
const UNAUTHORIZED = 401

/**
 * Finds the addresses at which others may reach this device, in the way the browser does it for
 * every connection.
 */
async function findOwnAddresses(iceServers: RTCIceServer[]): Promise<IceCandidateKinds> {
  const addresses: IceCandidateKinds = {
    hasLocal: false,
    hasPublic: false,
    hasRelayed: false,
    isRelayLoginRefused: false,
  }
  const connection = new RTCPeerConnection({ iceServers })
  const done = new Promise<void>((resolve) => {
    setTimeout(resolve, LIMIT_MS)
    connection.addEventListener('icecandidate', ({ candidate }) => {
      if (!candidate) return resolve()
      if (candidate.type === 'host') addresses.hasLocal = true
      // The lab's own STUN server sees a loopback address, which only serves this computer.
      if (candidate.type === 'srflx' && !LOOPBACK_HOST_PATTERN.test(candidate.address ?? ''))
        addresses.hasPublic = true
      if (candidate.type === 'relay') addresses.hasRelayed = true
    })
  })
  connection.addEventListener('icecandidateerror', ({ errorCode }) => {
    if (errorCode === UNAUTHORIZED) addresses.isRelayLoginRefused = true
  })
  try {
    connection.createDataChannel('')
    await connection.setLocalDescription()
    await done
  } finally {
    connection.close()
  }
  return addresses
}

/**
 * Names of Chrome's permission for pages from the internet to use servers in the local network or
 * on the same computer. Chrome 142 had one for both; newer versions have one for each. Since Chrome
 * 147 it also applies to the signaling server.
 */
const NAMES = ['local-network-access', 'local-network', 'loopback-network']

/**
 * Whether the user, or an administrator, has denied this page that permission. Other browsers know
 * none of its names.
 */
export async function isLocalNetworkDenied(
  permissions: Pick<Permissions, 'query'> | undefined,
): Promise<boolean> {
  if (!permissions) return false
  const states = await Promise.all(
    NAMES.map(async (name) => {
      try {
        return (await permissions.query({ name: name as PermissionName })).state
      } catch {
        return null
      }
    }),
  )
  return states.includes('denied')
}
