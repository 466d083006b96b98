/*
 * An owner's agreements to train without secure aggregation. An agreement names the devices that
 * were in the room, and ends for each of them when it leaves. It outlasts a reload, but not its tab.
 */

import { z } from 'zod'
import type { TabStorage } from '../../p2p/index.ts'
import { UNKNOWN_DEVICE } from './devices.ts'
import { type DataKind, dataKindSchema, dataKinds } from './terms.ts'

const STORAGE_KEY = 'tabswarm-agreements'
/** A device that is away for less time is reloading its tab. */
const MAX_ABSENCE_MS = 60_000

const devicesByKindSchema = z.partialRecord(dataKindSchema, z.array(z.string()))

export class Agreements {
  private readonly devicesByKind: z.output<typeof devicesByKindSchema>
  private readonly absentSinceMs = new Map<string, number>()

  /** @param ownDevice differs between rooms, so an agreement without it is of another room */
  constructor(
    private readonly ownDevice: string,
    private readonly storage?: TabStorage,
  ) {
    this.devicesByKind = devicesByKindSchema.parse(
      JSON.parse(storage?.getItem(STORAGE_KEY) ?? '{}'),
    )
  }

  listDevices(kind: DataKind): string[] {
    const devices = this.devicesByKind[kind] ?? []
    return devices.includes(this.ownDevice) ? devices : []
  }

  agree(kind: DataKind, presentDevices: readonly string[]): void {
    const devices = new Set([...this.listDevices(kind), ...presentDevices])
    devices.delete(UNKNOWN_DEVICE)
    this.store(kind, [...devices])
  }

  withdraw(kind: DataKind): void {
    this.store(kind, [])
  }

  /** Returns whether an agreement has ended for any device. */
  endLapsed(listPresentDevices: () => string[]): boolean {
    const agreedDevices = dataKinds.flatMap((kind) => this.listDevices(kind))
    if (agreedDevices.length === 0) return false
    const presentDevices = listPresentDevices()
    const nowMs = Date.now()
    const lapsedDevices = agreedDevices.filter(
      (id) => nowMs - (this.absentSinceMs.get(id) ?? nowMs) > MAX_ABSENCE_MS,
    )
    for (const id of agreedDevices)
      if (presentDevices.includes(id) || lapsedDevices.includes(id)) this.absentSinceMs.delete(id)
      else if (!this.absentSinceMs.has(id)) this.absentSinceMs.set(id, nowMs)
    if (lapsedDevices.length === 0) return false
    for (const kind of dataKinds) {
      const devices = this.listDevices(kind).filter((id) => !lapsedDevices.includes(id))
      this.store(kind, devices.length > 1 ? devices : [])
    }
    return true
  }

  private store(kind: DataKind, devices: string[]): void {
    this.devicesByKind[kind] = devices
    this.storage?.setItem(STORAGE_KEY, JSON.stringify(this.devicesByKind))
  }
}
