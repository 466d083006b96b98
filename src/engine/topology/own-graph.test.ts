import * as fc from 'fast-check'
import { EigenvalueDecomposition, Matrix } from 'ml-matrix'
import { describe, expect, it } from 'vitest'
import { choosePull } from '../algorithms/pull.ts'
import { parseChoices } from '../settings/paths.ts'
import { listNoteTexts, resolveConfig, tryResolveConfig } from '../settings/resolve.ts'
import { getRunIdentity, toStoredConfig } from '../settings/stored.ts'
import { mixingMatrix, type OwnGraph } from './graphs.ts'
import { readGraph } from './own-graph.ts'
import { gapPerRound } from './spectral-gap.ts'

function read(text: string): OwnGraph {
  const graph = readGraph(text)
  if (typeof graph === 'string') throw new Error(graph)
  return graph
}

const barbell = '0 1;0 2;1 2;2 3;3 4;3 5;4 5'
/** Each worker hears only the one before it. */
const directed = '0.5,0,0.5;0.5,0.5,0;0,0.5,0.5'
const bipartite = (side: number) =>
  Array.from({ length: side * side }, (_, k) => `${k % side} ${side + Math.floor(k / side)}`).join(
    ';',
  )

describe('an edge list', () => {
  it.each([
    ['with empty dicts', '0 1 {}\n1 2 {}\n', false],
    [
      'without data, with comments and the line ends of Windows',
      '# a path {3}\r\n0 1\r\n\r\n1 2 # last\r\n',
      false,
    ],
    ['with commas', '0,1,{}\n1,2,{}', false],
    ['with other data', "0 1 {'color': '#f00', 'weight': 1}\n1 2 green", false],
    [
      'with weights in dicts',
      "0 1 {'weight': 7, 'color': 'green'}\n1 2 {'weight': np.float64(0.5)}",
      true,
    ],
    ['with weights in a column', '0 1 7\n1 2 0.5', true],
    ['after the number of nodes', '3\n0 1\n1 0\n1 2\n2 1\n', false],
    ['of pandas', ',source,target\n0,0,1\n1,1,2', false],
    ['of pandas without an index', 'source,target,weight\n0,1,2.5\n1,2,1.0', true],
    ['as an adjacency list', '#-c\n# GMT\n0 1\n1 2\n2\n', false],
    ['as an adjacency matrix', '0 1 0\n1 0 1\n0 1 0', false],
    ['as a weighted one', '0 4 0\n4 0 2\n0 2 0', true],
    ['as one of pandas', ',a,b,c\na,0.0,1.0,0.0\nb,1.0,0.0,1.0\nc,0.0,1.0,0.0', false],
    ['as one of pandas without an index', '0,1,2\n0,1,0\n1,0,1\n0,1,0', false],
    ['with an edge twice, and a loop', '0 1;1 0;1 1;2 1', false],
  ])('%s is the chain, bitwise', (_, text, hasUnusedWeights) => {
    expect(read(text)).toMatchObject({
      matrix: mixingMatrix('chain', 3),
      links: [[1], [0, 2], [1]],
    })
    expect(read(text).remarks.join().includes('weights of its edges')).toBe(hasUnusedWeights)
    expect(read(read(text).text)).toEqual(read(text))
  })

  it('with small whole weights is no adjacency list, unless it says so', () => {
    const text = '0 1 2\n1 2 3\n2 3 1\n3 0 2'
    expect(read(text).matrix).toEqual(mixingMatrix('ring', 4))
    expect(read(text).remarks[0]).toContain('# adjacency list')
    expect(read(`# adjacency list\n${text}`).links.flat()).toHaveLength(8)
  })

  it.each([
    'source,target,weight\n0,1,2\n1,2,3\n2,3,1\n3,0,2',
    ',weight,source,target\n0,1,0,1\n1,1,1,2\n2,1,2,3\n3,1,3,0',
    '0 1 3\n1 0 2\n2 1 3\n3 0 2',
  ])('%j is a ring', (text) => {
    expect(read(text).matrix).toEqual(mixingMatrix('ring', 4))
  })

  it('gets Metropolis weights, as its matrix has them when NumPy has written it', () => {
    const { matrix } = read(barbell)
    expect(matrix[2]).toEqual([1 / 4, 1 / 4, 1 / 4, 1 / 4, 0, 0])
    expect(matrix[0][1]).toBe(1 / 3)
    expect(1 - gapPerRound(read(barbell), 6)).toBeCloseTo(0.8904, 4)
    for (const separator of [',', ' ', ';'])
      expect(
        read(matrix.map((row) => row.map((w) => w.toExponential(18)).join(separator)).join('\n'))
          .matrix,
      ).toEqual(matrix)
  })

  it('of all links among 128 workers fits into the settings', () => {
    const edges = mixingMatrix('complete', 128).flatMap((row, i) =>
      row.slice(0, i).map((_, j) => `${j} ${i} {}`),
    )
    expect(read(edges.join('\n')).matrix).toEqual(mixingMatrix('complete', 128))
  })
})

it('a matrix may be directed, and its rows sum to 1 even if its digits do not', () => {
  expect(read(directed)).toMatchObject({ links: [[1], [2], [0]], isSymmetric: false })
  expect(gapPerRound(read(directed), 3)).toBeCloseTo(0.5, 9)
  expect(read('0.333333,0.333333,0.333333;'.repeat(3)).matrix[0]).toEqual([
    1 - 2 * 0.333333,
    0.333333,
    0.333333,
  ])
  expect(read(read('1.0').text).matrix).toEqual([[1]])
})

it.each(['0 1\n1 2\n2 0\n0 2', '0 1 2\n1 2\n2 0', '0 1 1\n0 0 1\n1 0 0', '0>1;0>2;1>2;2>0'])(
  '%j stays directed',
  (text) => {
    const { links, matrix, remarks } = read(text)
    expect([links, remarks]).toEqual([
      [[1, 2], [2], [0]],
      [expect.stringContaining('read as a directed graph')],
    ])
    for (const j of [0, 1, 2]) expect(matrix[0][j] + matrix[1][j] + matrix[2][j]).toBeCloseTo(1, 8)
    expect(read(read(text).text)).toEqual(read(text))
  },
)

it('edges that may be directed, and stored ones, count in both directions with a note', () => {
  for (const text of ['0 1\n1 2\n2 0', '0 1;1 2;2 0;0 2'])
    expect(read(text)).toMatchObject({
      isSymmetric: true,
      remarks: [expect.stringContaining('both directions')],
    })
  expect(read('# directed\n0 1\n1 2\n2 0').matrix).toEqual(read(directed).matrix)
})

it('weights with few digits are scaled', () => {
  expect(read('0.33,0.33,0.33\n'.repeat(3))).toMatchObject({
    isSymmetric: true,
    matrix: Array(3).fill(Array(3).fill(expect.closeTo(1 / 3, 9))),
  })
})

it('the spectral gap and the bound of the eigenvalues agree with a solver', async () => {
  const extra = fc.array(fc.tuple(fc.nat(7), fc.nat(7)), { maxLength: 3 })
  await fc.assert(
    fc.property(fc.integer({ min: 4, max: 8 }), extra, (side, more) => {
      const graph = read([bipartite(side), ...more.map((edge) => edge.join(' '))].join(';'))
      const values = new EigenvalueDecomposition(new Matrix(graph.matrix)).realEigenvalues.sort(
        (a, b) => a - b,
      )
      const [least, second] = [values[0], values[values.length - 2]]
      expect(1 - gapPerRound(graph, 2 * side)).toBeCloseTo(Math.max(-least, second), 11)
      expect(graph.eigenvalueFloor).toBe([-1 / 3, -0.7, -1].find((floor) => least >= floor - 1e-5))
    }),
  )
  expect(read('0 1;1 2;2 3;3 0').eigenvalueFloor, 'an even ring has exactly -1/3').toBe(-1 / 3)
})

it.each([
  ['# nothing\n', 'it is empty'],
  ['0 1\n2 3', 'no path leads from node 0 to node 2; allowed: a connected graph'],
  [
    '1 2\n2 3',
    'node 0 has no neighbor; allowed: a connected graph whose nodes are numbered from 0',
  ],
  ['0 1\na b {}', 'line 2 is "a b {}"; allowed: two nodes, numbered from 0'],
  ['(0, 0) (0, 1) {}', 'line 1 is "(0, 0) (0, 1) {}"'],
  ['0 1 {} 1 2 {}', 'line 1 is'],
  ['0 1 1 2 2 3', 'row 0 has 6 entries; allowed: 1'],
  ['0 1\n1 99999999999', 'line 2 has the node 99999999999; allowed: 0 to 127'],
  ['4\n0 1\n1 2', 'its first line says 4 nodes, and its edges have 3'],
  ['0>1;1>2', 'allowed: a strongly connected graph'],
  ['0>1;1 0', '1 of its 2 edges have a >'],
  ['0 1 0\n1 0 0\n0 0 0', 'node 2 has no neighbor'],
  ['0.5,0.5\n0.5,0.4', 'row 1 sums to 0.9; allowed: a doubly stochastic matrix'],
  ['0.5,0.5\n0.9,0.1', 'column 0 sums to 1.4'],
  ['0.5,0.5\n1.5,-0.5', 'row 1 has "1.5" in column 0; allowed: weights from 0 to 1'],
  ['0.5,0.5\nnan,0.5', 'row 1 has "nan" in column 0'],
  ['0.5,0.5,0\n0.5,0.5,0\n0,0,1', 'no path leads from node 0 to node 2'],
  ['0,0.5,0,0.5;0.5,0,0.5,0;0,0.5,0,0.5;0.5,0,0.5,0', 'go round in a cycle of 2'],
  ['0.5,0.5\n'.repeat(129), 'it has 129 rows; allowed: at most 128'],
  [`${`${1 / 99},`.repeat(99).slice(0, -1)}\n`.repeat(99), 'allowed: 100000. Write fewer digits'],
  ['0 1\n'.repeat(300_000), 'it has 1200000 characters; allowed: 1000000'],
])('wrong text %# is refused', (text, message) => {
  expect(readGraph(text)).toContain(message)
})

describe('in the settings', () => {
  const own = (graph: string, more: object = {}) => ({ topology: 'own-graph', graph, ...more })

  it('a graph is normalized, and implies the number of workers', () => {
    const { config, origins } = resolveConfig(own('0 1 {}\n1 2 {}\n'))
    expect(toStoredConfig(config)).toMatchObject({ graph: '0 1;1 2', workers: 3 })
    expect(origins.workers).toBe('implied')
    expect(getRunIdentity(resolveConfig({}).config)).not.toHaveProperty('graph')
  })

  it.each([
    [own(barbell, { workers: 4 }), 'workers: got 4; allowed: 6, one for each node of the graph'],
    [own(''), 'graph: got ""; allowed with own-graph: edges such as'],
    [own('0 1;2 3'), 'graph: got "0 1;2 3"; no path leads from node 0 to node 2'],
    [{ graph: barbell }, 'but it is for topology own-graph'],
    [own(directed, { algorithm: 'edm' }), 'a symmetric matrix. It needs'],
    [own(bipartite(3), { algorithm: 'gut' }), 'without eigenvalues below -1/3'],
    [own(barbell, { algorithm: 'relay-sgd' }), 'allowed with RelaySGD: an undirected tree'],
    [
      own(directed, { participation: 0.5 }),
      'participation: got 0.5; allowed: 1 with a mixing matrix that is not symmetric',
    ],
    [
      own(barbell, { robustAggregation: 'median' }),
      'topology: got "own-graph"; allowed with robust aggregation: ring',
    ],
  ])('%j is refused', (chosen, message) => {
    expect(() => resolveConfig(chosen)).toThrow(message)
  })

  it.each([
    own(barbell, { algorithm: 'gut' }),
    own(bipartite(8), { algorithm: 'd2' }),
    own('0 1;1 2;1 3;3 4', { algorithm: 'relay-sgd' }),
    own(directed, { algorithm: 'motef' }),
    own(barbell, { participation: 0.5 }),
  ])('%j is taken', (chosen) => {
    expect(tryResolveConfig(parseChoices(chosen))).toMatchObject({ issues: [], notes: [] })
  })

  it('what is not used, or may diverge, gets a note', () => {
    const notesOn = (chosen: object) => listNoteTexts(resolveConfig(chosen).notes).join()
    expect(notesOn(own('0 1 7;1 2'))).toContain('the weights of its edges are not used')
    expect(notesOn(own(bipartite(8)))).toContain('eigenvalues below -0.7')
    expect(notesOn(own(barbell, { algorithm: 'fedavg' }))).toContain(
      'has no effect: algorithm fedavg does not gossip',
    )
    expect(resolveConfig(own(barbell, { algorithm: 'fedavg' })).config).toMatchObject({
      topology: 'ring',
      graph: '',
      workers: 4,
    })
  })

  it('quasi-global momentum is weakened on graphs where it would oscillate', () => {
    const pulls = [barbell, bipartite(3), directed].map((graph) =>
      choosePull(resolveConfig(own(graph, { algorithm: 'qg-dsum' })).config),
    )
    expect(pulls).toEqual([1, 0.25, 0.15])
  })
})
