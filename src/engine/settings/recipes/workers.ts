/*
 * Recipes are presets that are tuned for four workers on a ring. With more workers and nothing else
 * changed, a run would have fewer steps, on a graph that mixes ever more slowly. These recipe
 * stages (stage.ts) adapt batch size, topology and learning rate to the number of workers, and
 * gossip to the graph. docs/reference/settings.md has the reasons, and docs/cifar10.md the trials.
 */

import { findAlgorithm, findPartnerKind, getTunedAlgorithmId } from '../../algorithms/index.ts'
import { isImported } from '../../models/imported.ts'
import { isTimeVarying } from '../../topology/graphs.ts'
import { getRunSpectralGap } from '../../topology/spectral-gap.ts'
import { explainEqualBatches } from '../constraints/training.ts'
import type { SettingNote } from '../errors.ts'
import { usesClientSampling } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import { toSettingName } from '../paths.ts'
import { countRunSteps } from '../run-length.ts'
import { findNamedRecipe, isRecipeTunedFor, isShortRun } from './named-stages.ts'
import type { StageInput, StageLayers } from './stage.ts'

const TUNED_WORKER_COUNT = 4
/** A graph with a smaller spectral gap, such as a ring of eight, mixes slowly. */
const MIN_SPECTRAL_GAP = 0.25
const MAX_GOSSIP_MOMENTUM = 0.8
const MIN_BATCH_SIZE = 8
/** A run with fewer steps than this cannot afford to lose any to a larger global batch. */
const MIN_STEPS_FOR_BATCH_GROWTH = 200
/**
 * A room with more workers than this is usually a classroom on one Wi-Fi, where each step takes
 * seconds, so a long run cannot afford more steps.
 */
const MAX_WORKERS_OF_SMALL_ROOM = 16

/**
 * GT-Muon's momentum with many workers. A gradient tracker has the noise of the few small batches
 * nearby. More momentum averages over the steps that gossip needs to bring in the other batches.
 */
const MUON_BETA = 0.9
/** With `MUON_BETA` and an unchanged global batch, a lower learning rate is better. */
const LEARNING_RATE_FACTOR = 0.85

/**
 * Returns the global batch size as a multiple of that of four workers. Workers send the same bytes
 * in every step, so in a long run, each further worker adds a sixth of a batch, which saves steps.
 */
function findBatchGrowth(run: RunConfig, tunedBatchSize: number): number {
  const tunedSteps = countRunSteps({
    ...run,
    workers: TUNED_WORKER_COUNT,
    batchSize: tunedBatchSize,
  })
  if (run.epochs > 0 && tunedSteps < MIN_STEPS_FOR_BATCH_GROWTH) return 1
  return (TUNED_WORKER_COUNT + (run.workers - TUNED_WORKER_COUNT) / 6) / TUNED_WORKER_COUNT
}

/** Returns each worker's part of the global batch, rounded to a multiple of four examples. */
function divideGlobalBatch(tunedBatchSize: number, growth: number, workers: number): number {
  const batch = (tunedBatchSize * TUNED_WORKER_COUNT * growth) / workers
  return Math.min(tunedBatchSize, Math.max(MIN_BATCH_SIZE, 4 * Math.round(batch / 4)))
}

/**
 * Returns a layer of settings for more than four workers. Its `origin` decides its priority, unless
 * `above` names an origin that it overrides.
 */
export function suggestForWorkerCount(input: StageInput): StageLayers {
  const { run, getSuggestedConfig } = input
  const recipe = findNamedRecipe(input)
  const usesGtMuon = getTunedAlgorithmId(run) === 'gt-muon'
  const adaptsToWorkers = recipe.adaptsToWorkers || (isImported(run) && usesGtMuon)
  if (!adaptsToWorkers || run.workers <= TUNED_WORKER_COUNT || usesClientSampling(run)) return []

  const { batchSize: tunedBatchSize, learningRate: tunedRate } = getSuggestedConfig()
  const canAffordSteps = run.workers <= MAX_WORKERS_OF_SMALL_ROOM || isShortRun(input)
  const keepsGlobalBatch =
    recipe.keepsGlobalBatch && isRecipeTunedFor(recipe, run) && canAffordSteps
  const batchGrowth = keepsGlobalBatch ? 1 : findBatchGrowth(run, tunedBatchSize)
  const batchSize = divideGlobalBatch(tunedBatchSize, batchGrowth, run.workers)
  // This is the square-root scaling rule of adaptive optimizers.
  const sqrtScaling = Math.sqrt((run.workers * batchSize) / (TUNED_WORKER_COUNT * tunedBatchSize))
  const learningRate = tunedRate * (keepsGlobalBatch ? LEARNING_RATE_FACTOR : sqrtScaling)
  const muonSettings = {
    // A typed rule sets its momentum itself.
    ...('beta' in run.algorithm && { 'algorithm.beta': MUON_BETA }),
    learningRate: Number(learningRate.toPrecision(2)),
  }
  const usesKautz = findPartnerKind(run) === 'neighbors' && allowsKautzGraph(run)
  const values = {
    batchSize,
    ...(usesKautz && { topology: 'kautz' }),
    ...(usesGtMuon && muonSettings),
  }
  return [
    {
      origin: 'workers',
      above: recipe.adaptsToWorkers ? undefined : 'algorithm',
      values,
      findWarnings: (finalRun) => warnOfPoorScaling(finalRun, values, input),
    },
  ]
}

/** Accelerates gossip on a graph that mixes slowly, with the momentum that mixes fastest. */
export function suggestGossipMomentum(input: StageInput): StageLayers {
  const { run, formatName = toSettingName } = input
  if (!findNamedRecipe(input).adaptsToWorkers || !hasFixedMixingMatrix(run)) return []
  const spectralGap = getRunSpectralGap(run) ?? 1
  if (spectralGap >= MIN_SPECTRAL_GAP) return []
  const convergenceRate = 1 - Math.sqrt(spectralGap)
  const momentum = Math.min(MAX_GOSSIP_MOMENTUM, convergenceRate * convergenceRate)
  return [
    {
      origin: 'workers',
      values: { gossipMomentum: Number(momentum.toFixed(2)) },
      omissionNote: `The recipe’s ${formatName('gossipMomentum')} is left out`,
    },
  ]
}

const hasFixedMixingMatrix = (run: RunConfig): boolean =>
  findPartnerKind(run) === 'neighbors' &&
  !isTimeVarying(run.topology) &&
  run.participation === 1 &&
  run.dropRate === 0 &&
  run.robustAggregation === 'none'

/** Lets the room give stragglers smaller batches (../batch-sizes.ts). */
export function suggestBatchSizesBySpeed(input: StageInput): StageLayers {
  if (!findNamedRecipe(input).adaptsToWorkers) return []
  const needsEqualBatches = Boolean(explainEqualBatches(input.run))
  if (needsEqualBatches) return []
  return [{ origin: 'recipe', above: 'algorithm', values: { batchSizes: 'by-speed' } }]
}

/**
 * The Kautz graph is directed, which some algorithms and partial participation do not support.
 * Robust aggregation cannot use it because it needs equal weights.
 */
function allowsKautzGraph(run: RunConfig): boolean {
  return (
    run.participation === 1 &&
    run.robustAggregation === 'none' &&
    findAlgorithm(run.algorithm)?.topologies?.names.includes('kautz') !== false
  )
}

/** Returns a warning if the run's topology or batch size is much worse than the suggested one. */
function warnOfPoorScaling(
  run: RunConfig,
  suggestion: { batchSize: number; topology?: string },
  { formatName = toSettingName }: StageInput,
): SettingNote[] {
  const causes = {
    topology: findPartnerKind(run) === 'neighbors' && explainSlowMixing(run),
    batchSize: explainPoorBatchSize(run, suggestion.batchSize),
  }
  return (['topology', 'batchSize'] as const)
    .filter((field) => causes[field])
    .map((field) => {
      const remedy = `${formatName(field)} ${suggestion[field] ?? 'complete'}`
      const text = `${formatName(field)} ${run[field]}: ${causes[field]}, so expect a lower accuracy. Take ${remedy}.`
      return { field, text }
    })
}

function explainPoorBatchSize(run: RunConfig, suggestedBatchSize: number): string | false {
  if (run.epochs > 0 && run.batchSize >= 2 * suggestedBatchSize)
    return `with ${run.workers} workers, the run has only ${run.steps} steps`
  return 2 * run.batchSize < suggestedBatchSize && 'each worker’s gradient is very noisy'
}

function explainSlowMixing(run: RunConfig): string | false {
  if (isTimeVarying(run.topology))
    return (
      run.algorithm.id === 'gt-muon' && 'a single neighbor in each round leaves the trackers noisy'
    )
  const spectralGap = getRunSpectralGap(run) ?? 1
  return (
    spectralGap < MIN_SPECTRAL_GAP &&
    `${run.workers} workers mix slowly on it (spectral gap ${spectralGap.toPrecision(2)}) and drift apart`
  )
}
