/*
 * The channels over which the tabs answer one request for the statistics of their tables
 * (table-sums.ts). The members take the same steps in the same order, and all get each result.
 */

import { RunRefused } from '../../../cluster/index.ts'
import { RosterChanged, sum } from '../../../engine/index.ts'
import { Exchange, listGatherPartners, type PeerId, type Room } from '../../../p2p/index.ts'
import { recoverSumsFromLimbs, splitSumsIntoLimbs } from '../tables/sums.ts'

/**
 * Limits the JSON of all schemas together, that of all outlines, and that of a layout. Schemas and
 * the layout are in the room's shared state, which must fit into one message.
 */
export const MAX_JSON_CHARACTERS = 160_000
/** The notations of its columns make an outline up to twice as long as the table's schema. */
const MAX_GATHERED_CHARACTERS = 2 * MAX_JSON_CHARACTERS
export const TOO_LONG_MESSAGE = `The names of the columns and categories in this room are too long; allowed: ${MAX_JSON_CHARACTERS.toLocaleString('en-US')} characters of all tables together. Remove columns from the files.`

/** Two limbs hold an integer of 32 bits. */
const LIMBS_PER_INTEGER = 2

export class TableRound {
  /** this tab's position among the members */
  readonly rank: number
  /** the tabs to which this one needs channels */
  readonly partners: PeerId[]
  private readonly outboxes: Map<PeerId, { frames: ArrayBuffer[]; sent: number }>
  private readonly exchange: Exchange
  private onFrame?: (from: PeerId, frame: ArrayBuffer) => void

  constructor(
    private readonly room: Room,
    id: string,
    readonly members: PeerId[],
    isMasked: boolean,
  ) {
    this.rank = members.indexOf(room.selfId)
    this.partners = listGatherPartners(this.rank, members.length).map((rank) => members[rank])
    this.outboxes = new Map(this.partners.map((partner) => [partner, { frames: [], sent: 0 }]))
    this.exchange = new Exchange({
      run: id,
      self: room.selfId,
      roster: { number: 1, members },
      transport: {
        send: (to, frame) => {
          this.outboxes.get(to)?.frames.push(frame)
          this.flush()
        },
        onMessage: (handler) => {
          this.onFrame = handler
        },
      },
      secureAggregation: isMasked,
      mixing: () => [],
      createRosterChangedError: (number) => new RosterChanged(number),
    })
  }

  /** Returns the sums over all members. */
  async addSums(ownSums: readonly bigint[], limbsPerSum?: number): Promise<bigint[]> {
    // The exchange averages floats, so each large integer is split into small pieces (limbs).
    const values = splitSumsIntoLimbs(ownSums, limbsPerSum)
    await this.exchange.average([{ kind: 'evaluation', values }])
    return recoverSumsFromLimbs(values, this.members.length, limbsPerSum)
  }

  async addIntegers(ownIntegers: readonly number[]): Promise<number[]> {
    return (await this.addSums(ownIntegers.map(BigInt), LIMBS_PER_INTEGER)).map(Number)
  }

  /**
   * Returns each member's value, which is not validated. Each member writes its JSON into its own
   * part of a vector of zeros, so nothing is hidden from the others.
   * @throws RunRefused if the values are too long
   */
  async gather(ownValue: unknown): Promise<unknown[]> {
    const json = JSON.stringify(ownValue)
    const lengths = await this.addIntegers(
      this.members.map((_, rank) => (rank === this.rank ? json.length : 0)),
    )
    if (sum(lengths.map(Math.abs)) > MAX_GATHERED_CHARACTERS) throw new RunRefused(TOO_LONG_MESSAGE)
    const codes = await this.addIntegers(
      lengths.flatMap((length, rank) =>
        Array.from({ length }, (_, i) => (rank === this.rank ? json.charCodeAt(i) || 0 : 0)),
      ),
    )
    const characters = codes.map((code) => String.fromCharCode(code))
    return lengths.map((length) => JSON.parse(characters.splice(0, length).join('')))
  }

  receive(from: PeerId, frame: ArrayBuffer): void {
    this.onFrame?.(from, frame)
  }

  /**
   * Sends the pending frames. It is called whenever the room changes. Frames may be lost when a
   * channel closes, so a new channel gets all of them again. The receiver drops duplicates.
   */
  flush(): void {
    for (const [partner, outbox] of this.outboxes) {
      if (!this.room.isConnectedTo([partner])) outbox.sent = 0
      while (this.room.isConnectedTo([partner]) && outbox.sent < outbox.frames.length)
        this.room.sendData(partner, 'sums', outbox.frames[outbox.sent++])
    }
  }

  /** Returns the tabs for which this one waits. */
  listAwaitedTabs(): PeerId[] {
    const unconnected = this.partners.filter((partner) => !this.room.isConnectedTo([partner]))
    return [...unconnected, ...this.exchange.waitingFor()]
  }

  close(): void {
    this.exchange.close()
  }
}
