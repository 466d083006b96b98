/*
 * A locked room belongs to the tab that has locked it, also while that tab reloads and another one
 * stands in as host.
 *
 * The room's document contains the owner's claim: the hash of a secret that only its tab knows.
 * With the secret, the tab gets the role of host back. Whenever a claim is replaced, its secret is
 * published in the document. Until they see it there, all tabs keep what the owner has decided,
 * whatever another host says.
 */

import type { PeerId } from '../wire/types.ts'
import { isSame, MAX_GIVEN_UP, type RoomDocument } from './document.ts'
import { hashOf, type TabStorage } from './identity.ts'
import { randomHex } from './session.ts'

/**
 * Seconds in which the tab that has locked a room may come back. Until then, no other tab may do
 * what only the host may.
 */
export const ABSENCE_S = 300
/**
 * The others stop waiting a little earlier than the stand-in, so that they follow its first
 * decision.
 */
const KEPT_MS = (ABSENCE_S - 30) * 1_000

/** Returns the owner's plan with those parts of a stand-in's plan that it may change. */
export type KeepPlan = (owners: unknown, standIns: unknown) => unknown

/** Whether a document shows that this claim has been replaced by the tab that had it. */
export const isGivenUp = (claim: string, { givenUp = [] }: RoomDocument): boolean =>
  givenUp.some((secret) => hashOf(secret) === claim)

/** What a tab remembers of the decisions in a locked room. */
export class KeptDecisions {
  keepPlan: KeepPlan = (owners) => owners
  /** The owner's last document; null unless the room is locked. */
  private kept: RoomDocument | null = null
  /**
   * When the owner was last there. A page that was asleep must not wait longer for that, so this is
   * the time of day.
   */
  private seenAtMs = 0

  /** Returns what this page believes of a document that this tab has sent. */
  believe(document: RoomDocument, from: PeerId): RoomDocument {
    const { kept } = this
    if (
      !kept ||
      from === kept.host ||
      isGivenUp(kept.claim, document) ||
      Date.now() - this.seenAtMs > KEPT_MS
    ) {
      // A host of an older version has no `givenUp`, and could never show that it is back.
      this.kept = document.locked && document.claim !== '' && document.givenUp ? document : null
      this.seenAtMs = Date.now()
      return document
    }
    const plan = this.keepPlan(kept.plan, document.plan)
    return {
      ...document,
      locked: true,
      claim: kept.claim,
      plan: isSame(plan, document.plan) ? document.plan : plan,
    }
  }

  /** Called when this page is a host with all rights, or the owner has called it back. */
  forget(): void {
    this.kept = null
  }

  /** Must be called every second. */
  tick(isLinked: (id: PeerId) => boolean): void {
    if (this.kept && isLinked(this.kept.host)) this.seenAtMs = Date.now()
  }
}

/** The secrets behind this tab's claims. */
export class HostClaim {
  private readonly key: string
  /**
   * The newest is last. A page that founds a room after a reload still needs the one before, if its
   * old room turns up.
   */
  private secrets: string[]
  private readonly spent = new Set<string>()

  /** Without a storage, the secrets are lost with the page. */
  constructor(
    room: string,
    private readonly storage?: TabStorage,
  ) {
    this.key = `tabswarm-host ${room}`
    this.secrets = storage?.getItem(this.key)?.match(/[0-9a-f]{32}/g) ?? []
  }

  /** Returns the changes of the document with which this tab makes a new claim. */
  stake(document: RoomDocument): Pick<RoomDocument, 'claim' | 'givenUp'> {
    const { givenUp } = this.giveUp(document)
    const secret = randomHex(16)
    this.secrets = [...this.secrets, secret].slice(-MAX_GIVEN_UP)
    this.storage?.setItem(this.key, this.secrets.join(' '))
    return { claim: hashOf(secret), givenUp }
  }

  /** Returns the changes of the document after which nobody has a claim. */
  giveUp({ givenUp = [] }: RoomDocument): Pick<RoomDocument, 'claim' | 'givenUp'> {
    return {
      claim: '',
      givenUp: [
        ...givenUp.filter((secret) => !this.secrets.includes(secret)),
        ...this.secrets,
      ].slice(-MAX_GIVEN_UP),
    }
  }

  /** Returns the secret for a host whose document has its hash. Works only once. */
  spend(claim: string): string | null {
    if (!this.canSpend(claim)) return null
    this.spent.add(claim)
    return this.canaryOf(claim)
  }

  canSpend(claim: string): boolean {
    return !this.spent.has(claim) && this.isOwn(claim)
  }

  isOwn(claim: string): boolean {
    return this.canaryOf(claim) !== null
  }

  private canaryOf(claim: string): string | null {
    return this.secrets.find((secret) => hashOf(secret) === claim) ?? null
  }
}
