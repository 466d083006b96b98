/*
 * Direct links let the training threads (Web Workers) of tabs in one browser exchange frames, the
 * messages with training vectors, without WebRTC. The threads find each other through the
 * switchboard, a SharedWorker that hands out a MessagePort for each pair of them.
 */

import { countChunkHeaderBytes } from '../wire/chunks.ts'
import { countFrame, countPayloadByKind } from '../wire/frame-count.ts'
import { addBytes, addPayload, type Ledger, type LinkCounts } from '../wire/ledger.ts'
import type { PeerId } from '../wire/types.ts'

/**
 * How long to wait for the switchboard, which never answers if its script cannot be loaded. It
 * normally starts in far less time.
 */
const SWITCHBOARD_TIMEOUT_MS = 10_000

/**
 * A worker's first message to the switchboard of its browser. `run` is the run's id, which only the
 * tabs in that run know.
 */
export interface SwitchboardHello {
  run: string
  self: PeerId
}

/**
 * The switchboard sends one of these for each other worker of the run in this browser, with a port
 * to that worker. It sends null once it has named all workers that were there before this one.
 */
export interface SwitchboardLink {
  peer: PeerId
}

/** Another tab of this browser, and the bytes exchanged with its worker over a direct link. */
export interface DirectLink {
  peer: PeerId
  counts: LinkCounts
  /** True if it has a port to this worker in the current run. */
  isInCurrentRun: boolean
}

export interface DirectLinksOptions extends SwitchboardHello {
  /** Port to the switchboard. It must not be used elsewhere. */
  switchboard: MessagePort
  /**
   * Counts bytes like a data channel, including chunk headers, so that runs can be compared
   * whatever carries their frames.
   */
  ledger: Ledger
  onMessage(from: PeerId, message: ArrayBuffer): void
}

/**
 * The message ports of one worker to the others in its browser. Frames bypass the pages and the
 * network, and arrive complete, in order and without loss. A port does not show when the other side
 * is gone, so the WebRTC channel between the two pages stays open for that.
 */
export class DirectLinks {
  private readonly options: DirectLinksOptions
  private readonly ports = new Map<PeerId, MessagePort>()
  /**
   * Resolves when this worker has ports to all that came before it, or when the switchboard has not
   * answered in time.
   */
  readonly ready: Promise<void>

  constructor(options: DirectLinksOptions) {
    this.options = options
    const { switchboard, run, self } = options
    this.ready = new Promise((resolve) => {
      setTimeout(resolve, SWITCHBOARD_TIMEOUT_MS)
      switchboard.onmessage = ({ data, ports: [port] }: MessageEvent<SwitchboardLink | null>) => {
        if (data) this.attachPort(data.peer, port)
        else resolve()
      }
    })
    switchboard.postMessage({ run, self } satisfies SwitchboardHello)
  }

  get peers(): PeerId[] {
    return [...this.ports.keys()]
  }

  /**
   * Sends a message and takes ownership of its buffer. Returns false, and leaves the buffer alone,
   * if there is no port to this peer.
   */
  send(to: PeerId, message: ArrayBuffer): boolean {
    const port = this.ports.get(to)
    if (!port) return false
    const { sent, sentByKind } = this.options.ledger.link(to)
    countTraffic(message, sent, sentByKind)
    port.postMessage(message, [message])
    return true
  }

  /** Closes all ports. What was sent before still arrives. */
  close(): void {
    const { switchboard } = this.options
    /** Null tells the switchboard that this worker leaves. */
    switchboard.postMessage(null)
    switchboard.close()
    for (const port of this.ports.values()) port.close()
    this.ports.clear()
  }

  /**
   * Uses the newest port to a peer, because a training worker that has replaced a dead one has new
   * ports.
   */
  private attachPort(peer: PeerId, port: MessagePort): void {
    this.ports.get(peer)?.close()
    this.ports.set(peer, port)
    port.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => {
      const { received, receivedByKind } = this.options.ledger.link(peer)
      countTraffic(data, received, receivedByKind)
      this.options.onMessage(peer, data)
    }
  }
}

function countTraffic(
  message: ArrayBuffer,
  bytes: LinkCounts['sent'],
  byKind: LinkCounts['sentByKind'],
): void {
  addBytes(bytes, countFrame(message, countChunkHeaderBytes(message.byteLength)))
  addPayload(byKind, countPayloadByKind(message))
}
