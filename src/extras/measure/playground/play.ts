/*
 * Runs one of the lab's algorithms, with the real message exchange, on the playground's problem:
 * four workers whose losses are quadratics ("bowls") in the plane. The scene is the playground's
 * settings.
 */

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
import {
  computeEuclideanDistance,
  computeOptimum,
  type QuadraticProblem,
} from '../quadratic/problem.ts'
import {
  type ComparedAlgorithm,
  PLAYGROUND_DIMENSION,
  PLAYGROUND_STEPS,
  playgroundPresets,
  type Scene,
} from './scenes.ts'

export const createBowlProblem = ({ minima, skew }: Scene): QuadraticProblem => ({
  curvature: [
    [0.5, 1.5],
    [1.5, 0.7],
    [1.2, 0.5],
    [0.6, 1.3],
  ],
  /** `minima` is a flat list with the x and y of each worker. */
  minimizer: [0, 2, 4, 6].map((offset) => [skew * minima[offset], skew * minima[offset + 1]]),
  start: [-7, 1.5],
})

export interface PlaygroundRun {
  title: string
  /**
   * Each worker's model, gradient and update direction in the plane, by step and rank. The models
   * are those before the step's communication round.
   */
  steps: WorkerSketches[][]
  /**
   * For each rank: the start, then two points for each step, before and after its communication
   * round.
   */
  paths: PlanePoint[][]
  /**
   * The workers' mean distance from the optimum in the last quarter of the run, or null if they
   * have diverged.
   */
  distance: number | null
}

/** Lifts a point of the plane to the model's dimension by repeating its two coordinates. */
const liftFromPlane = (point: number[]) =>
  Array.from({ length: PLAYGROUND_DIMENSION }, (_, k) => point[k % 2])

/** Projects a model vector to the plane by averaging the copies of each coordinate. */
function projectToPlane(values: Float32Array): Float32Array {
  const point = new Float32Array(2)
  for (let k = 0; k < PLAYGROUND_DIMENSION; k++)
    point[k % 2] += (2 * values[k]) / PLAYGROUND_DIMENSION
  return point
}

const defaultConfig = parseRunConfig({})
/** A run that ends at least this far from the optimum counts as diverged. */
const DIVERGED_DISTANCE = 50

export async function runPlaygroundAlgorithm(
  scene: Scene,
  { title, algorithm: { id, ...hyperparameters } }: ComparedAlgorithm,
): Promise<PlaygroundRun> {
  const bowls = createBowlProblem(scene)
  const { effectiveLearningRate } = playgroundPresets[scene.show]
  const keptEntryCount = PLAYGROUND_DIMENSION - scene.dropped
  const compressUpdates =
    keptEntryCount < PLAYGROUND_DIMENSION && findAlgorithm({ id })?.compressible !== undefined
  // The compressor's `ratio` is needed here, because it sets the consensus step size of compressed
  // gossip.
  const definition = getAlgorithmWithCompression({
    ...defaultConfig,
    algorithm: { id },
    compressUpdates,
    compressor: { id: 'top-k', ratio: keptEntryCount / PLAYGROUND_DIMENSION },
  })
  const steps: WorkerSketches[][] = Array.from({ length: PLAYGROUND_STEPS }, () => [])
  const paths = bowls.minimizer.map((): PlanePoint[] => [[bowls.start[0], bowls.start[1]]])
  // Wraps the algorithm so that each step records its model, gradient and update direction.
  const withRecording = (algorithm: Algorithm): Algorithm => ({
    ...algorithm,
    async step(context) {
      const pendingSnapshots: Promise<[string, Float32Array]>[] = []
      await takeObservedStep(algorithm, context, (label, vector) =>
        pendingSnapshots.push(vector.read().then((values) => [label, projectToPlane(values)])),
      )
      const snapshots = Object.fromEntries(await Promise.all(pendingSnapshots)) as Parameters<
        typeof computeUpdateDirection
      >[0]
      const { beforeRounds: model, gradient, end: modelAfterStep } = snapshots
      steps[context.step][context.rank] = {
        rank: context.rank,
        model,
        gradient,
        direction: computeUpdateDirection(snapshots, effectiveLearningRate),
      }
      paths[context.rank].push([model[0], model[1]], [modelAfterStep[0], modelAfterStep[1]])
    },
  })
  await runQuadratic(
    {
      workers: paths.length,
      dimension: PLAYGROUND_DIMENSION,
      steps: PLAYGROUND_STEPS,
      problem: {
        curvature: bowls.curvature.map(liftFromPlane),
        minimizer: bowls.minimizer.map(liftFromPlane),
      },
      definition: {
        ...definition,
        create: (...createArguments) => withRecording(definition.create(...createArguments)),
      },
      hyperparameters: definition.hyperparameters.strict().parse(hyperparameters),
      compressor: exactTopK(keptEntryCount),
      resetCompressor: exactTopK(keptEntryCount),
      matrices: [mixingMatrix(scene.topology, paths.length)],
      exchange: { aggregation: 'server' },
      learningRate: steps.map(() => effectiveLearningRate * (1 - scene.momentum)),
      weightDecay: 0,
      initial: liftFromPlane(bowls.start),
    },
    { vectors: createPlainVectorSpace },
    async () => {},
  )
  const optimumPoint = computeOptimum(bowls)
  const distance = computeMean(
    steps
      .slice(-PLAYGROUND_STEPS / 4)
      .flatMap((workers) =>
        workers.map(({ model }) => computeEuclideanDistance(model, optimumPoint)),
      ),
  )
  return { title, steps, paths, distance: distance < DIVERGED_DISTANCE ? distance : null }
}
