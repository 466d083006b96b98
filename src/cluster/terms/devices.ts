/*
 * Tells which tabs of a room are on this tab's device. All that tabs say about themselves passes
 * through the host, so a tab proves it with a secret that only the tabs of its device know.
 */

import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, randomBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import { z } from 'zod'
import type { PeerId, TabStorage } from '../../p2p/index.ts'

export const deviceSchema = z.object({
  /** The same for all tabs of a device, within one room. */
  id: z.string().max(32),
  /** Shows the other tabs of the device that this tab's id is one of theirs. */
  proof: z.string().max(32),
  /** Secure aggregation needs Web Crypto, which browsers do not offer on plain http. */
  canMask: z.boolean(),
})

export type Device = z.output<typeof deviceSchema>

/** Every tab may publish the ids of all others, so they are short. */
const ID_LENGTH = 10
/** Stands for the device of a tab that has named none. No owner can agree to it. */
export const UNKNOWN_DEVICE = ''
const SECRET_STORAGE_KEY = 'tabswarm-device'
const PROCESS_SECRET = bytesToHex(randomBytes(16))

/**
 * Returns the secret of this device, which is never sent.
 * @param browserStorage shared by the tabs of a browser. Without it, the device is this process.
 */
export function getDeviceSecret(browserStorage?: TabStorage): string {
  const secret = browserStorage?.getItem(SECRET_STORAGE_KEY) ?? PROCESS_SECRET
  browserStorage?.setItem(SECRET_STORAGE_KEY, secret)
  return secret
}

export class Devices {
  /** What this tab publishes. */
  readonly own: Device
  /** A tab stays listed after it has left, because a run names it until the next roster. */
  private readonly deviceIdByTab = new Map<PeerId, string>()

  constructor(
    private readonly secret: string,
    roomId: string,
    selfId: PeerId,
    private readonly findClaim: (tab: PeerId) => Device | null,
  ) {
    const canMask = globalThis.crypto.subtle !== undefined
    this.own = {
      id: this.sign(`room ${roomId}`).slice(0, ID_LENGTH),
      proof: this.sign(`tab ${selfId}`),
      canMask,
    }
    this.deviceIdByTab.set(selfId, this.own.id)
  }

  /** Whether any of these tabs has not proven that it is on this device. */
  includeOthers(tabs: readonly PeerId[]): boolean {
    return tabs.map((tab) => this.findDeviceId(tab)).some((id) => id !== this.own.id)
  }

  list(tabs: readonly PeerId[]): string[] {
    return [...new Set(tabs.map((tab) => this.findDeviceId(tab) ?? UNKNOWN_DEVICE))]
  }

  /** Counts the devices of these tabs. Nobody can check that other devices are not in fact one. */
  count(tabs: readonly PeerId[]): number {
    return new Set(tabs.flatMap((tab) => this.findDeviceId(tab) ?? [])).size
  }

  private findDeviceId(tab: PeerId): string | undefined {
    const knownId = this.deviceIdByTab.get(tab)
    const claim = knownId === undefined && this.findClaim(tab)
    if (!claim) return knownId
    const isOwn = claim.proof === this.sign(`tab ${tab}`)
    const otherId = claim.id === this.own.id ? UNKNOWN_DEVICE : claim.id
    const id = isOwn ? this.own.id : otherId
    this.deviceIdByTab.set(tab, id)
    return id
  }

  private sign(text: string): string {
    return bytesToHex(hmac(sha256, utf8ToBytes(this.secret), utf8ToBytes(text))).slice(0, 24)
  }
}
