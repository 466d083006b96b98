/*
 * What a worker is made from, and how a tab or a simulation controls it. A *roster* is the numbered
 * list of the workers that train now, and a worker's *rank* is its position there.
 */

import type {
  Backend,
  Insight,
  JoinKind,
  MetricEvent,
  RunConfig,
  SelfTest,
  Trainer,
  TrainerOptions,
  WorkerState,
} from '../../engine/index.ts'
import type { DeviceLinks, PeerId, Roster, Stall, Transport } from '../../p2p/index.ts'
import type { DataLoader } from './data-loader.ts'

export interface RunWorkerOptions {
  /** The run's id. */
  run: string
  config: RunConfig
  self: PeerId
  roster: Roster
  /**
   * The worker's number, which decides the shard. It is the rank at the start, and stays the same
   * when others leave. Default: the rank in the roster.
   */
  worker?: number
  /** State of the worker that this one continues. */
  from?: WorkerState
  /**
   * Set for a worker that joins a run under way. Its roster holds only itself, and it starts to
   * train with the next roster.
   */
  joinsAs?: JoinKind
  /** The bytes that a returning worker had sent before it left. */
  sentBefore?: TrainerOptions['sentBefore']
  /**
   * Set if the run began from a checkpoint or imported weights, and this worker joined too late to
   * get that initial model.
   */
  startIsUnknown?: boolean
  mayRepeatRounds?: TrainerOptions['mayRepeatRounds']
  transport: Transport
  /**
   * Set in a simulation, whose noise for differential privacy may follow from the seed. Otherwise
   * nobody can predict it.
   */
  isSimulated?: boolean
  /** Set in a simulation without a network, where evaluations cost no traffic. */
  evaluatesForFree?: boolean
  /** Set if the untrained model is evaluated too. */
  evaluatesAtStart?: boolean
  load: DataLoader
  backend: Backend
  /** Set if all workers of the run compute on this backend's GPU, where their messages can stay. */
  deviceLinks?: DeviceLinks
  onEvent(event: MetricEvent): void
  /** Receives data that only the UI needs, such as the worker's model. */
  onInsight?(insight: Insight): void
  onPaused?(step: number): void
  onRoundEnd?: TrainerOptions['onRoundEnd']
  /**
   * Called after a lost device has been replaced. All members then need a new roster, in which they
   * repair their trackers and other common state. The message says what happened.
   */
  renewRoster(message: string): void
  /**
   * Called for an error after `run` has ended, while the worker repeats its last evaluation with a
   * new roster.
   */
  onFailure?(error: unknown): void
  /**
   * Called when this worker has been waiting long for others, again whenever those change, and with
   * null when the wait is over.
   */
  onStalled?(stall: Stall | null): void
  onProgress?(stage: string, fraction: number): void
}

export type NumberedWorkerOptions = RunWorkerOptions & { worker: number }

/** What is known about a run once its workers are ready. */
export interface TrainingFacts {
  /** Number of model parameters that workers share. */
  parameters: number
  /**
   * shards[rank][class]: number of images of each class that each worker has. With own data, the
   * workers of other tabs and threads have 0. It is empty if differential privacy keeps the counts
   * in their tabs.
   */
  shards: number[][]
  shardSize: number
  /** The steps of one pass over this worker's shard, from which a run's epsilon follows. */
  batchesPerPass?: number
  /** Checksums of what each worker computes for itself and all must have alike. */
  checksums: { shards: number; weights: number; datasetOrder?: number }
  selfTest: SelfTest | null
  /** The time of a gradient step, if it was measured. */
  stepMs?: number
}

/** What trains in this process: one worker of a run, or all workers of a simulated one. */
export interface Training {
  facts: TrainingFacts
  /** Trains to the end. Resolves with false if it was stopped before. */
  run(): Promise<boolean>
  /**
   * Pauses before the gradient step with this number, counted from 0. With null, training does not
   * pause.
   */
  runUntil(step: number | null): void
  stop(): void
  dispose(): void
}

/** One worker of a run, ready to train. Tabs and the simulation use the same object. */
export interface RunWorker extends Training {
  /** Number of gradient steps done. */
  readonly steps: number
  /**
   * Returns the whole state, which another worker can continue as `from`. Allowed before and after
   * the run, and during a pause.
   */
  save: Trainer['save']
  changeRoster(roster: Roster, message: string): void
}
