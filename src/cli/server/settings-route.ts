/*
 * Serves tabswarm.json, the settings that tell a page of the lab how to reach other tabs.
 */

import type { IncomingMessage } from 'node:http'
import { type Request, Router } from 'express'
import { getErrorMessage } from '../../engine/index.ts'
import {
  LAB_SETTINGS_FILE,
  type LabSettings,
  LOCAL_STUN_HEADER,
  LOOPBACK_HOST_PATTERN,
} from '../../p2p/index.ts'
import { type StunResponder, startStunResponder } from './stun-responder.ts'

/**
 * Returns whether requests of other devices may arrive as if they came from this computer. Other
 * names of the lab are those of reverse proxies and tunnels, which need not mark what they forward.
 */
export const mayBeBehindProxy = (allowedHosts: readonly string[]): boolean =>
  allowedHosts.some((name) => !LOOPBACK_HOST_PATTERN.test(name))

/**
 * Creates the route. Pages on this computer also get the lobby's secret, and the URL of the lab's
 * own STUN server. The STUN server starts at the first request of such a page, so a lab that does
 * not listen on a loopback address never starts one.
 */
export function createSettingsRoute(
  findSettings: (request: IncomingMessage) => LabSettings,
  lobbySecret: string | undefined,
) {
  let stunPromise: Promise<StunResponder | null> | undefined
  const router = Router().get(`/${LAB_SETTINGS_FILE}`, async (request, response) => {
    const settings = findSettings(request)
    response.set('Cache-Control', 'no-store')
    if (!isFromThisComputer(request)) return void response.json(settings)
    stunPromise ??= startStunResponder().catch(warnOfMissingStun)
    const stun = await stunPromise
    if (stun) response.set(LOCAL_STUN_HEADER, stun.url)
    response.json({ ...settings, lobbySecret })
  })
  return { router, close: async () => (await stunPromise)?.close() }
}

/**
 * Returns whether the requesting page runs on this computer. Forwarded requests do not count: a
 * reverse proxy connects from this computer, but its pages run elsewhere.
 */
function isFromThisComputer({ socket, hostname, headers }: Request): boolean {
  const isForwarded = 'x-forwarded-for' in headers || 'forwarded' in headers
  const isOverLoopback = /^(::1$|(::ffff:)?127\.)/.test(socket.remoteAddress ?? '')
  return isOverLoopback && LOOPBACK_HOST_PATTERN.test(hostname) && !isForwarded
}

function warnOfMissingStun(error: unknown): null {
  console.error(
    `warning: the lab cannot open a UDP port for its STUN server (${getErrorMessage(error)}). Tabs of this computer will only meet if the browser may use the local network.`,
  )
  return null
}
