/*
 * Who exchanges with whom in a run, and with which weights. This follows from the settings and the
 * number of workers, so every tab works it out for itself. A *roster* lists the workers that train
 * now, and a worker's *rank* is its position there.
 */

import {
  buildUnionGraph,
  drawParticipants,
  findAlgorithm,
  findPartnerKind,
  gapPerRound,
  isTimeVarying,
  type MixingMatrix,
  mixingMatrix,
  type RunConfig,
  resolveTopology,
  spectralGap,
  type Topology,
} from '../../engine/index.ts'
import { listGatherPartners, type PeerId, type Roster } from '../../p2p/index.ts'

/** Partners are cached by roster, because they are asked for often. */
const partnersByRoster = new WeakMap<Roster, Map<PeerId, PeerId[]>>()

/**
 * The other workers with which a worker exchanges anything in any round of a run. Only these need a
 * channel to it. Empty if the worker is not in the roster.
 */
export function listPartners(config: RunConfig, roster: Roster, self: PeerId): PeerId[] {
  const partnersByPeer = partnersByRoster.get(roster) ?? new Map<PeerId, PeerId[]>()
  partnersByRoster.set(roster, partnersByPeer)
  const partners = partnersByPeer.get(self) ?? computePartners(config, roster, self)
  partnersByPeer.set(self, partners)
  return partners
}

function computePartners(config: RunConfig, { members }: Roster, self: PeerId): PeerId[] {
  const workerCount = members.length
  const rank = members.indexOf(self)
  if (rank < 0) return []
  // Every run needs an all-gather, at least for evaluations and after a worker has left.
  const partnerRanks = new Set(listGatherPartners(rank, workerCount))
  const addNeighbors = (targetsByRank: number[][]) =>
    targetsByRank.forEach((targets, from) => {
      for (const to of targets) {
        if (from === rank) partnerRanks.add(to)
        else if (to === rank) partnerRanks.add(from)
      }
    })
  if (findPartnerKind(config) === 'neighbors')
    addNeighbors(buildUnionGraph(chooseTopology(config, workerCount), workerCount))
  if (config.aggregation === 'server') addNeighbors(buildUnionGraph('star', workerCount))
  return [...partnerRanks].sort((a, b) => a - b).map((other) => members[other])
}

/** @throws LabError if the topology does not exist for this number of workers */
export function assertTopologyExists(config: RunConfig): void {
  mixingMatrix(resolveTopology(config), config.workers, { seed: config.seed, round: 0 })
}

/**
 * Returns the topology to use if the run's own does not exist for this number of workers, and
 * otherwise null. That can happen after workers have left or joined: to a torus with a prime
 * number, or to the user's own graph. The workers then form a ring, or a chain if the algorithm
 * needs a tree.
 */
export function findFallbackTopology(
  config: RunConfig,
  workerCount: number,
): 'ring' | 'chain' | null {
  try {
    mixingMatrix(resolveTopology(config), workerCount)
    return null
  } catch {
    const allowsRing = findAlgorithm(config.algorithm)?.topologies?.names.includes('ring') ?? true
    return allowsRing ? 'ring' : 'chain'
  }
}

const chooseTopology = (config: RunConfig, workerCount: number): Topology =>
  findFallbackTopology(config, workerCount) ?? resolveTopology(config)

/**
 * Cached, because it takes up to 0.2 s for 128 workers and the dashboard asks at every evaluation.
 */
const spectralGapCache = new Map<string, number | null>()

/**
 * How much disagreement a gossip round removes: 1 - max(|lambda_2|, |lambda_N|) of the run's mixing
 * matrix. If the graph changes every round, it is the mean over the rounds. Null if the topology
 * does not exist for this number of workers, or if only some of them take part in each round.
 */
export function computeSpectralGap(config: RunConfig): number | null {
  const { algorithm, topology, graph, workers, participation } = config
  if (participation < 1) return null
  const mixesLazily = findAlgorithm(algorithm)?.usesLazyMixingMatrix ?? false
  const key = `${topology} ${workers} ${mixesLazily} ${graph}`
  if (!spectralGapCache.has(key)) {
    const computeGap = () =>
      mixesLazily
        ? spectralGap(createMixingSchedule(config)(workers, 0))
        : gapPerRound(resolveTopology(config), workers)
    spectralGapCache.set(key, findFallbackTopology(config, workers) ? null : computeGap())
  }
  return spectralGapCache.get(key) ?? null
}

/**
 * Returns the run's mixing matrix for a roster of this size and a gossip round. If the graph never
 * changes, it is computed once for each size.
 */
export function createMixingSchedule(
  config: RunConfig,
): (workerCount: number, round: number) => MixingMatrix {
  const matrices = new Map<number, MixingMatrix>()
  const buildFixedMatrix = (workerCount: number) => {
    const matrix = mixingMatrix(chooseTopology(config, workerCount), workerCount)
    return findAlgorithm(config.algorithm)?.usesLazyMixingMatrix ? makeLazy(matrix) : matrix
  }
  const getFullMatrix = (workerCount: number, round: number) => {
    if (isTimeVarying(config.topology))
      return mixingMatrix(resolveTopology(config), workerCount, { seed: config.seed, round })
    const matrix = matrices.get(workerCount) ?? buildFixedMatrix(workerCount)
    matrices.set(workerCount, matrix)
    return matrix
  }
  if (config.participation === 1) return getFullMatrix
  return (workerCount, round) =>
    restrictToParticipants(
      getFullMatrix(workerCount, round),
      drawParticipants(config, workerCount, round),
    )
}

/**
 * The matrix of a round in which only these workers gossip. All others keep their vectors, and
 * weights between them and others go to the diagonal.
 */
function restrictToParticipants(
  matrix: MixingMatrix,
  partnerRanks: readonly number[],
): MixingMatrix {
  const takesPart = matrix.map((_, rank) => partnerRanks.includes(rank))
  return matrix.map((row, i) => {
    const weights = row.map((weight, j) => (i !== j && takesPart[i] && takesPart[j] ? weight : 0))
    weights[i] = 1 - weights.reduce((sum, weight) => sum + weight, 0)
    return weights
  })
}

/** Returns the lazy version of a mixing matrix: (I + W) / 2. */
const makeLazy = (matrix: MixingMatrix): MixingMatrix =>
  matrix.map((row, i) => row.map((weight, j) => (weight + (i === j ? 1 : 0)) / 2))
