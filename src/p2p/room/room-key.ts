/*
 * Derives a room's key and its ids on the signaling server from its name and secret, and computes
 * the proofs with which tabs show that they know the key.
 *
 * WebCrypto is not used because it is asynchronous, and missing on plain http, with which a lab on
 * a local network may be opened.
 */

import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, randomBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import type { PeerId } from '../wire/types.ts'

/** Derived from a room's name and secret. The signaling server sees only `rendezvousId`. */
export interface RoomKey {
  /** The well-known id under which the room's host is found. */
  rendezvousId: PeerId
  /** Proves membership and never leaves the page. */
  key: Uint8Array
}

/** Letter case does not matter in the name, so `Class-7` and `class-7` are one room. */
export function deriveRoomKey(room: string, secret: string): RoomKey {
  const digest = (purpose: string) =>
    sha256(utf8ToBytes(JSON.stringify(['tabswarm', purpose, room.toLowerCase(), secret])))
  return {
    rendezvousId: `tabswarm-desk-${bytesToHex(digest('rendezvous id')).slice(0, 32)}`,
    key: digest('key'),
  }
}

/** Returns random bytes in hex. */
export const randomHex = (byteCount: number): string => bytesToHex(randomBytes(byteCount))

/**
 * What a prover states: its id, both nonces, and the certificates that it sees at both ends of the
 * channel.
 */
export interface HandshakeStatement {
  prover: PeerId
  proverNonce: string
  verifierNonce: string
  /** Empty if the statement contains no certificates. */
  proverCertificate: string
  verifierCertificate: string
}

/**
 * Returns the HMAC-SHA256 of the statement in hex. The statement begins with the prover's id, so a
 * proof cannot be sent back to its maker.
 */
export function computeHandshakeProof(key: Uint8Array, statement: HandshakeStatement): string {
  const text = JSON.stringify([
    'tabswarm hello 2',
    statement.prover,
    statement.proverNonce,
    statement.verifierNonce,
    statement.proverCertificate,
    statement.verifierCertificate,
  ])
  return bytesToHex(hmac(sha256, key, utf8ToBytes(text)))
}
