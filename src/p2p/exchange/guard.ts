/*
 * Refuses implausible vectors before they are mixed into a model. A worker's *part* is the list of
 * arrays that it sends in a round. All norms are kept squared, so the limits on their ratios are
 * squared too.
 */

import { computeSquaredNormOfCodes, isCoded } from '../../engine/base/codes.ts'
import { listExpansions } from '../../engine/base/low-rank.ts'
import { decodeMessage } from '../../engine/base/message.ts'
import type { Message, VectorKind } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import { listDeviceMessages } from './device-links.ts'
import type { RobustAggregator } from './robust-aggregation.ts'

/**
 * Why a worker's vectors were not mixed: they contain NaN or infinite values, or their norm is far
 * beyond the usual one.
 */
export type RefusalReason = 'not-finite' | 'too-large'

/**
 * Largest accepted norm, relative to the usual one. Vectors other than models are also accepted up
 * to 10 times the norm of the model.
 */
const MAX_NORM_RATIO = 100
const MAX_RATIO_TO_MODEL = 10
/** The key of this worker's own part, in maps whose other keys are ranks. */
const OWN_PART_KEY = -1

type Part = readonly FrameArray[]

/**
 * The usual squared norms by kind of vector, as plain data: in gossip, and in averages over all
 * workers. The latter must be the same on all workers.
 */
export interface UsualNorms {
  ofNeighbors: Record<string, number>
  ofAll: Record<string, number>
}

/**
 * Checks what workers send before it is mixed. If one array is refused, the worker's whole part is
 * left out.
 *
 * The *usual norm* is the largest median norm of any round so far. The current median would be too
 * strict: late in training most gradients are near zero, but a hard image can cause one with
 * hundreds of times that norm. For models in gossip, this worker's own norm takes the place of the
 * median.
 */
export class Guard {
  private readonly usualGossipNorms: Map<string, number>
  private readonly usualAverageNorms: Map<string, number>

  constructor(
    private readonly onRefused: (rank: number, reason: RefusalReason) => void,
    /** How accepted vectors are combined; null for plain sums. */
    readonly robustAggregation: RobustAggregator | null = null,
    usualNorms: UsualNorms = { ofNeighbors: {}, ofAll: {} },
    /** Decides whether a neighbor's message of this round counts as lost. */
    private readonly isLost: (rank: number) => boolean = () => false,
    /** Called if a message that has stayed on a device should have been refused. */
    private readonly onMissedRefusal = () => {},
  ) {
    this.usualGossipNorms = new Map(Object.entries(usualNorms.ofNeighbors))
    this.usualAverageNorms = new Map(Object.entries(usualNorms.ofAll))
  }

  usualNorms(): UsualNorms {
    return {
      ofNeighbors: Object.fromEntries(this.usualGossipNorms),
      ofAll: Object.fromEntries(this.usualAverageNorms),
    }
  }

  /** Returns the neighbors' parts that may be mixed with this worker's own. */
  admitNeighbors<P extends Part>(
    partsByRank: ReadonlyMap<number, P>,
    ownPart: Part = [],
    areCompressed = false,
  ): Map<number, P> {
    return this.admit(
      new Map([...partsByRank].filter(([rank]) => !this.isLost(rank))),
      ownPart,
      areCompressed,
    )
  }

  /**
   * Returns the parts that may be used. Unlike `admitNeighbors`, this does not simulate lost
   * messages.
   */
  admit<P extends Part>(
    arrivedParts: ReadonlyMap<number, P>,
    ownPart: Part,
    areCompressed: boolean,
  ): Map<number, P> {
    const parts = new Map<number, Part>([[OWN_PART_KEY, ownPart], ...arrivedParts])
    const refusals = this.refuse(parts, this.usualGossipNorms, areCompressed)
    return new Map([...arrivedParts].filter(([rank]) => !refusals.has(rank)))
  }

  /**
   * Returns the parts that may be averaged, in their order. All workers check the same parts, so
   * they accept the same ones.
   */
  admitAll<P extends Part>(parts: ReadonlyMap<number, P>, areCompressed = false): P[] {
    const refusals = this.refuse(parts, this.usualAverageNorms, areCompressed)
    return [...parts].flatMap(([rank, part]) => (refusals.has(rank) ? [] : [part]))
  }

  /**
   * Checks a sum over several workers, of which only infinite and NaN values can be detected. If
   * this worker's own part has such values too, the sender is not to blame.
   */
  admitsSum(senderRank: number, sum: Part, ownPart: Part): boolean {
    const isAdmitted =
      isFinitePart(computeSquaredNorms(sum)) || !isFinitePart(computeSquaredNorms(ownPart))
    if (!isAdmitted) this.onRefused(senderRank, 'not-finite')
    return isAdmitted
  }

  /**
   * Called when workers have come or gone. Forgets the usual norms of averages, because all workers
   * must have the same ones, and new workers know none. The first average after that is of the
   * models, whose norm then limits the other vectors.
   */
  changeRoster(): void {
    this.usualAverageNorms.clear()
  }

  /**
   * Reports and returns the parts that must be left out. Nobody waits for the norms of messages on a
   * device, so those are checked when the norms arrive.
   */
  private refuse(
    parts: ReadonlyMap<number, Part>,
    usualNorms: Map<string, number>,
    areCompressed: boolean,
  ): Map<number, RefusalReason> {
    const findRefusals = () => this.findRefusals(parts, usualNorms, areCompressed)
    const deviceMessages = listDeviceMessages([...parts.values()].flat())
    if (deviceMessages.length > 0) {
      const checkLater = async () => {
        const norms = await Promise.all(deviceMessages.map((message) => message.readSquaredNorm()))
        for (const [k, message] of deviceMessages.entries()) squaredNormCache.set(message, norms[k])
        if (findRefusals().size > 0) this.onMissedRefusal()
      }
      checkLater().catch(() => {
        // The device is lost. Reading the loss fails too, which starts the recovery.
      })
      return new Map()
    }
    const refusals = findRefusals()
    for (const [rank, reason] of refusals) if (rank !== OWN_PART_KEY) this.onRefused(rank, reason)
    return refusals
  }

  /**
   * Also raises the usual norms.
   * @param areCompressed Compressed messages hold updates, whose norms differ between workers far
   * more than those of models. So all of them are checked as the kind `residual`.
   */
  private findRefusals(
    parts: ReadonlyMap<number, Part>,
    usualNorms: Map<string, number>,
    areCompressed: boolean,
  ): Map<number, RefusalReason> {
    const ownModelSquaredNorm = computeSquaredNorms(parts.get(OWN_PART_KEY) ?? []).get('model')
    const squaredNormsByRank = new Map(
      [...parts].map(([rank, part]) => [
        rank,
        computeSquaredNorms(
          areCompressed ? part.map(({ message }) => ({ kind: 'residual', message })) : part,
        ),
      ]),
    )
    const finiteSquaredNorms = [...squaredNormsByRank.values()].filter(isFinitePart)
    const refusals = new Map<number, RefusalReason>()
    // If all workers send such values, training has diverged and no single worker is to blame.
    if (finiteSquaredNorms.length === 0) return refusals
    for (const kind of new Set(finiteSquaredNorms.flatMap((part) => [...part.keys()]))) {
      const typicalSquaredNorm =
        kind === 'model' &&
        ownModelSquaredNorm !== undefined &&
        Number.isFinite(ownModelSquaredNorm)
          ? ownModelSquaredNorm
          : findMedianNorm(finiteSquaredNorms, kind)
      usualNorms.set(kind, Math.max(typicalSquaredNorm, usualNorms.get(kind) ?? 0))
    }
    const isPlausible = (norm: number, kind: VectorKind) =>
      // If most workers have sent only zeros, the usual norm is unknown.
      norm <=
        MAX_NORM_RATIO * MAX_NORM_RATIO * (usualNorms.get(kind) || Number.POSITIVE_INFINITY) ||
      (kind !== 'model' &&
        norm <= MAX_RATIO_TO_MODEL * MAX_RATIO_TO_MODEL * (usualNorms.get('model') ?? 0))
    for (const [rank, part] of squaredNormsByRank) {
      if (!isFinitePart(part)) refusals.set(rank, 'not-finite')
      else if ([...part].some(([kind, norm]) => !isPlausible(norm, kind)))
        refusals.set(rank, 'too-large')
    }
    return refusals
  }
}

const isFinitePart = (norms: ReadonlyMap<VectorKind, number>) =>
  [...norms.values()].every(Number.isFinite)

/**
 * Returns the median squared norm of one kind of vector. Of two middle values it returns the
 * larger, because nobody can say which of two workers is wrong.
 */
function findMedianNorm(
  parts: readonly ReadonlyMap<VectorKind, number>[],
  kind: VectorKind,
): number {
  const norms = parts.flatMap((part) => part.get(kind) ?? []).sort((a, b) => a - b)
  return norms[norms.length >> 1]
}

/** Norms are cached, because simulated workers read the same messages. */
const squaredNormCache = new WeakMap<Message, number>()

/** Returns squared norms by kind. */
function computeSquaredNorms(part: Part): Map<VectorKind, number> {
  const norms = new Map<VectorKind, number>()
  for (const { kind, message } of part) {
    const norm = squaredNormCache.get(message) ?? computeSquaredNorm(message)
    squaredNormCache.set(message, norm)
    norms.set(kind, (norms.get(kind) ?? 0) + norm)
  }
  return norms
}

/**
 * Returns the squared norm, which is finite only if all values are: sums of squared float32 values
 * cannot overflow.
 */
function computeSquaredNorm(message: Message): number {
  if (isCoded(message) && message.bits <= 4) return computeSquaredNormOfCodes(message)
  switch (message.kind) {
    case 'dense':
    case 'sparse':
    case 'blocks':
      return sumOfSquares(message.values)
    case 'byte':
      return (message.scale / 127) * (message.scale / 127) * sumOfSquares(message.codes)
    case 'sign':
      return message.scale * message.scale * message.size
    // This is exact if the rows of each right factor are orthonormal, and else low by at most the rank.
    case 'low-rank':
      return listExpansions(message.shapes).reduce((sum, { rows, columns, depth: rank, a, b }) => {
        const left = message.left.values.subarray(a.offset, a.offset + rank * rows)
        const right = message.right.values.subarray(b.offset, b.offset + rank * columns)
        return sum + (sumOfSquares(left) * sumOfSquares(right)) / rank
      }, 0)
    default:
      return sumOfSquares(decodeMessage(message))
  }
}

/** Uses four independent sums, so that the CPU can work on them in parallel. */
function sumOfSquares(values: Float32Array | Int8Array): number {
  let a = 0
  let b = 0
  let c = 0
  let d = 0
  const unrolledLength = values.length - (values.length % 4)
  for (let k = 0; k < unrolledLength; k += 4) {
    a += values[k] * values[k]
    b += values[k + 1] * values[k + 1]
    c += values[k + 2] * values[k + 2]
    d += values[k + 3] * values[k + 3]
  }
  for (let k = unrolledLength; k < values.length; k++) a += values[k] * values[k]
  return a + b + (c + d)
}
