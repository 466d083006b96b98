/* Browsers and a signaling server that exist only in memory, and break when a test wants that. */

import { onTestFinished, vi } from 'vitest'
import type { LinkChannel } from '../wire/link.ts'
import { createUniformRandom } from '../wire/messages.fixture.ts'
import type { PeerId } from '../wire/types.ts'
import { UNREACHABLE_REASONS } from './connectivity.ts'
import type {
  ChannelBytes,
  ChannelMeasurement,
  Connection,
  ConnectionHandlers,
  Registration,
  RegistrationHandlers,
  Signaling,
} from './signaling.ts'

/** Time after which a browser reports that a peer shows no sign of life. */
const SILENCE_TIMEOUT_MS = 8_000

export interface FakePage extends Signaling {
  isNearConnectionLimit: boolean
  close(): void
  vanish(): void
  /** Ends `vanish`. */
  appear(): void
  /** Its new sockets reach the signaling server only after this time, as on a busy computer. */
  holdSockets(durationMs: number): void
}

/**
 * A signaling server and channels in memory for tests, with random delays. Messages on a channel
 * stay in order.
 */
export class FakeNetwork {
  private ids = new Map<PeerId, FakeRegistration>()
  private cutPairs: [PeerId, PeerId][] = []
  serverDown = false
  messagesSent = 0

  constructor(readonly delayMs: () => number = () => 1) {}

  /**
   * Returns what one page uses. `close` closes its channels and ids without a goodbye. `vanish`
   * does not even close them.
   */
  addPage(): FakePage {
    const registrations: FakeRegistration[] = []
    const page = { silent: false }
    let heldUntilMs = 0
    return {
      isNearConnectionLimit: false,
      register: (id, handlers) => {
        const registration = new FakeRegistration(this, id, handlers, page)
        registrations.push(registration)
        const heldMs = Math.max(0, heldUntilMs - performance.now())
        setTimeout(() => registration.claim(), heldMs + this.delayMs())
        return registration
      },
      holdSockets: (durationMs) => {
        heldUntilMs = performance.now() + durationMs
      },
      vanish: () => {
        page.silent = true
        setTimeout(() => {
          if (page.silent)
            for (const { connections } of registrations)
              for (const connection of connections) connection.timeOut()
        }, SILENCE_TIMEOUT_MS)
      },
      appear: () => {
        page.silent = false
      },
      close: () => {
        for (const registration of registrations) {
          registration.release()
          for (const connection of [...registration.connections]) connection.close()
        }
        page.silent = true
      },
    }
  }

  /** Makes the server forget the ids of pages that have vanished. */
  expire(): void {
    for (const [id, registration] of this.ids) if (registration.page.silent) this.ids.delete(id)
  }

  /** Restarts the server, which then knows no ids, so all pages must register again. */
  restart(): void {
    for (const registration of [...this.ids.values()]) registration.drop()
  }

  /** Keeps these two pages from reaching each other: new channels fail. */
  cut(a: PeerId, b: PeerId): void {
    this.cutPairs.push([a, b])
  }

  /** Breaks the channels between these two pages. New ones can be opened. */
  sever(a: PeerId, b: PeerId): void {
    for (const connection of [...(this.ids.get(a)?.connections ?? [])])
      if (connection.peer === b) connection.timeOut()
  }

  /** Undoes all cuts. */
  undoCuts(): void {
    this.cutPairs = []
  }

  isCut(a: PeerId, b: PeerId): boolean {
    return this.cutPairs.some(([x, y]) => (x === a && y === b) || (x === b && y === a))
  }

  later(action: () => void): void {
    setTimeout(action, this.delayMs())
  }

  takeId(registration: FakeRegistration): boolean {
    const holder = this.ids.get(registration.id)
    if (holder && holder !== registration) return false
    this.ids.set(registration.id, registration)
    return true
  }

  releaseId(registration: FakeRegistration): void {
    if (this.ids.get(registration.id) === registration) this.ids.delete(registration.id)
  }

  find(id: PeerId): FakeRegistration | undefined {
    return this.ids.get(id)
  }
}

/**
 * Returns a network on which everything takes 200 to 500 ms, like a school's crowded one. The seed
 * also decides the tabs' ids and pauses.
 */
export function createSlowNetwork(seed: number): FakeNetwork {
  const uniform = createUniformRandom(seed)
  const spies = [
    vi.spyOn(Math, 'random').mockImplementation(uniform),
    vi.spyOn(crypto, 'getRandomValues').mockImplementation((array) => {
      if (array instanceof Uint8Array) array.set(array.map(() => 256 * uniform()))
      return array
    }),
  ]
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()))
  return new FakeNetwork(() => 200 + Math.floor(300 * uniform()))
}

class FakeRegistration implements Registration {
  closed = false
  connections = new Set<FakeConnection>()
  private lastState: string | null = null

  constructor(
    readonly network: FakeNetwork,
    readonly id: PeerId,
    readonly handlers: RegistrationHandlers,
    readonly page: { silent: boolean },
  ) {}

  claim(): void {
    if (this.closed || this.page.silent) return
    const state = this.network.serverDown
      ? 'lost'
      : this.network.takeId(this)
        ? 'connected'
        : 'taken'
    if (state !== 'connected') setTimeout(() => this.claim(), 500)
    if (state === this.lastState) return
    this.lastState = state
    this.handlers.onState(state)
  }

  drop(): void {
    this.network.releaseId(this)
    this.lastState = 'lost'
    this.handlers.onState('lost')
    setTimeout(() => this.claim(), 500)
  }

  dial(to: PeerId): Connection {
    const here = new FakeConnection(to, this)
    this.network.later(() => {
      const target = this.network.serverDown ? undefined : this.network.find(to)
      if (!target) return void setTimeout(() => here.end('unknown'), 5_000)
      if (target.page.silent || this.page.silent || here.ended) return
      const there = new FakeConnection(this.id, target)
      if (!this.network.isCut(this.id, to)) here.pair(there)
      target.handlers.onConnection(there)
      if (this.network.isCut(this.id, to)) {
        here.end(UNREACHABLE_REASONS.noRoute)
        there.end(UNREACHABLE_REASONS.noRoute)
        return
      }
      this.network.later(() => {
        here.open()
        there.open()
      })
    })
    return here
  }

  tick(): void {}

  release(): void {
    this.closed = true
    this.network.releaseId(this)
  }
}

class FakeConnection implements Connection {
  ended = false
  readonly certificates = null
  private readonly bytes: ChannelBytes = { sent: 0, received: 0 }
  private handlers: ConnectionHandlers | null = null
  private other: FakeConnection | null = null
  private readonly inbox: { atMs: number; action(): void }[] = []

  constructor(
    readonly peer: PeerId,
    readonly registration: FakeRegistration,
  ) {
    registration.connections.add(this)
  }

  pair(other: FakeConnection): void {
    this.other = other
    other.other = this
  }

  listen(handlers: ConnectionHandlers): void {
    this.handlers = handlers
  }

  get isAnswered(): boolean {
    return this.other !== null
  }

  async measure(): Promise<ChannelMeasurement> {
    return { ...this.bytes, way: null }
  }

  open(): void {
    if (!this.ended) this.handlers?.onOpen(this.channel())
  }

  /** Sends data directly to the handlers at the other end, past this side's link. */
  sendRaw(data: ArrayBuffer): void {
    const other = this.other
    this.bytes.sent += data.byteLength
    this.registration.network.messagesSent++
    other?.arrive(() => {
      if (other.ended) return
      other.bytes.received += data.byteLength
      other.handlers?.onData(data)
    })
  }

  /**
   * Delivers in order. As on a real network, many messages are on their way at once, so their
   * delays do not add up.
   */
  arrive(action: () => void): void {
    if (this.registration.page.silent) return
    this.inbox.push({ atMs: performance.now() + this.registration.network.delayMs(), action })
    if (this.inbox.length === 1) this.deliver()
  }

  /** One timer serves the whole channel, because fake time is slow with thousands of them. */
  private deliver(): void {
    const { inbox } = this
    setTimeout(() => {
      do {
        inbox[0].action()
        inbox.shift()
      } while (inbox[0]?.atMs <= performance.now())
      if (inbox.length > 0) this.deliver()
    }, inbox[0].atMs - performance.now())
  }

  /** Called when a page is gone without a goodbye. Both ends notice it after a while. */
  timeOut(): void {
    const other = this.other
    this.end('it shows no sign of life')
    other?.end('it shows no sign of life')
  }

  end(reason: string): void {
    if (this.ended) return
    this.close()
    this.handlers?.onClose(reason)
  }

  close(): void {
    if (this.ended) return
    this.ended = true
    this.registration.connections.delete(this)
    if (!this.registration.page.silent)
      this.other?.arrive(() => this.other?.end('its channel closed'))
  }

  private channel(): LinkChannel {
    const connection = this
    return {
      get readyState() {
        return connection.ended ? ('closed' as const) : ('open' as const)
      },
      bufferedAmount: 0,
      bufferedAmountLowThreshold: 0,
      send: (data) => {
        if (!connection.registration.page.silent) connection.sendRaw(data)
      },
      addEventListener: () => {},
      removeEventListener: () => {},
    }
  }
}
