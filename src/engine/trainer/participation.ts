/*
 * Partial participation and slow workers: which workers take part in a round (one exchange, with
 * the local steps before it), and in which steps a worker is idle.
 */

import { findPartnerKind, stepsPerRound } from '../algorithms/index.ts'
import { randomStream, shuffle } from '../base/random.ts'
import { drawParticipants, type ParticipationSettings } from '../protection/sampling.ts'
import type { RunConfig } from '../settings/fields/index.ts'

/** Who takes part in a round, as one worker sees it. */
export interface Participation {
  /** The fraction of the workers that take part. */
  share: number
  /** Whether this worker takes part. */
  includesThisWorker: boolean
  ranks: number[]
}

/**
 * Returns who takes part in the round that contains this step, or undefined if everybody does. It
 * is also undefined in gossip, where the mixing matrix leaves workers out instead.
 */
export function findParticipation(
  config: ParticipationSettings,
  { rank, size: workerCount }: { rank: number; size: number },
  step: number,
): Participation | undefined {
  if (config.participation === 1 || findPartnerKind(config) !== 'everybody') return undefined
  const ranks = drawParticipants(config, workerCount, Math.floor(step / stepsPerRound(config)))
  return { share: ranks.length / workerCount, includesThisWorker: ranks.includes(rank), ranks }
}

/**
 * Returns how many local steps a worker manages in a round, while the fastest worker takes all of
 * them. A slower worker takes the first steps of the round, and is then idle. The time for a step
 * rises linearly from the fastest worker to the slowest, by the factor `speedRatio`. The order of
 * the workers is drawn from the seed.
 * @param workerNumber its number, which stays the same when others leave
 */
export function countLocalSteps(
  {
    speedRatio,
    workers,
    seed,
    algorithm,
  }: Pick<RunConfig, 'speedRatio' | 'workers' | 'seed' | 'algorithm'>,
  workerNumber: number,
): number {
  const stepsInRound = stepsPerRound({ algorithm })
  if (speedRatio === 1 || workers === 1) return stepsInRound
  const speedRanks = shuffle(
    Array.from({ length: workers }, (_, position) => position),
    randomStream(seed, 'speeds'),
  )
  const relativeStepTime =
    1 + ((speedRatio - 1) * speedRanks[workerNumber % workers]) / (workers - 1)
  return Math.max(1, Math.floor(stepsInRound / relativeStepTime))
}

/**
 * Says whether a worker computes nothing in this step, because it does not take part in the round,
 * or has no time for more steps in it.
 */
export function isIdleAt(
  config: RunConfig,
  { worker: workerNumber, ...position }: { worker: number; rank: number; size: number },
  step: number,
): boolean {
  const isOutOfTime =
    config.speedRatio > 1 && step % stepsPerRound(config) >= countLocalSteps(config, workerNumber)
  if (isOutOfTime) return true
  const takesPart = findParticipation(config, position, step)?.includesThisWorker ?? true
  return !takesPart
}

/**
 * Returns the share of a run's steps in which a worker computes a gradient, on average. In gossip,
 * a worker that skips a round trains on alone; with a global average, it is idle.
 */
export function computeActiveShare(
  config: RunConfig,
  workerCount: number,
  workerNumber: number,
): number {
  if (findPartnerKind(config) !== 'everybody') return 1
  return (
    ((drawParticipants(config, workerCount, 0).length / workerCount) *
      countLocalSteps(config, workerNumber)) /
    stepsPerRound(config)
  )
}

/** How many workers compute gradients at a time, on average. */
export const countActiveWorkers = (config: RunConfig, workerCount: number): number =>
  Array.from({ length: workerCount }, (_, workerNumber) =>
    computeActiveShare(config, workerCount, workerNumber),
  ).reduce((sum, share) => sum + share, 0)
