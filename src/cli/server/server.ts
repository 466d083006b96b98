/* Starts the server of the lab: its pages, the signaling for its rooms, and their secret. */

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
  roomSecretFile,
} from '../system/paths.ts'
import { acceptBoth } from './both-protocols.ts'
import type { DatasetBoard } from './dataset-board.ts'
import { createLabApp, type LabAppOptions } from './lab-app.ts'
import { PEER_PATH } from './peer-server.ts'

export interface ServerOptions
  extends Pick<LabAppOptions, 'allow' | 'photos' | 'routes' | 'formerAssets'> {
  /** 0 takes any free port */
  port?: number
  /**
   * how many following ports to try when the first is taken; those that the system reserves do not
   * count
   */
  extraPorts?: number
  host?: string
  /** folder of prepared data sets */
  datasets?: string
  /** folder of the built lab */
  built?: string
  /** serves https as well, with this key and certificate (PEM); else plain http only */
  certificate?: { key: string; cert: string }
  /** STUN and TURN servers for the pages, as `parseIceServer` reads them */
  ice?: string[]
  /** the host name or address by which other devices reach this lab */
  publicHost?: string
  /** The relay for tabs that cannot reach each other directly. It needs `certificate`. */
  relay?: Pick<Relay, 'port' | 'serversFor'>
  /** secret of rooms whose address contains none; default: a new one */
  roomSecret?: string
}

export interface LabServer {
  /** The lab's address, with a slash at the end. */
  url: string
  port: number
  /** The lab's address with another host name or IP address of this machine. */
  urlAt(host: string): string
  board: DatasetBoard
  /** Ends all connections and the preparation of data sets. */
  close(): Promise<void>
}

/** Windows reserves ports in ranges of a hundred, sometimes many of them in a row. */
const MAX_RESERVED = 5_000
/** Below this port, Linux and macOS only let the administrator listen. */
const FIRST_FREE_FOR_ALL = 1_024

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
    datasets = datasetsFolder,
    built = builtLabFolder,
    certificate,
  } = options
  const { ice, publicHost, relay, allow, photos, routes, roomSecret = newRoomSecret() } = options
  const server = createServer()
  const both = certificate ? acceptBoth(server, certificate, relay?.port) : null
  const door = both?.door ?? server
  const urlAt = (name: string) =>
    `${certificate ? 'https' : 'http'}://${urlHost(name)}:${(door.address() as AddressInfo).port}/`
  const iceFor = (page: URL) =>
    relay && [...(ice ?? []), ...relay.serversFor(page, (door.address() as AddressInfo).port)]
  const settings = ({ headers }: IncomingMessage): LabSettings => ({
    ice: iceFor(new URL(`http://${headers.host}`)) ?? ice,
    address: publicHost && urlAt(publicHost),
    secret: roomSecret,
    command: isPackage ? commandOnPages : undefined,
  })
  const lab = createLabApp(server, {
    datasets,
    built,
    formerAssets: options.formerAssets,
    settings,
    allow,
    photos,
    routes,
  })
  server.on('request', lab.app)
  server.on('upgrade', (request, socket) => {
    if (!request.url?.startsWith(PEER_PATH)) socket.destroy()
  })
  await listen(door, host, port, extraPorts)
  return {
    url: urlAt(host),
    urlAt,
    port: (door.address() as AddressInfo).port,
    board: lab.board,
    async close() {
      const closed = new Promise((resolve) => door.close(resolve))
      server.closeAllConnections()
      both?.closeAllConnections()
      await Promise.all([closed, lab.close()])
    },
  }
}

async function listen(
  server: Server,
  host: string,
  port: number,
  extraPorts: number,
): Promise<void> {
  const last = port + extraPorts
  for (let candidate = port, reserved = 0; ; candidate++)
    try {
      if (extraPorts > 0) await requireFreeOnIpv6Loopback(candidate)
      return await listenOnPort(server, host, candidate)
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (extraPorts > 0 && code === 'EACCES' && reserved < MAX_RESERVED) {
        reserved++
        continue
      }
      if (code === 'EADDRINUSE' && candidate < last + reserved) continue
      const range = extraPorts > 0 ? `ports ${port} to ${candidate} are` : `port ${port} is`
      if (code === 'EADDRINUSE')
        throw new ServerError(`${range} taken; choose another with --port.`, { cause: error })
      if (code === 'EACCES')
        throw new ServerError(`${range} ${whyRefused(candidate)}`, { cause: error })
      throw new ServerError(`cannot listen on ${host}:${candidate}: ${message}`, { cause: error })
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
 * Browsers try `::1` first for `localhost`, so a program that has the port there would answer in
 * the lab's place. Other errors mean that this computer has no IPv6.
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

/** Why the system refuses a port that no program uses, and what to do. */
export function whyRefused(port: number, platform = process.platform): string {
  if (platform === 'win32')
    return `reserved by Windows, often for Hyper-V, WSL or Docker; choose another with --port. This lists what is reserved: netsh interface ipv4 show excludedportrange protocol=tcp`
  if (port < FIRST_FREE_FOR_ALL)
    return `only for the administrator, like all below ${FIRST_FREE_FOR_ALL}; choose a higher one with --port.`
  return 'refused by this system, perhaps by a security policy; choose another with --port.'
}

/**
 * WebGPU needs https or a local address, so a server that listens on all interfaces is shown with
 * its local one.
 */
function urlHost(host: string): string {
  if (host === '0.0.0.0' || host === '::') return '127.0.0.1'
  return host.includes(':') ? `[${host}]` : host
}

/** The secret of rooms whose address contains none. Only pages of this lab receive it. */
const newRoomSecret = (): string => randomBytes(16).toString('hex')

/**
 * Keeps the secret in a file, so that after a restart of the lab old and new tabs still find each
 * other.
 */
export async function keptRoomSecret(file = roomSecretFile): Promise<string> {
  const kept = await readFile(file, 'utf8').catch(() => '')
  if (/^[0-9a-f]{32}$/.test(kept)) return kept
  const made = newRoomSecret()
  await mkdir(path.dirname(file), { recursive: true })
  await writeFile(file, made, { mode: 0o600 })
  return made
}
