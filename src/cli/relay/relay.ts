/*
 * Runs coturn as a child process, and restarts it if it stops. It is a TURN server, which relays
 * WebRTC traffic between tabs that cannot reach each other directly.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  formatCoturnConfig,
  listRelayServers,
  type PageAddress,
  type RelayOptions,
} from './configuration.ts'

const DEFAULT_PORT = 3478
const PORTS_TO_TRY = 50
const START_TIMEOUT_MS = 10_000
const POLL_MS = 50
const RESTART_AFTER_MS = 1_000
/** The exit code of a shell that cannot find a program. */
const NOT_FOUND_EXIT_CODE = 127
/**
 * A shell script that runs coturn with the configuration file `$0`. It stops coturn as soon as its
 * own standard input (copied to descriptor 3) ends, which happens when this process closes the pipe
 * or ends for any reason.
 */
const SUPERVISOR_SCRIPT = `exec 3<&0
turnserver -c "$0" </dev/null 3<&- &
relay=$!
{ read -r _ <&3; kill $relay; } 2>/dev/null &
wait $relay`

export interface Relay {
  /** The port for UDP and TCP. */
  port: number
  /** Lists the TURN servers for a page that its visitor has reached at this address. */
  listServers(page: PageAddress, labPort: number): string[]
  close(): Promise<void>
}

/** The relay could not be started. */
class RelayError extends Error {
  readonly kind = 'relay'
}

/**
 * Starts the relay.
 * @param addresses addresses of this computer
 * @param port null for the first free port, starting with TURN's default
 * @param onRestart called when coturn has stopped unexpectedly and is started again
 * @throws RelayError
 */
export async function startRelay(
  addresses: readonly string[],
  port: number | null,
  onRestart: () => void,
): Promise<Relay> {
  const options: RelayOptions = {
    port: await findFreePort(addresses, port),
    addresses,
    secret: randomBytes(32).toString('hex'),
  }
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-relay-'))
  const configFile = path.join(folder, 'turnserver.conf')
  // The secret is in a file, because other users of this computer can see the arguments of a
  // command.
  await writeFile(configFile, formatCoturnConfig(options, folder), { mode: 0o600 })
  let isClosing = false
  let coturn = await startCoturn(configFile, options).catch(async (error) => {
    await rm(folder, { recursive: true, force: true })
    throw error
  })
  const keepAlive = async () => {
    while (!isClosing) {
      await waitForExit(coturn)
      if (isClosing) return
      onRestart()
      await sleep(RESTART_AFTER_MS)
      coturn = await startCoturn(configFile, options).catch(() => coturn)
    }
  }
  void keepAlive()
  return {
    port: options.port,
    listServers: (page, labPort) => listRelayServers(options, page, labPort),
    async close() {
      isClosing = true
      coturn.stdin?.destroy()
      await waitForExit(coturn)
      await rm(folder, { recursive: true, force: true })
    },
  }
}

/** Starts coturn and waits until it listens. */
async function startCoturn(
  configFile: string,
  { port, addresses }: RelayOptions,
): Promise<ChildProcess> {
  // Detached, so that Ctrl-C only reaches the lab, which then stops coturn.
  const child = spawn('sh', ['-c', SUPERVISOR_SCRIPT, configFile], {
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: true,
  })
  let logTail = ''
  for (const output of [child.stdout, child.stderr])
    output.on('data', (text) => {
      logTail = `${logTail}${text}`.slice(-2_000)
    })
  const startedAtMs = performance.now()
  while (performance.now() - startedAtMs < START_TIMEOUT_MS) {
    if (child.exitCode === NOT_FOUND_EXIT_CODE) throw new RelayError(COTURN_MISSING_MESSAGE)
    if (hasEnded(child)) break
    if (await isListening(port, addresses[0])) return child
    await sleep(POLL_MS)
  }
  child.stdin.destroy()
  throw new RelayError(
    `--relay: coturn did not start on ${addresses[0]}:${port}. It said: ${logTail.trim().split('\n').slice(-5).join('\n')}`,
  )
}

const COTURN_MISSING_MESSAGE = `--relay needs the program coturn, which is not installed here. Install it and start the lab again:
  Debian, Ubuntu   sudo apt install coturn
  macOS            brew install coturn
  Windows          run the lab in WSL, with Debian or Ubuntu`

const hasEnded = ({ exitCode, signalCode }: ChildProcess) =>
  exitCode !== null || signalCode !== null

async function waitForExit(child: ChildProcess): Promise<void> {
  if (!hasEnded(child)) await once(child, 'exit')
  child.stdin?.destroy()
}

async function isListening(port: number, host: string): Promise<boolean> {
  const socket = connect(port, host)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

async function findFreePort(
  addresses: readonly string[],
  requestedPort: number | null,
): Promise<number> {
  const ports =
    requestedPort === null
      ? Array.from({ length: PORTS_TO_TRY }, (_, offset) => DEFAULT_PORT + offset)
      : [requestedPort]
  for (const port of ports)
    if ((await Promise.all(addresses.map((address) => isPortFree(port, address)))).every(Boolean))
      return port
  throw new RelayError(
    requestedPort === null
      ? `--relay: ports ${DEFAULT_PORT} to ${DEFAULT_PORT + PORTS_TO_TRY - 1} are taken; choose another with --relay-port.`
      : `--relay-port: port ${requestedPort} is taken on ${addresses.join(' or ')}; choose another, or leave it out.`,
  )
}

/** Whether a port is free for both UDP and TCP. */
async function isPortFree(port: number, address: string): Promise<boolean> {
  const [udp, tcp] = [createSocket('udp4'), createServer()]
  try {
    udp.bind({ port, address, exclusive: true })
    await once(udp, 'listening')
    tcp.listen({ port, host: address, exclusive: true })
    await once(tcp, 'listening')
    return true
  } catch {
    return false
  } finally {
    udp.close()
    tcp.close()
  }
}
