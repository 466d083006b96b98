/*
 * The mean of all workers' vectors, which must be bitwise equal on every worker. There are several
 * ways to send them around, for few or many workers.
 */

import type { AveragingOptions, Message } from '../../engine/index.ts'
import { roundAsReceived } from '../wire/codec.ts'
import type { FrameArray } from '../wire/frame.ts'
import { mean, meanOverSenders } from './combine.ts'
import { gather } from './gather.ts'
import type { Guard } from './guard.ts'
import { averageByRing } from './ring-all-reduce.ts'
import { averageRobustly } from './robust-aggregation.ts'
import {
  addressToEach,
  type ExpectedArray,
  expectLike,
  listOtherRanks,
  type Round,
} from './round.ts'
import { averageInSlices } from './slices.ts'

/**
 * How the mean over all workers is computed.
 *  - `all-gather`: every worker receives the arrays of all others (gather.ts) and computes the
 *    mean.
 *  - `server`: all workers send to rank 0, which computes the mean and sends it back with float32
 *    values. It is sparse if all messages were sparse. The result is bitwise that of all-gather,
 *    unless the server compresses its answer.
 *  - `ring`: ring all-reduce for dense arrays. The result differs from the others by rounding, but
 *    is bitwise equal on all workers. All must average the same kind of message in a round.
 *    Messages that are not dense, and means over only some workers, use all-gather.
 *
 * In a mean over only some workers, the others send nothing of their own. In an all-gather of more
 * than eight, they forward what they have received.
 *
 * A mean contains only parts that the guard admits. All workers decide this alike, or rank 0
 * decides it. In a ring, sums are only checked for values that are not finite.
 *
 * Vectors for evaluations are always averaged in slices (slices.ts), which gives bitwise the same
 * result as all-gather for fewer bytes.
 */
export type Aggregation = 'all-gather' | 'server' | 'ring'

/** Which mean a round computes. */
export interface MeanOptions extends AveragingOptions {
  form?: ExpectedArray['form']
  /** the ranks that take part; absent: all */
  of?: readonly number[]
}

/**
 * Returns the mean of each array over all workers. The results share no memory with what was sent
 * or received.
 */
export async function averageArrays(
  round: Round,
  arrays: FrameArray[],
  aggregation: Aggregation,
  guard: Guard,
  options: MeanOptions,
): Promise<Message[]> {
  if (arrays.some(({ kind }) => kind === 'evaluation'))
    return asMessages(await averageInSlices(round, arrays))
  switch (aggregation) {
    case 'all-gather':
      return averageByAllGather(round, arrays, guard, options)
    case 'server':
      return averageByServer(round, arrays, guard, options)
    case 'ring': {
      if (options.of || arrays.some(({ message }) => message.kind !== 'dense' || message.bits))
        return averageByAllGather(round, arrays, guard, options)
      return asMessages(await averageByRing(round, arrays, guard))
    }
    default:
      aggregation satisfies never
      throw new Error('unreachable')
  }
}

const asMessages = (means: Float32Array[]) =>
  means.map((values): Message => ({ kind: 'dense', size: values.length, values }))

async function averageByAllGather(
  round: Round,
  arrays: FrameArray[],
  guard: Guard,
  options: MeanOptions,
): Promise<Message[]> {
  return computeMeans(
    round,
    arrays,
    await gather(round, arrays, options.form, options.of),
    guard,
    options,
  )
}

async function averageByServer(
  round: Round,
  arrays: FrameArray[],
  guard: Guard,
  options: MeanOptions,
): Promise<Message[]> {
  const { form, of } = options
  const others = listOtherRanks(round)
  if (round.rank === 0) {
    const from = of ? others.filter((rank) => of.includes(rank)) : others
    const arrived = await round.exchange({
      send: new Map(),
      from,
      expect: expectLike(arrays, form),
    })
    const exact = computeMeans(round, arrays, arrived, guard, options)
    const means = options.answer ? await Promise.all(exact.map(options.answer)) : exact
    const answer = arrays.map(({ kind }, a) => ({ kind, message: means[a] }))
    await round.exchange({ send: addressToEach(others, answer), from: [], expect: [] })
    return means
  }
  await round.exchange({
    send: !of || of.includes(round.rank) ? addressToEach([0], arrays) : new Map(),
    from: [],
    expect: [],
  })
  const arrived = await round.exchange({
    send: new Map(),
    from: [0],
    expect: expectLike(arrays, form ?? 'float32'),
  })
  // Without a usable answer, the worker continues with its own arrays.
  const answer = guard.admit(arrived, arrays, form === 'message').get(0) ?? arrays
  // Other workers of this process may read a received message too.
  return answer.map(({ message }) => structuredClone(message))
}

/**
 * Returns the means over all workers in rank order. This worker's own arrays are rounded as the
 * others read them.
 */
function computeMeans(
  { rank, size }: Round,
  own: FrameArray[],
  arrived: ReadonlyMap<number, FrameArray[]>,
  guard: Guard,
  { of, overSenders, form }: MeanOptions,
): Message[] {
  const ownPart = own.map(({ kind, message, float16 }) => ({
    kind,
    message: roundAsReceived(message, float16),
  }))
  const ranks = of ?? Array.from({ length: size }, (_, j) => j)
  const admitted = guard.admitAll(
    new Map(ranks.map((j) => [j, j === rank ? ownPart : getPart(arrived, j)])),
    form === 'message',
  )
  return own.map(({ message }, a) => {
    const messages = admitted.map((part) => part[a].message)
    if (guard.defence) return averageRobustly(messages, message.size, guard.defence)
    return (overSenders ? meanOverSenders : mean)(messages, message.size)
  })
}

/**
 * An exchange resolves only with the arrays of all ranks that it waited for, so none can be
 * missing.
 */
function getPart(arrived: ReadonlyMap<number, FrameArray[]>, rank: number): FrameArray[] {
  const part = arrived.get(rank)
  if (!part) throw new RangeError(`no arrays from rank ${rank}`)
  return part
}
