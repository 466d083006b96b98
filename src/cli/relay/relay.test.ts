import { createHmac } from 'node:crypto'
import { expect, it } from 'vitest'
import { parseIceServer } from '../../p2p/index.ts'
import { createRelayCredentials, formatCoturnConfig, listRelayServers } from './configuration.ts'

const place = { port: 3478, addresses: ['192.0.2.4', '198.51.100.4'], secret: 'secret' }
const nowMs = Date.UTC(2026, 11, 24)
const day = 86_400

it('makes passwords that end after a day, as coturn checks them', () => {
  const [user, password] = createRelayCredentials('secret', nowMs).split(':')
  expect(Number(user)).toBe(nowMs / 1000 + day)
  expect(password).toBe(createHmac('sha1', 'secret').update(user).digest('base64'))
  expect(createRelayCredentials('secret', nowMs + 1_000)).not.toBe(`${user}:${password}`)
})

it('gives a page the relay under the host name by which it has reached the lab', () => {
  const placesFor = (address: string, labPort = 5173) =>
    listRelayServers(place, new URL(address), labPort, nowMs).map((text) => {
      const server = parseIceServer(text)
      expect(server, text).toMatchObject({
        username: String(nowMs / 1000 + day),
        credential: expect.stringMatching(/=$/),
      })
      return server?.urls
    })
  expect(placesFor('http://203.0.113.9:8000')).toEqual([
    'turn:203.0.113.9:3478',
    'turn:203.0.113.9:8000?transport=tcp',
  ])
  // On another device these names mean that device itself, and the relay does not listen there.
  for (const local of ['localhost', '127.0.0.1', '[::1]'])
    expect(placesFor(`http://${local}:5173`)).toEqual([
      'turn:192.0.2.4:3478',
      'turn:192.0.2.4:5173?transport=tcp',
    ])
  // A reverse proxy for web pages does not forward TURN.
  expect(placesFor('http://lab.example')).toEqual([
    'turn:lab.example:3478',
    'turn:lab.example:3478?transport=tcp',
  ])
  expect(placesFor('http://lab.example', 443)[1]).toBe('turn:lab.example:443?transport=tcp')
})

it('relays only to its own addresses, so that it gives no access to the network', () => {
  const lines = formatCoturnConfig(place, '/tmp/relay').split('\n')
  expect(lines).toContain('denied-peer-ip=0.0.0.0-255.255.255.255')
  expect(lines.filter((line) => line.startsWith('allowed-peer-ip'))).toEqual([
    'allowed-peer-ip=192.0.2.4',
    'allowed-peer-ip=198.51.100.4',
  ])
})
