/*
 * Puts one worker of a run together: its images, its model, its algorithm and its exchange with the others. A tab has one of them; a simulation has
 * many in one process.
 */

import {
  type AlgorithmDefinition,
  type Backend,
  compressedAlgorithmOf,
  findAlgorithm,
  hasClients,
  hasPublicNoise,
  hasSecureAggregation,
  type Insight,
  LabError,
  type MetricEvent,
  plainModelOf,
  type RunConfig,
  randomStream,
  type SelfTest,
  type SharedDevice,
  type Snapshot,
  type Standing,
  secretStream,
  Trainer,
  type TrainerParts,
  taskOf,
  WorkerBatches,
  WorkerDevice,
  type WorkerState,
  weakenedAggregation,
  withModel,
} from '../../engine/index.ts'
import type { PeerId, Roster, Stall, Transport } from '../../p2p/index.ts'
import type { DataLoader } from './data-loader.ts'
import { refuseMissingTopology, standInFor } from './partners.ts'
import { startOf } from './run-model.ts'
import { agreesOnLosses, WorkerExchange } from './worker-exchange.ts'

export interface RunWorkerOptions {
  run: string
  config: RunConfig
  self: PeerId
  roster: Roster
  /**
   * Place in the run, which decides the shard. It is the rank at the start and stays the same when ranks move up after a loss. Default: the rank in
   * the roster.
   */
  worker?: number
  /** State of the worker that this one continues. */
  from?: WorkerState
  /** Set for a worker that joins a run under way. Its roster holds only itself, and it starts to train with the next roster. */
  joinsAs?: Standing
  /** The run may have begun with another model than its settings say, of which this worker knows nothing. */
  startIsUnknown?: boolean
  transport: Transport
  /** Set in a simulation, whose noise may follow from the seed. Otherwise nobody can predict it. */
  repeatable?: boolean
  load: DataLoader
  backend: Backend
  /** Set if all workers of the run have this backend, so that a GPU can combine their vectors. */
  sharedDevice?: SharedDevice
  onEvent(event: MetricEvent): void
  onInsight?(insight: Insight): void
  onPaused?(step: number): void
  onRoundEnd?: TrainerParts['onRoundEnd']
  /**
   * Called after a lost device has been replaced. All members then need a new roster, to restore what they hold together. The message says what
   * happened.
   */
  renewRoster(message: string): void
  /** Called for an error after `run` has ended, while the worker repeats its last evaluation with a new roster. */
  onFailure?(error: unknown): void
  /** Called when this worker has been waiting long for others, again whenever those change, and with null when the wait is over. */
  onStalled?(stall: Stall | null): void
  onProgress?(stage: string, fraction: number): void
}

/** What is known about a run once its workers are ready. */
export interface TrainingFacts {
  /** Number of model parameters that workers share. */
  parameters: number
  /** shards[rank][class]: number of images of each class that each worker has. With own data, the workers of other tabs and threads have 0. */
  shards: number[][]
  shardSize: number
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
  /** Pauses before the gradient step with this number, counted from 0. With null, training does not pause. */
  runUntil(step: number | null): void
  stop(): void
  dispose(): void
}

/** One worker of a run, ready to train. Tabs and the simulation use the same object. */
export interface RunWorker extends Training {
  /** Number of gradient steps done. */
  readonly steps: number
  /** Returns the whole state, which another worker can continue as `from`. Allowed before and after the run, and during a pause. */
  save: Trainer['save']
  changeRoster(roster: Roster, message: string): void
}

/**
 * Loads this worker's shard, builds model, algorithm and exchange, and listens for frames of the run.
 * @throws LabError if the configuration asks for something that is not available here
 */
export async function createRunWorker(options: RunWorkerOptions): Promise<RunWorker> {
  const { config, roster, self, worker = roster.members.indexOf(self), from } = options
  refuseMissingTopology(config)
  let trainer: Trainer | null = null
  // The exchange must listen first, because other workers may be ready and send before this one is.
  const exchange = new WorkerExchange({ ...options, worker, heard: from?.heard, stepsDone: () => trainer?.steps ?? 0 })
  try {
    const ready = await prepare({ ...options, worker }, exchange)
    trainer = ready.trainer
    return runWorkerOf({ ...options, worker }, exchange, ready)
  } catch (error) {
    exchange.close()
    throw error
  }
}

/** Whether a round only adds up what the workers have, so that nothing has to see their values. */
const hasPlainSums = (config: RunConfig): boolean =>
  config.attack === 'none' &&
  config.defence === 'none' &&
  !config.float16 &&
  config.maxStaleRounds === 0 &&
  !agreesOnLosses(config) &&
  !hasSecureAggregation(config)

type NumberedOptions = RunWorkerOptions & { worker: number }

/** Prepares a worker's data, model and device, and the trainer that uses them. */
async function prepare(options: NumberedOptions, exchange: WorkerExchange) {
  const { config, worker, from, joinsAs, onProgress } = options
  onProgress?.('data', 0)
  const data = await options.load({ config, worker, expected: joinsAs ? undefined : from?.examples, onProgress })
  const batches = new WorkerBatches(config, worker, data)

  onProgress?.('model', 0)
  const definition = algorithmOf(config)
  const start = await startOf(options, data)
  const calibration = batches.calibration(plainModelOf(config, data), exchange)
  const place = new WorkerDevice({ ...options, ...start, definition, data, strip: batches.strip, calibration })
  const { device, selfTest } = await place.open(from ?? withModel(start.shared), (fraction) => onProgress?.('model', fraction))

  const trainer = new Trainer({
    ...options,
    ...batches.forTrainer(definition, from?.batches),
    ...waysBack(options, exchange, place, start.shared),
    device,
    classCounts: hasClients(config) || taskOf(config) === 'regression' ? undefined : data.counts[worker],
    datasetCopy: data.datasetCopy,
    denseDown: definition.denseDown ?? false,
    randomness: (step) =>
      hasPublicNoise(config, options.repeatable ?? false) ? randomStream(config.seed, 'noise', worker, step) : secretStream(),
    communicator: exchange,
    shared: options.sharedDevice && hasPlainSums(config) ? { device: options.sharedDevice, rounds: exchange } : undefined,
    onRoundEnd(save) {
      if (exchange.needsRepair()) options.renewRoster('it has refused a message, so all workers restore their trackers and public copies.')
      return options.onRoundEnd?.(save)
    },
    onPaused(step) {
      exchange.pause()
      options.onPaused?.(step)
    },
  })
  const facts: TrainingFacts = {
    parameters: start.shared.parameters.length,
    shards: data.counts,
    shardSize: data.shardSize,
    checksums: {
      shards: data.checksum,
      weights: start.checksum,
      ...(data.datasetCopy && { datasetOrder: data.datasetCopy.orderChecksum }),
    },
    selfTest,
  }
  return { trainer, facts, examples: data.identity, shownImages: batches.shown() }
}

function algorithmOf(config: RunConfig): AlgorithmDefinition {
  const algorithm = findAlgorithm(config.algorithm)
  if (!algorithm) throw new LabError('model', `algorithm: got ${config.algorithm.id}, which is not built in`)
  // Clients compress in their own turns.
  return hasClients(config) ? algorithm : compressedAlgorithmOf(config)
}

/** How the trainer gets back to a known model: when its device is lost, and with secure aggregation when the roster changes. */
function waysBack(
  { config, backend, renewRoster }: RunWorkerOptions,
  exchange: WorkerExchange,
  place: WorkerDevice,
  start: Snapshot,
): Pick<TrainerParts, 'recovery' | 'restartFrom'> {
  const replace = async (last: Snapshot, reason: string) => {
    const before = place.choice.reason
    const replaced = await place.reopen(last)
    const where =
      place.choice.reason === before ? 'on a new one, from the last known model' : `from the last known model with ${place.choice.reason}`
    await exchange.renewed(() => renewRoster(`${reason}. Training continues ${where}.`))
    return replaced
  }
  const restartFrom = async ({ parameters = start.parameters, state }: Partial<Snapshot>) =>
    (await place.open(withModel({ parameters, state: state ?? start.state }))).device
  return {
    recovery: place.canBeReplaced ? { start, replace, fallsBack: backend.fallsBack } : null,
    restartFrom: hasSecureAggregation(config) ? restartFrom : null,
  }
}

function runWorkerOf(
  { config, worker, from, onEvent, onInsight, onFailure }: NumberedOptions,
  exchange: WorkerExchange,
  { trainer, facts, examples, shownImages }: Awaited<ReturnType<typeof prepare>>,
): RunWorker {
  let stopping = false
  let concluded = false
  let rejoined: Promise<unknown> = Promise.resolve()
  /** One after the other. The one under way also follows later rosters, so the next may find nothing left to do. */
  const rejoin = () => {
    rejoined = rejoined.then(() => stopping || exchange.settled || trainer.rejoin()).catch((error) => stopping || onFailure?.(error))
  }
  return {
    facts,
    get steps() {
      return trainer.steps
    },
    save: async (part) => ({
      ...(await trainer.save(part)),
      ...(from?.start && !part && { start: from.start }),
      ...(examples && { examples }),
      heard: exchange.heard(),
    }),
    async run() {
      onInsight?.({ type: 'pictures', rank: worker, ...shownImages })
      try {
        concluded = await trainer.run()
      } catch (error) {
        // Stopping closes the exchange, which rejects the current round.
        if (!stopping) throw error
      }
      return concluded
    },
    runUntil: (step) => trainer.runUntil(step),
    changeRoster(next, message) {
      exchange.changeRoster(next)
      trainer.onRoster()
      const workers = next.members.length
      const standIn = standInFor(config, workers)
      const replaced = standIn && `The topology does not exist for ${workers} workers, so they gossip on a ${standIn}.`
      const weakened = weakenedAggregation({ ...config, workers, topology: standIn ?? config.topology })
      const told = [message, workers > 1 && replaced, weakened].filter(Boolean).join(' ')
      onEvent({ type: 'view', rank: worker, step: trainer.steps, view: next.number, members: workers, message: told })
      // The others may still be in their last evaluation, which needs every worker.
      if (concluded) rejoin()
    },
    stop() {
      stopping = true
      trainer.stop()
      exchange.close()
    },
    dispose() {
      stopping = true
      exchange.close()
      trainer.dispose()
    },
  }
}
