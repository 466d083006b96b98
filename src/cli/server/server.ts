/*
 * Starts the lab's server, which serves its pages and the WebRTC signaling for its rooms. A room is
 * a group of tabs that train together, and its secret keeps strangers out.
 */

import { randomBytes } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import path from 'node:path'
import type { LabSettings } from '../../p2p/index.ts'
import type { Relay } from '../relay/relay.ts'
import {
  builtLabFolder,
  commandOnPages,
  datasetsFolder,
  isPackage,
  lobbySecretFile,
  roomSecretFile,
} from '../system/paths.ts'
import type { DatasetManager } from './dataset-manager.ts'
import { createLabApp, type LabAppOptions } from './lab-app.ts'
import { PEER_PATH } from './peer-server.ts'
import { multiplexProtocols } from './protocol-multiplexer.ts'

export interface ServerOptions
  extends Pick<
    LabAppOptions,
    'allow' | 'ownHostNames' | 'offersBackbone' | 'routes' | 'formerAssets'
  > {
  /** The port to listen on; 0 takes any free one. */
  port?: number
  /**
   * How many following ports to try if the first is taken. Ports that the system reserves are
   * skipped without being counted.
   */
  extraPorts?: number
  host?: string
  /** The folder of prepared data sets. */
  datasets?: string
  /** The folder of the built pages. */
  built?: string
  /** With this key and certificate (PEM), the port serves https as well as http. */
  certificate?: { key: string; cert: string }
  /** STUN and TURN servers for the pages, in the format of `parseIceServer`. */
  ice?: string[]
  /** The host name or address by which other devices reach this lab. */
  publicHost?: string
  /** The relay for tabs that cannot reach each other directly. It needs `certificate`. */
  relay?: Pick<Relay, 'port' | 'listServers'>
  /** The secret of named rooms whose link contains none. The default is a new one. */
  roomSecret?: string
  /** The secret of the lobby, which is this computer's room. The default is a new one. */
  lobbySecret?: string
}

export interface LabServer {
  /** The lab's address, with a slash at the end. */
  url: string
  port: number
  /** Returns the lab's URL with another host name or IP address of this machine. */
  getUrlForHost(host: string): string
  /** Turns one of the lab's URLs into an invitation to the lobby. */
  inviteToLobby(url: string): string
  datasetManager: DatasetManager
  /** Ends all connections and the preparation of data sets. */
  close(): Promise<void>
}

/** Windows reserves ports in ranges of a hundred, sometimes many of them in a row. */
const MAX_RESERVED_PORTS = 5_000
/** Below this port, Linux and macOS only let the administrator listen. */
const FIRST_UNPRIVILEGED_PORT = 1_024

/** The server could not listen on any of the requested ports. */
class ServerError extends Error {
  readonly kind = 'server'
}

/**
 * Serves the built lab, the prepared data sets and the PeerServer on one port.
 * @throws ServerError if the port, and the extra ports, are taken or reserved
 */
export async function startServer(options: ServerOptions = {}): Promise<LabServer> {
  const {
    port = 0,
    extraPorts = 0,
    host = '127.0.0.1',
    datasets: datasetsPath = datasetsFolder,
    built: builtPagesPath = builtLabFolder,
    certificate,
  } = options
  const {
    ice: iceServers,
    publicHost,
    relay,
    allow,
    ownHostNames,
    offersBackbone,
    routes,
    roomSecret = createRoomSecret(),
    lobbySecret = createRoomSecret(),
  } = options
  const server = createServer()
  const multiplexer = certificate ? multiplexProtocols(server, certificate, relay?.port) : null
  const listener = multiplexer?.listener ?? server
  const getUrlForHost = (name: string) =>
    `${certificate ? 'https' : 'http'}://${formatUrlHost(name)}:${(listener.address() as AddressInfo).port}/`
  const listIceServersWithRelay = (pageUrl: URL) =>
    relay && [
      ...(iceServers ?? []),
      ...relay.listServers(pageUrl, (listener.address() as AddressInfo).port),
    ]
  const getSettings = ({ headers }: IncomingMessage): LabSettings => ({
    ice: listIceServersWithRelay(new URL(`http://${headers.host}`)) ?? iceServers,
    address: publicHost && getUrlForHost(publicHost),
    secret: roomSecret,
    command: isPackage ? commandOnPages : undefined,
  })
  const labApp = createLabApp(server, {
    datasets: datasetsPath,
    built: builtPagesPath,
    formerAssets: options.formerAssets,
    settings: getSettings,
    lobbySecret,
    allow,
    ownHostNames,
    offersBackbone,
    routes,
  })
  server.on('request', labApp.app)
  server.on('upgrade', (request, socket) => {
    if (!request.url?.startsWith(PEER_PATH)) socket.destroy()
  })
  await listenOnFirstFreePort(listener, host, port, extraPorts)
  return {
    url: getUrlForHost(host),
    getUrlForHost,
    inviteToLobby: (url) => `${url}#secret=${lobbySecret}`,
    port: (listener.address() as AddressInfo).port,
    datasetManager: labApp.datasetManager,
    async close() {
      const closed = new Promise((resolve) => listener.close(resolve))
      server.closeAllConnections()
      multiplexer?.closeAllConnections()
      await Promise.all([closed, labApp.close()])
    },
  }
}

async function listenOnFirstFreePort(
  server: Server,
  host: string,
  port: number,
  extraPorts: number,
): Promise<void> {
  const lastPort = port + extraPorts
  for (let candidatePort = port, reservedCount = 0; ; candidatePort++)
    try {
      if (extraPorts > 0) await requireFreeOnIpv6Loopback(candidatePort)
      return await listenOnPort(server, host, candidatePort)
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (extraPorts > 0 && code === 'EACCES' && reservedCount < MAX_RESERVED_PORTS) {
        reservedCount++
        continue
      }
      if (code === 'EADDRINUSE' && candidatePort < lastPort + reservedCount) continue
      const portsPhrase =
        extraPorts > 0 ? `ports ${port} to ${candidatePort} are` : `port ${port} is`
      if (code === 'EADDRINUSE')
        throw new ServerError(`${portsPhrase} taken; choose another with --port.`, { cause: error })
      if (code === 'EACCES')
        throw new ServerError(`${portsPhrase} ${explainRefusedPort(candidatePort)}`, {
          cause: error,
        })
      throw new ServerError(`cannot listen on ${host}:${candidatePort}: ${message}`, {
        cause: error,
      })
    }
}

function listenOnPort(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(port, host, () => {
      server.off('error', reject)
      resolve()
    })
  })
}

/**
 * Checks that no other program listens on this port of `::1`. Browsers try `::1` first for
 * `localhost`, so such a program would answer in the lab's place. Errors other than EADDRINUSE mean
 * that this computer has no IPv6, and are ignored.
 * @throws Error with the code EADDRINUSE
 */
async function requireFreeOnIpv6Loopback(port: number): Promise<void> {
  const probe = createServer()
  try {
    await listenOnPort(probe, '::1', port)
    await new Promise((resolve) => probe.close(resolve))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') throw error
  }
}

/** Explains why the system refuses a port that no program uses, and what to do. */
export function explainRefusedPort(port: number, platform = process.platform): string {
  if (platform === 'win32')
    return `reserved by Windows, often for Hyper-V, WSL or Docker; choose another with --port. This lists what is reserved: netsh interface ipv4 show excludedportrange protocol=tcp`
  if (port < FIRST_UNPRIVILEGED_PORT)
    return `only for the administrator, like all below ${FIRST_UNPRIVILEGED_PORT}; choose a higher one with --port.`
  return 'refused by this system, perhaps by a security policy; choose another with --port.'
}

/**
 * Formats a host for a URL. WebGPU needs https or a local address, so a server that listens on all
 * interfaces is shown with its local one.
 */
function formatUrlHost(host: string): string {
  if (host === '0.0.0.0' || host === '::') return '127.0.0.1'
  return host.includes(':') ? `[${host}]` : host
}

/** Creates a secret of 64 bits, which is short enough to be typed from an invitation. */
const createRoomSecret = (): string => randomBytes(8).toString('hex')

/**
 * Returns the server's secrets. They survive a restart of the lab, so that old and new tabs still
 * find each other, and invitations stay valid.
 */
export const loadOrCreateSecrets = async () => ({
  roomSecret: await loadOrCreateRoomSecret(roomSecretFile),
  lobbySecret: await loadOrCreateRoomSecret(lobbySecretFile),
})

/** Reads a secret from a file. If there is none, creates a secret and stores it. */
export async function loadOrCreateRoomSecret(file: string): Promise<string> {
  const storedSecret = await readFile(file, 'utf8').catch(() => '')
  if (/^[0-9a-f]{16,32}$/.test(storedSecret)) return storedSecret
  const newSecret = createRoomSecret()
  await mkdir(path.dirname(file), { recursive: true })
  await writeFile(file, newSecret, { mode: 0o600 })
  return newSecret
}
