import { afterEach, describe, expect, it } from 'vitest'
import { DirectLinks, Ledger, type LinkCounts, type PeerId } from '../../../p2p/index.ts'
import { encodeFrame } from '../../../p2p/wire/frame.ts'
import { Link, type LinkChannel } from '../../../p2p/wire/link.ts'
import { connect } from './switchboard.ts'

/**
 * Waits until all messages have arrived: each turn of the event loop delivers those of the turn
 * before, however busy the machine is.
 */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => setImmediate(resolve))
}

const frameOf = (floats: number, round: number) =>
  encodeFrame({
    type: 'round',
    run: 1,
    roster: 1,
    round,
    phase: 0,
    operation: 'mix',
    arrays: [
      {
        kind: 'model',
        message: { kind: 'dense', size: floats, values: new Float32Array(floats).fill(round) },
      },
    ],
  })

interface End {
  send(message: ArrayBuffer): void
  counts(): LinkCounts
  readonly arrived: ArrayBuffer[]
}

const open: DirectLinks[] = []
afterEach(() => {
  for (const links of open.splice(0)) links.close()
})

/** Connects a worker to the switchboard, as its page does. */
function join(run: string, self: PeerId) {
  const { port1, port2 } = new MessageChannel()
  connect(port1)
  const ledger = new Ledger()
  const arrived: [PeerId, ArrayBuffer][] = []
  const links = new DirectLinks({
    switchboard: port2,
    run,
    self,
    ledger,
    onMessage: (from, message) => arrived.push([from, message]),
  })
  open.push(links)
  return { links, ledger, arrived }
}

async function directPair(): Promise<End[]> {
  const ends = ['a', 'b'].map((self) => join('run', self))
  await settled()
  return ends.map(({ links, ledger, arrived }, i) => {
    const peer = ['b', 'a'][i]
    return {
      send: (message) => expect(links.send(peer, message)).toBe(true),
      counts: () => ledger.link(peer),
      get arrived() {
        return arrived.map(([, message]) => message)
      },
    }
  })
}

async function channelPair(): Promise<End[]> {
  const ends: (End & { link: Link })[] = []
  for (const other of [1, 0]) {
    const channel: LinkChannel = {
      readyState: 'open',
      bufferedAmount: 0,
      bufferedAmountLowThreshold: 0,
      send: (chunk) => queueMicrotask(() => ends[other].link.receive(chunk)),
      addEventListener() {},
      removeEventListener() {},
    }
    const arrived: ArrayBuffer[] = []
    const fail = (error: Error) => expect.unreachable(error.message)
    const link = new Link(channel, {
      onMessage: (_, message) => arrived.push(message),
      onError: fail,
    })
    ends.push({
      link,
      send: (message) => link.send('frame', message),
      counts: () => link.counts,
      arrived,
    })
  }
  return ends
}

describe.each([
  ['WebRTC', channelPair],
  ['direct', directPair],
])('a link, %s', (_, pair) => {
  it('carries frames whole and in order, and counts the same bytes at both ends', async () => {
    const [a, b] = await pair()
    const frames = [100_000, 1, 40_000].map(frameOf)
    for (const frame of frames) a.send(frame.slice(0))
    b.send(frames[1].slice(0))
    await settled()
    expect(b.arrived).toEqual(frames)
    expect(a.arrived).toEqual([frames[1]])
    expect(b.counts().received).toEqual(a.counts().sent)
    expect(b.counts().receivedByKind).toEqual(a.counts().sentByKind)
    // The framing consists of the headers of 3 frames and of 7 + 1 + 3 chunks.
    expect(a.counts().sent).toEqual({ payload: 4 * 140_001, framing: 3 * 48 + 11 * 16, control: 0 })
  })
})

describe('the switchboard', () => {
  it('links all workers of a run with each other, and with nobody else', async () => {
    const [a, b, c, stranger] = [
      join('run', 'a'),
      join('run', 'b'),
      join('run', 'c'),
      join('other run', 'a'),
    ]
    await settled()
    expect([a, b, c, stranger].map(({ links }) => links.peers.sort())).toEqual([
      ['b', 'c'],
      ['a', 'c'],
      ['a', 'b'],
      [],
    ])
    expect(stranger.links.send('b', new ArrayBuffer(8))).toBe(false)
  })

  it('links a worker that has replaced a dead one, and forgets who has left', async () => {
    const a = join('run', 'a')
    join('run', 'b')
    await settled()
    const newB = join('run', 'b')
    await settled()
    a.links.send('b', frameOf(3, 0))
    await settled()
    expect(newB.arrived).toEqual([['a', frameOf(3, 0)]])
    a.links.close()
    await settled()
    const c = join('run', 'c')
    await settled()
    expect(c.links.peers).toEqual(['b'])
  })
})
