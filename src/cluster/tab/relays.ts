import { z } from 'zod'
import { type TrainedModel, userDataOf } from '../../engine/index.ts'
import type { PeerId, Room } from '../../p2p/index.ts'
import { type About, planOf, type RunCoordinator, type RunStatus } from '../coordinator/index.ts'
import { readSafetensors, writeSafetensors } from '../model-files/index.ts'
import { base64Of } from '../model-files/page.ts'

/**
 * Brings the model of a finished run with own data to the tabs that did not train, also to those that come later. Each tab says whether
 * it has the model. The host sends it to those that lack it. If the host lacks it, one of the others sends it there.
 */
export class ModelRelay {
  private held: { run: string; file: ArrayBuffer } | null = null
  private said: About['model'] = null
  /** Tabs to which the model is on its way, or has been sent. */
  private readonly served = new Set<PeerId>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
    private readonly onModel: (trained: TrainedModel) => void,
  ) {
    room.onData('model', (from, message) => this.receive(from, message))
    room.subscribe(() => this.handOut())
  }

  /** Called by every worker once the run is over, when all have the same model. */
  share(trained: TrainedModel): void {
    const { run } = this
    if (run?.phase === 'finished' && this.held?.run !== run.run && run.roster.members.includes(this.room.selfId))
      this.hold(run, writeSafetensors(trained).buffer)
  }

  /** The room's latest run, if it is one with own data. */
  private get run(): RunStatus | null {
    const { run } = planOf(this.room.getState())
    return run && userDataOf(run.config) ? run : null
  }

  private saidBy(id: PeerId): About['model'] {
    return this.coordinator.getState().tabs.get(id)?.model
  }

  /** Returns the tab that sends the model to the host. The others count only when all who have trained are gone. */
  private source({ run, roster }: RunStatus): PeerId | undefined {
    const tabs = this.room.getState().tabs.map(({ id }) => id)
    const workers = tabs.filter((id) => roster.members.includes(id))
    return (workers.length > 0 ? workers : tabs).find((id) => this.saidBy(id)?.run === run && this.saidBy(id)?.has)
  }

  private receive(from: PeerId, file: ArrayBuffer): void {
    const { run, room } = this
    if (!run || this.held?.run === run.run) return
    // A host of an older version sends the model before it says that the run is over.
    if (run.phase !== 'finished' && this.saidBy(from) !== undefined) return
    if (room.isHost ? !run.roster.members.includes(from) && from !== this.source(run) : from !== room.getState().hostId) return
    try {
      this.onModel(readSafetensors(new Uint8Array(file)))
    } catch {
      return room.accuse(from, 'it sent a model that makes no sense')
    }
    this.hold(run, file)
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
      this.coordinator.say({ model: this.said })
    }
    if (!file) return
    const lacks = (id: PeerId) => {
      const said = this.saidBy(id)
      // Pages of older versions say nothing, and expect the model unless they have trained.
      return said === undefined ? !run.roster.members.includes(id) : said?.run === run.run && !said.has
    }
    const mayServe = (id: PeerId) => room.isHost || (id === hostId && this.source(run) === selfId)
    for (const { id } of tabs) {
      // What is on its way is lost with its channel.
      if (id === selfId || !mayServe(id) || !room.reaches([id])) this.served.delete(id)
      else if (lacks(id) && !this.served.has(id)) {
        this.served.add(id)
        room.sendData(id, 'model', file.slice(0))
      }
    }
  }
}

/** Largest recording in bytes. As base64, it fits into a message. */
export const MAX_RECORDING_BYTES = 350_000

const recording = z.base64().max(Math.ceil(MAX_RECORDING_BYTES / 3) * 4)

/**
 * Brings the recording of a simulated run, which only one tab has seen, to all others. Returns the function that sends one, of at most
 * `MAX_RECORDING_BYTES`.
 * @param take returns false for a file that no tab would send
 */
export function shareRecordings(room: Room, take: (file: Uint8Array<ArrayBuffer>) => Promise<boolean>): (file: Uint8Array) => void {
  const read = (text: string) => take(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)))
  // The host reads a recording first, so that nonsense reaches nobody else.
  const { send, listen } = room.channel('tabswarm:recording', recording, read)
  listen((text) => void (room.isHost || read(text)))
  return (file) => send(base64Of(file))
}
