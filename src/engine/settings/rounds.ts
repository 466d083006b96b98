import { withCompression } from '../algorithms/compressed/updates.ts'
import { findAlgorithm, findPartnerKind, stepsPerRound } from '../algorithms/index.ts'
import type { AlgorithmDefinition } from '../algorithms/types.ts'
import { hasSecureAggregation } from '../protection/privacy.ts'
import type { Topology } from '../topology/graphs.ts'
import { topologyOf } from '../topology/own-graph.ts'
import type { RunConfig } from './fields/index.ts'
import { behaviorOf } from './versions/behavior.ts'

type Rounds = Pick<RunConfig, 'algorithm'>
type Evaluations = Partial<Pick<RunConfig, 'privacy' | 'speedRatio' | 'quickEvaluations'>> &
  Rounds &
  Pick<RunConfig, 'steps' | 'evaluateEvery' | 'evaluateBetweenRounds'>

/**
 * Returns the number of steps at the end of the communication round that contains this step
 * (counted from 0).
 */
export function findRoundEnd(config: Rounds, step: number): number {
  const length = stepsPerRound(config)
  return Math.ceil(step / length) * length
}

/**
 * Evaluations happen after steps that are multiples of this. Inside a round, workers have drifted
 * apart, so their local models are worse than after an exchange, and a curve with both kinds of
 * evaluations would jump up and down. Whoever evaluates more often than workers exchange wants to
 * see just that.
 */
function evaluationGrid(config: Evaluations): number {
  const length = stepsPerRound(config)
  // What is added after an evaluation inside a round may come from the fastest worker alone.
  if (
    config.privacy &&
    hasSecureAggregation({ privacy: config.privacy }) &&
    config.speedRatio !== 1
  )
    return length
  return config.evaluateBetweenRounds && config.evaluateEvery >= length ? length : 1
}

export const hasQuickEvaluations = ({
  quickEvaluations = false,
  evaluateEvery,
}: Evaluations): boolean => quickEvaluations && evaluateEvery > 0

/**
 * The evaluations that `quickEvaluations` adds before the first regular one, each at the end of a
 * round.
 */
function earlyEvaluations(config: Evaluations): number[] {
  const steps = new Set(
    hasQuickEvaluations(config)
      ? [0, 2, 6, 12, 24, 48, 96].map((step) => findRoundEnd(config, step))
      : [],
  )
  return [...steps].filter((step) => 1.5 * step <= Math.min(config.evaluateEvery, config.steps))
}

/**
 * On how many examples the averaged and each local model are tested at most, and each worker
 * calibrates. Null for a full evaluation, such as the last.
 */
export function getQuickEvaluationSizes(
  config: RunConfig,
  step: number,
): { averaged: number; own: number; calibrated: number } | null {
  if (!hasQuickEvaluations(config) || step >= config.steps) return null
  const averaged =
    200 * Math.min(10, Math.ceil((1 + step * config.batchSize * config.workers) / 5_000))
  return {
    averaged,
    own: Math.max(50, Math.floor(averaged / config.workers)),
    calibrated: Math.ceil(48 / config.workers),
  }
}

/**
 * The number of steps at the first evaluation after this many steps; null if only the one at the
 * end of the run is left. With `evaluateEvery` 25 and rounds of 4 steps, these are 28, 52, 76, 100,
 * 128, ...
 */
export function findNextEvaluation(config: Evaluations, after: number): number | null {
  const { evaluateEvery, steps } = config
  if (evaluateEvery === 0) return null
  const grid = evaluationGrid(config)
  const due = (Math.floor((after - (after % grid)) / evaluateEvery) + 1) * evaluateEvery
  const next = earlyEvaluations(config).find((step) => step > after) ?? Math.ceil(due / grid) * grid
  return next < steps ? next : null
}

/** The number of evaluations in a run, including the one at its end. */
export function evaluationCount(config: Evaluations): number {
  const { evaluateEvery, steps } = config
  if (evaluateEvery === 0) return 1
  const grid = evaluationGrid(config)
  return (
    Math.floor(((Math.ceil(steps / grid) - 1) * grid) / evaluateEvery) +
    1 +
    earlyEvaluations(config).length
  )
}

type Compressing = Rounds & Partial<Pick<RunConfig, 'compressUpdates'>>

/** Whether a run uses its compressor. */
export const isCompressed = ({ algorithm, compressUpdates = false }: Compressing): boolean =>
  compressUpdates || Boolean(findAlgorithm(algorithm)?.compressors)

/**
 * Returns the graph along which a run's vectors travel: the topology if neighbors gossip, that of
 * the aggregation if everybody averages, and null if nobody communicates. Ring all-reduce is only
 * for dense vectors; compressed ones go from everybody to everybody.
 */
export function exchangeGraph({
  algorithm,
  aggregation,
  compressor,
  topology,
  graph,
  compressUpdates,
  valueBits = 32,
}: Compressing &
  Pick<RunConfig, 'aggregation' | 'compressor' | 'topology'> & {
    valueBits?: number
    graph?: string
  }): Topology | null {
  const partners = findPartnerKind({ algorithm })
  if (partners === 'nobody') return null
  if (partners === 'neighbors') return topologyOf({ topology, graph })
  if (aggregation === 'server') return 'star'
  const dense =
    !isCompressed({ algorithm, compressUpdates }) ||
    (compressor.id === 'identity' && valueBits === 32)
  return aggregation === 'ring' && dense ? 'ring' : 'complete'
}

/** A run's algorithm with the compression that the run asks for. */
export const compressedAlgorithmOf = (config: RunConfig): AlgorithmDefinition =>
  withCompression(findAlgorithm(config.algorithm) as AlgorithmDefinition, {
    ...config,
    ...behaviorOf(config),
  })
