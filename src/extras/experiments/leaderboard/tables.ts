/*
 * The rules of the leaderboard in records/README.md: its task, the settings that an entry may
 * choose, and its rankings.
 */

import { createMixingSchedule } from '../../../cluster/index.ts'
import {
  type ConfigIssue,
  findPartnerKind,
  isPretrained,
  parseRunConfig,
  quoteValue,
  type RunConfig,
  type RunConfigInput,
  settingDefinitions,
} from '../../../engine/index.ts'
import type { RunRecord } from './outcome.ts'
import { reproducibleBackends } from './outcome.ts'

/**
 * The accuracy that the averaged model must reach after the last step. Earlier evaluations do not
 * count: the best of many would be partly luck, and a shorter run would have had another learning
 * rate schedule.
 */
export const TARGET_ACCURACY = 0.8

/**
 * The settings that all entries must have. They include the seed, because it determines the shards,
 * and some partitions are easier than others. `dirichletGroups` says how the shards are drawn from
 * the seed.
 */
export const TASK = {
  dataset: 'cifar10',
  trainImages: 50_000,
  testImages: 10_000,
  workers: 16,
  alpha: 0.1,
  seed: 42,
  dirichletGroups: 'tens',
  backend: 'simd',
} as const satisfies RunConfigInput

/**
 * The settings that an entry may choose. Every other setting has the value of the task, or else its
 * default: Dirichlet shards of equal size, no pretrained weights, no test-time augmentation, and
 * all workers in every round.
 */
const FREE_SETTINGS = Object.keys(settingDefinitions).filter(
  (name) => settingDefinitions[name].isFreeInLeaderboard,
)

const MAX_NEIGHBORS = 4
/**
 * After this many rounds, a time-varying topology has either used all of its links, or already
 * exceeded MAX_NEIGHBORS.
 */
const CHECKED_ROUNDS = 32

/**
 * Whether a run gossips, and no worker ever sends to or hears from more than four others in doing
 * so.
 */
export function isSparseGossip(config: RunConfig): boolean {
  if (findPartnerKind(config) !== 'neighbors') return false
  const getMixingMatrix = createMixingSchedule(config)
  const matrices = Array.from({ length: CHECKED_ROUNDS }, (_, round) =>
    getMixingMatrix(config.workers, round),
  )
  const areLinked = (i: number, j: number) =>
    i !== j && matrices.some((W) => W[i][j] !== 0 || W[j][i] !== 0)
  return matrices[0].every(
    (row, i) => row.filter((_, j) => areLinked(i, j)).length <= MAX_NEIGHBORS,
  )
}

/**
 * The rankings. In each, the eligible entry with the lowest `cost` comes first: the bytes sent, or
 * the images trained on.
 */
export const rankingTables: readonly {
  title: string
  cost: 'bytes' | 'images'
  isEligible?(config: RunConfig): boolean
}[] = [
  { title: 'Fewest bytes', cost: 'bytes' },
  {
    title: 'Fewest bytes by gossip with at most four neighbors',
    cost: 'bytes',
    isEligible: isSparseGossip,
  },
  { title: 'Fewest images', cost: 'images' },
]

/** Why a record does not qualify for the tables; empty if it does. */
export function listDisqualifications({
  config,
  result,
}: Pick<RunRecord, 'config' | 'result'>): ConfigIssue[] {
  const taskConfig = parseRunConfig({ ...TASK, startFrom: 'scratch' })
  const fixedSettings = (Object.keys(taskConfig) as (keyof RunConfig)[]).filter(
    (field) => !FREE_SETTINGS.includes(field),
  )
  const issues: ConfigIssue[] = fixedSettings
    .filter((field) => JSON.stringify(config[field]) !== JSON.stringify(taskConfig[field]))
    .map((field) => ({
      field,
      message: `got ${quoteValue(config[field])}; allowed: ${quoteValue(taskConfig[field])}`,
    }))
  if (!reproducibleBackends.includes(config.backend))
    issues.push({
      field: 'backend',
      message: `got ${quoteValue(config.backend)}; allowed: ${reproducibleBackends.join(', ')}`,
    })
  if (isPretrained(config.model))
    issues.push({
      field: 'model',
      message: `got ${config.model}; allowed: models that start from scratch`,
    })
  if (result.accuracy < TARGET_ACCURACY)
    issues.push({
      field: 'accuracy',
      message: `got ${result.accuracy}; allowed: at least ${TARGET_ACCURACY}`,
    })
  return issues
}
