// @module-tag long
/*
 * The algorithms whose momentum follows gossip: against the authors' form, and on the graphs where
 * that feedback could swing up.
 */

import { beforeAll, describe, expect, it } from 'vitest'
import {
  type AlgorithmConfig,
  type Backend,
  chooseBackend,
  choosePull,
  exactTopK,
  findAlgorithm,
  mixingMatrix,
  openBackend,
  parseRunConfig,
  randomStream,
  type TopologyName,
  topologyNames,
} from '../../engine/index.ts'
import { runQuadratic } from './quadratic-run.ts'

const WORKERS = 16
const ETA = 0.005
const ranks = Array.from({ length: WORKERS }, (_, i) => i)
const curvature = ranks.map((i) => 1 + 0.7 * Math.sin(13 * i))
const minimizer = ranks.map((i) => Math.sin(5 * i * i + 1))
const dot = (a: number[], b: number[]) => a.reduce((sum, value, i) => sum + value * b[i], 0)
const optimum = dot(curvature, minimizer) / curvature.reduce((sum, value) => sum + value)
const distanceOf = (models: number[]) => Math.max(...models.map((x) => Math.abs(x - optimum)))
const START = 3

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/** Returns the workers' models, of one parameter each, after some rounds. */
async function train(
  algorithm: AlgorithmConfig,
  rounds: number,
  topology: TopologyName = 'ring',
  dropRate = 0,
  eta = ETA,
): Promise<number[]> {
  const config = parseRunConfig({ algorithm, topology, dropRate, workers: WORKERS })
  const definition = findAlgorithm(algorithm) ?? expect.fail(algorithm.id)
  const steps = rounds * definition.stepsPerRound(config.algorithm)
  const random = randomStream(1, 'losses')
  const withLosses = (row: number[], i: number) => {
    const arrived = row.map((weight, j) => (i === j || random.uniform() < dropRate ? 0 : weight))
    return arrived.with(i, 1 - arrived.reduce((sum, weight) => sum + weight))
  }
  // Both exchanges of a step of DPA have the same graph.
  const exchanges = algorithm.id === 'dpa' ? 2 : 1
  const matrices = Array.from({ length: rounds }, (_, round) =>
    mixingMatrix(topology, WORKERS, { seed: 1, round }).map(withLosses),
  )
  const run = {
    workers: WORKERS,
    dimension: 1,
    steps,
    problem: {
      curvature: curvature.map((value) => [value]),
      minimizer: minimizer.map((value) => [value]),
    },
    definition,
    hyperparameters: config.algorithm,
    compressor: exactTopK(1),
    resetCompressor: exactTopK(1),
    matrices: matrices.flatMap((matrix) => new Array<number[][]>(exchanges).fill(matrix)),
    pull: choosePull(config),
    learningRate: new Array<number>(steps).fill(eta),
    weightDecay: 0,
    initial: [START],
  }
  let models: number[] = []
  await runQuadratic(run, backend, async (step, workers) => {
    if (step === steps)
      models = await Promise.all(
        workers.map(async (worker) => (await worker.algorithm.model.read())[0]),
      )
  })
  return models
}

it.each([0, 0.06])(
  'QG-GUTm with mu %f gives the mixed models of its authors’ form, in float64',
  async (mu) => {
    const [beta, steps] = [0.9, 30]
    const mix = (values: number[]) => mixingMatrix('ring', WORKERS).map((row) => dot(row, values))
    let workers = ranks.map(() => ({ x: START, m: 0, before: { x: START, p: 0, g: 0 } }))
    for (let step = 0; step < steps; step++) {
      const z = mix(workers.map(({ x }) => x))
      workers = workers.map(({ x, m, before }, i) => {
        const [g, p] = [curvature[i] * (z[i] - minimizer[i]), x - z[i]]
        const y = g + p / ETA + mu * ((before.x - z[i] - (1 - beta) * before.p) / ETA - before.g)
        return { x: x - ETA * (beta * m + y), m: beta * m + y, before: { x, p, g } }
      })
    }
    expect(await train({ id: 'qg-gutm', mu }, steps)).toEqual(
      mix(workers.map(({ x }) => x)).map((x) => expect.closeTo(x, 4)),
    )
  },
)

it('QG-GUTm refuses a momentum and a correction with which it diverges', () => {
  expect(() => parseRunConfig({ algorithm: { id: 'qg-gutm', mu: 0.9 } })).toThrow(
    'algorithm.mu: got 0.9; allowed: below 0.1 with a beta of 0.9',
  )
})

it('each of quasi-global momentum and damped tracking at least halves the bias of different shards', async () => {
  const [plain, quasiGlobal, tracked] = await Promise.all(
    ['d-sum', 'qg-dsum', 'qgt-dsum'].map(async (id) => distanceOf(await train({ id }, 300))),
  )
  expect(quasiGlobal).toBeLessThan(plain / 2)
  expect(tracked).toBeLessThan(quasiGlobal / 2)
})

// The shards' own optima are up to 1 away from the common one, and the start 3.
describe.each(['qg-gutm', 'qg-dsum', 'qgt-dsum', 'dpa', 'dpa-1g'])(
  '%s comes near the optimum',
  (id) => {
    // DPA's moving average slows it down, which its recipe makes up for.
    const eta = ETA * Math.max(1, findAlgorithm(id)?.recipe?.rateFactor ?? 1)

    it.each(topologyNames.filter((name) => name !== 'complete'))('on %s', async (topology) => {
      expect(distanceOf(await train({ id }, 250, topology, 0, eta))).toBeLessThan(0.4)
    })

    it.each([0.1, 0.5])(
      'if messages are lost with a chance of %f, nearer than D-SUM at the same rate',
      async (dropRate) => {
        const baseline = { id: 'd-sum', localSteps: id.endsWith('dsum') ? 4 : 1 }
        expect(distanceOf(await train({ id }, 250, 'ring', dropRate, eta))).toBeLessThan(
          distanceOf(await train(baseline, 250, 'ring', dropRate, eta)),
        )
      },
    )
  },
)
