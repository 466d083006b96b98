/*
 * Puts one worker of a run together: its shard, its model, its algorithm and its exchange with the
 * others. A tab has one worker, and a simulation has many in one process. A *roster* lists the
 * workers that train now; renewing it makes all of them repair their common state.
 */

import {
  type AlgorithmDefinition,
  buildBaseModel,
  createStateFromModel,
  type DatasetCopy,
  DeviceLoader,
  findAlgorithm,
  getAlgorithmWithCompression,
  getTask,
  hasPublicNoise,
  hidesClassCounts,
  LabError,
  type RunConfig,
  randomStream,
  secretStream,
  Trainer,
  type TrainerOptions,
  usesClientSampling,
  WorkerBatches,
} from '../../engine/index.ts'
import { assertTopologyExists } from './partners.ts'
import { createRecoveryOptions } from './recovery.ts'
import { loadStartingModel } from './run-model.ts'
import type { NumberedWorkerOptions, RunWorker, RunWorkerOptions, TrainingFacts } from './types.ts'
import { createWorkerControls, type PreparedWorker } from './worker-controls.ts'
import { WorkerExchange } from './worker-exchange.ts'

/** @throws LabError if the configuration asks for something that is not available here */
export async function createRunWorker(givenOptions: RunWorkerOptions): Promise<RunWorker> {
  const options = {
    ...givenOptions,
    worker: givenOptions.worker ?? givenOptions.roster.members.indexOf(givenOptions.self),
  }
  assertTopologyExists(options.config)
  let prepared: PreparedWorker | undefined
  // The exchange listens from now on, because other workers may send before this one is ready.
  const exchange = new WorkerExchange({
    ...options,
    /**
     * `from` is the saved state to continue from. Its `heard` has the usual norms of received
     * vectors, by which implausible ones are detected.
     */
    savedGuardState: options.from?.heard,
    stepsDone: () => prepared?.trainer.steps ?? 0,
  })
  try {
    prepared = await prepareWorker(options, exchange)
    return createWorkerControls(options, exchange, prepared)
  } catch (error) {
    exchange.close()
    throw error
  }
}

async function prepareWorker(
  options: NumberedWorkerOptions,
  exchange: WorkerExchange,
): Promise<PreparedWorker> {
  const { config, worker, from: savedState, joinsAs, onProgress } = options

  // 1. The shard. A checkpoint can only continue on the examples with which it was saved.
  onProgress?.('data', 0)
  const checkpointState = joinsAs ? undefined : savedState
  const data = await options.load({
    config,
    worker,
    expectedIdentity: checkpointState?.examples,
    onProgress,
  })
  assertSameDatasetCopy(config, checkpointState?.datasetCopy, data.datasetCopy)
  const batches = new WorkerBatches(config, worker, data)

  // 2. The model and the algorithm's vectors, on the GPU or the CPU.
  onProgress?.('model', 0)
  const definition = chooseAlgorithm(config)
  const startingModel = await loadStartingModel(options, data)
  // Workers exchange only the shared tensors. Personal tensors, which each worker trains for
  // itself, and frozen ones are never sent.
  const sharedTensors = startingModel.shared
  const deviceLoader = new DeviceLoader({
    ...options,
    ...startingModel,
    definition,
    data,
    previewIndices: batches.previewIndices,
    calibration: batches.prepareCalibration(buildBaseModel(config, data), exchange),
  })
  const initialState = savedState ?? createStateFromModel(sharedTensors)
  const { device, selfTest } = await deviceLoader.open(initialState, (fraction) =>
    onProgress?.('model', fraction),
  )

  // 3. The training loop.
  const hasClassCounts = !usesClientSampling(config) && getTask(config) !== 'regression'
  const batchOptions = batches.createTrainerOptions(definition, savedState?.batches)
  const trainer = new Trainer({
    ...options,
    savedState,
    ...batchOptions,
    ...createExchangeOptions(options, exchange),
    ...createRecoveryOptions(options, exchange, deviceLoader, sharedTensors),
    device,
    classCounts: hasClassCounts ? data.counts[worker] : undefined,
    datasetCopy: data.datasetCopy,
    // Whether the communication cost counts a server's answer as a dense vector.
    denseDown: definition.denseDown ?? false,
    randomness: (step) => createPrivacyNoiseSource(options, step),
  })

  // 4. What the room's host compares between the workers before it lets them train.
  const checksums: TrainingFacts['checksums'] = {
    shards: data.checksum,
    weights: startingModel.checksum,
  }
  if (data.datasetCopy) checksums.datasetOrder = data.datasetCopy.orderChecksum
  const facts = {
    parameters: sharedTensors.parameters.length,
    shards: hidesClassCounts(config) && !options.isSimulated ? [] : data.counts,
    shardSize: data.shardSize,
    batchesPerPass: 'clients' in batchOptions ? undefined : batchOptions.batches.batchesPerPass,
    checksums,
    selfTest,
  }
  return {
    trainer,
    facts,
    dataIdentity: { examples: data.identity, datasetCopy: data.datasetCopy },
    previewExamples: batches.listPreviewExamples(),
  }
}

/** @throws LabError `dataset` if the worker would continue a checkpoint on other shards */
function assertSameDatasetCopy(
  { dataset }: RunConfig,
  savedCopy?: DatasetCopy,
  currentCopy?: DatasetCopy,
): void {
  if (!savedCopy || !currentCopy || savedCopy.orderChecksum === currentCopy.orderChecksum) return
  // `source` has the origin, then a semicolon and the data set's credit, which is left out here.
  const describe = ({ source, orderChecksum }: DatasetCopy) =>
    `${source.split('; ')[0]}, order checksum ${orderChecksum}`
  throw new LabError(
    'dataset',
    `the checkpoint was saved with another copy of ${dataset} (${describe(savedCopy)}) than the one here (${describe(currentCopy)}). Their training examples are in another order, so the workers would get other shards. Copy the prepared folder ${dataset} from where the run began, or begin a new run`,
  )
}

/** The run's algorithm, wrapped in compression if the run asks for that. */
function chooseAlgorithm(config: RunConfig): AlgorithmDefinition {
  const algorithm = findAlgorithm(config.algorithm)
  if (!algorithm)
    throw new LabError('model', `algorithm: got ${config.algorithm.id}, which is not built in`)
  // With simulated clients, the trainer compresses each client's update itself.
  return usesClientSampling(config) ? algorithm : getAlgorithmWithCompression(config)
}

/**
 * Noise for differential privacy is unpredictable, except in simulations that are to be repeatable.
 */
function createPrivacyNoiseSource(
  { config, worker, isSimulated = false }: NumberedWorkerOptions,
  step: number,
) {
  return hasPublicNoise(config, isSimulated)
    ? randomStream(config.seed, 'noise', worker, step)
    : secretStream()
}

function createExchangeOptions(
  { renewRoster, onRoundEnd, onPaused }: RunWorkerOptions,
  exchange: WorkerExchange,
): Pick<TrainerOptions, 'communicator' | 'onRoundEnd' | 'onPaused'> {
  return {
    communicator: exchange,
    onRoundEnd(save) {
      // Gradient tracking and compressed gossip rely on every message, so their state must be
      // repaired after one was refused.
      if (exchange.needsRepair())
        renewRoster(
          'it has refused a message, so all workers restore their trackers and public copies.',
        )
      return onRoundEnd?.(save)
    },
    onPaused(step) {
      exchange.pause()
      onPaused?.(step)
    },
  }
}
