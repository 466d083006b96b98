/*
 * Reads from a page's URL how it reaches other tabs (the PeerJS signaling server, called
 * PeerServer, and the STUN and TURN servers), and which room it joins.
 */

import type { ConfigIssue } from '../../engine/index.ts'
import { DEFAULT_ROOM } from '../room/room-codes.ts'
import { ICE_SERVER_SYNTAX, parseIceServer } from './ice.ts'
import { type LabSettings, PEER_SERVER_SYNTAX, parsePeerServerLocation } from './lab-settings.ts'

/** Address of the PeerServer. */
interface PeerServerAddress {
  host: string
  port: number
  path: string
  secure: boolean
}

/** How this page reaches other tabs. */
export interface ConnectionSettings {
  server: PeerServerAddress
  /**
   * True for the PeerServer at the same address as the lab's pages. Only the visitors of those
   * pages can find its rooms; other PeerServers may serve anybody.
   */
  own: boolean
  iceServers: RTCIceServer[]
  /** Errors in the address. The parts that they concern are ignored. */
  problems: ConfigIssue[]
}

/** Further ICE servers in a URL are ignored. A browser would not use that many. */
const MAX_ICE_SERVERS = 10
const HTTP_PORT = 80
const HTTPS_PORT = 443

/**
 * Parameters of an address that decide how tabs reach each other: `peer=host:port/path`,
 * `secure=true`, and any number of `ice=`.
 */
export const connectionParameters = ['peer', 'secure', 'ice'] as const

/**
 * Returns the connection that a URL describes, which may come from anybody. What it leaves out is
 * taken from the settings file beside the pages (lab-settings.ts). By default, the PeerServer has
 * the same address as the pages.
 */
export function resolveConnection(address: URL, settings: LabSettings): ConnectionSettings {
  const problems: ConfigIssue[] = []
  const reportIfInvalid = <T>(
    field: string,
    text: string,
    value: T | null,
    expected: string,
  ): T | null => {
    if (value === null)
      problems.push({
        field,
        message: `got ${JSON.stringify(text.slice(0, 60))}; expected ${expected}`,
      })
    return value
  }
  const query = address.searchParams
  const peerText = query.get('peer')
  const secureText = query.get('secure')
  const serverFromUrl = peerText
    ? reportIfInvalid('peer', peerText, parsePeerServerLocation(peerText), PEER_SERVER_SYNTAX)
    : null
  const secureFromUrl =
    secureText === null
      ? null
      : reportIfInvalid('secure', secureText, parseBoolean(secureText), 'true or false')
  const iceServersFromUrl = query
    .getAll('ice')
    .slice(0, MAX_ICE_SERVERS)
    .flatMap((text) => reportIfInvalid('ice', text, parseIceServer(text), ICE_SERVER_SYNTAX) ?? [])

  const isPageSecure = address.protocol === 'https:'
  const customServer =
    serverFromUrl ?? (settings.peer ? parsePeerServerLocation(settings.peer) : null)
  // `secure` in the settings applies only to the server in the settings.
  const secure = secureFromUrl ?? (serverFromUrl ? null : settings.secure) ?? isPageSecure
  const server = customServer ?? {
    host: address.hostname,
    port: address.port ? Number(address.port) : null,
    path: '/peer',
  }
  return {
    server: { ...server, port: server.port ?? (secure ? HTTPS_PORT : HTTP_PORT), secure },
    own: customServer === null,
    iceServers:
      iceServersFromUrl.length > 0
        ? iceServersFromUrl
        : (settings.ice ?? []).flatMap((text) => parseIceServer(text) ?? []),
    problems,
  }
}

function parseBoolean(text: string): boolean | null {
  if (text === 'true') return true
  return text === 'false' ? false : null
}

const ROOM_PATTERN = /^[A-Za-z0-9][A-Za-z0-9_-]{0,39}$/
const SECRET_PATTERN = /^[A-Za-z0-9_-]{0,128}$/

/**
 * Reads the room and its secret from the fragment of a URL, which no server gets to see. Invalid
 * values are replaced by defaults, and reported in `problems`.
 */
export function readRoomFromFragment(
  fragment: URLSearchParams,
  problems: ConfigIssue[],
): { room: string; secret: string } {
  const room = validateOrDefault(
    fragment.get('room'),
    ROOM_PATTERN,
    DEFAULT_ROOM,
    'room',
    'up to 40 letters, digits, - and _',
    problems,
  )
  const secret = validateOrDefault(
    fragment.get('secret'),
    SECRET_PATTERN,
    '',
    'secret',
    'up to 128 letters, digits, - and _',
    problems,
  )
  return { room, secret }
}

function validateOrDefault(
  text: string | null,
  pattern: RegExp,
  fallback: string,
  field: string,
  allowed: string,
  problems: ConfigIssue[],
): string {
  if (text === null || text === '') return fallback
  if (pattern.test(text)) return text
  problems.push({ field, message: `got ${JSON.stringify(text.slice(0, 60))}; allowed: ${allowed}` })
  return fallback
}
