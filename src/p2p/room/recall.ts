/*
 * How the owner of a locked room gets its tabs back from a stand-in that keeps the role of host.
 *
 * The claim of lock.ts cannot do that: it goes through the stand-in, which may ignore it, and then
 * knows its secret. So the owner gives each tab a pass of its own, and remembers the room. After a
 * reload, it dials the tabs that do not come back, and proves to each that it knows its pass.
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'
import { documentSchema, type RoomDocument } from './document.ts'
import { hashOf, type TabStorage } from './identity.ts'
import type { Links } from './links.ts'
import { ABSENCE_S } from './lock.ts'
import { randomHex } from './session.ts'

/** The seconds after a reload in which the owner calls its tabs, once a second. */
const CALLING_S = { from: 10, to: 120 }
/**
 * A tab lets this many calls pass, because an honest stand-in hands the room back without
 * interrupting its run.
 */
const IGNORED_CALLS = 15

/** Unlike the secrets behind a tab’s id and claim, this one is never sent. */
const PAGE_SECRET = randomHex(16)

const storedSchema = z.object({ secret: z.string(), document: documentSchema })

/** It names the caller, so it is of no use to whoever overhears it. */
const proofOf = (pass: string, caller: PeerId) => hashOf(`${pass} ${caller}`)

/** The owner's side. */
export class Recall {
  /** The locked room that this tab owned before its reload. */
  readonly before: RoomDocument | null
  private readonly key: string
  private readonly secret: string
  private readonly missing: Set<PeerId>
  private stored: RoomDocument | null = null
  private awakeS = 0

  constructor(
    private readonly self: PeerId,
    private readonly links: Links,
    room: string,
    private readonly storage?: TabStorage,
  ) {
    this.key = `tabswarm-owned ${room}`
    const stored = readStored(storage?.getItem(this.key))
    this.secret = stored?.secret ?? hashOf(`${PAGE_SECRET} ${self}`)
    this.before = stored?.document ?? null
    this.missing = new Set(
      Object.keys(this.before?.tabs ?? {}).filter((id) => id !== this.before?.host),
    )
  }

  /**
   * The tabs that this page calls now. A copy of the owner's tab has its storage too, and calls
   * nobody.
   */
  get called(): PeerId[] {
    return this.before && this.awakeS >= CALLING_S.from && !this.links.has(this.before.host)
      ? [...this.missing]
      : []
  }

  /** Called when a tab has joined this page as its host. */
  onJoin(id: PeerId): void {
    this.missing.delete(id)
  }

  /**
   * Must be called every second, with the document of the locked room that this page owns, if there
   * is one.
   */
  tick(owned: RoomDocument | null): void {
    if (++this.awakeS > CALLING_S.to) this.missing.clear()
    for (const id of this.called)
      this.links.get(id)?.send({ type: 'recall', proof: proofOf(this.passOf(id), this.self) })
    this.remember(owned)
  }

  /** Stores the locked room that this page owns, for the time after a reload. */
  remember(owned: RoomDocument | null): void {
    if (owned === this.stored) return
    this.stored = owned
    this.storage?.setItem(
      this.key,
      owned ? JSON.stringify({ secret: this.secret, document: owned }) : '',
    )
  }

  passOf(id: PeerId): string {
    return hashOf(`${this.secret} ${id}`)
  }
}

function readStored(text: string | null | undefined): z.output<typeof storedSchema> | undefined {
  try {
    return storedSchema.parse(JSON.parse(text ?? ''))
  } catch {
    return undefined
  }
}

/** The side of every other tab. */
export class Pass {
  private held: { pass: string; owner: PeerId; absentS: number; calls: number } | null = null
  private offered: { pass: string; host: PeerId } | null = null

  /** Every host sends a pass with its first document. It counts once the room is locked. */
  offer(pass: string, host: PeerId): void {
    this.offered = { pass, host }
  }

  /**
   * A pass ends when its owner unlocks the room or hands it over. Until then, no stand-in can
   * replace it.
   */
  onDocument({ locked, host }: RoomDocument, from: PeerId): void {
    const { held, offered } = this
    if (!locked || host !== from) {
      if (from === held?.owner) this.held = null
    } else if (offered?.host === from && (!held || held.pass === offered.pass))
      this.held = { pass: offered.pass, owner: from, absentS: 0, calls: 0 }
  }

  /** Counts a call, and returns whether this page must now leave its host for the caller. */
  heeds(proof: string, caller: PeerId, host: PeerId): boolean {
    const { held } = this
    if (!held || host === held.owner || host === caller || proof !== proofOf(held.pass, caller))
      return false
    held.absentS = 0
    if (++held.calls <= IGNORED_CALLS) return false
    held.calls = 0
    return true
  }

  /** Must be called every second. A pass ends just before a stand-in gets all rights. */
  tick(host: PeerId): void {
    if (this.held && host !== this.held.owner && ++this.held.absentS > ABSENCE_S - 30)
      this.held = null
  }
}
