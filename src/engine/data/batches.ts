/*
 * Draws a worker's mini-batches from its shard: shuffling, augmentation and seeds for dropout. A
 * pass is the time between two shuffles. An epoch is usually one pass, but the settings may give it
 * another length. Examples of every modality are stored as bytes, in fields named `images`.
 */

import { LabError } from '../base/errors.ts'
import {
  mixBits,
  type RandomSource,
  type RandomState,
  randomStream,
  shuffle,
} from '../base/random.ts'
import { getExampleNoun } from './dataset.ts'
import { buildNextTokenBatch, countWindowStarts } from './passages.ts'
import type { Examples } from './shard.ts'
import { type Batch, REFLECT_FLAG, type StoredImages } from './stored-images.ts'
import { countCharacters } from './vocabulary.ts'

/** A crop is stored as its vertical shift, its horizontal shift, and flags for flip and fill. */
const VALUES_PER_CROP = 3

/** A source of mini-batches for one worker. */
export interface BatchSource {
  /** Returns the next mini-batch. The following call reuses its buffers. */
  take(): Batch
  readonly batchesPerEpoch: number
  /** The number of batches between two shuffles. If absent, that is one epoch. */
  readonly batchesPerPass?: number
  readonly imagesPerStep: number
  /**
   * For text, where each label is a token: the mean number of characters in a token. Otherwise 1.
   */
  readonly charactersPerLabel: number
  /** The number of batches drawn so far. Absent if it can be computed from the training step. */
  readonly takenCount?: number
  /** Advances to the position after this many batches. */
  skipTo?(takenCount: number): void
  /**
   * Returns the position for a checkpoint; null if batches follow from the seed and the step alone.
   */
  save(): BatchPosition | null
}

/** The position of a stream, from which its next batches follow. Checkpoints store these keys. */
export interface BatchPosition {
  /** The shuffled indices of the examples in the current pass. */
  order: Uint32Array
  /** The index of the next batch in this pass. */
  next: number
  /** The states of the random streams for shuffling and for augmentation. */
  shuffling: RandomState
  augmenting: RandomState | null
  /** The number of passes that have begun. Absent in files of earlier versions. */
  epoch?: number
}

export interface BatchOptions {
  batchSize: number
  /**
   * The run's batch size, if this worker has a smaller one. It decides the steps of an epoch.
   */
  nominalBatchSize?: number
  augment: boolean
  /** The largest shift of a random crop, in pixels. */
  cropPadding?: number
  paddingMode?: 'black' | 'reflection'
  horizontalFlip?: 'random' | 'alternate' | 'none'
  canFlip?: boolean
  seed: number
  worker: number
  /** For text: the context length in tokens. */
  context?: number
  /**
   * Set for a client in cross-device FL: the round in which it trains. A client keeps its last
   * incomplete batch.
   */
  round?: number
}

/**
 * The mini-batches of one worker's shard. Each pass shuffles the examples and drops the last
 * incomplete batch. Images are optionally cropped at random and, unless that would change their
 * class, flipped horizontally. Everything follows from the seed and the worker's number.
 *
 * If an epoch is longer than the shard, the shard is repeated to fill the epoch. If an epoch is
 * shorter, each pass uses only a part of the shard.
 *
 * For text, an example is a passage. A batch has one context window from each of its passages, at a
 * random offset.
 */
export class BatchStream implements BatchSource {
  readonly batchesPerPass: number
  readonly batchesPerEpoch: number
  readonly imagesPerStep: number
  readonly charactersPerLabel: number
  private readonly order: Uint32Array
  private readonly shuffleRandom: RandomSource
  private readonly augmentRandom: RandomSource | null
  private readonly images: StoredImages
  private readonly labels: Uint8Array
  private readonly dropoutSeeds: Uint32Array
  private readonly dropoutSeedBase: number
  /**
   * For alternating flips, one number for each image: 1 if the image is flipped in even passes, and
   * 0 if it is flipped in odd passes. Null if every flip is random.
   */
  private readonly flipParity: Uint8Array | null
  private nextBatchIndex: number
  private passCount = 0

  /** @throws LabError `batch` when the shard is smaller than one batch */
  constructor(
    private readonly shard: Examples,
    /** The lookup table from a stored byte to its normalized value, as in `StoredImages`. */
    normalizationTable: Float32Array,
    private readonly options: BatchOptions,
    /** The number of examples in an epoch. */
    epochSize = shard.labels.length,
  ) {
    const {
      batchSize,
      nominalBatchSize = batchSize,
      augment,
      seed,
      worker,
      context: contextLength,
      round,
    } = options
    const shardSize = shard.labels.length
    const isClient = round !== undefined
    const isText = Boolean(contextLength)
    if (!isClient) requireWholeBatch(options, epochSize)
    const toWholeBatches = isClient ? Math.ceil : Math.floor
    this.batchesPerEpoch = toWholeBatches(epochSize / nominalBatchSize)
    this.charactersPerLabel = contextLength
      ? countCharacters(shard.images) / shard.images.length
      : 1
    this.batchesPerPass = toWholeBatches(epochSize / batchSize)
    const orderLength = Math.ceil(epochSize / shardSize) * shardSize
    this.order = Uint32Array.from({ length: orderLength }, (_, i) => i % shardSize)
    this.imagesPerStep = batchSize
    const streamKeys = isClient ? [worker, round] : [worker]
    this.passCount = round ?? 0
    this.shuffleRandom = randomStream(seed, 'batches', ...streamKeys)
    this.augmentRandom = augment || isText ? randomStream(seed, 'augment', ...streamKeys) : null
    const flipRandom = randomStream(seed, 'mirrors', worker)
    this.flipParity =
      options.horizontalFlip === 'alternate'
        ? Uint8Array.from({ length: shardSize }, () => flipRandom.integer(2))
        : null
    this.images = {
      bytes: new Uint8Array((batchSize * shard.images.length) / shardSize),
      crops: new Int8Array(batchSize * VALUES_PER_CROP),
      table: normalizationTable,
    }
    this.labels = new Uint8Array(batchSize)
    this.dropoutSeeds = new Uint32Array(batchSize)
    this.dropoutSeedBase = randomStream(seed, 'dropout', ...streamKeys).bits()
    // The stream begins as if a pass had just ended, so that the first batch causes a shuffle.
    this.nextBatchIndex = this.batchesPerPass
  }

  save(): BatchPosition {
    return {
      order: this.order.slice(),
      next: this.nextBatchIndex,
      epoch: this.passCount,
      shuffling: this.shuffleRandom.save(),
      augmenting: this.augmentRandom?.save() ?? null,
    }
  }

  /**
   * Continues from the saved position of a stream with the same options. If the position does not
   * fit this shard, it is ignored, and a new epoch begins.
   */
  restore({
    order,
    next: nextBatchIndex,
    epoch: passCount = 0,
    shuffling,
    augmenting,
  }: BatchPosition): void {
    if (
      order.length !== this.order.length ||
      order.some((image) => image >= this.shard.labels.length)
    )
      return
    this.order.set(order)
    this.nextBatchIndex = nextBatchIndex
    this.passCount = passCount
    this.shuffleRandom.restore(shuffling)
    if (augmenting) this.augmentRandom?.restore(augmenting)
  }

  get takenCount(): number {
    return (this.passCount - 1) * this.batchesPerPass + this.nextBatchIndex
  }

  skipTo(takenCount: number): void {
    for (; this.takenCount < takenCount; this.nextBatchIndex++) this.reshuffleIfExhausted()
  }

  private reshuffleIfExhausted(): void {
    if (this.nextBatchIndex < this.batchesPerPass) return
    shuffle(this.order, this.shuffleRandom)
    this.nextBatchIndex = 0
    this.passCount++
  }

  take(): Batch {
    this.reshuffleIfExhausted()
    const { batchSize, context: contextLength } = this.options
    const exampleBytes = this.images.bytes.length / batchSize
    const exampleCount = Math.min(batchSize, this.order.length - this.nextBatchIndex * batchSize)
    const bytes = this.images.bytes.subarray(0, exampleCount * exampleBytes)
    const labels = this.labels.subarray(0, exampleCount)
    // Every example of a run gets its own dropout seed. The counter is hashed, so that consecutive
    // examples get unrelated masks.
    const seedCounter =
      this.dropoutSeedBase + this.passCount * this.order.length + this.nextBatchIndex * batchSize
    for (let i = 0; i < exampleCount; i++) {
      const example = this.order[this.nextBatchIndex * batchSize + i]
      this.labels[i] = this.shard.labels[example]
      this.dropoutSeeds[i] = mixBits(seedCounter + i)
      bytes.set(
        this.shard.images.subarray(example * exampleBytes, (example + 1) * exampleBytes),
        i * exampleBytes,
      )
    }
    const { augmentRandom } = this
    if (contextLength && augmentRandom) {
      this.nextBatchIndex++
      const windowStarts = Array.from({ length: exampleCount }, () =>
        augmentRandom.integer(countWindowStarts(contextLength)),
      )
      return buildNextTokenBatch(bytes, windowStarts, contextLength)
    }
    if (augmentRandom) this.drawCrops(augmentRandom, exampleCount)
    const { targets } = this.shard
    const batchStart = batchSize * this.nextBatchIndex
    this.nextBatchIndex++
    return {
      images: {
        ...this.images,
        bytes,
        crops: this.images.crops.subarray(0, exampleCount * VALUES_PER_CROP),
      },
      labels,
      ...(targets && {
        targets: Float32Array.from(
          this.order.subarray(batchStart, batchStart + exampleCount),
          (example) => targets[example],
        ),
      }),
      seeds: this.dropoutSeeds.subarray(0, exampleCount),
    }
  }

  /** Draws the shift and the flip of each image in the batch. */
  private drawCrops(random: RandomSource, count: number): void {
    for (let i = 0; i < count; i++) {
      const image = this.order[this.nextBatchIndex * this.options.batchSize + i]
      const flip = this.flipParity ? (this.flipParity[image] + this.passCount) % 2 : undefined
      this.images.crops.set(drawCrop(random, this.options, flip), i * VALUES_PER_CROP)
    }
  }
}

/** @param givenFlip 1 to flip the image, and 0 not to; by default that is drawn too */
export function drawCrop(
  random: RandomSource,
  { canFlip = true, cropPadding: maxShift = 4, paddingMode }: BatchOptions,
  givenFlip?: number,
): number[] {
  const dy = random.integer(2 * maxShift + 1) - maxShift
  const dx = random.integer(2 * maxShift + 1) - maxShift
  const flip = givenFlip ?? random.integer(2)
  return [dy, dx, (canFlip ? flip : 0) + (paddingMode === 'reflection' ? REFLECT_FLAG : 0)]
}

/** @throws LabError `batch` if an epoch is smaller than one batch */
export function requireWholeBatch(
  { batchSize, nominalBatchSize = batchSize, context }: BatchOptions,
  epochSize: number,
): void {
  if (nominalBatchSize > epochSize)
    throw new LabError(
      'batch',
      `batchSize: got ${nominalBatchSize} but each worker holds ${epochSize} ${getExampleNoun({ kind: context ? 'text' : undefined })}; take a smaller batch, fewer workers or more trainImages`,
    )
}
