/*
 * Puts one worker of a run together: its images, its model, its algorithm and its exchange with the others. A tab has one of them; a simulation has
 * many in one process.
 */

import {
  type Backend,
  BatchStream,
  balancedChoice,
  ClientBatches,
  calibratedByEach,
  commonParameters,
  dpSgdOf,
  type Examples,
  examplesAt,
  findAlgorithm,
  fingerprintOf,
  hasPublicNoise,
  hasSecureAggregation,
  hasUnevenShards,
  type Insight,
  LabError,
  type MetricEvent,
  mayDifferInSize,
  modalityOf,
  nounsOf,
  type OpenDataset,
  plainModelOf,
  productsOf,
  type RunConfig,
  randomStream,
  type SelfTest,
  SHARD_SAMPLE,
  type SharedDevice,
  type Snapshot,
  STRIP_IMAGES,
  type Standing,
  secretStream,
  startingFrom,
  Trainer,
  type TrainerParts,
  taughtExamples,
  uniformChoice,
  userDataOf,
  type WorkerState,
  weakenedAggregation,
  weightedAverage,
  withCanary,
  withCompression,
} from '../../engine/index.ts'
import { crc32, type PeerId, type Roster, type Stall, type Transport } from '../../p2p/index.ts'
import type { LoadBackbone, RowsOf } from '../backbone/embeddings.ts'
import { cifar10Model } from '../model-files/cifar10-model.ts'
import { refuseMissingTopology, standInFor } from './partners.ts'
import { runModelOf, sharedOf } from './run-model.ts'
import { loadWorkerData } from './worker-data.ts'
import { WorkerDevice, withModel } from './worker-device.ts'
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
  openDataset: OpenDataset
  /** For runs that start from the backbone. */
  rowsOf?: RowsOf
  /** For runs that fine-tune it. */
  loadBackbone?: LoadBackbone
  /** The pictures or passages of text that this worker brings to a run with own data. They are shown on its own page and sent nowhere else. */
  userExamples?: Examples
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
  checksums: { shards: number; weights: number }
  selfTest: SelfTest | null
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

/** Whether workers with more images count more. With a defense they do not: it compares models, and weights would make them incomparable. */
function weighsWorkers(config: RunConfig): boolean {
  const { algorithm, defence } = config
  const isWeighted = findAlgorithm(algorithm)?.weighsByImages && algorithm.weighted !== false
  return Boolean(isWeighted) && hasUnevenShards(config) && defence === 'none'
}

/** Whether a round only adds up what the workers have, so that nothing has to see their values. */
const hasPlainSums = (config: RunConfig): boolean =>
  config.attack === 'none' &&
  config.defence === 'none' &&
  !config.float16 &&
  config.maxStaleRounds === 0 &&
  !agreesOnLosses(config) &&
  !hasSecureAggregation(config)

/** number of images by which a worker says how its pixels are related */
const WHITENED_BY = 500

type NumberedOptions = RunWorkerOptions & { worker: number }

/** What a checkpoint records of the user's own data. @throws LabError `dataset` if the worker continues one with other data */
function checkedExamples({ config, worker, userExamples, from, joinsAs }: NumberedOptions): WorkerState['examples'] {
  const now = userExamples && { count: userExamples.labels.length, fingerprint: fingerprintOf(userExamples) }
  if (!now || !from?.examples || joinsAs || from.examples.fingerprint === now.fingerprint) return now
  const { examples } = nounsOf(config.dataset)
  const what =
    from.examples.count === now.count ? 'has other ones now, or another order' : `had ${from.examples.count}, and has ${now.count} now`
  throw new LabError(
    'dataset',
    `the ${examples} have changed since the run was saved: worker ${worker} ${what}. It would be tested on what it has learned. Bring back the same ${examples}, or begin a new run`,
  )
}

/** Prepares a worker's data, model and device, and the trainer that uses them. */
async function prepare(options: NumberedOptions, exchange: WorkerExchange) {
  const { config, worker, from, onProgress } = options
  onProgress?.('data', 0)
  const examples = checkedExamples(options)
  const data = await loadWorkerData(options)
  const shard = withCanary(config, worker, taughtExamples(config, worker, data.shard, data.classes))
  const strip = balancedChoice(data.test.labels, STRIP_IMAGES, config.seed)
  const model = plainModelOf(config, data)
  const context = model.positions > 1 ? model.positions : undefined
  const augment = config.augment && !modalityOf(config).whyNot.pixelSettings
  const oncePerPass = dpSgdOf(config) !== null && mayDifferInSize(config)
  const batching = { ...config, augment, canFlip: config.mirroring !== 'none' && data.canFlip, worker, context, oncePerPass }
  const batches = data.clients
    ? new ClientBatches(data.clients, data.table, batching)
    : new BatchStream(shard, data.table, batching, data.shardSize)
  if (from?.batches && batches instanceof BatchStream) batches.restore(from.batches)

  onProgress?.('model', 0)
  const algorithm = findAlgorithm(config.algorithm)
  if (!algorithm) throw new LabError('model', `algorithm: got ${config.algorithm.id}, which is not built in`)
  // Clients compress in their own turns.
  const definition = data.clients ? algorithm : withCompression(algorithm, config)
  const weight = weighsWorkers(config) && !data.clients ? shard.labels.length / data.shardSize : undefined
  const calibration =
    config.calibrationImages > 0 && model.normalizes
      ? {
          examples: examplesAt(shard, uniformChoice(shard.labels, calibratedByEach(config), config.seed, worker)),
          average: (values: Float32Array) => weightedAverage(exchange, [{ kind: 'state', values }], weight),
        }
      : undefined
  const whole: Snapshot =
    config.startFrom === 'cifar10'
      ? startingFrom(await cifar10Model(), config)
      : { parameters: (config.parent && from?.start) || commonParameters(model, config.seed), state: null }
  if (options.startIsUnknown && config.frozen !== 'none')
    throw new LabError(
      'model',
      `frozen: got ${config.frozen}, in a run that began from a file. Frozen tensors are never sent, so nobody can join it late`,
    )
  const start = sharedOf(config, model, whole)
  const first = from?.start ?? whole.parameters
  const place = new WorkerDevice({
    ...options,
    definition,
    ...(await runModelOf(config, model, first, options.loadBackbone)),
    data,
    strip,
    calibration,
    sharedStart: options.startIsUnknown ? undefined : sharedOf(config, model, { parameters: first, state: null }).parameters,
  })
  const { device, selfTest } = await place.open(from ?? withModel(start), (fraction) => onProgress?.('model', fraction))
  const replace = async (last: Snapshot, reason: string) => {
    const before = place.choice.reason
    const replaced = await place.reopen(last)
    const where =
      place.choice.reason === before ? 'on a new one, from the last known model' : `from the last known model with ${place.choice.reason}`
    await exchange.renewed(() => options.renewRoster(`${reason}. Training continues ${where}.`))
    return replaced
  }
  const restartFrom = async ({ parameters = start.parameters, state }: Partial<Snapshot>) =>
    (await place.open(withModel({ parameters, state: state ?? start.state }))).device
  const trainer = new Trainer({
    ...options,
    denseDown: definition.denseDown ?? false,
    weight,
    device,
    restartFrom: hasSecureAggregation(config) ? restartFrom : null,
    randomness: (step) =>
      hasPublicNoise(config, options.repeatable ?? false) ? randomStream(config.seed, 'noise', worker, step) : secretStream(),
    recovery: place.canBeReplaced ? { start, replace, fallsBack: options.backend.fallsBack } : null,
    batches,
    fineTuningBatches:
      config.fineTuneSteps > 0
        ? () => new BatchStream(shard, data.table, { ...batching, seed: config.seed + 1 }, data.shardSize)
        : undefined,
    clients:
      batches instanceof ClientBatches ? { batches, isWeighted: weighsWorkers(config), kept: definition.keptByClients ?? [] } : undefined,
    communicator: exchange,
    shared: options.sharedDevice && hasPlainSums(config) ? { device: options.sharedDevice, rounds: exchange } : undefined,
    pixelProducts: config.whitening
      ? async () => {
          // With clients, all workers take the same images of theirs.
          const some = data.clients
            ? await data.clients.examplesAt(uniformChoice(data.clients.labels, WHITENED_BY, config.seed, 0))
            : examplesAt(shard, uniformChoice(shard.labels, WHITENED_BY, config.seed, worker))
          const images = { bytes: some.images, crops: new Int8Array(some.labels.length * 3), table: data.table }
          return productsOf(images, data.imageShape)
        }
      : undefined,
    onRoundEnd(save) {
      if (exchange.needsRepair()) options.renewRoster('it has refused a message, so all workers restore their trackers and public copies.')
      return options.onRoundEnd?.(save)
    },
    onPaused(step) {
      exchange.pause()
      options.onPaused?.(step)
    },
  })
  const own = uniformChoice(shard.labels, SHARD_SAMPLE, config.seed, worker)
  const isShown = userDataOf(config)?.isShown ?? true
  const facts = {
    parameters: start.parameters.length,
    shards: data.counts,
    shardSize: data.shardSize,
    // The settings of a run that began from a file have the hash of its weights, which a latecomer does not get.
    checksums: { shards: data.checksum, weights: config.parent ? 0 : crc32(new Uint8Array(whole.parameters.buffer)) },
    selfTest,
  }
  const some = (part: 'test' | 'shard', { images, labels }: Examples, positions: number[]) =>
    examplesAt({ images: data.pictures?.[part].images ?? images, labels }, isShown ? positions : [])
  return { trainer, facts, examples, shownImages: { strip: some('test', data.test, strip), own: some('shard', shard, own) } }
}

function runWorkerOf(
  { config, worker, from, onEvent, onInsight }: NumberedOptions,
  exchange: WorkerExchange,
  { trainer, facts, examples, shownImages }: Awaited<ReturnType<typeof prepare>>,
): RunWorker {
  let stopping = false
  let concluded = false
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
      if (concluded) void trainer.rejoin()
    },
    stop() {
      stopping = true
      trainer.stop()
      exchange.close()
    },
    dispose() {
      exchange.close()
      trainer.dispose()
    },
  }
}
