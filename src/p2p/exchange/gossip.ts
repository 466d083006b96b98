/*
 * One gossip round: worker i replaces its vector by sum_j W_ij v_j, where W is the mixing matrix. A
 * *frame* is the message to one neighbor, and the *guard* refuses frames with implausible values.
 */

import type { Message } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import { addUpHere, combine } from './combine.ts'
import { ExchangeError } from './exchange-errors.ts'
import type { ExchangeOptions } from './exchange-options.ts'
import type { Guard } from './guard.ts'
import { mixRobustly } from './robust-aggregation.ts'
import {
  addressToEach,
  createDenseArray,
  type ExpectedArray,
  expectLike,
  getDenseValues,
  type Round,
  roundAsReceived,
} from './round.ts'

/** A worker's edges in the graph of one round. */
export interface Neighborhood {
  /** The worker's row of W, in float32. */
  weights: number[]
  /** The other ranks from which it receives, where W_ij != 0, ascending. */
  sources: number[]
  /** The other ranks to which it sends, where W_ji != 0, ascending. */
  targets: number[]
  /**
   * For gradient tracking: this is added to the weight of the worker's own tracker, so that the
   * trackers' sum is preserved when messages are lost.
   */
  trackerCorrection: number
}

/** @throws ExchangeError `mixing-matrix` if W is not `size` x `size` */
export function findNeighborhood(
  { mixing, isLost, acknowledgesTrackers }: ExchangeOptions,
  { rank, size, round }: { rank: number; size: number; round: number },
): Neighborhood {
  const matrix = mixing(size, round)
  if (matrix.length !== size || matrix.some((row) => row.length !== size))
    throw new ExchangeError(
      'mixing-matrix',
      `expected a mixing matrix of ${size} x ${size}, got rows of ${matrix.map((row) => row.length)}`,
    )
  const otherRanks = [...matrix.keys()].filter((j) => j !== rank)
  const sources = otherRanks.filter((j) => matrix[rank][j] !== 0)
  const targets = otherRanks.filter((j) => matrix[j][rank] !== 0)
  let trackerCorrection = 0
  // `isLost(from, to)` says whether the message between these ranks is lost in this round.
  if (acknowledgesTrackers && isLost) {
    // The worker keeps the share that did not reach a neighbor.
    for (const j of targets) if (isLost(rank, j)) trackerCorrection += matrix[j][rank]
    // `gossip` uses the worker's own vector in place of a missing one. That would change the
    // trackers' sum, so its weight is subtracted again.
    for (const j of sources) if (isLost(j, rank)) trackerCorrection -= matrix[rank][j]
  }
  return { weights: roundWeights(matrix[rank], rank), sources, targets, trackerCorrection }
}

/**
 * Rounds a row of W to float32 without changing its sum. Three times float32(1/3) is above 1, and
 * algorithms such as D2 would add that error up from round to round.
 */
export function roundWeights(row: readonly number[], rank: number): number[] {
  const roundWeight = (weight: number) => Math.round(weight * 2 ** 24) / 2 ** 24
  const sum = (weights: readonly number[]) => weights.reduce((total, weight) => total + weight, 0)
  const rounded = row.map(roundWeight)
  rounded[rank] += roundWeight(sum(row)) - sum(rounded)
  return rounded
}

interface GossipInput {
  arrays: FrameArray[]
  /** What the neighbors receive: the same arrays, unless this worker simulates an attack. */
  outgoing: FrameArray[]
  form?: ExpectedArray['form']
}

/**
 * Sends one frame to each neighbor, waits for theirs, and returns the mix of each array, added in
 * rank order. If a neighbor's frame is lost or refused, the worker uses its own arrays instead.
 */
export async function gossip(
  round: Round,
  neighborhood: Neighborhood,
  guard: Guard,
  { arrays, outgoing, form }: GossipInput,
): Promise<Message[]> {
  const { weights, sources, targets, trackerCorrection } = neighborhood
  const receivedFrames = await round.exchange({
    send: addressToEach(targets, outgoing),
    from: sources,
    expect: expectLike(arrays, form),
  })
  const ownRoundedArrays = arrays.map(roundAsReceived)
  const admittedFrames = guard.admitNeighbors(receivedFrames, ownRoundedArrays, form === 'message')
  const ranks = [...weights.keys()].filter(
    (j) => weights[j] !== 0 || (j === round.rank && trackerCorrection !== 0),
  )

  const mixArray = ({ kind, message }: FrameArray, index: number): Message => {
    // A defense against Byzantine workers replaces the weighted sum by a robust rule.
    if (guard.robustAggregation) {
      const neighborValues = [...admittedFrames.values()].map((frame) =>
        getDenseValues(frame[index]),
      )
      const neighborWeights = [...admittedFrames.keys()].map((j) => weights[j])
      const values = mixRobustly(
        getDenseValues(ownRoundedArrays[index]),
        neighborValues,
        neighborWeights,
        guard.robustAggregation,
      )
      return createDenseArray(kind, values).message
    }
    const ownWeight = weights[round.rank] + (kind === 'tracker' ? trackerCorrection : 0)
    const terms = ranks.map((j) => (admittedFrames.get(j) ?? ownRoundedArrays)[index].message)
    const termWeights = ranks.map((j) => (j === round.rank ? ownWeight : weights[j]))
    return combine(terms, message.size, termWeights)
  }
  return arrays.map((array, index) => {
    const mixed = mixArray(array, index)
    return array.float16 ? addRoundingError(mixed, array, ownRoundedArrays[index]) : mixed
  })
}

/**
 * With q = float16(v), a worker computes sum_j W_ij q_j + (v_i - q_i). That preserves the sum over
 * all workers, and updates that are too small for float16 are not lost.
 */
function addRoundingError(mixed: Message, exact: FrameArray, rounded: FrameArray): Message {
  const message = addUpHere(mixed)
  const sums = getDenseValues({ message })
  const exactValues = getDenseValues(exact)
  const roundedValues = getDenseValues(rounded)
  for (let k = 0; k < sums.length; k++) sums[k] += exactValues[k] - roundedValues[k]
  return message
}
