/*
 * A host's *claim* is the hash of a secret, and stands in the room's document. Whoever reveals that
 * secret to a later host gets the role back. A claim is revoked by publishing its secret in the
 * document's field `givenUp`, so each secret is good for one return.
 *
 * In an open room, the secret belongs to the host's tab. In a locked room and in a class, it belongs
 * to the whole browser, which is then the room's *owner*, through closed tabs and restarts.
 */

import { MAX_REVOKED_CLAIMS, type RoomDocument } from './document.ts'
import { hashSecret, type TabStorage } from './identity.ts'
import { isRoomCode } from './room-codes.ts'
import { randomHex } from './room-key.ts'

const VACANT_SECRET = '0'.repeat(32)
/**
 * The claim with which any tab founds a class. The founder may be a pupil who has come before the
 * teacher, so only a browser that owns the class regards this claim as its own.
 */
export const VACANT_CLAIM = hashSecret(VACANT_SECRET)

/** Returns whether a document shows that this claim has been revoked by the tab that had it. */
export const isClaimRevoked = (claim: string, { givenUp }: RoomDocument): boolean =>
  givenUp.some((secret) => hashSecret(secret) === claim)

/** Makes a browser the owner of a class that does not exist yet. */
export const reserveClass = (code: string, browserStorage: TabStorage): void =>
  new StoredSecrets(code, browserStorage).add(randomHex(16))

export const ownsClass = (code: string, browserStorage: TabStorage): boolean =>
  isRoomCode(code, 'class') && new StoredSecrets(code, browserStorage).list().length > 0

/**
 * The secrets for one room in one storage, the newest last. Older ones are kept, because a page
 * that has founded a new room still needs its earlier secret if it finds its old room again.
 */
class StoredSecrets {
  private readonly key: string
  /** Without a storage, the secrets are lost with the page. */
  private unstoredText = ''

  constructor(
    roomId: string,
    private readonly storage?: TabStorage,
  ) {
    this.key = `tabswarm-host ${roomId}`
  }

  list(): string[] {
    const text = this.storage ? this.storage.getItem(this.key) : this.unstoredText
    return text?.match(/[0-9a-f]{32}/g) ?? []
  }

  add(secret: string): void {
    this.write([...this.list(), secret].slice(-MAX_REVOKED_CLAIMS).join(' '))
  }

  clear(): void {
    if (this.list().length > 0) this.write('')
  }

  private write(text: string): void {
    if (this.storage) this.storage.setItem(this.key, text)
    else this.unstoredText = text
  }
}

interface HostClaimOptions {
  room: string
  rendezvousId: string
  storage?: TabStorage
  browserStorage?: TabStorage
}

/** The secrets behind the claims of this tab and of its browser. */
export class HostClaim {
  /** A class has an owner even while it is unlocked or empty. */
  readonly isClass: boolean
  private readonly tabSecrets: StoredSecrets
  private readonly browserSecrets: StoredSecrets

  constructor({ room, rendezvousId, storage, browserStorage }: HostClaimOptions) {
    const code = room.toLowerCase()
    this.isClass = isRoomCode(code, 'class')
    this.tabSecrets = new StoredSecrets(rendezvousId, storage)
    this.browserSecrets = new StoredSecrets(this.isClass ? code : rendezvousId, browserStorage)
  }

  /** Whether the rights of the host belong to the owner, whichever tab is host. */
  hasOwner({ locked }: RoomDocument): boolean {
    return locked || this.isClass
  }

  isOwn(claim: string): boolean {
    return this.findSecret(claim) !== undefined
  }

  /**
   * Returns the document with a new claim of this tab in place of the old one. The secret is stored
   * first, so that the page may end at any moment.
   */
  renew(document: RoomDocument): RoomDocument {
    const givenUp = this.listRevokedSecrets(document)
    const secret = randomHex(16)
    this.tabSecrets.add(secret)
    if (this.hasOwner(document)) this.browserSecrets.add(secret)
    return { ...document, claim: hashSecret(secret), givenUp, standsIn: false }
  }

  /** Returns the document without a claim, for a new owner. This browser keeps no secret. */
  giveUp(document: RoomDocument): RoomDocument {
    const givenUp = this.listRevokedSecrets(document)
    this.browserSecrets.clear()
    return { ...document, claim: '', givenUp }
  }

  /** Called when this tab passes on the role of host. It will not ask other tabs of its browser for it. */
  stepDown(): void {
    this.tabSecrets.clear()
  }

  /**
   * Returns the secret with which this page asks its host for the role, or null if it has no reason
   * to. Any tab of the owner takes the role from a stand-in. From another tab of the owner, only
   * the tab that was host before its reload takes it, and a duplicate of the host's tab does not.
   */
  findSecretToReveal({ claim, standsIn }: RoomDocument): string | null {
    const formerClaims = this.tabSecrets.list().map(hashSecret)
    const hasLostRole = formerClaims.length > 0 && !formerClaims.includes(claim)
    return standsIn || hasLostRole ? (this.findSecret(claim) ?? null) : null
  }

  /** The secret of the current claim is last, so that it is never cut off. */
  private listRevokedSecrets({ givenUp, claim }: RoomDocument): string[] {
    const ownSecrets = [...this.tabSecrets.list(), ...this.browserSecrets.list()]
    const secrets = [...new Set([...givenUp, ...ownSecrets])]
    return [
      ...secrets.filter((secret) => hashSecret(secret) !== claim),
      ...secrets.filter((secret) => hashSecret(secret) === claim),
    ].slice(-MAX_REVOKED_CLAIMS)
  }

  private findSecret(claim: string): string | undefined {
    const browserSecrets = this.browserSecrets.list()
    if (claim === VACANT_CLAIM && browserSecrets.length > 0) return VACANT_SECRET
    return [...this.tabSecrets.list(), ...browserSecrets].find(
      (secret) => hashSecret(secret) === claim,
    )
  }
}
