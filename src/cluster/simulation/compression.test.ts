import { beforeAll, describe, expect, it } from 'vitest'
import {
  type AlgorithmDefinition,
  algorithms,
  type Backend,
  chooseBackend,
  choosePull,
  createPlainVectorSpace,
  createWorkerCompressors,
  findAlgorithm,
  getAlgorithmWithCompression,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  randomStream,
} from '../../engine/index.ts'
import {
  batchNormSettings,
  createSmallRunConfig,
  trainAndCollect,
} from '../gpu/small-run.fixture.ts'
import { runQuadratic } from '../reference/quadratic-run.ts'
import { createMixingSchedule } from '../worker/partners.ts'
import { simulate } from './simulation.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const compressible = (algorithms as readonly AlgorithmDefinition[]).filter(
  ({ compressible }) => compressible,
)
const bothWays = { aggregation: 'server', compressDownlink: true } as const
const distance = (a: ArrayLike<number>, b: ArrayLike<number>) =>
  Math.sqrt(Array.from(a).reduce((sum, v, k) => sum + (v - b[k]) * (v - b[k]), 0))

describe('a compressor that keeps everything changes nothing', () => {
  const uneven = {
    algorithm: { id: 'fednova', localSteps: 2 },
    partition: 'dirichlet-uneven',
    participation: 0.5,
    speedRatio: 2,
  } as const
  it.each<RunConfigInput>([
    ...compressible.map(({ id, hyperparameters }) => ({
      algorithm: { id, ...('localSteps' in hyperparameters.shape && { localSteps: 2 }) },
    })),
    { algorithm: { id: 'd-sum', localSteps: 1, mixMomentum: true }, topology: 'base-2' },
    { algorithm: { id: 'scaffold', localSteps: 2 }, participation: 0.5 },
    uneven,
  ])('%j', async (input) => {
    const plain = { ...batchNormSettings, workers: 4, steps: 6, learningRate: 0.02, ...input }
    const gossips = findAlgorithm(createSmallRunConfig(plain).algorithm)?.partners === 'neighbors'
    const config = createSmallRunConfig({
      ...plain,
      compressUpdates: true,
      compressor: { id: 'identity' },
      ...(gossips ? { consensusStepSize: 1 } : bothWays),
    })
    const before = backend.allocations()
    // These models include their running statistics.
    expect(
      distance(
        (await trainAndCollect(config, backend)).model,
        (await trainAndCollect(createSmallRunConfig(plain), backend)).model,
      ),
    ).toBeLessThan(1e-4)
    expect(backend.allocations()).toBe(before)
  })
})

describe('on quadratics whose optima differ', () => {
  const [workers, dimension] = [4, 96]
  const random = randomStream(1, 'rehearsal')
  const table = (from: number, to: number) =>
    Array.from({ length: workers }, () =>
      Array.from({ length: dimension }, () => from + (to - from) * random.uniform()),
    )
  const problem = { curvature: table(0.5, 2), minimizer: table(-3, 3) }
  const zeros = new Array<number>(dimension).fill(0)

  async function solved(input: RunConfigInput, learningRate: number[]): Promise<Float32Array> {
    const config = parseRunConfig({ workers, ...input })
    const steps = learningRate.length
    let model: Float32Array = new Float32Array()
    const run = {
      ...{
        workers,
        dimension,
        steps,
        problem,
        learningRate,
        weightDecay: 0,
        initial: zeros,
        pull: choosePull(config),
      },
      ...createWorkerCompressors(config, { size: dimension, seed: 1, worker: 0 }),
      definition: getAlgorithmWithCompression(config),
      hyperparameters: config.algorithm,
      matrices: (config.topology === 'base-2' ? [0, 1] : [0]).map((round) =>
        createMixingSchedule(config)(workers, round),
      ),
      exchange: { aggregation: config.aggregation },
    }
    await runQuadratic(run, { vectors: createPlainVectorSpace }, async (step, all) => {
      if (step === steps) model = await all[1].algorithm.model.read()
    })
    return model
  }

  it('FedAvg with both directions compressed follows DoubleSqueeze in float64', async () => {
    const [rounds, rate, kept] = [5, 0.1, 12]
    const takeLargest = (residual: number[]) => {
      const least = residual.map(Math.abs).sort((a, b) => b - a)[kept - 1]
      return residual.map((value, d) =>
        Math.abs(value) >= least ? residual.splice(d, 1, 0)[0] : 0,
      )
    }
    let x = zeros
    const [ofServer, ...ofWorkers] = Array.from({ length: workers + 1 }, () => [...zeros])
    for (let round = 0; round < rounds; round++) {
      for (const [i, residual] of ofWorkers.entries()) {
        for (let d = 0; d < dimension; d++)
          residual[d] -= rate * problem.curvature[i][d] * (x[d] - problem.minimizer[i][d])
        for (const [d, value] of takeLargest(residual).entries()) ofServer[d] += value / workers
      }
      x = takeLargest(ofServer).map((value, d) => x[d] + value)
    }
    const input = {
      algorithm: { id: 'fedavg', localSteps: 1 },
      compressor: { id: 'top-k', ratio: kept / dimension },
      compressUpdates: true,
    } as const
    expect(
      distance(await solved({ ...input, ...bothWays }, new Array(rounds).fill(rate)), x),
    ).toBeLessThan(1e-5)
  })

  const signs = { compressor: { id: 'chunk-top-k', ratio: 0.25 }, valueBits: 1 } as const
  const sum = (term: (i: number) => number) =>
    problem.curvature.reduce((total, _, i) => total + term(i), 0)
  const optimum = zeros.map(
    (_, d) =>
      sum((i) => problem.curvature[i][d] * problem.minimizer[i][d]) /
      sum((i) => problem.curvature[i][d]),
  )
  const hasNoMomentum = ['fedavg', 'fedprox', 'fednova', 'scaffold', 'd-psgd']

  it.each<[string, RunConfigInput]>([
    ...['gmc', 'gmc-plus', 'gmc-lr-residual', 'gmc-server-momentum', 'def-a', 'ef21-sgdm'].map(
      (id): [string, RunConfigInput] => [id, bothWays],
    ),
    ...['fedavg', 'fedprox', 'fednova', 'scaffold', 'fedavgm', 'pr-sgd-m'].map(
      (id): [string, RunConfigInput] => [id, { compressUpdates: true, ...bothWays }],
    ),
    ...['d-psgd', 'd-sum', 'gt-dsum', 'qg-dsum', 'qgt-dsum', 'qg-gutm'].map(
      (id): [string, RunConfigInput] => [id, { compressUpdates: true }],
    ),
    ['qg-dsum', { compressUpdates: true, topology: 'base-2', compressor: { id: 'identity' } }],
  ])('%s comes near the optimum with signs, %j', { tags: 'long' }, async (id, input) => {
    const [steps, rate] = [800, hasNoMomentum.includes(id) ? 0.02 : 0.002]
    const falling = Array.from(
      { length: steps },
      (_, step) => rate * (1 - step / steps) * (1 - step / steps),
    )
    expect(
      distance(await solved({ algorithm: { id }, ...signs, ...input }, falling), optimum) /
        distance(zeros, optimum),
    ).toBeLessThan(0.05)
  })
})

it('D-Muon is GT-Muon on the complete graph, where the tracker is the mean gradient', async () => {
  const modelOf = async (input: RunConfigInput) =>
    (
      await trainAndCollect(
        createSmallRunConfig({
          ...batchNormSettings,
          workers: 4,
          steps: 6,
          learningRate: 0.02,
          freezeBatchNorm: 0.5,
          ...input,
        }),
        backend,
      )
    ).model
  const found = await modelOf({ algorithm: { id: 'd-muon' } })
  expect(
    distance(found, await modelOf({ algorithm: { id: 'gt-muon' }, topology: 'complete' })),
  ).toBeLessThan(1e-3)
  expect(
    distance(found, await modelOf({ algorithm: { id: 'gt-muon' }, topology: 'ring' })),
  ).toBeGreaterThan(1e-2)
})

it('the server answers with no more bytes than a worker sends', { tags: 'long' }, async () => {
  const sentBy = async (compressDownlink: boolean) => {
    const compression = {
      compressUpdates: true,
      compressor: { id: 'top-k', ratio: 0.05 },
      valueBits: 1,
      compressDownlink,
    } as const
    const config = createSmallRunConfig({
      workers: 8,
      steps: 8,
      algorithm: { id: 'diloco', localSteps: 2 },
      aggregation: 'server',
      ...compression,
    })
    const { summary } = await simulate({ run: 'bytes', config, backend })
    expect(summary.consensusDistance).toBe(0)
    const [server, worker] = summary.workers.map(({ sentBytes }) => sentBytes.payload)
    return server / 7 / worker
  }
  expect(await sentBy(true)).toBeCloseTo(1, 1)
  expect(await sentBy(false)).toBeGreaterThan(10)
})

it.each<[RunConfigInput, RegExp]>([
  [
    { algorithm: { id: 'oldsgd' }, compressUpdates: true },
    /^compressUpdates: got true, but .*fedavg.*; allowed: false/,
  ],
  [
    { compressUpdates: true, dropRate: 0.1 },
    /^compressUpdates: got true; allowed: false with dropRate/,
  ],
  [
    { algorithm: { id: 'fedavg' }, compressUpdates: true, privacy: { id: 'secure-aggregation' } },
    /^compressUpdates: .* secure aggregation/,
  ],
  [
    { algorithm: { id: 'fedavg' }, compressUpdates: true, clients: 100, ...bothWays },
    /^compressDownlink: .* clients/,
  ],
  [{ algorithm: { id: 'fedavg' }, ...bothWays }, /^compressDownlink: .* unless compressUpdates/],
  [
    { algorithm: { id: 'cser' }, ...bothWays },
    /^compressDownlink: got true, but algorithm cser .*; allowed: false/,
  ],
  [
    { algorithm: { id: 'gmc' }, compressDownlink: true },
    /^aggregation: got "all-gather"; allowed with a compressed downlink: server/,
  ],
  [
    { algorithm: { id: 'gmc' }, compressor: { id: 'sign' }, valueBits: 2 },
    /^valueBits: got 2, but compressor sign .*; allowed: 32/,
  ],
  [{ valueBits: 3 as 2 }, /^valueBits: got 3; .*32, 16, 8, 4, 2, 1/],
])('%j is refused', (input, message) => {
  expect(() => parseRunConfig(input)).toThrow(message)
})
