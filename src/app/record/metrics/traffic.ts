/*
 * What follows from the measured uploads of a run: the bytes on each link, and what the same
 * messages would have taken without compression.
 *
 * Runs record each worker's upload, but not its receivers. These follow from the settings, and a
 * worker sends equally much to each of them. Where that does not hold, the functions return null.
 */

import { createMixingSchedule } from '../../../cluster/index.ts'
import {
  exchangeGraph,
  findPartnerKind,
  hasClients,
  hasSecureAggregation,
  isChanging,
  isCompressed,
  payloadKinds,
  type RunConfig,
  stepsPerRound,
  sum,
} from '../../../engine/index.ts'
import { listGatherSteps } from '../../../p2p/index.ts'
import type { MetricsStore, WorkerMetrics } from './metrics-store.ts'

/** What the metrics of a run do not say about its traffic. */
export interface RunShape {
  config: RunConfig
  workerCount: number
  /** length of the vectors that are exchanged; null while it is unknown */
  parameters: number | null
}

/** Running statistics are left out: they are never compressed, and at times averaged over all. */
const vectorKinds = payloadKinds.filter((kind) => kind !== 'state')

const FLOAT32_BYTES = 4

/** Bytes of vectors that each worker has sent to each other one, as `[sender][receiver]`. */
export function countLinkBytes(run: RunShape, metrics: MetricsStore): number[][] | null {
  const { config, workerCount } = run
  if (!areReceiversKnown(run, metrics) || hasIndirectMessages(run)) return null
  // Neighbors get as many increments as they have missed since their last round together.
  if (isCompressed(config) && isChanging(config.topology) && isGossip(config)) return null
  const links = Array.from({ length: workerCount }, () => new Array<number>(workerCount).fill(0))
  for (const { rank, steps } of metrics.ranked()) {
    let bytesBefore = 0
    // With the same receivers in all rounds, the last count says everything.
    const firstRow = haveRoundsOwnReceivers(config) ? 0 : Math.max(0, steps.length - 1)
    for (let row = firstRow; row < steps.length; row++) {
      const bytes = sum(vectorKinds.map((kind) => steps.at(row, kind)))
      if (bytes === bytesBefore) continue
      const receivers = listReceivers(run, rank, steps.at(row, 'step'))
      for (const receiver of receivers)
        links[rank][receiver] += (bytes - bytesBefore) / receivers.length
      bytesBefore = bytes
    }
  }
  return links
}

export const sendsLessThanFloat32 = (config: RunConfig): boolean =>
  isCompressed(config) || config.float16

/**
 * The payload that each worker would have sent up to each row of its steps, by rank, if every
 * message had been a whole float32 vector.
 */
export function countUncompressedBytes(
  run: RunShape,
  metrics: MetricsStore,
): Map<number, Float64Array> | null {
  const { config, parameters } = run
  if (parameters === null || !areReceiversKnown(run, metrics)) return null
  // A typed rule may send any number of messages of one kind.
  if (config.algorithm.id === 'own-rule') return null
  // Who forwards how much then depends on who takes part.
  if (config.participation < 1 && hasIndirectMessages(run)) return null
  return new Map(
    metrics.ranked().map((worker) => [worker.rank, countDenseUpload(run, worker, parameters)]),
  )
}

function countDenseUpload(run: RunShape, { rank, steps }: WorkerMetrics, parameters: number) {
  const roundLength = stepsPerRound(run.config)
  const uploads = new Float64Array(steps.length)
  let vectorBytes = 0
  for (let row = 0; row < steps.length; row++) {
    const step = steps.at(row, 'step')
    const stepBefore = row === 0 ? 0 : steps.at(row - 1, 'step')
    const sentKinds = vectorKinds.filter(
      (kind) => steps.at(row, kind) > (row === 0 ? 0 : steps.at(row - 1, kind)),
    )
    if (sentKinds.length > 0) {
      // A page that has joined late, or has thinned a long run, lacks the rows of some rounds.
      const rounds = Math.floor(step / roundLength) - Math.floor(stepBefore / roundLength)
      const vectors = Math.max(1, rounds) * sentKinds.length * countCopies(run, rank, step)
      vectorBytes += vectors * parameters * FLOAT32_BYTES
    }
    uploads[row] = vectorBytes + steps.at(row, 'state')
  }
  return uploads
}

/** How often a worker sends the length of a vector to exchange it once. */
function countCopies(run: RunShape, rank: number, step: number): number {
  const { config, workerCount } = run
  const isRingAllReduce = !isGossip(config) && exchangeGraph(config) === 'ring'
  if (isRingAllReduce) return (2 * (workerCount - 1)) / workerCount
  return listReceivers(run, rank, step).length
}

const isGossip = (config: RunConfig) => findPartnerKind(config) === 'neighbors'

const haveRoundsOwnReceivers = (config: RunConfig) =>
  isGossip(config) && (isChanging(config.topology) || config.participation < 1)

function areReceiversKnown({ config, workerCount }: RunShape, metrics: MetricsStore): boolean {
  if (metrics.workersChanged || hasClients(config) || hasSecureAggregation(config)) return false
  const workers = metrics.ranked()
  if (workers.some(({ rank }) => rank >= workerCount)) return false
  const hasAllSteps = workers.every(({ steps, step }) => steps.length === step)
  return hasAllSteps || !(haveRoundsOwnReceivers(config) || config.participation < 1)
}

/** Whether an all-reduce takes other links than those of the run's graph. */
function hasIndirectMessages({ config, workerCount }: RunShape): boolean {
  if (isGossip(config)) return false
  const graph = exchangeGraph(config)
  if (graph === 'ring') return config.participation < 1
  return graph === 'complete' && listGatherSteps(workerCount).length > 1
}

/** The ranks to which a worker sends in this step, which is counted from 1. */
function listReceivers(run: RunShape, rank: number, step: number): number[] {
  const { config, workerCount } = run
  if (isGossip(config)) {
    const round = Math.floor((step - 1) / stepsPerRound(config))
    return listGossipReceivers(run, haveRoundsOwnReceivers(config) ? round : 0)[rank]
  }
  const graph = exchangeGraph(config)
  if (graph === 'ring') return [(rank + 1) % workerCount]
  if (graph === 'star' && rank > 0) return [0]
  return Array.from({ length: workerCount }, (_, other) => other).filter((other) => other !== rank)
}

/** By round and rank. Building every round's mixing matrix for each drawing would be too slow. */
const knownReceivers = new WeakMap<RunConfig, number[][][]>()

function listGossipReceivers({ config, workerCount }: RunShape, round: number): number[][] {
  const rounds = knownReceivers.get(config) ?? []
  knownReceivers.set(config, rounds)
  if (rounds[round]?.length !== workerCount) {
    const matrix = createMixingSchedule(config)(workerCount, round)
    const ranks = [...matrix.keys()]
    rounds[round] = ranks.map((sender) =>
      ranks.filter((receiver) => receiver !== sender && matrix[receiver][sender] !== 0),
    )
  }
  return rounds[round]
}
