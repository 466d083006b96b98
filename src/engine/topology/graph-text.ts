/*
 * Parses a graph in the forms that NumPy, pandas, networkx and decentralizepy write: an edge list,
 * an adjacency list, an adjacency matrix or a mixing matrix. The form of a file is guessed from its
 * contents.
 *
 * Settings have a short form in one line, with semicolons: `0 1;1 2` for undirected edges,
 * `0>1;1>0` for directed ones, or the rows of a mixing matrix. Nothing is guessed in such a line,
 * so stored graphs keep their meaning.
 */

import { quoteValue } from '../base/errors.ts'
import { TextError } from '../text/text-bytes.ts'

/** The largest number of nodes, which is the largest number of workers in a run. */
const MAX_NODES = 128

const isNumber = (cell: string) => /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i.test(cell)
const isNodeNumber = (cell = '') => /^\d+$/.test(cell)

/** An edge as [from, to], or as [from, to, weight] if its weight is not 1. */
export type Edge = number[]

/**
 * The rows of a mixing matrix, or edges. `ambiguity` tells the user how a text with two possible
 * meanings was read.
 */
export type WrittenGraph =
  { rows: number[][] } | { edges: Edge[]; isDirected: boolean; ambiguity?: string }

interface Line {
  /** counted from 1 */
  number: number
  text: string
  cells: string[]
}

/** @throws TextError */
export function parseGraphText(source: string): WrittenGraph {
  // A text of several lines is a file, and a single line is the short form of the settings.
  const isFile = source.trim().includes('\n')
  const allLines = source.split(isFile ? '\n' : ';').flatMap((line, i): Line[] => {
    // A dict of an edge's data can have a color such as '#f00'.
    const commentStart = line.indexOf('#', line.trim().startsWith('#') ? 0 : line.indexOf('}') + 1)
    const text = (commentStart < 0 ? line : line.slice(0, commentStart)).trim()
    return text === '' ? [] : [{ number: i + 1, text, cells: text.split(/[\s,;>]+/) }]
  })
  if (allLines.length === 0)
    throw new TextError(
      'it is empty; allowed: edges such as 0 1;1 2, or the rows of a mixing matrix',
    )
  const namedEdges = isFile && allLines.length > 1 ? readNamedColumns(allLines) : null
  const lines = namedEdges ?? (isFile && allLines.length > 1 ? stripHeader(allLines) : allLines)
  const { neighbors, ambiguity } = isFile && !namedEdges ? readNeighbors(lines, source) : {}
  // An edge is two node numbers and at most a weight. Any other line of numbers is a row of a
  // matrix.
  const isMatrix =
    !namedEdges &&
    lines[0].cells.every(isNumber) &&
    lines.some(
      ({ cells }) =>
        cells.every(isNumber) &&
        (cells.length > 3 || !isNodeNumber(cells[0]) || !isNodeNumber(cells[1])),
    )
  if (!neighbors && isMatrix) return { rows: parseMatrixRows(lines) }
  const edges = neighbors || lines.map(parseEdge)
  const arrowCount = lines.filter(({ text }) => /^\d+ *>/.test(text)).length
  if (arrowCount > 0 && arrowCount < lines.length)
    throw new TextError(`${arrowCount} of its ${lines.length} edges have a >; allowed: all or none`)
  const directionComment = /^# *(un)?directed\s*$/im.exec(source)
  const { hasOneWayEdges, hasTwoWayEdges, isConnected } = analyzeDirections(edges)
  // Without arrows or a comment, a file counts as directed only if it is strongly connected
  // although some edges lack their reverse, and it lists other edges in both directions or lists
  // each node's neighbors.
  const seemsDirected =
    isFile && hasOneWayEdges && isConnected && (hasTwoWayEdges || Boolean(neighbors))
  const isDirected =
    arrowCount > 0 || (directionComment ? directionComment[1] === undefined : seemsDirected)
  return { edges, isDirected, ambiguity }
}

/**
 * Finds out whether some edges lack their reverse, whether some have it, and whether the graph is
 * strongly connected. networkx writes each undirected edge from the earlier of its nodes, so its
 * lists are never strongly connected.
 */
export function analyzeDirections(edges: readonly Edge[]) {
  const pairs = new Set(edges.map(([i, j]) => `${i} ${j}`))
  const hasReverse = edges.flatMap(([i, j]) => (i === j ? [] : [pairs.has(`${j} ${i}`)]))
  const nodes = new Set(edges.flatMap((edge) => edge.slice(0, 2)))
  const reachesAll = (isBackwards: boolean) => {
    const reached = new Set([0])
    for (const i of reached)
      for (const j of nodes) if (pairs.has(isBackwards ? `${j} ${i}` : `${i} ${j}`)) reached.add(j)
    return reached.size === nodes.size
  }
  return {
    hasOneWayEdges: hasReverse.includes(false),
    hasTwoWayEdges: hasReverse.includes(true),
    isConnected: reachesAll(false) && reachesAll(true),
  }
}

/**
 * Returns the lines of a table with named columns as source, target and weight; null for other
 * files.
 */
function readNamedColumns([header, ...rows]: Line[]): Line[] | null {
  const names = header.cells
    .map((name) => name.replaceAll(/\W/g, '').toLowerCase())
    .filter((name, column) => name !== '' || column === 0)
  const findColumn = (...titles: string[]) => names.findIndex((name) => titles.includes(name))
  const source = findColumn('source', 'from')
  const target = findColumn('target', 'to')
  if (source < 0 || target < 0) return null
  const columns = [source, target, findColumn('weight')]
  return rows.map((row) => ({
    ...row,
    cells: columns.flatMap((column) => row.cells[column] ?? []),
  }))
}

/**
 * Reads a file as an adjacency matrix or list, and returns its edges as `neighbors`. They are
 * absent or false if the file is neither. A line such as `0 1 2` is ambiguous: an edge with the
 * weight 2, or a node with two neighbors.
 */
function readNeighbors(
  lines: Line[],
  source: string,
): { neighbors?: Edge[] | false; ambiguity?: string } {
  const declaredForm = /^# *(edge|adjacency) list\s*$/im.exec(source)?.[1].toLowerCase()
  if (declaredForm === 'edge') return {}
  const matrixEdges = !declaredForm && parseAdjacencyMatrix(lines)
  if (matrixEdges) return { neighbors: matrixEdges }
  const neighbors = parseAdjacencyList(lines)
  const isAmbiguous = neighbors && !declaredForm && lines.every(({ cells }) => cells.length === 3)
  if (!isAmbiguous) return { neighbors }

  const hasZeroWeight = lines.some(({ cells }) => cells[2] === '0')
  const isSymmetric = !analyzeDirections(neighbors).hasOneWayEdges
  // networkx writes the time into an adjacency list, but not into an edge list.
  const hasNetworkxHeader = /^# GMT/m.test(source)
  if (hasZeroWeight || isSymmetric || hasNetworkxHeader)
    return {
      neighbors,
      ambiguity:
        'each line is read as a node and its two neighbors; for weighted edges, add a line "# edge list"',
    }
  return {
    ambiguity:
      'each line is read as an edge and its weight; for a node and its two neighbors, add a line "# adjacency list"',
  }
}

/**
 * Removes a header and an index. pandas writes the names of the columns, and by default an index.
 * decentralizepy writes the number of nodes.
 */
function stripHeader(lines: Line[]): Line[] {
  const [{ cells: names, text }, ...rest] = lines
  if (names[0] === '') return rest.map((line) => ({ ...line, cells: line.cells.slice(1) }))
  if (isNodeNumber(text) && text !== '0' && rest.every(({ cells }) => cells.length === 2)) {
    const { size } = new Set(rest.flatMap(({ cells }) => cells))
    if (size !== Number(text))
      throw new TextError(
        `its first line says ${quoteValue(Number(text))} nodes, and its edges have ${size}`,
      )
    return rest
  }
  const isHeaderOfColumnNumbers =
    names.length === rest.length && names.every((name, i) => name === String(i))
  const areOtherLinesWeights =
    names.length > 2 &&
    rest.every(
      ({ cells }) => cells.length === names.length && cells.every((cell) => Number(cell) <= 1),
    )
  return isHeaderOfColumnNumbers && areOtherLinesWeights ? rest : lines
}

/**
 * Returns the edges of an adjacency matrix, or false if the lines are none. Row i, column j is an
 * edge from i to j, as in networkx. Weights above 1 distinguish a weighted one from a mixing
 * matrix.
 */
function parseAdjacencyMatrix(lines: Line[]): Edge[] | false {
  const size = lines.length
  if (
    size < 3 ||
    size > MAX_NODES ||
    !lines.every(({ cells }) => cells.length === size && cells.every(isNumber))
  )
    return false
  const rows = lines.map(({ cells }) => cells.map(Number))
  const isWeighted =
    rows.flat().some((w) => w > 1) &&
    rows.every((row, i) => row[i] === 0 && row.every((w, j) => w >= 0 && w === rows[j][i]))
  if (!isWeighted && rows.flat().some((w) => w !== 0 && w !== 1)) return false
  // A self-loop keeps a node without neighbors from vanishing.
  return rows.flatMap((row, i) =>
    row.some(Boolean)
      ? row.flatMap((w, j) => (w === 0 ? [] : [w === 1 ? [i, j] : [i, j, w]]))
      : [[i, i]],
  )
}

/**
 * Returns the edges of an adjacency list, or false if the lines are none. Each line has a node,
 * followed by its neighbors.
 */
function parseAdjacencyList(lines: Line[]): Edge[] | false {
  const hasDistinctNodes = ({ cells }: Line) =>
    new Set(cells).size === cells.length &&
    cells.every((cell) => isNodeNumber(cell) && Number(cell) < lines.length)
  const isList =
    lines.length <= MAX_NODES &&
    lines.every(hasDistinctNodes) &&
    new Set(lines.map(({ cells }) => cells[0])).size === lines.length
  if (!isList || lines.every(({ cells }) => cells.length === 2)) return false
  return lines.flatMap(({ cells: [from, ...others] }) =>
    (others.length > 0 ? others : [from]).map((to) => [Number(from), Number(to)]),
  )
}

function parseEdge({ number, text, cells: [from, to, ...data] }: Line): Edge {
  const hasDict = /^\{[^{}]*\}$/.test(data.join(' '))
  // More numbers would be further edges whose line ends were lost.
  const hasPlainData = data.filter(isNumber).length < 2 && !text.includes('{')
  if (!isNodeNumber(from) || !isNodeNumber(to) || !(hasDict || hasPlainData))
    throw new TextError(
      `line ${number} is ${quoteValue(text)}; allowed: two nodes, numbered from 0, and the data of their edge; or a row of a matrix`,
    )
  const [i, j] = [Number(from), Number(to)]
  if (Math.max(i, j) >= MAX_NODES)
    throw new TextError(
      `line ${number} has the node ${Math.max(i, j)}; allowed: 0 to ${MAX_NODES - 1}`,
    )
  const weight = Number(
    hasDict ? /'weight': (?:np\.\w+\()?([-+\d.e]+)/.exec(text)?.[1] : data.find(isNumber),
  )
  return [i, j, ...(Number.isFinite(weight) && weight !== 1 ? [weight] : [])]
}

function parseMatrixRows(lines: readonly Line[]): number[][] {
  const size = lines.length
  if (size > MAX_NODES) throw new TextError(`it has ${size} rows; allowed: at most ${MAX_NODES}`)
  return lines.map(({ cells }, i) => {
    if (cells.length !== size)
      throw new TextError(
        `row ${i} has ${cells.length} entries; allowed: ${size}, as many as there are rows`,
      )
    const badColumn = cells.findIndex(
      (cell) => !(isNumber(cell) && Number(cell) >= 0 && Number(cell) <= 1),
    )
    if (badColumn >= 0)
      throw new TextError(
        `row ${i} has ${quoteValue(cells[badColumn])} in column ${badColumn}; allowed: weights from 0 to 1`,
      )
    return cells.map(Number)
  })
}
