import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import {
  type AlgorithmDefinition,
  algorithms,
  type Backend,
  chooseBackend,
  choosePull,
  isTimeVarying,
  mixingMatrix,
  openBackend,
  topologyNames,
} from '../../engine/index.ts'
import { verifyTrajectory } from '../../extras/measure/verify/trajectory.ts'
import { nonDefaultHyperparameters, runRuleInFloat64 } from './float64.fixture.ts'

// Compares every method with its pseudocode, which runs in float64, and with the stored cases of
// `lab verify`.

const folder = path.join(import.meta.dirname, 'cases')
const graphs = topologyNames.filter(isTimeVarying) as Graph[]
/** What the notation of pseudocode can express. Somebody's own rule has no second implementation. */
const boxed = (algorithms as readonly AlgorithmDefinition[]).filter(
  ({ id, equations }) => !equations && id !== 'own-rule',
)
/** Their pseudocode is for fixed graphs. On others, a worker keeps a copy of each neighbor's model. */
const keepsCopies = ['choco-sgd']
/** These send earlier or more than their pseudocode, for reasons that their files give. */
const countsDiffer = ['oldsgd', 'gmc-server-momentum']
type Graph = keyof typeof WORKERS

/**
 * 6 is no power of two, so hops overlap; 5 is odd, so random matching leaves one worker out; 7 has
 * the most rounds in the Base-2 graph.
 */
const WORKERS = {
  'one-peer-exponential': 6,
  'random-matching': 5,
  'base-2': 7,
  complete: 5,
  ring: 6,
  exponential: 5,
}
const DIMENSION = 12
const STEPS = 50
const KEPT = 2
const CHECKPOINTS = [1, 2, 7, STEPS]

/** Returns numbers with two digits that are different everywhere. */
const table = (rows: number, from: number, to: number, salt: number) =>
  Array.from({ length: rows }, (_, i) =>
    Array.from({ length: DIMENSION }, (_, d) => {
      const share = ((i * 131 + d * 37 + salt * 71 + i * d * 17) % 101) / 100
      return Math.round(100 * (from + share * (to - from))) / 100
    }),
  )

async function caseOf(
  { id, hyperparameters: schema, compressorCount }: AlgorithmDefinition,
  topology: Graph,
  other = '',
) {
  const workers = WORKERS[topology]
  const algorithm = { id, ...schema.parse(nonDefaultHyperparameters[id]?.[other] ?? {}) }
  const problem = { curvature: table(workers, 0.5, 2, 1), minimizer: table(workers, -3, 3, 5) }
  const matrices = Array.from({ length: isTimeVarying(topology) ? STEPS : 1 }, (_, round) =>
    mixingMatrix(topology, workers, { seed: 42, round }),
  )
  const run = {
    steps: STEPS,
    pull: choosePull({ algorithm, topology }),
    learningRate: Array.from({ length: STEPS }, (_, step) => (step < STEPS / 2 ? 0.05 : 0.02)),
    weightDecay: 0.01,
    initial: table(1, -2, 2, 3)[0],
  }
  return {
    format: 'reference-case/1',
    id: [id, other, `${topology}${workers}`].filter(Boolean).join('-'),
    workers,
    dimension: DIMENSION,
    algorithm,
    ...run,
    problem: { kind: 'quadratic', ...problem },
    ...(compressorCount > 0 && { compressor: { id: 'top-k', k: KEPT } }),
    topology: { kind: topology, mixingPerStep: matrices },
    checkpoints: (await runRuleInFloat64(algorithm, { ...run, problem, matrices, kept: KEPT }))
      .filter(({ step }) => CHECKPOINTS.includes(step))
      .map(({ sentScalars, ...state }) => ({
        ...state,
        ...(!countsDiffer.includes(id) && { sentScalars }),
      })),
    tolerance: 1e-5,
  }
}

/** The graphs on which a method is tried. */
function graphsFor({ id, partners, timeVaryingTopologyNote }: AlgorithmDefinition): Graph[] {
  if (partners !== 'neighbors') return ['complete']
  return timeVaryingTopologyNote && !keepsCopies.includes(id) ? ['ring', ...graphs] : ['ring']
}

const cases = boxed.flatMap((definition) =>
  graphsFor(definition).flatMap((topology) =>
    Object.keys(nonDefaultHyperparameters[definition.id] ?? { '': {} }).map((other) => ({
      definition,
      topology,
      other,
    })),
  ),
)
describe('the repository’s own reference cases', () => {
  let backend: Backend
  beforeAll(async () => {
    backend = await openBackend(await chooseBackend('simd'))
  })

  it.each(
    cases.map(
      (each) => [`${each.definition.id} ${each.other}`.trim(), each.topology, each] as const,
    ),
  )('%s on %s follows its written update rule', async (_, topology, { definition, other }) => {
    const referenceCase = await caseOf(definition, topology, other)
    const before = backend.allocations()
    expect(await verifyTrajectory(referenceCase, backend)).toMatchObject({ status: 'passed' })
    expect(backend.allocations()).toBe(before)
  })

  // Adam, workers of different speed, and what pseudocode cannot say.
  it.each(readdirSync(folder))('%s holds', async (file) => {
    expect(
      await verifyTrajectory(JSON.parse(readFileSync(path.join(folder, file), 'utf8')), backend),
    ).toMatchObject({ status: 'passed' })
  })

  it.each(graphs)(
    'gradient tracking reaches the optimum on %s, and algorithms without it keep a bias',
    { tags: 'long' },
    async (topology) => {
      const steps = 2_000
      const workers = WORKERS[topology]
      const problem = { curvature: table(workers, 0.5, 2, 1), minimizer: table(workers, -3, 3, 2) }
      const optimum = problem.curvature[0].map((_, d) => {
        const pull = problem.curvature.reduce(
          (sum, row, i) => sum + row[d] * problem.minimizer[i][d],
          0,
        )
        return pull / problem.curvature.reduce((sum, row) => sum + row[d], 0)
      })
      const distance = async (algorithm: Parameters<typeof runRuleInFloat64>[0]) => {
        const run = {
          steps,
          problem,
          kept: KEPT,
          weightDecay: 0,
          initial: table(1, -2, 2, 3)[0],
          matrices: Array.from({ length: steps }, (_, round) =>
            mixingMatrix(topology, workers, { seed: 1, round }),
          ),
          learningRate: new Array<number>(steps).fill(0.02),
        }
        const x = (await runRuleInFloat64(algorithm, run)).at(-1)?.x ?? []
        return Math.max(...x.flatMap((row) => row.map((value, d) => Math.abs(value - optimum[d]))))
      }
      const tracking = [
        { id: 'gt-dsgd' },
        { id: 'gt-dsum', beta: 0.5, s: 0, localSteps: 2, momentumChanges: 'each-step' },
        { id: 'gt-dsum', beta: 0.5, s: 0, localSteps: 2, momentumChanges: 'each-round' },
        { id: 'momentum-tracking', beta: 0.5 },
        { id: 'k-gt', localSteps: 2 },
      ]
      for (const algorithm of tracking)
        expect(await distance(algorithm), algorithm.id).toBeLessThan(1e-6)
      expect(await distance({ id: 'd-psgd' })).toBeGreaterThan(1e-2)
    },
  )
})
