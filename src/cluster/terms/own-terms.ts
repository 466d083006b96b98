/*
 * The terms of this tab's data (terms.ts): it stores them for a reload, publishes them to the room,
 * and enforces them. Whatever sends something that is computed from the data calls `admit` first.
 */

import { z } from 'zod'
import { convertEpsilonToRho, DEFAULT_EPSILON } from '../../engine/index.ts'
import type { PeerId, Room, TabStorage } from '../../p2p/index.ts'
import { type About, readAbout } from '../coordinator/plan.ts'
import { Devices } from './devices.ts'
import {
  type Breach,
  type ChosenTerms,
  type DataKind,
  dataKindSchema,
  dataKinds,
  defaultTerms,
  epsilonRange,
  findBreach,
  isBudgetCharged,
  type Release,
  roundUpEpsilon,
  type Terms,
  termsSchema,
} from './terms.ts'

/** A cost is noted here at once. A page also stores a copy of the terms with its data. */
const STORAGE_KEY = 'tabswarm-terms'

/** An owner gives up secure aggregation only for one room, `unmaskedRoom`. */
const storedTermsSchema = z.partialRecord(
  dataKindSchema,
  termsSchema.omit({ secureAggregation: true }).extend({ unmaskedRoom: z.string().nullable() }),
)

export type StoredTerms = NonNullable<z.output<typeof storedTermsSchema>[DataKind]>

/** Identifies the room that a tab is in, and the device that it runs on. */
export interface RoomAndDevice {
  /** Differs between rooms, also between those with one name and different secrets. */
  roomId: string
  /** A secret that the tabs of a device share. */
  deviceSecret: string
}

type TermsState = Pick<About, 'device' | 'terms' | 'declined'>

export class OwnTerms {
  readonly devices: Devices
  private readonly stored: z.output<typeof storedTermsSchema>
  private state: TermsState
  private readonly listeners = new Set<() => void>()

  constructor(
    private readonly room: Room,
    private readonly roomAndDevice: RoomAndDevice,
    private readonly storage?: TabStorage,
  ) {
    const findClaim = (tab: PeerId) =>
      readAbout(room.getState().tabs.find(({ id }) => id === tab)?.about).device
    const { deviceSecret, roomId } = roomAndDevice
    this.devices = new Devices(deviceSecret, roomId, room.selfId, findClaim)
    this.stored = storedTermsSchema.parse(JSON.parse(storage?.getItem(STORAGE_KEY) ?? '{}'))
    this.state = this.buildState(null)
  }

  /** What the other tabs learn. They only use it to propose runs that this tab will accept. */
  getState = (): TermsState => this.state

  /** Calls the listener after every change. Returns a function that stops this. */
  subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  get(kind: DataKind): Terms {
    if (!this.stored[kind]) return defaultTerms
    const { unmaskedRoom, ...terms } = this.stored[kind]
    return { ...terms, secureAggregation: unmaskedRoom !== this.roomAndDevice.roomId }
  }

  choose(kind: DataKind, changes: ChosenTerms): void {
    this.store(kind, termsSchema.parse({ ...this.get(kind), ...changes }))
  }

  /** Returns the terms to store with the data; undefined while they are the defaults. */
  getStored = (kind: DataKind): StoredTerms | undefined => this.stored[kind]

  /**
   * Takes on the terms that were stored with the data. Where this tab has terms too, the stricter
   * ones hold, so that opening data can never weaken its protection.
   */
  restore(kind: DataKind, { unmaskedRoom, ...dataTerms }: StoredTerms): void {
    const secureAggregation = unmaskedRoom !== this.roomAndDevice.roomId
    const tabTerms = this.stored[kind] ? this.get(kind) : { ...dataTerms, secureAggregation }
    this.store(kind, {
      secureAggregation: secureAggregation || tabTerms.secureAggregation,
      differentialPrivacy: dataTerms.differentialPrivacy || tabTerms.differentialPrivacy,
      maxEpsilon: Math.min(dataTerms.maxEpsilon, tabTerms.maxEpsilon),
      spentRho: Math.max(dataTerms.spentRho, tabTerms.spentRho),
    })
  }

  /** Returns a largest epsilon that leaves as much for the next run as the earlier ones have spent. */
  suggestHigherEpsilon(kind: DataKind): number {
    const { spentRho } = this.get(kind)
    const nextRho = Math.min(spentRho, convertEpsilonToRho(DEFAULT_EPSILON))
    return Math.min(epsilonRange.max, roundUpEpsilon(spentRho + nextRho))
  }

  /** Whether a tab of another device is in the room, and so would see a run's metrics and model. */
  get hasOtherDevicesInRoom(): boolean {
    return this.devices.includeOthers(this.room.getState().tabs.map(({ id }) => id))
  }

  /**
   * Returns null if a release may be sent. Otherwise, tells the room that this tab declines it.
   * @param requestId names the run or request that asks for the release
   */
  admit(kind: DataKind, release: Release, requestId: string): Breach | null {
    const breach = findBreach(this.get(kind), release)
    const declined = breach && { ...breach, kind, requestId }
    if (JSON.stringify(declined) !== JSON.stringify(this.state.declined)) this.publish(declined)
    return breach
  }

  /** Withdraws what this tab has said about earlier runs, when another one begins. */
  forgetDeclinedExcept(requestId: string): void {
    const { declined } = this.state
    if (declined && declined.requestId !== requestId) this.publish(null)
  }

  /** Returns what an admitted release costs of the data's budget. */
  findCost(kind: DataKind, { rho, reachesOtherDevices }: Release): number {
    return Number.isFinite(rho) && isBudgetCharged(this.get(kind), reachesOtherDevices) ? rho : 0
  }

  /** Must be called before the release is sent, so that a reload cannot lose its cost. */
  spend(kind: DataKind, rho: number): void {
    const terms = this.get(kind)
    if (rho > 0) this.store(kind, { ...terms, spentRho: terms.spentRho + rho })
  }

  private store(kind: DataKind, { secureAggregation, ...terms }: Terms): void {
    this.stored[kind] = {
      ...terms,
      unmaskedRoom: secureAggregation ? null : this.roomAndDevice.roomId,
    }
    this.storage?.setItem(STORAGE_KEY, JSON.stringify(this.stored))
    this.publish(null)
  }

  private publish(declined: About['declined']): void {
    this.state = this.buildState(declined)
    for (const listener of this.listeners) listener()
  }

  private buildState(declined: About['declined']): TermsState {
    const kinds = dataKinds.filter((kind) => kind in this.stored)
    const terms = Object.fromEntries(kinds.map((kind) => [kind, this.get(kind)]))
    return { device: this.devices.own, terms, declined }
  }
}
