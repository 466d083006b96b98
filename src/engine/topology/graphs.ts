/*
 * Topologies: the graphs over which workers gossip, such as rings, tori and random pairs, and their
 * mixing matrices.
 */

import { LabError } from '../base/errors.ts'
import { randomStream, shuffle } from '../base/random.ts'
import { countBase2Rounds, listBase2Pairs } from './base-2.ts'

/** The workers that each worker sends to. This is symmetric except in graphs with one-way links. */
export type Graph = number[][]

/**
 * A communication round of a run, counted from 0. It determines time-varying topologies, together
 * with the run's seed.
 */
export interface GossipRound {
  seed: number
  round: number
}

interface TopologyDefinition {
  /**
   * Returns the graph of n workers in a round. All peers must get the same one, so only whole
   * numbers are used.
   */
  graph(n: number, gossipRound: GossipRound): Graph
  /**
   * For time-varying topologies: the number of rounds after which they begin again. Infinity if
   * they are drawn at random.
   */
  period?(n: number): number
  /** whether a worker can send to another without receiving from it */
  hasOneWayLinks?: true
  /** Returns the mixing matrix without its diagonal, if it has other than Metropolis weights. */
  weights?(n: number, gossipRound: GossipRound): MixingMatrix
}

const topologyDefinitions = {
  ring: { graph: (n) => buildFromNeighbors(n, (i) => [i + 1, i - 1]) },
  complete: { graph: (n) => buildFromNeighbors(n, () => range(n)) },
  /** The number of workers must be rows x columns, with both at least 2. */
  torus: {
    graph(n) {
      const [rows, columns] = torusShape(n)
      return buildFromNeighbors(n, (i) => {
        const [r, c] = [Math.floor(i / columns), i % columns]
        const toRank = (row: number, column: number) =>
          ((row + rows) % rows) * columns + ((column + columns) % columns)
        return [toRank(r - 1, c), toRank(r + 1, c), toRank(r, c - 1), toRank(r, c + 1)]
      })
    },
  },
  /** i sends to i + 1, i + 2, i + 4, ... mod n. */
  exponential: {
    graph: (n) => buildFromNeighbors(n, (i) => listHopDistances(n).map((hop) => i + hop)),
    hasOneWayLinks: true,
  },
  chain: {
    graph: (n) => buildFromNeighbors(n, (i) => [i - 1, i + 1].filter((j) => j >= 0 && j < n)),
  },
  star: { graph: (n) => buildFromNeighbors(n, (i) => (i === 0 ? range(n) : [0])) },
  /**
   * In each round, i sends to one of its neighbors in the exponential graph, in turn (Assran et al.
   * 2019; Ying et al. 2021).
   */
  'one-peer-exponential': {
    graph: (n, { round }) =>
      buildFromNeighbors(n, (i) =>
        n === 1 ? [] : [i + listHopDistances(n)[round % listHopDistances(n).length]],
      ),
    period: (n) => listHopDistances(n).length,
    hasOneWayLinks: true,
  },
  /** Pairs are drawn anew for each round. Of an odd number of workers one is left over. */
  'random-matching': {
    graph(n, { seed, round }) {
      const order = shuffle(range(n), randomStream(seed, 'matching', round))
      // Positions 0 and 1 are a pair, 2 and 3 the next, and so on. With an odd number, the last one
      // stays alone.
      return buildFromNeighbors(n, (i) => [order[order.indexOf(i) ^ 1] ?? i])
    },
    period: () => Number.POSITIVE_INFINITY,
  },
  /** Pairs in a sequence after which all have the exact mean (Takezawa et al. 2023). */
  'base-2': {
    graph(n, { round }) {
      const graph: Graph = range(n).map(() => [])
      for (const [a, b] of listBase2Pairs(n, round)) {
        graph[a] = [b]
        graph[b] = [a]
      }
      return graph
    },
    period: countBase2Rounds,
    weights(n, { round }) {
      const W = createZeroMatrix(n)
      for (const [a, b, weight] of listBase2Pairs(n, round)) W[a][b] = W[b][a] = weight
      return W
    },
  },
  /**
   * The generalized Kautz graph of degree 3, an expander: i hears from -3i - 1, -3i - 2 and -3i - 3
   * mod n. Apart from 3, its eigenvalues are at most 1 in size, so with equal weights the spectral
   * gap is at least 1/2 for every n.
   */
  kautz: {
    graph: (n) =>
      buildFromNeighbors(n, (j) => range(n).filter((i) => listKautzInNeighbors(n, i).includes(j))),
    weights: (n) =>
      range(n).map((i) =>
        range(n).map((j) => (listKautzInNeighbors(n, i).includes(j) ? 1 / Math.min(n, 4) : 0)),
      ),
    hasOneWayLinks: true,
  },
} satisfies Record<string, TopologyDefinition>

export type TopologyName = keyof typeof topologyDefinitions
export const topologyNames = Object.keys(topologyDefinitions) as [TopologyName, ...TopologyName[]]
const topologies: Record<TopologyName, TopologyDefinition> = topologyDefinitions

/** A fixed graph that the user has brought: see own-graph.ts. */
export interface OwnGraph {
  /** the short form that settings have */
  text: string
  links: Graph
  matrix: MixingMatrix
  /** Notes on how its text was understood, where that may surprise the user. */
  remarks: string[]
  isSymmetric: boolean
  /** A lower bound on the matrix's eigenvalues: the highest of -1/3, -0.7 and -1 that holds. */
  eigenvalueFloor: number
}

export type Topology = TopologyName | OwnGraph

/** Whether workers have other neighbors in each round. */
export const isTimeVarying = (topology: Topology | 'own-graph'): boolean =>
  typeof topology === 'string' &&
  topology !== 'own-graph' &&
  topologies[topology].period !== undefined

/** Topologies in which every link goes both ways. */
export const twoWayTopologies = topologyNames.filter((name) => !topologies[name].hasOneWayLinks)

/**
 * Number of rounds after which the graph of n workers begins again: 1 if it never changes, Infinity
 * if it is drawn at random.
 */
export const getTopologyPeriod = (topology: Topology, n: number): number =>
  typeof topology === 'string' ? Math.max(1, topologies[topology].period?.(n) ?? 1) : 1

/**
 * Returns the graph of a topology with n workers in a round. Neighbors are ascending, without the
 * worker itself.
 * @throws LabError `topology` when the topology does not exist for n workers.
 */
export const buildGraph = (
  topology: Topology,
  n: number,
  gossipRound: GossipRound = { seed: 0, round: 0 },
): Graph =>
  typeof topology === 'string'
    ? topologies[topology].graph(n, gossipRound)
    : requireNodeCount(topology, n).links

function requireNodeCount(ownGraph: OwnGraph, n: number): OwnGraph {
  if (ownGraph.links.length === n) return ownGraph
  throw new LabError(
    'topology',
    `topology: got a graph of ${ownGraph.links.length} nodes with ${n} workers; it needs one worker for each node`,
  )
}

/** Returns the graph of all links that a topology uses in any round. */
export function buildUnionGraph(topology: Topology, n: number): Graph {
  const period = getTopologyPeriod(topology, n)
  if (period === Number.POSITIVE_INFINITY) return buildGraph('complete', n)
  const rounds = Array.from({ length: period }, (_, round) =>
    buildGraph(topology, n, { seed: 0, round }),
  )
  return buildFromNeighbors(n, (i) => rounds.flatMap((graph) => graph[i]))
}

/** Returns 1, 2, 4, ... below n. */
function listHopDistances(n: number): number[] {
  const distances: number[] = []
  for (let hop = 1; hop < n; hop *= 2) distances.push(hop)
  return distances
}

const listKautzInNeighbors = (n: number, i: number) =>
  [0, 1, 2].map((k) => n - 1 - ((3 * i + k) % n))

const range = (n: number) => Array.from({ length: n }, (_, i) => i)

function buildFromNeighbors(n: number, neighbors: (i: number) => number[]): Graph {
  return range(n).map((i) => {
    const wrapped = neighbors(i).map((j) => ((j % n) + n) % n)
    return [...new Set(wrapped)].filter((j) => j !== i).sort((a, b) => a - b)
  })
}

/**
 * Returns the factorization of n that is closest to a square, with at least two rows. Up to three
 * workers form a single row, which is a ring.
 */
function torusShape(n: number): [rows: number, columns: number] {
  for (let rows = Math.floor(Math.sqrt(n)); rows >= 2; rows--)
    if (n % rows === 0) return [rows, n / rows]
  if (n <= 3) return [1, n]
  throw new LabError(
    'topology',
    `topology: got torus with ${n} workers; a torus needs a number of workers that is a product of two numbers above 1 (4, 6, 8, 9, ...)`,
  )
}

/** W[i][j] is the weight of worker j's vector in worker i's mix. Rows and columns sum to 1. */
export type MixingMatrix = number[][]

/**
 * Returns the mixing matrix of a topology in a round.
 * @throws LabError `topology` when the topology does not exist for n workers.
 */
export function mixingMatrix(
  topology: Topology,
  n: number,
  gossipRound: GossipRound = { seed: 0, round: 0 },
): MixingMatrix {
  if (typeof topology !== 'string') return requireNodeCount(topology, n).matrix
  const { graph, weights } = topologies[topology]
  return weights ? withDiagonal(weights(n, gossipRound)) : metropolisMatrix(graph(n, gossipRound))
}

/**
 * Metropolis weights, 1 / (1 + max(deg_i, deg_j)), make the matrix doubly stochastic on every
 * undirected graph. If all workers have the same degree, they are equal for the worker and its
 * in-neighbors.
 */
export function metropolisMatrix(graph: Graph): MixingMatrix {
  const W = createZeroMatrix(graph.length)
  // If j sends to i, then row i has a weight for j.
  graph.forEach((targets, j) => {
    for (const i of targets) W[i][j] = 1 / (1 + Math.max(targets.length, graph[i].length))
  })
  return withDiagonal(W)
}

/** Sets the diagonal in place, so that each row sums to 1. */
export function withDiagonal(W: MixingMatrix): MixingMatrix {
  for (const [i, row] of W.entries())
    row[i] = 1 - row.reduce((sum, w, j) => (j === i ? sum : sum + w), 0)
  return W
}

const createZeroMatrix = (n: number) =>
  Array.from({ length: n }, () => new Array<number>(n).fill(0))
