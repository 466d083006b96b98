/*
 * Parses links to rooms. A room is a group of tabs that train together. They find each other
 * through a signaling server, which is either part of the lab's own server or a public one.
 */

import { ConfigError, type ConfigIssue } from '../engine/index.ts'
import {
  DEFAULT_ROOM,
  type LabSettings,
  readRoomFromFragment,
  resolveConnection,
  type SignalingServer,
} from '../p2p/index.ts'
import { createArgumentError } from './argument-error.ts'

/** The room that a link leads to, and how to reach it. */
export interface RoomAddress {
  room: string
  secret: string
  server: SignalingServer
  iceServers: RTCIceServer[]
  datasetsUrl: string
}

export const EXPECTED_ROOM_LINK = 'expected a link from “Copy link” in the dashboard'

/**
 * Parses a link to a room.
 * @param labSettings the settings of the lab that the link leads to
 * @param field the name of the link in errors
 * @throws ConfigError if it leads to no room
 */
export function parseRoomLink(link: URL, labSettings: LabSettings, field: string): RoomAddress {
  const {
    server,
    own: hasOwnSignaling,
    iceServers,
    problems: connectionProblems,
  } = resolveConnection(link, labSettings)
  const problems: ConfigIssue[] = [...connectionProblems]
  const { room, secret: linkSecret } = readRoomFromFragment(
    new URLSearchParams(link.hash.slice(1)),
    problems,
  )
  if (problems.length > 0)
    throw new ConfigError(
      problems.map((problem) =>
        problem.field === field ? problem : { ...problem, field: `${field}: ${problem.field}` },
      ),
    )
  // The lobby's secret is in its invitations. Only the server's own computer gets it without one.
  const serverSecret = room === DEFAULT_ROOM ? labSettings.lobbySecret : labSettings.secret
  const secret = linkSecret || (hasOwnSignaling && serverSecret) || ''
  if (room === DEFAULT_ROOM && secret === '')
    throw new ConfigError([
      {
        field,
        message: `got a link without a room, and each browser at this address has a room of its own; ${EXPECTED_ROOM_LINK}`,
      },
    ])
  return {
    room,
    secret,
    server: { ...server, key: 'peerjs' },
    iceServers,
    datasetsUrl: new URL('datasets/', link).href,
  }
}

/**
 * Parses the option `lab`.
 * @throws ConfigError
 */
export function parseLabUrl(lab: string | URL): URL {
  const url = URL.canParse(lab) ? new URL(lab) : null
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url
  throw createArgumentError(
    'lab',
    lab,
    'the http or https address of a running lab, such as http://127.0.0.1:5173/',
  )
}
