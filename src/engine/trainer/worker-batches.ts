/*
 * What a worker takes from its shard: training batches, and samples of its examples. The samples
 * serve to calibrate BatchNorm's statistics, to whiten the input, and as previews on the page.
 */

import { findAlgorithm } from '../algorithms/index.ts'
import type { AlgorithmDefinition } from '../algorithms/types.ts'
import { BatchStream } from '../data/batches.ts'
import { ClientBatches } from '../data/clients.ts'
import { DpBatches } from '../data/dp-batches.ts'
import { type Examples, selectExamples } from '../data/shard.ts'
import { getModality, hasUnevenShards } from '../modalities/index.ts'
import type { Model } from '../models/types.ts'
import { computePatchMoments } from '../models/whitening.ts'
import { applyLabelAttack } from '../protection/attacks.ts'
import { insertCanary } from '../protection/canary.ts'
import { findDpSgd } from '../protection/privacy.ts'
import { getWorkerBatchSize } from '../settings/batch-sizes.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { buildBaseModel } from '../settings/fields/model.ts'
import { countCalibrationImagesPerWorker } from '../settings/fields/training.ts'
import type { Communicator } from './communicator.ts'
import type { DeviceLoaderOptions } from './device-loader.ts'
import { SHARD_PREVIEW_IMAGES, STRIP_IMAGES, sampleBalanced, sampleUniformly } from './insight.ts'
import type { TrainerOptions } from './trainer-options.ts'
import { averageVectors } from './vector-rounds.ts'
import type { WorkerData } from './worker-data.ts'
import type { WorkerState } from './worker-state.ts'

/**
 * Number of images from which a worker estimates the second moments of its pixels, for whitening.
 */
const WHITENING_IMAGES = 500

/**
 * Whether workers with more images count more. With robust aggregation they do not: it compares
 * models, and weights would make them incomparable.
 */
function weighsWorkers(config: RunConfig): boolean {
  const { algorithm, robustAggregation } = config
  const isWeighted = findAlgorithm(algorithm)?.weighsByImages && algorithm.weighted !== false
  return Boolean(isWeighted) && hasUnevenShards(config) && robustAggregation === 'none'
}

export class WorkerBatches {
  /**
   * The shard that is trained on. A simulated attacker has changed labels in it, and a privacy
   * audit adds a known example (the *canary*).
   */
  private readonly shard: Examples
  private readonly batchOptions
  /** Indices of the test images whose predictions are shown. */
  readonly previewIndices: number[]
  /** This worker's weight in averages; undefined if all count the same. */
  readonly weight: number | undefined

  constructor(
    private readonly config: RunConfig,
    private readonly worker: number,
    private readonly data: WorkerData,
  ) {
    const { positions: contextLength } = buildBaseModel(config, data)
    this.shard = insertCanary(
      config,
      worker,
      applyLabelAttack(config, worker, data.shard, data.classes),
    )
    this.previewIndices = sampleBalanced(data.test.labels, STRIP_IMAGES, config.seed)
    // With DP-SGD, a larger shard counts more through its larger batches, and its size stays secret.
    const isWeighted = weighsWorkers(config) && !data.clients && !findDpSgd(config)
    this.weight = isWeighted ? this.shard.labels.length / data.shardSize : undefined
    this.batchOptions = {
      ...config,
      worker,
      batchSize: getWorkerBatchSize(config, worker),
      nominalBatchSize: config.batchSize,
      /** `whyNot.pixelSettings` is set for data that are not images. */
      augment: config.augment && !getModality(config).whyNot.pixelSettings,
      canFlip: config.horizontalFlip !== 'none' && data.canFlip,
      /** Only a text model predicts at several positions, and this is its context length. */
      context: contextLength > 1 ? contextLength : undefined,
    }
  }

  /** @param savedBatchState where a restored worker was in its batches */
  createTrainerOptions(definition: AlgorithmDefinition, savedBatchState?: WorkerState['batches']) {
    const { config, data, batchOptions } = this
    const createStream = (seed: number) =>
      new BatchStream(this.shard, data.table, { ...batchOptions, seed }, data.shardSize)
    const commonOptions = {
      weight: this.weight,
      fineTuningBatches: config.fineTuneSteps > 0 ? () => createStream(config.seed + 1) : undefined,
      computePixelMoments: config.whitening ? () => this.computePixelMoments() : undefined,
    } satisfies Partial<TrainerOptions>
    if (data.clients) {
      const batches = new ClientBatches(data.clients, data.table, batchOptions)
      return {
        ...commonOptions,
        batches,
        clients: {
          batches,
          isWeighted: weighsWorkers(config),
          persistentVectorNames: definition.keptByClients ?? [],
        },
      }
    }
    const batches = findDpSgd(config)
      ? new DpBatches(this.shard, data.table, batchOptions, data.shardSize)
      : createStream(config.seed)
    if (savedBatchState) batches.restore(savedBatchState)
    return { ...commonOptions, batches }
  }

  /** Undefined unless the run calibrates BatchNorm. */
  prepareCalibration(model: Model, communicator: Communicator): DeviceLoaderOptions['calibration'] {
    if (this.config.calibrationImages === 0 || !model.batchNormScope) return undefined
    return {
      examples: selectExamples(
        this.shard,
        this.samplePositions(countCalibrationImagesPerWorker(this.config)),
      ),
      average: async (scalars) =>
        void (await averageVectors(communicator, [], { scalars, weight: this.weight })),
    }
  }

  /**
   * Returns the examples that the page shows: `strip`, a row of images from the test set, and `own`
   * from this worker's shard. `data.shown` can replace their images, or is null if nothing may be
   * shown.
   */
  listPreviewExamples(): { strip: Examples; own: Examples } {
    const { shown, test } = this.data
    const select = (part: 'test' | 'shard', { images, labels }: Examples, indices: number[]) =>
      selectExamples(
        { images: shown?.[part].images ?? images, labels },
        shown === null ? [] : indices,
      )
    return {
      strip: select('test', test, this.previewIndices),
      own: select('shard', this.shard, this.samplePositions(SHARD_PREVIEW_IMAGES)),
    }
  }

  private async computePixelMoments(): Promise<Float32Array> {
    const { clients, table, imageShape } = this.data
    // With simulated clients, all workers use the same sample of the clients' images.
    const { images, labels } = clients
      ? await clients.readExamples(
          sampleUniformly(clients.labels, WHITENING_IMAGES, this.config.seed, 0),
        )
      : selectExamples(this.shard, this.samplePositions(WHITENING_IMAGES))
    // Each image has a crop of three numbers, and zeros leave the image as it is.
    return computePatchMoments(
      { bytes: images, crops: new Int8Array(labels.length * 3), table },
      imageShape,
    )
  }

  private samplePositions(sampleSize: number): number[] {
    return sampleUniformly(this.shard.labels, sampleSize, this.config.seed, this.worker)
  }
}
