import { z } from 'zod'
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

/** Largest recording in bytes. As base64, it fits into a message. */
export const MOST_RECORDING_BYTES = 350_000

/** Tabs of older releases ignore it, like every kind of message that they do not know. */
const message = z.object({ type: z.literal('recording'), file: z.base64().max(Math.ceil(MOST_RECORDING_BYTES / 3) * 4) })

/**
 * Brings the recording of a simulated run, which only one tab has seen, to all others: to the host, and from there to everybody.
 * @see ModelCourier, which does the same with models
 */
export class RecordingCourier {
  /** @param take returns false for a file that no tab would send */
  constructor(
    private readonly room: Room,
    private readonly take: (file: Uint8Array<ArrayBuffer>) => Promise<boolean>,
  ) {
    room.onMessage((from, body) => void this.receive(from, body))
  }

  /** @param file at most `MOST_RECORDING_BYTES` long */
  share(file: Uint8Array): void {
    const { hostId, selfId } = this.room.getState()
    const body = { type: 'recording', file: btoa(Array.from(file, (byte) => String.fromCharCode(byte)).join('')) }
    if (hostId === selfId) this.room.broadcast(body)
    else if (hostId) this.room.send(hostId, body)
  }

  private async receive(from: PeerId, body: unknown): Promise<void> {
    if ((body as { type?: unknown } | null)?.type !== 'recording') return
    const { data } = message.safeParse(body)
    // The host reads what it passes on, so that nobody has to blame it for what others have sent.
    if (!data || !(await this.take(Uint8Array.from(atob(data.file), (character) => character.charCodeAt(0)))))
      return this.room.accuse(from, 'it sent a recording that makes no sense')
    if (this.room.isHost) this.room.broadcast(data)
  }
}
