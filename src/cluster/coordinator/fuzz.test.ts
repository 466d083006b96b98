// @module-tag long

import { expect, it } from 'vitest'
import type { Room } from '../../p2p/index.ts'
import type { Forger } from '../../p2p/room/room-world.fixture.ts'
import { createUniformRandom } from '../../p2p/wire/messages.fixture.ts'
import { facts, freshWorld, phases } from './coordinator-world.fixture.ts'

type Message = Parameters<Forger['send']>[1]

/** `TABSWARM_FUZZ=1000000 npx vitest run fuzz` sends a million messages, in about two minutes. */
const MESSAGES = Number(process.env.TABSWARM_FUZZ ?? 20_000)
const SEED = Number(process.env.TABSWARM_FUZZ_SEED ?? 1)
const PER_FORGER = 250
const MAX_HEAP_GROWTH = 150 * 2 ** 20

const world = freshWorld()

const oddities = [
  null,
  true,
  -1,
  0,
  0.5,
  2 ** 31,
  2 ** 53,
  1e308,
  '',
  '0',
  'tab-forger',
  'x'.repeat(5_000),
  '\u0000',
  [],
  [[]],
  {},
  { length: 9 },
]

it(`survives ${MESSAGES} messages and frames from forgers`, {
  timeout: 600_000 + MESSAGES,
}, async () => {
  const uniform = createUniformRandom(SEED)
  const pick = <T>(values: readonly T[]): T => values[Math.floor(uniform() * values.length)]
  /** Returns the value with one of its parts replaced, removed or added. */
  const spoiled = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || uniform() < 0.15) return pick(oddities)
    const keys = Object.keys(value)
    const key = uniform() < 0.05 ? pick(['__proto__', 'constructor', 'more']) : (pick(keys) ?? '0')
    const inner = spoiled((value as Record<string, unknown>)[key])
    if (Array.isArray(value)) return value.map((item, i) => (String(i) === key ? inner : item))
    return { ...value, [key]: uniform() < 0.1 ? undefined : inner }
  }

  const pages = await world.running(3)
  const [host] = pages
  const rooms = pages.map(({ room }) => room)
  const templates = (self: string): Message[] => {
    const tab = {
      name: 'Mallory',
      hidden: false,
      about: { backend: null, busy: false, before: null, preparing: null },
    }
    const { plan } = host.room.getState()
    const tabs = Object.fromEntries(
      [self, ...rooms.map(({ selfId }) => selfId)].map((id) => [id, { ...tab, away: false }]),
    )
    const report = {
      run: host.run,
      facts,
      browser: 'Chrome 156',
      pausedAt: null,
      beyond: 0,
      finished: false,
      failure: null,
      renew: null,
      stalled: null,
      since: 1,
    }
    return [
      { type: 'join', tab, report, term: 0, tabs: 1, claim: null, former: null, called: '' },
      { type: 'tab', tab, report },
      {
        type: 'document',
        document: {
          term: 0,
          number: 9,
          host: host.id,
          formerHost: null,
          givenUp: [],
          tabs,
          locked: false,
          dismissed: [],
          claim: '',
          plan,
        },
      },
      {
        type: 'changes',
        changes: { number: 10, gone: [self], tabs: {}, plan: { ...(plan as object), run: null } },
      },
      { type: 'removed', reason: 'no', final: true },
      { type: 'moved', to: self },
      { type: 'app', body: { type: 'ask', id: 1, ask: { type: 'start', config: { steps: 5 } } } },
      { type: 'app', body: { type: 'answer', id: 0, error: null } },
      {
        type: 'app',
        body: {
          type: 'metrics',
          run: host.run,
          events: [{ type: 'view', rank: 0, step: 1, view: 1, members: 1, message: '' }],
        },
      },
      { type: 'bye' },
    ]
  }

  const heap = () => {
    global.gc?.()
    return process.memoryUsage().heapUsed
  }
  const before = heap()
  let sent = 0
  for (let round = 0; sent < MESSAGES; round++) {
    const forger = await world.rooms.addForger(`tab-forger-${round}`)
    const target: Room = pick(rooms)
    if (uniform() < 0.7) await forger.join(host.room)
    const session = await forger.dial(target)
    const known = templates(forger.registration.id)
    for (let i = 0; i < PER_FORGER && session.isOpen && sent < MESSAGES; i++, sent++) {
      const kind = uniform()
      if (kind < 0.6)
        session.sendData(
          'frame',
          Uint8Array.from({ length: Math.floor(uniform() * 200) }, () => uniform() * 256).buffer,
        )
      else {
        // A forger that sends nonsense is disconnected, and the next one begins.
        const message =
          kind < 0.95
            ? pick(known.slice(0, 2))
            : kind < 0.96
              ? pick(known)
              : (spoiled(pick(known)) as Message)
        session.sendEncoded(
          new TextEncoder().encode(JSON.stringify(message) ?? 'null').buffer as ArrayBuffer,
        )
      }
      if (i % 20 === 0) await world.settle(25)
    }
    forger.leave()
    await world.settle(200)
  }
  await world.settle(30_000)
  expect(heap() - before).toBeLessThan(MAX_HEAP_GROWTH)

  // Forgers may have started or stopped runs, as everybody may. But the three pages must still be
  // together, with the same host.
  for (const { room } of pages) {
    const { phase, hostId, tabs } = room.getState()
    expect({ phase, hostId, members: tabs.map(({ id }) => id) }).toEqual({
      phase: 'joined',
      hostId: host.id,
      members: rooms.map(({ selfId }) => selfId),
    })
  }
  expect(Object.prototype).not.toHaveProperty('more')
  await host.coordinator.stop().catch(() => {})
  await world.settle()
  await world.start(host)
  await world.allReady(pages)
  expect(phases(pages)).toEqual(['running', 'running', 'running'])
  for (const page of pages) page.finish()
  await world.settle()
  expect(phases(pages)).toEqual(['finished', 'finished', 'finished'])
})
