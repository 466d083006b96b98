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
const ANSWER_LIMIT_MS = 15_000

export interface Invitation extends RoomAddress {
  /** Relays that only browsers can use, if they are the only ones. */
  lostRelays: string[]
}

/**
 * Reads a link to a room, and loads the settings of the lab that it leads to. If the lab does not
 * answer, as after a power cut, waits until it does.
 * @param tell shows a sentence to the user
 * @throws ConfigError if the link does not lead to a room; the signal's reason
 */
export async function readInvitation(
  link: string,
  tell: (sentence: string) => void,
  signal: AbortSignal,
): Promise<Invitation> {
  // Mail programs put links into brackets.
  const bare = link.replace(/^[\s<("'“„«]+/, '')
  if (!/^https?:/i.test(bare) || !URL.canParse(bare))
    throw new ConfigError([
      { field: '--join', message: `got ${JSON.stringify(link)}; ${EXPECTED_ROOM_LINK}` },
    ])
  const { page, settings } = await visit(repairLink(new URL(bare)), tell, signal)
  const room = parseRoomLink(page, settings, '--join')
  return { ...room, ...usableServers(room.iceServers, tell) }
}

/**
 * Leaves out the servers that libdatachannel cannot use: it reaches them by plain UDP only
 * (libdatachannel#1484).
 */
export function usableServers(
  all: RTCIceServer[],
  tell: (sentence: string) => void,
): Pick<Invitation, 'iceServers' | 'lostRelays'> {
  const addressOf = ({ urls }: RTCIceServer) => String(urls)
  const hostOf = (server: RTCIceServer) => /^\w+:(\[.*\]|[^:?]*)/.exec(addressOf(server))?.[1]
  const isRelay = (server: RTCIceServer) => addressOf(server).startsWith('turn')
  const iceServers = all.filter(
    (server) => !/^(stuns|turns):|\?transport=tcp$/.test(addressOf(server)),
  )
  const relays = iceServers.filter(isRelay)
  const leftOut = all.filter((server) => !iceServers.includes(server))
  for (const server of leftOut) {
    // The lab's own relay is listed twice, for UDP and for TCP.
    if (relays.some((other) => hostOf(other) === hostOf(server))) continue
    const advice = isRelay(server)
      ? 'relays over UDP. If it takes UDP too, add it as turn:user:password@host:port, and open that port'
      : 'STUN servers without encryption (stun:)'
    tell(`${addressOf(server)} is left out: workers without a browser can only use ${advice}.`)
  }
  // libdatachannel asks only one STUN server, chosen at random. The lab's own must not take the
  // place of one that makes this worker reachable from other networks.
  const stunServers = iceServers.filter((server) => !isRelay(server))
  const remoteStunServers = stunServers.filter(
    (server) => !LOOPBACK_HOST_PATTERN.test(hostOf(server) ?? ''),
  )
  return {
    iceServers: remoteStunServers.length > 0 ? [...remoteStunServers, ...relays] : iceServers,
    lostRelays: relays.length > 0 ? [] : leftOut.filter(isRelay).map(addressOf),
  }
}

/**
 * Loads the settings of the lab. Resolves with them and with the address that worked, which may be
 * http instead of https.
 */
async function visit(
  page: URL,
  tell: (sentence: string) => void,
  signal: AbortSignal,
): Promise<{ page: URL; settings: LabSettings }> {
  for (let isReported = false; ; ) {
    signal.throwIfAborted()
    try {
      const response = await fetch(new URL(LAB_SETTINGS_FILE, page), {
        signal: AbortSignal.timeout(ANSWER_LIMIT_MS),
      })
      // The lab refuses unknown host names, and its answer says which ones it accepts.
      if (response.status === 403)
        throw new ConfigError([{ field: '--join', message: (await response.text()).trim() }])
      const { settings, problem } = await readSettingsResponse(response)
      if (problem) tell(problem)
      return { page, settings }
    } catch (error) {
      if (error instanceof ConfigError) throw error
      const reason = reasonOf(error)
      if (page.protocol === 'https:' && /CERT|SIGNED/.test(reason)) {
        if (!isPrivate(page.hostname))
          throw new ConfigError([
            {
              field: '--join',
              message: `the certificate of ${page.host} is not trusted (${reason}). If this is your own lab, start the link with http:// instead of https://`,
            },
          ])
        // `lab serve --lan` has made its certificate itself, and answers http on the same port.
        tell(
          `The certificate of ${page.host} is not trusted. Continuing over http, because it is in the local network.`,
        )
        page = new URL(page.href.replace(/^https:/, 'http:'))
        continue
      }
      if (!isReported) tell(`${page.host} does not answer (${reason}). Trying again until it does.`)
      isReported = true
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    }
  }
}

/** The cause of an error of `fetch`, whose own message only says that it failed. */
function reasonOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
  return cause instanceof Error
    ? ((cause as NodeJS.ErrnoException).code ?? cause.message)
    : String(cause)
}

/** Whether a host is in a private network, for which no authority issues certificates. */
const isPrivate = (host: string): boolean =>
  host === 'localhost' ||
  host.endsWith('.local') ||
  (isIP(host) === 4 && /^(10|127|192\.168|172\.(1[6-9]|2\d|3[01])|169\.254)\./.test(host))
