import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { loadOrCreateCertificate } from '../lan/certificate.ts'
import { type LabServer, startServer } from '../server/server.ts'
import { readInvitation } from './invitation.ts'

let folder: string
let lab: LabServer
const sentences: string[] = []
const read = (link: string) =>
  readInvitation(link, (sentence) => sentences.push(sentence), new AbortController().signal)

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'invitation-'))
  const certificate = await loadOrCreateCertificate(path.join(folder, 'lan.pem'), ['127.0.0.1'])
  lab = await startServer({
    certificate,
    ice: ['stun:stun.example:3478'],
    roomSecret: 'of-the-lab',
    lobbySecret: 'of-the-lobby',
  })
})
afterAll(async () => {
  await lab.close()
  await rm(folder, { recursive: true })
})

it('gets from the lab what the link leaves out, over http if the certificate is not trusted', async () => {
  const server = { host: '127.0.0.1', port: lab.port, path: '/peer', secure: false, key: 'peerjs' }
  expect(await read(`${lab.url}?steps=20#room=class-7`)).toEqual({
    room: 'class-7',
    secret: 'of-the-lab',
    server,
    iceServers: [{ urls: 'stun:stun.example:3478' }],
    unusableRelays: [],
    datasetsUrl: `http://127.0.0.1:${lab.port}/datasets/`,
  })
  expect(sentences).toEqual([expect.stringContaining('Continuing over http')])
})

it('joins the lobby with a plain address only where the lab knows its own computer', async () => {
  expect(await read(lab.url)).toMatchObject({ room: 'lobby', secret: 'of-the-lobby' })
  const proxied = await startServer({ allow: ['lab.example'], lobbySecret: 'invited' })
  try {
    await expect(read(proxied.url)).rejects.toThrow('got a link without a room')
    expect(await read(proxied.inviteToLobby(proxied.url))).toMatchObject({ secret: 'invited' })
  } finally {
    await proxied.close()
  }
})

it('uses the lab’s own STUN server only if there is no other', async () => {
  const plain = await startServer()
  const { iceServers } = await read(plain.url).finally(plain.close)
  expect(iceServers).toEqual([{ urls: expect.stringMatching(/^stun:127\.0\.0\.1:/) }])
  expect((await read(lab.url)).iceServers).toEqual([{ urls: 'stun:stun.example:3478' }])
})

it('prefers the link’s parameters to the lab’s settings', async () => {
  const link = `http://127.0.0.1:${lab.port}/?peer=peers.example:9000&ice=stun:other.example:1#room=a&secret=b`
  expect(await read(link)).toMatchObject({
    room: 'a',
    secret: 'b',
    server: { host: 'peers.example', port: 9000, path: '/peer' },
    iceServers: [{ urls: 'stun:other.example:1' }],
  })
})

it('accepts a link that a mail program has put into brackets', async () => {
  expect(
    await read(` <http://127.0.0.1:${lab.port}/#room=class-7&amp;secret=abc123>. `),
  ).toMatchObject({
    room: 'class-7',
    secret: 'abc123',
  })
})

it('leaves out servers that WebRTC cannot use in Node, and says so', async () => {
  const readWith = async (...ice: string[]) => {
    sentences.length = 0
    const { iceServers, unusableRelays } = await read(
      `http://127.0.0.1:${lab.port}/?${ice.map((one) => `ice=${encodeURIComponent(one)}`).join('&')}#room=a`,
    )
    return {
      used: iceServers.map(({ urls }) => urls),
      unusableRelays,
      told: sentences.map((sentence) => sentence.split(' is left out: ')[0]),
    }
  }
  const tcp = 'turn:u:p@relay.example:443?transport=tcp'
  expect(await readWith('stuns:secure.example:5349', 'stun:plain.example:1')).toEqual({
    used: ['stun:plain.example:1'],
    unusableRelays: [],
    told: ['stuns:secure.example:5349'],
  })
  expect(await readWith(tcp, 'turns:u:p@other.example')).toEqual({
    used: [],
    unusableRelays: ['turn:relay.example:443?transport=tcp', 'turns:other.example'],
    told: ['turn:relay.example:443?transport=tcp', 'turns:other.example'],
  })
  // The same relay over UDP, as that of the lab.
  expect(await readWith('turn:u:p@relay.example:3478', tcp)).toEqual({
    used: ['turn:relay.example:3478'],
    unusableRelays: [],
    told: [],
  })
})

it.each([
  ['class-7', '--join: got "class-7"; expected a link from'],
  ['?peer=0.peerjs.com', '--join: got a link without a room'],
  ['?ice=nonsense#room=a', '--join: ice: got "nonsense"; expected stun:'],
  ['#room=a;b', '--join: room: got "a;b"; allowed: '],
])('refuses %s', async (link, message) => {
  await expect(
    read(/^[?#]/.test(link) ? `http://127.0.0.1:${lab.port}/${link}` : link),
  ).rejects.toThrow(message)
})
