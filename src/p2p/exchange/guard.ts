/* Refuses vectors that cannot be right before they are mixed into a model. */

import { computeSquaredNormOfCodes, isCoded } from '../../engine/base/codes.ts'
import type { Message, VectorKind } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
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

type Part = readonly FrameArray[]

/**
 * The largest usual squared norms so far, by kind, as plain data. Those for averages must be the
 * same on all workers.
 */
export interface UsualNorms {
  ofNeighbors: Record<string, number>
  ofAll: Record<string, number>
}

/**
 * Checks what workers send before it is mixed. If one array is refused, all arrays that the worker
 * sent in the round are left out.
 *
 * The usual norm is the largest median norm of any round so far. Late in training most gradients
 * are near zero, but an image that is still hard can cause one that is hundreds of times as long.
 * Models are similar, so a neighbor's model is compared with this worker's own.
 */
export class Guard {
  private readonly ofNeighbors: Map<string, number>
  private readonly ofAll: Map<string, number>

  constructor(
    private readonly onRefused: (rank: number, reason: RefusalReason) => void,
    /** How accepted vectors are combined; null for plain sums. */
    readonly defence: RobustAggregator | null = null,
    usual: UsualNorms = { ofNeighbors: {}, ofAll: {} },
    /** Decides whether a neighbor's message of this round counts as lost. */
    private readonly isLost: (rank: number) => boolean = () => false,
  ) {
    this.ofNeighbors = new Map(Object.entries(usual.ofNeighbors))
    this.ofAll = new Map(Object.entries(usual.ofAll))
  }

  usualNorms(): UsualNorms {
    return {
      ofNeighbors: Object.fromEntries(this.ofNeighbors),
      ofAll: Object.fromEntries(this.ofAll),
    }
  }

  /** Returns the neighbors' parts that may be mixed with this worker's own. */
  admitNeighbors<P extends Part>(
    all: ReadonlyMap<number, P>,
    own: Part = [],
    areCompressed = false,
  ): Map<number, P> {
    return this.admit(new Map([...all].filter(([rank]) => !this.isLost(rank))), own, areCompressed)
  }

  /** The same for parts that cannot get lost, such as a server's answer. */
  admit<P extends Part>(
    arrived: ReadonlyMap<number, P>,
    own: Part,
    areCompressed: boolean,
  ): Map<number, P> {
    const refused = this.findRefusals(
      new Map<number, Part>([[-1, own], ...arrived]),
      this.ofNeighbors,
      areCompressed,
      computeSquaredNorms(own).get('model'),
    )
    return new Map([...arrived].filter(([rank]) => !refused.has(rank)))
  }

  /**
   * Returns the parts that may be averaged, in their order. All workers check the same parts, so
   * they accept the same ones.
   */
  admitAll<P extends Part>(parts: ReadonlyMap<number, P>, areCompressed = false): P[] {
    const refused = this.findRefusals(parts, this.ofAll, areCompressed)
    return [...parts].flatMap(([rank, part]) => (refused.has(rank) ? [] : [part]))
  }

  /**
   * Checks a sum over several workers, of which only infinite and NaN values can be detected. If
   * this worker's own part has such values too, the sender is not to blame.
   */
  admitsSum(from: number, sum: Part, own: Part): boolean {
    const admitted =
      isFinitePart(computeSquaredNorms(sum)) || !isFinitePart(computeSquaredNorms(own))
    if (!admitted) this.onRefused(from, 'not-finite')
    return admitted
  }

  /**
   * Forgets the norms of averages, because new workers do not know earlier rounds. Algorithms that
   * average begin a roster with the model, whose norm then limits the others.
   */
  changeRoster(): void {
    this.ofAll.clear()
  }

  /**
   * @param areCompressed Compressed messages hold changes, which unlike models are not equally long
   * on all workers. They all count as one kind.
   */
  private findRefusals(
    parts: ReadonlyMap<number, Part>,
    usual: Map<string, number>,
    areCompressed: boolean,
    ownModel?: number,
  ): Map<number, RefusalReason> {
    const norms = new Map(
      [...parts].map(([rank, part]) => [
        rank,
        computeSquaredNorms(
          areCompressed ? part.map(({ message }) => ({ kind: 'residual', message })) : part,
        ),
      ]),
    )
    const finite = [...norms.values()].filter(isFinitePart)
    const refused = new Map<number, RefusalReason>()
    // If all workers send such values, training has diverged and no single worker is to blame.
    if (finite.length === 0) return refused
    for (const kind of new Set(finite.flatMap((part) => [...part.keys()]))) {
      const now =
        kind === 'model' && ownModel !== undefined && Number.isFinite(ownModel)
          ? ownModel
          : median(finite, kind)
      usual.set(kind, Math.max(now, usual.get(kind) ?? 0))
    }
    const isPlausible = (norm: number, kind: VectorKind) =>
      // If most workers have sent only zeros, the usual norm is unknown.
      norm <= MAX_NORM_RATIO * MAX_NORM_RATIO * (usual.get(kind) || Number.POSITIVE_INFINITY) ||
      (kind !== 'model' &&
        norm <= MAX_RATIO_TO_MODEL * MAX_RATIO_TO_MODEL * (usual.get('model') ?? 0))
    for (const [rank, part] of norms) {
      if (!isFinitePart(part)) refused.set(rank, 'not-finite')
      else if ([...part].some(([kind, norm]) => !isPlausible(norm, kind)))
        refused.set(rank, 'too-large')
    }
    for (const [rank, reason] of refused) if (rank >= 0) this.onRefused(rank, reason)
    return refused
  }
}

const isFinitePart = (norms: ReadonlyMap<VectorKind, number>) =>
  [...norms.values()].every(Number.isFinite)

/** Returns the larger of two, because nobody can say which of two workers is wrong. */
function median(parts: readonly ReadonlyMap<VectorKind, number>[], kind: VectorKind): number {
  const norms = parts.flatMap((part) => part.get(kind) ?? []).sort((a, b) => a - b)
  return norms[norms.length >> 1]
}

/** Norms are stored, because simulated workers read the same messages. */
const knownNorms = new WeakMap<Message, number>()

/** Returns squared norms by kind. */
function computeSquaredNorms(part: Part): Map<VectorKind, number> {
  const norms = new Map<VectorKind, number>()
  for (const { kind, message } of part) {
    const norm = knownNorms.get(message) ?? squaredNorm(message)
    knownNorms.set(message, norm)
    norms.set(kind, (norms.get(kind) ?? 0) + norm)
  }
  return norms
}

/**
 * Returns the squared norm, which is finite only if all values are: sums of squared float32 values
 * cannot overflow.
 */
function squaredNorm(message: Message): number {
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
    default:
      message satisfies never
      throw new Error('unreachable')
  }
}

/** Adds up four sums side by side, because a single sum would wait for each addition. */
function sumOfSquares(values: Float32Array | Int8Array): number {
  let a = 0
  let b = 0
  let c = 0
  let d = 0
  const whole = values.length - (values.length % 4)
  for (let k = 0; k < whole; k += 4) {
    a += values[k] * values[k]
    b += values[k + 1] * values[k + 1]
    c += values[k + 2] * values[k + 2]
    d += values[k + 3] * values[k + 3]
  }
  for (let k = whole; k < values.length; k++) a += values[k] * values[k]
  return a + b + (c + d)
}
