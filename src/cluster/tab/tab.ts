/*
 * A tab without its screen: it connects the room, the room's runs and this tab's training worker
 * with each other. Programs without a browser use it too.
 */

import {
  type Examples,
  findUserData,
  type MetricEvent,
  type RunConfig,
} from '../../engine/index.ts'
import {
  addBytes,
  addPayload,
  type DirectLink,
  LOOPBACK_HOST_PATTERN,
  MAX_MESSAGE_BYTES,
  Room,
  type RoomLink,
  type RoomOptions,
} from '../../p2p/index.ts'
import { RunCoordinator } from '../coordinator/coordinator.ts'
import type { WorkerOrder } from '../coordinator/worker-machine.ts'
import type { WorkerCommand, WorkerEvent } from './protocol.ts'
import type { RoomExtra } from './room-extra.ts'
import { listTransferables } from './worker-states.ts'

const FLUSH_MS = 250

export interface TrainingPort {
  post(command: WorkerCommand, transfer?: Transferable[]): void
  datasetsUrl: string
  /**
   * Returns a port to the shared worker that links the tabs of this browser. Absent or null if
   * there is none.
   */
  openSwitchboard?(): MessagePort | null
}

/** Bytes exchanged with another tab by all routes. */
export interface TabLink extends RoomLink {
  /** The other tab is in the same browser and trains in the same run. */
  near: boolean
}

export class Tab {
  readonly room: Room
  readonly coordinator: RunCoordinator
  /** Control bytes that this tab had sent when the run began. */
  private controlBytesAtStart = 0
  /** As last reported by the training worker. */
  directLinks: DirectLink[] = []
  private flushedAtMs = 0
  private shard: Examples | undefined
  private getLocalExamples?: (config: RunConfig) => Examples | undefined

  constructor(
    options: RoomOptions,
    private readonly thread: TrainingPort,
    extras: readonly RoomExtra[],
  ) {
    const { post, datasetsUrl } = thread
    this.room = new Room(options)
    this.coordinator = new RunCoordinator(
      this.room,
      (order) => this.postOrder(order),
      options.storage,
      extras,
    )
    const isOnServerMachine =
      datasetsUrl === '' || LOOPBACK_HOST_PATTERN.test(new URL(datasetsUrl).hostname)
    if (isOnServerMachine) this.coordinator.updateAbout({ isLocal: true })
    this.room.setReceiver('frame', {
      allowedBytes: (from) => (this.coordinator.isWorker(from) ? MAX_MESSAGE_BYTES : 0),
      onArrival: (from, message) => post({ type: 'frame', from, message }, [message]),
      // The round could never end without this frame.
      onRefused: (_from, reason) => {
        const run = this.coordinator.getState().run?.id
        const message = `it could not receive a frame: ${reason}. Choose a topology with fewer neighbors, or compression`
        if (run) this.coordinator.onWorkerEvent({ type: 'failed', run, message })
      },
    })
    for (const extra of extras) extra.open?.(this)
  }

  /**
   * Passes an order of the coordinator to the training thread, and adds what only the tab knows.
   */
  private postOrder(order: WorkerOrder): void {
    const { post, datasetsUrl, openSwitchboard } = this.thread
    switch (order.type) {
      case 'prepare': {
        const switchboard = openSwitchboard?.() ?? null
        const localExamples =
          findUserData(order.config) && (this.shard ?? this.getLocalExamples?.(order.config))
        return post(
          {
            ...order,
            datasetsUrl,
            switchboard,
            localTabs: this.coordinator.countLocalWorkers(),
            brought: localExamples,
          },
          switchboard ? [switchboard] : [],
        )
      }
      case 'restore':
        return post(order, order.isMoved ? listTransferables(order.worker) : [])
      case 'go':
        this.controlBytesAtStart = this.countControlBytes()
        return post(order)
      default:
        return post(order)
    }
  }

  /** Sets where this tab's worker gets its examples in runs with user data. */
  offerExamples(getLocalExamples: (config: RunConfig) => Examples | undefined): void {
    this.getLocalExamples = getLocalExamples
  }

  /**
   * Takes a shard that `prepare` has made elsewhere, in place of what a user would add to this tab.
   */
  takeShard(shard: Examples): void {
    this.shard = shard
    this.coordinator.updateAbout({ hasShard: true })
  }

  /** Whether a script has given every tab its shard. */
  get haveShards(): boolean {
    return (
      this.shard !== undefined &&
      [...this.coordinator.getState().tabs.values()].every(({ hasShard }) => hasShard)
    )
  }

  links(): TabLink[] {
    return this.room.listLinks().map(({ peer, counts }) => {
      const direct = this.directLinks.find((link) => link.peer === peer)
      if (!direct) return { peer, counts, near: false }
      addBytes(counts.sent, direct.counts.sent)
      addBytes(counts.received, direct.counts.received)
      addPayload(counts.sentByKind, direct.counts.sentByKind)
      addPayload(counts.receivedByKind, direct.counts.receivedByKind)
      return { peer, counts, near: direct.near }
    })
  }

  /** Handles all events of the training worker except those for the screen. */
  onWorkerEvent(event: Exclude<WorkerEvent, { type: 'insight' | 'cores' }>): void {
    switch (event.type) {
      case 'frame':
        this.room.sendData(event.to, 'frame', event.message)
        break
      case 'directLinks':
        this.directLinks = event.links
        break
      case 'tick':
        this.room.tick()
        break
      case 'metrics':
        this.coordinator.onWorkerEvent({
          ...event,
          events: event.events.map((one) => this.addControlBytes(one)),
        })
        break
      case 'stored':
      case 'unstored':
        // Only a page offers to continue runs, and it takes these events itself.
        break
      default:
        this.coordinator.onWorkerEvent(event)
    }
    if (performance.now() - this.flushedAtMs < FLUSH_MS) return
    this.flushedAtMs = performance.now()
    this.coordinator.tick()
  }

  /**
   * Adds the page's control bytes to a worker's last event. The worker counts only what its
   * exchange sends; its page sees what else the links carry, such as metrics.
   */
  private addControlBytes(event: MetricEvent): MetricEvent {
    if (event.type !== 'finished') return event
    // The count of a link is lost with it. The exchange's own count may then be larger.
    const control = Math.max(
      event.sentBytes.control,
      this.countControlBytes() - this.controlBytesAtStart,
    )
    return { ...event, sentBytes: { ...event.sentBytes, control } }
  }

  private countControlBytes(): number {
    return this.links().reduce((sum, { counts }) => sum + counts.sent.control, 0)
  }
}
