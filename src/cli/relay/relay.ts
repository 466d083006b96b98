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
  type PageAddress,
  type RelayPlace,
  relayConfiguration,
  relayServers,
} from './configuration.ts'

const DEFAULT_PORT = 3478
const MORE_PORTS = 50
const START_LIMIT_MS = 10_000
const POLL_MS = 50
const RESTART_AFTER_MS = 1_000
/** The exit code of a shell that cannot find a program. */
const NOT_FOUND = 127
/**
 * A shell script that runs coturn, and stops it as soon as this process closes the pipe or ends for
 * any reason.
 */
const GUARD = `exec 3<&0
turnserver -c "$0" </dev/null 3<&- &
relay=$!
{ read -r _ <&3; kill $relay; } 2>/dev/null &
wait $relay`

export interface Relay {
  /** the port for UDP and TCP */
  port: number
  /** Lists the TURN servers for a page that its visitor has reached at this address. */
  serversFor(page: PageAddress, labPort: number): string[]
  close(): Promise<void>
}

/** The relay could not be started. */
class RelayError extends Error {
  readonly kind = 'relay'
}

/**
 * Starts coturn, a TURN server that passes data on between tabs that cannot reach each other
 * directly.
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
  const place: RelayPlace = {
    port: await freePort(addresses, port),
    addresses,
    secret: randomBytes(32).toString('hex'),
  }
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-relay-'))
  const file = path.join(folder, 'turnserver.conf')
  // The secret is in a file, because other users of this computer can see the arguments of a
  // command.
  await writeFile(file, relayConfiguration(place, folder), { mode: 0o600 })
  let closing = false
  let coturn = await start(file, place).catch(async (error) => {
    await rm(folder, { recursive: true, force: true })
    throw error
  })
  const keepAlive = async () => {
    while (!closing) {
      await exitOf(coturn)
      if (closing) return
      onRestart()
      await sleep(RESTART_AFTER_MS)
      coturn = await start(file, place).catch(() => coturn)
    }
  }
  void keepAlive()
  return {
    port: place.port,
    serversFor: (page, labPort) => relayServers(place, page, labPort),
    async close() {
      closing = true
      coturn.stdin?.destroy()
      await exitOf(coturn)
      await rm(folder, { recursive: true, force: true })
    },
  }
}

/** Starts coturn and waits until it listens. */
async function start(file: string, { port, addresses }: RelayPlace): Promise<ChildProcess> {
  // Detached, so that Ctrl-C only reaches the lab, which then stops coturn.
  const child = spawn('sh', ['-c', GUARD, file], {
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: true,
  })
  let log = ''
  for (const output of [child.stdout, child.stderr])
    output.on('data', (text) => {
      log = `${log}${text}`.slice(-2_000)
    })
  for (
    const startedAtMs = performance.now();
    performance.now() - startedAtMs < START_LIMIT_MS;
    await sleep(POLL_MS)
  ) {
    if (child.exitCode === NOT_FOUND) throw new RelayError(MISSING)
    if (hasEnded(child)) break
    if (await listens(port, addresses[0])) return child
  }
  child.stdin.destroy()
  throw new RelayError(
    `--relay: coturn did not start on ${addresses[0]}:${port}. It said: ${log.trim().split('\n').slice(-5).join('\n')}`,
  )
}

const MISSING = `--relay needs the program coturn, which is not installed here. Install it and start the lab again:
  Debian, Ubuntu   sudo apt install coturn
  macOS            brew install coturn
  Windows          run the lab in WSL, with Debian or Ubuntu`

const hasEnded = ({ exitCode, signalCode }: ChildProcess) =>
  exitCode !== null || signalCode !== null

async function exitOf(child: ChildProcess): Promise<void> {
  if (!hasEnded(child)) await once(child, 'exit')
  child.stdin?.destroy()
}

async function listens(port: number, host: string): Promise<boolean> {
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

async function freePort(addresses: readonly string[], asked: number | null): Promise<number> {
  const ports =
    asked === null ? Array.from({ length: MORE_PORTS }, (_, more) => DEFAULT_PORT + more) : [asked]
  for (const port of ports)
    if ((await Promise.all(addresses.map((address) => isFree(port, address)))).every(Boolean))
      return port
  throw new RelayError(
    asked === null
      ? `--relay: ports ${DEFAULT_PORT} to ${DEFAULT_PORT + MORE_PORTS - 1} are taken; choose another with --relay-port.`
      : `--relay-port: port ${asked} is taken on ${addresses.join(' or ')}; choose another, or leave it out.`,
  )
}

/** Whether a port is free for both UDP and TCP. */
async function isFree(port: number, address: string): Promise<boolean> {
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
