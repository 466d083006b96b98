import * as fc from 'fast-check'
import { EigenvalueDecomposition, Matrix } from 'ml-matrix'
import { describe, expect, it } from 'vitest'
import {
  buildGraph,
  buildUnionGraph,
  getTopologyPeriod,
  mixingMatrix,
  type TopologyName,
  topologyNames,
} from './graphs.ts'
import { gapPerRound, spectralGap } from './spectral-gap.ts'

const anyTopology = fc
  .record({
    topology: fc.constantFrom(...topologyNames),
    n: fc.integer({ min: 1, max: 64 }),
    seed: fc.nat(),
    round: fc.nat(1_000),
  })
  .filter(({ topology, n }) => topology !== 'torus' || n <= 4 || !isPrime(n))
const isPrime = (n: number) =>
  !Array.from({ length: n }, (_, d) => d).some((d) => d > 1 && d < n && n % d === 0)
const sum = (values: number[]) => values.reduce((a, b) => a + b, 0)

const mixed = (W: number[][], values: number[]) =>
  W.map((row) => sum(row.map((w, j) => w * values[j])))
/** distance of the values from their mean */
const disagreement = (values: number[]) =>
  Math.hypot(...values.map((v) => v - sum(values) / values.length))

describe('mixing matrices', () => {
  it('are doubly stochastic, non-negative and follow the graph', async () => {
    await fc.assert(
      fc.property(anyTopology, ({ topology, n, seed, round }) => {
        const W = mixingMatrix(topology, n, { seed, round })
        const graph = buildGraph(topology, n, { seed, round })
        const links = buildUnionGraph(topology, n)
        for (let i = 0; i < n; i++) {
          expect(sum(W[i])).toBeCloseTo(1, 12)
          expect(sum(W.map((row) => row[i]))).toBeCloseTo(1, 12)
          expect(Math.min(...W[i])).toBeGreaterThanOrEqual(0)
          const others = Array.from({ length: n }, (_, j) => j).filter((j) => j !== i)
          const linked = others.filter((j) => graph[j].includes(i))
          expect(others.filter((j) => W[i][j] > 0)).toEqual(linked)
          expect(linked.filter((j) => !links[j].includes(i))).toEqual([])
        }
      }),
    )
  })

  it('mix: every topology is connected, so the spectral gap is positive and at most 1', {
    tags: 'long',
  }, async () => {
    await fc.assert(
      fc.property(anyTopology, ({ topology, n }) => {
        const gap = gapPerRound(topology, n)
        expect(gap).toBeGreaterThan(0)
        expect(gap).toBeLessThanOrEqual(1 + 1e-9)
      }),
    )
  })

  it('the Kautz graph has at most three neighbors and a spectral gap of at least 1/2, for any number of workers', () => {
    for (const n of [...Array.from({ length: 40 }, (_, i) => i + 2), 127, 128]) {
      const centered = new Matrix(mixingMatrix('kautz', n)).sub(1 / n)
      const { realEigenvalues, imaginaryEigenvalues } = new EigenvalueDecomposition(centered)
      const gap =
        1 - Math.max(...realEigenvalues.map((real, i) => Math.hypot(real, imaginaryEigenvalues[i])))
      expect(gap, `${n} workers`).toBeGreaterThan(0.5 - 1e-9)
      expect(gapPerRound('kautz', n), `${n} workers`).toBeCloseTo(gap, 2)
      expect(Math.max(...buildGraph('kautz', n).map(({ length }) => length))).toBeLessThanOrEqual(3)
    }
  })

  it.each<[TopologyName, number, number]>([
    ['ring', 8, 0.195],
    ['ring', 16, 0.051],
    ['exponential', 8, 0.5],
    ['exponential', 16, 0.4],
    ['complete', 8, 1],
    ['chain', 8, 0.051],
  ])('%s of %i has spectral gap %f', (topology, n, gap) => {
    expect(spectralGap(mixingMatrix(topology, n))).toBeCloseTo(gap, 3)
  })

  it('one-peer exponential: hops of 1, 2, 4, ... in turn, from which 2^p workers have the exact mean after p rounds', () => {
    const sends = (n: number, round: number) =>
      buildGraph('one-peer-exponential', n, { seed: 5, round })[0]
    expect([0, 1, 2, 3].map((round) => sends(8, round))).toEqual([[1], [2], [4], [1]])
    // There are ceil(log2 n) hops, even if n is not a power of two.
    expect([0, 1, 2, 3].map((round) => sends(5, round))).toEqual([[1], [2], [4], [1]])
    expect([0, 1].map((round) => sends(2, round))).toEqual([[1], [1]])
    let values = [8, 0, 0, 0, 0, 0, 0, 0]
    for (let round = 4; round < 7; round++)
      values = mixed(mixingMatrix('one-peer-exponential', 8, { seed: 5, round }), values)
    expect(values).toEqual(new Array(8).fill(1))
  })

  it('random matching: other pairs every round and seed, and one worker alone where their number is odd', () => {
    const pairs = (n: number, seed: number, round: number) =>
      buildGraph('random-matching', n, { seed, round })
    // These pairs are written out, because all peers must draw the same ones.
    expect(pairs(6, 42, 0)).toEqual([[1], [0], [4], [5], [2], [3]])
    for (const [n, alone] of [
      [8, 0],
      [9, 1],
    ]) {
      const rounds = Array.from({ length: 200 }, (_, round) => pairs(n, 1, round))
      for (const graph of rounds) {
        expect(graph.filter((neighbors) => neighbors.length === 0)).toHaveLength(alone)
        graph.forEach(([j], i) => {
          if (j !== undefined) expect(graph[j]).toEqual([i])
        })
      }
      const met = new Set(rounds.flatMap((graph) => graph.map(([j], i) => `${i} ${j ?? 'alone'}`)))
      expect(met.size).toBe(n * (n - 1 + alone))
    }
    expect(pairs(8, 1, 0)).not.toEqual(pairs(8, 2, 0))
  })

  it('Base-2 graph: any number of workers has the exact mean after one sequence, with one partner at a time', () => {
    for (let n = 2; n <= 64; n++) {
      const length = getTopologyPeriod('base-2', n)
      expect(length).toBeLessThanOrEqual(2 * Math.log2(n) + 1)
      const rounds = Array.from({ length }, (_, round) =>
        mixingMatrix('base-2', n, { seed: 5, round }),
      )
      const entries = rounds.flat().map((row) => row.filter((weight) => weight > 0).length)
      expect(Math.max(...entries), `${n} workers`).toBe(2)
      const product = rounds.reduce((before, W) => new Matrix(W).mmul(before), Matrix.eye(n))
      expect(
        product
          .sub(1 / n)
          .abs()
          .max(),
        `${n} workers`,
      ).toBeLessThan(1e-12)
    }
    // These rounds are written out, because all peers must have the same ones: 5 workers are a
    // block of 4 and one more. Then it begins again.
    const partners = Array.from({ length: 6 }, (_, round) =>
      buildGraph('base-2', 5, { seed: 5, round })
        .map(([partner]) => partner ?? '-')
        .join(''),
    )
    expect(partners).toEqual(['1032-', '2301-', '4-320', '1032-', '2301-', '1032-'])
    expect(mixingMatrix('base-2', 5, { seed: 5, round: 2 })[4][0]).toBe(4 / 5)
  })

  it.each([5, 12])(
    'one-peer exponential of %i workers: disagreement shrinks by the mean gap per round',
    (n) => {
      let values = Array.from({ length: n }, (_, i) => Math.sin(i * i + 1))
      let before = 0
      for (let round = 0; round < 36; round++) {
        if (round === 12) before = disagreement(values)
        values = mixed(mixingMatrix('one-peer-exponential', n, { seed: 3, round }), values)
      }
      expect((disagreement(values) / before) ** (1 / 24)).toBeCloseTo(
        1 - gapPerRound('one-peer-exponential', n),
        3,
      )
    },
  )

  it.each([7, 8])(
    'random matching of %i workers: the squared disagreement shrinks by it on the mean',
    (n) => {
      const values = Array.from({ length: n }, (_, i) => Math.sin(i * i + 1))
      const factors = Array.from({ length: 10_000 }, (_, round) => {
        const after = mixed(mixingMatrix('random-matching', n, { seed: 3, round }), values)
        return (disagreement(after) / disagreement(values)) ** 2
      })
      expect(sum(factors) / factors.length).toBeCloseTo(
        (1 - gapPerRound('random-matching', n)) ** 2,
        2,
      )
    },
  )

  it('have no links for zero workers', () => {
    for (const topology of topologyNames) expect(buildUnionGraph(topology, 0), topology).toEqual([])
  })

  it('refuses a torus over a prime number of workers, with advice', () => {
    expect(() => mixingMatrix('torus', 7)).toThrow(/torus with 7 workers.*4, 6, 8, 9/)
  })

  it('gives the torus of 16 four neighbors each', () => {
    expect(buildGraph('torus', 16).map((neighbors) => neighbors.length)).toEqual(
      new Array(16).fill(4),
    )
  })
})
