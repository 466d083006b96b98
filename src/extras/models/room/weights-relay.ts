/*
 * Brings the weights of an imported model from the tab that has opened its file to the workers of a
 * run. The run's settings contain the weights' SHA-256, so a tab that has cached them from an
 * earlier run needs no transfer. Every other tab asks the room's host for one chunk after the
 * other, and the host asks the tab that has started the run (`weightsFrom`). A chunk is its offset
 * as a little-endian u32, followed by its bytes. A run's roster lists its workers.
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

/**
 * Chunks are large enough that even the largest model stays within a tab's rate limit for messages.
 */
const CHUNK_BYTES = 2 ** 19
const HEADER_BYTES = 4
/** Retries can be rare, because a request or its answer is lost only if the channel breaks. */
const RETRY_MS = 20_000

/**
 * All tensors of an imported model, in the order of its graph, with the settings that identify the
 * model: `layers` is its architecture, and `parent` describes its file, including the weights'
 * hash.
 */
export interface ImportedWeights extends Pick<RunConfig, 'layers' | 'parent'> {
  values: Float32Array
}

/** The message that asks for the chunk that begins at byte `offset`. */
const requestSchema = z.object({
  type: z.literal('askWeights'),
  run: z.string().max(64),
  offset: z.int().min(0),
})

const readWeightsHash = ({ parent }: Pick<RunConfig, 'parent'>) =>
  parseProvenance(parent)?.from?.sha256

class WeightsRelay {
  /** The last weights that this tab has started a run with, or has received. */
  cachedWeights: ImportedWeights | null = null
  /** The state of the transfer for the run that is being prepared. */
  private transfer: {
    runId: string
    weights: ImportedWeights
    receivedBytes: number
    source: PeerId | null
    askedAtMs: number
  } | null = null
  /**
   * The chunk that each tab waits for. The host's request may arrive before this tab learns of the
   * run.
   */
  private readonly requests = new Map<PeerId, { run: string; offset: number }>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('weights', {
      allowedBytes: (sender) => (sender === this.transfer?.source ? HEADER_BYTES + CHUNK_BYTES : 0),
      onArrival: (sender, chunk) => this.receiveChunk(sender, chunk),
    })
    room.onMessage((sender, body) => this.handleRequest(sender, body))
    room.subscribe(() => this.syncTransfer())
    coordinator.onTick(() => this.syncTransfer())
  }

  /**
   * Starts a run of an imported model. Its workers get the weights from this tab, unless they have
   * them.
   * @throws RunRefused
   */
  start(config: RunConfigInput, weights: ImportedWeights): Promise<void> {
    this.cachedWeights = weights
    return this.coordinator.askHost({ type: 'start', config, hasWeights: true })
  }

  /** Starts, retries or drops the transfer, according to the room's current run. */
  private syncTransfer(): void {
    const state = this.room.getState()
    const { run } = readRoomPlan(state)
    const isInvolved =
      this.room.isHost ||
      run?.weightsFrom === state.selfId ||
      run?.roster.members.includes(state.selfId)
    if (run?.phase !== 'preparing' || !run.weightsFrom || !isImported(run.config) || !isInvolved) {
      this.transfer = null
      return
    }
    const { run: runId } = run
    if (this.transfer?.runId !== runId) {
      const { layers, parent } = run.config
      const cachedValues =
        this.cachedWeights && readWeightsHash(this.cachedWeights) === readWeightsHash(run.config)
          ? this.cachedWeights.values
          : null
      const weights = {
        layers,
        parent,
        values: cachedValues ?? new Float32Array(countImportedWeights(layers)),
      }
      const receivedBytes = cachedValues?.byteLength ?? 0
      this.transfer = { runId, weights, receivedBytes, source: null, askedAtMs: 0 }
      this.serveRequests()
      if (cachedValues) return this.giveToWorker(cachedValues)
    }
    const source = this.room.isHost ? run.weightsFrom : state.hostId
    if (source !== this.transfer.source || performance.now() - this.transfer.askedAtMs > RETRY_MS)
      this.requestChunk(source)
  }

  /** Queues a request. It is answered only while a run with these weights is being prepared. */
  private handleRequest(requester: PeerId, body: unknown): void {
    if (Object(body).type !== 'askWeights') return
    const { data: request } = requestSchema.safeParse(body)
    if (!request)
      return this.room.banPeer(requester, 'it sent a message about runs that makes no sense')
    this.requests.set(requester, request)
    this.serveRequests()
  }

  /**
   * Hands the weights to this tab's worker as its initial state. `isMoved` transfers the vectors
   * instead of copying them.
   */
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

  private requestChunk(source: PeerId | null): void {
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
      run: transfer.runId,
      offset: transfer.receivedBytes,
    } satisfies z.input<typeof requestSchema>)
  }

  private serveRequests(): void {
    if (!this.transfer) return
    const { weights, receivedBytes } = this.transfer
    for (const [requester, { run, offset }] of this.requests) {
      if (run !== this.transfer.runId || offset >= receivedBytes) continue
      const chunk = new Uint8Array(HEADER_BYTES + Math.min(CHUNK_BYTES, receivedBytes - offset))
      new DataView(chunk.buffer).setUint32(0, offset, true)
      chunk.set(
        new Uint8Array(weights.values.buffer, offset, chunk.length - HEADER_BYTES),
        HEADER_BYTES,
      )
      this.requests.delete(requester)
      this.room.sendData(requester, 'weights', chunk.buffer)
    }
  }

  private receiveChunk(sender: PeerId, chunk: ArrayBuffer): void {
    const { transfer } = this
    if (
      !transfer ||
      chunk.byteLength <= HEADER_BYTES ||
      new DataView(chunk).getUint32(0, true) !== transfer.receivedBytes
    )
      return
    const { values } = transfer.weights
    const endOffset = transfer.receivedBytes + chunk.byteLength - HEADER_BYTES
    if (endOffset <= values.byteLength)
      new Uint8Array(values.buffer).set(new Uint8Array(chunk, HEADER_BYTES), transfer.receivedBytes)
    // The host forwards the last chunk only after this check, so that it is not banned for another
    // tab's wrong weights.
    if (
      endOffset > values.byteLength ||
      (endOffset === values.byteLength && hashWeights(values) !== readWeightsHash(transfer.weights))
    )
      return this.room.banPeer(sender, 'it sent other weights than those of the run')
    transfer.receivedBytes = endOffset
    this.coordinator.onTransferProgress(sender, 'weights', endOffset / values.byteLength)
    this.serveRequests()
    if (endOffset < values.byteLength) return this.requestChunk(sender)
    this.cachedWeights = transfer.weights
    this.giveToWorker(values)
  }
}

export const getWeightsRelay = createOncePerTab(
  ({ room, coordinator }) => new WeightsRelay(room, coordinator),
)

export const modelsRoomExtra: RoomExtra = { open: getWeightsRelay }
