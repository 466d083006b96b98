import { findPartnerKind, stepsPerRound } from '../algorithms/index.ts'
import { randomStream, shuffle } from '../base/random.ts'
import { drawParticipants, type ParticipationSettings } from '../protection/sampling.ts'
import type { RunConfig } from '../settings/fields/index.ts'

/** Who takes part in a round, as one worker sees it. */
export interface Participation {
  share: number
  /** whether this worker does */
  own: boolean
  ranks: number[]
}

/**
 * Says who takes part in the round that contains this step; undefined if everybody does. In gossip,
 * only the mixing matrix leaves some out.
 */
export function findParticipation(
  config: ParticipationSettings,
  { rank, size }: { rank: number; size: number },
  step: number,
): Participation | undefined {
  if (config.participation === 1 || findPartnerKind(config) !== 'everybody') return undefined
  const ranks = drawParticipants(config, size, Math.floor(step / stepsPerRound(config)))
  return { share: ranks.length / size, own: ranks.includes(rank), ranks }
}

/**
 * The number of local steps that a worker takes in each round, in the time in which the fastest one
 * takes all of them. It takes the first ones of a round, and is idle during the others. From the
 * fastest worker to the slowest, the time for a step rises evenly; who is how fast is drawn from
 * the seed.
 * @param worker its number, which stays the same when others leave
 */
export function countLocalSteps(
  {
    speedRatio,
    workers,
    seed,
    algorithm,
  }: Pick<RunConfig, 'speedRatio' | 'workers' | 'seed' | 'algorithm'>,
  worker: number,
): number {
  const steps = stepsPerRound({ algorithm })
  if (speedRatio === 1 || workers === 1) return steps
  const speedRanks = shuffle(
    Array.from({ length: workers }, (_, position) => position),
    randomStream(seed, 'speeds'),
  )
  const duration = 1 + ((speedRatio - 1) * speedRanks[worker % workers]) / (workers - 1)
  return Math.max(1, Math.floor(steps / duration))
}

/**
 * Says whether a worker computes nothing in this step, because it does not take part in the round,
 * or has no time for more steps in it.
 */
export function isIdleAt(
  config: RunConfig,
  { worker, ...position }: { worker: number; rank: number; size: number },
  step: number,
): boolean {
  const isSlow =
    config.speedRatio > 1 && step % stepsPerRound(config) >= countLocalSteps(config, worker)
  return isSlow || findParticipation(config, position, step)?.own === false
}

/**
 * The share of a run's steps in which a worker computes a gradient, on average. In gossip, those
 * that skip a round train on alone; elsewhere they are idle.
 */
export function computeActiveShare(config: RunConfig, size: number, worker: number): number {
  if (findPartnerKind(config) !== 'everybody') return 1
  return (
    ((drawParticipants(config, size, 0).length / size) * countLocalSteps(config, worker)) /
    stepsPerRound(config)
  )
}

/** How many workers compute gradients at a time, on average. */
export const countActiveWorkers = (config: RunConfig, size: number): number =>
  Array.from({ length: size }, (_, worker) => computeActiveShare(config, size, worker)).reduce(
    (sum, share) => sum + share,
    0,
  )
