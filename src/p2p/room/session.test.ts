import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Link, type LinkChannel } from '../wire/link.ts'
import { UNREACHABLE_REASONS } from './connectivity.ts'
import { decodeMessage, encodeMessage, ROOM_PROTOCOL, type RoomMessage } from './messages.ts'
import { computeHandshakeProof, deriveRoomKey } from './room-key.ts'
import { PeerSession } from './session.ts'
import { FakeNetwork } from './signaling.fixture.ts'
import type { Certificates, Connection } from './signaling.ts'

const run = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const json = (value: unknown) =>
  new TextEncoder().encode(JSON.stringify(value)).buffer as ArrayBuffer
const { key } = deriveRoomKey('lobby', 'secret')

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

/** Page `a` listens. `b` gets a bare connection to it, over which it can say anything. */
async function listener(certificates: Certificates | null = null) {
  const network = new FakeNetwork(() => 0)
  const log: string[] = []
  const sessionOf = (
    connection: Connection,
    self: string,
    outgoing: boolean,
    ownKey = key,
    own: string[] = [],
  ) => {
    if (certificates) Object.defineProperty(connection, 'certificates', { value: certificates })
    return new PeerSession(connection, {
      selfId: self,
      key: ownKey,
      expectedPeer: connection.peer,
      isOutgoing: outgoing,
      handlers: {
        onOpen: ({ peer }) => own.push(`open ${peer}`),
        onMessage: (_, message) => own.push(`message ${JSON.stringify(message)}`),
        admit: () => ({}),
        onData: (_, _kind, message) => own.push(`frame ${message.byteLength}`),
        onEnd: (_, reason, offense) => own.push(`end ${reason}${offense ? '!' : ''}`),
      },
    })
  }
  network.addPage().register('tab-a', {
    onState: () => {},
    onConnection: (connection) => {
      sessionOf(connection, 'tab-a', false, key, log)
    },
  })
  const own = network.addPage().register('tab-b', { onState: () => {}, onConnection: () => {} })
  await run(10)
  const dial = () => own.dial('tab-a')
  return { log, dial, prove: (withKey = key) => sessionOf(dial(), 'tab-b', true, withKey) }
}

function bare(connection: Connection) {
  let link: Link | undefined
  let sendRaw = (_: ArrayBuffer): void => {}
  const messages: (RoomMessage | string | null)[] = []
  connection.listen({
    onOpen: (channel: LinkChannel) => {
      sendRaw = (data) => channel.send(data)
      link = new Link(channel, {
        onMessage: (_, data) => messages.push(decodeMessage(data)),
        onError: () => {},
      })
    },
    onData: (data) => link?.receive(data),
    onClose: () => messages.push('closed'),
  })
  return { link: () => link as Link, messages, sendRaw: (data: ArrayBuffer) => sendRaw(data) }
}

const proverNonce = '1'.repeat(32)
const hello = (id: string): RoomMessage => ({
  type: 'hello',
  protocol: ROOM_PROTOCOL,
  id,
  nonce: proverNonce,
})

/** Returns the proof of somebody who knows the secret. */
function proofFor(prover: string, theirHello: unknown): RoomMessage {
  const { nonce } = theirHello as { nonce: string }
  const mac = computeHandshakeProof(key, {
    prover,
    proverNonce,
    verifierNonce: nonce,
    proverCertificate: '',
    verifierCertificate: '',
  })
  return { type: 'proof', mac, bound: mac }
}

describe('a session', () => {
  it('opens when both sides prove that they know the secret', async () => {
    const a = await listener()
    const b = a.prove()
    await run(50)
    b.send({ type: 'bye' })
    b.sendData('frame', new ArrayBuffer(5))
    await run(10)
    expect(a.log).toEqual(['open tab-b', 'message {"type":"bye"}', 'frame 5'])
    expect(b.isOpen).toBe(true)
  })

  it('refuses a peer with a wrong secret', async () => {
    const a = await listener()
    const b = a.prove(deriveRoomKey('lobby', 'guess').key)
    await run(50)
    expect(a.log).toEqual(['end it does not know the secret of this room'])
    expect(b.isOpen).toBe(false)
  })

  it('refuses a channel that a man in the middle relays', async () => {
    const a = await listener({ own: 'SHA-256 AA', theirs: 'SHA-256 CC' })
    a.prove()
    await run(50)
    expect(a.log).toEqual([
      'end somebody sits between the two tabs, where the signaling server could read along: use another server',
    ])
  })

  it('refuses a proof of somebody else', async () => {
    const a = await listener()
    const { link, messages } = bare(a.dial())
    await run(10)
    link().send('control', encodeMessage(hello('tab-b')))
    link().send('control', encodeMessage(proofFor('tab-c', messages[0])))
    await run(10)
    expect(a.log).toEqual(['end it does not know the secret of this room'])
    expect(messages.at(-1)).toBe('closed')
  })

  it('refuses its own hello and proof sent back', async () => {
    const a = await listener()
    const { link, messages } = bare(a.dial())
    await run(10)
    link().send('control', encodeMessage(messages[0] as RoomMessage))
    await run(10)
    expect(a.log).toEqual(['end it says that it is somebody else'])
  })

  it.each([
    [
      'frames',
      (link: Link) => link.send('frame', new ArrayBuffer(9)),
      'it sent data before proving that it knows the secret of the room',
    ],
    [
      'something malformed',
      (link: Link) => link.send('control', json({ type: 'nonsense' })),
      'it sent something else than a hello',
    ],
    [
      'too much',
      (link: Link) => link.send('control', json({ ...hello('tab-b'), nonce: 'x'.repeat(5_000) })),
      'an incoming message was lost: too-large',
    ],
    [
      'messages',
      (link: Link) => link.send('control', json({ type: 'bye' })),
      'it spoke out of turn',
    ],
  ])('ends when %s come before the proof', async (_, send, reason) => {
    const a = await listener()
    const { link } = bare(a.dial())
    await run(10)
    send(link())
    await run(10)
    expect(a.log).toEqual([`end ${reason}`])
  })

  it.each([
    [
      1,
      '6ddd31f',
      'AQEAAAAAAABIAAAAAAAAAHsidHlwZSI6ImhlbGxvIiwicHJvdG9jb2wiOjEsIm5vbmNlIjoiMGE4ODliZmE2Njg5OTIzYTA3NGY2YjE3YzIxYTc3MDAifQ==',
    ],
    [
      3,
      'b8a5abf',
      'AQEAAAAAAABIAAAAAAAAAHsidHlwZSI6ImhlbGxvIiwicHJvdG9jb2wiOjMsIm5vbmNlIjoiNjYwZWJlZmY3Y2RlZGU4M2RhOWQzMGExMjE4ZjhmZGIifQ==',
    ],
    [
      4,
      '1954812',
      'AQEAAAAAAABoAAAAAAAAAHsidHlwZSI6ImhlbGxvIiwicHJvdG9jb2wiOjQsImlkIjoidGFiLTAxMjM0NTY3ODlhYmNkZWYwMTIzIiwibm9uY2UiOiI2YmY0ZmM0NjY3YzdiOTM2MGIwNTFlNmY5ZDlkYWI0NyJ9',
    ],
    [
      9,
      '4764fc8',
      'AQEAAAAAAABoAAAAAAAAAHsidHlwZSI6ImhlbGxvIiwicHJvdG9jb2wiOjksImlkIjoidGFiLTAxMjM0NTY3ODlhYmNkZWYwMTIzIiwibm9uY2UiOiI2NzJjMjg0N2UzMWQwZDQzN2E2M2ZhYjY3Y2NiODVhYiJ9',
    ],
    [
      10,
      '41407ff',
      'AQEAAAAAAABpAAAAAAAAAHsidHlwZSI6ImhlbGxvIiwicHJvdG9jb2wiOjEwLCJpZCI6InRhYi0wMTIzNDU2Nzg5YWJjZGVmMDEyMyIsIm5vbmNlIjoiM2E5NDIyMjA1YjQwZDkyY2Q2ODAzZDI5OWE3ZWE1ODIifQ==',
    ],
  ])(
    'reads the hello of protocol %i, as recorded from commit %s',
    async (_protocol, _commit, recorded) => {
      const a = await listener()
      const { messages, sendRaw } = bare(a.dial())
      await run(10)
      sendRaw(Uint8Array.from(atob(recorded), (letter) => letter.charCodeAt(0)).buffer)
      await run(1_010)
      expect(a.log).toEqual([`end ${UNREACHABLE_REASONS.peerIsOutdated}`])
      // Tabs with those versions accept no hello with other fields.
      expect(messages[0]).toEqual({
        type: 'hello',
        protocol: ROOM_PROTOCOL,
        id: 'tab-a',
        nonce: expect.stringMatching(/^[0-9a-f]{32}$/),
      })
    },
  )

  it('reads the protocol of a future version’s hello, whatever else it contains', async () => {
    const a = await listener()
    const { link } = bare(a.dial())
    await run(10)
    link().send(
      'control',
      json({ type: 'hello', protocol: ROOM_PROTOCOL + 1, who: { is: ['there'] } }),
    )
    link().send('control', json({ something: 'new' }))
    await run(1_010)
    expect(a.log).toEqual([`end ${UNREACHABLE_REASONS.selfIsOutdated}`])
  })

  it('ends when nothing comes', async () => {
    const a = await listener()
    bare(a.dial())
    await run(60_100)
    expect(a.log).toEqual(['end it did not answer in time'])
  })

  it('ignores what only newer pages of the same protocol know, and reads on', async () => {
    const a = await listener()
    const { link, messages } = bare(a.dial())
    await run(10)
    link().send('control', encodeMessage(hello('tab-b')))
    link().send('control', encodeMessage(proofFor('tab-b', messages[0])))
    link().send('control', json({ type: 'wave', to: 'all' }))
    link().send('control', json({ type: 'moved', to: 'tab-c', why: 'a new field' }))
    await run(10)
    expect(a.log).toEqual(['open tab-b', 'message {"type":"moved","to":"tab-c"}'])
  })

  it.each<[string, (link: Link) => void, string]>([
    [
      'nonsense',
      (link) => link.send('control', json({ type: 'document' })),
      'it sent a message that makes no sense',
    ],
    [
      'no JSON',
      (link) => link.send('control', new Uint8Array([0xff, 0xfe]).buffer),
      'it sent a message that makes no sense',
    ],
    [
      'a second hello',
      (link) => link.send('control', encodeMessage(hello('tab-b'))),
      'it sent a message that makes no sense',
    ],
    [
      'thousands of messages at once',
      (link) => {
        for (let i = 0; i < 1_300; i++) link.send('control', encodeMessage({ type: 'bye' }))
      },
      'it flooded this tab with messages',
    ],
    [
      'tens of thousands of frames at once',
      (link) => {
        for (let i = 0; i < 10_100; i++) link.send('frame', new ArrayBuffer(4))
      },
      'it flooded this tab with data',
    ],
  ])('cuts a peer off that sends %s', async (_, send, reason) => {
    const a = await listener()
    const { link, messages } = bare(a.dial())
    await run(10)
    link().send('control', encodeMessage(hello('tab-b')))
    link().send('control', encodeMessage(proofFor('tab-b', messages[0])))
    await run(10)
    // All messages are sent at the same moment, so no time passes in which the limit could recover.
    const nowMs = performance.now()
    vi.spyOn(performance, 'now').mockReturnValue(nowMs)
    send(link())
    await run(12_000)
    vi.restoreAllMocks()
    expect(a.log[0]).toBe('open tab-b')
    expect(a.log.at(-1)).toBe(`end ${reason}!`)
  })
})

describe('a room key', () => {
  it('depends on name and secret, unambiguously', () => {
    const desks = [
      deriveRoomKey('a', 'b'),
      deriveRoomKey('ab', ''),
      deriveRoomKey('', 'ab'),
      deriveRoomKey('a', 'c'),
    ].map((each) => each.rendezvousId)
    expect(new Set(desks).size).toBe(4)
    expect(deriveRoomKey('a', 'b').rendezvousId).toBe(desks[0])
    expect(desks[0]).toMatch(/^tabswarm-desk-[0-9a-f]{32}$/)
  })
})
