/*
 * With `--lan`, one port answers both https and http: WebGPU needs https, and iOS does not accept
 * the lab's own certificate for WebSockets.
 */

import type { Server } from 'node:http'
import { connect, createServer, type Server as NetServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { Server as TlsServer } from 'node:tls'

/** The first byte of a TLS handshake (RFC 8446, section 5.1); no HTTP request begins with it. */
const TLS_FIRST_BYTE = 22
/**
 * The first byte of a request to a TURN server (RFC 8489, section 5); no HTTP request begins with
 * it.
 */
const TURN_FIRST_BYTE = 0
/** A connection that sends nothing for this long is closed, because each one takes up a socket. */
const IDLE_TIMEOUT_MS = 20_000

export interface ProtocolMultiplexer {
  /** The server to call `listen` on. */
  listener: NetServer
  /** Ends all connections, including those that have not sent anything yet. */
  closeAllConnections(): void
}

/**
 * Serves https and http on one port, both with the same HTTP server.
 * @param relayPort the port of a TURN server on this computer. It can then be reached through the
 * lab's port too, so a firewall that lets the pages through does not stop it
 */
export function multiplexProtocols(
  httpServer: Server,
  certificate: { key: string; cert: string },
  relayPort?: number,
): ProtocolMultiplexer {
  const sockets = new Set<Socket>()
  const tlsServer = new TlsServer({ ...certificate, ALPNProtocols: ['http/1.1'] }, (socket) =>
    httpServer.emit('connection', socket),
  )
  tlsServer.on('tlsClientError', (_, socket) => socket.destroy())
  const listener = createServer((socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    // A visitor may close the connection at any time; without a listener, the error would end this
    // process.
    socket.on('error', () => socket.destroy())
    socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy())
    socket.once('data', (firstChunk) => {
      socket.setTimeout(0).removeAllListeners('timeout')
      socket.pause()
      socket.unshift(firstChunk)
      // The relay listens on the same addresses as the lab, and answers from the one that the
      // visitor used.
      if (firstChunk[0] === TURN_FIRST_BYTE && relayPort) {
        const relay = connect({ port: relayPort, host: socket.localAddress, noDelay: true })
        socket.setNoDelay()
        return void pipeline(socket, relay, socket, () => relay.destroy())
      }
      const server = firstChunk[0] === TLS_FIRST_BYTE ? tlsServer : httpServer
      server.emit('connection', socket)
      process.nextTick(() => socket.resume())
    })
  })
  return {
    listener,
    closeAllConnections() {
      for (const socket of sockets) socket.destroy()
    },
  }
}
