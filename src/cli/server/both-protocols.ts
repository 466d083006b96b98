/*
 * With `--lan`, one port answers both https and http: WebGPU needs https, and iOS does not accept
 * the lab's own certificate for WebSockets.
 */

import type { Server } from 'node:http'
import { connect, createServer, type Server as NetServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { Server as TlsServer } from 'node:tls'

/** The first byte of a TLS handshake (RFC 8446, section 5.1); no HTTP request begins with it. */
const HANDSHAKE = 22
/**
 * The first byte of a request to a TURN server (RFC 8489, section 5); no HTTP request begins with
 * it.
 */
const TURN_REQUEST = 0
/** A connection that sends nothing for this long is closed, because each one takes up a socket. */
const SILENCE_MS = 20_000

export interface BothProtocols {
  /** The server to call `listen` on. */
  door: NetServer
  /** Ends all connections, including those that have not sent anything yet. */
  closeAllConnections(): void
}

/**
 * Serves https and http on one port, both with the same HTTP server.
 * @param relayPort port of a TURN server on this computer. It can then be reached through the lab's
 * port too, so a firewall that lets the
 *   pages through does not stop it
 */
export function acceptBoth(
  http: Server,
  certificate: { key: string; cert: string },
  relayPort?: number,
): BothProtocols {
  const sockets = new Set<Socket>()
  const secure = new TlsServer({ ...certificate, ALPNProtocols: ['http/1.1'] }, (socket) =>
    http.emit('connection', socket),
  )
  secure.on('tlsClientError', (_, socket) => socket.destroy())
  const door = createServer((socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    // A visitor may close the connection at any time; without a listener, the error would end this
    // process.
    socket.on('error', () => socket.destroy())
    socket.setTimeout(SILENCE_MS, () => socket.destroy())
    socket.once('data', (first) => {
      socket.setTimeout(0).removeAllListeners('timeout')
      socket.pause()
      socket.unshift(first)
      // The relay listens on the same addresses as the lab, and answers from the one that the
      // visitor used.
      if (first[0] === TURN_REQUEST && relayPort) {
        const relay = connect({ port: relayPort, host: socket.localAddress, noDelay: true })
        socket.setNoDelay()
        return void pipeline(socket, relay, socket, () => relay.destroy())
      }
      const server = first[0] === HANDSHAKE ? secure : http
      server.emit('connection', socket)
      process.nextTick(() => socket.resume())
    })
  })
  return {
    door,
    closeAllConnections() {
      for (const socket of sockets) socket.destroy()
    },
  }
}
