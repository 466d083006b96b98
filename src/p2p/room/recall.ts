/*
 * How the *owner* of a locked room (the tab that locked it) gets its tabs back after a reload.
 * Meanwhile another tab was *interim host*, and normally hands the role back when the owner shows
 * it a secret (lock.ts). But it could refuse.
 *
 * So the owner also gives each tab a secret token of its own, a *pass*, and stores the room. After
 * a reload it *recalls* the tabs that do not come back: it dials them, and proves to each that it
 * knows its pass.
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'
import { documentSchema, type RoomDocument } from './document.ts'
import { hashSecret, type TabStorage } from './identity.ts'
import type { Links } from './links.ts'
import { WAIT_FOR_OWNER_S } from './lock.ts'
import { randomHex } from './room-key.ts'

/** The period after a reload in which the owner sends recall messages, once a second. */
const RECALL_PERIOD_S = { from: 10, to: 120 }
/**
 * A tab ignores this many recall messages, because an honest interim host hands the room back
 * without interrupting its run.
 */
const IGNORED_RECALLS = 15

/**
 * The passes are derived from this secret. Unlike the secrets behind a tab's id and its claim to be
 * host (lock.ts), it is never sent.
 */
const PAGE_SECRET = randomHex(16)

const storedRoomSchema = z.object({ secret: z.string(), document: documentSchema })

/**
 * Returns the proof of knowing a pass. It includes the caller's id, so no other tab can replay it.
 */
const computeRecallProof = (pass: string, caller: PeerId) => hashSecret(`${pass} ${caller}`)

/** The owner's side: it stores the locked room, and recalls its tabs after a reload. */
export class TabRecaller {
  /** The document (replicated state) of the locked room that this tab owned before its reload. */
  readonly formerDocument: RoomDocument | null
  private readonly storageKey: string
  private readonly secret: string
  /** The tabs of the former room that have not joined this page yet. */
  private readonly missingTabIds: Set<PeerId>
  private storedDocument: RoomDocument | null = null
  private uptimeS = 0

  constructor(
    private readonly selfId: PeerId,
    private readonly links: Links,
    room: string,
    private readonly storage?: TabStorage,
  ) {
    this.storageKey = `tabswarm-owned ${room}`
    const storedRoom = parseStoredRoom(storage?.getItem(this.storageKey))
    this.secret = storedRoom?.secret ?? hashSecret(`${PAGE_SECRET} ${selfId}`)
    this.formerDocument = storedRoom?.document ?? null
    const formerTabIds = Object.keys(this.formerDocument?.tabs ?? {})
    this.missingTabIds = new Set(formerTabIds.filter((id) => id !== this.formerDocument?.host))
  }

  /**
   * The tabs that this page recalls now. A duplicate of the owner's tab has the same storage, but
   * it is linked to the original, and so recalls nobody.
   */
  get tabsToRecall(): PeerId[] {
    if (!this.formerDocument || this.uptimeS < RECALL_PERIOD_S.from) return []
    return this.links.has(this.formerDocument.host) ? [] : [...this.missingTabIds]
  }

  /** Called when a tab has joined this page as its host. */
  markReturned(id: PeerId): void {
    this.missingTabIds.delete(id)
  }

  /**
   * Must be called every second, with the document of the locked room that this page owns, if there
   * is one.
   */
  tick(ownedDocument: RoomDocument | null): void {
    this.uptimeS++
    if (this.uptimeS > RECALL_PERIOD_S.to) this.missingTabIds.clear()
    for (const id of this.tabsToRecall)
      this.links
        .get(id)
        ?.send({ type: 'recall', proof: computeRecallProof(this.derivePass(id), this.selfId) })
    this.storeRoom(ownedDocument)
  }

  /** Stores the locked room that this page owns, for the time after a reload. */
  storeRoom(ownedDocument: RoomDocument | null): void {
    if (ownedDocument === this.storedDocument) return
    this.storedDocument = ownedDocument
    this.storage?.setItem(
      this.storageKey,
      ownedDocument ? JSON.stringify({ secret: this.secret, document: ownedDocument }) : '',
    )
  }

  derivePass(id: PeerId): string {
    return hashSecret(`${this.secret} ${id}`)
  }
}

function parseStoredRoom(
  text: string | null | undefined,
): z.output<typeof storedRoomSchema> | undefined {
  try {
    return storedRoomSchema.parse(JSON.parse(text ?? ''))
  } catch {
    return undefined
  }
}

/**
 * The side of every other tab: it keeps the owner's pass, and checks recall messages against it.
 */
export class RecallPass {
  private ownerPass: {
    pass: string
    owner: PeerId
    ownerAbsentS: number
    recallCount: number
  } | null = null
  private offeredPass: { pass: string; host: PeerId } | null = null

  /**
   * Records the pass that every host sends with its first document. It takes effect once that host
   * locks the room.
   */
  offer(pass: string, host: PeerId): void {
    this.offeredPass = { pass, host }
  }

  /**
   * Accepts the offered pass if its host has locked the room. Drops a pass when its owner unlocks
   * the room or hands it over. Until then, no interim host can replace it.
   */
  onDocument({ locked, host }: RoomDocument, senderId: PeerId): void {
    const { ownerPass, offeredPass } = this
    if (!locked || host !== senderId) {
      const isFromOwner = senderId === ownerPass?.owner
      if (isFromOwner) this.ownerPass = null
      return
    }
    if (offeredPass?.host === senderId && (!ownerPass || ownerPass.pass === offeredPass.pass))
      this.ownerPass = { pass: offeredPass.pass, owner: senderId, ownerAbsentS: 0, recallCount: 0 }
  }

  /**
   * Counts a valid recall message. Returns whether this page must now leave its host for the
   * caller.
   */
  acceptRecall(proof: string, caller: PeerId, host: PeerId): boolean {
    const { ownerPass } = this
    if (
      !ownerPass ||
      host === ownerPass.owner ||
      host === caller ||
      proof !== computeRecallProof(ownerPass.pass, caller)
    )
      return false
    ownerPass.ownerAbsentS = 0
    ownerPass.recallCount++
    if (ownerPass.recallCount <= IGNORED_RECALLS) return false
    ownerPass.recallCount = 0
    return true
  }

  /** Must be called every second. A pass expires just before the interim host gets all rights. */
  tick(host: PeerId): void {
    if (!this.ownerPass || host === this.ownerPass.owner) return
    this.ownerPass.ownerAbsentS++
    if (this.ownerPass.ownerAbsentS > WAIT_FOR_OWNER_S) this.ownerPass = null
  }
}
