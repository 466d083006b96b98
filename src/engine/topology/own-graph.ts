/*
 * Makes a mixing matrix of the setting `graph`, in any form of graph-text.ts, and checks that
 * gossip with it leads to consensus.
 *
 *     readGraph('0 1 {}\n1 2 {}\n')   // { text: '0 1;1 2', matrix: [[2/3, 1/3, 0], ...], ... }
 */

import { memoizeByText } from '../base/memoize.ts'
import { sum } from '../base/sums.ts'
import { TextError } from '../text/text-bytes.ts'
import { hasEigenvaluesAbove } from './eigenvalues.ts'
import { analyzeDirections, type Edge, parseGraphText } from './graph-text.ts'
import {
  type Graph,
  type MixingMatrix,
  metropolisMatrix,
  type OwnGraph,
  withDiagonal,
} from './graphs.ts'

/**
 * The settings travel between tabs in one message. This is enough for every edge list, and for
 * 3,000 weights of 17 digits.
 */
const MAX_GRAPH_LENGTH = 100_000
/** NumPy writes 25 characters for each entry of a matrix. */
export const MAX_GRAPH_FILE_LENGTH = 1_000_000
/**
 * How far the rows and columns of a matrix may be from summing to 1. Weights with six digits are
 * used as they are, and those with two are rescaled.
 */
const SUM_TOLERANCE = 1e-5
const RESCALABLE_SUM_TOLERANCE = 0.021
const MAX_SINKHORN_ITERATIONS = 10_000

/**
 * Returns the graph, or an error message. Validating a run asks for it many times, so it is
 * memoized.
 */
export const readGraph = memoizeByText((text): OwnGraph | string => {
  try {
    return parseOwnGraph(text)
  } catch (error) {
    if (error instanceof TextError) return error.message
    throw error
  }
})

function parseOwnGraph(source: string): OwnGraph {
  if (source.length > MAX_GRAPH_FILE_LENGTH)
    throw new TextError(`it has ${source.length} characters; allowed: ${MAX_GRAPH_FILE_LENGTH}`)
  const parsedText = parseGraphText(source)
  const { matrix, text, remarks } =
    'rows' in parsedText
      ? buildFromRows(parsedText.rows)
      : buildFromEdges(parsedText.edges, parsedText.isDirected, parsedText.ambiguity)
  if (text.length > MAX_GRAPH_LENGTH)
    throw new TextError(
      `its numbers take ${text.length} characters; allowed: ${MAX_GRAPH_LENGTH}. Write fewer digits`,
    )
  const links = matrix.map((_, from) =>
    [...matrix.keys()].filter((to) => to !== from && matrix[to][from] !== 0),
  )
  refuseWithoutConsensus(matrix, links)
  const isSymmetric = matrix.every((row, i) =>
    row.every((w, j) => Math.abs(w - matrix[j][i]) <= 1e-6 * w),
  )
  return {
    text,
    matrix,
    links,
    remarks: remarks.filter((remark) => remark !== false),
    isSymmetric,
    eigenvalueFloor:
      eigenvalueFloors.find((floor) => hasEigenvaluesAbove(matrix, floor - SUM_TOLERANCE)) ?? -1,
  }
}

/**
 * Returns the mixing matrix of a graph, its short text for the settings, and remarks for the user,
 * which are false where they do not apply. `ambiguity` is the parser's remark on a text that can be
 * read in two ways.
 */
function buildFromEdges(edges: Edge[], isDirected: boolean, ambiguity?: string) {
  const inNeighbors = Array.from(
    { length: 1 + edges.reduce((maxNode, [i, j]) => Math.max(maxNode, i, j), 0) },
    () => new Set<number>(),
  )
  for (const [i, j] of edges.filter(([i, j]) => i !== j)) {
    if (!isDirected) inNeighbors[i].add(j)
    inNeighbors[j].add(i)
  }
  const { hasOneWayEdges, hasTwoWayEdges, isConnected } = analyzeDirections(edges)
  if (isDirected && !isConnected)
    throw new TextError('some node cannot reach another; allowed: a strongly connected graph')
  const isolatedNode = inNeighbors.length > 1 ? inNeighbors.findIndex(({ size }) => size === 0) : -1
  if (isolatedNode >= 0)
    throw new TextError(
      `node ${isolatedNode} has no neighbor; allowed: a connected graph whose nodes are numbered from 0`,
    )
  return {
    matrix: isDirected
      ? makeDoublyStochastic(
          inNeighbors.map((nodeSenders, i) =>
            inNeighbors.map((_, j) => Number(i === j || nodeSenders.has(j))),
          ),
        )
      : metropolisMatrix(inNeighbors.map((nodeSenders) => [...nodeSenders])),
    text: edges
      .map(([from, ...rest]) => `${from}${isDirected ? '>' : ' '}${rest.join(' ')}`)
      .join(';'),
    remarks: [
      ambiguity !== undefined && ambiguity,
      isDirected &&
        'it is read as a directed graph; a line "# undirected" in its file changes that',
      !isDirected &&
        hasOneWayEdges &&
        (isConnected || hasTwoWayEdges) &&
        'its edges count in both directions; for a directed graph, write 0>1, or a line "# directed"',
      edges.some(({ length }) => length > 2) &&
        'the weights of its edges are not used. For weights of your own, give a mixing matrix',
    ],
  }
}

const columnSums = (rows: number[][]) => rows.map((_, j) => sum(rows.map((row) => row[j])))

function buildFromRows(rows: number[][]) {
  const sums = { row: rows.map(sum), column: columnSums(rows) }
  for (const [kind, totals] of Object.entries(sums))
    for (const [i, total] of totals.entries())
      if (Math.abs(total - 1) > RESCALABLE_SUM_TOLERANCE)
        throw new TextError(
          `${kind} ${i} sums to ${Number(total.toPrecision(7))}; allowed: a doubly stochastic matrix, whose rows and columns sum to 1, or an adjacency matrix`,
        )
  const needsRescaling = [...sums.row, ...sums.column].some(
    (total) => Math.abs(total - 1) > SUM_TOLERANCE,
  )
  return {
    // Rows that sum to nearly 1 would scale the models in every round.
    matrix: needsRescaling ? makeDoublyStochastic(rows) : withDiagonal(rows),
    // The decimal point keeps a matrix of whole numbers from being read as edges.
    text: rows.map((row) => row.map((w) => (w === 1 ? '1.0' : w)).join()).join(';'),
    remarks: [
      needsRescaling &&
        'its weights are rounded, and were scaled so that rows and columns sum to 1',
    ],
  }
}

/** Scales rows and columns in turn (Sinkhorn and Knopp 1967), which keeps the zeros. */
function makeDoublyStochastic(weights: number[][]): MixingMatrix {
  let rows = weights
  for (let iteration = 0; iteration < MAX_SINKHORN_ITERATIONS; iteration++) {
    const rowTotals = rows.map(sum)
    rows = rows.map((row, i) => row.map((w) => w / rowTotals[i]))
    const columnTotals = columnSums(rows)
    if (columnTotals.every((total) => Math.abs(total - 1) < 1e-9)) return withDiagonal(rows)
    rows = rows.map((row) => row.map((w, j) => w / columnTotals[j]))
  }
  throw new TextError(
    'no weights were found under which its rows and columns sum to 1; allowed: a mixing matrix that has them',
  )
}

/**
 * Refuses a matrix with which gossip does not lead to consensus. Its graph must be connected and
 * aperiodic: the lengths of its cycles have no common divisor.
 */
function refuseWithoutConsensus(matrix: MixingMatrix, links: Graph): void {
  // A breadth-first search from node 0. The period is the greatest common divisor of depth(from) +
  // 1 - depth(to) over all edges, and 1 if a node keeps some of its own vector.
  const depths = new Map([[0, 0]])
  let period = matrix.some((row, i) => row[i] > SUM_TOLERANCE) ? 1 : 0
  for (const [from, depth] of depths)
    for (const to of links[from]) {
      if (!depths.has(to)) depths.set(to, depth + 1)
      period = gcd(period, depth + 1 - (depths.get(to) ?? 0))
    }
  // In a doubly stochastic matrix, whatever can be reached also leads back.
  const unreachableNode = links.findIndex((_, node) => !depths.has(node))
  if (unreachableNode >= 0)
    throw new TextError(
      `no path leads from node 0 to node ${unreachableNode}; allowed: a connected graph`,
    )
  if (period > 1)
    throw new TextError(
      `its vectors go round in a cycle of ${period} and never agree; allowed: a weight above 0 on the diagonal of some row`,
    )
}

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b))

/**
 * The lower bounds on eigenvalues that algorithms need. Quasi-global momentum and global update
 * tracking are stable down to -1/3, and GT-DSUM down to -0.7.
 */
const eigenvalueFloors = [-1 / 3, -0.7]

/** A placeholder for a graph that is missing or invalid, for example while it is being typed. */
const noGraph: OwnGraph = {
  text: '',
  matrix: [],
  links: [],
  remarks: [],
  isSymmetric: true,
  eigenvalueFloor: 0,
}

/** The topology of a run: its name, or the user's own graph. */
export function resolveTopology<Name extends string>({
  topology,
  graph = '',
}: {
  topology: Name
  graph?: string
}): Exclude<Name, 'own-graph'> | OwnGraph {
  if (topology !== 'own-graph') return topology as Exclude<Name, 'own-graph'>
  const parsedGraph = readGraph(graph)
  return typeof parsedGraph === 'string' ? noGraph : parsedGraph
}

/** Returns the user's own graph, or null if the run has a named topology. */
export function findOwnGraph(run: { topology: string; graph?: string }): OwnGraph | null {
  const topology = resolveTopology(run)
  return typeof topology === 'string' ? null : topology
}
