import type { ConfigIssue } from '../../engine/index.ts'
import { ICE_EXPECTED, parseIceServer } from './ice.ts'
import { type LabSettings, PEER_EXPECTED, parsePeerPlace } from './lab-settings.ts'

/** Address of the PeerServer. */
export interface PeerServerAddress {
  host: string
  port: number
  path: string
  secure: boolean
}

/** How this page reaches other tabs. */
export interface ConnectionSettings {
  server: PeerServerAddress
  /**
   * True for the PeerServer that belongs to the pages. Only their visitors can find its rooms;
   * other PeerServers may serve anybody.
   */
  own: boolean
  iceServers: RTCIceServer[]
  /** Errors in the address. The parts that they concern are ignored. */
  problems: ConfigIssue[]
}

/** More than a browser would use. */
const MAX_ICE_SERVERS = 10

/**
 * Parameters of an address that decide how tabs reach each other: `peer=host:port/path`,
 * `secure=true`, and any number of `ice=`.
 */
export const connectionParameters = ['peer', 'secure', 'ice'] as const

/**
 * Returns the connection described by the address, which may come from anybody. What it leaves out
 * is taken from the settings of the server of the pages. By default, the PeerServer has the same
 * address as the pages.
 */
export function connectionOf(address: URL, settings: LabSettings): ConnectionSettings {
  const problems: ConfigIssue[] = []
  const read = <T>(field: string, text: string, value: T | null, expected: string): T | null => {
    if (value === null)
      problems.push({
        field,
        message: `got ${JSON.stringify(text.slice(0, 60))}; expected ${expected}`,
      })
    return value
  }
  const query = address.searchParams
  const [peerText, secureText] = [query.get('peer'), query.get('secure')]
  const asked = peerText ? read('peer', peerText, parsePeerPlace(peerText), PEER_EXPECTED) : null
  const askedSecure =
    secureText === null
      ? null
      : read('secure', secureText, parseSwitch(secureText), 'true or false')
  const ice = query
    .getAll('ice')
    .slice(0, MAX_ICE_SERVERS)
    .flatMap((text) => read('ice', text, parseIceServer(text), ICE_EXPECTED) ?? [])

  const byPage = address.protocol === 'https:'
  const place = asked ?? (settings.peer ? parsePeerPlace(settings.peer) : null)
  // `secure` in the settings applies only to the server in the settings.
  const secure = askedSecure ?? (asked ? null : settings.secure) ?? byPage
  const server = place ?? {
    host: address.hostname,
    port: address.port ? Number(address.port) : null,
    path: '/peer',
  }
  return {
    server: { ...server, port: server.port ?? (secure ? 443 : 80), secure },
    own: place === null,
    iceServers:
      ice.length > 0 ? ice : (settings.ice ?? []).flatMap((text) => parseIceServer(text) ?? []),
    problems,
  }
}

const parseSwitch = (text: string): boolean | null =>
  text === 'true' ? true : text === 'false' ? false : null

export const DEFAULT_ROOM = 'lobby'
const ROOM_PATTERN = /^[A-Za-z0-9][A-Za-z0-9_-]{0,39}$/
const SECRET_PATTERN = /^[A-Za-z0-9_-]{0,128}$/

/** The room and its secret, from the fragment of an address, which no server gets to see. */
export function readRoomPlace(
  fragment: URLSearchParams,
  problems: ConfigIssue[],
): { room: string; secret: string } {
  const room = accept(
    fragment.get('room'),
    ROOM_PATTERN,
    DEFAULT_ROOM,
    'room',
    'up to 40 letters, digits, - and _',
    problems,
  )
  const secret = accept(
    fragment.get('secret'),
    SECRET_PATTERN,
    '',
    'secret',
    'up to 128 letters, digits, - and _',
    problems,
  )
  return { room, secret }
}

function accept(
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
