import type { TrainedModel } from '../../engine/index.ts'
import type { PeerId, Room } from '../../p2p/index.ts'
import type { RunCoordinator } from '../coordinator/index.ts'
import { readSafetensors, writeSafetensors } from '../model-files/index.ts'

/** Brings the trained model to the tabs that did not train: from the first worker to the host, and from there to all others. */
export class ModelCourier {
  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
    private readonly onModel: (trained: TrainedModel) => void,
  ) {
    room.onData('model', (from, message) => this.receive(from, message))
  }

  /** Called by every worker once the run is over, when all have the same model. */
  share(trained: TrainedModel): void {
    const { hostId, selfId } = this.room.getState()
    const first = this.coordinator.getState().run?.workers.find(({ lost }) => !lost)
    if (hostId === selfId) this.handOut(writeSafetensors(trained).buffer)
    else if (hostId && first?.id === selfId && !this.coordinator.isWorker(hostId))
      this.room.sendData(hostId, 'model', writeSafetensors(trained).buffer)
  }

  private receive(from: PeerId, message: ArrayBuffer): void {
    const { hostId, selfId } = this.room.getState()
    if (hostId === selfId ? !this.coordinator.isWorker(from) : from !== hostId) return
    try {
      this.onModel(readSafetensors(new Uint8Array(message)))
    } catch {
      return this.room.accuse(from, 'it sent a model that makes no sense')
    }
    if (hostId === selfId) this.handOut(message)
  }

  private handOut(file: ArrayBuffer): void {
    const { tabs, selfId } = this.room.getState()
    for (const { id } of tabs) if (id !== selfId && !this.coordinator.isWorker(id)) this.room.sendData(id, 'model', file.slice(0))
  }
}
