import { type RoomExtra, Tab, type WorkerCommand, type WorkerEvent } from '../cluster/index.ts'
import type { Insight, LearningClients } from '../engine/index.ts'
import {
  ANNOUNCE_EVERY_MS,
  announce,
  createPeerjsSignaling,
  type TabStorage,
} from '../p2p/index.ts'
import type { JoinedRoom } from './room-link.ts'

/**
 * How long this worker stays host before it hands the role to a page. The previous host may only be
 * reloading its page.
 */
const HOST_FOR_MS = 15_000

export interface HeadlessWorkerOptions {
  extras: readonly RoomExtra[]
  invitation: JoinedRoom
  name: string
  storage?: TabStorage
  /** as in the options of a room */
  maxDialing?: number
  /** Sends a command to this tab's training worker. */
  post(command: WorkerCommand, transfer?: Transferable[]): void
}

/**
 * A tab without the lab's page: `lab worker`, or a program that uses the library. Other tabs in its
 * room treat it like any other tab.
 */
export class HeadlessWorker {
  readonly tab: Tab
  /** progress of the current run */
  progress = { step: 0, loss: Number.NaN, sentBytes: 0 }
  /** how far the clients of a long round have come */
  clients: LearningClients | null = null
  /** those of the last evaluation, if this worker keeps them */
  models: Extract<Insight, { type: 'models' }> | null = null
  private hostSinceMs: number | null = null
  private announcedAtMs = Number.NEGATIVE_INFINITY
  private readonly invitation: JoinedRoom

  constructor({ invitation, name, storage, maxDialing, extras, post }: HeadlessWorkerOptions) {
    this.invitation = invitation
    const { room, secret, server, iceServers, datasetsUrl } = invitation
    // Only browsers limit how many connections a page can open in its life, so elsewhere signaling
    // never wears out.
    const peerjs = createPeerjsSignaling(server, iceServers)
    const signaling =
      typeof document === 'undefined' ? { ...peerjs, isNearConnectionLimit: false } : peerjs
    this.tab = new Tab(
      { room, secret, name, signaling, storage, maxDialing },
      { post, datasetsUrl },
      extras,
    )
    this.tab.coordinator.updateAbout({ headless: true })
  }

  /** Handles an event of the training worker. */
  take(event: WorkerEvent): void {
    switch (event.type) {
      case 'insight':
        if (event.insight.type === 'models') this.models = event.insight
        if (event.insight.type === 'clients') this.clients = event.insight
        return
      case 'cores':
        return
      case 'tick':
        this.makeRoomForPeople()
        this.tellNewcomers()
        break
      case 'ready':
        this.progress = { step: 0, loss: Number.NaN, sentBytes: 0 }
        this.clients = null
        break
      case 'metrics':
        for (const one of event.events)
          if (one.type === 'step')
            this.progress = {
              step: one.step,
              loss: one.loss,
              sentBytes: one.payloadBytes + one.framingBytes,
            }
        break
    }
    this.tab.onWorkerEvent(event)
  }

  /**
   * A link without a room leads to the lobby. People who open that address on other computers are
   * told that workers wait there.
   */
  private tellNewcomers(): void {
    const { announcedAt, room } = this.invitation
    if (!announcedAt || performance.now() - this.announcedAtMs < ANNOUNCE_EVERY_MS) return
    this.announcedAtMs = performance.now()
    void announce(announcedAt, { tab: this.tab.room.selfId, browser: null, room, doing: 'waiting' })
  }

  /**
   * Hands the role of host to a page, because only people at a screen can lock the room and remove
   * tabs.
   */
  private makeRoomForPeople(): void {
    const { room, coordinator } = this.tab
    if (!room.isHost) {
      this.hostSinceMs = null
      return
    }
    this.hostSinceMs ??= performance.now()
    if (performance.now() - this.hostSinceMs < HOST_FOR_MS) return
    const { tabs } = coordinator.getState()
    const page = room
      .getState()
      .tabs.find(
        ({ id, self, link }) => !self && link === 'open' && tabs.get(id)?.headless === false,
      )
    if (page) room.handOver(page.id)
  }
}
