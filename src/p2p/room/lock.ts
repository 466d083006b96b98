/*
 * A locked room belongs to the browser that has locked it, its owner (claim.ts). While the owner is
 * away, for however long, another tab is interim host, without the owner's rights. All tabs keep
 * what the owner has decided, whatever another host says, until the owner's claim is revoked.
 */

import type { PeerId } from '../wire/types.ts'
import { isClaimRevoked, VACANT_CLAIM } from './claim.ts'
import { isSameJson, type RoomDocument } from './document.ts'

/**
 * Returns the owner's plan (the application's part of the room's document), with those parts of the
 * interim host's plan that an interim host may change.
 */
export type InterimPlanFilter = (ownerPlan: unknown, interimPlan: unknown) => unknown

/** Protects the owner's decisions in this tab's copy of the document from an interim host. */
export class LockGuard {
  filterPlan: InterimPlanFilter = (ownerPlan) => ownerPlan
  /** The owner's last document; null unless the room is locked. */
  private ownerDocument: RoomDocument | null = null

  /**
   * Returns a received document, with the owner's decisions restored if an interim host sent it.
   */
  enforce(document: RoomDocument, senderId: PeerId): RoomDocument {
    const { ownerDocument } = this
    if (
      !ownerDocument ||
      senderId === ownerDocument.host ||
      isClaimRevoked(ownerDocument.claim, document)
    ) {
      const hasOwner = document.locked && document.claim !== '' && document.claim !== VACANT_CLAIM
      this.ownerDocument = hasOwner ? document : null
      return document
    }
    const plan = this.filterPlan(ownerDocument.plan, document.plan)
    return {
      ...document,
      locked: true,
      claim: ownerDocument.claim,
      standsIn: true,
      plan: isSameJson(plan, document.plan) ? document.plan : plan,
    }
  }

  /** Called when this page is a host with all rights, or the owner has recalled it (recall.ts). */
  forgetOwner(): void {
    this.ownerDocument = null
  }
}
