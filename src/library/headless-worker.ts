/*
 * A member of a room that has no user interface: `lab worker`, or a program that uses the library.
 * A room is a group of tabs that train together, and its host is the tab that coordinates them.
 */

import {
  type ChargeStore,
  type RoomExtra,
  Tab,
  type WorkerCommand,
  type WorkerEvent,
} from '../cluster/index.ts'
import type { ClientProgress, Insight } from '../engine/index.ts'
import { createPeerjsSignaling, type TabStorage } from '../p2p/index.ts'
import type { RoomAddress } from './room-link.ts'

/**
 * How long this worker stays host before it hands the role to a page. The previous host may only be
 * reloading its page.
 */
const HOST_HANDOVER_DELAY_MS = 15_000

export interface HeadlessWorkerOptions {
  /** The plug-ins that add features to the room. */
  extras: readonly RoomExtra[]
  invitation: RoomAddress
  name: string
  storage?: TabStorage
  /** Has the privacy budgets that this device has spent. */
  chargeStore?: ChargeStore
  /** The largest number of connections that are being set up at once. */
  maxDialing?: number
  /** Sends a command to this tab's training thread. */
  post(command: WorkerCommand, transfer?: Transferable[]): void
}

/** Other tabs in the room treat this like any other tab. */
export class HeadlessWorker {
  readonly tab: Tab
  /** The progress of the current run. */
  progress = { step: 0, loss: Number.NaN, sentBytes: 0 }
  /** With client sampling, the progress within a long round. */
  clientProgress: ClientProgress | null = null
  /** The models of the last evaluation, if this worker keeps them. */
  models: Extract<Insight, { type: 'models' }> | null = null
  private hostSinceMs: number | null = null

  constructor({
    invitation,
    name,
    storage,
    chargeStore,
    maxDialing,
    extras,
    post,
  }: HeadlessWorkerOptions) {
    const { room, secret, server, iceServers, datasetsUrl } = invitation
    // Only browsers limit how many WebRTC connections a page can open in its life.
    const peerjs = createPeerjsSignaling(server, iceServers)
    const signaling =
      typeof document === 'undefined' ? { ...peerjs, isNearConnectionLimit: false } : peerjs
    this.tab = new Tab(
      { room, secret, name, signaling, storage, chargeStore, maxDialing },
      { post, datasetsUrl },
      extras,
    )
    this.tab.coordinator.updateAbout({ headless: true })
  }

  /** Handles an event of the training thread. */
  handleWorkerEvent(event: WorkerEvent): void {
    switch (event.type) {
      /** An insight is data for display besides metrics, such as models or sample predictions. */
      case 'insight':
        if (event.insight.type === 'models') this.models = event.insight
        if (event.insight.type === 'clients') this.clientProgress = event.insight
        return
      case 'cores':
        return
      case 'tick':
        this.handHostRoleToPage()
        break
      case 'ready':
        this.progress = { step: 0, loss: Number.NaN, sentBytes: 0 }
        this.clientProgress = null
        break
      case 'metrics':
        for (const metric of event.events)
          if (metric.type === 'step')
            this.progress = {
              step: metric.step,
              loss: metric.loss,
              sentBytes: metric.payloadBytes + metric.framingBytes,
            }
        break
    }
    this.tab.onWorkerEvent(event)
  }

  /**
   * Hands the role of host to a page, because only people at a screen can lock the room and remove
   * tabs.
   */
  private handHostRoleToPage(): void {
    const { room, coordinator } = this.tab
    if (!room.isHost || room.getState().isInterimHost) {
      this.hostSinceMs = null
      return
    }
    this.hostSinceMs ??= performance.now()
    if (performance.now() - this.hostSinceMs < HOST_HANDOVER_DELAY_MS) return
    const { tabs } = coordinator.getState()
    const tabWithPage = room
      .getState()
      .tabs.find(
        ({ id, self, link }) => !self && link === 'open' && tabs.get(id)?.headless === false,
      )
    if (tabWithPage) room.handOver(tabWithPage.id)
  }
}
