/*
 * Configures coturn, the TURN server that relays WebRTC traffic between tabs that cannot reach each
 * other directly, and makes the credentials that pages use for it.
 */

import { createHmac } from 'node:crypto'
import path from 'node:path'

/**
 * Pages ask for a new password every hour. A connection that is open stays open when its password
 * expires.
 */
const PASSWORD_LIFETIME_SECONDS = 24 * 60 * 60

/**
 * Host names at which the relay cannot be reached: those that mean this computer itself, and IPv6
 * addresses.
 */
const UNREACHABLE_HOST_REGEX = /^(localhost|.*\.localhost|127(\.\d+){3}|\[.*\])$/

export interface RelayOptions {
  port: number
  /** The addresses of this computer on which the relay listens, and from which it sends. */
  addresses: readonly string[]
  /** The key with which passwords are signed. */
  secret: string
}

/**
 * Returns the text of coturn's configuration file.
 * @param folder where coturn writes its files
 */
export function formatCoturnConfig(
  { port, addresses, secret }: RelayOptions,
  folder: string,
): string {
  return `${[
    `listening-port=${port}`,
    ...addresses.map((address) => `listening-ip=${address}`),
    'realm=tabswarm',
    'use-auth-secret',
    `static-auth-secret=${secret}`,
    // The relay only connects tabs that both use it, so nobody can reach other devices in this network through it.
    'denied-peer-ip=0.0.0.0-255.255.255.255',
    ...addresses.map((address) => `allowed-peer-ip=${address}`),
    'no-multicast-peers',
    'no-tcp-relay',
    'no-tls',
    'no-dtls',
    'no-cli',
    'no-rfc5780',
    'log-file=stdout',
    'simple-log',
    `pidfile=${path.join(folder, 'pid')}`,
    `userdb=${path.join(folder, 'users')}`,
  ].join('\n')}\n`
}

/**
 * Makes a `user:password` that is valid for a day. The user name is the time at which it expires,
 * in seconds since 1970, and the password is a signature of that name with the secret
 * (draft-uberti-behave-turn-rest-00, section 2.2).
 */
export function createRelayCredentials(secret: string, nowMs: number): string {
  const user = String(Math.floor(nowMs / 1000) + PASSWORD_LIFETIME_SECONDS)
  return `${user}:${createHmac('sha1', secret).update(user).digest('base64')}`
}

export interface PageAddress {
  hostname: string
  /** Empty for the default port of the scheme. */
  port: string
}

/**
 * Lists the TURN servers for a page, in the format of `parseIceServer`. The relay can also be
 * reached over TCP through the lab's own port. That is slower than UDP, but works in every network
 * that lets the page through.
 * @param page the address at which the visitor has reached the lab
 * @param labPort the port on which the lab listens
 */
export function listRelayServers(
  { port, addresses, secret }: RelayOptions,
  page: PageAddress,
  labPort: number,
  nowMs = Date.now(),
): string[] {
  const urlWithoutPort = `turn:${createRelayCredentials(secret, nowMs)}@${UNREACHABLE_HOST_REGEX.test(page.hostname) ? addresses[0] : page.hostname}`
  // If the address has no port, and the lab does not listen on a default port, there is a reverse
  // proxy in between. The proxy does not forward TURN, so the relay's own port is used.
  const tcpPort = page.port || (labPort === 80 || labPort === 443 ? labPort : port)
  return [`${urlWithoutPort}:${port}`, `${urlWithoutPort}:${tcpPort}?transport=tcp`]
}
