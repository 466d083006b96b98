/*
 * The mean of all workers' vectors, which must be bitwise equal on every worker. There are several
 * ways to send them around, for few or many workers. A worker's *part* is the list of arrays that
 * it contributes, and the *guard* leaves out parts with implausible values.
 */

import type { AveragingOptions, Message } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import { addUpHere, mean, meanOverSenders } from './combine.ts'
import { listDeviceMessages } from './device-links.ts'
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
  roundAsReceived,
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
  /** The precision of dense values, or `message` if the arrays may be compressed. */
  form?: ExpectedArray['form']
  /** the ranks that take part; absent: all */
  of?: readonly number[]
}

/**
 * Returns the mean of each array over all workers. A result can be a sum that lists what was sent
 * and received.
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
      const hasAllWorkers = options.of === undefined
      const isCompressed = arrays.some(({ message }) => message.kind !== 'dense' || message.bits)
      if (!hasAllWorkers || isCompressed) return averageByAllGather(round, arrays, guard, options)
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
  const { form, of: participants } = options
  const otherRanks = listOtherRanks(round)
  if (round.rank === 0) {
    const senders = participants
      ? otherRanks.filter((rank) => participants.includes(rank))
      : otherRanks
    const partsByRank = await round.exchange({
      send: new Map(),
      from: senders,
      expect: expectLike(arrays, form),
    })
    const exactMeans = computeMeans(round, arrays, partsByRank, guard, options).map((message) =>
      listDeviceMessages([{ message }]).length > 0 ? message : addUpHere(message),
    )
    // `options.answer` is a function that compresses the server's reply.
    const means = options.answer ? await Promise.all(exactMeans.map(options.answer)) : exactMeans
    const answer = arrays.map(({ kind }, arrayIndex) => ({ kind, message: means[arrayIndex] }))
    await round.exchange({ send: addressToEach(otherRanks, answer), from: [], expect: [] })
    return means
  }
  await round.exchange({
    send:
      !participants || participants.includes(round.rank) ? addressToEach([0], arrays) : new Map(),
    from: [],
    expect: [],
  })
  const partsByRank = await round.exchange({
    send: new Map(),
    from: [0],
    expect: expectLike(arrays, form ?? 'float32'),
  })
  const received = getPart(partsByRank, 0)
  // The server has checked the terms of a sum that stays on the device.
  if (received.some(({ message }) => message.kind === 'sum'))
    return received.map(({ message }) => message)
  // Without a usable answer, the worker continues with its own arrays.
  const areCompressed = form === 'message'
  const answer = guard.admit(partsByRank, arrays, areCompressed).get(0) ?? arrays
  // Simulated workers receive the same arrays.
  return answer.map(({ message }) =>
    message.kind === 'device' ? message : structuredClone(message),
  )
}

/**
 * Returns the mean of each array, summed in rank order. This worker's own arrays are first rounded
 * as the others receive them. With `overSenders`, each entry of sparse messages is averaged only
 * over the workers that have sent it.
 */
function computeMeans(
  { rank, size }: Round,
  ownArrays: FrameArray[],
  partsByRank: ReadonlyMap<number, FrameArray[]>,
  guard: Guard,
  { of: participants, overSenders, form }: MeanOptions,
): Message[] {
  const ownPart = ownArrays.map(roundAsReceived)
  const ranks = participants ?? Array.from({ length: size }, (_, j) => j)
  const admittedParts = guard.admitAll(
    new Map(ranks.map((j) => [j, j === rank ? ownPart : getPart(partsByRank, j)])),
    form === 'message',
  )
  return ownArrays.map(({ message }, arrayIndex) => {
    const messages = admittedParts.map((part) => part[arrayIndex].message)
    if (guard.robustAggregation)
      return averageRobustly(messages, message.size, guard.robustAggregation)
    return (overSenders ? meanOverSenders : mean)(messages, message.size)
  })
}

/**
 * An exchange resolves only with the arrays of all ranks that it waited for, so none can be
 * missing.
 */
function getPart(partsByRank: ReadonlyMap<number, FrameArray[]>, rank: number): FrameArray[] {
  const part = partsByRank.get(rank)
  if (!part) throw new RangeError(`no arrays from rank ${rank}`)
  return part
}
