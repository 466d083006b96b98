/*
 * A network within one process, for simulations and tests. It counts bytes as real links do, and
 * simulates their time (simulated-time.ts). The networks of several threads are joined by ports.
 */

import { countChunkHeaderBytes } from '../wire/chunks.ts'
import { countFrame, countPayloadByKind } from '../wire/frame-count.ts'
import { addBytes, addPayload, Ledger } from '../wire/ledger.ts'
import type { PeerId, Transport } from '../wire/types.ts'
import {
  type LinkModel,
  type SimulatedArrival,
  type SimulatedClock,
  SimulatedPeer,
} from './simulated-time.ts'

export interface MemoryNetworkOptions {
  /**
   * Properties of the links, which affect only the simulated clocks: delivery never waits. By
   * default links take no time.
   */
  links?: LinkModel | ((from: PeerId, to: PeerId) => LinkModel)
  /** Seed for the random loss of messages; default 0. */
  seed?: number
  /**
   * Ports to peers in networks of other threads, by peer. Each two threads are joined by one
   * channel. By default there are none.
   */
  ports?: ReadonlyMap<PeerId, MessagePort>
  /**
   * Length of the chunks into which real links cut a message. Each chunk's header counts as sent
   * bytes.
   */
  chunkBytes?: number
  /**
   * Runs each delivery later; by default one microtask later. Messages between two peers stay in
   * order, whatever it does.
   */
  schedule?(deliver: () => void, from: PeerId, to: PeerId): void
}

export interface MemoryNetwork {
  /** Returns one peer's end. Throws for a peer that was not named at creation. */
  transport(peer: PeerId): Transport
  /** Returns the bytes that have crossed a peer's links, counted as real links count them. */
  ledger(peer: PeerId): Ledger
  /**
   * Returns a peer's clock, which shows how long everything would have taken with these links
   * (simulated-time.ts).
   */
  clock(peer: PeerId): SimulatedClock
  /** Makes a peer vanish. Messages from it or to it are lost, including those under way. */
  disconnect(peer: PeerId): void
}

/**
 * Creates a network of peers in one process, each linked to all others. Like a real link, it takes
 * the buffer away from the sender, delivers later, and keeps the order between two peers. Peers
 * that receive the same message share one buffer; those in another thread share a copy.
 */
export function createMemoryNetwork(
  peers: readonly PeerId[],
  options: MemoryNetworkOptions = {},
): MemoryNetwork {
  return new LocalMemoryNetwork(peers, options)
}

interface NetworkNode {
  handler: ((from: PeerId, message: ArrayBuffer) => void) | null
  ledger: Ledger
  clock: SimulatedPeer
  /** Arrival of each message that was delivered to this peer. */
  arrivals: WeakMap<ArrayBuffer, SimulatedArrival>
}

interface Delivery {
  message: ArrayBuffer
  arrival: SimulatedArrival
}

/** Content of a port's message: one message for one or more peers in the other thread. */
interface PortMessage {
  from: PeerId
  to: { peer: PeerId; arrival: SimulatedArrival }[]
  message: ArrayBuffer
}

/** The peers of a network that are in this thread. */
class LocalMemoryNetwork implements MemoryNetwork {
  private readonly nodes: ReadonlyMap<PeerId, NetworkNode>
  private readonly ports: ReadonlyMap<PeerId, MessagePort>
  private readonly schedule: NonNullable<MemoryNetworkOptions['schedule']>
  private readonly disconnectedPeers = new Set<PeerId>()
  /** Deliveries under way, by sender and receiver. */
  private readonly queues = new Map<string, Delivery[]>()

  constructor(
    peers: readonly PeerId[],
    private readonly options: MemoryNetworkOptions,
  ) {
    const {
      links = {},
      seed = 0,
      schedule = queueMicrotask,
      ports = new Map<PeerId, MessagePort>(),
    } = options
    const getLinkModel = typeof links === 'function' ? links : () => links
    const createNode = (peer: PeerId): NetworkNode => ({
      handler: null,
      ledger: new Ledger(),
      clock: new SimulatedPeer(peer, getLinkModel, seed),
      arrivals: new WeakMap(),
    })
    this.nodes = new Map(peers.map((peer) => [peer, createNode(peer)]))
    this.schedule = schedule
    this.ports = ports
    for (const port of new Set(ports.values()))
      port.onmessage = ({ data }: MessageEvent<PortMessage>) => this.receiveFromPort(data)
  }

  transport(peer: PeerId): Transport {
    const node = this.getNode(peer)
    return {
      send: (to, message) => this.send(peer, [to], message),
      sendToAll: (to, message) => this.send(peer, to, message),
      onMessage(handler) {
        node.handler = handler
      },
      /** A wait for these messages has ended, which advances the peer's clock to their arrival. */
      waited(messages) {
        node.clock.receive(
          messages
            .map((message) => node.arrivals.get(message))
            .filter((arrival) => arrival !== undefined),
        )
      },
    }
  }

  ledger(peer: PeerId): Ledger {
    return this.getNode(peer).ledger
  }

  clock(peer: PeerId): SimulatedClock {
    return this.getNode(peer).clock
  }

  disconnect(peer: PeerId): void {
    // The handler may hold much memory.
    this.getNode(peer).handler = null
    this.disconnectedPeers.add(peer)
  }

  private getNode(peer: PeerId): NetworkNode {
    const node = this.nodes.get(peer)
    if (!node)
      throw new RangeError(
        `no peer ${peer} in this network; it has ${[...this.nodes.keys()].join(', ')}`,
      )
    return node
  }

  private send(from: PeerId, to: readonly PeerId[], buffer: ArrayBuffer): void {
    if (this.disconnectedPeers.has(from)) return
    const message = structuredClone(buffer, { transfer: [buffer] })
    const bytes =
      message.byteLength + countChunkHeaderBytes(message.byteLength, this.options.chunkBytes)
    const receiversByPort = new Map<MessagePort, PortMessage['to']>()
    let isNeededInThisThread = false
    for (const peer of to) {
      const port = this.ports.get(peer)
      if (this.disconnectedPeers.has(peer) || !(port || this.nodes.has(peer))) continue
      this.countTraffic(from, peer, 'sent', message)
      const arrival = this.getNode(from).clock.send(peer, bytes)
      if (port) {
        const receivers = receiversByPort.get(port) ?? []
        receivers.push({ peer, arrival })
        receiversByPort.set(port, receivers)
      } else {
        isNeededInThisThread = true
        this.deliverLater(from, peer, { message, arrival })
      }
    }
    this.sendThroughPorts(from, message, receiversByPort, isNeededInThisThread)
  }

  /**
   * Sends the message through each port. Its buffer moves to the last thread, unless it is needed
   * here; the others get copies.
   */
  private sendThroughPorts(
    from: PeerId,
    message: ArrayBuffer,
    receiversByPort: ReadonlyMap<MessagePort, PortMessage['to']>,
    isNeededInThisThread: boolean,
  ): void {
    let remainingThreadCount = receiversByPort.size + (isNeededInThisThread ? 1 : 0)
    for (const [port, to] of receiversByPort) {
      const isLastThread = remainingThreadCount === 1
      remainingThreadCount--
      const portMessage: PortMessage = {
        from,
        to,
        message: isLastThread ? message : message.slice(0),
      }
      port.postMessage(portMessage, [portMessage.message])
    }
  }

  private receiveFromPort({ from, to, message }: PortMessage): void {
    for (const { peer, arrival } of to) this.deliverLater(from, peer, { message, arrival })
  }

  private deliverLater(from: PeerId, to: PeerId, delivery: Delivery): void {
    this.getQueue(from, to).push(delivery)
    // Browsers throw if queueMicrotask is called as a method of this object.
    const { schedule } = this
    schedule(() => this.deliverNext(from, to), from, to)
  }

  private deliverNext(from: PeerId, to: PeerId): void {
    const delivery = this.getQueue(from, to).shift()
    if (!delivery || this.disconnectedPeers.has(from) || this.disconnectedPeers.has(to)) return
    const { message, arrival } = delivery
    this.countTraffic(to, from, 'received', message)
    const { arrivals, handler } = this.getNode(to)
    arrivals.set(message, arrival)
    handler?.(from, message)
  }

  private getQueue(from: PeerId, to: PeerId): Delivery[] {
    const key = JSON.stringify([from, to])
    const queue = this.queues.get(key) ?? []
    this.queues.set(key, queue)
    return queue
  }

  private countTraffic(
    peer: PeerId,
    otherPeer: PeerId,
    direction: 'sent' | 'received',
    message: ArrayBuffer,
  ): void {
    const counts = this.getNode(peer).ledger.link(otherPeer)
    addBytes(
      counts[direction],
      countFrame(message, countChunkHeaderBytes(message.byteLength, this.options.chunkBytes)),
    )
    addPayload(counts[`${direction}ByKind`], countPayloadByKind(message))
  }
}
