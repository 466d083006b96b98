/*
 * Diagnostics of connectivity: why a tab cannot be reached, and which route an open channel takes.
 */

import type { PeerId } from '../wire/types.ts'

/**
 * The reasons why there is no channel to a tab. Each is part of a sentence for users. Code compares
 * them by value, to suggest a remedy.
 */
export const UNREACHABLE_REASONS = {
  /** Both tabs have found each other through the signaling server, but no packet gets through. */
  noRoute: 'no direct connection could be made',
  noServer: 'the signaling server is out of reach',
  unknownPeer: 'the signaling server does not know it',
  noAnswer: 'it did not answer in time',
  peerIsOutdated: 'the other page has an older version of the lab: reload it there',
  selfIsOutdated: 'this page has an older version of the lab than the other one: reload it',
  wrongSecret: 'it does not know the secret of this room',
} as const

export const SIGNALING_LOST_MESSAGE =
  'The signaling server is out of reach. Open links stay, but nobody new can join until it is back; trying again.'

/**
 * Messages about a newcomer that cannot join, for the reasons that a user in the room can act on.
 */
export const NEWCOMER_ERRORS: Partial<Record<string, string>> = {
  [UNREACHABLE_REASONS.noRoute]:
    'Somebody wants to join this room, but their device and this one cannot reach each other.',
  [UNREACHABLE_REASONS.peerIsOutdated]:
    'Somebody wants to join this room with an older version of the lab: their page has to be reloaded.',
  [UNREACHABLE_REASONS.selfIsOutdated]:
    'Somebody wants to join this room with a newer version of the lab: reload this page.',
}

/** The route of a channel's packets: the ICE candidate pair that the browser has selected. */
export interface IceRoute {
  /**
   * Kind of address that each side uses: its own (`host`), the one seen from outside (`srflx`,
   * `prflx`), or that of a relay.
   */
  local: RTCIceCandidateType
  remote: RTCIceCandidateType
  /** The transport protocol to the other side, or to the relay. */
  protocol: string
  /** Null until it has been measured. */
  roundTripMs: number | null
}

type StatsEntry = Record<string, unknown>

/** Reads the selected route from the browser's statistics. Returns null if they contain none. */
export function readIceRoute(report: RTCStatsReport): IceRoute | null {
  const entries: StatsEntry[] = [...report.values()]
  const findById = (id: unknown): StatsEntry | undefined => entries.find((stats) => stats.id === id)
  const transport = entries.find(({ type }) => type === 'transport')
  // Firefox reports no transport, but marks the chosen pair.
  const pair = transport
    ? findById(transport.selectedCandidatePairId)
    : entries.find(({ type, selected }) => type === 'candidate-pair' && selected)
  const local = findById(pair?.localCandidateId)
  const remote = findById(pair?.remoteCandidateId)
  if (!pair || !local || !remote) return null
  return {
    local: local.candidateType as RTCIceCandidateType,
    remote: remote.candidateType as RTCIceCandidateType,
    protocol: String(local.relayProtocol ?? local.protocol),
    roundTripMs:
      typeof pair.currentRoundTripTime === 'number' ? pair.currentRoundTripTime * 1_000 : null,
  }
}

/** A tab to which there is no channel. */
export interface UnreachablePeer {
  /** Null stands for the tab that admits newcomers to the room. */
  peer: PeerId | null
  reason: string
}

/** A failure is forgotten after this time, because nobody is trying any more. */
const FAILURE_EXPIRY_MS = 60_000

/** Records the tabs that could not be reached lately, why, and how often. */
export class ConnectionFailures {
  private readonly failures = new Map<PeerId, { reason: string; atMs: number; count: number }>()

  add(peer: PeerId, reason: string): void {
    this.failures.set(peer, {
      reason,
      atMs: performance.now(),
      count: (this.failures.get(peer)?.count ?? 0) + 1,
    })
  }

  delete(peer: PeerId): void {
    this.failures.delete(peer)
  }

  listRecent(): { peer: PeerId; reason: string; count: number }[] {
    const sinceMs = performance.now() - FAILURE_EXPIRY_MS
    for (const [peer, { atMs }] of this.failures) if (atMs < sinceMs) this.failures.delete(peer)
    return [...this.failures].map(([peer, { reason, count }]) => ({ peer, reason, count }))
  }
}
