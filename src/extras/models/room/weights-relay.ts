/*
 * Brings the weights of an imported model from the tab that has opened its file to the workers of a
 * run. The run's settings have their SHA-256, so a tab that has them from an earlier run asks for
 * nothing. The others ask the host for one piece after the other, and the host asks the tab that
 * has started the run. A piece is its offset as a little-endian u32, followed by its bytes.
 */

import { z } from 'zod'
import {
  buildImportedModel,
  countImportedWeights,
  createOncePerTab,
  createWorkersFromModel,
  hashWeights,
  type RoomExtra,
  type RunCoordinator,
  readRoomPlan,
} from '../../../cluster/index.ts'
import {
  isImported,
  parseProvenance,
  type RunConfig,
  type RunConfigInput,
} from '../../../engine/index.ts'
import type { PeerId, Room } from '../../../p2p/index.ts'

/** The largest model then takes fewer requests than a tab may send at once. */
const PIECE_BYTES = 2 ** 19
/** A request or its answer is lost only with its channel. */
const ASK_AGAIN_MS = 20_000

/**
 * All tensors of an imported model, in the order of its graph, with the settings that say whose
 * they are.
 */
export interface ImportedWeights extends Pick<RunConfig, 'layers' | 'parent'> {
  values: Float32Array
}

/** Asks for the piece that begins at this byte. */
const request = z.object({
  type: z.literal('askWeights'),
  run: z.string().max(64),
  offset: z.int().min(0),
})

const hashIn = ({ parent }: Pick<RunConfig, 'parent'>) => parseProvenance(parent)?.from?.sha256

export class WeightsRelay {
  /** the last weights that this tab has started a run with, or has received */
  held: ImportedWeights | null = null
  /** for the run that is being prepared */
  private transfer: {
    run: string
    weights: ImportedWeights
    receivedBytes: number
    source: PeerId | null
    askedAtMs: number
  } | null = null
  /** What each tab waits for. The host's request may come before its plan. */
  private readonly requests = new Map<PeerId, { run: string; offset: number }>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('weights', {
      allowedBytes: (from) => (from === this.transfer?.source ? 4 + PIECE_BYTES : 0),
      onArrival: (from, piece) => this.receive(from, piece),
    })
    room.onMessage((from, body) => this.answer(from, body))
    room.subscribe(() => this.follow())
    coordinator.onTick(() => this.follow())
  }

  /**
   * Starts a run of an imported model. Its workers get the weights from this tab, unless they have
   * them.
   * @throws RunRefused
   */
  start(config: RunConfigInput, weights: ImportedWeights): Promise<void> {
    this.held = weights
    return this.coordinator.askHost({ type: 'start', config, hasWeights: true })
  }

  private follow(): void {
    const state = this.room.getState()
    const { run } = readRoomPlan(state)
    const isConcerned =
      this.room.isHost ||
      run?.weightsFrom === state.selfId ||
      run?.roster.members.includes(state.selfId)
    if (run?.phase !== 'preparing' || !run.weightsFrom || !isImported(run.config) || !isConcerned) {
      this.transfer = null
      return
    }
    if (this.transfer?.run !== run.run) {
      const { layers, parent } = run.config
      const known = this.held && hashIn(this.held) === hashIn(run.config) ? this.held.values : null
      const weights = {
        layers,
        parent,
        values: known ?? new Float32Array(countImportedWeights(layers)),
      }
      const receivedBytes = known?.byteLength ?? 0
      this.transfer = { run: run.run, weights, receivedBytes, source: null, askedAtMs: 0 }
      this.serve()
      if (known) return this.giveToWorker(known)
    }
    const source = this.room.isHost ? run.weightsFrom : state.hostId
    if (
      source !== this.transfer.source ||
      performance.now() - this.transfer.askedAtMs > ASK_AGAIN_MS
    )
      this.ask(source)
  }

  /** Weights leave a tab only while a run with them is being prepared. */
  private answer(to: PeerId, body: unknown): void {
    if (Object(body).type !== 'askWeights') return
    const { data } = request.safeParse(body)
    if (!data) return this.room.banPeer(to, 'it sent a message about runs that makes no sense')
    this.requests.set(to, data)
    this.serve()
  }

  private giveToWorker(values: Float32Array): void {
    const { run, participates } = this.coordinator.getState()
    if (run && participates)
      this.coordinator.restoreOwn(
        createWorkersFromModel(buildImportedModel(run.config, values), run.config)[0],
        {
          isMoved: true,
        },
      )
  }

  private ask(source: PeerId | null): void {
    const { transfer } = this
    if (!transfer || !source || transfer.receivedBytes === transfer.weights.values.byteLength)
      return
    if (transfer.source !== source)
      this.coordinator.onTransferProgress(
        source,
        'weights',
        transfer.receivedBytes / transfer.weights.values.byteLength,
      )
    Object.assign(transfer, { source, askedAtMs: performance.now() })
    this.room.send(source, {
      type: 'askWeights',
      run: transfer.run,
      offset: transfer.receivedBytes,
    } satisfies z.input<typeof request>)
  }

  private serve(): void {
    if (!this.transfer) return
    const { weights, receivedBytes } = this.transfer
    for (const [to, { run, offset }] of this.requests) {
      if (run !== this.transfer.run || offset >= receivedBytes) continue
      const piece = new Uint8Array(4 + Math.min(PIECE_BYTES, receivedBytes - offset))
      new DataView(piece.buffer).setUint32(0, offset, true)
      piece.set(new Uint8Array(weights.values.buffer, offset, piece.length - 4), 4)
      this.requests.delete(to)
      this.room.sendData(to, 'weights', piece.buffer)
    }
  }

  private receive(from: PeerId, piece: ArrayBuffer): void {
    const { transfer } = this
    if (
      !transfer ||
      piece.byteLength <= 4 ||
      new DataView(piece).getUint32(0, true) !== transfer.receivedBytes
    )
      return
    const { values } = transfer.weights
    const end = transfer.receivedBytes + piece.byteLength - 4
    if (end <= values.byteLength)
      new Uint8Array(values.buffer).set(new Uint8Array(piece, 4), transfer.receivedBytes)
    // The host passes the last piece on only after this check, so nobody blames it for another
    // tab's weights.
    if (
      end > values.byteLength ||
      (end === values.byteLength && hashWeights(values) !== hashIn(transfer.weights))
    )
      return this.room.banPeer(from, 'it sent other weights than those of the run')
    transfer.receivedBytes = end
    this.coordinator.onTransferProgress(from, 'weights', end / values.byteLength)
    this.serve()
    if (end < values.byteLength) return this.ask(from)
    this.held = transfer.weights
    this.giveToWorker(values)
  }
}

export const weightsRelayOf = createOncePerTab(
  ({ room, coordinator }) => new WeightsRelay(room, coordinator),
)

export const modelsInRoom: RoomExtra = { open: weightsRelayOf }
