/*
 * What a `Trainer` needs to run one worker.
 */

import type { RandomSource } from '../base/random.ts'
import type { BatchSource } from '../data/batches.ts'
import type { ClientBatches } from '../data/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { Communicator } from './communicator.ts'
import type { DeviceObjects, Recovery } from './device-objects.ts'
import type { DatasetCopy, MetricEvent, StepEvent } from './events.ts'
import type { Insight } from './insight.ts'
import type { Snapshot, WorkerState } from './worker-state.ts'

/** How a worker came into the current roster, which is the list of the workers that train now. */
export type JoinKind =
  /** It was in the previous roster, and has its whole state. */
  | 'stayed'
  /** It has been away, and has a stored state that the others have left behind. */
  | 'returned'
  /** It has no trained model. */
  | 'new'
  /**
   * It has lost its GPU, and has a recent copy of its model, but neither its momentum nor its
   * gradient-tracking state.
   */
  | 'recovered'

/** In cross-device federated learning, each worker simulates many clients, one after the other. */
export interface SimulatedClients {
  batches: ClientBatches
  /** Whether clients with more images count more. */
  isWeighted: boolean
  /** The names of the algorithm's vectors that a client keeps until it takes part again. */
  persistentVectorNames: readonly string[]
}

export interface TrainerOptions {
  /** The worker's number. Unlike its rank, that stays the same when others leave. */
  worker: number
  config: RunConfig
  device: DeviceObjects
  communicator: Communicator

  /** Set in a simulation without a network, where evaluations cost no traffic. */
  evaluatesForFree?: boolean
  /** Also evaluate the untrained model. All workers of a run must agree on this. */
  evaluatesAtStart?: boolean

  batches: BatchSource
  /** Creates the source of batches for local fine-tuning; absent if the run has none. */
  fineTuningBatches?(): BatchSource
  clients?: SimulatedClients
  /** Present if the model whitens its input: the second moments of this worker's pixels. */
  computePixelMoments?(): Promise<Float32Array>
  /** This worker's weight in averages, about 1 in the mean over all. Absent: all count the same. */
  weight?: number
  /** The source of the noise for differential privacy at a step. */
  randomness(step: number): Pick<RandomSource, 'uniform'>

  /** The saved state to continue from, whose vectors are already on the device. */
  savedState?: WorkerState
  /** Set for a worker that joins a run under way. */
  joinsAs?: JoinKind
  /** Set in a continued run, whose workers may have trained beyond their checkpoint before. */
  mayRepeatRounds?: boolean
  /**
   * The bytes that this worker had sent before it left the run. Its saved state may have an older
   * count, or be missing.
   */
  sentBefore?: Pick<StepEvent, 'payloadBytes' | 'framingBytes' | 'payloadByKind'>
  /** Null if the device cannot be lost. */
  recovery: Recovery | null
  /**
   * Only with secure aggregation, where all workers go back to their last common model when one
   * comes or goes. Sets the worker up anew with nothing but a model, by default the initial one.
   */
  restartFrom: ((model: Partial<Snapshot>) => Promise<DeviceObjects>) | null

  /**
   * For the communication cost: whether a parameter server would answer sparse uploads with a dense
   * download.
   */
  denseDown: boolean
  /** For the summary: the shard's examples per class. Absent for regression and with clients. */
  classCounts?: readonly number[]
  /**
   * The origin of this worker's copy of the data set, and a checksum of the order of its examples.
   */
  datasetCopy?: DatasetCopy

  onEvent(event: MetricEvent): void
  /** Gets what is only for the worker's own page: sample images, predictions and models. */
  onInsight?(insight: Insight): void
  onPaused?(step: number): void
  /**
   * Called between two rounds; training waits for it. `save` gives a state to return with after a
   * reload.
   */
  onRoundEnd?(save: () => Promise<WorkerState>): Promise<void> | void
}
