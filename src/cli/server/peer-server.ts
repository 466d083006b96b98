/*
 * Mounts PeerServer, the signaling server of PeerJS, through which tabs find each other for WebRTC.
 * Anybody can connect to it, so this adds limits on connections, traffic and messages.
 */

import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Express } from 'express'
import { ExpressPeerServer } from 'peer'
import { WebSocket, WebSocketServer } from 'ws'
import { z } from 'zod'
import { logIgnored } from '../../engine/index.ts'

/** Where tabs find the signaling server: `new Peer(id, { host, port, path: PEER_PATH })`. */
export const PEER_PATH = '/peer'

/**
 * Browsers may delay a hidden tab's heartbeat to once a minute, which is also PeerServer's default
 * limit, so this one is longer. The pings below find lost tabs sooner.
 */
const HEARTBEAT_TIMEOUT_MS = 5 * 60_000
/**
 * Browsers answer pings themselves, even for hidden tabs. A tab that misses one is gone, and its id
 * becomes free.
 */
const PING_INTERVAL_MS = 8_000
/** The most connections at a time, which is enough for fifteen full rooms. */
export const MAX_SIGNALING_CLIENTS = 1_000
/**
 * PeerServer keeps messages to absent clients for six seconds. These limits are for the messages to
 * all of them together.
 */
const MAX_QUEUED_BYTES = 32_000_000
const MAX_QUEUED_BYTES_PER_SECOND = 4_000_000

/**
 * Adds a PeerServer to an app. It only takes WebSocket upgrades under PEER_PATH, so that Vite's
 * WebSocket server can share the HTTP server. PeerServer starts as soon as it is mounted, so the
 * app must be the root app, or already be mounted at `/`.
 * @param findRefusalReason says why a request is refused; null if it is allowed
 * @returns a function that ends all signaling connections
 */
export function mountPeerServer(
  app: Express,
  server: Server,
  findRefusalReason: (request: IncomingMessage) => string | null,
): () => void {
  const webSockets = new WebSocketServer({
    noServer: true,
    maxPayload: MAX_SIGNAL_BYTES,
    WebSocket: SignalingSocket,
  })
  const connectedIds = new Set<string>()
  const queueLimit = new TokenBucket(MAX_QUEUED_BYTES, MAX_QUEUED_BYTES_PER_SECOND)
  const canDeliver = (recipientId: string, bytes: number) =>
    connectedIds.has(recipientId) || queueLimit.take(bytes) === 0
  const peerServer = ExpressPeerServer(server, {
    path: '/',
    alive_timeout: HEARTBEAT_TIMEOUT_MS,
    // PeerServer would refuse new clients at this limit; `evictIfFull` closes an old connection
    // instead.
    concurrent_limit: Number.POSITIVE_INFINITY,
    createWebSocketServer: ({ path }) => {
      server.on('upgrade', (request, socket: Duplex, head) => {
        // Node no longer handles errors of an upgraded socket, and an error without a listener
        // would end this process.
        socket.on('error', () => socket.destroy())
        const requestedPath = request.url?.split('?')[0] ?? ''
        if (requestedPath !== PEER_PATH && !requestedPath.startsWith(`${PEER_PATH}/`)) return
        const refusal = findRefusalReason(request)
        if (refusal !== null) return refuseUpgrade(socket, '403 Forbidden', refusal)
        if (requestedPath !== path)
          return refuseUpgrade(socket, '404 Not Found', `Signaling is at ${path}\n`)
        webSockets.handleUpgrade(request, socket, head, (webSocket) => {
          Object.assign(webSocket, { canDeliver, address: request.socket.remoteAddress })
          evictIfFull(webSocket, webSockets.clients)
          webSockets.emit('connection', webSocket, request)
        })
      })
      return webSockets
    },
  })
  // The tab reconnects by itself. Without a listener, the error would end this process.
  peerServer.on('error', logIgnored('room', 'a signaling connection'))
  peerServer.on('connection', (client) => connectedIds.add(client.getId()))
  peerServer.on('disconnect', (client) => connectedIds.delete(client.getId()))
  const endTimers = captureTimers(() => app.use(PEER_PATH, peerServer))
  const pingTimer = setInterval(() => pingClients(webSockets.clients), PING_INTERVAL_MS)
  return () => {
    endTimers()
    clearInterval(pingTimer)
    for (const client of webSockets.clients) client.terminate()
    webSockets.close()
  }
}

/**
 * PeerServer starts two timers that renew themselves, and offers no way to stop them, so a program
 * that has served the lab would never end. This catches the timers that `start` sets, and those
 * that they set in turn.
 * @returns a function after which they do nothing, and so are not renewed
 */
function captureTimers(start: () => void): () => void {
  let hasEnded = false
  const runWithCapturedTimers = (work: () => void) => {
    const originalSetTimeout = globalThis.setTimeout
    const setCapturedTimeout = (callback: () => void, delayMs: number) =>
      originalSetTimeout(() => hasEnded || runWithCapturedTimers(callback), delayMs).unref()
    globalThis.setTimeout = setCapturedTimeout as typeof setTimeout
    try {
      work()
    } finally {
      globalThis.setTimeout = originalSetTimeout
    }
  }
  runWithCapturedTimers(start)
  return () => {
    hasEnded = true
  }
}

function refuseUpgrade(socket: Duplex, status: string, text: string): void {
  const headers = [
    'Connection: close',
    'Content-Type: text/plain; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(text)}`,
  ]
  socket.end(`HTTP/1.1 ${status}\r\n${headers.join('\r\n')}\r\n\r\n${text}`)
}

/**
 * Closes a connection when there are too many, so that nobody can lock others out by opening all of
 * them. It takes the one that has been silent longest, from the address with the most connections.
 * A tab that loses its connection this way reconnects by itself, and keeps its channels to other
 * tabs.
 */
function evictIfFull(newcomer: SignalingSocket, clients: Set<SignalingSocket>): void {
  if (clients.size <= MAX_SIGNALING_CLIENTS) return
  const otherClients = [...clients].filter(
    (client) => client !== newcomer && client.readyState === client.OPEN,
  )
  if (otherClients.length < MAX_SIGNALING_CLIENTS) return
  const countByAddress = new Map<string, number>()
  for (const { address } of otherClients)
    countByAddress.set(address, (countByAddress.get(address) ?? 0) + 1)
  const maxCount = Math.max(...countByAddress.values())
  otherClients
    .filter(({ address }) => countByAddress.get(address) === maxCount)
    .reduce((a, b) => (b.lastMessageAtMs < a.lastMessageAtMs ? b : a))
    .terminate()
}

const awaitingPong = new WeakSet<WebSocket>()

function pingClients(clients: Set<SignalingSocket>): void {
  for (const client of clients) {
    if (awaitingPong.has(client)) {
      client.terminate()
      continue
    }
    awaitingPong.add(client)
    client.once('pong', () => awaitingPong.delete(client))
    client.ping()
  }
}

/** The limit for one signaling message. A WebRTC offer is about a kilobyte. */
const MAX_SIGNAL_BYTES = 64 * 1024
/**
 * The payloads of PeerJS are nested three levels deep. Much deeper JSON can be parsed, but not
 * turned into text again.
 */
const MAX_PAYLOAD_DEPTH = 8
/** A tab that joins the largest room sends about 600 kB at once. */
const BURST_BYTES = 4_000_000
const BYTES_PER_SECOND = 500_000
/** A client with more bytes than this in its send buffer is not reading, and is disconnected. */
const MAX_UNREAD_BYTES = 8_000_000
/** Added to the length of each message, because handling a small one takes time too. */
const MESSAGE_OVERHEAD_BYTES = 500

const peerIdSchema = z.string().min(1).max(200)
/**
 * All messages that PeerJS sends. PeerServer would also accept types that only a server may send.
 */
const signalingMessageSchema = z.union([
  z.object({ type: z.literal('HEARTBEAT') }),
  z.object({
    type: z.enum(['OFFER', 'ANSWER', 'CANDIDATE']),
    dst: peerIdSchema,
    payload: z.unknown().refine((value) => isShallow(value, MAX_PAYLOAD_DEPTH)),
  }),
])

/**
 * A connection to the signaling server. Anybody can open one, so messages that would crash
 * PeerServer are dropped here.
 */
class SignalingSocket extends WebSocket {
  /** The network address from which the client has connected. */
  address = ''
  /** The time of the last valid message; 0 before the first. */
  lastMessageAtMs = 0
  /** Whether the client `to` is connected, or there is room to keep the message until it is. */
  canDeliver: (to: string, bytes: number) => boolean = () => true
  private readonly rateLimit = new TokenBucket(BURST_BYTES, BYTES_PER_SECOND)

  /**
   * PeerServer listens to the events of this socket, so a message is dropped by not emitting it.
   */
  override emit(event: string | symbol, ...values: unknown[]): boolean {
    return (
      (event !== 'message' || this.acceptMessage(String(values[0]))) && super.emit(event, ...values)
    )
  }

  override send(data: string): void {
    if (this.bufferedAmount > MAX_UNREAD_BYTES) this.terminate()
    else super.send(data)
  }

  private acceptMessage(text: string): boolean {
    const waitMs = this.rateLimit.take(text.length)
    if (waitMs > 0 && !this.isPaused) {
      // A client that sends too much is slowed down, but loses no messages.
      this.pause()
      setTimeout(() => this.resume(), waitMs).unref()
    }
    const { data } = signalingMessageSchema.safeParse(parseJson(text))
    if (!data) return false
    this.lastMessageAtMs = Date.now()
    return data.type === 'HEARTBEAT' || this.canDeliver(data.dst, text.length)
  }
}

/** A token bucket that allows `burstBytes` at once, and `bytesPerSecond` more each second. */
class TokenBucket {
  private availableBytes: number
  private updatedAtMs = Date.now()

  constructor(
    readonly burstBytes: number,
    readonly bytesPerSecond: number,
  ) {
    this.availableBytes = burstBytes
  }

  /**
   * Takes the bytes of a message, and returns how many milliseconds to wait before the next one.
   */
  take(bytes: number): number {
    const nowMs = Date.now()
    const refilledBytes = Math.min(
      this.burstBytes,
      this.availableBytes + ((nowMs - this.updatedAtMs) / 1000) * this.bytesPerSecond,
    )
    this.availableBytes = Math.max(-this.burstBytes, refilledBytes - bytes - MESSAGE_OVERHEAD_BYTES)
    this.updatedAtMs = nowMs
    return Math.max(0, (-this.availableBytes / this.bytesPerSecond) * 1000)
  }
}

const isShallow = (value: unknown, levels: number): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (levels > 0 && Object.values(value).every((inner) => isShallow(inner, levels - 1)))

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
