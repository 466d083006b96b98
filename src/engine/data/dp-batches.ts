/*
 * The batches of DP-SGD. Neighboring data sets differ by one added or removed example, so that
 * example must not change what happens to any other. Shuffled batches of a fixed size would: it
 * would push another example out of its batch, and shift all later ones.
 *
 * So in each pass, every example draws its own batch, crop and dropout from its content and the
 * seed (balls-and-bins sampling; Chua et al. 2024). Batches vary in size, and the settings alone
 * decide how many a pass has. A larger shard has larger batches.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { mixBits, randomStream } from '../base/random.ts'
import {
  type BatchOptions,
  type BatchPosition,
  type BatchSource,
  drawCrop,
  requireWholeBatch,
} from './batches.ts'
import { buildNextTokenBatch, countWindowStarts } from './passages.ts'
import { type Examples, selectExamples } from './shard.ts'
import type { Batch } from './stored-images.ts'
import { countCharacters } from './vocabulary.ts'

export class DpBatches implements BatchSource {
  readonly batchesPerPass: number
  readonly batchesPerEpoch: number
  /** The expected size of a batch, by which its sum is divided. The true size stays secret. */
  readonly imagesPerStep: number
  readonly charactersPerLabel: number
  takenCount = 0
  private readonly keys: Uint32Array
  /** The positions of the examples in each batch of the latest pass. */
  private drawnPass = { pass: -1, batches: [] as number[][] }

  /**
   * @param epochSize the number of examples that the settings expect in a shard
   * @throws LabError `batch` if that is less than one batch
   */
  constructor(
    private readonly shard: Examples,
    private readonly normalizationTable: Float32Array,
    private readonly options: BatchOptions,
    epochSize: number,
  ) {
    const { batchSize, context } = options
    requireWholeBatch(options, epochSize)
    this.batchesPerPass = countBatchesPerPass(epochSize, batchSize)
    this.batchesPerEpoch = this.batchesPerPass
    this.imagesPerStep = epochSize / this.batchesPerPass
    this.charactersPerLabel = context ? countCharacters(shard.images) / shard.images.length : 1
    this.keys = computeExampleKeys(shard)
  }

  take(): Batch {
    const pass = Math.floor(this.takenCount / this.batchesPerPass)
    if (this.drawnPass.pass !== pass) this.drawnPass = { pass, batches: this.drawBatches(pass) }
    const positions = this.drawnPass.batches[this.takenCount++ % this.batchesPerPass]
    return positions.length > 0
      ? this.buildBatch(positions, pass)
      : { ...this.buildBatch([0], pass), isEmpty: true }
  }

  skipTo(takenCount: number): void {
    this.takenCount = Math.max(this.takenCount, takenCount)
  }

  save(): BatchPosition {
    const epoch = Math.ceil(this.takenCount / this.batchesPerPass)
    const next = this.takenCount - (epoch - 1) * this.batchesPerPass
    return { order: new Uint32Array(), next, epoch, shuffling: [], augmenting: null }
  }

  /** A pass that began with a shuffled `order` cannot be continued, so the next one begins. */
  restore({ order, next, epoch = 0 }: BatchPosition): void {
    const remainingBatches = order.length > 0 ? 0 : this.batchesPerPass - next
    this.takenCount = epoch * this.batchesPerPass - remainingBatches
  }

  private drawBatches(pass: number): number[][] {
    const passKey = randomStream(this.options.seed, 'batches', pass).bits()
    const batches = Array.from({ length: this.batchesPerPass }, (): number[] => [])
    for (const [position, key] of this.keys.entries())
      batches[(mixBits(key ^ passKey) >>> 0) % batches.length].push(position)
    return batches
  }

  private buildBatch(positions: number[], pass: number): Batch {
    const { options, keys } = this
    const { seed, context, augment, horizontalFlip } = options
    const { images: bytes, labels, targets } = selectExamples(this.shard, positions)
    const streams = positions.map((position) => randomStream(seed, 'augment', keys[position], pass))
    if (context) {
      const windowStarts = streams.map((random) => random.integer(countWindowStarts(context)))
      return buildNextTokenBatch(bytes, windowStarts, context)
    }
    const crops = streams.flatMap((random, i) => {
      const flip = horizontalFlip === 'alternate' ? (keys[positions[i]] + pass) % 2 : undefined
      return augment ? drawCrop(random, options, flip) : [0, 0, 0]
    })
    return {
      images: { bytes, crops: Int8Array.from(crops), table: this.normalizationTable },
      labels,
      ...(targets && { targets }),
      seeds: Uint32Array.from(streams, (random) => random.bits()),
    }
  }
}

const countBatchesPerPass = (epochSize: number, batchSize: number): number =>
  Math.max(1, Math.floor(epochSize / batchSize))

/** Returns how often a run with DP-SGD uses each example, whatever the size of its shard. */
export function countDpPasses(run: {
  steps: number
  trainImages: number
  workers: number
  batchSize: number
}): number {
  const epochSize = Math.floor(run.trainImages / run.workers)
  return Math.ceil(run.steps / countBatchesPerPass(epochSize, run.batchSize))
}

/**
 * Returns 32 random bits for each example, which follow from its content. Copies are numbered, so
 * that they spread over the batches; which of them gets which number makes no difference.
 */
export function computeExampleKeys({ images, labels, targets }: Examples): Uint32Array {
  const exampleBytes = images.length / labels.length
  const copyCounts = new Map<string, number>()
  return Uint32Array.from(labels, (label, position) => {
    const hash = sha256
      .create()
      .update(images.subarray(position * exampleBytes, (position + 1) * exampleBytes))
      .update(new Uint8Array(Float32Array.of(label, targets?.[position] ?? 0).buffer))
    const content = bytesToHex(hash.digest().subarray(0, 16))
    const copy = copyCounts.get(content) ?? 0
    copyCounts.set(content, copy + 1)
    return mixBits(Number.parseInt(content.slice(0, 8), 16) + copy)
  })
}
