/*
 * Predicts the time of a training step with a dry run: the real algorithm and exchange on a small
 * quadratic problem, with simulated clocks for computing and for the network.
 */

import {
  buildBaseModel,
  countLocalSteps,
  createPlainVectorSpace,
  createWorkerCompressors,
  findParticipation,
  getAlgorithmWithCompression,
  getSharedPart,
  hasSecureAggregation,
  isTimeVarying,
  type RunConfig,
  randomStream,
  stepsPerRound,
  withGroups,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { createMixingSchedule } from '../worker/partners.ts'

export interface DryRun {
  config: RunConfig
  /** Time that each worker takes for a gradient, by rank. */
  gradientSeconds: readonly number[]
  /** Returns the properties of the links from this rank. */
  linksFrom(rank: number): LinkModel
}

/** Returns the number of parameters that workers exchange, without frozen and personal ones. */
export const countSharedParameters = (config: RunConfig): number =>
  getSharedPart(withGroups(buildBaseModel(config), config)).size

/**
 * The length of a dry run, in periods after which the algorithm's communication repeats. The first
 * period is not timed, because no messages are in flight when it begins.
 */
const PERIODS = 4
/** The limits for the length of the quadratic problem's vectors. */
const MIN_DIMENSION = 500
const MAX_DIMENSION = 8_000
/**
 * Approximate number of elements in all vectors that are sent or computed with. It is kept small
 * because the device is busy with training.
 */
const ELEMENT_BUDGET = 4e6

/**
 * Predicts how many seconds a gradient step of the run takes. The dry run's vectors are shorter
 * than the model, and its links are slower in proportion.
 */
export async function predictStepSeconds({
  config,
  gradientSeconds,
  linksFrom,
}: DryRun): Promise<number> {
  const workerCount = gradientSeconds.length
  const parameterCount = countSharedParameters(config)
  // An algorithm with a `resetInterval` repeats its communication only after that many steps.
  const stepsPerPeriod = Math.max(
    stepsPerRound(config),
    Number(config.algorithm.resetInterval ?? 1),
  )
  const steps = PERIODS * stepsPerPeriod
  const dimension = Math.min(
    parameterCount,
    MAX_DIMENSION,
    Math.max(
      MIN_DIMENSION,
      Math.floor(ELEMENT_BUDGET / (workerCount * Math.max(workerCount, steps))),
    ),
  )
  const scaleSpeed = (bitsPerSecond?: number) =>
    bitsPerSecond && (bitsPerSecond * dimension) / parameterCount
  const compressorContext = { size: dimension, seed: config.seed, worker: 0 }
  const random = randomStream(config.seed, 'rehearsal')
  const getMixingMatrix = createMixingSchedule(config)
  const isGraphChanging = isTimeVarying(config.topology) || config.participation < 1
  const { id: _, ...hyperparameters } = config.algorithm
  const secondsAfterStep: number[] = []
  // This brings all code of the exchange, which the first page does not need otherwise.
  const { runQuadratic } = await import('../reference/quadratic-run.ts')
  await runQuadratic(
    {
      workers: workerCount,
      dimension,
      steps,
      problem: {
        curvature: Array.from({ length: workerCount }, () => new Array<number>(dimension).fill(1)),
        minimizer: Array.from({ length: workerCount }, () =>
          Array.from({ length: dimension }, () => random.uniform() - 0.5),
        ),
      },
      definition: getAlgorithmWithCompression(config),
      hyperparameters,
      ...createWorkerCompressors(config, compressorContext),
      matrices: Array.from({ length: isGraphChanging ? PERIODS : 1 }, (_, round) =>
        getMixingMatrix(workerCount, round),
      ),
      exchange: {
        aggregation: config.aggregation,
        float16: config.float16,
        secureAggregation: hasSecureAggregation(config),
      },
      time: {
        gradientSeconds,
        linksFrom(rank) {
          const link = linksFrom(rank)
          return {
            ...link,
            bitsPerSecond: scaleSpeed(link.bitsPerSecond),
            downBitsPerSecond: scaleSpeed(link.downBitsPerSecond),
          }
        },
      },
      ownSteps: gradientSeconds.map((_, rank) => countLocalSteps(config, rank)),
      participation: (rank, step) => findParticipation(config, { rank, size: workerCount }, step),
      learningRate: new Array<number>(steps).fill(0.01),
      weightDecay: 0,
      initial: new Array<number>(dimension).fill(0),
    },
    { vectors: createPlainVectorSpace },
    async (_, quadraticWorkers) => {
      secondsAfterStep.push(Math.max(...quadraticWorkers.map(({ clock }) => clock.seconds)))
    },
  )
  return (
    (secondsAfterStep[steps - 1] - secondsAfterStep[stepsPerPeriod - 1]) / (steps - stepsPerPeriod)
  )
}
