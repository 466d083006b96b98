/*
 * Turns the link that `lab worker --join` gets into an invitation: everything that is needed to
 * join a room, which is a group of tabs that train together over WebRTC.
 */

import { isIP } from 'node:net'
import { readSettingsResponse } from '../../cluster/index.ts'
import { ConfigError } from '../../engine/index.ts'
import { EXPECTED_ROOM_LINK, parseRoomLink, type RoomAddress } from '../../library/index.ts'
import {
  LAB_SETTINGS_FILE,
  type LabSettings,
  LOOPBACK_HOST_PATTERN,
  repairLink,
} from '../../p2p/index.ts'

const RETRY_MS = 5_000
const RESPONSE_TIMEOUT_MS = 15_000

export interface Invitation extends RoomAddress {
  /**
   * The URLs of TURN servers (relays) that only browsers can use. Empty if a usable relay exists.
   */
  unusableRelays: string[]
}

/**
 * Parses a link to a room, and loads the settings of the lab that it leads to. If the lab does not
 * answer, as after a power cut, waits until it does.
 * @throws ConfigError if the link does not lead to a room; the signal's reason
 */
export async function readInvitation(
  link: string,
  printLine: (sentence: string) => void,
  signal: AbortSignal,
): Promise<Invitation> {
  // Mail programs put links into brackets.
  const trimmedLink = link.replace(/^[\s<("'“„«]+/, '')
  if (!/^https?:/i.test(trimmedLink) || !URL.canParse(trimmedLink))
    throw new ConfigError([
      { field: '--join', message: `got ${JSON.stringify(link)}; ${EXPECTED_ROOM_LINK}` },
    ])
  const { page: pageUrl, settings } = await fetchLabSettings(
    repairLink(new URL(trimmedLink)),
    printLine,
    signal,
  )
  const room = parseRoomLink(pageUrl, settings, '--join')
  return { ...room, ...filterUsableIceServers(room.iceServers, printLine) }
}

/**
 * Leaves out the ICE servers that libdatachannel, Node's WebRTC, cannot use: it reaches them by
 * plain UDP only (libdatachannel#1484).
 */
export function filterUsableIceServers(
  allServers: RTCIceServer[],
  printLine: (sentence: string) => void,
): Pick<Invitation, 'iceServers' | 'unusableRelays'> {
  const getUrl = ({ urls }: RTCIceServer) => String(urls)
  const getHost = (server: RTCIceServer) => /^\w+:(\[.*\]|[^:?]*)/.exec(getUrl(server))?.[1]
  const isRelay = (server: RTCIceServer) => getUrl(server).startsWith('turn')
  const iceServers = allServers.filter(
    (server) => !/^(stuns|turns):|\?transport=tcp$/.test(getUrl(server)),
  )
  const relays = iceServers.filter(isRelay)
  const unusableServers = allServers.filter((server) => !iceServers.includes(server))
  for (const server of unusableServers) {
    // The lab's own relay is listed twice, for UDP and for TCP.
    if (relays.some((relay) => getHost(relay) === getHost(server))) continue
    const advice = isRelay(server)
      ? 'relays over UDP. If it takes UDP too, add it as turn:user:password@host:port, and open that port'
      : 'STUN servers without encryption (stun:)'
    printLine(`${getUrl(server)} is left out: workers without a browser can only use ${advice}.`)
  }
  // libdatachannel asks only one STUN server, chosen at random. A STUN server on the loopback
  // address is therefore left out if there is a remote one, which makes this worker reachable from
  // other networks.
  const stunServers = iceServers.filter((server) => !isRelay(server))
  const remoteStunServers = stunServers.filter(
    (server) => !LOOPBACK_HOST_PATTERN.test(getHost(server) ?? ''),
  )
  return {
    iceServers: remoteStunServers.length > 0 ? [...remoteStunServers, ...relays] : iceServers,
    unusableRelays: relays.length > 0 ? [] : unusableServers.filter(isRelay).map(getUrl),
  }
}

/**
 * Loads the settings of the lab. Resolves with them and with the address that worked, which may be
 * http instead of https.
 */
async function fetchLabSettings(
  pageUrl: URL,
  printLine: (sentence: string) => void,
  signal: AbortSignal,
): Promise<{ page: URL; settings: LabSettings }> {
  let hasReportedFailure = false
  for (;;) {
    signal.throwIfAborted()
    try {
      const response = await fetch(new URL(LAB_SETTINGS_FILE, pageUrl), {
        signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS),
      })
      // The lab refuses unknown host names, and its answer says which ones it accepts.
      if (response.status === 403)
        throw new ConfigError([{ field: '--join', message: (await response.text()).trim() }])
      const { settings, problem } = await readSettingsResponse(response)
      if (problem) printLine(problem)
      return { page: pageUrl, settings }
    } catch (error) {
      if (error instanceof ConfigError) throw error
      const reason = findFetchErrorCause(error)
      if (pageUrl.protocol === 'https:' && /CERT|SIGNED/.test(reason)) {
        if (!isPrivateHost(pageUrl.hostname))
          throw new ConfigError([
            {
              field: '--join',
              message: `the certificate of ${pageUrl.host} is not trusted (${reason}). If this is your own lab, start the link with http:// instead of https://`,
            },
          ])
        // `lab serve --lan` has made its certificate itself, and answers http on the same port.
        printLine(
          `The certificate of ${pageUrl.host} is not trusted. Continuing over http, because it is in the local network.`,
        )
        pageUrl = new URL(pageUrl.href.replace(/^https:/, 'http:'))
        continue
      }
      if (!hasReportedFailure)
        printLine(`${pageUrl.host} does not answer (${reason}). Trying again until it does.`)
      hasReportedFailure = true
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    }
  }
}

/** Returns the cause of an error of `fetch`, whose own message only says that it failed. */
function findFetchErrorCause(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
  return cause instanceof Error
    ? ((cause as NodeJS.ErrnoException).code ?? cause.message)
    : String(cause)
}

/** Whether a host is in a private network, for which no authority issues certificates. */
const isPrivateHost = (host: string): boolean =>
  host === 'localhost' ||
  host.endsWith('.local') ||
  (isIP(host) === 4 && /^(10|127|192\.168|172\.(1[6-9]|2\d|3[01])|169\.254)\./.test(host))
