/*
 * The forms in which NumPy, pandas, networkx and decentralizepy write a graph. Settings have a
 * short form in one line, with semicolons: `0 1;1 2` for undirected edges, `0>1;1>0` for directed
 * ones, or the rows of a mixing matrix. Nothing is guessed in such a line, so stored graphs keep
 * their meaning.
 */

import { quoteValue } from '../base/errors.ts'
import { TextError } from '../text/text-bytes.ts'

/** As many as a run can have workers. */
const MAX_NODES = 128

const isNumber = (cell: string) => /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i.test(cell)
const isRank = (cell = '') => /^\d+$/.test(cell)

/** from, to, and a weight other than 1 */
export type Edge = number[]

export type WrittenGraph =
  | { rows: number[][] }
  | { edges: Edge[]; isDirected: boolean; ambiguity?: string }

interface Line {
  /** counted from 1 */
  number: number
  text: string
  cells: string[]
}

/** @throws TextError */
export function writtenGraphIn(whole: string): WrittenGraph {
  const isFile = whole.trim().includes('\n')
  const all = whole.split(isFile ? '\n' : ';').flatMap((line, i): Line[] => {
    // A dict of an edge's data can have a color such as '#f00'.
    const comment = line.indexOf('#', line.trim().startsWith('#') ? 0 : line.indexOf('}') + 1)
    const text = (comment < 0 ? line : line.slice(0, comment)).trim()
    return text === '' ? [] : [{ number: i + 1, text, cells: text.split(/[\s,;>]+/) }]
  })
  if (all.length === 0)
    throw new TextError(
      'it is empty; allowed: edges such as 0 1;1 2, or the rows of a mixing matrix',
    )
  const namedEdges = isFile && all.length > 1 ? readNamedColumns(all) : null
  const lines = namedEdges ?? (isFile && all.length > 1 ? withoutHeader(all) : all)
  const { neighbors, ambiguity } = isFile && !namedEdges ? readNeighbors(lines, whole) : {}
  const isMatrix =
    !namedEdges &&
    lines[0].cells.every(isNumber) &&
    lines.some(
      ({ cells }) =>
        cells.every(isNumber) && (cells.length > 3 || !isRank(cells[0]) || !isRank(cells[1])),
    )
  if (!neighbors && isMatrix) return { rows: rowsIn(lines) }
  const edges = neighbors || lines.map(edgeIn)
  const arrows = lines.filter(({ text }) => /^\d+ *>/.test(text)).length
  if (arrows % lines.length > 0)
    throw new TextError(`${arrows} of its ${lines.length} edges have a >; allowed: all or none`)
  const said = /^# *(un)?directed\s*$/im.exec(whole)
  const { oneWay, bothWays, isConnected } = directionsOf(edges)
  const seemsDirected = isFile && oneWay && isConnected && (bothWays || Boolean(neighbors))
  return { edges, isDirected: arrows > 0 || (said ? !said[1] : seemsDirected), ambiguity }
}

/**
 * networkx writes each undirected edge from the earlier of its nodes, so that its lists are never
 * connected in their directions.
 */
export function directionsOf(edges: readonly Edge[]) {
  const pairs = new Set(edges.map(([i, j]) => `${i} ${j}`))
  const haveBack = edges.flatMap(([i, j]) => (i === j ? [] : [pairs.has(`${j} ${i}`)]))
  const nodes = new Set(edges.flatMap((edge) => edge.slice(0, 2)))
  const reachesAll = (isBackwards: boolean) => {
    const reached = new Set([0])
    for (const i of reached)
      for (const j of nodes) if (pairs.has(isBackwards ? `${j} ${i}` : `${i} ${j}`)) reached.add(j)
    return reached.size === nodes.size
  }
  return {
    oneWay: haveBack.includes(false),
    bothWays: haveBack.includes(true),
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
  const findColumn = (...wanted: string[]) => names.findIndex((name) => wanted.includes(name))
  const source = findColumn('source', 'from')
  const target = findColumn('target', 'to')
  if (source < 0 || target < 0) return null
  const columns = [source, target, findColumn('weight')]
  return rows.map((row) => ({
    ...row,
    cells: columns.flatMap((column) => row.cells[column] ?? []),
  }))
}

/** The line `0 1 2` is an edge with the weight 2, or a node with two neighbors. */
function readNeighbors(
  lines: Line[],
  whole: string,
): { neighbors?: Edge[] | false; ambiguity?: string } {
  const declared = /^# *(edge|adjacency) list\s*$/im.exec(whole)?.[1].toLowerCase()
  if (declared === 'edge') return {}
  const ofMatrix = !declared && ofAdjacencyMatrix(lines)
  if (ofMatrix) return { neighbors: ofMatrix }
  const neighbors = ofAdjacencyList(lines)
  const isAmbiguous = neighbors && !declared && lines.every(({ cells }) => cells.length === 3)
  if (!isAmbiguous) return { neighbors }

  const hasZeroWeight = lines.some(({ cells }) => cells[2] === '0')
  const isSymmetric = !directionsOf(neighbors).oneWay
  // networkx writes the time into an adjacency list, but not into an edge list.
  const hasNetworkxHeader = /^# GMT/m.test(whole)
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
 * pandas writes the names of the columns, and by default an index. decentralizepy writes the number
 * of nodes.
 */
function withoutHeader(lines: Line[]): Line[] {
  const [{ cells: names, text }, ...rest] = lines
  if (names[0] === '') return rest.map((line) => ({ ...line, cells: line.cells.slice(1) }))
  if (isRank(text) && text !== '0' && rest.every(({ cells }) => cells.length === 2)) {
    const { size } = new Set(rest.flatMap(({ cells }) => cells))
    if (size !== Number(text))
      throw new TextError(
        `its first line says ${quoteValue(Number(text))} nodes, and its edges have ${size}`,
      )
    return rest
  }
  const countsColumns = names.length === rest.length && names.every((name, i) => name === String(i))
  const areWeights =
    names.length > 2 &&
    rest.every(
      ({ cells }) => cells.length === names.length && cells.every((cell) => Number(cell) <= 1),
    )
  return countsColumns && areWeights ? rest : lines
}

/**
 * Row i, column j is an edge from i to j, as in networkx. Weights above 1 tell a weighted one from
 * a mixing matrix.
 */
function ofAdjacencyMatrix(lines: Line[]): Edge[] | false {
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
  // A loop keeps a node without neighbors from vanishing.
  return rows.flatMap((row, i) =>
    row.some(Boolean)
      ? row.flatMap((w, j) => (w === 0 ? [] : [w === 1 ? [i, j] : [i, j, w]]))
      : [[i, i]],
  )
}

/** Each node has one line, which goes on with its neighbors. */
function ofAdjacencyList(lines: Line[]): Edge[] | false {
  const areNodes = ({ cells }: Line) =>
    new Set(cells).size === cells.length &&
    cells.every((cell) => isRank(cell) && Number(cell) < lines.length)
  const isList =
    lines.length <= MAX_NODES &&
    lines.every(areNodes) &&
    new Set(lines.map(({ cells }) => cells[0])).size === lines.length
  if (!isList || lines.every(({ cells }) => cells.length === 2)) return false
  return lines.flatMap(({ cells: [from, ...others] }) =>
    (others.length > 0 ? others : [from]).map((to) => [Number(from), Number(to)]),
  )
}

function edgeIn({ number, text, cells: [from, to, ...data] }: Line): Edge {
  const dict = /^\{[^{}]*\}$/.test(data.join(' '))
  // More numbers would be further edges whose line ends were lost.
  if (
    !isRank(from) ||
    !isRank(to) ||
    !(dict || (data.filter(isNumber).length < 2 && !text.includes('{')))
  )
    throw new TextError(
      `line ${number} is ${quoteValue(text)}; allowed: two nodes, numbered from 0, and the data of their edge; or a row of a matrix`,
    )
  const [i, j] = [Number(from), Number(to)]
  if (Math.max(i, j) >= MAX_NODES)
    throw new TextError(
      `line ${number} has the node ${Math.max(i, j)}; allowed: 0 to ${MAX_NODES - 1}`,
    )
  const weight = Number(
    dict ? /'weight': (?:np\.\w+\()?([-+\d.e]+)/.exec(text)?.[1] : data.find(isNumber),
  )
  return [i, j, ...(Number.isFinite(weight) && weight !== 1 ? [weight] : [])]
}

function rowsIn(lines: readonly Line[]): number[][] {
  const size = lines.length
  if (size > MAX_NODES) throw new TextError(`it has ${size} rows; allowed: at most ${MAX_NODES}`)
  return lines.map(({ cells }, i) => {
    if (cells.length !== size)
      throw new TextError(
        `row ${i} has ${cells.length} entries; allowed: ${size}, as many as there are rows`,
      )
    const wrong = cells.findIndex(
      (cell) => !(isNumber(cell) && Number(cell) >= 0 && Number(cell) <= 1),
    )
    if (wrong >= 0)
      throw new TextError(
        `row ${i} has ${quoteValue(cells[wrong])} in column ${wrong}; allowed: weights from 0 to 1`,
      )
    return cells.map(Number)
  })
}
