/* Runs one of the lab's algorithms on the playground's bowls, over the real exchange. */

import type { PlanePoint } from '../../../app/api/charts.ts'
import { runQuadratic, type WorkerSketches } from '../../../cluster/index.ts'
import {
  type Algorithm,
  computeMean,
  computeUpdateDirection,
  createPlainVectorSpace,
  exactTopK,
  findAlgorithm,
  getAlgorithmWithCompression,
  mixingMatrix,
  parseRunConfig,
  takeObservedStep,
} from '../../../engine/index.ts'
import { optimum, type QuadraticProblem, quadraticDistance } from '../quadratic/problem.ts'
import { DIMENSION, presets, type Scene, type Side, STEPS } from './scenes.ts'

export const bowlsOf = ({ minima, skew }: Scene): QuadraticProblem => ({
  curvature: [
    [0.5, 1.5],
    [1.5, 0.7],
    [1.2, 0.5],
    [0.6, 1.3],
  ],
  minimizer: [0, 2, 4, 6].map((at) => [skew * minima[at], skew * minima[at + 1]]),
  start: [-7, 1.5],
})

export interface Played {
  title: string
  /** by step and rank, in the plane. Models are those before the step's round */
  steps: WorkerSketches[][]
  /** by rank: the start, then two points for each step, before and after its round */
  paths: PlanePoint[][]
  /**
   * how far the workers are from the optimum in the last quarter of the run, on average; null if
   * they have diverged
   */
  distance: number | null
}

const repeated = (point: number[]) => Array.from({ length: DIMENSION }, (_, k) => point[k % 2])

function inPlane(values: Float32Array): Float32Array {
  const point = new Float32Array(2)
  for (let k = 0; k < DIMENSION; k++) point[k % 2] += (2 * values[k]) / DIMENSION
  return point
}

const plain = parseRunConfig({})

export async function play(
  scene: Scene,
  { title, algorithm: { id, ...given } }: Side,
): Promise<Played> {
  const bowls = bowlsOf(scene)
  const { rate } = presets[scene.show]
  const kept = DIMENSION - scene.dropped
  const compressUpdates = kept < DIMENSION && findAlgorithm({ id })?.compressible !== undefined
  // The ratio sets the consensus step size of compressed gossip.
  const definition = getAlgorithmWithCompression({
    ...plain,
    algorithm: { id },
    compressUpdates,
    compressor: { id: 'top-k', ratio: kept / DIMENSION },
  })
  const steps: WorkerSketches[][] = Array.from({ length: STEPS }, () => [])
  const paths = bowls.minimizer.map((): PlanePoint[] => [[bowls.start[0], bowls.start[1]]])
  const watched = (algorithm: Algorithm): Algorithm => ({
    ...algorithm,
    async step(context) {
      const noted: Promise<[string, Float32Array]>[] = []
      await takeObservedStep(algorithm, context, (mark, vector) =>
        noted.push(vector.read().then((values) => [mark, inPlane(values)])),
      )
      const marks = Object.fromEntries(await Promise.all(noted)) as Parameters<
        typeof computeUpdateDirection
      >[0]
      const { beforeRounds: model, gradient, end } = marks
      steps[context.step][context.rank] = {
        rank: context.rank,
        model,
        gradient,
        direction: computeUpdateDirection(marks, rate),
      }
      paths[context.rank].push([model[0], model[1]], [end[0], end[1]])
    },
  })
  await runQuadratic(
    {
      workers: paths.length,
      dimension: DIMENSION,
      steps: STEPS,
      problem: {
        curvature: bowls.curvature.map(repeated),
        minimizer: bowls.minimizer.map(repeated),
      },
      definition: { ...definition, create: (...parts) => watched(definition.create(...parts)) },
      hyperparameters: definition.hyperparameters.strict().parse(given),
      compressor: exactTopK(kept),
      resetCompressor: exactTopK(kept),
      matrices: [mixingMatrix(scene.topology, paths.length)],
      exchange: { aggregation: 'server' },
      learningRate: steps.map(() => rate * (1 - scene.momentum)),
      weightDecay: 0,
      initial: repeated(bowls.start),
    },
    { vectors: createPlainVectorSpace },
    async () => {},
  )
  const best = optimum(bowls)
  const distance = computeMean(
    steps
      .slice(-STEPS / 4)
      .flatMap((all) => all.map(({ model }) => quadraticDistance(model, best))),
  )
  return { title, steps, paths, distance: distance < 50 ? distance : null }
}
