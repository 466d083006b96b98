/*
 * A STUN server (RFC 8489) for the tabs of this computer. Browsers hide their local addresses behind
 * mDNS names, which cannot be resolved where multicast is blocked. They do reveal an address that a
 * STUN server has seen, and this one sees 127.0.0.1. It ignores a request's attributes, so it never
 * answers with error 420 as section 6.3.1 would have it. Browsers send none that need it.
 *
 * Firefox ignores a STUN server on loopback, and pages behind a tunnel or a container's published
 * port cannot reach it.
 */

import { createSocket, type RemoteInfo } from 'node:dgram'
import { once } from 'node:events'

/**
 * The server listens on loopback only, because forged requests from the network could aim its
 * answers at others.
 */
const HOST = '127.0.0.1'

const HEADER_BYTES = 20
const ATTRIBUTE_BYTES = 12
const BINDING_REQUEST = 0x0001
const BINDING_SUCCESS = 0x0101
const MAGIC_COOKIE = 0x2112a442
const XOR_MAPPED_ADDRESS = 0x0020
const FAMILY_IPV4 = 0x01

export interface StunResponder {
  /** The URL, in the format of `parseIceServer`. */
  url: string
  close(): void
}

/**
 * Listens on a free UDP port.
 * @throws Error if the system refuses that
 */
export async function startStunResponder(): Promise<StunResponder> {
  const socket = createSocket('udp4')
  socket.on('message', (request, sender) => {
    const response = answerBindingRequest(request, sender)
    if (response) socket.send(response, sender.port, sender.address)
  })
  await once(socket.bind(0, HOST), 'listening')
  socket.on('error', ({ message }) => console.error(`warning: the STUN server failed: ${message}`))
  return { url: `stun:${HOST}:${socket.address().port}`, close: () => void socket.close() }
}

/** Tells the sender its address and port. Null for any other packet, which section 6.3 discards. */
export function answerBindingRequest(
  request: Buffer,
  { address, port }: Pick<RemoteInfo, 'address' | 'port'>,
): Buffer | null {
  const isBindingRequest =
    request.length >= HEADER_BYTES &&
    request.readUInt16BE(0) === BINDING_REQUEST &&
    request.readUInt16BE(2) === request.length - HEADER_BYTES &&
    request.readUInt32BE(4) === MAGIC_COOKIE
  // A sender without a port expects no answer (RFC 768), and `send` would throw.
  if (!isBindingRequest || port === 0) return null

  // The header keeps the request's cookie and transaction id (section 5).
  const header = Buffer.from(request.subarray(0, HEADER_BYTES))
  header.writeUInt16BE(BINDING_SUCCESS, 0)
  header.writeUInt16BE(ATTRIBUTE_BYTES, 2)

  // Type, length of the value, family, port and address (section 14.2).
  const attribute = Buffer.alloc(ATTRIBUTE_BYTES)
  attribute.writeUInt16BE(XOR_MAPPED_ADDRESS, 0)
  attribute.writeUInt16BE(ATTRIBUTE_BYTES - 4, 2)
  attribute.writeUInt16BE(FAMILY_IPV4, 4)
  attribute.writeUInt16BE(port ^ (MAGIC_COOKIE >>> 16), 6)
  attribute.writeInt32BE(
    Buffer.from(address.split('.').map(Number)).readInt32BE() ^ MAGIC_COOKIE,
    8,
  )
  return Buffer.concat([header, attribute])
}
