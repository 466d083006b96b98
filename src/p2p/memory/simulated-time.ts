/*
 * Computes how long a simulated network would take. Nothing really waits: each worker has a clock,
 * and each message an arrival time.
 *
 * - Computing advances a worker's clock by the time that the caller passes to `advance`.
 * - Sending does not advance it. The worker's uplink sends one message after the other:
 *       departure = max(sender's clock, previous departure) + bits / bitsPerSecond
 *       arrival = departure + latency + losses * (retransmission timeout + bits / bitsPerSecond)
 * - Each attempt is lost with probability lossRate. Further attempts do not delay the uplink's
 *   other messages. A message never arrives before an earlier one on the same link.
 * - A wait advances a worker's clock to the time at which the last message that it needed is
 *   received. The downlink receives these messages in order of arrival:
 *       received = max(arrival, previous received + bits / downBitsPerSecond)
 *
 * Bits include the chunk headers, but not what UDP, DTLS and SCTP add. Waiting for a worker that
 * computes longer counts as communicating.
 */

import { uniformFloat64 } from 'pure-rand/distribution/uniformFloat64'
import { xoroshiro128plus, xoroshiro128plusFromState } from 'pure-rand/generator/xoroshiro128plus'
import { crc32 } from '../wire/crc32.ts'
import type { PeerId } from '../wire/types.ts'

/** Properties of a link in the direction from its sender. Values that are left out cost no time. */
export interface LinkModel {
  latencyMs?: number
  /** Speed of the sender's uplink while it sends on this link. */
  bitsPerSecond?: number
  /** Speed of the receiver's downlink. */
  downBitsPerSecond?: number
  /** Chance that a message is lost, which also applies to each repetition; below 1. */
  lossRate?: number
  /** Time after which a lost message is sent again; default 200. */
  retransmissionTimeoutMs?: number
}

const DEFAULT_RETRANSMISSION_TIMEOUT_MS = 200

/** One worker's simulated time. */
export interface SimulatedClock {
  /** Time since the start. */
  readonly seconds: number
  /** Part of that time that was spent computing. */
  readonly computingSeconds: number
  /** Part of that time that was spent waiting for messages. */
  readonly communicatingSeconds: number
  /** Adds time for computing. Throws RangeError for a negative or infinite time. */
  advance(seconds: number): void
  save(): ClockState
  /** Continues where another clock on the same network has stopped. */
  restore(state: ClockState): void
}

/** The state of a worker's clock between two rounds. Checkpoints store these keys. */
export interface ClockState {
  computingSeconds: number
  communicatingSeconds: number
  /** When the uplink has sent its last message. */
  uplinkFreeSeconds: number
  /** When the downlink has received its last message. */
  lastInSeconds: number
  /** `losses` is the state of the random generator that draws a link's losses. */
  links: { to: PeerId; lastArrivalSeconds: number; losses: readonly number[] }[]
}

/** Arrival of a message, which may be in the future. */
export interface SimulatedArrival {
  seconds: number
  /** Time that the message takes on the receiver's downlink. */
  downSeconds: number
}

/** One worker's clock, uplink and downlink. */
export class SimulatedPeer implements SimulatedClock {
  computingSeconds = 0
  communicatingSeconds = 0
  private uplinkFreeSeconds = 0
  /** When the downlink has received its last message. */
  private lastInSeconds = 0
  private readonly links = new Map<PeerId, SimulatedLink>()

  constructor(
    private readonly selfId: PeerId,
    private readonly getLinkModel: (from: PeerId, to: PeerId) => LinkModel,
    private readonly seed: number,
  ) {}

  get seconds(): number {
    return this.computingSeconds + this.communicatingSeconds
  }

  advance(seconds: number): void {
    if (!(seconds >= 0 && seconds < Number.POSITIVE_INFINITY))
      throw new RangeError(`expected a time of 0 seconds or more to compute for, got ${seconds}`)
    this.computingSeconds += seconds
  }

  save(): ClockState {
    const { computingSeconds, communicatingSeconds, uplinkFreeSeconds, lastInSeconds } = this
    const links = [...this.links].map(([to, link]) => ({ to, ...link.save() }))
    return { computingSeconds, communicatingSeconds, uplinkFreeSeconds, lastInSeconds, links }
  }

  restore({ links, ...times }: ClockState): void {
    Object.assign(this, times)
    for (const { to, ...state } of links) this.getLinkTo(to).restore(state)
  }

  private getLinkTo(to: PeerId): SimulatedLink {
    let link = this.links.get(to)
    if (!link) {
      const linkSeed = crc32(new TextEncoder().encode(JSON.stringify([this.seed, this.selfId, to])))
      link = new SimulatedLink(this.getLinkModel(this.selfId, to), linkSeed)
      this.links.set(to, link)
    }
    return link
  }

  /** Sends a message at the current time. */
  send(to: PeerId, bytes: number): SimulatedArrival {
    const link = this.getLinkTo(to)
    this.uplinkFreeSeconds =
      Math.max(this.seconds, this.uplinkFreeSeconds) + link.computeSendSeconds(bytes)
    return link.drawArrival(this.uplinkFreeSeconds, bytes)
  }

  /** Called when a wait for these messages is over. */
  receive(arrivals: readonly SimulatedArrival[]): void {
    if (arrivals.length === 0) return
    for (const { seconds, downSeconds } of [...arrivals].sort((a, b) => a.seconds - b.seconds))
      this.lastInSeconds = Math.max(seconds, this.lastInSeconds + downSeconds)
    this.communicatingSeconds += Math.max(0, this.lastInSeconds - this.seconds)
  }
}

class SimulatedLink {
  private readonly model: Required<LinkModel>
  private random: ReturnType<typeof xoroshiro128plus>
  private lastArrivalSeconds = 0

  constructor(model: LinkModel, seed: number) {
    this.model = {
      latencyMs: model.latencyMs ?? 0,
      bitsPerSecond: model.bitsPerSecond ?? Number.POSITIVE_INFINITY,
      downBitsPerSecond: model.downBitsPerSecond ?? Number.POSITIVE_INFINITY,
      lossRate: model.lossRate ?? 0,
      retransmissionTimeoutMs: model.retransmissionTimeoutMs ?? DEFAULT_RETRANSMISSION_TIMEOUT_MS,
    }
    const { latencyMs, bitsPerSecond, downBitsPerSecond, lossRate, retransmissionTimeoutMs } =
      this.model
    const areTimesValid = latencyMs >= 0 && retransmissionTimeoutMs >= 0
    const areSpeedsValid = bitsPerSecond > 0 && downBitsPerSecond > 0
    const isLossRateValid = lossRate >= 0 && lossRate < 1
    if (!areTimesValid || !areSpeedsValid || !isLossRateValid)
      throw new RangeError(
        `expected latencyMs and retransmissionTimeoutMs of 0 or more, rates above 0 and a lossRate from 0 to below 1, got ${JSON.stringify(model)}`,
      )
    this.random = xoroshiro128plus(seed | 0)
  }

  save(): Omit<ClockState['links'][number], 'to'> {
    return { lastArrivalSeconds: this.lastArrivalSeconds, losses: this.random.getState() }
  }

  restore({ lastArrivalSeconds, losses }: ReturnType<SimulatedLink['save']>): void {
    this.lastArrivalSeconds = lastArrivalSeconds
    this.random = xoroshiro128plusFromState(losses)
  }

  computeSendSeconds(bytes: number): number {
    return (8 * bytes) / this.model.bitsPerSecond
  }

  drawArrival(departureSeconds: number, bytes: number): SimulatedArrival {
    const { latencyMs, downBitsPerSecond, lossRate, retransmissionTimeoutMs } = this.model
    let seconds = departureSeconds + latencyMs / 1000
    while (lossRate > 0 && uniformFloat64(this.random) < lossRate)
      seconds += retransmissionTimeoutMs / 1000 + this.computeSendSeconds(bytes)
    this.lastArrivalSeconds = Math.max(seconds, this.lastArrivalSeconds)
    return { seconds: this.lastArrivalSeconds, downSeconds: (8 * bytes) / downBitsPerSecond }
  }
}
