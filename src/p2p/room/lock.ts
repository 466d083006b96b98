/*
 * A locked room belongs to the tab that has locked it, its owner. While the owner reloads, another
 * tab is interim host, without the owner's rights.
 *
 * The room's document contains the owner's claim: the hash of a secret that only its tab knows.
 * With the secret, the tab gets the role of host back. A claim is revoked by publishing its secret
 * in the document's field `givenUp`. Until they see it there, all tabs keep what the owner has
 * decided, whatever another host says.
 */

import type { PeerId } from '../wire/types.ts'
import { isSameJson, MAX_REVOKED_CLAIMS, type RoomDocument } from './document.ts'
import { hashSecret, type TabStorage } from './identity.ts'
import { randomHex } from './room-key.ts'

/** The time in which the owner may come back. After it, the interim host gets all rights. */
export const MAX_OWNER_ABSENCE_S = 300
/**
 * The other tabs stop waiting for the owner a little earlier than the interim host, so that they
 * follow its first decision.
 */
export const WAIT_FOR_OWNER_S = MAX_OWNER_ABSENCE_S - 30

/**
 * Returns the owner's plan (the application's part of the room's document), with those parts of the
 * interim host's plan that an interim host may change.
 */
export type InterimPlanFilter = (ownerPlan: unknown, interimPlan: unknown) => unknown

/** Returns whether a document shows that this claim has been revoked by the tab that had it. */
export const isClaimRevoked = (claim: string, { givenUp }: RoomDocument): boolean =>
  givenUp.some((secret) => hashSecret(secret) === claim)

/** Protects the owner's decisions in this tab's copy of the document from an interim host. */
export class LockGuard {
  filterPlan: InterimPlanFilter = (ownerPlan) => ownerPlan
  /** The owner's last document; null unless the room is locked. */
  private ownerDocument: RoomDocument | null = null
  /**
   * When the owner was last connected. This is wall-clock time and not ticks, so that a page that
   * was suspended does not wait longer.
   */
  private ownerSeenAtMs = 0

  /**
   * Returns a received document, with the owner's decisions restored if an interim host sent it.
   */
  enforce(document: RoomDocument, senderId: PeerId): RoomDocument {
    const { ownerDocument } = this
    if (
      !ownerDocument ||
      senderId === ownerDocument.host ||
      isClaimRevoked(ownerDocument.claim, document) ||
      Date.now() - this.ownerSeenAtMs > WAIT_FOR_OWNER_S * 1_000
    ) {
      const hasOwner = document.locked && document.claim !== ''
      this.ownerDocument = hasOwner ? document : null
      this.ownerSeenAtMs = Date.now()
      return document
    }
    const plan = this.filterPlan(ownerDocument.plan, document.plan)
    return {
      ...document,
      locked: true,
      claim: ownerDocument.claim,
      plan: isSameJson(plan, document.plan) ? document.plan : plan,
    }
  }

  /** Called when this page is a host with all rights, or the owner has recalled it (recall.ts). */
  forgetOwner(): void {
    this.ownerDocument = null
  }

  /** Must be called every second. */
  tick(isLinked: (id: PeerId) => boolean): void {
    if (this.ownerDocument && isLinked(this.ownerDocument.host)) this.ownerSeenAtMs = Date.now()
  }
}

/** The secrets behind this tab's claims. */
export class HostClaim {
  private readonly storageKey: string
  /**
   * The newest secret is last. Older ones are kept, because a page that founds a new room after a
   * reload still needs its earlier secret if it finds its old room again.
   */
  private secrets: string[]
  private readonly revealedClaims = new Set<string>()

  /** Without a storage, the secrets are lost with the page. */
  constructor(
    room: string,
    private readonly storage?: TabStorage,
  ) {
    this.storageKey = `tabswarm-host ${room}`
    this.secrets = storage?.getItem(this.storageKey)?.match(/[0-9a-f]{32}/g) ?? []
  }

  /**
   * Creates a new secret. Returns the fields of the document that replace the old claim with it.
   */
  renew(document: RoomDocument): Pick<RoomDocument, 'claim' | 'givenUp'> {
    const { givenUp } = this.revoke(document)
    const secret = randomHex(16)
    this.secrets = [...this.secrets, secret].slice(-MAX_REVOKED_CLAIMS)
    this.storage?.setItem(this.storageKey, this.secrets.join(' '))
    return { claim: hashSecret(secret), givenUp }
  }

  /** Returns the fields of the document that revoke all claims of this tab, and leave no claim. */
  revoke({ givenUp }: RoomDocument): Pick<RoomDocument, 'claim' | 'givenUp'> {
    return {
      claim: '',
      givenUp: [
        ...givenUp.filter((secret) => !this.secrets.includes(secret)),
        ...this.secrets,
      ].slice(-MAX_REVOKED_CLAIMS),
    }
  }

  /**
   * Returns the secret behind a claim, to be sent to the host. Returns null if the claim is not
   * this tab's, or its secret has been revealed already.
   */
  revealSecret(claim: string): string | null {
    if (!this.canReveal(claim)) return null
    this.revealedClaims.add(claim)
    return this.findSecret(claim)
  }

  canReveal(claim: string): boolean {
    return !this.revealedClaims.has(claim) && this.isOwn(claim)
  }

  isOwn(claim: string): boolean {
    return this.findSecret(claim) !== null
  }

  private findSecret(claim: string): string | null {
    return this.secrets.find((secret) => hashSecret(secret) === claim) ?? null
  }
}
