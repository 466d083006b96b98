/*
 * A tab without its screen. It connects the *room* (the group of tabs that train together), the
 * coordinator of the room's runs, and this tab's training thread. Programs without a browser use it
 * too.
 *
 * A *frame* is a message between two workers. *Control bytes* are all traffic other than training
 * vectors and their headers.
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
  deriveRoomKey,
  LOOPBACK_HOST_PATTERN,
  MAX_MESSAGE_BYTES,
  Room,
  type RoomLink,
  type RoomOptions,
} from '../../p2p/index.ts'
import { RunCoordinator } from '../coordinator/coordinator.ts'
import type { WorkerOrder } from '../coordinator/worker-machine.ts'
import { getDeviceSecret } from '../terms/devices.ts'
import type { ChargeStore } from '../terms/ledger.ts'
import type { WorkerCommand, WorkerEvent } from './protocol.ts'
import type { RoomExtra } from './room-extra.ts'
import { listTransferables } from './worker-states.ts'

const COORDINATOR_TICK_MS = 250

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
  isInSameBrowser: boolean
}

export class Tab {
  readonly room: Room
  readonly coordinator: RunCoordinator
  /** Control bytes that this tab had sent when the run began. */
  private controlBytesAtStart = 0
  /**
   * The links to tabs of this browser that bypass WebRTC, as last reported by the training thread.
   */
  directLinks: DirectLink[] = []
  private lastTickMs = 0
  private shard: Examples | undefined
  private getLocalExamples?: (config: RunConfig, worker: number) => Examples | undefined

  constructor(
    options: RoomOptions & { chargeStore?: ChargeStore },
    private readonly thread: TrainingPort,
    extras: readonly RoomExtra[],
  ) {
    const { post, datasetsUrl } = thread
    this.room = new Room(options)
    this.coordinator = new RunCoordinator(
      this.room,
      (command) => this.postOrder(command),
      options.storage,
      extras,
      {
        roomId: deriveRoomKey(options.room, options.secret).rendezvousId,
        deviceSecret: getDeviceSecret(options.browserStorage),
        chargeStore: options.chargeStore,
      },
    )
    const isOnServerComputer =
      datasetsUrl === '' || LOOPBACK_HOST_PATTERN.test(new URL(datasetsUrl).hostname)
    if (isOnServerComputer) this.coordinator.updateAbout({ isLocal: true })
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
   * Passes a command of the coordinator to the training thread, and adds what only the tab knows.
   */
  private postOrder(command: WorkerOrder): void {
    const { post, datasetsUrl, openSwitchboard } = this.thread
    switch (command.type) {
      case 'prepare': {
        const switchboard = openSwitchboard?.() ?? null
        return post(
          {
            ...command,
            datasetsUrl,
            switchboard,
            localTabs: this.coordinator.countLocalWorkers(),
            userExamples: this.findOwnExamples(command.config, command.worker),
          },
          switchboard ? [switchboard] : [],
        )
      }
      case 'restore':
        return post(
          command,
          command.isMoved && command.worker ? listTransferables(command.worker) : [],
        )
      case 'go':
        this.controlBytesAtStart = this.countControlBytes()
        return post(command)
      default:
        return post(command)
    }
  }

  /** Returns the examples of this tab's worker; undefined in a run on a published data set. */
  findOwnExamples(config: RunConfig, worker: number): Examples | undefined {
    return findUserData(config) && (this.shard ?? this.getLocalExamples?.(config, worker))
  }

  /** Sets where this tab's worker gets its examples in runs with user data. */
  offerExamples(
    getLocalExamples: (config: RunConfig, worker: number) => Examples | undefined,
  ): void {
    this.getLocalExamples = getLocalExamples
  }

  /**
   * Takes a shard that a script has prepared, in place of the examples that a user would add to
   * this tab.
   */
  takeShard(shard: Examples): void {
    this.shard = shard
    this.coordinator.updateAbout({ hasShard: true })
  }

  /** Whether a script has given every tab its shard. */
  get doAllTabsHaveShards(): boolean {
    return (
      this.shard !== undefined &&
      [...this.coordinator.getState().tabs.values()].every(({ hasShard }) => hasShard)
    )
  }

  links(): TabLink[] {
    return this.room.listLinks().map(({ peer, counts }) => {
      const directLink = this.directLinks.find((link) => link.peer === peer)
      if (!directLink) return { peer, counts, isInSameBrowser: false }
      addBytes(counts.sent, directLink.counts.sent)
      addBytes(counts.received, directLink.counts.received)
      addPayload(counts.sentByKind, directLink.counts.sentByKind)
      addPayload(counts.receivedByKind, directLink.counts.receivedByKind)
      return { peer, counts, isInSameBrowser: directLink.isInCurrentRun }
    })
  }

  /** Handles all events of the training thread except those for the screen. */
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
          events: event.events.map((metricEvent) => this.addControlBytes(metricEvent)),
        })
        break
      case 'stored':
      case 'unstored':
        // Only a page offers to continue runs, and it takes these events itself.
        break
      default:
        this.coordinator.onWorkerEvent(event)
    }
    // The thread's events drive the coordinator's regular work, because timers are slow in a hidden
    // tab.
    if (performance.now() - this.lastTickMs < COORDINATOR_TICK_MS) return
    this.lastTickMs = performance.now()
    this.coordinator.tick()
  }

  /**
   * Adds the page's control bytes to a worker's last event. The worker counts only what its
   * exchange sends; its page sees what else the links carry, such as metrics.
   */
  private addControlBytes(event: MetricEvent): MetricEvent {
    if (event.type !== 'finished') return event
    // A link's count is lost when the link closes. The worker's own count may then be the larger
    // one.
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
