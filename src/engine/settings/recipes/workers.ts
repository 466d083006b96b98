/*
 * Recipes are tuned for four workers on a ring. With more of them and nothing else changed, a run
 * would have fewer steps, on a graph that mixes ever more slowly. These rules make it follow their
 * number. docs/reference/settings.md has the reasons, and docs/cifar10.md the trials.
 */

import { findAlgorithm, findPartnerKind } from '../../algorithms/index.ts'
import { isImported } from '../../models/imported.ts'
import { isChanging } from '../../topology/graphs.ts'
import { knownGapOf } from '../../topology/spectral-gap.ts'
import { writtenName } from '../chosen.ts'
import { whyEqualBatches } from '../constraints/training.ts'
import { hasClients } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import { stepsOf } from '../fields/training.ts'
import type { Layer, Stage, StageInput } from '../layers.ts'
import type { Note } from '../resolve.ts'
import { isShortRun, isTunedFor, recipeIn } from './named.ts'

const TUNED_WORKERS = 4
/** A ring of eight is below this. */
const MIN_GAP = 0.25
const MIN_BATCH = 8
/** A run with fewer steps has none to spare. */
const FEW_STEPS = 200
/** More workers are usually a class on one Wi-Fi, where every step of a long run costs seconds. */
const MAX_WORKERS_OF_SMALL_ROOM = 16

/**
 * A tracker has the noise of the few small batches nearby. More momentum averages over the steps
 * that gossip needs to bring the others.
 */
const MUON_BETA = 0.9
/** With that momentum and the same global batch, a lower learning rate is better. */
const LEARNING_RATE_FACTOR = 0.85

/**
 * The global batch, as a multiple of that of four workers. Workers send the same bytes in every
 * step, so in a long run, each further one adds a sixth of a batch, which saves steps.
 */
function findBatchGrowth(run: RunConfig, tunedBatch: number): number {
  const tunedSteps = stepsOf({ ...run, workers: TUNED_WORKERS, batchSize: tunedBatch })
  if (run.epochs > 0 && tunedSteps < FEW_STEPS) return 1
  return (TUNED_WORKERS + (run.workers - TUNED_WORKERS) / 6) / TUNED_WORKERS
}

/** Each worker's part of a global batch, in multiples of four examples. */
function divideBatch(tunedBatch: number, growth: number, workers: number): number {
  const batch = (tunedBatch * TUNED_WORKERS * growth) / workers
  return Math.min(tunedBatch, Math.max(MIN_BATCH, 4 * Math.round(batch / 4)))
}

export const forWorkers: Stage = (input) => {
  const { run, edition, suggested } = input
  const recipe = recipeIn(input)
  const hasMuon = run.algorithm.id === 'gt-muon'
  const followsWorkers = recipe.followsWorkers || (isImported(run) && hasMuon)
  if (!followsWorkers || run.workers <= TUNED_WORKERS || hasClients(run)) return []

  const tuned = suggested()
  const canAffordSteps = run.workers <= MAX_WORKERS_OF_SMALL_ROOM || isShortRun(input)
  const keepsGlobalBatch = recipe.keepsGlobalBatch && isTunedFor(recipe, run) && canAffordSteps
  const growth = keepsGlobalBatch ? 1 : findBatchGrowth(run, tuned.batchSize)
  const batchSize = divideBatch(tuned.batchSize, growth, run.workers)
  // The square-root scaling rule of adaptive optimizers.
  const scaling = Math.sqrt((run.workers * batchSize) / (TUNED_WORKERS * tuned.batchSize))
  const learningRate = tuned.learningRate * (keepsGlobalBatch ? LEARNING_RATE_FACTOR : scaling)
  const forMuon = {
    'algorithm.beta': MUON_BETA,
    learningRate: Number(learningRate.toPrecision(2)),
  }
  const gossips = findPartnerKind(run) === 'neighbors' && allowsKautz(run)
  const values = { batchSize, ...(gossips && { topology: 'kautz' }), ...(hasMuon && forMuon) }
  const layer: Layer = {
    origin: 'workers',
    above: recipe.followsWorkers ? undefined : 'algorithm',
    values: edition.followsWorkers ? values : {},
  }
  return [{ ...layer, warnings: (final) => warningsOf(final, values, input) }]
}

export const forStragglers: Stage = (input) => [
  recipeIn(input).followsWorkers &&
    input.edition.followsWorkers &&
    !whyEqualBatches(input.run) && {
      origin: 'recipe',
      above: 'algorithm',
      values: { batchSizes: 'by-speed' },
    },
]

/**
 * Its links go one way, which some algorithms and partial participation cannot have, and robust
 * aggregation needs equal weights.
 */
function allowsKautz(run: RunConfig): boolean {
  return (
    run.participation === 1 &&
    run.defence === 'none' &&
    findAlgorithm(run.algorithm)?.topologies?.names.includes('kautz') !== false
  )
}

/** For a run that has another graph or batch than the rules give it. */
function warningsOf(
  run: RunConfig,
  better: { batchSize: number; topology?: string },
  { nameOf = writtenName }: StageInput,
): Note[] {
  const { workers, batchSize, epochs } = run
  const causes = {
    topology: findPartnerKind(run) === 'neighbors' && whySlow(run),
    batchSize:
      (epochs > 0 &&
        batchSize >= 2 * better.batchSize &&
        `with ${workers} workers, the run has only ${run.steps} steps`) ||
      (2 * batchSize < better.batchSize && 'each worker’s gradient is very noisy'),
  }
  return (['topology', 'batchSize'] as const).flatMap((field) => {
    const cure = `${nameOf(field)} ${better[field] ?? 'complete'}`
    return causes[field]
      ? {
          field,
          text: `${nameOf(field)} ${run[field]}: ${causes[field]}, so expect a lower accuracy. Take ${cure}.`,
        }
      : []
  })
}

function whySlow(run: RunConfig): string | false {
  if (isChanging(run.topology))
    return (
      run.algorithm.id === 'gt-muon' && 'a single neighbor in each round leaves the trackers noisy'
    )
  const gap = knownGapOf(run) ?? 1
  return (
    gap < MIN_GAP &&
    `${run.workers} workers mix slowly on it (spectral gap ${gap.toPrecision(2)}) and drift apart`
  )
}
