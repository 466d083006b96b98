/*
 * Relays the model of a finished run on users' own data to the tabs that did not train, including
 * those that join later. Each tab announces whether it has the model, and the host sends it to
 * those that lack it. If the host lacks it, one of the other tabs sends it to the host.
 *
 * In the messages between tabs, the field `run` is the id of a run. A run's `roster` lists the tabs
 * that are its workers.
 */

import {
  type About,
  createOncePerTab,
  type RunCoordinator,
  type RunStatus,
  readRoomPlan,
  readSafetensors,
  readTerms,
  writeSafetensors,
} from '../../../cluster/index.ts'
import { findUserData, logIgnored, type TrainedModel } from '../../../engine/index.ts'
import { MAX_MESSAGE_BYTES, type PeerId, type Room } from '../../../p2p/index.ts'

export class ModelRelay {
  private modelFile: { runId: string; file: ArrayBuffer } | null = null
  private receivedModel: TrainedModel | null = null
  private onModel?: (trainedModel: TrainedModel) => void
  /** What this tab has last announced: a run's id, and whether it `has` that run's model. */
  private announcement: About['model'] = null
  /** Tabs to which the model is on its way, or has been sent. */
  private readonly servedTabs = new Set<PeerId>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('model', {
      allowedBytes: (from) => (this.isExpectedSender(from) ? MAX_MESSAGE_BYTES : 0),
      onArrival: (from, file) => this.receive(from, file),
    })
    room.subscribe(() => this.distribute())
  }

  /**
   * Sets the listener for models that other tabs have trained. It also gets one that has already
   * arrived.
   */
  listen(onModel: (trainedModel: TrainedModel) => void): void {
    this.onModel = onModel
    if (this.receivedModel) onModel(this.receivedModel)
  }

  /**
   * Called by every worker once the run is over, when all have the same model. A model with
   * personal tensors never leaves its tab.
   */
  share(trainedModel: TrainedModel): void {
    const { runStatus: status } = this
    if (status?.phase !== 'finished' || status.config.personal !== 'none') return
    if (this.modelFile?.runId !== status.run && status.roster.members.includes(this.room.selfId))
      this.storeModel(status, writeSafetensors(trainedModel).buffer)
  }

  /** The room's latest run, if it is one with own data. */
  private get runStatus(): RunStatus | null {
    const { run } = readRoomPlan(this.room.getState())
    return run && findUserData(run.config) ? run : null
  }

  private getAnnouncement(id: PeerId): About['model'] {
    return this.coordinator.getState().tabs.get(id)?.model ?? null
  }

  /**
   * Returns the tab that should send the model to the host. A tab that did not train is chosen only
   * if all workers have left.
   */
  private findSender({ run, roster }: RunStatus): PeerId | undefined {
    const tabs = this.room.getState().tabs.map(({ id }) => id)
    const workers = tabs.filter((id) => roster.members.includes(id))
    return (workers.length > 0 ? workers : tabs).find(
      (id) => this.getAnnouncement(id)?.run === run && this.getAnnouncement(id)?.has,
    )
  }

  private isExpectedSender(from: PeerId): boolean {
    const { runStatus: status, room } = this
    if (status?.phase !== 'finished' || this.modelFile?.runId === status.run) return false
    return room.isHost
      ? status.roster.members.includes(from) || from === this.findSender(status)
      : from === room.getState().hostId
  }

  private receive(from: PeerId, file: ArrayBuffer): void {
    try {
      this.receivedModel = readSafetensors(new Uint8Array(file))
    } catch {
      return this.room.banPeer(from, 'it sent a model that makes no sense')
    }
    if (this.runStatus) this.storeModel(this.runStatus, file)
    try {
      this.onModel?.(this.receivedModel)
    } catch (error) {
      logIgnored('room', 'showing a model that has arrived')(error)
    }
  }

  private storeModel({ run }: RunStatus, file: ArrayBuffer): void {
    this.modelFile = { runId: run, file }
    this.servedTabs.clear()
    this.distribute()
  }

  /**
   * The tabs of one device train without asking their owner, so their model stays on that device
   * until the terms of all of them allow more.
   */
  private mayReceive(id: PeerId, { run, config, roster }: RunStatus): boolean {
    const { terms } = this.coordinator
    const kind = findUserData(config)?.presenceField
    const leavesDevice =
      terms.devices.includeOthers([id]) && !terms.devices.includeOthers(roster.members)
    if (!kind || !leavesDevice) return true
    // With the owner's agreement, a run is charged to the budget as it trains.
    const release = { reachesOtherDevices: true, maskedDevices: 0, rho: 0 }
    if (roster.members.includes(this.room.selfId) && terms.admit(kind, release, run)) return false
    const { tabs } = this.coordinator.getState()
    return roster.members.every((worker) => {
      const about = tabs.get(worker)
      return about !== undefined && !readTerms(about, kind).secureAggregation
    })
  }

  private distribute(): void {
    const { runStatus: status, room } = this
    if (status?.phase !== 'finished') return
    const { tabs, hostId, selfId } = room.getState()
    const file = this.modelFile?.runId === status.run ? this.modelFile.file : null
    // A worker does not ask for the model, because its own training is about to deliver it.
    if (!file && status.roster.members.includes(selfId)) return
    if (this.announcement?.run !== status.run || this.announcement.has !== (file !== null)) {
      this.announcement = { run: status.run, has: file !== null }
      this.coordinator.updateAbout({ model: this.announcement })
    }
    if (!file) return
    const lacksModel = (id: PeerId) => {
      const announcement = this.getAnnouncement(id)
      return announcement?.run === status.run && !announcement.has
    }
    const canSendTo = (id: PeerId) =>
      room.isHost || (id === hostId && this.findSender(status) === selfId)
    for (const { id } of tabs) {
      if (lacksModel(id) && !this.mayReceive(id, status)) continue
      // A transfer is lost when its channel closes, so that tab has to be served again.
      if (id === selfId || !canSendTo(id) || !room.isConnectedTo([id])) this.servedTabs.delete(id)
      else if (lacksModel(id) && !this.servedTabs.has(id)) {
        this.servedTabs.add(id)
        room.sendData(id, 'model', file.slice(0))
      }
    }
  }
}

export const getModelRelay = createOncePerTab(
  ({ room, coordinator }) => new ModelRelay(room, coordinator),
)
