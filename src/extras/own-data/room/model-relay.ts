import {
  type About,
  createOncePerTab,
  type RunCoordinator,
  type RunStatus,
  readRoomPlan,
  readSafetensors,
  writeSafetensors,
} from '../../../cluster/index.ts'
import { findUserData, type TrainedModel } from '../../../engine/index.ts'
import { MAX_MESSAGE_BYTES, type PeerId, type Room } from '../../../p2p/index.ts'

/**
 * Brings the model of a finished run with own data to the tabs that did not train, also to those
 * that come later. Each tab says whether it has the model. The host sends it to those that lack it.
 * If the host lacks it, one of the others sends it there.
 */
export class ModelRelay {
  private held: { run: string; file: ArrayBuffer } | null = null
  private arrived: TrainedModel | null = null
  private onModel?: (trained: TrainedModel) => void
  private said: About['model'] = null
  /** Tabs to which the model is on its way, or has been sent. */
  private readonly served = new Set<PeerId>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('model', {
      allowedBytes: (from) => (this.isAwaited(from) ? MAX_MESSAGE_BYTES : 0),
      onArrival: (from, file) => this.receive(from, file),
    })
    room.subscribe(() => this.handOut())
  }

  /** The listener gets each model that others have trained, also one that has arrived before. */
  listen(onModel: (trained: TrainedModel) => void): void {
    this.onModel = onModel
    if (this.arrived) onModel(this.arrived)
  }

  /**
   * Called by every worker once the run is over, when all have the same model. A model with
   * personal tensors never leaves its tab.
   */
  share(trained: TrainedModel): void {
    const { run } = this
    if (run?.phase !== 'finished' || run.config.personal !== 'none') return
    if (this.held?.run !== run.run && run.roster.members.includes(this.room.selfId))
      this.hold(run, writeSafetensors(trained).buffer)
  }

  /** The room's latest run, if it is one with own data. */
  private get run(): RunStatus | null {
    const { run } = readRoomPlan(this.room.getState())
    return run && findUserData(run.config) ? run : null
  }

  private saidBy(id: PeerId): About['model'] {
    return this.coordinator.getState().tabs.get(id)?.model
  }

  /**
   * Returns the tab that sends the model to the host. The others count only when all who have
   * trained are gone.
   */
  private source({ run, roster }: RunStatus): PeerId | undefined {
    const tabs = this.room.getState().tabs.map(({ id }) => id)
    const workers = tabs.filter((id) => roster.members.includes(id))
    return (workers.length > 0 ? workers : tabs).find(
      (id) => this.saidBy(id)?.run === run && this.saidBy(id)?.has,
    )
  }

  private isAwaited(from: PeerId): boolean {
    const { run, room } = this
    if (!run || this.held?.run === run.run) return false
    // A host of an older version sends the model before it says that the run is over.
    if (run.phase !== 'finished' && this.saidBy(from) !== undefined) return false
    return room.isHost
      ? run.roster.members.includes(from) || from === this.source(run)
      : from === room.getState().hostId
  }

  private receive(from: PeerId, file: ArrayBuffer): void {
    try {
      this.arrived = readSafetensors(new Uint8Array(file))
      this.onModel?.(this.arrived)
    } catch {
      return this.room.banPeer(from, 'it sent a model that makes no sense')
    }
    if (this.run) this.hold(this.run, file)
  }

  private hold({ run }: RunStatus, file: ArrayBuffer): void {
    this.held = { run, file }
    this.served.clear()
    this.handOut()
  }

  private handOut(): void {
    const { run, room } = this
    if (run?.phase !== 'finished') return
    const { tabs, hostId, selfId } = room.getState()
    const file = this.held?.run === run.run ? this.held.file : null
    // A worker has no need to ask: its own model is about to come.
    if (!file && run.roster.members.includes(selfId)) return
    if (this.said?.run !== run.run || this.said.has !== (file !== null)) {
      this.said = { run: run.run, has: file !== null }
      this.coordinator.updateAbout({ model: this.said })
    }
    if (!file) return
    const lacks = (id: PeerId) => {
      const said = this.saidBy(id)
      // Pages of older versions say nothing, and expect the model unless they have trained.
      return said === undefined
        ? !run.roster.members.includes(id)
        : said?.run === run.run && !said.has
    }
    const mayServe = (id: PeerId) => room.isHost || (id === hostId && this.source(run) === selfId)
    for (const { id } of tabs) {
      // What is on its way is lost with its channel.
      if (id === selfId || !mayServe(id) || !room.isConnectedTo([id])) this.served.delete(id)
      else if (lacks(id) && !this.served.has(id)) {
        this.served.add(id)
        room.sendData(id, 'model', file.slice(0))
      }
    }
  }
}

export const modelRelayOf = createOncePerTab(
  ({ room, coordinator }) => new ModelRelay(room, coordinator),
)
