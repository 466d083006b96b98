/*
 * What a run's settings imply for its communication rounds and evaluations. A step computes one
 * gradient, and a round is the steps up to the next exchange between workers. The averaged model is
 * the mean of the workers' local models.
 */

import { withCompression } from '../algorithms/compressed/updates.ts'
import { withGossipMomentum } from '../algorithms/gossip-momentum.ts'
import { findAlgorithm, findPartnerKind, stepsPerRound } from '../algorithms/index.ts'
import { listTransfers } from '../algorithms/transfers.ts'
import type { AlgorithmDefinition } from '../algorithms/types.ts'
import { hasSecureAggregation } from '../protection/privacy.ts'
import type { Topology } from '../topology/graphs.ts'
import { resolveTopology } from '../topology/own-graph.ts'
import type { RunConfig } from './fields/index.ts'

const EARLY_EVALUATION_STEPS = [0, 2, 6, 12, 24, 48, 96]
/**
 * An early evaluation is skipped unless the step of the first regular one is at least this many
 * times its own step.
 */
const MIN_EVALUATION_SPACING = 1.5
/** The number of images on which all workers together calibrate BatchNorm in a quick evaluation. */
const QUICK_CALIBRATION_IMAGES = 48
/** The fewest examples on which a quick evaluation tests each local model. */
const MIN_QUICK_LOCAL_TESTS = 50

type RoundSettings = Pick<RunConfig, 'algorithm'>
type EvaluationSettings = Partial<Pick<RunConfig, 'privacy' | 'speedRatio' | 'quickEvaluations'>> &
  RoundSettings &
  Pick<RunConfig, 'steps' | 'evaluateEvery' | 'evaluateBetweenRounds'>

/** Rounds a number of steps up to the end of a communication round. */
export function findRoundEnd(config: RoundSettings, step: number): number {
  const roundLength = stepsPerRound(config)
  return Math.ceil(step / roundLength) * roundLength
}

/**
 * Returns the number whose multiples are the only steps at which a run may evaluate. Inside a
 * round, workers have drifted apart, so their local models are worse than after an exchange, and a
 * curve with both kinds of evaluations would zigzag. A user who evaluates more often than workers
 * exchange wants to see exactly that, and gets a stride of 1.
 */
function getEvaluationStride(config: EvaluationSettings): number {
  const roundLength = stepsPerRound(config)
  // With secure aggregation and unequal speeds, the steps after an evaluation inside a round may
  // come from the fastest worker alone, whose update the sum would then not hide.
  if (
    config.privacy &&
    hasSecureAggregation({ privacy: config.privacy }) &&
    config.speedRatio !== 1
  )
    return roundLength
  return config.evaluateBetweenRounds && config.evaluateEvery >= roundLength ? roundLength : 1
}

/** Whether the evaluations before the last one use few examples, and begin early. */
export const hasQuickEvaluations = ({
  quickEvaluations = false,
  evaluateEvery,
}: EvaluationSettings): boolean => quickEvaluations && evaluateEvery > 0

/**
 * Returns the steps of the evaluations that `quickEvaluations` adds well before the first regular
 * one. Each is at the end of a round.
 */
function listEarlyEvaluations(config: EvaluationSettings): number[] {
  if (!hasQuickEvaluations(config)) return []
  const steps = new Set(EARLY_EVALUATION_STEPS.map((step) => findRoundEnd(config, step)))
  const firstRegularStep = Math.min(config.evaluateEvery, config.steps)
  return [...steps].filter((step) => MIN_EVALUATION_SPACING * step <= firstRegularStep)
}

/**
 * Returns the largest numbers of examples on which the averaged model and each local model are
 * tested, and on which each worker calibrates BatchNorm. Returns null for a full evaluation, such
 * as the last.
 */
export function getQuickEvaluationSizes(
  config: RunConfig,
  step: number,
): { averagedModelTests: number; localModelTests: number; calibrationImages: number } | null {
  if (!hasQuickEvaluations(config) || step >= config.steps) return null
  // The test grows by 200 examples for every 5,000 that have been trained on, up to 2,000.
  const trainedExamples = step * config.batchSize * config.workers
  const averagedModelTests = 200 * Math.min(10, Math.ceil((1 + trainedExamples) / 5_000))
  return {
    averagedModelTests,
    localModelTests: Math.max(
      MIN_QUICK_LOCAL_TESTS,
      Math.floor(averagedModelTests / config.workers),
    ),
    calibrationImages: Math.ceil(QUICK_CALIBRATION_IMAGES / config.workers),
  }
}

/**
 * Returns the step of the next evaluation, or null if only the one at the end of the run is left.
 * With `evaluateEvery` 25 and rounds of 4 steps, these are 28, 52, 76, 100, 128, ...
 */
export function findNextEvaluation(
  config: EvaluationSettings,
  completedSteps: number,
): number | null {
  const { evaluateEvery, steps } = config
  if (evaluateEvery === 0) return null
  const stride = getEvaluationStride(config)
  const lastAllowedStep = completedSteps - (completedSteps % stride)
  const nextMultiple = (Math.floor(lastAllowedStep / evaluateEvery) + 1) * evaluateEvery
  const nextStep =
    listEarlyEvaluations(config).find((step) => step > completedSteps) ??
    Math.ceil(nextMultiple / stride) * stride
  return nextStep < steps ? nextStep : null
}

/** Counts the evaluations of a run, including the one at its end. */
export function countEvaluations(config: EvaluationSettings): number {
  const { evaluateEvery, steps } = config
  if (evaluateEvery === 0) return 1
  const stride = getEvaluationStride(config)
  const lastStepBeforeEnd = (Math.ceil(steps / stride) - 1) * stride
  const regularCount = Math.floor(lastStepBeforeEnd / evaluateEvery)
  return regularCount + 1 + listEarlyEvaluations(config).length
}

type CompressionSettings = RoundSettings & Partial<Pick<RunConfig, 'compressUpdates'>>

export const usesCompressor = ({
  algorithm,
  compressUpdates = false,
}: CompressionSettings): boolean =>
  compressUpdates || Boolean(findAlgorithm(algorithm)?.compressorCount)

/**
 * Returns the graph along which a run's vectors travel: the topology if neighbors gossip, that of
 * the aggregation if everybody averages, and null if nobody communicates. Ring all-reduce is only
 * for dense vectors; compressed ones go from everybody to everybody.
 */
export function findExchangeGraph({
  algorithm,
  aggregation,
  compressor,
  topology,
  graph,
  compressUpdates,
  valueBits = 32,
}: CompressionSettings &
  Pick<RunConfig, 'aggregation' | 'compressor' | 'topology'> & {
    valueBits?: number
    graph?: string
  }): Topology | null {
  const partners = findPartnerKind({ algorithm })
  if (partners === 'nobody') return null
  if (partners === 'neighbors') return resolveTopology({ topology, graph })
  if (aggregation === 'server') return 'star'
  const isDense =
    !usesCompressor({ algorithm, compressUpdates }) ||
    (compressor.id === 'identity' && valueBits === 32)
  return aggregation === 'ring' && isDense ? 'ring' : 'complete'
}

/** Whether a run computes global averages, which a typed rule may do beside its gossip. */
export const hasGlobalAverages = ({ algorithm }: RoundSettings): boolean =>
  findPartnerKind({ algorithm }) === 'everybody' ||
  ('rule' in algorithm &&
    listTransfers(findAlgorithm(algorithm) as AlgorithmDefinition, algorithm).some(
      ({ method }) => method === 'average',
    ))

/** Names the network on which a run's bytes and its RCC are counted; null if it sends nothing. */
export function describeNetwork(config: RunConfig) {
  const graph = findExchangeGraph(config)
  if (graph === null || (config.workers === 1 && config.clients === 0)) return null
  if (findPartnerKind(config) === 'neighbors') return 'gossip'
  if (hasSecureAggregation(config)) return 'masked all-reduce'
  if (graph === 'star' || config.clients > 0) return 'server'
  return graph === 'ring' ? 'ring all-reduce' : 'all-gather'
}

export const getAlgorithmWithCompression = (config: RunConfig): AlgorithmDefinition =>
  withCompression(
    withGossipMomentum(
      findAlgorithm(config.algorithm) as AlgorithmDefinition,
      config.gossipMomentum,
    ),
    config,
  )

/**
 * Returns the most examples on which all local models together are tested, if the setting
 * `splitLocalTests` gives each worker its own part of the test set.
 */
export const getMaxSplitExamples = (config: RunConfig): number =>
  hasQuickEvaluations(config) ? 2_000 : Number.POSITIVE_INFINITY
