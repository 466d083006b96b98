// @module-tag long

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { staticHostHeaders } from './headers.ts'
import { MAX_SIGNALING_CLIENTS } from './peer-server.ts'
import { type LabServer, startServer } from './server.ts'

let lab: LabServer
beforeEach(async () => {
  lab = await startServer({ allow: ['lab.example'] })
})
afterEach(() => lab.close())

/** Sends a request with headers that `fetch` does not allow, such as `Host`. */
async function answerTo(
  headers: Record<string, string>,
  path = '/tabswarm.json',
): Promise<{ status?: number; body: string }> {
  const asked = request({ host: '127.0.0.1', port: lab.port, path, headers }).end()
  const [response] = await once(asked, 'response')
  return { status: response.statusCode, body: await text(response) }
}

const signaling = (id: string, token = 'token') => `/peer/peerjs?key=peerjs&id=${id}&token=${token}`

/**
 * Connects to the signaling server. `answer` is the type of the first message, or the HTTP status
 * if the connection is refused.
 */
async function join(
  id: string,
  { headers = {}, token }: { headers?: Record<string, string>; token?: string } = {},
) {
  const socket = new WebSocket(`ws://127.0.0.1:${lab.port}${signaling(id, token)}`, { headers })
  socket.on('error', () => {})
  const answer = await Promise.race([
    once(socket, 'message').then(([data]) => JSON.parse(String(data)).type as string),
    once(socket, 'unexpected-response').then(([, response]) => response.statusCode as number),
  ])
  return { socket, answer }
}

describe('a web page that a visitor has open elsewhere', () => {
  it('cannot use the signaling server', async () => {
    for (const origin of ['https://elsewhere.example', 'http://127.0.0.1:1', 'null'])
      expect((await join('a', { headers: { origin } })).answer, origin).toBe(403)
    for (const origin of [
      `http://127.0.0.1:${lab.port}`,
      `https://127.0.0.1:${lab.port}`,
      'https://lab.example',
    ])
      expect((await join(`id${origin.length}`, { headers: { origin } })).answer, origin).toBe(
        'OPEN',
      )
  })

  it('cannot reach the lab by DNS rebinding', async () => {
    const headers = {
      host: `rebound.example:${lab.port}`,
      origin: `http://rebound.example:${lab.port}`,
    }
    expect((await join('a', { headers })).answer).toBe(403)
    for (const path of ['/', '/tabswarm.json', '/api/datasets', '/peer/peerjs/id']) {
      const { status, body } = await answerTo(headers, path)
      expect(status, path).toBe(403)
      expect(body).toMatch(
        /^This lab does not know itself as "rebound\.example:\d+"\. .* start it with --allow rebound\.example\.$/m,
      )
    }
  })

  it('cannot read the secret of the rooms, which the pages of the lab are told', async () => {
    const { status, body } = await answerTo({ host: `localhost:${lab.port}` })
    expect({ status, settings: JSON.parse(body) }).toEqual({
      status: 200,
      settings: { secret: expect.stringMatching(/^[0-9a-f]{16}$/) },
    })
    const foreign = await answerTo({ origin: 'https://elsewhere.example' })
    expect(foreign.status).toBe(403)
    expect(foreign.body).toMatch(/^Pages of "https:\/\/elsewhere\.example" may not use this lab\./)
    expect(
      (await fetch(`${lab.url}tabswarm.json`)).headers.get('access-control-allow-origin'),
    ).toBeNull()
  })

  it('gets the security headers with every response, as recommended for static hosts', async () => {
    const { headers } = await fetch(`${lab.url}tabswarm.json`)
    const advice = await readFile(
      new URL('../../../docs/guides/hosting.md', import.meta.url),
      'utf8',
    )
    for (const [name, value] of Object.entries(staticHostHeaders)) {
      expect(advice).toContain(`\n${name}: ${value}\n`)
      expect(headers.get(name)).toBe(
        value
          .replace(/ https:\S+/g, '')
          .replace("frame-ancestors 'self'", "frame-ancestors 'none'"),
      )
    }
  })
})

it.each(['localhost', '127.0.0.1', '[::1]', '192.0.2.7', 'lab.example'])(
  'answers to %s',
  async (name) => {
    expect((await answerTo({ host: name })).status).toBe(200)
    expect((await answerTo({ host: `${name}:5173`, origin: `http://${name}:5173` })).status).toBe(
      200,
    )
  },
)

describe('the signaling server', () => {
  async function resetAfter(message: string): Promise<void> {
    const socket: Socket = connect(lab.port, '127.0.0.1')
    await once(socket, 'connect')
    socket.write(message, () => socket.resetAndDestroy())
    await once(socket, 'close')
  }

  it('survives clients that disconnect during the WebSocket upgrade, on any path', async () => {
    for (const path of ['/peer', '/peer/', signaling('a'), '/elsewhere'])
      for (const key of [
        '',
        'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n',
      ])
        await resetAfter(
          `GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n${key}\r\n`,
        )
    expect((await join('b')).answer).toBe('OPEN')
  })

  it('keeps an id for its owner, whatever others send', async () => {
    const { socket: owner } = await join('desk', { token: 'first' })
    const { socket: stranger } = await join('stranger')
    const closed = once(owner, 'close').then(() => 'closed')
    const deep = `${'['.repeat(20_000)}${']'.repeat(20_000)}`
    stranger.send(`{"type":"OFFER","dst":"desk","payload":${deep}}`)
    // Only the server may send this type of message.
    stranger.send('{"type":"LEAVE","dst":"desk"}')
    stranger.send('{"type":"OFFER","dst":"desk","payload":"the end"}')
    const first = await Promise.race([
      closed,
      once(owner, 'message').then(([data]) => JSON.parse(String(data))),
    ])
    expect(first).toEqual({ type: 'OFFER', src: 'stranger', dst: 'desk', payload: 'the end' })
    expect((await join('desk', { token: 'second' })).answer).toBe('ID-TAKEN')
  })

  it('does not let a client that has given up its id speak in its name', async () => {
    const { socket: former } = await join('desk', { token: 'first' })
    former.send('{"type":"LEAVE"}')
    former.send('{"type":"HEARTBEAT"}')
    expect((await join('desk', { token: 'second' })).answer).toBe('ID-TAKEN')
  })

  it('ends a connection that sends more than any offer needs', async () => {
    const { socket } = await join('a')
    socket.send(JSON.stringify({ type: 'OFFER', dst: 'b', payload: 'x'.repeat(100_000) }))
    expect((await once(socket, 'close'))[0]).toBe(1009)
  })

  it('forwards a burst of messages of any size', async () => {
    const [{ socket: from }, { socket: to }] = [await join('from'), await join('to')]
    const count = 200
    const payload = 'x'.repeat(30_000)
    let arrived = 0
    const all = new Promise<void>((resolve) =>
      to.on('message', () => ++arrived === count && resolve()),
    )
    for (let i = 0; i < count; i++) from.send(JSON.stringify({ type: 'OFFER', dst: 'to', payload }))
    await all
    expect(arrived).toBe(count)
  })

  it('evicts silent connections when it is full, and keeps active ones', async () => {
    const { socket: tab } = await join('tab')
    tab.send('{"type":"HEARTBEAT"}')
    const lost: string[] = []
    tab.on('close', () => lost.push('tab'))
    for (let taken = 0; taken < MAX_SIGNALING_CLIENTS + 200; taken += 100)
      await Promise.all(
        Array.from({ length: 100 }, async (_, i) => {
          const { socket } = await join(`taken-${taken + i}`)
          socket.on('close', () => lost.push('taken'))
        }),
      )
    const { socket: newcomer, answer } = await join('newcomer')
    expect(answer).toBe('OPEN')
    const arrived = once(tab, 'message')
    newcomer.send('{"type":"OFFER","dst":"tab","payload":1}')
    expect(JSON.parse(String((await arrived)[0]))).toMatchObject({ src: 'newcomer' })
    await expect.poll(() => lost.length).toBeGreaterThanOrEqual(200)
    expect(lost).not.toContain('tab')
  })
})
