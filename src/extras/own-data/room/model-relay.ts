/*
 * Relays the model of a finished run on users' own data to the tabs that did not train, including
 * those that join later. They ask the host for it. If the host lacks it, it asks a tab that has
 * announced that it has the model.
 *
 * In the messages between tabs, the field `run` is the id of a run. A run's `roster` lists the tabs
 * that are its workers.
 */

import {
  createOncePerTab,
  PartTransfer,
  type RunCoordinator,
  type RunStatus,
  readRoomPlan,
  readSafetensors,
  readTerms,
  writeSafetensors,
} from '../../../cluster/index.ts'
import { findUserData, logIgnored, type TrainedModel } from '../../../engine/index.ts'
import type { PeerId, Room } from '../../../p2p/index.ts'

export class ModelRelay {
  private modelFile: { runId: string; file: Uint8Array } | null = null
  private receivedModel: TrainedModel | null = null
  private onModel?: (trainedModel: TrainedModel) => void
  private readonly transfer: PartTransfer

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    this.transfer = new PartTransfer(room, 'model', {
      listWanted: () => this.listWanted(),
      findOffer: (to, runId) => this.findOffer(to, runId),
      onArrival: (from, file) => this.receive(from, file),
    })
    room.subscribe(() => this.update())
    coordinator.onTick(() => this.transfer.requestIfDue())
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
      this.storeModel(status, writeSafetensors(trainedModel))
  }

  /** The room's latest run, if it is one with own data. */
  private get runStatus(): RunStatus | null {
    const { run } = readRoomPlan(this.room.getState())
    return run && findUserData(run.config) ? run : null
  }

  private hasModel(id: PeerId, runId: string): boolean {
    return this.coordinator.getState().tabs.get(id)?.modelOfRun === runId
  }

  /**
   * Returns the tab that should send the model to the host. A tab that did not train is chosen only
   * if all workers have left.
   */
  private findSender({ run, roster }: RunStatus): PeerId | undefined {
    const tabs = this.room.getState().tabs.map(({ id }) => id)
    const workers = tabs.filter((id) => roster.members.includes(id))
    return (workers.length > 0 ? workers : tabs).find((id) => this.hasModel(id, run))
  }

  private listWanted() {
    const { runStatus: status } = this
    const { hostId, selfId } = this.room.getState()
    if (status?.phase !== 'finished' || this.modelFile?.runId === status.run) return []
    // A worker does not ask for the model, because its own training is about to deliver it.
    if (status.roster.members.includes(selfId)) return []
    const from = this.room.isHost ? this.findSender(status) : hostId
    return from ? [{ from, item: status.run }] : []
  }

  private findOffer(to: PeerId, runId: string) {
    const { runStatus: status, modelFile, room } = this
    if (status?.run !== runId || modelFile?.runId !== runId) return null
    const isOnRoute = room.isHost || to === room.getState().hostId
    return isOnRoute && this.mayReceive(to, status) ? { bytes: modelFile.file } : null
  }

  private receive(from: PeerId, file: Uint8Array): void {
    try {
      this.receivedModel = readSafetensors(file)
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

  private storeModel({ run }: RunStatus, file: Uint8Array): void {
    this.modelFile = { runId: run, file }
    this.coordinator.updateAbout({ modelOfRun: run })
    this.update()
  }

  private update(): void {
    this.transfer.update()
    const { runStatus: status } = this
    if (!status || this.modelFile?.runId !== status.run) return
    // Requests go to the host, but the owner of every worker may have to agree. This asks them.
    for (const { id } of this.room.getState().tabs)
      if (!status.roster.members.includes(id) && !this.hasModel(id, status.run))
        this.mayReceive(id, status)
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
}

export const getModelRelay = createOncePerTab(
  ({ room, coordinator }) => new ModelRelay(room, coordinator),
)
