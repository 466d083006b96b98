/*
 * Relays the model of a finished run on users' own data to the tabs that did not train, including
 * those that join later. They ask the host for it. If the host lacks it, it asks a tab that has
 * announced that it has the model.
 *
 * In the messages between tabs, the field `run` is the id of a run. A run's `roster` lists the tabs
 * that are its workers.
 */

import {
  allowsUnmasked,
  createOncePerTab,
  PartTransfer,
  type RunCoordinator,
  type RunStatus,
  readRoomPlan,
  readSafetensors,
  readTerms,
  UNKNOWN_DEVICE,
  writeSafetensors,
} from '../../../cluster/index.ts'
import {
  findUserData,
  hasSecureAggregation,
  logIgnored,
  MIN_SECURE_AGGREGATION_WORKERS,
  type TrainedModel,
} from '../../../engine/index.ts'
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
    return isOnRoute && this.mayReceive([to], status) ? { bytes: modelFile.file } : null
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
    const tabs = this.room.getState().tabs.map(({ id }) => id)
    this.mayReceive(
      tabs.filter((id) => !this.hasModel(id, status.run)),
      status,
    )
  }

  /**
   * Unless secure aggregation has hidden the workers' devices, a model goes to a further device only
   * if the owners of all workers have agreed to that one.
   */
  private mayReceive(tabs: readonly PeerId[], { run, config, roster }: RunStatus): boolean {
    const { coordinator } = this
    const { devices } = coordinator.terms
    const kind = findUserData(config)?.presenceField
    const workerDevices = devices.list(roster.members)
    const insiders = [devices.own.id, ...workerDevices].filter((id) => id !== UNKNOWN_DEVICE)
    const outsiders = tabs.filter((id) => !insiders.includes(devices.list([id])[0]))
    // A tab that came later does not know the devices of workers that have left.
    const hasEnoughDevices =
      workerDevices.length >= MIN_SECURE_AGGREGATION_WORKERS ||
      (workerDevices.includes(UNKNOWN_DEVICE) && !roster.members.includes(this.room.selfId))
    const isHidden = hasSecureAggregation(config) && hasEnoughDevices
    if (!kind || outsiders.length === 0 || isHidden) return true
    if (!coordinator.maySendModel(run, outsiders)) return false
    return roster.members.every((worker) => {
      const about = coordinator.getState().tabs.get(worker)
      if (!about || (worker !== this.room.selfId && about.declined?.requestId === run)) return false
      return allowsUnmasked(readTerms(about, kind), devices.list(outsiders))
    })
  }
}

export const getModelRelay = createOncePerTab(
  ({ room, coordinator }) => new ModelRelay(room, coordinator),
)
