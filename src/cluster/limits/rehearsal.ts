import {
  buildBaseModel,
  compressorsOf,
  countLocalSteps,
  findParticipation,
  getAlgorithmWithCompression,
  hasSecureAggregation,
  isChanging,
  plainVectors,
  type RunConfig,
  randomStream,
  sharedPart,
  stepsPerRound,
  withGroups,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { runQuadratic } from '../reference/quadratic-run.ts'
import { createMixingSchedule } from '../worker/partners.ts'

export interface Rehearsal {
  config: RunConfig
  /** Time that each worker takes for a gradient, by rank. */
  gradientSeconds: readonly number[]
  /** Returns the properties of the links from this rank. */
  linksFrom(rank: number): LinkModel
}

/** Number of parameters that workers share. */
export const parametersOf = (config: RunConfig): number =>
  sharedPart(withGroups(buildBaseModel(config), config)).size

/** No messages are under way when the first round begins, so it does not count. */
const ROUNDS = 4
const ELEMENTS = { fewest: 500, most: 8_000 }
/**
 * Approximate number of elements in all vectors that are sent or computed with. It is kept small
 * because the device is busy with training.
 */
const WORK = 4e6

/**
 * Predicts how many seconds a gradient step of the run takes. It runs a few rounds of the algorithm
 * over the real exchange and codec, on simulated clocks. The vectors are shorter than the model,
 * and the links slower in proportion.
 */
export async function secondsPerStep({
  config,
  gradientSeconds,
  linksFrom,
}: Rehearsal): Promise<number> {
  const workers = gradientSeconds.length
  const parameters = parametersOf(config)
  const period = Math.max(stepsPerRound(config), Number(config.algorithm.resetInterval ?? 1))
  const steps = ROUNDS * period
  const dimension = Math.min(
    parameters,
    ELEMENTS.most,
    Math.max(ELEMENTS.fewest, Math.floor(WORK / (workers * Math.max(workers, steps)))),
  )
  const slower = (bitsPerSecond?: number) =>
    bitsPerSecond && (bitsPerSecond * dimension) / parameters
  const place = { size: dimension, seed: config.seed, worker: 0 }
  const random = randomStream(config.seed, 'rehearsal')
  const matrixAt = createMixingSchedule(config)
  const isGraphChanging = isChanging(config.topology) || config.participation < 1
  const { id: _, ...hyperparameters } = config.algorithm
  const times: number[] = []
  await runQuadratic(
    {
      workers,
      dimension,
      steps,
      problem: {
        curvature: Array.from({ length: workers }, () => new Array<number>(dimension).fill(1)),
        minimizer: Array.from({ length: workers }, () =>
          Array.from({ length: dimension }, () => random.uniform() - 0.5),
        ),
      },
      definition: getAlgorithmWithCompression(config),
      hyperparameters,
      ...compressorsOf(config, place),
      matrices: Array.from({ length: isGraphChanging ? ROUNDS : 1 }, (_, round) =>
        matrixAt(workers, round),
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
            bitsPerSecond: slower(link.bitsPerSecond),
            downBitsPerSecond: slower(link.downBitsPerSecond),
          }
        },
      },
      ownSteps: gradientSeconds.map((_, rank) => countLocalSteps(config, rank)),
      participation: (rank, step) => findParticipation(config, { rank, size: workers }, step),
      learningRate: new Array<number>(steps).fill(0.01),
      weightDecay: 0,
      initial: new Array<number>(dimension).fill(0),
    },
    { vectors: plainVectors },
    async (_, all) => {
      times.push(Math.max(...all.map(({ clock }) => clock.seconds)))
    },
  )
  return (times[steps - 1] - times[period - 1]) / (steps - period)
}
