/*
 * Shows what the corrections of gradient tracking do to the gradients that they correct, in one
 * setting of `lab paper ump --scale night`:
 *
 *     npx tsx scripts/tools/corrections.mts --seeds 2     80 seconds for each seed
 *
 * g is a worker's mean gradient of a round, and c its correction in that round. Their squared
 * lengths are means over workers and rounds.
 */

import { createSimulation } from '../../src/cluster/simulation/simulation.ts'
import {
  type AlgorithmDefinition,
  chooseBackend,
  findAlgorithm,
  openBackend,
  parseRunConfig,
} from '../../src/engine/index.ts'
import { beginTable, readFlags } from '../support/harness.mts'
import { openDataset } from '../support/pytorch-task.mts'

const LOCAL_STEPS = 4
const STEPS = 800
/** Corrections begin at zero, and need some rounds to grow. */
const FIRST_COUNTED_STEP = 200
const data = {
  dataset: 'cifar10',
  trainImages: 50_000,
  testImages: 5_000,
  ownModelTests: 500,
  workers: 8,
  evaluateEvery: 0,
} as const
const training = {
  model: 'cnn-tiny',
  steps: STEPS,
  batchSize: 16,
  learningRate: 0.015,
  schedule: 'cosine',
} as const

const [{ seeds, alpha }] = readFlags({ seeds: 2, alpha: 0.1 })
const backend = await openBackend(await chooseBackend('simd'))
const printRow = beginTable('method', 'seed', '‖g‖²', '‖g + c‖²', 'averaged model, %')
for (const id of ['d-sum', 'gt-dsum', 'qg-dsum'] as const) {
  const squares = watch(findAlgorithm(id) as AlgorithmDefinition)
  for (let seed = 1; seed <= seeds; seed++) {
    let accuracy = Number.NaN
    const simulation = await createSimulation({
      run: 'corrections',
      config: parseRunConfig({
        ...data,
        ...training,
        alpha,
        seed,
        algorithm: { id, localSteps: LOCAL_STEPS },
      }),
      dataAccess: { openDataset },
      backend,
      onEvent(event) {
        if (event.type === 'evaluation') accuracy = event.averagedAccuracy ?? accuracy
      },
    })
    await simulation.run()
    simulation.dispose()
    const rounds = squares.splice(0)
    const mean = (key: 'plain' | 'corrected') =>
      (rounds.reduce((sum, round) => sum + round[key], 0) / rounds.length).toFixed(1)
    printRow(id, seed, mean('plain'), mean('corrected'), (100 * accuracy).toFixed(1))
  }
}

/**
 * Returns a list to which every worker of this algorithm adds its squared lengths after each round.
 */
function watch(definition: AlgorithmDefinition) {
  const squares: { plain: number; corrected: number }[] = []
  const square = (values: Float32Array) => values.reduce((sum, value) => sum + value * value, 0)
  const { create } = definition
  definition.create = (hyperparameters, parts) => {
    const algorithm = create(hyperparameters, parts)
    const [g, c] = [parts.memory.scratch(), parts.memory.scratch()]
    return {
      ...algorithm,
      async step(context) {
        if (context.step % LOCAL_STEPS === 0) {
          g.zero()
          algorithm.correction?.(c)
        }
        const gradient: typeof context.gradient = async (at) => {
          const own = await context.gradient(at)
          g.add(1 / LOCAL_STEPS, own)
          return own
        }
        await algorithm.step(Object.create(context, { gradient: { value: gradient } }))
        if (context.step >= FIRST_COUNTED_STEP && (context.step + 1) % LOCAL_STEPS === 0)
          squares.push({
            plain: square(await g.read()),
            corrected: square(await g.add(1, c).read()),
          })
      },
    }
  }
  return squares
}
