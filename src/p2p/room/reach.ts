import type { PeerId } from '../wire/types.ts'

/**
 * Why there is no channel to a tab, sorted by what can be done about it. Each reason is part of a
 * sentence for users.
 */
export const reasons = {
  /**
   * Both have found each other through the signaling server, but no packet gets from one to the
   * other.
   */
  noWay: 'no direct connection could be made',
  noServer: 'the signaling server is out of reach',
  unknown: 'the signaling server does not know it',
  noAnswer: 'it did not answer in time',
  olderThere: 'the other page has an older version of the lab: reload it there',
  olderHere: 'this page has an older version of the lab than the other one: reload it',
  otherSecret: 'it does not know the secret of this room',
} as const

export const SIGNALING_LOST =
  'The signaling server is out of reach. Open links stay, but nobody new can join until it is back; trying again.'

/** Why somebody cannot join, for reasons that a person in this room can do something about. */
export const STRANGERS: Partial<Record<string, string>> = {
  [reasons.noWay]:
    'Somebody wants to join this room, but their device and this one cannot reach each other.',
  [reasons.olderThere]:
    'Somebody wants to join this room with an older version of the lab: their page has to be reloaded.',
  [reasons.olderHere]:
    'Somebody wants to join this room with a newer version of the lab: reload this page.',
}

/** The route of a channel's packets. */
export interface Way {
  /**
   * Kind of address that each side uses: its own (`host`), the one seen from outside (`srflx`,
   * `prflx`), or that of a relay.
   */
  local: RTCIceCandidateType
  remote: RTCIceCandidateType
  /** Protocol to the other side, or to the relay. */
  protocol: string
  /** Null until it has been measured. */
  roundTripMs: number | null
}

type Stats = Record<string, unknown>

/** Reads the chosen route from the browser's statistics; null if they contain none. */
export function wayIn(report: RTCStatsReport): Way | null {
  const all: Stats[] = [...report.values()]
  const entry = (id: unknown): Stats | undefined => all.find((stats) => stats.id === id)
  const transport = all.find(({ type }) => type === 'transport')
  // Firefox reports no transport, but marks the chosen pair.
  const pair = transport
    ? entry(transport.selectedCandidatePairId)
    : all.find(({ type, selected }) => type === 'candidate-pair' && selected)
  const [local, remote] = [entry(pair?.localCandidateId), entry(pair?.remoteCandidateId)]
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
export interface Unreached {
  /** Null stands for the tab that admits newcomers to the room. */
  peer: PeerId | null
  reason: string
}

/** A failure is forgotten after this time, because nobody is trying any more. */
const FORGET_MS = 60_000

/** Tabs that could not be reached lately, and why. */
export class Failures {
  private readonly failures = new Map<PeerId, { reason: string; atMs: number; times: number }>()

  add(peer: PeerId, reason: string): void {
    this.failures.set(peer, {
      reason,
      atMs: performance.now(),
      times: (this.failures.get(peer)?.times ?? 0) + 1,
    })
  }

  delete(peer: PeerId): void {
    this.failures.delete(peer)
  }

  recent(): { peer: PeerId; reason: string; times: number }[] {
    const sinceMs = performance.now() - FORGET_MS
    for (const [peer, { atMs }] of this.failures) if (atMs < sinceMs) this.failures.delete(peer)
    return [...this.failures].map(([peer, { reason, times }]) => ({ peer, reason, times }))
  }
}
