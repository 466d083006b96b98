// @module-tag long

import { beforeAll, describe, expect, it } from 'vitest'
import {
  type Algorithm,
  type AlgorithmDefinition,
  algorithms,
  type Backend,
  type Compressor,
  chooseBackend,
  compressorSchema,
  createBlockCompressor,
  createCompressor,
  exactTopK,
  findAlgorithm,
  isTimeVarying,
  mixingMatrix,
  type OptimizerConfig,
  openBackend,
  type TopologyName,
  topologyNames,
} from '../../engine/index.ts'
import { computeRelativeL2Error } from '../../extras/measure/verify/case-result.ts'
import { runQuadratic } from './quadratic-run.ts'

// Settings with which two methods are the same, and invariants.

const WORKERS = 6
const DIMENSION = 10
const STEPS = 40
/** Tolerance for float32 sums in another order. */
const EQUAL = 2e-5
const DIFFERENT = 1e-3

const wave = (i: number, j: number, phase: number) =>
  Math.sin(12.9898 * (i + 1) + 78.233 * (j + 1) + phase)
const table = (value: (i: number, j: number) => number) =>
  Array.from({ length: WORKERS }, (_, i) =>
    Array.from({ length: DIMENSION }, (_, j) => value(i, j)),
  )
const problem = {
  curvature: table((i, j) => 1 + 0.6 * wave(i, j, 0)),
  minimizer: table((i, j) => 2 * wave(i, j, 1)),
}
const shared = {
  curvature: table((_, j) => 1 + 0.6 * wave(0, j, 0)),
  minimizer: table((_, j) => 2 * wave(0, j, 1)),
}
const initial = Array.from({ length: DIMENSION }, (_, j) => wave(9, j, 2))

const identity: Compressor = {
  compress: async (v) => ({ kind: 'dense', size: v.size, values: await v.read() }),
}
const nothing: Compressor = {
  compress: async (v) => ({
    kind: 'sparse',
    size: v.size,
    indices: new Uint32Array(0),
    values: new Float32Array(0),
  }),
}
const top3 = exactTopK(3)

interface Options {
  topology?: TopologyName
  /** Used in turn instead of the topology's matrix. */
  matrices?: number[][][]
  compressor?: Compressor
  resetCompressor?: Compressor
  learningRate?: (step: number) => number
  optimizer?: OptimizerConfig
  ownSteps?: number[]
  steps?: number
  problem?: typeof problem
  onStep?: (algorithms: Algorithm[], step: number) => Promise<void>
}

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/** Returns all models of all workers after every step, one after the other. */
async function run(
  id: string,
  hyperparameters: Record<string, unknown>,
  options: Options = {},
): Promise<number[]> {
  const definition = findAlgorithm(id)
  if (!definition) throw new Error(`no algorithm ${id}`)
  const trace: number[] = []
  await runQuadratic(
    {
      workers: WORKERS,
      dimension: DIMENSION,
      steps: options.steps ?? STEPS,
      problem: options.problem ?? problem,
      definition,
      hyperparameters: definition.hyperparameters.strict().parse(hyperparameters),
      compressor: options.compressor ?? identity,
      resetCompressor: options.resetCompressor ?? identity,
      matrices: options.matrices ?? [mixingMatrix(options.topology ?? 'complete', WORKERS)],
      learningRate: Array.from(
        { length: options.steps ?? STEPS },
        (_, step) => options.learningRate?.(step) ?? 0.05,
      ),
      weightDecay: 0.01,
      optimizer: options.optimizer,
      ownSteps: options.ownSteps,
      initial,
    },
    backend,
    async (step, workers) => {
      for (const { algorithm } of workers) trace.push(...(await algorithm.model.read()))
      await options.onStep?.(
        workers.map((worker) => worker.algorithm),
        step,
      )
    },
  )
  return trace
}

const decaying = (step: number) => 0.05 / (1 + step / 10)

async function expectEqual(a: Promise<number[]>, b: Promise<number[]>): Promise<void> {
  expect(computeRelativeL2Error(await a, await b)).toBeLessThan(EQUAL)
}

async function expectDifferent(a: Promise<number[]>, b: Promise<number[]>): Promise<void> {
  expect(computeRelativeL2Error(await a, await b)).toBeGreaterThan(DIFFERENT)
}

/** Returns the mean model after every step of a trace. */
function meanOf(trace: number[]): number[] {
  const perStep = WORKERS * DIMENSION
  return Array.from({ length: STEPS * DIMENSION }, (_, k) => {
    const [step, d] = [Math.floor(k / DIMENSION), k % DIMENSION]
    return (
      Array.from({ length: WORKERS }, (_, i) => trace[step * perStep + i * DIMENSION + d]).reduce(
        (a, b) => a + b,
      ) / WORKERS
    )
  })
}

describe('D-SUM', () => {
  it.each([0, 1])('with K = 1 and W = J is DMSGD (s = %i)', (s) =>
    expectEqual(
      run('d-sum', { beta: 0.9, s, localSteps: 1 }),
      run('dmsgd', { beta: 0.9, nesterov: s === 1 }),
    ),
  )

  it.each([0, 1])(
    'with K = I, W = J and mixed momentum is PR-SGD-Momentum (s = %i), and without is not',
    async (s) => {
      const option = s === 1 ? 'nesterov' : 'heavy-ball'
      const reference = run('pr-sgd-m', { beta: 0.9, option, localSteps: 4 })
      await expectEqual(run('d-sum', { beta: 0.9, s, localSteps: 4, mixMomentum: true }), reference)
      await expectDifferent(run('d-sum', { beta: 0.9, s, localSteps: 4 }), reference)
    },
  )

  it.each([0, 1])('with K = 1 on any W and mixed momentum is gossip momentum SGD (s = %i)', (s) =>
    expectEqual(
      run('d-sum', { beta: 0.9, s, localSteps: 1, mixMomentum: true }, { topology: 'ring' }),
      run(
        'gossip-msgd',
        { beta: 0.9, option: s === 1 ? 'nesterov' : 'heavy-ball' },
        { topology: 'ring' },
      ),
    ),
  )

  it('with beta = 0 and K = 1 is D-PSGD', () =>
    expectEqual(
      run('d-sum', { beta: 0, localSteps: 1 }, { topology: 'ring' }),
      run('d-psgd', {}, { topology: 'ring' }),
    ))

  it('with beta = 0 and W = J is FedAvg', () =>
    expectEqual(run('d-sum', { beta: 0, localSteps: 4 }), run('fedavg', { localSteps: 4 })))

  it('with s = 1 / (1 - beta) has no momentum: the learning rate is eta / (1 - beta)', () =>
    expectEqual(
      run(
        'd-sum',
        { beta: 0.5, s: 2, localSteps: 3 },
        { topology: 'ring', learningRate: () => 0.02 },
      ),
      run('d-sum', { beta: 0, localSteps: 3 }, { topology: 'ring', learningRate: () => 0.04 }),
    ))

  it('on one shard for all is serial SUM, whatever the topology', () =>
    expectEqual(
      run('d-sum', { beta: 0.9, s: 0.5, localSteps: 1 }, { topology: 'chain', problem: shared }),
      run('d-sum', { beta: 0.9, s: 0.5, localSteps: 1 }, { problem: shared }),
    ))
})

describe.each(['each-step', 'each-round'])(
  'GT-DSUM whose momentum changes %s',
  (momentumChanges) => {
    const gtDsum = (hyperparameters: Record<string, unknown>, options?: Options) =>
      run('gt-dsum', { momentumChanges, ...hyperparameters }, options)

    it.each([0, 1])('with K = 1 and W = J is DMSGD (s = %i)', (s) =>
      expectEqual(
        gtDsum({ beta: 0.9, s, localSteps: 1 }),
        run('dmsgd', { beta: 0.9, nesterov: s === 1 }),
      ),
    )

    it('with beta = 0 and K = 1 is gradient tracking', () =>
      expectEqual(
        gtDsum({ beta: 0, localSteps: 1 }, { topology: 'ring' }),
        run('gt-dsgd', {}, { topology: 'ring' }),
      ))

    it('with beta = 0 is K-GT', () =>
      expectEqual(
        gtDsum({ beta: 0, localSteps: 4 }, { topology: 'ring' }),
        run('k-gt', { localSteps: 4 }, { topology: 'ring' }),
      ))

    it('with beta = 0 and W = J is SCAFFOLD', () =>
      expectEqual(gtDsum({ beta: 0, localSteps: 4 }), run('scaffold', { localSteps: 4 })))

    it('with s = 1 / (1 - beta) has no momentum: the learning rate is eta / (1 - beta)', () =>
      expectEqual(
        gtDsum({ beta: 0.5, s: 2, localSteps: 3 }, { topology: 'ring', learningRate: () => 0.02 }),
        gtDsum({ beta: 0, localSteps: 3 }, { topology: 'ring', learningRate: () => 0.04 }),
      ))

    it('on one shard for all is the same on every graph', () =>
      expectEqual(
        gtDsum({ beta: 0.9, s: 1, localSteps: 4 }, { topology: 'ring', problem: shared }),
        gtDsum({ beta: 0.9, s: 1, localSteps: 4 }, { problem: shared }),
      ))

    it('has a mean model that D-SUM does not have: the tracker removes the bias of differing shards', () =>
      expectDifferent(
        gtDsum({ beta: 0.9, localSteps: 4 }, { topology: 'ring' }),
        run('d-sum', { beta: 0.9, localSteps: 4, mixMomentum: true }, { topology: 'ring' }),
      ))
  },
)

it('GT-DSUM whose momentum changes each step is D-SUM with mixed momentum on one shard for all', () =>
  expectEqual(
    run(
      'gt-dsum',
      { beta: 0.9, s: 1, localSteps: 4, momentumChanges: 'each-step' },
      { topology: 'ring', problem: shared },
    ),
    run(
      'd-sum',
      { beta: 0.9, s: 1, localSteps: 4, mixMomentum: true },
      { topology: 'ring', problem: shared },
    ),
  ))

describe('PR-SGD-Momentum', () => {
  it('with I = 1 is DMSGD', () =>
    expectEqual(run('pr-sgd-m', { beta: 0.9, localSteps: 1 }), run('dmsgd', { beta: 0.9 })))
  it('with beta = 0 is local SGD', () =>
    expectEqual(run('pr-sgd-m', { beta: 0, localSteps: 4 }), run('fedavg', { localSteps: 4 })))
  it('is gossip momentum SGD with I = 1 and W = J', () =>
    expectEqual(run('pr-sgd-m', { beta: 0.9, localSteps: 1 }), run('gossip-msgd', { beta: 0.9 })))
})

describe('GMC', () => {
  it('without compression is DMSGD, also with a decaying learning rate', () =>
    expectEqual(
      run('gmc', { beta: 0.9 }, { learningRate: decaying }),
      run('dmsgd', { beta: 0.9 }, { learningRate: decaying }),
    ))

  it('with beta = 0 is error-feedback SGD, as DGC and DEF-A then are', async () => {
    const reference = run('gmc', { beta: 0 }, { compressor: top3 })
    await expectEqual(run('dgc', { beta: 0, masking: false }, { compressor: top3 }), reference)
    await expectEqual(run('def-a', { beta: 0, lambda: 0 }, { compressor: top3 }), reference)
    await expectEqual(run('gmc-server-momentum', { beta: 0 }, { compressor: top3 }), reference)
  })

  it('+ with lambda = 0 is GMC', () =>
    expectEqual(
      run('gmc-plus', { beta: 0.9, lambda: 0 }, { compressor: top3 }),
      run('gmc', { beta: 0.9 }, { compressor: top3 }),
    ))

  it('with the learning rate in the residual is the same at a constant learning rate, and differs when it decays', async () => {
    await expectEqual(
      run('gmc-lr-residual', { beta: 0.9 }, { compressor: top3 }),
      run('gmc', { beta: 0.9 }, { compressor: top3 }),
    )
    const options = { compressor: top3, learningRate: decaying }
    await expectDifferent(
      run('gmc-lr-residual', { beta: 0.9 }, options),
      run('gmc', { beta: 0.9 }, options),
    )
  })

  it('with the momentum on the server is another algorithm under compression', () =>
    expectDifferent(
      run('gmc-server-momentum', { beta: 0.9 }, { compressor: top3 }),
      run('gmc', { beta: 0.9 }, { compressor: top3 }),
    ))
})

describe('DGC', () => {
  it('without compression is DMSGD without masking, and plain SGD with it', async () => {
    await expectEqual(run('dgc', { beta: 0.9, masking: false }), run('dmsgd', { beta: 0.9 }))
    await expectEqual(run('dgc', { beta: 0.9, masking: true }), run('dmsgd', { beta: 0 }))
  })

  it('without masking is DEF with lambda = 0 while the learning rate stays', () =>
    expectEqual(
      run('dgc', { beta: 0.9, masking: false }, { compressor: top3 }),
      run('def-a', { beta: 0.9, lambda: 0 }, { compressor: top3 }),
    ))
})

describe('DEF-A', () => {
  it('without compression is DMSGD', () =>
    expectEqual(run('def-a', { beta: 0.9, lambda: 0.3 }), run('dmsgd', { beta: 0.9 })))
})

describe('CSER', () => {
  it('with C2 = identity is DMSGD', () =>
    expectEqual(
      run('cser', { beta: 0.9 }, { resetCompressor: nothing }),
      run('dmsgd', { beta: 0.9, nesterov: true }),
    ))

  it('with C1 = identity and a reset every step is DMSGD', async () => {
    const trace = run(
      'cser',
      { beta: 0.9, resetInterval: 1 },
      { compressor: top3, resetCompressor: identity },
    )
    await expectEqual(trace, run('dmsgd', { beta: 0.9, nesterov: true }))
  })

  it('with C1 = identity and C2 = 0 is local momentum SGD, averaged every H steps', () =>
    expectEqual(
      run(
        'cser',
        { beta: 0.9, nesterov: false, resetInterval: 4 },
        { compressor: nothing, resetCompressor: identity },
      ),
      run('d-sum', { beta: 0.9, localSteps: 4 }),
    ))

  it('with nothing sent is local training', () =>
    expectEqual(
      run(
        'cser',
        { beta: 0.9, resetInterval: 4 },
        { compressor: nothing, resetCompressor: nothing },
      ),
      run('local', { beta: 0.9, nesterov: true }),
    ))

  it('on one curvature for all has the mean model of DMSGD under any compression', async () => {
    // The mean of the gradients is the gradient at the mean model if all curvatures are equal.
    const equal = { curvature: shared.curvature, minimizer: problem.minimizer }
    const mean = meanOf(
      await run(
        'cser',
        { beta: 0.9, resetInterval: 5 },
        {
          compressor: top3,
          resetCompressor: createBlockCompressor(4, (step) => step % DIMENSION),
          problem: equal,
        },
      ),
    )
    expect(
      computeRelativeL2Error(
        mean,
        meanOf(await run('dmsgd', { beta: 0.9, nesterov: true }, { problem: equal })),
      ),
    ).toBeLessThan(EQUAL)
  })
})

describe('EF21-SGDM', () => {
  it('without compression is DMSGD, also with a decaying learning rate', () =>
    expectEqual(
      run('ef21-sgdm', { beta: 0.9 }, { learningRate: decaying }),
      run('dmsgd', { beta: 0.9 }, { learningRate: decaying }),
    ))
})

describe('MoTEF', () => {
  it('without compression and with gamma = 1 is momentum tracking', () =>
    expectEqual(
      run('motef', { beta: 0.9, gamma: 1 }, { topology: 'ring' }),
      run('momentum-tracking', { beta: 0.9 }, { topology: 'ring' }),
    ))

  it('on one curvature for all has the mean model of DMSGD under any compression', async () => {
    const equal = { curvature: shared.curvature, minimizer: problem.minimizer }
    const mean = meanOf(
      await run(
        'motef',
        { beta: 0.9, gamma: 0.3 },
        { topology: 'chain', compressor: top3, problem: equal },
      ),
    )
    expect(
      computeRelativeL2Error(mean, meanOf(await run('dmsgd', { beta: 0.9 }, { problem: equal }))),
    ).toBeLessThan(EQUAL)
  })
})

describe('DiLoCo', () => {
  it('with outerLr = 1 and no outer momentum averages local momentum SGD', () =>
    expectEqual(
      run('diloco', { beta: 0.9, outerBeta: 0, outerLr: 1, localSteps: 4 }),
      run('d-sum', { beta: 0.9, localSteps: 4 }),
    ))

  it('with K = 1, no inner momentum and outerLr = 1 is DMSGD with Nesterov’s momentum', () =>
    expectEqual(
      run('diloco', { beta: 0, outerBeta: 0.9, outerLr: 1, localSteps: 1 }),
      run('dmsgd', { beta: 0.9, nesterov: true }),
    ))
})

describe('federated methods', () => {
  it('FedProx without a pull, and FedAvgM without momentum, are FedAvg', async () => {
    const fedAvg = run('fedavg', { localSteps: 4 })
    await expectEqual(run('fedprox', { proximalMu: 0, localSteps: 4 }), fedAvg)
    await expectEqual(run('fedavgm', { outerBeta: 0, serverLr: 1, localSteps: 4 }), fedAvg)
    await expectDifferent(run('fedprox', { proximalMu: 1, localSteps: 4 }), fedAvg)
  })

  it('FedAvgM with K = 1 is DMSGD', () =>
    expectEqual(run('fedavgm', { outerBeta: 0.9, localSteps: 1 }), run('dmsgd', { beta: 0.9 })))

  it.each(['fedadam', 'fedyogi'])('%s with mean squares that hardly change is FedAvgM', (id) => {
    // These stay at tau^2, so each step is divided by 2 tau. The momentum is a mean here, and a sum
    // there.
    const adaptive = { outerBeta: 0.5, serverLr: 4, tau: 1, squareBeta: 0.9999999, localSteps: 4 }
    return expectEqual(
      run(id, adaptive),
      run('fedavgm', { outerBeta: 0.5, serverLr: 1, localSteps: 4 }),
    )
  })
})

it('FedAdagrad divides the first step by the root of tau^2 and its own square', async () => {
  const [averaged, stepped] = await Promise.all(
    ['fedavg', 'fedadagrad'].map((id) => run(id, { localSteps: 4 }, { steps: 4 })),
  )
  const expected = initial.map((x, j) => {
    const d = averaged[averaged.length - DIMENSION + j] - x
    return x + (0.02 * d) / (Math.sqrt(1e-6 + d * d) + 1e-3)
  })
  expect(computeRelativeL2Error(stepped.slice(-DIMENSION), expected)).toBeLessThan(EQUAL)
})

describe('workers of different speed', () => {
  const ownSteps = [4, 4, 3, 2, 1, 1]

  it('FedNova is FedAvg if all take the same number of steps, and another method if not', async () => {
    await expectEqual(run('fednova', { localSteps: 4 }), run('fedavg', { localSteps: 4 }))
    await expectEqual(
      run('fednova', { localSteps: 4 }, { ownSteps: ownSteps.map(() => 2) }),
      run('fedavg', { localSteps: 4 }, { ownSteps: ownSteps.map(() => 2) }),
    )
    await expectDifferent(
      run('fednova', { localSteps: 4 }, { ownSteps }),
      run('fedavg', { localSteps: 4 }, { ownSteps }),
    )
  })

  it('lead FedAvg to the optimum of those who take more steps; FedNova, SCAFFOLD and FedDyn go to that of all', async () => {
    const steps = 800
    /** The minimum of the weighted mean of all losses, weight decay included. */
    const optimum = (weights: number[]) =>
      Array.from({ length: DIMENSION }, (_, d) => {
        const pull = problem.curvature.reduce(
          (sum, row, i) => sum + weights[i] * row[d] * problem.minimizer[i][d],
          0,
        )
        return (
          pull / problem.curvature.reduce((sum, row, i) => sum + weights[i] * (row[d] + 0.01), 0)
        )
      })
    const fair = optimum(ownSteps.map(() => 1))
    const biased = optimum(ownSteps)
    expect(computeRelativeL2Error(biased, fair)).toBeGreaterThan(0.2)
    const end = async (id: string, more = {}) =>
      (
        await run(id, { localSteps: 4, ...more }, { ownSteps, steps, learningRate: () => 0.02 })
      ).slice(-DIMENSION)
    expect(computeRelativeL2Error(await end('fedavg'), biased)).toBeLessThan(0.02)
    expect(computeRelativeL2Error(await end('fednova'), fair)).toBeLessThan(0.02)
    expect(computeRelativeL2Error(await end('scaffold'), fair)).toBeLessThan(0.02)
    expect(computeRelativeL2Error(await end('feddyn', { dynamicAlpha: 1 }), fair)).toBeLessThan(
      0.02,
    )
  })
})

describe('Adam as the optimizer', () => {
  const withOptimizer = (algorithms as readonly AlgorithmDefinition[]).map(
    (definition) => [definition.id, definition] as const,
  )
  const sgdAt = (learningRate: number, optimizer?: OptimizerConfig): Options => ({
    // RelaySGD needs a tree.
    topology: 'chain',
    learningRate: () => learningRate,
    optimizer,
  })

  it.each(withOptimizer.filter(([, { takesOptimizer }]) => takesOptimizer))(
    'is the plain SGD of %s if the mean squares do not matter, and another method if they do',
    async (id, { hyperparameters }) => {
      // So large an epsilon divides every step by the same number.
      const epsilon = 1e6
      const plain = run(id, 'beta' in hyperparameters.shape ? { beta: 0 } : {}, sgdAt(0.02))
      const adam = { id: 'adam', beta1: 0, beta2: 0.9 } as const
      await expectEqual(run(id, {}, sgdAt(0.02 * epsilon, { ...adam, epsilon })), plain)
      await expectDifferent(run(id, {}, sgdAt(0.02, { ...adam, epsilon: 1e-8 })), plain)
    },
  )

  it.each(withOptimizer.filter(([, { takesOptimizer }]) => !takesOptimizer))(
    'is not asked for by %s, so that the lab must refuse it',
    (id) =>
      expectEqual(
        run(id, {}, sgdAt(0.02, { id: 'adam', beta1: 0, beta2: 0.9, epsilon: 1e-8 })),
        run(id, {}, sgdAt(0.02)),
      ),
  )

  it('is another method than AdamW if weights decay', async () => {
    const settings = { beta1: 0.9, beta2: 0.99, epsilon: 1e-3 }
    const [adam, adamw] = (['adam', 'adamw'] as const).map((id) =>
      run('fedavg', {}, { optimizer: { id, ...settings } }),
    )
    await expectDifferent(adam, adamw)
  })
})

describe('SparseLoCo', () => {
  it('without compression is DiLoCo without outer momentum', () =>
    expectEqual(
      run('sparse-loco', { beta: 0.9, outerLr: 0.8, localSteps: 4 }),
      run('diloco', { beta: 0.9, outerBeta: 0, outerLr: 0.8, localSteps: 4 }),
    ))
})

describe('decentralized baselines', () => {
  it('quasi-global momentum with beta = 0 is D-PSGD', () =>
    expectEqual(
      run('qg-dsgdm', { beta: 0 }, { topology: 'ring' }),
      run('d-psgd', {}, { topology: 'ring' }),
    ))

  it('D-PSGD with beta = 0 momentum is D-PSGD', () =>
    expectEqual(
      run('d-psgd-m', { beta: 0 }, { topology: 'ring' }),
      run('d-psgd', {}, { topology: 'ring' }),
    ))

  it('GUT with mu = 0 is D-PSGD, also with a decaying learning rate', () =>
    expectEqual(
      run('gut', { mu: 0 }, { topology: 'ring', learningRate: decaying }),
      run('d-psgd', {}, { topology: 'ring', learningRate: decaying }),
    ))

  it('CHOCO-SGD without compression and gamma = 1 is D-PSGD', () =>
    expectEqual(
      run('choco-sgd', { gamma: 1 }, { topology: 'ring' }),
      run('d-psgd', {}, { topology: 'ring' }),
    ))

  it.each(topologyNames.filter(isTimeVarying))(
    'CHOCO-SGD without compression and gamma = 1 is D-PSGD on %s, too',
    async (topology) => {
      const matrices = Array.from({ length: STEPS }, (_, round) =>
        mixingMatrix(topology, WORKERS, { seed: 7, round }),
      )
      await expectEqual(
        run('choco-sgd', { gamma: 1 }, { matrices }),
        run('d-psgd', {}, { matrices }),
      )
      await expectDifferent(
        run('choco-sgd', { gamma: 1 }, { matrices }),
        run('choco-sgd', { gamma: 1 }, { matrices: matrices.slice(0, 1) }),
      )
    },
  )

  // With two matrices, even equal ones, the graph counts as changing, so each neighbor has a copy
  // of its own.
  it.each(['top-k', 'block', 'byte', 'sign'] as const)(
    'CHOCO-SGD with %s is the same with a copy for each neighbor as with one for all',
    (id) => {
      const W = mixingMatrix('ring', WORKERS)
      const compressor = createCompressor(
        compressorSchema.parse(id === 'top-k' || id === 'block' ? { id, ratio: 0.3 } : { id }),
        {
          size: DIMENSION,
          seed: 1,
          worker: 0,
        },
      )
      return expectEqual(
        run('choco-sgd', { gamma: 0.3 }, { compressor, matrices: [W, W] }),
        run('choco-sgd', { gamma: 0.3 }, { compressor, matrices: [W] }),
      )
    },
  )

  it('SlowMo with slowBeta = 0 and slowLr = 1 averages local momentum SGD', () =>
    expectEqual(
      run('slowmo', { beta: 0.9, slowBeta: 0, localSteps: 4 }),
      run('d-sum', { beta: 0.9, localSteps: 4 }),
    ))

  it('SlowMo with K = 1, no inner momentum and slowLr = 1 is DMSGD with slowBeta', () =>
    expectEqual(
      run('slowmo', { beta: 0, slowBeta: 0.9, localSteps: 1 }),
      run('dmsgd', { beta: 0.9 }),
    ))

  it.each(['gt-dsgd', 'momentum-tracking', 'k-gt', 'd2', 'oldsgd'])(
    '%s, with one curvature for all, has the mean model of momentum SGD on the mean gradient',
    async (id) => {
      const equal = { curvature: shared.curvature, minimizer: problem.minimizer }
      const hasMomentum = ['momentum-tracking', 'oldsgd'].includes(id)
      const beta = hasMomentum ? 0.9 : 0
      const mean = meanOf(
        await run(id, hasMomentum ? { beta } : {}, { topology: 'chain', problem: equal }),
      )
      expect(
        computeRelativeL2Error(mean, meanOf(await run('dmsgd', { beta }, { problem: equal }))),
      ).toBeLessThan(EQUAL)
    },
  )

  it('RelaySGD reaches the optimum on a chain where D-PSGD keeps a bias', async () => {
    const optimum = Array.from({ length: DIMENSION }, (_, d) => {
      const curvatures = problem.curvature.map((row) => row[d] + 0.01)
      return (
        problem.curvature.reduce((sum, row, i) => sum + row[d] * problem.minimizer[i][d], 0) /
        curvatures.reduce((a, b) => a + b)
      )
    })
    const distance = async (id: string) =>
      computeRelativeL2Error(
        meanOf(await run(id, {}, { topology: 'chain', learningRate: () => 0.3 })).slice(-DIMENSION),
        optimum,
      )
    expect(await distance('relay-sgd')).toBeLessThan(0.5 * (await distance('d-psgd')))
  })
})
