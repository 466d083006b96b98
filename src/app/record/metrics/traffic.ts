/*
 * Derives two things from the measured uploads of a run: the bytes on each link, and how many bytes
 * the same messages would have taken without compression.
 * Runs record each worker's upload, but not its receivers. This file infers the receivers from the
 * settings, and assumes that a worker sends equally much to each. For runs where that does not
 * hold, the functions return null.
 */

import { createMixingSchedule, listRosterChanges } from '../../../cluster/index.ts'
import {
  type AlgorithmDefinition,
  findAlgorithm,
  findExchangeGraph,
  findPartnerKind,
  hasSecureAggregation,
  isTimeVarying,
  listTransfers,
  payloadKinds,
  type RunConfig,
  stepsPerRound,
  sum,
  usesClientSampling,
  usesCompressor,
} from '../../../engine/index.ts'
import { listGatherSteps } from '../../../p2p/index.ts'
import type { MetricsStore, WorkerMetrics } from './metrics-store.ts'

/** The facts about a run that are needed, beside its metrics, to reconstruct its traffic. */
export interface TrafficContext {
  config: RunConfig
  workerCount: number
  /** length of the vectors that are exchanged; null while it is unknown */
  parameters: number | null
}

/** The workers that train at some time. Their ranks here count only these, from 0. */
type Roster = Pick<TrafficContext, 'config' | 'workerCount'>

/**
 * The kinds of vectors that count. BatchNorm statistics (`state`) are left out, because they are
 * never compressed, and are sometimes averaged over all workers instead of the neighbors.
 */
const vectorKinds = payloadKinds.filter((kind) => kind !== 'state')

const FLOAT32_BYTES = 4

/**
 * Returns the bytes of vectors that each worker has sent to each other, as `[sender][receiver]`.
 */
export function countLinkBytes(run: TrafficContext, metrics: MetricsStore): number[][] | null {
  const { config, workerCount } = run
  if (!areReceiversKnown(run, metrics) || hasIndirectMessages(run)) return null
  // With compressed gossip on a time-varying topology, neighbors get different amounts: one
  // compressed update for each round since they last exchanged.
  if (usesCompressor(config) && isTimeVarying(config.topology) && isGossip(config)) return null
  const linkBytes = Array.from({ length: workerCount }, () =>
    new Array<number>(workerCount).fill(0),
  )
  const rosters = listRosters(config, metrics)
  for (const { rank, steps } of metrics.listWorkers()) {
    let bytesBefore = 0
    for (const { ranks, afterStep, lastStep } of rosters) {
      if (!ranks.includes(rank)) continue
      const roster = { config, workerCount: ranks.length }
      const [firstRow, endRow] = [afterStep, lastStep].map((step) =>
        steps.countRowsUpTo('step', step),
      )
      // If the receivers are the same in all rounds, the last running total is enough.
      for (
        let row = hasVaryingReceivers(config) ? firstRow : Math.max(firstRow, endRow - 1);
        row < endRow;
        row++
      ) {
        const bytes = sum(vectorKinds.map((kind) => steps.at(row, kind)))
        if (bytes === bytesBefore) continue
        const receivers = listReceivers(roster, ranks.indexOf(rank), steps.at(row, 'step'))
        for (const receiver of receivers)
          linkBytes[rank][ranks[receiver]] += (bytes - bytesBefore) / receivers.length
        bytesBefore = bytes
      }
    }
  }
  return linkBytes
}

/**
 * Lists who trained together between two changes of the workers. A change says only how many they
 * were, so these are the workers that reported the most steps in that time.
 */
function listRosters(config: RunConfig, metrics: MetricsStore) {
  const changes = listRosterChanges(metrics.notes)
  const first = { afterStep: 0, ranks: [...new Array(config.workers).keys()] }
  const later = changes.map(({ step: afterStep, members }, i) => {
    const lastStep = changes[i + 1]?.step ?? Number.POSITIVE_INFINITY
    const countSteps = ({ steps }: WorkerMetrics) =>
      steps.countRowsUpTo('step', lastStep) - steps.countRowsUpTo('step', afterStep)
    const busiest = metrics.listWorkers().sort((a, b) => countSteps(b) - countSteps(a))
    return {
      afterStep,
      ranks: busiest
        .slice(0, members)
        .map(({ rank }) => rank)
        .sort((a, b) => a - b),
    }
  })
  return [first, ...later].map((roster, i) => ({
    ...roster,
    lastStep: changes[i]?.step ?? Number.POSITIVE_INFINITY,
  }))
}

export const sendsLessThanFloat32 = (config: RunConfig): boolean =>
  usesCompressor(config) || config.float16

/**
 * Returns the cumulative payload that each worker would have sent if every message had been a dense
 * float32 vector. The map is keyed by rank, and has one value for each row of the worker's steps.
 */
export function countUncompressedBytes(
  run: TrafficContext,
  metrics: MetricsStore,
): Map<number, Float64Array> | null {
  const { config, parameters } = run
  if (parameters === null || metrics.workersChanged || !areReceiversKnown(run, metrics)) return null
  // An update rule that the user has typed may send any number of messages of one kind.
  if (config.algorithm.id === 'own-rule') return null
  // With partial participation, how much each worker forwards depends on who takes part in a round.
  if (config.participation < 1 && hasIndirectMessages(run)) return null
  return new Map(
    metrics.listWorkers().map((worker) => [worker.rank, countDenseUpload(run, worker, parameters)]),
  )
}

/**
 * Returns one worker's cumulative bytes without compression. `steps` is a table with a row for each
 * recorded step, whose columns hold the running total of bytes of each kind.
 */
function countDenseUpload(
  run: TrafficContext,
  { rank, steps }: WorkerMetrics,
  parameterCount: number,
) {
  const stepsInRound = stepsPerRound(run.config)
  const uploads = new Float64Array(steps.length)
  let vectorBytes = 0
  for (let row = 0; row < steps.length; row++) {
    const step = steps.at(row, 'step')
    const stepBefore = row === 0 ? 0 : steps.at(row - 1, 'step')
    const sentKinds = vectorKinds.filter(
      (kind) => steps.at(row, kind) > (row === 0 ? 0 : steps.at(row - 1, kind)),
    )
    if (sentKinds.length > 0) {
      // A page that has joined late, or has dropped old steps of a long run, lacks the rows of some
      // rounds.
      const roundCount = Math.floor(step / stepsInRound) - Math.floor(stepBefore / stepsInRound)
      const vectorCount =
        Math.max(1, roundCount) * sentKinds.length * countVectorCopies(run, rank, step)
      vectorBytes += vectorCount * parameterCount * FLOAT32_BYTES
    }
    uploads[row] = vectorBytes + steps.at(row, 'state')
  }
  return uploads
}

/** Returns how many vector lengths a worker uploads to exchange one vector. */
function countVectorCopies(run: TrafficContext, rank: number, step: number): number {
  const { config, workerCount } = run
  const isRingAllReduce = !isGossip(config) && findExchangeGraph(config) === 'ring'
  if (isRingAllReduce) return (2 * (workerCount - 1)) / workerCount
  return listReceivers(run, rank, step).length
}

const isGossip = (config: RunConfig) => findPartnerKind(config) === 'neighbors'

const hasVaryingReceivers = (config: RunConfig) =>
  isGossip(config) && (isTimeVarying(config.topology) || config.participation < 1)

function areReceiversKnown(
  { config, workerCount }: TrafficContext,
  metrics: MetricsStore,
): boolean {
  if (usesClientSampling(config) || hasSecureAggregation(config)) return false
  // A typed rule may send some vectors to its neighbors, and others to everybody.
  const transfers = listTransfers(
    findAlgorithm(config.algorithm) as AlgorithmDefinition,
    config.algorithm,
  )
  if (new Set(transfers.map(({ method }) => method)).size > 1) return false
  const workers = metrics.listWorkers()
  if (workers.some(({ rank }) => rank >= workerCount)) return false
  const hasAllSteps = workers.every(({ steps, step }) => steps.length === step)
  // If the receivers change from round to round, the upload of every step is needed.
  const needsAllSteps = hasVaryingReceivers(config) || config.participation < 1
  return hasAllSteps || !needsAllSteps
}

/**
 * Returns whether an all-reduce relays messages, so that they take other links than the direct ones
 * of its topology. That is so on a ring with partial participation, and when an all-gather needs
 * several hops.
 */
function hasIndirectMessages({ config, workerCount }: TrafficContext): boolean {
  if (isGossip(config)) return false
  const graph = findExchangeGraph(config)
  if (graph === 'ring') return config.participation < 1
  return graph === 'complete' && listGatherSteps(workerCount).length > 1
}

/** Returns the ranks to which a worker sends in this step. Steps are counted from 1. */
function listReceivers(run: Roster, rank: number, step: number): number[] {
  const { config, workerCount } = run
  if (isGossip(config)) {
    const round = Math.floor((step - 1) / stepsPerRound(config))
    return listGossipReceivers(run, hasVaryingReceivers(config) ? round : 0)[rank]
  }
  const graph = findExchangeGraph(config)
  if (graph === 'ring') return [(rank + 1) % workerCount]
  if (graph === 'star' && rank > 0) return [0]
  return Array.from({ length: workerCount }, (_, receiver) => receiver).filter(
    (receiver) => receiver !== rank,
  )
}

/**
 * Caches the receivers by the number of workers and the round. Building the mixing matrix of every round for each
 * redraw would be too slow.
 */
const receiversCache = new WeakMap<RunConfig, Map<string, number[][]>>()

function listGossipReceivers({ config, workerCount }: Roster, round: number): number[][] {
  const cache = receiversCache.get(config) ?? new Map<string, number[][]>()
  receiversCache.set(config, cache)
  const key = `${workerCount} ${round}`
  const cached = cache.get(key)
  if (cached) return cached
  const matrix = createMixingSchedule(config)(workerCount, round)
  const ranks = [...matrix.keys()]
  const receivers = ranks.map((sender) =>
    ranks.filter((receiver) => receiver !== sender && matrix[receiver][sender] !== 0),
  )
  cache.set(key, receivers)
  return receivers
}
