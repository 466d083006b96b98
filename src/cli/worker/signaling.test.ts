// @module-tag long

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createPeerjsSignaling } from '../../p2p/index.ts'
import { type LabServer, startServer } from '../server/server.ts'
import { providePageGlobals } from './page-globals.ts'

/** A room calls `tick` every second. Here it is called more often, to save time. */
const TICK_MS = 100
const LIMIT_MS = 300_000

let takeBackGlobals = () => {}
let lab: LabServer
let router: Server
/** Both sockets of each connection through the router: to the tab, and to the lab. */
let ways: [Socket, Socket][]

beforeEach(async () => {
  takeBackGlobals = providePageGlobals()
  lab = await startServer({})
  ways = []
  router = createServer((tab) => {
    const server = connect(lab.port, '127.0.0.1')
    for (const socket of [tab, server]) socket.on('error', () => {})
    tab.pipe(server)
    server.pipe(tab)
    ways.push([tab, server])
  }).listen(0, '127.0.0.1')
  await once(router, 'listening')
})
afterEach(async () => {
  for (const socket of ways.flat()) socket.destroy()
  router.close()
  await lab.close()
  takeBackGlobals()
})

/** Creates a tab that reaches the lab through the router. */
function tab(id: string, port = (router.address() as AddressInfo).port) {
  const states: string[] = []
  const callers: string[] = []
  const signaling = createPeerjsSignaling(
    { host: '127.0.0.1', port, path: '/peer', secure: false, key: 'peerjs' },
    [],
  )
  const registration = signaling.register(id, {
    onState: (state) => states.push(state),
    onConnection: ({ peer }) => callers.push(peer),
  })
  return { registration, states, callers }
}

it.each<[string, () => void]>([
  [
    'the browser has closed its connection, and the lab has not noticed',
    () => ways.forEach(([tab, server]) => tab.unpipe().destroy() && server.unpipe(tab)),
  ],
  [
    'neither side has noticed that nothing gets through',
    () => ways.forEach(([tab, server]) => tab.unpipe(server) && server.unpipe(tab)),
  ],
])(
  'is reached again, and reaches others, when its network has changed and %s',
  async (_, change) => {
    const [moved, other] = [tab('tab-moved'), tab('tab-other', lab.port)]
    await vi.waitFor(
      () => expect([moved.states, other.states]).toEqual([['connected'], ['connected']]),
      LIMIT_MS,
    )
    change()
    const ticking = setInterval(() => moved.registration.tick(), TICK_MS)
    await vi.waitFor(
      () => expect(moved.states.slice(0, 3)).toEqual(['connected', 'lost', 'connected']),
      LIMIT_MS,
    )
    clearInterval(ticking)
    const calls = [other.registration.dial('tab-moved'), moved.registration.dial('tab-other')]
    // Otherwise the user would be told that the networks keep the two tabs apart.
    expect(calls.map(({ isAnswered }) => isAnswered)).toEqual([false, false])
    await vi.waitFor(
      () => expect([moved.callers, other.callers]).toEqual([['tab-other'], ['tab-moved']]),
      LIMIT_MS,
    )
    moved.registration.release()
    other.registration.release()
  },
)

it('abandons pending connections whose offers were lost with the signaling connection, so that it can dial again at once', async () => {
  const [moved, other] = [tab('tab-moved'), tab('tab-other', lab.port)]
  await vi.waitFor(
    () => expect([moved.states, other.states]).toEqual([['connected'], ['connected']]),
    LIMIT_MS,
  )
  for (const [own, server] of ways) own.unpipe(server) && server.unpipe(own)
  const ended: string[] = []
  moved.registration
    .dial('tab-other')
    .listen({ onOpen() {}, onData() {}, onClose: (reason) => ended.push(reason) })
  const ticking = setInterval(() => moved.registration.tick(), TICK_MS)
  await vi.waitFor(() => expect(ended).toHaveLength(1), LIMIT_MS)
  await vi.waitFor(
    () => expect(moved.states.slice(0, 3)).toEqual(['connected', 'lost', 'connected']),
    LIMIT_MS,
  )
  clearInterval(ticking)
  expect(other.callers).toEqual([])
  moved.registration.release()
  other.registration.release()
})
