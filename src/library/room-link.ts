import { ConfigError, type ConfigIssue } from '../engine/index.ts'
import {
  connectionOf,
  DEFAULT_ROOM,
  type LabSettings,
  readRoomPlace,
  type SignalingServer,
} from '../p2p/index.ts'
import { createArgumentError } from './argument-error.ts'

/** The room that a link leads to, and how to reach it. */
export interface JoinedRoom {
  room: string
  secret: string
  server: SignalingServer
  iceServers: RTCIceServer[]
  datasetsUrl: string
  /** The pages whose server tells newcomers of this room; absent if it does not. */
  announcedAt?: string
}

export const LINK_EXPECTED = 'expected a link from “Copy link” in the dashboard'

/**
 * Reads a link to a room.
 * @param settings those of the lab that it leads to
 * @param field names the link in errors
 * @throws ConfigError if it leads to no room
 */
export function roomAt(page: URL, settings: LabSettings, field: string): JoinedRoom {
  const { server, own, iceServers, problems: wrong } = connectionOf(page, settings)
  const problems: ConfigIssue[] = [...wrong]
  const { room, secret } = readRoomPlace(new URLSearchParams(page.hash.slice(1)), problems)
  if (problems.length > 0)
    throw new ConfigError(
      problems.map((problem) =>
        problem.field === field ? problem : { ...problem, field: `${field}: ${problem.field}` },
      ),
    )
  // On a public signaling server, each browser has its own lobby, whose name is only in the link.
  if (!own && room === DEFAULT_ROOM && secret === '')
    throw new ConfigError([
      {
        field,
        message: `got a link without a room, and strangers use the same signaling server; ${LINK_EXPECTED}`,
      },
    ])
  return {
    room,
    secret: secret || (own && settings.secret) || '',
    server: { ...server, key: 'peerjs' },
    iceServers,
    datasetsUrl: new URL('datasets/', page).href,
    ...(own && secret === '' && room === DEFAULT_ROOM && { announcedAt: page.href }),
  }
}

/** Checks the option `lab`. @throws ConfigError */
export function labAddress(lab: string | URL): URL {
  const address = URL.canParse(lab) ? new URL(lab) : null
  if (address?.protocol === 'http:' || address?.protocol === 'https:') return address
  throw createArgumentError(
    'lab',
    lab,
    'the http or https address of a running lab, such as http://127.0.0.1:5173/',
  )
}
