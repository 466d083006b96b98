/* Which images a worker sees in each step. */

import { LabError } from '../base/errors.ts'
import {
  mixBits,
  type RandomSource,
  type RandomState,
  randomStream,
  shuffle,
} from '../base/random.ts'
import { recordsIn } from './dataset.ts'
import { nextTokenBatch, startsIn } from './passages.ts'
import type { Examples } from './shard.ts'
import { type Batch, REFLECTED, type StoredImages } from './stored-images.ts'
import { charactersIn } from './vocabulary.ts'

/** Where a worker's batches come from. */
export interface Batches {
  /** the next mini-batch, whose buffers the following call uses again */
  take(): Batch
  readonly batchesPerEpoch: number
  /** after so many batches the examples are shuffled anew; absent: after an epoch */
  readonly batchesPerPass?: number
  readonly imagesPerStep: number
  /** number of characters of a token, on average; 1 for images */
  readonly charactersPerLabel: number
  /** number of batches so far; absent if they follow from the step */
  readonly taken?: number
  /** Goes forward to where it is after so many batches. */
  skipTo?(taken: number): void
  /** null if batches follow from the seed and the step alone */
  save(): BatchPosition | null
}

/** The position of a stream, from which its next batches follow. This is plain data. */
export interface BatchPosition {
  order: Uint32Array
  next: number
  shuffling: RandomState
  augmenting: RandomState | null
  /** number of epochs that have begun; absent in files of earlier versions */
  epoch?: number
}

/**
 * The mini-batches of one worker's shard. Each epoch shuffles them anew and drops the last
 * incomplete batch. Images are optionally cropped at random and, unless that would change their
 * class, mirrored. Everything follows from the seed and the worker's number.
 *
 * An epoch can be longer or shorter than the shard. The shard is then repeated, and each epoch
 * takes as much of it as it needs.
 *
 * Of a passage of text, a batch has as much as the model reads at a time, from a random place on.
 */
export class BatchStream implements Batches {
  readonly batchesPerPass: number
  readonly batchesPerEpoch: number
  readonly imagesPerStep: number
  /** number of characters of a token, on average over the shard; 1 for images */
  readonly charactersPerLabel: number
  private readonly order: Uint32Array
  private readonly shuffling: RandomSource
  private readonly augmenting: RandomSource | null
  private readonly images: StoredImages
  private readonly labels: Uint8Array
  private readonly seeds: Uint32Array
  private readonly firstSeed: number
  /**
   * whether an image is mirrored in odd epochs rather than in even ones; null: every epoch decides
   * anew
   */
  private readonly mirrored: Uint8Array | null
  private next: number
  private epoch = 0

  /** @throws LabError `batch` when the shard is smaller than one batch */
  constructor(
    private readonly shard: Examples,
    /** as in `StoredImages` */
    table: Float32Array,
    private readonly options: {
      batchSize: number
      /**
       * the batch of the run, if this worker has a smaller one. It decides how many steps an epoch
       * has
       */
      usualBatchSize?: number
      augment: boolean
      cropBy?: number
      cropFill?: 'black' | 'reflection'
      mirroring?: 'random' | 'alternate' | 'none'
      canFlip?: boolean
      seed: number
      worker: number
      /** for text: how many tokens the model reads at a time */
      context?: number
      /**
       * the round in which a client goes through its images; its last batch has what is left.
       * Absent: batches are equal, and what is left waits
       */
      round?: number
      /**
       * Goes through the shard itself, however long an epoch is, so that a pass uses no example
       * twice. The accountant of DP-SGD counts on that.
       */
      oncePerPass?: boolean
    },
    /** number of images in an epoch */
    size = shard.labels.length,
  ) {
    const {
      batchSize,
      usualBatchSize = batchSize,
      augment,
      seed,
      worker,
      context,
      round,
      oncePerPass,
    } = options
    const { length } = shard.labels
    const isClient = round !== undefined
    if (usualBatchSize > size && !isClient)
      throw new LabError(
        'batch',
        `batchSize: got ${usualBatchSize} but each worker holds ${size} ${recordsIn({ kind: context ? 'text' : undefined })}; take a smaller batch, fewer workers or more trainImages`,
      )
    const whole = isClient ? Math.ceil : Math.floor
    this.batchesPerEpoch = whole(size / usualBatchSize)
    this.charactersPerLabel = context ? charactersIn(shard.images) / shard.images.length : 1
    this.batchesPerPass = oncePerPass ? batchesPerPass(length, batchSize) : whole(size / batchSize)
    this.order = Uint32Array.from(
      { length: oncePerPass ? length : Math.ceil(size / length) * length },
      (_, i) => i % length,
    )
    this.imagesPerStep = batchSize
    const whose = isClient ? [worker, round] : [worker]
    this.epoch = round ?? 0
    this.shuffling = randomStream(seed, 'batches', ...whose)
    this.augmenting = augment || context ? randomStream(seed, 'augment', ...whose) : null
    const mirrors = randomStream(seed, 'mirrors', worker)
    this.mirrored =
      options.mirroring === 'alternate'
        ? Uint8Array.from({ length }, () => mirrors.integer(2))
        : null
    this.images = {
      bytes: new Uint8Array((batchSize * shard.images.length) / length),
      crops: new Int8Array(batchSize * 3),
      table,
    }
    this.labels = new Uint8Array(batchSize)
    this.seeds = new Uint32Array(batchSize)
    this.firstSeed = randomStream(seed, 'dropout', ...whose).bits()
    this.next = this.batchesPerPass
  }

  save(): BatchPosition {
    const { order, next, epoch, shuffling, augmenting } = this
    return {
      order: order.slice(),
      next,
      epoch,
      shuffling: shuffling.save(),
      augmenting: augmenting?.save() ?? null,
    }
  }

  /**
   * Continues from the position of a stream with the same options. If the images have changed
   * since, a new epoch begins instead.
   */
  restore({ order, next, epoch = 0, shuffling, augmenting }: BatchPosition): void {
    if (
      order.length !== this.order.length ||
      order.some((image) => image >= this.shard.labels.length)
    )
      return
    this.order.set(order)
    this.next = next
    this.epoch = epoch
    this.shuffling.restore(shuffling)
    if (augmenting) this.augmenting?.restore(augmenting)
  }

  get taken(): number {
    return (this.epoch - 1) * this.batchesPerPass + this.next
  }

  skipTo(taken: number): void {
    for (; this.taken < taken; this.next++) this.beginPass()
  }

  private beginPass(): void {
    if (this.next < this.batchesPerPass) return
    shuffle(this.order, this.shuffling)
    this.next = 0
    this.epoch++
  }

  /** Returns the next mini-batch. The following call uses its buffers again. */
  take(): Batch {
    this.beginPass()
    const { batchSize, context } = this.options
    const size = this.images.bytes.length / batchSize
    const count = Math.min(batchSize, this.order.length - this.next * batchSize)
    const [bytes, labels] = [
      this.images.bytes.subarray(0, count * size),
      this.labels.subarray(0, count),
    ]
    // Every image of a run gets a number of its own, which is mixed because neighbors must not
    // choose alike.
    const seen = this.firstSeed + this.epoch * this.order.length + this.next * batchSize
    for (let i = 0; i < count; i++) {
      const from = this.order[this.next * batchSize + i]
      this.labels[i] = this.shard.labels[from]
      this.seeds[i] = mixBits(seen + i)
      bytes.set(this.shard.images.subarray(from * size, (from + 1) * size), i * size)
    }
    const { augmenting } = this
    if (context && augmenting) {
      this.next++
      const starts = Array.from({ length: count }, () => augmenting.integer(startsIn(context)))
      return nextTokenBatch(bytes, starts, context)
    }
    if (augmenting) this.crop(augmenting, count)
    const { targets } = this.shard
    const first = batchSize * this.next++
    return {
      images: { ...this.images, bytes, crops: this.images.crops.subarray(0, 3 * count) },
      labels,
      ...(targets && {
        targets: Float32Array.from(
          this.order.subarray(first, first + count),
          (from) => targets[from],
        ),
      }),
      seeds: this.seeds.subarray(0, count),
    }
  }

  private crop(random: RandomSource, count: number): void {
    const { batchSize, canFlip = true, cropBy = 4, cropFill } = this.options
    const fill = cropFill === 'reflection' ? REFLECTED : 0
    for (let i = 0; i < count; i++) {
      const dy = random.integer(2 * cropBy + 1) - cropBy
      const dx = random.integer(2 * cropBy + 1) - cropBy
      const image = this.order[this.next * batchSize + i]
      const mirrored = this.mirrored ? (this.mirrored[image] + this.epoch) % 2 : random.integer(2)
      this.images.crops.set([dy, dx, (canFlip ? mirrored : 0) + fill], i * 3)
    }
  }
}

/** A shard that is smaller than a batch is one batch. */
export const batchesPerPass = (examples: number, batchSize: number): number =>
  Math.max(1, Math.floor(examples / batchSize))
