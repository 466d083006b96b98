/*
 * Reads the setting `graph`: an edge list as networkx writes it, or a mixing matrix as CSV. In a text of one line, semicolons separate the lines.
 *
 *     readGraph('0 1 {}\n1 2 {}\n')   // { text: '0 1;1 2', matrix: [[2/3, 1/3, 0], ...], ... }
 */

import { shown } from '../base/errors.ts'
import { remembering } from '../base/remembering.ts'
import { sum } from '../base/sums.ts'
import { TextError } from '../text/text-bytes.ts'
import { hasEigenvaluesAbove } from './eigenvalues.ts'
import { type Graph, type MixingMatrix, metropolisMatrix, type OwnGraph, withDiagonal } from './graphs.ts'

/** As many as a run can have workers. */
const MAX_NODES = 128
/** The settings travel between tabs in one message. This is enough for every edge list, and for 3,000 weights of 17 digits. */
const MAX_GRAPH_LENGTH = 100_000
/** NumPy writes 25 characters for each entry of a matrix. */
export const MAX_GRAPH_FILE_LENGTH = 1_000_000
/** Allows weights that were written with six digits. */
const TOLERANCE = 1e-5

const NUMBER = /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i
const isRank = (cell = '') => /^\d+$/.test(cell)

interface Line {
  /** counted from 1 */
  number: number
  text: string
  cells: string[]
}

/** Returns the graph, or what is wrong with the text. Each of a run's many checks asks for it, so it is remembered. */
export const readGraph = remembering((text): OwnGraph | string => {
  try {
    return parsed(text)
  } catch (error) {
    if (error instanceof TextError) return error.message
    throw error
  }
})

function parsed(whole: string): OwnGraph {
  if (whole.length > MAX_GRAPH_FILE_LENGTH) throw new TextError(`it has ${whole.length} characters; allowed: ${MAX_GRAPH_FILE_LENGTH}`)
  const lines = whole.split(whole.trim().includes('\n') ? '\n' : ';').flatMap((line, i): Line[] => {
    // A dict of an edge's data can have a color such as '#f00'.
    const comment = line.indexOf('#', line.trim().startsWith('#') ? 0 : line.indexOf('}') + 1)
    const text = (comment < 0 ? line : line.slice(0, comment)).trim()
    return text === '' ? [] : [{ number: i + 1, text, cells: text.split(/[\s,;]+/) }]
  })
  if (lines.length === 0) throw new TextError('it is empty; allowed: edges such as 0 1;1 2, or the rows of a mixing matrix')
  const isMatrix =
    lines[0].cells.every((cell) => NUMBER.test(cell)) &&
    lines.some(({ cells }) => cells.every((cell) => NUMBER.test(cell)) && (cells.length > 3 || !isRank(cells[0]) || !isRank(cells[1])))
  const { matrix, text, hasUnusedWeights } = isMatrix ? fromRows(lines) : fromEdges(lines)
  if (text.length > MAX_GRAPH_LENGTH)
    throw new TextError(`its numbers take ${text.length} characters; allowed: ${MAX_GRAPH_LENGTH}. Write fewer digits`)
  const links = matrix.map((_, from) => [...matrix.keys()].filter((to) => to !== from && matrix[to][from] !== 0))
  refuseWithoutConsensus(matrix, links)
  const isSymmetric = matrix.every((row, i) => row.every((w, j) => Math.abs(w - matrix[j][i]) <= 1e-6 * w))
  return {
    text,
    matrix,
    links,
    hasUnusedWeights,
    isSymmetric,
    eigenvalueFloor: eigenvalueFloors.find((floor) => hasEigenvaluesAbove(matrix, floor - TOLERANCE)) ?? -1,
  }
}

function fromEdges(lines: readonly Line[]) {
  const edges = lines.map(({ number, text, cells: [from, to, ...data] }) => {
    const dict = /^\{[^{}]*\}$/.test(data.join(' '))
    // More numbers would be further edges whose line ends were lost.
    if (!isRank(from) || !isRank(to) || !(dict || (data.filter((cell) => NUMBER.test(cell)).length < 2 && !text.includes('{'))))
      throw new TextError(
        `line ${number} is ${shown(text)}; allowed: two nodes, numbered from 0, and the data of their edge; or a row of a matrix that has no header`,
      )
    const [i, j] = [Number(from), Number(to)]
    if (Math.max(i, j) >= MAX_NODES) throw new TextError(`line ${number} has the node ${Math.max(i, j)}; allowed: 0 to ${MAX_NODES - 1}`)
    const weight = Number(dict ? /'weight': (?:np\.\w+\()?([-+\d.e]+)/.exec(text)?.[1] : data.find((cell) => NUMBER.test(cell)))
    return [i, j, ...(Number.isFinite(weight) && weight !== 1 ? [weight] : [])]
  })
  const neighbors = Array.from({ length: 1 + edges.reduce((most, [i, j]) => Math.max(most, i, j), 0) }, () => new Set<number>())
  for (const [i, j] of edges.filter(([i, j]) => i !== j)) {
    neighbors[i].add(j)
    neighbors[j].add(i)
  }
  const alone = neighbors.length > 1 ? neighbors.findIndex(({ size }) => size === 0) : -1
  if (alone >= 0) throw new TextError(`node ${alone} has no neighbor; allowed: a connected graph whose nodes are numbered from 0`)
  return {
    matrix: metropolisMatrix(neighbors.map((own) => [...own])),
    text: edges.map((edge) => edge.join(' ')).join(';'),
    hasUnusedWeights: edges.some(({ length }) => length > 2),
  }
}

function fromRows(lines: readonly Line[]) {
  const size = lines.length
  if (size > MAX_NODES) throw new TextError(`it has ${size} rows; allowed: at most ${MAX_NODES}`)
  const rows = lines.map(({ cells }, i) => {
    if (cells.length !== size) throw new TextError(`row ${i} has ${cells.length} entries; allowed: ${size}, as many as there are rows`)
    const wrong = cells.findIndex((cell) => !(NUMBER.test(cell) && Number(cell) >= 0 && Number(cell) <= 1))
    if (wrong >= 0) throw new TextError(`row ${i} has ${shown(cells[wrong])} in column ${wrong}; allowed: weights from 0 to 1`)
    return cells.map(Number)
  })
  const columns = rows.map((_, j) => rows.map((row) => row[j]))
  for (const [kind, all] of Object.entries({ row: rows, column: columns }))
    for (const [i, total] of all.map(sum).entries())
      if (Math.abs(total - 1) > TOLERANCE)
        throw new TextError(
          `${kind} ${i} sums to ${Number(total.toPrecision(7))}; allowed: a doubly stochastic matrix, whose rows and columns sum to 1`,
        )
  // The decimal point keeps a matrix of whole numbers from being read as edges.
  const text = rows.map((row) => row.map((w) => (w === 1 ? '1.0' : w)).join()).join(';')
  // Rows that sum to nearly 1 would scale the models in every round.
  return { matrix: withDiagonal(rows), text, hasUnusedWeights: false }
}

/** Gossip leads to consensus if all workers can be reached, and the lengths of the cycles have no common divisor. */
function refuseWithoutConsensus(matrix: MixingMatrix, links: Graph): void {
  const depths = new Map([[0, 0]])
  let period = matrix.some((row, i) => row[i] > TOLERANCE) ? 1 : 0
  for (const [from, depth] of depths)
    for (const to of links[from]) {
      if (!depths.has(to)) depths.set(to, depth + 1)
      period = gcd(period, depth + 1 - (depths.get(to) ?? 0))
    }
  // In a doubly stochastic matrix, whatever can be reached also leads back.
  const apart = links.findIndex((_, node) => !depths.has(node))
  if (apart >= 0) throw new TextError(`no path leads from node 0 to node ${apart}; allowed: a connected graph`)
  if (period > 1)
    throw new TextError(
      `its vectors go round in a cycle of ${period} and never agree; allowed: a weight above 0 on the diagonal of some row`,
    )
}

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b))

/** Quasi-global momentum and GUT are stable down to the first, GT-DSUM down to the second. */
const eigenvalueFloors = [-1 / 3, -0.7]

/** Stands in for a graph that is missing or wrong, as while it is typed. */
const noGraph: OwnGraph = { text: '', matrix: [], links: [], hasUnusedWeights: false, isSymmetric: true, eigenvalueFloor: 0 }

/** The topology of a run: its name, or the user's own graph. */
export function topologyOf<Name extends string>({
  topology,
  graph = '',
}: {
  topology: Name
  graph?: string
}): Exclude<Name, 'own-graph'> | OwnGraph {
  if (topology !== 'own-graph') return topology as Exclude<Name, 'own-graph'>
  const own = readGraph(graph)
  return typeof own === 'string' ? noGraph : own
}

/** Null if the run has a named topology. */
export function ownGraphOf(run: { topology: string; graph?: string }): OwnGraph | null {
  const topology = topologyOf(run)
  return typeof topology === 'string' ? null : topology
}
