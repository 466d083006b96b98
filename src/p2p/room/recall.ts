/*
 * How the *owner* of a locked room (the browser that locked it) gets its tabs back when it returns.
 * Meanwhile another tab was *interim host*, and normally hands the role back when the owner shows
 * it a secret (claim.ts). But it could refuse.
 *
 * So the owner also gives each tab a secret token of its own, a *pass*, and stores the room. Its
 * next page *recalls* the tabs that do not come back: it dials them, and proves to each that it
 * knows its pass.
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'
import { documentSchema, type RoomDocument } from './document.ts'
import { hashSecret, type TabStorage } from './identity.ts'
import type { Links } from './links.ts'
import { randomHex } from './room-key.ts'

/** The period after its start in which the owner's page sends recall messages, once a second. */
const RECALL_PERIOD_S = { from: 10, to: 120 }
/**
 * A tab ignores this many recall messages, because an honest interim host hands the room back
 * without interrupting its run.
 */
const IGNORED_RECALLS = 15
/** A tab that has lost its host waits only as long as an honest election takes. */
const IGNORED_RECALLS_WITHOUT_HOST = 5

/**
 * The passes are derived from this secret. Unlike the secrets behind a tab's id and its claim to be
 * host (claim.ts), it is never sent.
 */
const PAGE_SECRET = randomHex(16)

/** A browser stores only the room that it has led last. */
const STORAGE_KEY = 'tabswarm-owned'

const storedRoomSchema = z.object({
  room: z.string(),
  secret: z.string(),
  document: documentSchema,
})

/**
 * Returns the proof of knowing a pass. It includes the caller's id, so no other tab can replay it.
 */
const computeRecallProof = (pass: string, caller: PeerId) => hashSecret(`${pass} ${caller}`)

/** The owner's side: it stores the locked room, and recalls its tabs from its next page. */
export class TabRecaller {
  /** The document (replicated state) of the locked room that this browser has led last. */
  readonly formerDocument: RoomDocument | null
  private secret: string
  /** The tabs of the former room that have not joined this page yet. */
  private readonly missingTabIds: Set<PeerId>
  private storedDocument: RoomDocument | null = null
  private uptimeS = 0

  constructor(
    private readonly selfId: PeerId,
    private readonly links: Links,
    private readonly room: string,
    private readonly browserStorage?: TabStorage,
  ) {
    const storedRoom = this.readStoredRoom()
    this.secret = storedRoom?.secret ?? hashSecret(`${PAGE_SECRET} ${selfId}`)
    this.formerDocument = storedRoom?.document ?? null
    const formerTabIds = Object.keys(this.formerDocument?.tabs ?? {})
    this.missingTabIds = new Set(formerTabIds.filter((id) => id !== this.formerDocument?.host))
  }

  /**
   * The tabs that this page recalls now. While another tab of this browser leads the room, this
   * page is linked to it, and recalls nobody.
   */
  get tabsToRecall(): PeerId[] {
    if (this.missingTabIds.size === 0 || this.uptimeS < RECALL_PERIOD_S.from) return []
    const leader = this.readStoredRoom()?.document.host
    return leader === undefined || this.links.has(leader) ? [] : [...this.missingTabIds]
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

  /** Stores the locked room that this page owns, for this browser's next page. */
  storeRoom(ownedDocument: RoomDocument | null): void {
    if (ownedDocument === this.storedDocument) return
    this.storedDocument = ownedDocument
    const { room, secret, browserStorage } = this
    if (ownedDocument)
      browserStorage?.setItem(
        STORAGE_KEY,
        JSON.stringify({ room, secret, document: ownedDocument }),
      )
    else if (this.readStoredRoom()?.document.host === this.selfId)
      browserStorage?.setItem(STORAGE_KEY, '')
  }

  /** Called when this page becomes host. The passes that another tab of its browser gave stay valid. */
  adoptStoredSecret(): void {
    this.secret = this.readStoredRoom()?.secret ?? this.secret
  }

  derivePass(id: PeerId): string {
    return hashSecret(`${this.secret} ${id}`)
  }

  private readStoredRoom(): z.output<typeof storedRoomSchema> | undefined {
    try {
      const storedRoom = storedRoomSchema.parse(
        JSON.parse(this.browserStorage?.getItem(STORAGE_KEY) ?? ''),
      )
      return storedRoom.room === this.room ? storedRoom : undefined
    } catch {
      return undefined
    }
  }
}

/**
 * The side of every other tab: it keeps the owner's pass, and checks recall messages against it.
 */
export class RecallPass {
  private ownerPass: { pass: string; owner: PeerId; recallCount: number } | null = null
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
  onDocument({ locked, host, claim, standsIn }: RoomDocument, senderId: PeerId): void {
    const { ownerPass, offeredPass } = this
    const isGivenUp = !locked || claim === ''
    if (isGivenUp && senderId === ownerPass?.owner) this.ownerPass = null
    if (isGivenUp || standsIn || host !== senderId) return
    if (offeredPass?.host === senderId && (!ownerPass || ownerPass.pass === offeredPass.pass))
      this.ownerPass = { pass: offeredPass.pass, owner: senderId, recallCount: 0 }
  }

  isFromOwner(proof: string, caller: PeerId): boolean {
    return this.ownerPass !== null && proof === computeRecallProof(this.ownerPass.pass, caller)
  }

  /**
   * Counts a recall message of the owner. Returns whether this page must now leave its host for the
   * caller.
   * @param host null if the host is lost, which may be the owner's former page
   */
  acceptRecall(caller: PeerId, host: PeerId | null): boolean {
    const { ownerPass } = this
    if (!ownerPass || host === ownerPass.owner || host === caller) return false
    ownerPass.recallCount++
    const ignoredCount = host === null ? IGNORED_RECALLS_WITHOUT_HOST : IGNORED_RECALLS
    if (ownerPass.recallCount <= ignoredCount) return false
    ownerPass.recallCount = 0
    return true
  }
}
