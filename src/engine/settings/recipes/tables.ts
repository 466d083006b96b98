/*
 * How tables are learned unless somebody chooses otherwise. Tabs and the command line take it from
 * here, so both get the same model.
 */

import { batchesPerPass } from '../../data/batches.ts'
import type { TableLayout } from '../../data/layout.ts'
import { noiseFor } from '../../protection/accountant.ts'
import { MIN_SECURE_AGGREGATION_WORKERS } from '../../protection/privacy.ts'
import type { RunConfigInput } from '../fields/index.ts'
import { epochOf, learnedOf } from './epoch.ts'

/** With many rows, the data say more than a short run with small batches can find out. */
const MANY_ROWS = 5_000
const paces = {
  few: {
    batchSize: 64,
    stepsForClasses: 500,
    stepsForNumber: 1_000,
    localSteps: 5,
    outerBeta: 0.8,
    rateForClasses: 0.3,
  },
  many: {
    batchSize: 128,
    stepsForClasses: 1_500,
    stepsForNumber: 1_500,
    localSteps: 10,
    outerBeta: 0.9,
    rateForClasses: 0.1,
  },
}

/**
 * The settings of a run that learns from the tables of this many workers. It comes close to the
 * logistic or linear regression of all rows in one place, which docs/guides/tabular-data.md
 * measures.
 */
export function tableRecipe(layout: TableLayout | null, workers: number): RunConfigInput {
  const rows = learnedOf(layout?.rows ?? 0)
  const { batchSize, localSteps, outerBeta, ...pace } = rows < MANY_ROWS ? paces.few : paces.many
  const classes = layout?.label.kind === 'category' ? layout.label.categories.length : 0
  const steps = classes > 0 ? pace.stepsForClasses : pace.stepsForNumber
  return {
    dataset: 'own-table',
    table: layout ? JSON.stringify(layout) : '',
    ...(layout && !layout.version && { pipelineVersion: 5 }),
    partition: 'owners',
    model: 'logistic',
    // It weighs workers by their rows, so that every row counts the same.
    algorithm: { id: 'fedavgm', localSteps, outerBeta },
    privacy: { id: workers >= MIN_SECURE_AGGREGATION_WORKERS ? 'masks' : 'none' },
    workers,
    batchSize,
    trainImages: epochOf(layout?.rows ?? 0, workers, batchSize),
    steps,
    // Least squares diverge beyond 2 / curvature, and if all columns say the same, the curvature is
    // their number.
    learningRate:
      classes > 0
        ? pace.rateForClasses
        : rounded(Math.min(0.05, 1 / (layout?.columns.length ?? 1))),
    // A standard normal prior on each weight. With two classes only the difference of their weights
    // counts, so each gets half the variance.
    weightDecay: rounded((classes === 2 ? 2 : 1) / Math.max(rows, 10)),
    schedule: 'cosine',
    evaluateEvery: steps / 10,
    evaluateAveraged: 'always',
    // GPUs are no faster with so few weights, and round differently.
    backend: 'simd',
  }
}

/** What `mlp-ple` needs beside `tableRecipe`. docs/guides/tabular-data.md measures it. */
export function mlpRecipe({ rows, label }: TableLayout, isAdaptive = false): RunConfigInput {
  const learned = Math.max(learnedOf(rows), 10)
  const steps = learned < MANY_ROWS ? 600 : 1_500
  return {
    model: 'mlp-ple',
    steps,
    evaluateEvery: steps / 10,
    learningRate: isAdaptive ? 0.003 : label.kind === 'category' ? 0.2 : 0.1,
    clipNorm: 3,
    weightDecay: rounded(3 / learned),
  }
}

/**
 * The epsilon at which the noise of a table's run aims, unless somebody chooses a noise multiplier.
 */
export const DEFAULT_EPSILON = 4

/** What DP-SGD needs beside `tableRecipe`: few passes, and noise that fits the smallest table. */
export function privateRecipe(
  { rows }: TableLayout,
  smallest: number,
  chosen: { steps?: number; batchSize: number },
) {
  const { steps = learnedOf(rows) < MANY_ROWS ? 100 : 300, batchSize } = chosen
  const noise = Math.min(
    1_000,
    noiseFor(DEFAULT_EPSILON, Math.ceil(steps / batchesPerPass(learnedOf(smallest), batchSize))),
  )
  return {
    steps,
    evaluateEvery: Math.ceil(steps / 10),
    learningRate: 0.1,
    privacy: { clip: 1, noise },
  }
}

/** Settings are shown to people. */
const rounded = (value: number) => Number(value.toPrecision(2))
