/*
 * Parses the addresses of STUN and TURN servers, and keeps the passwords of TURN relays fresh.
 */

import type { Room } from '../room/room.ts'

/** A host or [IPv6], with an optional port. */
const HOST_AND_PORT = String.raw`(?<host>[A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])(?::(?<port>\d{1,5}))?`
const STUN_PATTERN = new RegExp(`^(?<url>stuns?:${HOST_AND_PORT})$`)
const TURN_PATTERN = new RegExp(
  String.raw`^(?<scheme>turns?):(?<username>[^:@/?#\s]+):(?<credential>[^@\s]+)@(?<place>${HOST_AND_PORT}(?:\?transport=(?:udp|tcp))?)$`,
)

export const ICE_SERVER_SYNTAX = 'stun:host:port, or turn:user:password@host:port'

/**
 * Parses one line that describes a STUN or TURN server: a URI as in RFC 7064 and RFC 7065, with the
 * credentials of a TURN server before its host.
 * @returns null if it is not valid
 */
export function parseIceServer(text: string): RTCIceServer | null {
  const stun = STUN_PATTERN.exec(text)?.groups
  if (stun) return isValidOrAbsentPort(stun.port) ? { urls: stun.url } : null
  const turn = TURN_PATTERN.exec(text)?.groups
  if (!turn || !isValidOrAbsentPort(turn.port)) return null
  return {
    urls: `${turn.scheme}:${turn.place}`,
    username: turn.username,
    credential: turn.credential,
  }
}

const isValidOrAbsentPort = (text: string | undefined) =>
  text === undefined || (Number(text) >= 1 && Number(text) <= 65_535)

/** Passwords for the lab's relay are valid for a day. */
const RENEW_EVERY_MS = 60 * 60_000

/**
 * Updates the list of STUN and TURN servers in place: every hour, because a relay's passwords
 * expire, and after a restart of the lab, which creates new ones. New connections use the list as
 * it is then.
 */
export function renewIceServers(
  fetchServers: () => Promise<RTCIceServer[]>,
  room: Room,
  iceServers: RTCIceServer[],
): void {
  const renew = async () => {
    const freshServers = await fetchServers()
    if (freshServers.length > 0) iceServers.splice(0, iceServers.length, ...freshServers)
  }
  setInterval(renew, RENEW_EVERY_MS)
  let previousState = room.getState().signaling
  room.subscribe(({ signaling }) => {
    if (signaling === 'connected' && previousState === 'lost') void renew()
    previousState = signaling
  })
}
