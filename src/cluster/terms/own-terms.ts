/*
 * The terms of this tab's data (terms.ts): it stores them for a reload, publishes them to the room,
 * and enforces them. Whatever sends something that is computed from the data calls `admit` first.
 * What the data has spent is in the device's ledger (ledger.ts).
 */

import { z } from 'zod'
import { convertEpsilonToRho, DEFAULT_EPSILON, FIXED_BATCH_RHO_FACTOR } from '../../engine/index.ts'
import type { PeerId, Room, TabStorage } from '../../p2p/index.ts'
import { type About, readAbout } from '../coordinator/plan.ts'
import { Agreements } from './agreements.ts'
import { Devices } from './devices.ts'
import {
  BudgetLedger,
  type ChargeStore,
  createMemoryChargeStore,
  type ExampleIds,
} from './ledger.ts'
import {
  allowsUnmasked,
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

/** A page also stores a copy of the terms with its data. */
const STORAGE_KEY = 'tabswarm-terms'

const storedTermsSchema = termsSchema.pick({ differentialPrivacy: true, maxEpsilon: true }).extend({
  /** What release 0.6.0 has counted. It moves to the ledger as soon as its data is loaded. */
  spentRho: z.number().min(0).optional(),
})

export type StoredTerms = z.output<typeof storedTermsSchema>

const storedTermsByKindSchema = z.partialRecord(dataKindSchema, storedTermsSchema)

/** Identifies the room that a tab is in, and the device that it runs on. */
export interface RoomAndDevice {
  /** Differs between rooms, also between those with one name and different secrets. */
  roomId: string
  /** A secret that the tabs of a device share. */
  deviceSecret: string
  /** Has the budgets that the device has spent. By default, they are lost with this tab. */
  chargeStore?: ChargeStore
}

/** Returns the ids of some data, which it computes on the first call. */
export type DataIdentity = () => ExampleIds

/** Data that nobody has identified shares one budget. */
const UNIDENTIFIED: ExampleIds = new Set([-1])

type TermsState = Pick<About, 'device' | 'terms' | 'declined'>

export class OwnTerms {
  readonly devices: Devices
  private readonly ledger: BudgetLedger
  private readonly agreements: Agreements
  private readonly stored: z.output<typeof storedTermsByKindSchema>
  /** The data for which a program has given up secure aggregation, for as long as it runs. */
  private readonly unmaskedKinds = new Set<DataKind>()
  private readonly dataByKind = new Map<DataKind, DataIdentity>()
  private state: TermsState
  private readonly listeners = new Set<() => void>()

  constructor(
    private readonly room: Room,
    { roomId, deviceSecret, chargeStore = createMemoryChargeStore() }: RoomAndDevice,
    private readonly storage?: TabStorage,
  ) {
    const findClaim = (tab: PeerId) =>
      readAbout(room.getState().tabs.find(({ id }) => id === tab)?.about).device
    this.devices = new Devices(deviceSecret, roomId, room.selfId, findClaim)
    this.ledger = new BudgetLedger(chargeStore)
    this.agreements = new Agreements(this.devices.own.id, storage)
    this.stored = storedTermsByKindSchema.parse(JSON.parse(storage?.getItem(STORAGE_KEY) ?? '{}'))
    this.state = this.buildState(null)
  }

  /** What the other tabs learn. They only use it to propose runs that this tab will accept. */
  getState = (): TermsState => this.state

  /** Calls the listener after every change. Returns a function that stops this. */
  subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  get(kind: DataKind, data = this.getData(kind)): Terms {
    const { differentialPrivacy, maxEpsilon, spentRho = 0 } = this.stored[kind] ?? defaultTerms
    return {
      secureAggregation: !this.unmaskedKinds.has(kind),
      agreedDevices: this.agreements.listDevices(kind),
      differentialPrivacy,
      maxEpsilon,
      spentRho: Math.max(this.ledger.findSpentRho(data), FIXED_BATCH_RHO_FACTOR * spentRho),
    }
  }

  /** `secureAggregation: false` holds against every device, so a page calls `agree` instead. */
  choose(kind: DataKind, changes: ChosenTerms): void {
    const { differentialPrivacy, maxEpsilon } = termsSchema.parse({ ...this.get(kind), ...changes })
    if (changes.secureAggregation === false) this.unmaskedKinds.add(kind)
    else if (changes.secureAggregation) {
      this.unmaskedKinds.delete(kind)
      this.agreements.withdraw(kind)
    }
    this.store(kind, { ...this.stored[kind], differentialPrivacy, maxEpsilon })
  }

  /** Agrees to go without secure aggregation with the devices that are in the room now. */
  agree(kind: DataKind): void {
    this.agreements.agree(kind, this.listDevicesInRoom())
    this.publish(null)
  }

  /** Whether the owner has agreed to go without secure aggregation with everybody in the room. */
  hasAgreed(kind: DataKind): boolean {
    return allowsUnmasked(this.get(kind), this.listDevicesInRoom())
  }

  /** Ends the agreements with devices that have left. Call it regularly, and when the room changes. */
  endLapsedAgreements(): void {
    if (this.agreements.endLapsed(() => this.listDevicesInRoom())) this.refresh()
  }

  /**
   * Says which data this tab has now, and so whose budget is spent.
   * @param listIds returns a hash of each example; null without data
   */
  setData(kind: DataKind, listIds: (() => number[]) | null): void {
    let ids: ExampleIds | undefined
    if (listIds) this.dataByKind.set(kind, () => (ids ??= new Set(listIds())))
    else this.dataByKind.delete(kind)
    if (listIds) this.moveEarlierBudgetToLedger(kind)
    this.refresh()
  }

  getData(kind: DataKind): DataIdentity {
    return this.dataByKind.get(kind) ?? (() => UNIDENTIFIED)
  }

  /** Returns the terms to store with the data; undefined while they are the defaults. */
  getStored = (kind: DataKind): StoredTerms | undefined => this.stored[kind]

  /**
   * Takes on the terms that were stored with the data that is about to be loaded. Where this tab has
   * terms too, the stricter ones hold, so that opening data can never weaken its protection.
   */
  restore(kind: DataKind, dataTerms: StoredTerms): void {
    const tabTerms = this.stored[kind] ?? dataTerms
    const spentRho = Math.max(dataTerms.spentRho ?? 0, tabTerms.spentRho ?? 0)
    this.store(kind, {
      differentialPrivacy: dataTerms.differentialPrivacy || tabTerms.differentialPrivacy,
      maxEpsilon: Math.min(dataTerms.maxEpsilon, tabTerms.maxEpsilon),
      ...(spentRho > 0 && { spentRho }),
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
    return this.listDevicesInRoom().length > 1
  }

  /** The list includes this device. */
  listDevicesInRoom(): string[] {
    const { selfId, tabs } = this.room.getState()
    return this.devices.list([selfId, ...tabs.map(({ id }) => id)])
  }

  /**
   * Returns null if a release may be sent. Otherwise, tells the room that this tab declines it.
   * @param requestId names the run or request that asks for the release
   * @param data what the release is computed from, if the tab may have other data by now
   */
  admit(kind: DataKind, release: Release, requestId: string, data?: DataIdentity): Breach | null {
    const breach = findBreach(this.get(kind, data), release)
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
  spend(kind: DataKind, rho: number, data = this.getData(kind)): void {
    if (rho === 0) return
    this.ledger.charge(data(), rho)
    this.publish(null)
  }

  private moveEarlierBudgetToLedger(kind: DataKind): void {
    if (!this.stored[kind]?.spentRho) return
    const { spentRho, ...terms } = this.stored[kind]
    // The tab and its stored data both have a copy, which must count once.
    this.spend(kind, this.get(kind).spentRho - this.ledger.findSpentRho(this.getData(kind)))
    this.store(kind, terms)
  }

  private store(kind: DataKind, terms: StoredTerms): void {
    this.stored[kind] = terms
    this.storage?.setItem(STORAGE_KEY, JSON.stringify(this.stored))
    this.publish(null)
  }

  private refresh(): void {
    const { declined, terms } = this.state
    const hasChanged = JSON.stringify(this.buildState(null).terms) !== JSON.stringify(terms)
    // A budget that was too small for the former data says nothing about the new one.
    if (hasChanged) this.publish(declined?.term === 'maxEpsilon' ? null : declined)
  }

  private publish(declined: About['declined']): void {
    this.state = this.buildState(declined)
    for (const listener of this.listeners) listener()
  }

  private buildState(declined: About['declined']): TermsState {
    const changedTerms = dataKinds
      .map((kind) => [kind, this.get(kind)] as const)
      .filter(([, terms]) => JSON.stringify(terms) !== JSON.stringify(defaultTerms))
    return { device: this.devices.own, terms: Object.fromEntries(changedTerms), declined }
  }
}
