/*
 * Brings the weights of an imported model from the tab that has opened its file to the workers of a
 * run. The run's settings contain the weights' SHA-256, so a tab that has cached them from an
 * earlier run needs no transfer. Every other tab asks the room's host, and the host asks the tab
 * that has started the run (`weightsFrom`). A run's roster lists its workers.
 */

import {
  buildImportedModel,
  countImportedWeights,
  createOncePerTab,
  createWorkersFromModel,
  hashWeights,
  PartTransfer,
  type RoomExtra,
  type RunCoordinator,
  type RunStatus,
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
 * All tensors of an imported model, in the order of its graph, with the settings that identify the
 * model: `layers` is its architecture, and `parent` describes its file, including the weights'
 * hash.
 */
export interface ImportedWeights extends Pick<RunConfig, 'layers' | 'parent'> {
  values: Float32Array
}

const readWeightsHash = ({ parent }: Pick<RunConfig, 'parent'>) =>
  parseProvenance(parent)?.from?.sha256

class WeightsRelay {
  /** The last weights that this tab has started a run with, or has received. */
  cachedWeights: ImportedWeights | null = null
  /** The run whose worker in this tab has got its weights. */
  private suppliedRunId: string | null = null
  private readonly transfer: PartTransfer

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    this.transfer = new PartTransfer(room, 'weights', {
      listWanted: () => {
        const run = this.findRun()
        const from = room.isHost ? run?.weightsFrom : room.getState().hostId
        return run && from && !this.findValues(run) ? [{ from, item: run.run }] : []
      },
      findOffer: (_to, runId) => {
        const run = this.findRun()
        if (run?.run !== runId) return null
        const values = this.findValues(run)
        if (!values) return this.transfer.findPartialOffer()
        return { bytes: new Uint8Array(values.buffer, values.byteOffset, values.byteLength) }
      },
      onProgress: (from, fraction) => coordinator.onTransferProgress(from, 'weights', fraction),
      onArrival: (from, bytes) => this.receive(from, bytes),
    })
    room.subscribe(() => this.update())
    coordinator.onTick(() => this.update())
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

  /** Returns the run that is being prepared, if it has weights that this tab needs or passes on. */
  private findRun(): RunStatus | null {
    const state = this.room.getState()
    const { run } = readRoomPlan(state)
    if (run?.phase !== 'preparing' || !run.weightsFrom || !isImported(run.config)) return null
    const isInvolved =
      this.room.isHost ||
      run.weightsFrom === state.selfId ||
      run.roster.members.includes(state.selfId)
    return isInvolved ? run : null
  }

  private findValues({ config }: RunStatus): Float32Array | null {
    const { cachedWeights: cached } = this
    return cached && readWeightsHash(cached) === readWeightsHash(config) ? cached.values : null
  }

  private update(): void {
    this.transfer.update()
    const run = this.findRun()
    const values = run && this.findValues(run)
    if (!values || this.suppliedRunId === run.run) return
    this.suppliedRunId = run.run
    if (!this.coordinator.getState().participates) return
    const [state] = createWorkersFromModel(buildImportedModel(run.config, values), run.config)
    this.coordinator.restoreOwn(state, { isMoved: true })
  }

  private receive(from: PeerId, { buffer }: Uint8Array<ArrayBuffer>): void {
    const config = this.findRun()?.config
    if (!config) return
    const { layers, parent } = config
    const hasRightLength = buffer.byteLength === 4 * countImportedWeights(layers)
    if (!hasRightLength || hashWeights(new Float32Array(buffer)) !== readWeightsHash(config))
      return this.room.banPeer(from, 'it sent other weights than those of the run')
    this.cachedWeights = { layers, parent, values: new Float32Array(buffer) }
    this.update()
  }
}

export const getWeightsRelay = createOncePerTab(
  ({ room, coordinator }) => new WeightsRelay(room, coordinator),
)

export const modelsRoomExtra: RoomExtra = { open: getWeightsRelay }
